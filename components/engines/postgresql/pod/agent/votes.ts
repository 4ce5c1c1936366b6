// Which replica may replace a lost leader with quorum commit, so that no acknowledged write is lost. Pure.

import { type ClusterRecord, union, without } from "../../../../pod/record";
import { electedOf, lastLeaderOf, type Notes, votersOf } from "../dcs";
import { endOfWal, isRunningReplica, isStreaming, type Status, type View } from "../view";

/** The member that is sure to have every acknowledged write; empty if none is known. */
const completeMemberOf = (sync: Notes<"sync">): string => lastLeaderOf(sync) || electedOf(sync);

/** How many members must have no newer data than the candidate, so that one of them has each acknowledged write. 0: it needs no vote. */
export function votesNeeded(sync: Notes<"sync">, members: readonly string[], candidate: string) {
    // There is no note without quorum commit, and after a person has given the last writes up.
    if (["", candidate].includes(completeMemberOf(sync)) || members.length < 2) return 0;
    // The replicas that confirm a write (patroni/quorum.py). They are fewer than planned during scaling, and while most are away.
    const confirming = votersOf(sync).length - Number(sync.quorum ?? 0);
    return members.length - Math.min(Math.max(confirming, 1), Math.floor(members.length / 2));
}

/** Whether enough members, the candidate among them, have no newer data than it. A member with every write is enough. */
export function hasVotes(
    answers: View,
    candidate: string,
    sync: Notes<"sync">,
    { members, timelines }: Pick<ClusterRecord, "members" | "timelines">,
): boolean {
    const own = answers.statusOf(candidate);
    const timeline = own?.timeline;
    if (!own || !timeline || !isRunningReplica(own)) return false;
    // A member that reports no timeline may have the newest one in the cluster record.
    const newest = Math.max(timeline, ...Object.keys(timelines).map((each) => parseInt(each, 16)));
    const isNotAhead = (other: Status) =>
        ((other.timeline ?? newest) - timeline || endOfWal(other) - endOfWal(own)) <= 0;
    const voters = members.filter((member) => {
        const status = answers.statusOf(member);
        return (
            status !== undefined &&
            isRunningReplica(status) &&
            status.database_system_identifier === own.database_system_identifier &&
            isNotAhead(status)
        );
    });
    return (
        voters.includes(completeMemberOf(sync)) ||
        voters.length >= votesNeeded(sync, members, candidate)
    );
}

/** A member that joins confirms writes before it is among `members`. */
type Membership = Pick<ClusterRecord, "members" | "planned" | "leaving">;

/** Without the lock, a replica still follows a leader that is in failsafe mode. */
const followsNobody = (status: Status): boolean =>
    isRunningReplica(status) &&
    status.cluster_unlocked === true &&
    !status.failsafe_mode_is_active &&
    !isStreaming(status);

/**
 * All members but the last leader, if each of them is there and follows nobody. Otherwise none. With quorum commit they have every
 * acknowledged write.
 */
export function leftBehind(sync: Notes<"sync">, record: Membership, view: View): string[] {
    if (lastLeaderOf(sync) === "") return [];
    const all = union(record.members, record.planned, record.leaving);
    const others = without(all, lastLeaderOf(sync)).sort();
    const replicas = others.flatMap((member) => view.statusOf(member) ?? []).filter(followsNobody);
    const databases = new Set(replicas.map((status) => status.database_system_identifier));
    return replicas.length < others.length || databases.size > 1 ? [] : others;
}

/**
 * The voters by which replicas can replace a leader that was lost after they were away. None while that is not needed, or not safe.
 *
 * Patroni's note names no voter then, so no replica may lead. But a leader alone acknowledges nothing: each acknowledged write is on one of
 * the other members. So those on the newest timeline become voters, and Patroni promotes the one that is not behind any other. It compares
 * positions, which is right only within one timeline.
 *
 * @param others the result of {@link leftBehind}.
 */
export function missingVoters(
    sync: Notes<"sync">,
    others: readonly string[],
    view: View,
): string[] {
    if (votersOf(sync).length > 0) return [];
    const newest = view.newestTimelineOf(others);
    return others.filter((member) => (view.statusOf(member)!.timeline ?? newest) === newest);
}
