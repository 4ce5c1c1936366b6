// The membership job and the leader: it waits for one, and moves leadership to the preferred member.

import { allowance, givenUpBy, isAllowed } from "../../../../pod/jobs/job";
import { awaitRoom } from "../../../../pod/jobs/procedure";
import { lastLeaderOf, NO_LAST_LEADER } from "../dcs";
import { type Cluster, ELECTION_SECONDS, NO_LEADER } from "./cluster";

/**
 * The time until every member knows the preferred leader, in seconds: it reads the record every 4 s, and Patroni runs its loop every 3 s.
 */
const PREFERENCE_SECONDS = 20;

/** Waits until a member leads. If the last leader is lost, its last writes are given up only as quorum:allowChanges says. */
export async function ensureLeader(cluster: Cluster): Promise<void> {
    const { job, dcs } = cluster;
    // Members may start at any time, so each attempt resumes Patroni.
    const hasLeader = async () => {
        if ((await cluster.leader()) !== undefined) return true;
        await job.lookAtRecord();
        await dcs.resume();
        return false;
    };
    if (await job.waitUpTo(ELECTION_SECONDS, NO_LEADER, hasLeader)) return;
    const last = await job.retry(
        `${NO_LEADER}, and the API server does not say who led last`,
        async () => lastLeaderOf(await dcs.read("sync")),
    );
    if (last !== "" && !isAllowed(givenUpBy(job), last)) {
        const what =
            `${last} led when it was lost, and other members are away that may have its last writes. ` +
            `Bring one of them back with its data, or give these writes up with ${allowance("failover", last)}: ${NO_LEADER}`;
        await job.await(what, hasLeader);
        return;
    }
    if (last !== "") {
        await job.step(
            `give up writes that only ${last} may have: the member with the newest data leads`,
        );
        await job.change(`Patroni's note of ${last} cannot be removed`, async () => {
            const sync = await dcs.read("sync");
            if (lastLeaderOf(sync) === last) await dcs.change("sync", NO_LAST_LEADER, sync.version);
        });
    }
    await job.await(NO_LEADER, hasLeader);
}

export async function moveLeadership(cluster: Cluster): Promise<void> {
    const { job, pooler } = cluster;
    const { primary } = job.plan;
    const leader = await cluster.awaitLeader();
    if (leader === primary) {
        await awaitWriteAddress(cluster);
        job.log(`${primary} leads`);
        return;
    }
    await job.step(`move leadership from ${leader} to ${primary}`);
    await awaitRoom(job, primary);
    await job.waitUpTo(PREFERENCE_SECONDS, `not every member prefers ${primary} yet`, async () =>
        (await cluster.view()).prefers(primary),
    );
    await job.await(`${primary} could not take over the leadership`, () => switchOver(cluster));
    await cluster.awaitStreaming(job.plan.members);
    await pooler.resume("reads");
    await awaitWriteAddress(cluster);
    job.log(`${primary} leads, and the others follow it`);
}

/** One attempt. The new primary resumes the pooler for writes. */
async function switchOver(cluster: Cluster): Promise<boolean> {
    const { job, members, pooler } = cluster;
    const { primary } = job.plan;
    await job.lookAtRecord();
    const view = await cluster.view();
    const { leader } = view;
    if (leader === undefined || leader === primary) return leader === primary;
    if (!view.takingPart.includes(primary) || view.lagOf(primary) !== 0) return false;
    if (view.hasBacklog(primary)) throw new Error("its replay of the WAL is paused or far behind");
    await pooler.pause("reads", "writes");
    await members.switchOver(leader, view.prefers(primary) ? undefined : primary);
    const next = await cluster.leader();
    if (next === leader) await pooler.resume("reads", "writes");
    return next === primary;
}

/** The primary itself writes its address into the record. */
async function awaitWriteAddress(cluster: Cluster): Promise<void> {
    const { job, network } = cluster;
    await job.await("the write Service does not reach the primary", async () => {
        const { address } = await job.lookAtRecord();
        const leader = await cluster.leader();
        return leader && (await network.addressesOf(job.pod.hostOf(leader))).includes(address);
    });
}
