// The membership job and the primary: it waits for one, and moves leadership to the preferred member.

import { giveUpDisks } from "../../../../pod/jobs/epochs";
import { allowance, givenUpBy, isAllowed } from "../../../../pod/jobs/job";
import { awaitRoom } from "../../../../pod/jobs/procedure";
import { awaitStop } from "../../../../pod/jobs/stops";
import { Refused } from "../../../../pod/log";
import { without } from "../../../../pod/record";
import { electionAmong } from "../leadership/leadership";
import { leadershipOf, withLeadership } from "../leadership/record";
import { neededAmong } from "../leadership/rules";
import { standingAt } from "../standing";
import { type Cluster, NO_LEADER } from "./cluster";

/** The time that the members get for an election of their own, in seconds. A member that comes back replays its log first. */
const ELECTION_SECONDS = 30;

/** How often one job moves leadership. Each move interrupts the clients, so a member that cannot keep it is not tried for long. */
const MOVES = 3;

/** Waits until a member leads. The last writes of lost members are given up only as quorum:allowChanges says. */
export async function ensureLeader(cluster: Cluster): Promise<void> {
    const { job } = cluster;
    if (await job.waitUpTo(ELECTION_SECONDS, NO_LEADER, () => cluster.leader())) return;
    let [lost, givenUp] = [[] as string[], [] as string[]];
    const what = () =>
        lost.length === 0 || isAllowed(givenUpBy(job), ...lost)
            ? NO_LEADER
            : `the members that are here may lack the last writes of ${lost.join(" or ")}. ` +
              `Bring the others back with their data, or stop them for good and give these writes up with ${allowance("failover", ...lost)}: ${NO_LEADER}`;
    await job.await(what, async () => {
        const { leader, answering } = await cluster.view();
        if (leader !== undefined) return true;
        const { members } = job.record;
        // Writes can be given up only if a member remains.
        lost = members.some((each) => answering.includes(each))
            ? without(members, ...answering).sort()
            : [];
        if (isAllowed(givenUpBy(job), ...lost) && without(lost, ...givenUp).length > 0) {
            await giveUp(cluster, lost);
            givenUp = lost;
        }
        return false;
    });
}

/** Their disks stop counting first. Then all other members must vote, so the newest data that is left wins. */
async function giveUp({ job }: Cluster, lost: readonly string[]): Promise<void> {
    await job.step(
        `give up writes that only ${lost.join(" or ")} may have: the member with the newest data leads`,
    );
    await giveUpDisks(job, lost);
    await job.changeRecord((record) =>
        withLeadership(
            record,
            electionAmong(without(record.members, ...lost), leadershipOf(record)),
        ),
    );
}

/** Waits until commits wait for the planned members as the durability says, and these have all earlier writes. */
export async function awaitCommitRule({ job }: Cluster): Promise<void> {
    const { members, own } = job.plan;
    await job.await(`not all of ${members.join(", ")} confirm the primary's writes`, async () => {
        const { primary, rules, isServing } = leadershipOf(await job.lookAtRecord());
        const [rule] = rules;
        return (
            isServing &&
            rules.length === 1 &&
            rule!.confirmers.join() === without(members, primary).sort().join() &&
            rule!.needed === neededAmong(members) &&
            rule!.isAsync === (own.durability === "async")
        );
    });
}

/** @throws Refused if the preferred member loses leadership again and again. */
export async function moveLeadership(cluster: Cluster): Promise<void> {
    const { job } = cluster;
    const { primary } = job.plan;
    for (let moves = 0; ; moves++) {
        const leader = await awaitWrites(cluster);
        if (leader === primary) {
            job.log(
                moves === 0 ? `${primary} leads` : `${primary} leads, and the others follow it`,
            );
            return;
        }
        if (moves === MOVES) {
            throw new Refused(
                `${primary} has lost the leadership ${MOVES} times, and another member leads. Read the log of its container postgresql, or name another member in quorum:primary.`,
            );
        }
        await moveFrom(cluster, leader);
    }
}

/** The primary's agent does the handover, and takes the request back if it cannot (../agent/handover.ts). */
async function moveFrom(cluster: Cluster, leader: string): Promise<void> {
    const { job } = cluster;
    const { primary } = job.plan;
    const { term } = leadershipOf(job.record);
    await job.step(`move leadership from ${leader} to ${primary}`);
    await awaitRoom(job, primary);
    await awaitStop(job, standingAt(cluster.members), {}, `leadership stays with ${leader}`);
    await job.await(`${primary} could not take over the leadership`, async () => {
        if (leadershipOf(await job.lookAtRecord()).term !== term) return true;
        if (job.record.successor === primary) return false;
        const view = await cluster.view();
        if (!view.confirms(primary)) return false;
        const drawback = view.drawbackOf(primary, job.record.slots);
        if (drawback !== undefined) throw new Error(drawback);
        await job.changeRecord((record) =>
            leadershipOf(record).term === term ? { successor: primary } : {},
        );
        return false;
    });
    await cluster.awaitStreaming(job.plan.members);
}

/** Resolves to the member that the write Service reaches. */
const awaitWrites = (cluster: Cluster): Promise<string> =>
    cluster.job.await("the write Service does not reach the primary", async () => {
        const leader = await cluster.leader();
        const { address, addresses } = cluster.job.record;
        return leader !== undefined && address === addresses[leader] && leader;
    });
