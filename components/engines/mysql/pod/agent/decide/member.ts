// Rules for a member with either kind of replication: admission, its entries in the record, and the room on its disk.

import { returnOf } from "./record";
import type { Seen, Server, Space } from "./seen";
import { mark, say, type Step, write } from "./steps";

export const MIB = 1024 * 1024;

export const WAITS_FOR_FORMING = say("waits for the cluster to be formed");

/** Why the member must not take part, whatever is on its disk. The other engines have the same rule in shared/admission.sh. */
export function exclusion({ self, record }: Seen): string | undefined {
    if (record.leaving.includes(self) || record.retired.includes(self)) {
        return "was retired: its data is out of date, and it stays closed";
    }
    const isWanted = record.planned.includes(self) || record.members.includes(self);
    return isWanted || record.planned.length === 0
        ? undefined
        : "is not in the plan of the newest update: it stays closed";
}

/** Why the member's data must not take part. */
export const foreignData = ({ record }: Seen, own: Server): string | undefined =>
    own.cluster === "" || own.cluster === record.cluster
        ? undefined
        : `holds data of cluster ${own.cluster}, this is cluster ${record.cluster}: it stays closed`;

/**
 * The least free space for writes, as in shared/disk.sh: a fiftieth of the disk, from 16 MiB to 1 GiB. Tablespaces grow by 4 MiB at a time,
 * but the log of one transaction can be larger.
 */
export const leastRoom = ({ size }: Space): number =>
    Math.min(1024 * MIB, Math.max(16 * MIB, size / 50));

/** A disk that was full needs twice the least room, so that leadership does not move back and forth. */
export const isFull = ({ self, record, space }: Seen): boolean =>
    space.free < leastRoom(space) * (record.full.includes(self) ? 2 : 1);

/** Keeps the member's entries in the record true: whether its disk is full, and that it no longer has the turn to stop (turns.sh). */
export function report(seen: Seen): Step[] {
    const { self, record, space } = seen;
    const steps = record.turn === self && !seen.isStopping ? [write({ turn: "" })] : [];
    if (isFull(seen) === record.full.includes(self)) return steps;
    const [free, size] = [space.free, space.size].map((bytes) => Math.round(bytes / MIB));
    return isFull(seen)
        ? [
              ...steps,
              write({ full: [...record.full, self] }),
              say(`the disk of ${self} is full: ${free!} of ${size!} MiB are free`),
          ]
        : [
              ...steps,
              write({ full: record.full.filter((name) => name !== self) }),
              say(`the disk of ${self} has room again`),
          ];
}

/** Adds the member to the record. The caller has seen that it replicates. */
export function enter(seen: Seen): Step[] {
    const { self, record } = seen;
    // If the marker stayed, the member would not be seeded again after a failover.
    const unmark = seen.marker.is === "none" ? [] : [mark({ is: "none" })];
    if (record.members.includes(self)) return unmark;
    if (exclusion(seen) !== undefined) return [];
    const returned = `${self}=${returnOf(record, self)}`;
    return [
        write({
            members: [...record.members, self],
            returning: record.returning.filter((entry) => entry !== returned),
        }),
        say(`${self} is part of the cluster`),
        ...unmark,
    ];
}
