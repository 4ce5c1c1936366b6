// What the membership job needs from each kind of replication (group.ts, async.ts), and the steps that both kinds share.

import { givenUpBy } from "../../../../pod/jobs/job";
import { awaitStop } from "../../../../pod/jobs/stops";
import type { MembershipJob, MembershipVerbs } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";
import { blockersOf, describeBlocker } from "../locks";
import { markOpened } from "../marks";
import type { MysqlJobPlan } from "../plans";
import { importsOf, textsOf } from "../queries";
import type { Servers } from "../servers";
import { standingOf } from "../standing";
import type { Server } from "../state";

export interface Context {
    readonly job: MembershipJob<MysqlJobPlan>;
    readonly servers: Servers;
}

/** A cluster that runs, as its members say. */
export interface Running {
    readonly clusterId: string;
    readonly leader: string;
    /** The members that replicate in it, including the leader. */
    readonly holders: readonly string[];
}

export interface Replication {
    findRunning(): Promise<Running | undefined>;
    /** Makes the member the primary. The caller has made sure that there is no other. */
    bootstrap(member: string, clusterId: string): Promise<void>;
    readonly verbs: Omit<MembershipVerbs, "findRunning" | "form">;
}

/** The longest time that the restart of a server and the election of a primary take, in seconds. */
export const RESTART_SECONDS = 30;

/** Waits for a member's answer. One that does not answer may have data. */
export const awaitState = ({ job, servers }: Context, member: string): Promise<Server> =>
    job.await(`${member} does not answer`, () => servers.stateOf(member));

/** Like {@link awaitState}, but `undefined` for a member that accepts no login now. */
export const stateIfReachable = async (
    context: Context,
    member: string,
): Promise<Server | undefined> =>
    (await context.servers.isReachable(member)) ? awaitState(context, member) : undefined;

export const awaitOpeningMark = ({ job, servers }: Context, member: string): Promise<void> =>
    job.retry(`${member} does not answer`, () => servers.change(member, markOpened));

/** Whether the member is in the record. Its agent adds it when it has caught up. */
export const hasEntered = async ({ job }: Context, member: string): Promise<boolean> =>
    (await job.lookAtRecord()).members.includes(member);

/** Whether quorum:allowChanges gives this member up. */
export const isGivenUp = ({ job }: Context, member: string): boolean =>
    givenUpBy(job).includes(member);

const COPIED = `SELECT CONCAT(', ', 100 * data DIV estimate, ' % of the data is copied') AS text
FROM performance_schema.clone_progress WHERE stage = 'FILE COPY' AND state = 'In Progress' AND estimate > 0`;

/** The member that receives a copy knows its progress (manual, "Monitoring Cloning Operations"). */
export const progressOf = ({ servers }: Context, member: string): Promise<string | undefined> =>
    servers.ask(member, async (sql) => (await textsOf(sql, COPIED))[0]);

/**
 * Whether the preferred member leads already. The record may still name a member that has just lost the leadership. So this waits until
 * that member's server confirms it, or the record names another one.
 */
export async function leadsAlready(
    { job }: Context,
    confirms: (member: string) => Promise<boolean>,
): Promise<boolean> {
    const { primary } = job.plan;
    await job.await(
        `${primary} does not lead`,
        async () => (await job.lookAtRecord()).primary !== primary || confirms(primary),
    );
    if (job.record.primary !== primary) return false;
    job.log(`${primary} leads`);
    return true;
}

/** Waits until no long work is under way, and the preferred member can accept writes within seconds. */
export const awaitHandover = ({ job, servers }: Context): Promise<void> =>
    awaitStop(
        job,
        (member) => servers.ask(member, (sql) => standingOf(sql, job.plan.own.isGroup)),
        { successor: job.plan.primary },
        `leadership stays with ${job.record.primary}`,
    );

/** How long the job waits for the end of locks on the next primary, in seconds. */
const LOCKED_SECONDS = 60;

/** Writes would hang on a primary that a client has locked. The present primary works, so no session is ended. */
export async function awaitNoLocks({ job, servers }: Context): Promise<void> {
    const { primary } = job.plan;
    let holders = ["it does not say which"];
    const isFree = await job.waitUpTo(
        LOCKED_SECONDS,
        `clients hold locks on ${primary}`,
        async () => {
            holders = (await servers.ask(primary, blockersOf)).map(describeBlocker);
            return holders.length === 0;
        },
    );
    if (isFree) return;
    throw new Refused(
        `leadership stays with ${job.record.primary}, because clients hold locks on ${primary} that would block writes: ${holders.join(", ")}. ` +
            `Wait for them or end them (KILL on ${primary}), and run pulumi up again.`,
    );
}

/** A channel that imports data does not move with leadership. */
export async function refuseIfImporting({ job, servers }: Context, primary: string): Promise<void> {
    const imports = await servers.ask(primary, importsOf).catch(() => {
        throw new Refused(
            `leadership stays with ${primary}, which does not say whether it replicates from another server. Run pulumi up again when it answers.`,
        );
    });
    const running = imports.filter(({ state }) => state !== "OFF").map(({ name }) => name);
    if (running.length === 0) return;
    throw new Refused(
        `leadership stays with ${primary}, which replicates from another server by the channel ${running.join()}. ` +
            `Stop the channel there (STOP REPLICA FOR CHANNEL), run pulumi up again, and start it on ${job.plan.primary} (docs/import.md).`,
    );
}
