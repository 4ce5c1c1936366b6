// The check before every planned stop: is long work under way on any member, and can a successor accept writes within seconds?
//
// An engine only says what a member is doing (`Standing`). The preStop hook and the jobs ask the servers for that. `quorum restart` and the
// rolling update of Pulumi take it from the members' reports.

import { type Report, STALE_SECONDS, type Standing, type Work } from "./report";

export type { Standing, Work };

/** Asks one member's server. Rejects if that does not answer. */
export type AskStanding = (member: string) => Promise<Standing>;

/** A member that is missing has not answered. It is no successor, and other checks wait for members that are away. */
export type Standings = ReadonlyMap<string, Standing>;

export interface PlannedStop {
    /** The member that stops or hands over. Default: only the long work matters, because the stop comes later. */
    readonly member?: string;
    /** The member that is to lead next. Default: any replica. */
    readonly successor?: string;
    /** The member whose restart comes next. If it is down, only its own work counts: other work may wait for its repair. Default: none. */
    readonly restarted?: string;
    /** The members whose work and lag do not count (quorum:allowChanges). Default: none. */
    readonly mayBeBusy?: readonly string[];
}

/** How long an update waits for long work before it refuses, in seconds. */
export const WORK_SECONDS = 600;

/**
 * After a wait, the check must pass for so many seconds. At the end of a schema change there is a moment in which the primary has ended it,
 * and no replica has begun to repeat it.
 */
export const CLEAR_SECONDS = 2;

/** The most pieces of work that a member names. */
export const MOST_WORK = 5;

export function describeWork({ what, seconds, percent }: Work): string {
    const progress = [
        ...(seconds === undefined ? [] : [`for ${seconds} s`]),
        ...(percent === undefined ? [] : [`${percent} % done`]),
    ];
    return progress.length > 0 ? `${what} (${progress.join(", ")})` : what;
}

/** A text without its numbers. A number of seconds or a percentage that changes is no news. */
export const newsOf = (text: string): string => text.replaceAll(/\d+ (s|%|MB)/g, "");

export const givesCopy = (standing: Standing | undefined): boolean =>
    standing?.work.some(({ kind }) => kind === "gives a copy") ?? false;

/** Why the stop must wait, as a clause that names members; `undefined` if it may begin. */
export function whyNotStop(all: Standings, stop: PlannedStop = {}): string | undefined {
    const { restarted, mayBeBusy = [] } = stop;
    const isRepair = restarted !== undefined && all.get(restarted)?.role === undefined;
    const counts = (name: string) => !mayBeBusy.includes(name) && (!isRepair || name === restarted);
    const standings = new Map([...all].filter(([name]) => counts(name)));
    const work = [...standings].flatMap(([name, { work }]) =>
        work.map((each) => `${name} ${describeWork(each)}`),
    );
    return work.length > 0 ? work.join("; ") : whyNoSuccessor(standings, stop);
}

function whyNoSuccessor(standings: Standings, { member, successor, mayBeBusy }: PlannedStop) {
    if (successor !== undefined) {
        if (mayBeBusy?.includes(successor)) return undefined;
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

/**
 * The refusal of an update that would stop members.
 *
 * @param outcome a clause: "no member was restarted".
 * @param allowed the members that quorum:allowChanges names already.
 */
export function refusalOfStop(
    outcome: string,
    why: string,
    members: readonly string[],
    allowed: readonly string[],
): string {
    const named = members.filter(
        (member) => allowed.includes(member) || why.includes(`${member} `),
    );
    return (
        `${outcome}, because ${why}. Run pulumi up again when that has ended: quorum status shows it. ` +
        `To go on all the same, which may stop writes for long: quorum:allowChanges ["membersAway:${named.join(",")}"]`
    );
}

/**
 * The standings in the ConfigMap with the reports, without those that are out of date.
 *
 * @param now in milliseconds since 1970.
 */
export function standingsIn(reports: Readonly<Record<string, string>>, now: number): Standings {
    const entries = Object.entries(reports).flatMap(([member, json]) => {
        try {
            const report = JSON.parse(json) as Report;
            const standing = standingIn(report);
            const isCurrent = now - Date.parse(report.at) <= STALE_SECONDS * 1000;
            return isCurrent && standing ? [[member, standing] as const] : [];
        } catch {
            return [];
        }
    });
    return new Map(entries);
}

/** A primary that reports no standing still needs a successor. */
export function standingIn({ standing, server }: Report): Standing | undefined {
    if (standing) return checked(standing);
    const role = server?.role;
    return role === "primary" || role === "replica" ? { role, work: [] } : undefined;
}

/** Every member may write every report, so its texts get no control characters into a terminal. */
function checked({ role, work, delay, mayBeChosen }: Standing): Standing {
    const text = (value: string) => value.slice(0, 200).replaceAll(/\p{C}/gu, "?");
    const number = (value: unknown) => (typeof value === "number" ? value : undefined);
    return {
        ...{ role, mayBeChosen, delay: delay === undefined ? undefined : text(delay) },
        work: work.slice(0, MOST_WORK).map(({ kind, what, seconds, percent }) => ({
            ...{ kind, what: text(what) },
            ...{ seconds: number(seconds), percent: number(percent) },
        })),
    };
}

/** Asks these members at once. */
export async function standingsOf(
    members: readonly string[],
    ask: AskStanding,
): Promise<Standings> {
    const answers = await Promise.all(members.map((member) => ask(member).catch(() => undefined)));
    return new Map(members.flatMap((member, at) => (answers[at] ? [[member, answers[at]]] : [])));
}
