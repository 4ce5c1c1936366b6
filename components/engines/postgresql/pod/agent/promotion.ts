// Patroni's `pre_promote`: runs when this member has taken the leader's lock. Without a yes, Patroni releases the lock, and this member
// does not try again for 20 s. It asks for votes, because Patroni's own vote can lose acknowledged writes [measured: Patroni 4.1.0]:
// - Patroni does not ask a replica that it has dropped from its note, also if only that replica has confirmed the last writes.
// - Patroni counts a replica that has just started, although that replica has more WAL than it has replayed so far.

import { unlessMissing } from "../../../../pod/kubernetes";
import { messageOf } from "../../../../pod/log";
import { EMPTY_RECORD, union } from "../../../../pod/record";
import { waitFor } from "../../../../pod/wait";
import { stopsWrites } from "../upgrade/steps";
import { type Status, View } from "../view";
import type { Context } from "./context";
import { hasVotes, votesNeeded } from "./votes";

/** How long the vote may take, in seconds. After a switchover the former leader votes as soon as it has started as a replica. */
const VOTE_SECONDS = 15;
const QUERY_SECONDS = 5;

/** A server asks for a stream only at the end of its own WAL. */
const IS_AT_END = `SELECT pg_last_wal_receive_lsn() IS NOT NULL OR EXISTS (
    SELECT FROM pg_stat_activity WHERE backend_type = 'startup' AND wait_event = 'RecoveryRetrieveRetryInterval') AS "isAtEnd"`;

/** Resolves to the reason for a refusal, or to `undefined` if this member may be promoted. */
export async function whyNotPromoted(context: Context): Promise<"upgrade" | "votes" | undefined> {
    const { member, clock } = context;
    let cause = "";
    const outcome = await waitFor({ seconds: VOTE_SECONDS, every: 0.5, clock }, () =>
        winsVote(context).catch((error: unknown) => void (cause = ` (${messageOf(error)})`)),
    );
    if (outcome === true) return undefined;
    if (outcome === "upgrade") {
        member.log(`${member.name} is not promoted: the primary has stopped for a major upgrade`);
        return "upgrade";
    }
    member.log(
        `${member.name} is not promoted: members that are away or ahead of it may have acknowledged writes that it lacks${cause}. Bring them back (docs/engines/postgresql.md, "Who leads")`,
    );
    return "votes";
}

async function winsVote(context: Context): Promise<boolean | "upgrade"> {
    const { member, dcs } = context;
    // Without a record no member is known. The job that restores it needs a leader.
    const record = (await unlessMissing(member.readRecord())) ?? EMPTY_RECORD;
    if (stopsWrites(record)) return "upgrade";
    const sync = await dcs.read("sync");
    if (votesNeeded(sync, record.members, member.name) === 0) return true;
    const answers: Status[] = [];
    // All are asked at the same time, and each answer may end the vote. So a lost member delays nothing.
    return new Promise((resolve, reject) => {
        const counted = union(record.members, [member.name]).map(async (voter) => {
            const status = await (voter === member.name
                ? ownVote(context)
                : voteOf(context, voter));
            if (status) answers.push(status);
            if (hasVotes(new View(answers), member.name, sync, record)) resolve(true);
        });
        Promise.all(counted).then(() => resolve(false), reject);
    });
}

/** If Patroni reports no timeline, the candidate has that of its disk. */
async function ownVote({ member, members, history }: Context): Promise<Status | undefined> {
    const status = await members.statusOf(member.name);
    if (!status || status.timeline) return status;
    return { ...status, timeline: parseInt(await history.newestTimeline(), 16) };
}

async function voteOf(context: Context, voter: string): Promise<Status | undefined> {
    return (await hasReplayedAll(context, voter)) ? context.members.statusOf(voter) : undefined;
}

async function hasReplayedAll({ members, clock }: Context, voter: string): Promise<boolean> {
    try {
        const [row] = await members.withSession(
            voter,
            (session) => session.rows<{ isAtEnd: boolean }>(IS_AT_END),
            { seconds: QUERY_SECONDS },
        );
        return row!.isAtEnd;
    } catch {
        // During a rotation the server may refuse the password. Then its position must stay the same for a second.
        const replayed = async () => (await members.statusOf(voter))?.xlog?.replayed_location;
        const before = await replayed();
        if (!before) return false;
        await clock.sleep(1);
        return (await replayed()) === before;
    }
}
