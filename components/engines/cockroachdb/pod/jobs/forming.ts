// Forms the cluster by the command `init`, or finds it formed. All other members join by themselves.

import { unlessRefused } from "../../../../pod/jobs/job";
import type { Formed, MembershipJob } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";
import { union } from "../../../../pod/record";
import { ClientError } from "./client";
import type { Database } from "./database";
import { type Node, toTheSecond } from "./nodes";

/** How long each member is asked before a cluster is formed, in seconds. Usually none of them has one. */
const GLANCE_SECONDS = 3;

/** Any member knows the cluster's identity, and the live members have its data. */
async function findCluster(job: MembershipJob, database: Database, seconds?: number) {
    for (const member of job.plan.members) {
        const clusterId = await database.clusterId(member, seconds).catch(unlessRefused);
        const nodes = clusterId && (await database.nodes().catch(unlessRefused));
        if (!nodes) continue;
        const live = nodes.filter(({ state }) => state === "live");
        const holders = union(live.map((node) => (!node.isDecommissioning && node.member) || ""));
        return { formed: { clusterId, holders }, live };
    }
    return undefined;
}

/**
 * If the record was deleted by hand, the next update recreates it empty. A node that started before the record was created belongs to this
 * cluster. A node with data of another cluster cannot have started earlier, because members start only after the record exists.
 */
export async function findRunning(job: MembershipJob, database: Database) {
    const found = await findCluster(job, database, GLANCE_SECONDS);
    const isEarlier = ({ startedAt }: Node) =>
        startedAt !== undefined && startedAt < toTheSecond(job.record.created);
    return found?.live.some(isEarlier) ? found.formed : undefined;
}

export async function form(
    job: MembershipJob,
    database: Database,
    member: string,
): Promise<Formed> {
    const changes = { initialized: "" };
    if (job.plan.adopt || job.record.wasFormed) {
        // Without `init`: a member with an empty disk would form a second cluster beside the one on the other disks.
        await job.step("take over the cluster that is on the disks");
        const { formed } = await job.await(
            "no database cluster starts from the disks: too few of its disks are here, or none has data " +
                "(to form a new cluster set quorum:adopt to false, or delete the namespace first). None has started",
            () => findCluster(job, database),
        );
        return { ...formed, changes };
    }
    await job.retry(`${member} is not initialized yet`, () => initialize(job, database, member));
    const clusterId = await job.await(`${member} does not report the identity of its cluster`, () =>
        database.clusterId(member),
    );
    return { clusterId, holders: [member], changes };
}

/** Resolves when the member is part of a cluster, new or old. */
async function initialize(job: MembershipJob, database: Database, member: string): Promise<void> {
    try {
        job.log(`${member}: ${(await database.client.run(member, ["init"])).trim()}`);
        await job.changeRecord({ initialized: member });
    } catch (error) {
        const hasCluster = /already been initialized|already connected to cluster/;
        if (!(error instanceof ClientError && hasCluster.test(error.message))) throw error;
        // An earlier run of this job may have formed the cluster, and died before it could note that in the record. Without that note, the
        // job cannot tell such a cluster from foreign data, so the user must decide.
        if ((await job.lookAtRecord()).initialized || (await findRunning(job, database))) return;
        throw new Refused(
            `${member} holds the data of another cluster, and this cluster was never formed. To take that data over set quorum:adopt to true.`,
        );
    }
}
