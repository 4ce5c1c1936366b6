// With asynchronous replication, a primary hands over before it stops, and its stand-in hands back when that member has caught up again.
//
// The primary's agent takes all steps in one round: it announces the handover in the record, closes its server, waits until the successor
// has every transaction, and names the successor as the primary. The successor's agent then opens its server, as after a restart.
//
// After a step that has failed, the next round withdraws the announcement before it opens the server again. That changes the record's
// version, so a write that names the successor cannot arrive later.

import { exclusion, without } from "../../../../../pod/record";
import { compareSeries, seriesOf } from "../../../../../specification/series";
import { CAUGHT_UP_SECONDS } from "../../plans";
import { type Server, whyAway } from "../../state";
import type { Memory, Seen, Survey } from "./seen";
import { NEEDS_SURVEY, type Outcome, say, type Step, write } from "./steps";

/**
 * In seconds: how long writes may wait for the successor, and the time between two attempts. A stop costs more than a slow handover. The
 * return is not urgent, and an attempt that fails may have delayed writes.
 */
const STOP = { seconds: CAUGHT_UP_SECONDS, pause: 0, endsSessions: true };
const RETURN = { seconds: 1, pause: 30, endsSessions: false };

/** Whether the member is about to stop. Until it has the turn, it goes on as usual. */
export const stopsNow = ({ self, record, isStopping }: Seen): boolean =>
    isStopping && record.turn === self;

/** The decision of a primary that is open for writes. */
export function handOver(seen: Seen, memory: Memory): Outcome {
    const { self, record, now, survey } = seen;
    const isStop = stopsNow(seen);
    if (!isStop && record.preferred === "") return { steps: [], memory: {} };
    const { seconds, pause, endsSessions } = isStop ? STOP : RETURN;
    const { handOvers = 0, handedOverAt = -Infinity } = memory;
    if (now - handedOverAt < pause) return { steps: [], memory };
    if (!survey) return NEEDS_SURVEY;
    const candidates = successors(seen, survey).filter(
        (name) => isStop || name === record.preferred,
    );
    // The survey does not show why an attempt has failed, so the next attempt takes the next candidate.
    const next = candidates[handOvers % candidates.length];
    if (next === undefined) {
        const awaited = isStop ? "a replica" : record.preferred;
        return { steps: [say(`${self} leads until ${awaited} can take over`)], memory };
    }
    const preferred = record.preferred || self;
    const steps: Step[] = [
        { do: "check the successor", member: next, seconds },
        write({ handover: self }),
        say(`${self} hands over to ${next}`),
        { do: "close for the successor", member: next, seconds, endsSessions },
        write({ primary: next, preferred: next === preferred ? "" : preferred }),
        say(`${next} leads, with every transaction of ${self}`),
    ];
    return { steps, memory: { handOvers: handOvers + 1, handedOverAt: now } };
}

/** The replicas that may lead. The preferred leader comes first, and the others follow by their lag. */
function successors(seen: Seen, survey: Survey): string[] {
    const { self, record } = seen;
    const mayLead = ([name, server]: [string, Server]) =>
        without(record.members, record.turn, ...record.full).includes(name) &&
        exclusion(record, name) === undefined &&
        // The job looks only once whether a member that it retires is the primary.
        (record.planned.length === 0 || record.planned.includes(name)) &&
        server.channel?.source === self &&
        whyAway(server, false) === undefined &&
        server.secondsBehind < CAUGHT_UP_SECONDS &&
        keepsVersionOrder(seen, survey, server);
    const rank = ([name, { secondsBehind }]: [string, Server]) =>
        name === record.preferred ? -1 : secondsBehind;
    return [...survey.others]
        .filter(mayLead)
        .sort((one, other) => rank(one) - rank(other))
        .map(([name]) => name);
}

/**
 * A source must not be of a later series than its replicas (manual, "Replication Compatibility Between MySQL Versions"). A primary that an
 * update replaces comes back with the new version. A member that does not answer may have the primary's.
 */
function keepsVersionOrder(seen: Seen, { own, others }: Survey, next: Server): boolean {
    return without(seen.record.members, ...(seen.isReplaced ? [seen.self] : []))
        .map((name) => others.get(name) ?? own)
        .every(({ version }) => compareSeries(seriesOf(next.version), seriesOf(version)) <= 0);
}

/** The steps that end this member's handover, whether it has succeeded or not. */
export function endOfHandover({ self, address, record }: Seen): Step[] {
    if (record.handover !== self) return [];
    if (record.primary === self) return [write({ handover: "" })];
    // Clients that stay connected would get read-only errors for ever. Before the Service has moved, they would come back here.
    if (record.address === address) return [];
    return [{ do: "disconnect the clients" }, write({ handover: "" })];
}
