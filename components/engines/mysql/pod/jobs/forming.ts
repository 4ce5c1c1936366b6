// How a record without a cluster gets one: the cluster runs already, its data is taken over from an earlier stack, or it is formed.

import {
    mayHaveData,
    refuseToStartEmpty,
    refuseUnlessAdopted,
} from "../../../../pod/jobs/adoption";
import type { Formed } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";
import { union, without } from "../../../../pod/record";
import { awaitAdoptable, chooseLeader, findAdoptable, ifLost } from "./adoption";
import { createApplication } from "./application";
import {
    awaitOpeningMark,
    awaitState,
    type Context,
    isGivenUp,
    type Replication,
    RESTART_SECONDS,
    type Running,
    stateIfReachable,
} from "./replication";

/** How long an adoption waits for all members, in seconds. One that starts a little later can still lead, and is a member at once. */
const LATE_SECONDS = 10;

/**
 * Finds a cluster that runs without a record, because the record was deleted and Pulumi has created an empty one. The members know the
 * primary and the cluster's identity. So nothing is decided here, and the user has to allow nothing.
 */
export async function findRunning(
    context: Context,
    replication: Replication,
): Promise<Formed | undefined> {
    const { job } = context;
    const { forms } = job.plan;
    await job.await(`${forms} has not started, and no cluster runs${ifLost(context)}`, () =>
        hasAnswer(context, replication),
    );
    const running = await takeRunning(context, replication);
    if (running) return running;
    const old =
        (await findAdoptable(context))?.clusterId ?? (await awaitState(context, forms)).cluster;
    if (old === "") return undefined;
    // The cluster of that data may be electing its primary. A database that was closed does not run.
    const found = await job.waitUpTo(
        RESTART_SECONDS,
        `the cluster of the data on ${forms} does not run`,
        async () => {
            const started = await takeRunning(context, replication);
            return started ?? ((await findAdoptable(context))?.complete && "closed");
        },
    );
    if (found !== undefined && found !== "closed") return found;
    // This is not the data of an interrupted forming: the record would name the member that forms the cluster.
    await refuseUnlessAdopted(job, forms, old);
    return undefined;
}

async function hasAnswer(context: Context, replication: Replication): Promise<boolean> {
    const { forms } = context.job.plan;
    const acceptsLogin = await context.servers.acceptsLogin(forms).catch(() => undefined);
    if (acceptsLogin || (await replication.findRunning()) || (await findAdoptable(context)))
        return true;
    if (acceptsLogin === undefined) return false;
    throw new Refused(
        `${forms} holds data of an earlier stack, and takes other passwords than this stack has. ` +
            "To keep that data, restore the earlier stack's Secret and set quorum:adopt. To discard it, remove it from the members' disks.",
    );
}

/** The running cluster, with every member that has its data. */
async function takeRunning(
    context: Context,
    replication: Replication,
): Promise<Formed | undefined> {
    const running = await replication.findRunning();
    if (!running) return undefined;
    const { clusterId, leader } = running;
    const holders = [...running.holders];
    for (const member of context.job.plan.members) {
        const cluster = (await stateIfReachable(context, member))?.cluster;
        if (cluster === clusterId) holders.push(member);
        else if (cluster) {
            throw new Refused(
                `${leader} leads cluster ${clusterId}, and ${member} holds data of another one. Save that data if it is needed, and give the member an empty disk.`,
            );
        }
    }
    return withLeader(context, { clusterId, leader, holders: union(holders) });
}

/** The record names the leader from the beginning, because agents do what it says as soon as there is a cluster. */
const withLeader = async (
    { servers }: Context,
    { clusterId, leader, holders }: Running,
): Promise<Formed> => ({
    clusterId,
    holders,
    changes: { bootstrap: "", ...(await servers.ledBy(leader)) },
});

/**
 * The identity of a new cluster is the UID that the API server gave to the record's object. It exists before anything is written to a disk,
 * and no other cluster has it. So the job can distinguish the data of an interrupted forming from that of another cluster.
 */
export async function form(
    context: Context,
    replication: Replication,
    first: string,
): Promise<Formed> {
    const { job, servers } = context;
    const clusterId = job.record.uid;
    if (await findAdoptable(context)) return adopt(context, replication, first);
    for (const member of union([first], job.plan.members)) {
        // No answer is not an empty disk.
        const mustAnswer = member === first || (mayHaveData(job) && !isGivenUp(context, member));
        const state = await (mustAnswer ? awaitState : stateIfReachable)(context, member);
        // While a cluster is being formed, no other member has data of it.
        const isResumed = member === first && state?.cluster === clusterId && !job.plan.adopt;
        if (!state?.cluster || isResumed) continue;
        await refuseUnlessAdopted(job, member, state.cluster);
        return adopt(context, replication, first);
    }
    refuseToStartEmpty(job);
    await replication.bootstrap(first, clusterId);
    await servers.change(
        first,
        (sql) => createApplication(sql, job.pod, clusterId),
        job.plan.timeout,
    );
    return withLeader(context, { clusterId, leader: first, holders: [first] });
}

/** Takes over the data of an earlier stack. A member that has every transaction of all members leads it. */
async function adopt(context: Context, replication: Replication, first: string): Promise<Formed> {
    const { job, servers } = context;
    const { members } = job.plan;
    // An interrupted job may have started the cluster already. A second primary would be a second cluster.
    const running = await takeRunning(context, replication);
    if (running) return running;
    const allAnswer = async () => (await servers.statesOf(members)).size === members.length;
    await job.waitUpTo(LATE_SECONDS, "not every member answers", allAnswer);
    const found = await awaitAdoptable(context);
    const { leader, holders } = chooseLeader(context, found, first);
    await job.step(`${leader} has every transaction, and leads`);
    await job.changeRecord({ bootstrap: leader });
    // Before new writes, more than half of the members get the mark of an opened database.
    for (const member of [leader, ...without(holders, leader)])
        await awaitOpeningMark(context, member);
    await replication.bootstrap(leader, found.clusterId);
    return withLeader(context, { clusterId: found.clusterId, leader, holders });
}
