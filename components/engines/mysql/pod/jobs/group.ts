// The membership job with group replication. The group elects its leader, and lists its members.

import { giveUpDisks } from "../../../../pod/jobs/epochs";
import { allowance, givenUpBy, isAllowed } from "../../../../pod/jobs/job";
import { leaves, retired } from "../../../../pod/jobs/members";
import { awaitRoom, deleteClaim } from "../../../../pod/jobs/procedure";
import { messageOf, Refused } from "../../../../pod/log";
import { union } from "../../../../pod/record";
import { errorNumber } from "../sql";
import { placeOf, serverOf, textsOf } from "../queries";
import { openTransactionsOf } from "../sessions";
import { isOnline, leadsGroup } from "../state";
import { makePrimary, startGroup } from "../statements";
import {
    awaitHandover,
    awaitNoLocks,
    awaitState,
    type Context,
    hasEntered,
    leadsAlready,
    refuseIfImporting,
    type Replication,
    type Running,
} from "./replication";
import { refuseIfRunning } from "./running-server";

/** How long the job waits for a member that is online, or for an answer of every member, in seconds. */
const LOST_SECONDS = 60;
/** How long the job waits for open transactions before a handover, in seconds. */
const OPEN_SECONDS = 60;

export function groupReplication(context: Context): Replication {
    return {
        findRunning: () => findRunning(context),
        bootstrap: (member, clusterId) => bootstrap(context, member, clusterId),
        verbs: {
            gather: () => gather(context),
            takesPart: (member) => isInGroup(context, member),
            hasJoined: async (member) =>
                (await hasEntered(context, member)) && isInGroup(context, member),
            lead: () => lead(context),
            listed: () => listed(context),
            isOut: async (member) => !(await listed(context)).includes(member),
        },
    };
}

const isInGroup = async ({ servers }: Context, member: string): Promise<boolean> =>
    isOnline(await servers.ask(member, placeOf));

/** Asks the primary. A member that does not answer the job may still be in the group. */
async function listed({ job, servers }: Context): Promise<string[]> {
    const { primary } = await job.lookAtRecord();
    const place = await servers.ask(primary, placeOf);
    if (!isOnline(place)) throw new Error(`${primary} is not online in the group`);
    return place.view.map(({ name }) => name);
}

async function findRunning({ job, servers }: Context): Promise<Running | undefined> {
    const { answers } = await servers.askAll(job.plan.members, async (sql) => ({
        place: await placeOf(sql),
        clusterId: (await serverOf(sql)).cluster,
    }));
    for (const [leader, { place, clusterId }] of answers) {
        if (!leadsGroup(place) || clusterId === "") continue;
        return { clusterId, leader, holders: place.view.map(({ name }) => name) };
    }
    return undefined;
}

async function bootstrap(context: Context, member: string, clusterId: string): Promise<void> {
    const { job, servers } = context;
    if (!isOnline(await awaitState(context, member))) {
        // The server refuses if another job is starting the same group. After any other error the job would wait in vain.
        await servers
            .change(member, (sql) => startGroup(sql, job.pod, member, clusterId), job.plan.timeout)
            .catch((error: unknown) => {
                if (errorNumber(error) === undefined) throw error;
                job.log(`${member} could not start the group: ${messageOf(error)}`);
            });
    }
    await job.await(
        `${member} does not take writes`,
        async () => !(await servers.stateOf(member)).isReadOnly,
    );
}

/**
 * After an outage of all members, the agents start the group again when every member answers that may have been in it. They would wait for
 * ever for members that are lost for good.
 */
async function gather(context: Context): Promise<void> {
    const { job, servers } = context;
    await job.changeRecord({ preferred: job.plan.primary });
    const look = async () => {
        const { answers, errors } = await servers.askAll(
            union(job.record.members, job.record.leaving),
            placeOf,
        );
        return {
            hasGroup: [...answers.values()].some(isOnline),
            answering: [...answers.keys()],
            errors,
        };
    };
    let last!: Awaited<ReturnType<typeof look>>;
    const missesNone = await job.waitUpTo(
        LOST_SECONDS,
        "no member is online, and not every member answers",
        async () => {
            last = await look();
            return last.hasGroup || last.errors.size === 0;
        },
    );
    if (last.hasGroup) return;
    if (!missesNone) await giveUp(context, last.errors, last.answering);
    await job.await(
        `none of ${last.answering.join(" ")} brings the group back`,
        async () => (await look()).hasGroup,
    );
}

/**
 * With quorum:allowChanges ["failover:MEMBER"] the others go on without silent members, and the transactions that only those had are lost.
 * They can come back only as empty members that are seeded again.
 */
async function giveUp(
    { job }: Context,
    errors: ReadonlyMap<string, unknown>,
    answering: readonly string[],
): Promise<void> {
    const silent = [...errors.keys()];
    for (const [member, error] of errors) refuseIfRunning(job.pod, member, error);
    if (answering.length === 0) throw new Refused(`no member answers: ${silent.join(", ")}`);
    if (!isAllowed(givenUpBy(job), ...silent)) {
        throw new Refused(
            `no member is online, and ${silent.join()} does not answer: the others wait for it, because it may have transactions that they lack. ` +
                `When it is lost for good, allow going on without it: ${allowance("failover", ...silent)}`,
        );
    }
    await job.step(`go on without ${silent.join()}: what only it had is lost`);
    await giveUpDisks(job, silent);
    for (const member of silent) {
        // The member may have claimed to start the group again, and now another one must be able to claim that.
        await job.changeRecord((record) => ({
            ...leaves(member)(record),
            ...(record.bootstrap === member && { bootstrap: "" }),
        }));
        if (job.plan.deletesClaims && !job.plan.members.includes(member))
            await deleteClaim(job, member);
        await job.changeRecord(retired(member));
    }
}

async function lead(context: Context): Promise<void> {
    const { job, servers } = context;
    const { primary, timeout } = job.plan;
    if (
        await leadsAlready(context, async (member) =>
            leadsGroup(await servers.ask(member, placeOf)),
        )
    )
        return;
    await job.step(`move leadership from ${job.record.primary} to ${primary}`);
    await job.await(`${primary} is not online in the group`, () => isInGroup(context, primary));
    await awaitRoom(job, primary);
    await awaitNoLocks(context);
    await awaitHandover(context);
    // The group may have elected another primary during these waits.
    await refuseIfImporting(context, job.record.primary);
    await awaitNoOpenTransactions(context);
    // Again, because a schema change may have begun meanwhile.
    await awaitHandover(context);
    const [id] = await servers.ask(primary, (sql) => textsOf(sql, "SELECT @@server_uuid AS text"));
    // A newer update may have planned another leader in the meantime.
    await job.readRecord();
    await servers.change(primary, (sql) => sql(makePrimary(id!), timeout));
    await job.changeRecord(await servers.ledBy(primary));
    job.log(`${primary} leads`);
}

async function awaitNoOpenTransactions({ job, servers }: Context): Promise<void> {
    let open = ["it does not say which"];
    const isQuiet = await job.waitUpTo(
        OPEN_SECONDS,
        () => `clients have transactions open on ${job.record.primary}`,
        async () => (open = await servers.ask(job.record.primary, openTransactionsOf)).length === 0,
    );
    if (isQuiet) return;
    const { primary } = job.record;
    throw new Refused(
        `leadership stays with ${primary}, whose clients have transactions open: ${open.join(", ")}. ` +
            `End them (KILL on ${primary}), and run pulumi up again.`,
    );
}
