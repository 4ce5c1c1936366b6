// Rules for a member with either kind of replication: its admission, and its entries in the record.

import { fullDiskNews } from "../../../../../pod/agent/disk";
import { type ClusterRecord, exclusion, union, without } from "../../../../../pod/record";
import type { Server } from "../../state";
import { formatTransactions, type Transactions } from "../../transactions";
import type { Seen } from "./seen";
import { mark, say, type Step, warn, write } from "./steps";

export const WAITS_FOR_FORMING = say("waits for the cluster to be formed");

/** The other members that a survey asks: all that the record names, except retired ones. */
export const othersOf = (record: ClusterRecord, self: string): string[] =>
    without(union(record.members, record.leaving, record.planned, [record.primary]), self);

/** The warning about data of another cluster, which must not take part. */
export const foreignData = ({ record }: Seen, own: Server): Step | undefined =>
    own.cluster === "" || own.cluster === record.clusterId
        ? undefined
        : warn(
              `holds data of cluster ${own.cluster}, this is cluster ${record.clusterId}: it stays closed`,
              "Save that data if it is needed, and give the member an empty disk",
          );

/** Keeps the member's entries in the record true: whether its disk is full, and that it no longer has the turn to stop. */
export function report({ self, record, space, isStopping }: Seen): Step[] {
    const news = fullDiskNews(record, self, space);
    return [
        ...(record.turn === self && !isStopping ? [write({ turn: "" })] : []),
        ...(news ? [write(news.changes), say(news.text)] : []),
    ];
}

/** Adds the member to the record. The caller has seen that it replicates. */
export function enter(seen: Seen): Step[] {
    const { self, record } = seen;
    // If the marker stayed, the member would not be seeded again after a failover.
    const unmark = seen.marker.is === "none" ? [] : [mark({ is: "none" })];
    if (record.members.includes(self)) return unmark;
    if (exclusion(record, self) !== undefined) return [];
    return [
        write({
            members: [...record.members, self],
            returning: { ...record.returning, [self]: undefined },
        }),
        say(`${self} is part of the cluster`),
        ...unmark,
    ];
}

/** The warning about transactions that only this member has. */
export const errantWarning = (self: string, errant: Transactions): Step =>
    warn(
        `${self} has transactions that the primary does not have (${formatTransactions(errant)}): it stays out`,
        "Save the rows of those transactions if they are needed. Then copy the member again (docs/engines/mysql.md, recipes)",
    );
