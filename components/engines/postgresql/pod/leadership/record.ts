// How the cluster record stores what the decisions read and write.

import { createHash } from "node:crypto";
import { type Changes, type ClusterRecord, isFormed, union } from "../../../../pod/record";
import { type ClusterState, type Durability, type Leadership, NO_LEADERSHIP } from "./leadership";

export const leadershipOf = ({ leadership }: ClusterRecord): Leadership =>
    (leadership as Leadership | undefined) ?? NO_LEADERSHIP;

/** Whether the cluster is of an earlier release, and is not carried over yet (../jobs/carry-over.ts). */
export const isOfPatroni = (record: ClusterRecord): boolean =>
    isFormed(record) && record.durability === "";

/** `undefined` while the record does not name the members, as after its loss. */
export function stateOf(record: ClusterRecord): ClusterState | undefined {
    if (!isFormed(record) || isOfPatroni(record)) return undefined;
    const durability = record.durability as Durability;
    return {
        leadership: leadershipOf(record),
        members: record.members,
        // A primary that may go on alone does not wait for a member that restarts as planned.
        leaving: union(record.draining, durability === "preferred" ? [record.turn] : []),
        durability,
        successor: record.successor || undefined,
    };
}

/** The write Service follows in the same write, because kube-proxy takes only one change a second. */
export const withLeadership = (record: ClusterRecord, leadership: Leadership): Changes => ({
    leadership,
    primary: leadership.primary,
    address:
        (leadership.isServing && !record.closing && record.addresses[leadership.primary]) || "",
    ...(leadership.term !== leadershipOf(record).term && { successor: "" }),
});

/** A server shows this value in `quorum.parameters` when it has read the record's settings. */
export const parametersHash = ({ parameters }: Pick<ClusterRecord, "parameters">): string =>
    createHash("sha256").update(JSON.stringify(parameters)).digest("hex").slice(0, 16);
