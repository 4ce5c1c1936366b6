// Turns: members that are told to stop at the same time stop one after another.
//
// Each member has a StatefulSet of its own, so Kubernetes may stop several members at once: by `kubectl rollout restart` of all of them,
// when two nodes are drained past the disruption budget, or by one `kubectl delete pod` with several names. The database would lose its
// majority. So a member that is told to stop goes on serving until all others take part. Then it takes the turn: it writes its name into the
// record, which the API server allows only one member. It gives the turn back when it starts again.
//
// It also waits for the check of every planned stop (../stops.ts).

import { messageOf } from "../log";
import { type ClusterRecord, union, without } from "../record";
import { CLEAR_SECONDS, newsOf, standingsOf, whyNotStop } from "../stops";
import type { Member } from "./member";
import { isEnding } from "./removal";
import type { TurnVerbs } from "./verbs";

/** The longest wait, in seconds from the order to stop. At least two minutes of the grace period are left for a handover and a clean stop. */
const TURN_SECONDS = 180;
/** The number of failed requests to the API server after which the wait ends. */
const MOST_FAILURES = 10;

/**
 * How the wait has ended. `needs none`: no other member depends on this one. `ends`: Kubernetes will not start it again, and members that
 * are removed do not wait for one another.
 */
export type Turn = "has it" | "needs none" | "gave up" | "ends";

/** Resolves when this member may stop. `since` is the time of the order to stop. */
export async function awaitTurn(
    member: Member,
    verbs: TurnVerbs,
    since = member.pod.clock.now(),
): Promise<Turn> {
    const { clock } = member.pod;
    const read = () => member.readRecord().catch(() => undefined);
    const take = (record: ClusterRecord) =>
        member.writeRecord(record, { turn: member.name }).catch(() => undefined);
    let [said, settledAt, failures] = ["", -Infinity, 0];
    let record = await read();
    // Without an API server there are no turns.
    if (!record) return "gave up";
    for (;;) {
        if (record.closing !== "" || (await isEnding(member))) return "ends";
        const awaited = await awaitedEvent(member, verbs, record, said !== "");
        // The container was killed, and has started again: nobody would give the turn back.
        if (awaited === "needs none" || !member.isStopping) return "needs none";
        if (awaited) {
            const { until, isCheck } = awaited;
            settledAt = clock.now() + (isCheck ? CLEAR_SECONDS : (verbs.settlingSeconds ?? 0));
            if (newsOf(until) !== said) member.log(`${member.name} goes on until ${until}`);
            said = newsOf(until);
            await verbs
                .abandonWork?.(since + TURN_SECONDS - clock.now())
                .catch((error: unknown) => member.log(messageOf(error)));
        } else if (clock.now() >= settledAt) {
            // The write fails if the record has changed since before the others were asked.
            if (await take(record)) return "has it";
            failures += 1;
        }
        if (clock.now() >= since + TURN_SECONDS) break;
        await clock.sleep(1);
        const newer = await read();
        if (!newer) failures += 1;
        if (failures >= MOST_FAILURES) return "gave up";
        record = newer ?? record;
    }
    member.log(`${member.name} has waited for ${TURN_SECONDS} seconds, and stops`);
    await take(record);
    return "gave up";
}

/** What the member must wait for; `undefined` if it may stop. */
async function awaitedEvent(
    member: Member,
    verbs: TurnVerbs,
    record: ClusterRecord,
    isWaiting: boolean,
): Promise<{ readonly until: string; readonly isCheck?: true } | "needs none" | undefined> {
    const peers = verbs.peers?.(record) ?? record.members;
    if (peers.length < 2 || !peers.includes(member.name)) return "needs none";
    // It gets no server in this container, and the others may need its server to take part.
    if (member.awaitsStart) return "needs none";
    const [holder] = without(
        union([record.turn]),
        member.name,
        ...record.leaving,
        ...record.retired,
    );
    if (holder !== undefined) return { until: `${holder} has started again` };
    const present = await verbs.takingPart(peers, record).catch((): string[] => []);
    // This is checked only at the beginning: while this member waits, it may lose its leader for a moment.
    if (!isWaiting && !present.includes(member.name)) return "needs none";
    // This comes first, because long work is often the reason why a member takes no part.
    const standings = verbs.standing && (await standingsOf(peers, verbs.standing));
    const why = standings && whyNotStop(standings, { member: member.name });
    if (why) return { until: `this has ended: ${why}`, isCheck: true };
    const [absent] = without(peers, member.name, ...present);
    if (absent !== undefined) return { until: `${absent} takes part` };
    const isSpared = (await verbs.isSpared?.(record).catch(() => false)) ?? true;
    return isSpared ? undefined : { until: "the others have copies of what it holds" };
}

/**
 * Gives back the turn that this member took before it restarted. The next member may stop as soon as this one takes part. If the turn cannot
 * be given back, this member starts all the same, and the next one stops after its longest wait.
 */
export async function endTurn(member: Member, { turn }: ClusterRecord): Promise<void> {
    if (turn !== member.name) return;
    await member
        .changeRecord((record) => (record.turn === member.name ? { turn: "" } : {}))
        .catch((error: unknown) =>
            member.log(`${member.name} could not give back its turn to stop: ${messageOf(error)}`),
        );
}
