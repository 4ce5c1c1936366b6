// Seeding: when a member's data may replicate as it is, and when a copy of another member's data must replace it.

import { isFull, MIB } from "../../../../../pod/agent/disk";
import type { Server } from "../../state";
import { includes, isClosed } from "../../transactions";
import type { Marker, Memory, Seen, Survey } from "./seen";
import { mark, say, type Step } from "./steps";

/**
 * The most binary logs that an empty server replicates. With more, it gets a copy, which ends with a restart and takes longer. This much
 * log has some 20,000 small transactions, which are applied in the time of a copy.
 */
const YOUNG_BYTES = 8 * MIB;

/** The steps of seeding, and whether the member may replicate after them. */
export interface Seeding {
    readonly steps: readonly Step[];
    readonly isDone: boolean;
}

/** The members that can give data. */
export interface Sources {
    /** Whether a member other than the primary is fit to give a copy. Such a member is preferred, to spare the primary. */
    readonly isDonor: (server: Server) => boolean;
    /** The member whose binary logs would be replicated. Default: the donor. */
    readonly logsOf?: string;
}

/** What a disk must be seeded for. A retired member that comes back has a new number each time, so its earlier seed does not count. */
const seedOf = ({ record, self }: Seen): string =>
    `${record.clusterId}${record.returning[self] ?? ""}`;

const isSeeded = (seen: Seen): boolean =>
    seen.marker.is === "seeded" && seen.marker.for === seedOf(seen);

/** Whether only a copy gives the member data again. */
export const awaitsCopy = (marker: Marker) => marker.is === "discarded" || marker.is === "seeding";

/** Whether the member's data may replicate as it is. */
export const hasGoodData = (seen: Seen, own: Server): boolean =>
    !awaitsCopy(seen.marker) &&
    own.cluster !== "" &&
    (seen.record.members.includes(seen.self) || isSeeded(seen));

/** Another member's server, if it answers and holds the cluster's data. */
export function withData({ record }: Seen, { others }: Survey, name: string): Server | undefined {
    const other = others.get(name);
    return other?.cluster === record.clusterId ? other : undefined;
}

/** Gives the member the cluster's data, unless it has it. An interrupted copy is repeated. */
export function seed(seen: Seen, survey: Survey, sources: Sources): Seeding {
    const { self, record, marker } = seen;
    const { own } = survey;
    const done = (...steps: Step[]) => ({
        steps: [mark({ is: "seeded", for: seedOf(seen) }), ...steps],
        isDone: true,
    });
    const pending = (...steps: Step[]) => ({ steps, isDone: false });
    if (hasGoodData(seen, own)) return { steps: [], isDone: true };
    // The server continues a copy that an earlier agent has started.
    if (own.copy.state === "running") return pending(say("is being copied to"));
    if (awaitsCopy(marker) && own.copy.state === "complete" && own.copy.began !== marker.previous) {
        return done(say(`${self} holds a complete copy`));
    }
    const donor = donorOf(seen, survey, sources);
    const logs = withData(seen, survey, sources.logsOf ?? donor);
    if (!logs || !withData(seen, survey, donor))
        return pending(say(`waits for data from ${record.primary}`));
    if (canReplicateAll(seen, own, logs)) return done();
    if (wasClosedWith(seen, own, logs)) {
        return done(say(`${self} was closed with the others: it fetches only newer transactions`));
    }
    // A server gives one copy at a time (error 3634).
    if (survey.others.get(donor)?.givesCopy)
        return pending(say(`waits until ${donor} has given its present copy`));
    const begun =
        marker.is === "discarded"
            ? discard(own)
            : mark({ is: "seeding", previous: own.copy.began, donor });
    return pending(say(`${self} is seeded from ${donor}`), begun, { do: "copy", donor });
}

/**
 * Wrong data is always replaced from the primary, because other members may have the same fault. Otherwise a replica is taken that gives no
 * other copy, and after a failure the next one. The primary comes last, and not while a replica is only busy.
 */
function donorOf(seen: Seen, survey: Survey, { isDonor }: Sources): string {
    const { record, marker } = seen;
    if (marker.is === "discarded") return record.primary;
    const spares = record.members.filter((name) => {
        const other = withData(seen, survey, name);
        return name !== record.primary && other !== undefined && isDonor(other);
    });
    const isBusy = (name: string) => survey.others.get(name)?.givesCopy === true;
    const donors = spares.some(isBusy) ? spares : [...spares, record.primary];
    const next = marker.is === "seeding" ? donors.indexOf(marker.donor) + 1 : 0;
    return [...donors.slice(next), ...donors].find((name) => !isBusy(name)) ?? donors[0]!;
}

/** Whether the server is new, and the cluster is young. The log may have earlier passwords of Quorum's accounts, and lacks the present ones. */
const canReplicateAll = (seen: Seen, own: Server, source: Server): boolean =>
    own.cluster === "" &&
    seen.record.rotate === "" &&
    own.executed.size === 0 &&
    (seen.marker.is === "none" || isSeeded(seen)) &&
    source.purged.size === 0 &&
    (source.logBytes ?? Infinity) < YOUNG_BYTES;

/**
 * Whether the server was closed with the others, and was away when a later stack took the data over. Then it lacks only the transactions
 * since then. Any other member that is not in the record is copied: the others may have gone on without it, and a group reuses the numbers
 * of lost transactions.
 */
const wasClosedWith = ({ self, record, marker }: Seen, own: Server, source: Server): boolean =>
    own.cluster !== "" &&
    marker.is === "none" &&
    record.returning[self] === undefined &&
    isClosed(own.executed) &&
    includes(source.executed, own.executed) &&
    includes(own.executed, source.purged);

/** Marks the server's data as one that a copy must replace. */
export const discard = (own: Server): Step => mark({ is: "discarded", previous: own.copy.began });

/**
 * Replaces the data of a server that has failed twice at one transaction. That transaction succeeded on the primary, so one of the two
 * servers was changed without its log, and the transaction will always fail here. Returns no steps as long as the data stays.
 */
export function repair(seen: Seen, survey: Survey, memory: Memory): [Step[], Memory] {
    const { failure } = survey.own;
    if (failure === undefined || isFull(seen.record, seen.self, seen.space)) return [[], memory];
    if (failure.transaction !== memory.failure?.transaction) return [[], { failure }];
    if (failure.at === memory.failure.at) return [[], memory];
    const steps = replace(seen, survey, `has failed twice at transaction ${failure.transaction}`);
    return [steps, steps.length > 0 ? {} : memory];
}

/**
 * Discards the server's data if the primary has all of its transactions, and no other member is being replaced. Of several failed members,
 * the first by name is replaced first. A member that does not answer may be restarting with its copy.
 */
export function replace({ self, record, marker }: Seen, survey: Survey, why: string): Step[] {
    const { own, others } = survey;
    const primary = others.get(record.primary);
    const isSound = (name: string) => {
        const other = others.get(name);
        return other && other.copy.state !== "running" && (name > self || !other.failure);
    };
    const mayBeReplaced =
        !awaitsCopy(marker) &&
        primary !== undefined &&
        includes(primary.executed, own.held) &&
        record.members.every((name) => name === self || name === record.primary || isSound(name));
    return mayBeReplaced ? [say(`${self} ${why}: it is copied again`), discard(own)] : [];
}
