// How members leave. When the job ends, the disks of retired members may be deleted. So a retired member must not be promoted or confirm a
// commit any more: the job deletes its pod, and the StatefulSet's new pod does not start the database.
//
// A member that leaves may be the only replica with the last writes. So it is *drained* first: it stops confirming writes, while it still
// votes in a failover. Then a majority of the others must have all WAL up to that moment.

import { podOf } from "../../../../plan/names";
import type { MembershipVerbs } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";
import { without } from "../../../../pod/record";
import { endOfWal, isStreaming, memberOf, type Status } from "../view";
import type { Cluster } from "./cluster";

type LeavingVerbs = Pick<
    MembershipVerbs,
    "leavesWithData" | "listed" | "mayLeave" | "moveAway" | "isOut" | "forget" | "finish"
>;

export const leavingVerbs = (cluster: Cluster): LeavingVerbs => ({
    leavesWithData: true,
    listed: () =>
        cluster.job.await(
            "the leader does not say who replicates from it",
            async () => (await cluster.view()).listedByLeader,
        ),
    mayLeave: (leaving) => refuseLeader(cluster, leaving),
    moveAway: async (leaving) => {
        // Commits would wait for replicas that are far behind.
        await cluster.job.await(
            `a majority of ${cluster.job.plan.members.join(", ")} has not caught up with the primary`,
            () => cluster.isMajorityUpToDate(),
        );
        await cluster.job.changeRecord({ draining: leaving });
        await awaitDrained(cluster, leaving);
        // One of them may have been elected meanwhile.
        await refuseLeader(cluster, leaving);
    },
    isOut: (member) => isOut(cluster, member),
    forget: async (member) => {
        await cluster.awaitStreaming(cluster.job.plan.members);
        // While no other replica streams, Patroni lets any member confirm writes, whatever its tags say.
        await awaitDrained(cluster, [member]);
    },
    finish: async () => {
        await cluster.job.changeRecord({ draining: [] });
    },
});

/** Members that are planned again confirm writes again. */
export async function stopDraining({ job }: Cluster): Promise<void> {
    await job.changeRecord(({ draining }) => ({
        draining: without(draining, ...job.plan.members),
    }));
}

async function refuseLeader(cluster: Cluster, leaving: readonly string[]): Promise<void> {
    const leader = await cluster.awaitLeader();
    if (leaving.includes(leader)) {
        throw new Refused(
            `${leader} leads: it cannot leave. Nothing was removed. Run pulumi up again: it moves the leadership first.`,
        );
    }
}

/** The end of the leader's WAL; `undefined` while one of these members may confirm writes. */
function endWithout(leader: Status | undefined, members: readonly string[]) {
    const mayConfirm = leader?.replication?.some(
        (each) => each.sync_state !== "async" && members.includes(memberOf(each.application_name)),
    );
    if (!leader || mayConfirm || endOfWal(leader) === 0) return undefined;
    return { timeline: leader.timeline, byte: endOfWal(leader) };
}

async function awaitDrained(cluster: Cluster, leaving: readonly string[]): Promise<void> {
    const { job, members } = cluster;
    const hasReached = async (member: string, byte: number) => {
        const status = await members.statusOf(member);
        const takesPart = status && (status.role === "primary" || isStreaming(status));
        return takesPart && endOfWal(status) >= byte ? [member] : [];
    };
    /** The first position of the leader's timeline since which these members have confirmed nothing. */
    let drainedAt: ReturnType<typeof endWithout>;
    await job.await(
        `a majority of the members that stay lacks writes that ${leaving.join(",")} may have confirmed (if it still confirms writes, delete its pod)`,
        async () => {
            const view = await cluster.view();
            const end = endWithout(view.statusOf(view.leader), leaving);
            if (!end || !drainedAt || end.timeline !== drainedAt.timeline) drainedAt = end;
            if (!drainedAt) return false;
            const { byte } = drainedAt;
            const reached = await Promise.all(
                job.plan.members.map((each) => hasReached(each, byte)),
            );
            return cluster.areMajority(reached.flat());
        },
    );
}

/**
 * The member's Patroni does not answer, and the primary says that it sends the member no WAL. So it is not promoted and confirms no commit.
 */
async function isOut(cluster: Cluster, member: string): Promise<boolean> {
    const { job, members } = cluster;
    if (await members.answers(member)) return false;
    const leader = await cluster.leader();
    if (leader === undefined || !job.plan.members.includes(leader)) return false;
    const streams = "SELECT pid FROM pg_stat_replication WHERE application_name = $1";
    return (await members.rows(leader, streams, podOf(member))).length === 0;
}
