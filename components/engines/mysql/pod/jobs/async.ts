// The membership job with asynchronous replication. The record names the leader, and all other members replicate from it.

import { giveUpDisks } from "../../../../pod/jobs/epochs";
import { allowance, givenUpBy, isAllowed } from "../../../../pod/jobs/job";
import { leaves } from "../../../../pod/jobs/members";
import { awaitRoom, awaitStayers, restartPod } from "../../../../pod/jobs/procedure";
import { Refused } from "../../../../pod/log";
import { memberAt } from "../../../../pod/pod";
import { without } from "../../../../pod/record";
import { runAll } from "../sql";
import { blockersOf, endSessions } from "../locks";
import { CAUGHT_UP_SECONDS, SETTLING_SECONDS } from "../plans";
import { serverOf } from "../queries";
import { disconnect, isClient, openTransactionsOf, type Process } from "../sessions";
import { catchUp, endWrites } from "../statements";
import { includes } from "../transactions";
import {
    awaitHandover,
    awaitNoLocks,
    awaitOpeningMark,
    awaitState,
    type Context,
    hasEntered,
    isGivenUp,
    leadsAlready,
    progressOf,
    refuseIfImporting,
    type Replication,
    RESTART_SECONDS,
    type Running,
} from "./replication";
import { refuseIfRunning } from "./running-server";

/** How long a switchover waits for the primary to close, and then for the next one to apply its last transactions, in seconds. */
const SWITCHOVER_SECONDS = 30;

export function asyncReplication(context: Context): Replication {
    const { job, servers } = context;
    const verbs: Replication["verbs"] = {
        takesPart: (member) => hasCaughtUp(context, member),
        // A lost primary still counts as a member: `lead` handles that.
        hasJoined: (member) => hasEntered(context, member),
        holdsData: (member) => holdsData(context, member),
        lead: () => lead(context),
        listed: () => Promise.resolve([]),
        // All members that stay must have the data before another one is told to leave, because the leaving one may have the only copy.
        moveAway: () =>
            awaitStayers(job, { ...verbs, progress: (member) => progressOf(context, member) }),
        // When a member's machine is lost, the primary would keep its connection for a quarter of an hour, and list the member. So all
        // replicas are disconnected. Those that run connect again within seconds.
        async shutOut(member) {
            if (!(await servers.isReachable(member))) {
                await tryToDisconnect(context, job.record.primary, isReplica);
            }
            await restartPod(job, member);
        },
        // A member that does not answer the job may still replicate.
        async isOut(member) {
            const { primary } = await job.lookAtRecord();
            const replicas = await servers.ask(primary, (sql) =>
                sql<{ Host: string }>("SHOW REPLICAS"),
            );
            return replicas.every(({ Host }) => memberAt(Host) !== member);
        },
    };
    return {
        verbs,
        findRunning: () => findRunning(context),
        bootstrap: (member) => bootstrap(context, member),
    };
}

const isReplica = ({ Command }: Process): boolean => Command.startsWith("Binlog Dump");

const tryToDisconnect = (
    { servers }: Context,
    member: string,
    meets: (process: Process) => boolean,
): Promise<void> => servers.ask(member, (sql) => disconnect(sql, meets)).catch(() => undefined);

const holdsData = async (context: Context, member: string): Promise<boolean> =>
    (await hasEntered(context, member)) &&
    (await context.servers.stateOf(member)).cluster === context.job.record.clusterId;

async function hasCaughtUp({ servers }: Context, member: string): Promise<boolean> {
    const { channel, secondsBehind } = await servers.stateOf(member);
    return channel?.receiver === "ON" && secondsBehind < CAUGHT_UP_SECONDS;
}

/** A cluster runs if all members answer, one is open for writes, and all others with data replicate from it. */
async function findRunning({ job, servers }: Context): Promise<Running | undefined> {
    const states = await servers.statesOf(job.plan.members);
    const holders = [...states].filter(([, { cluster }]) => cluster !== "");
    const [leader, open] = holders.find(([, { isReadOnly }]) => !isReadOnly) ?? [];
    if (states.size < job.plan.members.length || leader === undefined) return undefined;
    const allFollow = holders.every(
        ([member, { isReadOnly, channel }]) =>
            member === leader || (isReadOnly && channel?.source === leader),
    );
    return allFollow
        ? { clusterId: open!.cluster, leader, holders: holders.map(([member]) => member) }
        : undefined;
}

/**
 * Starts replication on a member that may have restarted. Its agent does not, while the primary is away or leadership moves. The statement
 * fails on a server that has no source.
 */
const resume = ({ servers }: Context, member: string, thread = ""): Promise<void> =>
    servers.run(member, `START REPLICA ${thread} FOR CHANNEL ''`).catch(() => undefined);

/** A member that becomes the primary loses what it has received and not applied. No member accepts writes, so no lock may delay it. */
async function bootstrap(context: Context, member: string): Promise<void> {
    const { job, servers } = context;
    await job.await(`${member} has not applied what it received`, async () => {
        await servers.ask(member, async (sql) => {
            if (!(await serverOf(sql)).isReadOnly) return;
            await endSessions(sql, await blockersOf(sql), (line) => job.log(line));
        });
        await resume(context, member, "SQL_THREAD");
        const { executed, held } = await servers.stateOf(member);
        return includes(executed, held);
    });
    await openForWrites(context, member);
}

async function openForWrites(context: Context, member: string): Promise<void> {
    const { job, servers } = context;
    await awaitOpeningMark(context, member);
    const opening = ["STOP REPLICA", "RESET REPLICA ALL", "SET GLOBAL read_only=OFF"];
    await servers.change(member, (sql) => runAll(sql, opening), job.plan.timeout);
}

