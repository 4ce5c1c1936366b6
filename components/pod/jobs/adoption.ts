// Data that is on the members' disks before the record has a cluster. It is taken over from an earlier stack (quorum:adopt), or its record
// was lost, which Pulumi notices (objects/record.ts).

import { Refused } from "../log";
import type { ClusterRecord } from "../record";
import { isMajority } from "./job";
import type { Formed, MembershipJob } from "./verbs";

/** How long the job waits for the last members to report what is on their disks, in seconds. Most have done so by then. */
const ANSWER_SECONDS = 10;

/**
 * Finds the cluster whose data the members have reported (agent/admission.ts). All members are asked before a cluster is formed, for two
 * reasons. A member that lost its disk must not form a new cluster while others have the data. And the data of a single member may be
 * incomplete.
 */
export async function findOnDisks(job: MembershipJob): Promise<Formed | undefined> {
    const { members, adopt } = job.plan;
    if (!adopt && !(await job.readRecord()).wasFormed) return undefined;
    await job.changeRecord({ isAdopting: true });
    const allHaveSaid = ({ found }: ClusterRecord) => members.every((member) => member in found);
    await job.await(
        "a cluster exists already, and most members have not reported its data yet",
        async () => {
            const record = await job.lookAtRecord();
            return (
                isMajority(holdersIn(record, members).length, members.length) || allHaveSaid(record)
            );
        },
    );
    await job.waitUpTo(ANSWER_SECONDS, "not every member has reported what is on its disk", () =>
        job.lookAtRecord().then(allHaveSaid),
    );
    const holders = holdersIn(job.record, members);
    const clusterId = holders[0] && job.record.found[holders[0]];
    return clusterId ? { clusterId, holders } : undefined;
}

/** The members that have reported data. Refuses if that is the data of several clusters. */
function holdersIn({ found }: ClusterRecord, members: readonly string[]): string[] {
    const holders = members.filter((member) => found[member]);
    const other = holders.findIndex((member) => found[member] !== found[holders[0]!]);
    if (other === -1) return holders;
    throw new Refused(
        `${holders.slice(0, other).join(" ")} have data of cluster ${found[holders[0]!]!}, and ${holders[other]!} has that of ${found[holders[other]!]!}. ` +
            "Remove the data that is not wanted from the disks.",
    );
}

/** Announces that the data of an earlier stack is taken over, or refuses without quorum:adopt. */
export async function refuseUnlessAdopted(
    job: MembershipJob,
    member: string,
    clusterId: string,
): Promise<void> {
    if (!job.plan.adopt) {
        throw new Refused(
            `${member} holds data of cluster ${clusterId}, and this cluster was never formed. To take that data over set quorum:adopt to true.`,
        );
    }
    await job.step(`take over cluster ${clusterId}, the data of an earlier stack`);
}
