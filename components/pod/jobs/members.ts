// The state of members in the cluster record: one pure function for each change of a state. The procedure decides which changes happen.

import { type Changes, type ClusterRecord, isFormed, union, without } from "../record";
import type { Formed } from "./verbs";

type Change = (record: ClusterRecord) => Changes;

/**
 * Names the member that forms the cluster, before anything is written to a disk. If the job dies after that, the next job goes on with this
 * member, and no other one can be the first.
 */
export const claimed =
    (member: string): Change =>
    ({ clusterId, forming }) =>
        clusterId || forming ? {} : { forming: member };

export const formed =
    ({ clusterId, holders, changes }: Formed): Change =>
    (record) =>
        isFormed(record)
            ? {}
            : {
                  clusterId,
                  members: holders,
                  forming: "",
                  found: {},
                  isAdopting: false,
                  ...changes,
              };

/**
 * From now on only planned members are admitted. The member that forms the cluster is admitted, too, because it may have the only data. A
 * member of the previous plan that has not joined yet may be starting now. So it must leave like a member, if the cluster is formed.
 */
export const planned =
    (members: readonly string[]): Change =>
    (record) => {
        if (record.planned.join() === members.join()) return {};
        const known = union(members, record.members, [record.forming], record.retired);
        const leaving = union(record.leaving, without(record.planned, ...known));
        return { planned: members, leaving: record.clusterId ? leaving : [] };
    };

/**
 * The member has joined: its data is part of the cluster. If its report of another cluster's data stayed, a job would refuse the member
 * whenever its database is not up yet.
 */
export const entered =
    (member: string): Change =>
    ({ members, returning, found }) => ({
        members: union(members, [member]),
        returning: { ...returning, [member]: undefined },
        found: { ...found, [member]: undefined },
    });

/** Members that were about to leave, and are planned again, get clients again. */
export const keepsClients =
    (members: readonly string[]): Change =>
    ({ draining }) => ({ draining: without(draining, ...members) });

/** The member leaves: from its next start on it stays closed, whatever is on its disk. */
export const leaves =
    (member: string): Change =>
    ({ leaving, members }) => ({
        leaving: union(leaving, [member]),
        members: without(members, member),
    });

/** The member has left for good. */
export const retired =
    (member: string): Change =>
    (record) => ({
        retired: union(record.retired, [member]),
        leaving: without(record.leaving, member),
        returning: { ...record.returning, [member]: undefined },
    });

/** A member that was to leave is planned again and still takes part. The job that was to retire it did not finish. */
export const stays =
    (member: string): Change =>
    ({ leaving, members }) => ({
        leaving: without(leaving, member),
        members: union(members, [member]),
    });

/** A retired member is planned again: it comes back with an empty disk. The record's version is the number of this return. */
export const comesBack =
    (member: string): Change =>
    (record) => ({
        leaving: without(record.leaving, member),
        retired: without(record.retired, member),
        returning: { ...record.returning, [member]: record.version },
        found: { ...record.found, [member]: undefined },
    });
