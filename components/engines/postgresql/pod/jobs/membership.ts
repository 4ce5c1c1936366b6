// The verbs of PostgreSQL's membership job. The first member forms the cluster by initdb, and the agents choose the primary. This job tells
// them in the record what the update wants, and waits until that holds.

import { findOnDisks, mayHaveData, refuseUnlessAdopted } from "../../../../pod/jobs/adoption";
import type { Formed, MembershipJob, MembershipVerbs } from "../../../../pod/jobs/verbs";
import { HIDE_STATEMENTS, verifierOf } from "../accounts";
import { type Network, runEach } from "../network";
import type { MembershipPart } from "../plans";
import { quoteName } from "../sql";
import { awaitCarryOver, removePatroniObjects } from "./carry-over";
import { Cluster } from "./cluster";
import { awaitCommitRule, ensureLeader, moveLeadership } from "./leadership";
import { beginDraining, leavingVerbs, stopDraining } from "./leaving";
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
    const { members } = cluster;
    const { durability, isArchived } = job.plan.own;
    const settings = new Settings(cluster);
    return {
        prepare: async () => {
            await settings.refuseHarmful();
            await awaitCarryOver(cluster);
            // Before anything else: servers may not start with the settings of an earlier update, and then no member can lead or join.
            await job.changeRecord((record) => ({
                ...settings.changesOf(record),
                ...{ isArchived, preferred: job.plan.primary },
                // A lower durability may be what lets writes go on. The highest one needs the members that are still to join.
                ...((durability !== "quorum" || record.durability === "") && { durability }),
            }));
            await stopDraining(cluster);
        },
        findRunning: () => findRunning(job),
        form: (member) => form(job, member),
        gather: () => ensureLeader(cluster).then(() => removePatroniObjects(cluster)),
        takesPart: (member) => members.answers(member),
        hasJoined: (member) => cluster.takesPart(member),
        progress: async () => {
            const leader = await cluster.leader();
            const [copy] = leader ? await members.rows<{ percent: number }>(leader, COPIED) : [];
            return copy && `, ${copy.percent} % of the data is copied`;
        },
        settle: async () => {
            await job.changeRecord({ durability });
            await beginDraining(cluster);
            await awaitCommitRule(cluster);
            await createApplication(cluster);
            await settings.putInForce();
        },
        lead: () => moveLeadership(cluster),
        ...leavingVerbs(cluster),
    };
}

/** Members whose record was deleted report their data like those that start on the disks of an earlier stack. */
async function findRunning(job: MembershipJob<MembershipPart>): Promise<Formed | undefined> {
    const holder = Object.entries(job.record.found).find(([, clusterId]) => clusterId);
    if (holder && !mayHaveData(job) && !job.plan.own.hasOrigin)
        await refuseUnlessAdopted(job, holder[0], holder[1]!);
    return findOnDisks(job);
}

async function form(job: MembershipJob<MembershipPart>, member: string): Promise<Formed> {
    const clusterId = await job.await(`${member} has not formed the cluster`, async () => {
        const record = await job.lookAtRecord();
        return record.clusterId || record.found[member];
    });
    if (job.record.clusterId === "") {
        if (job.plan.own.hasOrigin) job.log(`${member} has started with the origin's data`);
        else await refuseUnlessAdopted(job, member, clusterId);
    }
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
