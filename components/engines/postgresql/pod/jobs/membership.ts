// The verbs of PostgreSQL's membership job. The first member forms the cluster by initdb, Patroni elects the leader, and this job gives
// Patroni its settings and those of PostgreSQL.

import { findOnDisks, refuseUnlessAdopted } from "../../../../pod/jobs/adoption";
import type { Formed, MembershipJob, MembershipVerbs } from "../../../../pod/jobs/verbs";
import { HIDE_STATEMENTS, verifierOf } from "../accounts";
import { settingsOf } from "../dcs";
import { type Network, runEach } from "../network";
import type { MembershipPart } from "../plans";
import { quoteName } from "../sql";
import { Cluster, ELECTION_SECONDS } from "./cluster";
import { ensureLeader, moveLeadership } from "./leadership";
import { leavingVerbs, stopDraining } from "./leaving";
import { Settings } from "./settings";

/** The leader counts how much of the data a new member has copied. */
const COPIED = `SELECT (100 * backup_streamed / backup_total)::int AS percent FROM pg_stat_progress_basebackup
    WHERE phase = 'streaming database files' AND backup_total > 0 LIMIT 1`;

const APPLICATION = `SELECT EXISTS (SELECT FROM pg_roles WHERE rolname = $1) AS "hasUser",
    EXISTS (SELECT FROM pg_database WHERE datname = $1) AS "hasDatabase"`;

export function membershipVerbs(
    job: MembershipJob<MembershipPart>,
    network: Network,
): MembershipVerbs {
    const cluster = new Cluster(job, network);
    const { members, dcs } = cluster;
    const settings = new Settings(cluster);
    return {
        prepare: async () => {
            await settings.refuseHarmful();
            await stopDraining(cluster);
        },
        findRunning: async () => (await findRunning(cluster)) ?? findOnDisks(job),
        form: (member) => form(cluster, member),
        gather: async () => {
            await job.changeRecord({ preferred: job.plan.primary });
            // Before anything else: servers may not start with the settings of an earlier update, and then no member can lead or join.
            const what = "Patroni does not take PostgreSQL's settings yet";
            await job.waitUpTo(ELECTION_SECONDS, what, () => settings.give());
            await ensureLeader(cluster);
            await job.await("Patroni is paused, and does not go on", () =>
                job.lookAtRecord().then(() => dcs.resume()),
            );
        },
        takesPart: (member) => members.answers(member),
        hasJoined: (member) => cluster.takesPart(member),
        progress: async () => {
            const leader = await cluster.leader();
            const [copy] = leader ? await members.rows<{ percent: number }>(leader, COPIED) : [];
            return copy && `, ${copy.percent} % of the data is copied`;
        },
        settle: async () => {
            await createApplication(cluster);
            await job.await("Patroni does not take PostgreSQL's settings", () => settings.give());
            await configurePatroni(cluster);
            await settings.putInForce();
        },
        lead: () => moveLeadership(cluster),
        ...leavingVerbs(cluster),
    };
}

/** Finds a running cluster whose record was deleted. One member leads, and more than half of the planned members have its database. */
async function findRunning(cluster: Cluster): Promise<Formed | undefined> {
    const { job, members } = cluster;
    const answers = await Promise.all(job.plan.members.map((member) => members.answers(member)));
    if (!answers.includes(true)) return undefined;
    // An election may be in progress.
    return job.waitUpTo(
        ELECTION_SECONDS,
        "most members run one database, and one of them leads",
        async () => {
            const view = await cluster.view();
            const identityOf = (member?: string) =>
                view.statusOf(member)?.database_system_identifier;
            const clusterId = identityOf(view.leader);
            const same = job.plan.members.filter((member) => identityOf(member) === clusterId);
            return (
                clusterId &&
                cluster.areMajority(same) && { clusterId, holders: view.listedByLeader!.sort() }
            );
        },
    );
}

async function form(cluster: Cluster, member: string): Promise<Formed> {
    const { job, members } = cluster;
    await job.await(
        `${member} has not formed the cluster`,
        async () =>
            Boolean((await job.lookAtRecord()).found[member]) ||
            (await cluster.leader()) === member,
    );
    const found = job.record.found[member];
    if (found) {
        if (job.plan.own.hasOrigin) job.log(`${member} has started with the origin's data`);
        else await refuseUnlessAdopted(job, member, found);
        return { clusterId: found, holders: [member] };
    }
    const clusterId = await job.await(
        `${member} does not say which database it has`,
        async () => (await members.statusOf(member))?.database_system_identifier,
    );
    return { clusterId, holders: [member] };
}

/** Creates the application's user and its database where they are missing. */
async function createApplication(cluster: Cluster): Promise<void> {
    const { job, members } = cluster;
    const { database } = job.pod.cluster;
    const { primary, hasUser, hasDatabase } = await job.await(
        "the primary answers no SQL; its connections may all be taken",
        async () => {
            const leader = await cluster.leader();
            if (leader === undefined) return undefined;
            const [row] = await members.rows<Record<"hasUser" | "hasDatabase", boolean>>(
                leader,
                APPLICATION,
                database,
            );
            return row && { ...row, primary: leader };
        },
    );
    if (!hasUser) {
        const statements = [
            HIDE_STATEMENTS,
            // Quorum's account must be able to act as the new one, to create a database for it.
            "SET createrole_self_grant = 'set, inherit'",
            `CREATE ROLE ${quoteName(database)} LOGIN PASSWORD '${verifierOf(job.pod.password("app-password"))}'`,
        ];
        await members.withSession(primary, (session) => runEach(session, statements));
        job.log(`user ${database} is made`);
    }
    if (!hasDatabase) {
        await members.rows(
            primary,
            `CREATE DATABASE ${quoteName(database)} OWNER ${quoteName(database)}`,
        );
        job.log(`database ${database} is made`);
    }
}

/** The number of replicas that must have a write may grow only now, when all members have joined. It must shrink before a member leaves. */
async function configurePatroni(cluster: Cluster): Promise<void> {
    const { job, dcs } = cluster;
    const { patroni } = job.plan.own;
    // Quorum commit protects only later writes, and ends Patroni's limit of lag for a failover. So a majority must have the earlier ones.
    if (patroni.synchronous_mode === "quorum") {
        await job.await(
            "durability stays async until a majority of the members has caught up with the primary",
            async () =>
                settingsOf(await dcs.read("config")).synchronous_mode === "quorum" ||
                cluster.isMajorityUpToDate(),
        );
    }
    await job.await("Patroni does not take its settings", () =>
        job.lookAtRecord().then(() => dcs.configure(patroni)),
    );
    job.log("Patroni has its settings");
}
