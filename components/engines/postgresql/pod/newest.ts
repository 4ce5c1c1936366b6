// The decision which member leads after all were down, from Patroni's notes and the members' positions. Pure.
//
// With durability quorum only a member with every acknowledged write is promoted. So the newest data is on the newest timeline, and has the
// last record of that timeline.

import { isMajority } from "../../../pod/jobs/job";
import type { ClusterRecord } from "../../../pod/record";
import { type Key, lastLeaderOf, type Notes, settingsOf, votersOf } from "./dcs";

/** The birth of a timeline whose first record is gone (agent/history.ts). */
export const UNKNOWN = "unknown";

export type AllNotes = { readonly [K in Key]: Notes<K> };

/** Whether Patroni can decide by itself: its notes are complete, and know the timeline of the data. */
export function canPatroniDecide({ config, leader, sync }: AllNotes, timeline: string): boolean {
    const ended = config.history ? (JSON.parse(config.history) as [timeline: number][]) : [];
    return (
        /^\d+$/.test(config.initialize ?? "") &&
        Boolean(leader.optime) &&
        parseInt(timeline, 16) <= (ended.at(-1)?.[0] ?? 0) + 1 &&
        // With quorum commit Patroni also needs its note of the members that had the last writes.
        (settingsOf(config).synchronous_mode !== "quorum" || lastLeaderOf(sync) !== "")
    );
}

type Ballot = Pick<ClusterRecord, "members" | "positions" | "preferred">;

/** The member with the newest data; `undefined` while a member that has not answered may be the only one with an acknowledged write. */
export function electedBy(ballot: Ballot, sync: Notes<"sync">): string | undefined {
    const answered = ballot.members.filter((member) => ballot.positions[member]);
    return haveEveryWrite(answered, ballot.members, sync) ? newestOf(answered, ballot) : undefined;
}

function haveEveryWrite(some: readonly string[], all: readonly string[], sync: Notes<"sync">) {
    if (!isMajority(some.length, all.length)) return false;
    // Without Patroni's note, a write may be on only two members.
    if (lastLeaderOf(sync) === "") return some.length >= all.length - 1;
    const voters = votersOf(sync).filter((voter) => some.includes(voter));
    return some.includes(lastLeaderOf(sync)) || voters.length > Number(sync.quorum ?? 0);
}

const compare = (one: string, other: string): number => Number(one > other) - Number(one < other);

/**
 * Where one timeline number stands for two histories (agent/history.ts), clients wrote to the one that more members have. Among equals the
 * preferred leader wins, so that leadership does not have to move again.
 */
function newestOf(members: readonly string[], { positions, preferred }: Ballot): string {
    const all = members.map((member) => {
        const [timeline = "", birth = "", record = ""] = positions[member]!.split(".");
        return { member, timeline, birth, record };
    });
    const sharing = ({ timeline, birth }: (typeof all)[number]) =>
        all.filter(
            (each) =>
                each.timeline === timeline &&
                (each.birth === birth || [each.birth, birth].includes(UNKNOWN)),
        ).length;
    return all.toSorted(
        (one, other) =>
            compare(other.timeline, one.timeline) ||
            sharing(other) - sharing(one) ||
            compare(other.record, one.record) ||
            Number(other.member === preferred) - Number(one.member === preferred) ||
            compare(one.member, other.member),
    )[0]!.member;
}