async function lead(context: Context): Promise<void> {
    const { job, servers } = context;
    const { primary } = job.plan;
    // No agent hands back to a member that an earlier update preferred (../agent/decide/handover.ts).
    await job.changeRecord({ preferred: "" });
    // A primary that has restarted with a full disk stays closed until it has room.
    const isPrimary = async (member: string) =>
        !(await servers.stateOf(member)).isReadOnly || job.record.full.includes(member);
    if (job.record.switchover === "" && (await leadsAlready(context, isPrimary))) return;
    const { primary: old, switchover } = job.record;
    await job.step(`move leadership from ${old} to ${primary}`);
    await awaitState(context, primary);
    let failure: unknown;
    const state = await job.waitUpTo(RESTART_SECONDS, `${old} does not answer`, () =>
        servers.stateOf(old).catch((error: unknown) => Promise.reject((failure = error) as Error)),
    );
    // A primary that stops hands over by itself, until the record announces a switchover.
    if ((await job.readRecord()).primary !== old) return lead(context);
    if (!state) refuseIfRunning(job.pod, old, failure);
    if (!state?.cluster) return failOver(context, old);
    if (switchover === "" && !(await announce(context, old))) return lead(context);
    await switchOver(context, old);
}

/** Announces the switchover when it can succeed. Resolves to false if the primary has handed over meanwhile. */
async function announce(context: Context, old: string): Promise<boolean> {
    const { job } = context;
    const { primary } = job.plan;
    const hasMoved = async () => (await job.lookAtRecord()).primary !== old;
    await awaitNoLocks(context);
    await job.await(
        `${primary} has not caught up`,
        async () => (await hasMoved()) || hasCaughtUp(context, primary),
    );
    await awaitRoom(job, primary);
    await awaitHandover(context);
    // A client may have taken a lock during these waits, and no agent would end it on the new primary.
    await awaitNoLocks(context);
    if (job.record.primary !== old) return false;
    await refuseIfImporting(context, old);
    const { switchover } = await job.changeRecord((record) =>
        record.primary === old ? { switchover: primary, preferred: "" } : {},
    );
    if (switchover === "") return false;
    await job.pod.clock.sleep(SETTLING_SECONDS);
    return true;
}

/** Writes are refused from the closing of the old primary to the change of the record. No agent changes a role meanwhile. */
async function switchOver(context: Context, old: string): Promise<void> {
    const { job, servers } = context;
    const { primary } = job.plan;
    // The agent of the old primary opens that server again.
    const takeBack = () => job.changeRecord({ switchover: "" });
    await resume(context, primary);
    try {
        await servers.change(old, (sql) => endWrites(sql, job.pod.clock), SWITCHOVER_SECONDS);
    } catch {
        await takeBack();
        const open = await servers.ask(old, openTransactionsOf).catch(() => []);
        throw new Refused(
            `leadership stays with ${old}, which cannot be closed for writes while clients have transactions open` +
                `${open.length > 0 ? `: ${open.join(", ")}` : ""}. End them (KILL on ${old}; XA RECOVER lists prepared ones), and run pulumi up again.`,
        );
    }
    try {
        const { executed } = await servers.stateOf(old);
        await servers.ask(primary, (sql) => catchUp(sql, executed, SWITCHOVER_SECONDS));
    } catch {
        await takeBack();
        throw new Refused(
            `${primary} did not receive every transaction of ${old} within ${SWITCHOVER_SECONDS} s; ${old} goes on leading. Run pulumi up again when ${primary} has caught up.`,
        );
    }
    await openForWrites(context, primary);
    await job.changeRecord({ switchover: "", ...(await servers.ledBy(primary)) });
    // Clients that stay connected to the old primary would get read-only errors for ever.
    await tryToDisconnect(context, old, isClient);
    job.log(`${primary} leads, with every transaction of ${old}`);
}

/** Replaces a primary that is gone or empty. Transactions that no replica has received are lost, so this must be allowed. */
async function failOver(context: Context, old: string): Promise<void> {
    const { job, servers } = context;
    const { primary, members } = job.plan;
    const givenUp = givenUpBy(job);
    if (!isAllowed(givenUp, old)) {
        throw new Refused(
            `${old} leads and does not answer (or lost its data): what only it had would be lost. To give that up: ${allowance("failover", old)}`,
        );
    }
    // After an interrupted removal, others may have only the opening mark more.
    await awaitOpeningMark(context, primary);
    for (const member of without(job.record.members, old, primary)) {
        if (isGivenUp(context, member) || !(await servers.isReachable(member))) continue;
        const [mine, theirs] = [
            await awaitState(context, primary),
            await awaitState(context, member),
        ];
        if (includes(mine.held, theirs.held)) continue;
        throw new Refused(
            `${member} has transactions that ${primary} lacks: name it as quorum:primary. ` +
                `To give those up too: ${allowance("failover", ...givenUp, member)}`,
        );
    }
    await job.await(`${primary} does not have the data`, () => holdsData(context, primary));
    await giveUpDisks(job, without(givenUp, primary));
    await bootstrap(context, primary);
    const leads = { switchover: "", ...(await servers.ledBy(primary)) };
    // The old primary may have transactions that no other member has. So it is no longer a member, and its agent seeds it again.
    await job.changeRecord((record) => ({
        ...leads,
        ...(members.includes(old)
            ? { members: without(record.members, old) }
            : leaves(old)(record)),
    }));
    job.log(`${primary} leads; ${old} comes back only as an empty member that is seeded again`);
}
