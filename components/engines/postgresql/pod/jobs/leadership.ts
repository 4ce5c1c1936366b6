// The membership job and the leader: it waits for one, and moves leadership to the preferred member.

import { giveUpDisks } from "../../../../pod/jobs/epochs";
import { allowance, givenUpBy, isAllowed } from "../../../../pod/jobs/job";
import { awaitRoom } from "../../../../pod/jobs/procedure";
import { awaitStop } from "../../../../pod/jobs/stops";
import { Refused } from "../../../../pod/log";
import { union, without } from "../../../../pod/record";
import { electedOf, failsafeListOf, lastLeaderOf, NO_LAST_LEADER, votersOf } from "../dcs";
import { electedBy } from "../newest";
import { standingAt } from "../standing";
import { memberOf } from "../view";
import { type Cluster, ELECTION_SECONDS, NO_LEADER } from "./cluster";

/**
 * The time until every member knows the preferred leader, in seconds: it reads the record every 4 s, and Patroni runs its loop every 3 s.
 */
const PREFERENCE_SECONDS = 20;
/** How often one job moves leadership. Each move interrupts the clients, so a member that cannot keep it is not tried for long. */
const MOVES = 3;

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
    const { lost } = await job.retry(
        `${NO_LEADER}, and the API server does not say who led last`,
        () => readLoss(cluster),
    );
    const names = lost.join(" or ");
    if (lost.length > 0 && !isAllowed(givenUpBy(job), ...lost)) {
        const what =
            `the members that are here may lack the last writes of ${names}. ` +
            `Bring the others back with their data, or stop them for good and give these writes up with ${allowance("failover", ...lost)}: ${NO_LEADER}`;
        await job.await(what, hasLeader);
        return;
    }
    if (lost.length > 0) {
        await job.step(
            `give up writes that only ${names} may have: the member with the newest data leads`,
        );
        const outdated: string[] = [];
        await job.await(
            `the writes of ${names} are not given up yet`,
            async () => (await hasLeader()) || giveUp(cluster, outdated),
        );
    }
    await job.await(NO_LEADER, hasLeader);
}

/**
 * Patroni's notes, and the members that may have led last. Without quorum commit only the lock names the last leader. If it has released
 * the lock, it is one of the members in the failsafe list that neither run nor start. After an election the elected member counts too, and
 * the lock says nothing: a member that is refused its promotion holds it now and then.
 */
async function readLoss(cluster: Cluster) {
    const { job, dcs } = cluster;
    const [sync, lock] = await Promise.all([dcs.read("sync"), dcs.read("leader")]);
    const view = await cluster.view();
    const elected = electedOf(sync);
    const last = lastLeaderOf(sync) || (elected === "" ? memberOf(lock.leader ?? "") : "");
    const isDown = (member: string) =>
        !/^(running|starting)$/.test(view.statusOf(member)?.state ?? "");
    const known = union(failsafeListOf(lock) ?? [], [elected]);
    const lost = last === "" ? known.filter(isDown).sort() : [last];
    // Writes can be given up only if a member remains.
    const remaining = without(union(job.record.members, job.plan.members), ...lost);
    return { sync, lock, view, lost: remaining.length > 0 ? lost : [] };
}

/**
 * One attempt to remove Patroni's notes of the members that are given up. It does nothing if a member leads.
 *
 * @param outdated the members whose disks earlier attempts have given up.
 * @throws Error while a second primary could follow, or a member with older data could win, or no member could start any more.
 */
