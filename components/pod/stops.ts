// The check before every planned stop: is long work under way on any member, and can a successor accept writes within seconds?
//
// An engine only says what a member is doing (`Standing`). The preStop hook and the jobs ask the servers for that. `quorum restart` and the
// rolling update of Pulumi take it from the members' reports.

/** Work that a stop would throw away, or that writes would wait for after a handover. */
export interface Work {
    /** A schema change includes an index build. A copy is for another member, or for a base backup. */
    readonly kind: "schema change" | "gives a copy" | "gets a copy";
    /** A clause that follows the member's name: "repeats a schema change of app.orders". It has no text of a statement. */
    readonly what: string;
    /** How long it has been running. Left out if the server does not say. */
    readonly seconds?: number | undefined;
    /** How much of it, or of its present phase, is done. Left out if the server does not say. */
    readonly percent?: number | undefined;
}

/** What a planned stop must know about one member. */
export interface Standing {
    /** Left out while the member takes no part. */
    readonly role?: "primary" | "replica" | undefined;
    readonly work: readonly Work[];
    /** Why a replica could not accept writes within seconds, as a clause that follows its name: "is 40 s behind". */
    readonly delay?: string | undefined;
    /** Set if the database may choose this replica as the next primary, although it has a delay. */
    readonly mayBeChosen?: boolean | undefined;
}

/** Asks one member's server. Rejects if that does not answer. */
export type AskStanding = (member: string) => Promise<Standing>;

/** A member that is missing has not answered. It is no successor, and other checks wait for members that are away. */
export type Standings = ReadonlyMap<string, Standing>;

export interface PlannedStop {
    /** The member that stops or hands over. Default: only the long work matters, because the stop comes later. */
    readonly member?: string;
    /** The member that is to lead next. Default: any replica. */
    readonly successor?: string;
}

/** The most pieces of work that a member names. */
export const MOST_WORK = 5;

export function describeWork({ what, seconds, percent }: Work): string {
    const progress = [
        ...(seconds === undefined ? [] : [`for ${seconds} s`]),
        ...(percent === undefined ? [] : [`${percent} % done`]),
    ];
    return progress.length > 0 ? `${what} (${progress.join(", ")})` : what;
}

export const givesCopy = (standing: Standing | undefined): boolean =>
    standing?.work.some(({ kind }) => kind === "gives a copy") ?? false;

/** Why the stop must wait, as a clause that names members; `undefined` if it may begin. */
export function whyNotStop(standings: Standings, stop: PlannedStop = {}): string | undefined {
    const work = [...standings].flatMap(([name, { work }]) =>
        work.map((each) => `${name} ${describeWork(each)}`),
    );
    return work.length > 0 ? work.join("; ") : whyNoSuccessor(standings, stop);
}

function whyNoSuccessor(standings: Standings, { member, successor }: PlannedStop) {
    if (successor !== undefined) {
        const next = standings.get(successor);
        if (next?.role === undefined) return `${successor} does not take part`;
        return next.delay && `${successor} ${next.delay}`;
    }
    if (member === undefined || standings.get(member)?.role !== "primary") return undefined;
    const replicas = [...standings].filter(([, { role }]) => role === "replica");
    const delayed = replicas.filter(([, { delay }]) => delay !== undefined);
    const hasSuccessor =
        delayed.length < replicas.length && !delayed.some(([, each]) => each.mayBeChosen);
    if (hasSuccessor || delayed.length === 0) return undefined;
    return `writes would wait for the next primary: ${delayed.map(([name, { delay }]) => `${name} ${delay!}`).join("; ")}`;
}

/** Asks these members at once. */
export async function standingsOf(
    members: readonly string[],
    ask: AskStanding,
): Promise<Standings> {
    const answers = await Promise.all(members.map((member) => ask(member).catch(() => undefined)));
    return new Map(members.flatMap((member, at) => (answers[at] ? [[member, answers[at]]] : [])));
}
