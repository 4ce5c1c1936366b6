// How members leave. When the job ends, the disks of retired members may be deleted. So no election may depend on them any more.
//
// A member that leaves may be the only replica with the last writes. So it is *drained* first: the primary takes it out of its rule for
// commits, and drops the earlier rule when the others have all writes.

import { keepsClients } from "../../../../pod/jobs/members";
import { restartPod } from "../../../../pod/jobs/procedure";
import type { MembershipVerbs } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";
import { union, without } from "../../../../pod/record";
import { dependsOn } from "../leadership/leadership";
import { leadershipOf } from "../leadership/record";
import type { Cluster } from "./cluster";

type LeavingVerbs = Pick<
    MembershipVerbs,
    "leavesWithData" | "listed" | "mayLeave" | "shutOut" | "isOut" | "finish"
>;

export const leavingVerbs = (cluster: Cluster): LeavingVerbs => ({
    leavesWithData: true,
    // Only members of the record can confirm writes.
    listed: () => Promise.resolve([]),
    mayLeave: (leaving) => awaitDrained(cluster, leaving),
    // Until it was marked as leaving, it could still vote and be elected.
    shutOut: (member) =>
        awaitDrained(cluster, [member]).then(() => restartPod(cluster.job, member)),
    isOut: async (member) => !(await cluster.members.answers(member)),
    finish: async () => {
        await cluster.job.changeRecord(({ addresses, members }) => ({
            draining: [],
            addresses: Object.fromEntries(
                Object.entries(addresses).filter(([name]) => members.includes(name)),
            ),
        }));
    },
});

/** Members that are planned again confirm writes again. */
export async function stopDraining({ job }: Cluster): Promise<void> {
    await job.changeRecord(keepsClients(job.plan.members));
}

/** Runs when all planned members have joined. Before that, a commit would need fewer copies than both the old and the new plan ask for. */
export async function beginDraining({ job }: Cluster): Promise<void> {
    await job.changeRecord(({ draining, members }) => ({
        draining: without(union(draining, members), ...job.plan.members),
    }));
}

async function awaitDrained({ job }: Cluster, leaving: readonly string[]): Promise<void> {
    await job.await(
        `the members that stay lack writes that ${leaving.join(", ")} may have confirmed`,
        async () => {
            const leadership = leadershipOf(await job.lookAtRecord());
            const { primary, isServing } = leadership;
            if (isServing && leaving.includes(primary)) {
                throw new Refused(
                    `${primary} leads: it cannot leave. Nothing was removed. Run pulumi up again: it moves the leadership first.`,
                );
            }
            return isServing && !leaving.some((member) => dependsOn(leadership, member));
        },
    );
}