async function giveUp(cluster: Cluster, outdated: string[]): Promise<true> {
    const { job, dcs } = cluster;
    const { sync, lock, view, lost } = await readLoss(cluster);
    if (view.leader !== undefined || lost.length === 0) return true;
    if (!isAllowed(givenUpBy(job), ...lost)) {
        throw new Error(
            `other members are lost now. Bring them back, or set ${allowance("failover", ...lost)}`,
        );
    }
    if (view.hasPrimary) {
        throw new Error(
            "a primary still runs without the lock. Stop it, or let it reach the API server again",
        );
    }
    const [unready] = without(view.withData, ...view.runningReplicas, ...lost);
    if (unready !== undefined) {
        throw new Error(
            `${unready} may have the newest data, and its server does not run yet. Wait for it, or scale its StatefulSet to 0 if it is broken`,
        );
    }
    const [diverged] = view.aheadOnOlderTimeline;
    if (diverged !== undefined) {
        throw new Error(
            `${diverged} could be promoted, although it lacks the writes since an earlier failover. Stop it until another member leads: scale its StatefulSet to 0`,
        );
    }
    // Without the notes a member starts only by an election.
    if (view.runningReplicas.length === 0 && electedBy(job.record, {}) === undefined) {
        throw new Error("no member with data runs. Bring one back");
    }
    // A member that answers with data can still win.
    const silent = without(givenUpBy(job), ...view.withData, ...outdated);
    if (silent.length > 0) await giveUpDisks(job, silent);
    outdated.push(...silent);
    // Patroni promotes no member that is far behind the leader's position, or missing in its failsafe list.
    await dcs.change("leader", { optime: "0", failsafe: null }, lock.version);
    await dcs.change("sync", NO_LAST_LEADER, sync.version);
    return true;
}

/** @throws Refused if the preferred member loses leadership again and again. */
export async function moveLeadership(cluster: Cluster): Promise<void> {
    const { job } = cluster;
    const { primary } = job.plan;
    for (let round = 0; round < MOVES; round++) {
        const leader = await cluster.awaitLeader();
        if (leader !== primary) await moveFrom(cluster, leader);
        // Another member may have taken over during the waits.
        if ((await awaitWriteAddress(cluster)) !== primary) continue;
        job.log(
            leader === primary ? `${primary} leads` : `${primary} leads, and the others follow it`,
        );
        return;
    }
    throw new Refused(
        `${primary} has lost the leadership ${MOVES} times, and another member leads. Read the log of its container postgresql, or name another member in quorum:primary.`,
    );
}

async function moveFrom(cluster: Cluster, leader: string): Promise<void> {
    const { job, pooler } = cluster;
    const { primary } = job.plan;
    await job.step(`move leadership from ${leader} to ${primary}`);
    await awaitRoom(job, primary);
    await job.waitUpTo(PREFERENCE_SECONDS, `not every member prefers ${primary} yet`, async () =>
        (await cluster.view()).prefers(primary),
    );
    // Each attempt checks the successor.
    await awaitStop(job, standingAt(cluster.members), {}, `leadership stays with ${leader}`);
    await job.await(`${primary} could not take over the leadership`, () =>
        switchOver(cluster, leader),
    );
    await cluster.awaitStreaming(job.plan.members);
    await pooler.resume("reads");
}

/**
 * One attempt. The new primary resumes the pooler for writes.
 *
 * @param first the leader before the first attempt. If another member has taken over since, the request names the candidate. Patroni then
 * refuses a request that it cannot fulfil. Without a candidate it would move leadership between the other members at each attempt.
 */
async function switchOver(cluster: Cluster, first: string): Promise<boolean> {
    const { job, dcs, members, pooler } = cluster;
    const { primary } = job.plan;
    await job.lookAtRecord();
    const view = await cluster.view();
    const { leader } = view;
    if (leader === undefined || leader === primary) return leader === primary;
    if (!view.takingPart.includes(primary) || view.lagOf(primary) !== 0) return false;
    // With quorum commit only a voter can take over. A member becomes one some seconds after it has begun to stream.
    const sync = await dcs.read("sync");
    if (lastLeaderOf(sync) !== "" && !votersOf(sync).includes(primary)) return false;
    if (view.hasBacklog(primary)) throw new Error("its replay of the WAL is paused or far behind");
    await pooler.pause("reads", "writes");
    await members.switchOver(
        leader,
        leader === first && view.prefers(primary) ? undefined : primary,
    );
    const next = await cluster.leader();
    if (next === leader) await pooler.resume("reads", "writes");
    return next === primary;
}

/** The primary itself writes its address into the record. Resolves to that member. */
function awaitWriteAddress(cluster: Cluster): Promise<string> {
    const { job, network } = cluster;
    return job.await("the write Service does not reach the primary", async () => {
        const { address } = await job.lookAtRecord();
        const leader = await cluster.leader();
        if (leader === undefined) return undefined;
        return (await network.addressesOf(job.pod.hostOf(leader))).includes(address) && leader;
    });
}
