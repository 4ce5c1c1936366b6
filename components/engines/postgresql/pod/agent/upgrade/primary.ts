// The primary's part of a major upgrade (../../upgrade/steps.ts).

import { podOf } from "../../../../../plan/names";
import { Refused } from "../../../../../pod/log";
import { without } from "../../../../../pod/record";
import { waitFor } from "../../../../../pod/wait";
import { ARCHIVE_SLOT } from "../../backup/slot";
import { NO_LEADERSHIP } from "../../leadership/leadership";
import { leadershipOf, withLeadership } from "../../leadership/record";
import { quoteName } from "../../sql";
import { hideStale, marking, readOwners } from "../../upgrade/afterwards";
import type { Hidden } from "../../upgrade/indexes";
import { refuseObstacles } from "../../upgrade/obstacles";
import { OwnersCode } from "../../upgrade/owners";
import { commandOf, copyConfiguration, createTarget } from "../../upgrade/pg-upgrade";
import { originLimitOf, pgUpgrade } from "../../upgrade/pg-upgrade";
import { SILENT_SECONDS } from "../../upgrade/steps";
import { CHECKPOINT_SECONDS } from "../handover";
import { OwnServer } from "../own-server";

import { type Attempt, folderOf } from "./attempt";
import { pack } from "./catalogue";
import { TRIAL_SECONDS, trySchema } from "./trial";

/** The time limit of a statement, in seconds. */
const STATEMENT_SECONDS = 60;
/** While writes are stopped, a step may take ten times as long as the trial did, and so many seconds more. */
const SPARE_SECONDS = 120;

export const packOf = ({ context }: Attempt): string => `${folderOf(context)}/catalogue.tar.gz`;

export async function leadUpgrade(attempt: Attempt): Promise<void> {
    const { member, server, clock } = attempt.context;
    const began = clock.now();
    await check(attempt);
    const seconds = Math.ceil(10 * (clock.now() - began)) + SPARE_SECONDS;
    await awaitReplicas(attempt, "said that it takes part", SILENT_SECONDS);
    await awaitArchive(attempt);
    await server.run(CHECKPOINT_SECONDS, ["CHECKPOINT"]);
    const before = await readBefore(server);
    await stop(attempt);
    await convert(attempt, seconds);
    await commit(attempt, await confirm(attempt, before, seconds));
    member.log(`the upgrade to PostgreSQL ${attempt.next.major} is committed`);
}

async function check(attempt: Attempt): Promise<void> {
    const { context, old, next, members, sockets } = attempt;
    const { member, server } = context;
    const ask = server.names.bind(server);
    await refuseObstacles({ pod: member.pod, ask, members, from: old.major, to: next.major });
    const tools = await member.pod.tools();
    await createTarget(tools, old, next);
    await pgUpgrade(tools, { old, next, sockets, isCheck: true, seconds: TRIAL_SECONDS });
    await trySchema(attempt, tools);
}

async function awaitReplicas(attempt: Attempt, what: string, seconds: number): Promise<void> {
    const replicas = without(attempt.members, attempt.upgrade.primary);
    const areReady = ({ ready }: { ready: readonly string[] }) =>
        without(replicas, ...ready).length === 0;
    await attempt.await(areReady, {
        seconds,
        otherwise: `not each of ${replicas.join(", ")} has ${what}`,
    });
}

/** The old WAL is removed with the old directory, so the archive must have it. The receiver moves its slot every 10 s. */
async function awaitArchive({ context: { server, clock } }: Attempt): Promise<void> {
    const { end } = await server.row<{ end: string }>('SELECT pg_current_wal_flush_lsn() AS "end"');
    const behind =
        "SELECT FROM pg_replication_slots WHERE slot_name = $1 AND (restart_lsn >= $2) IS NOT TRUE";
    const hasAll = async () => (await server.rows(behind, ARCHIVE_SLOT, end)).length === 0;
    if (await waitFor({ seconds: STATEMENT_SECONDS, clock }, hasAll)) return;
    throw new Refused(
        "the archive lacks WAL that the upgrade would remove. quorum status says why the add-on backup is behind",
    );
}

/** The server ends only when each replica that streams has received its last checkpoint. */
async function stop(attempt: Attempt): Promise<void> {
    const { member, members, data, pooler } = attempt.context;
    const view = await members.view(await member.readRecord());
    const behind = without(attempt.members, ...view.upToDate);
    if (view.leader !== member.name) throw new Error("it does not lead any more");
    if (behind.length > 0) throw new Error(`${behind.join(", ")} does not follow it closely`);
    // From this write on no round decides anything, so the term stays.
    await attempt.change((_, record) => {
        const { primary, votes, term } = leadershipOf(record);
        if (primary !== member.name || votes || record.successor)
            throw new Error("it does not lead any more");
        return { step: "stop", ready: [], term: term + 1 };
    });
    member.log(`${member.name} stops for the upgrade to PostgreSQL ${attempt.next.major}`);
    await pooler.pause("writes");
    await attempt.stopServer();
    const control = await data.control();
    if (control("Database cluster state") !== "shut down") {
        throw new Error("its server has not stopped cleanly");
    }
    const checkpoint = control("Latest checkpoint location");
    await attempt.change(() => ({ step: "convert", checkpoint }));
}

/** An owner may have added code since the trial. This starts the old server as pg_upgrade does, without clients. */
async function refuseLateCode(attempt: Attempt): Promise<void> {
    const { context, old, sockets, upgrade } = attempt;
    const tools = await attempt.tools();
    const alone = { listen_addresses: "", max_slot_wal_keep_size: "-1" };
    await attempt.startServer(tools, old, { ...alone, ...originLimitOf(old.major) }, "-b");
    const server = new OwnServer(context.network, sockets);
    const search = new OwnersCode(tools, upgrade.major, upgrade.owners ?? []);
    await search.refuseAny(server.names.bind(server));
    await attempt.stopPrograms();
}

async function convert(attempt: Attempt, seconds: number): Promise<void> {
    const { context, old, next, sockets } = attempt;
    context.data.prepareStart();
    await refuseLateCode(attempt);
    copyConfiguration(old, next);
    attempt.mayLeaveServer = true;
    await pgUpgrade(await attempt.tools(), { old, next, sockets, seconds }).catch(
        (error: unknown) => {
            attempt.mayLeaveServer = !(error instanceof Refused);
            throw error;
        },
    );
    attempt.mayLeaveServer = false;
    if (attempt.members.length > 1) await pack(old.path, next.path, packOf(attempt));
}

/** Only the replicas' agents and servers can log in. */
const ACCESS = `local all postgres peer
hostssl replication replication all scram-sha-256
hostssl postgres postgres all scram-sha-256 clientcert=verify-ca
`;

/** Rights on the whole server. pg_upgrade runs the code of the owners that quorum:allowChanges names as the superuser. */
const RIGHTS = `SELECT format('%I %s', rolname, right_) AS name FROM pg_roles r, LATERAL (
        SELECT unnest(ARRAY[CASE WHEN rolsuper THEN 'SUPERUSER' END, CASE WHEN rolcreaterole THEN 'CREATEROLE' END,
            CASE WHEN rolreplication THEN 'REPLICATION' END, CASE WHEN rolbypassrls THEN 'BYPASSRLS' END])
        UNION SELECT 'IN ROLE ' || roleid::regrole FROM pg_auth_members WHERE member = r.oid
    ) AS rights (right_) WHERE right_ IS NOT NULL AND r.oid >= 16384`;

const readBefore = async (server: OwnServer) => ({
    rights: await server.names("postgres", RIGHTS),
    restoreOwners: await readOwners(server.names.bind(server)),
});
type Before = Awaited<ReturnType<typeof readBefore>>;

/**
 * Runs the new version without clients, until a majority has applied its writes and every replica has its new directory. These writes
 * change only the catalogue, which the old data does not share.
 */
async function confirm(attempt: Attempt, before: Before, seconds: number): Promise<Hidden> {
    const { context, next, sockets, confirming } = attempt;
    const tools = await attempt.tools();
    const names = confirming.map((member) => quoteName(podOf(member))).join();
    await attempt.startServer(tools, next, {
        listen_addresses: "*",
        hba_file: tools.file("pg_hba.conf", ACCESS),
        synchronous_standby_names: names && `ANY ${confirming.length} (${names})`,
    });
    await attempt.change(() => ({ step: "link" }));
    await awaitReplicas(attempt, "made its new data directory", seconds);
    const server = new OwnServer(context.network, sockets);
    const gained = without(await server.names("postgres", RIGHTS), ...before.rights);
    if (gained.length > 0)
        throw new Refused(
            `roles have new rights: ${gained.join(", ")}. An owner of a database may have planted code for that: find it first (SECURITY.md)`,
        );
    await before.restoreOwners((database, text) => server.names(database, text, SILENT_SECONDS));
    const hidden = await hideStale((database, text) => server.names(database, text, seconds));
    await server.run(SILENT_SECONDS, ["SET synchronous_commit = remote_apply", marking(hidden)]);
    await attempt.stopPrograms();
    return hidden;
}

/** The new data has another system identifier, and its history begins again. The confirming replicas have its one write. */
async function commit(attempt: Attempt, { closed }: Hidden): Promise<void> {
    const { context, next } = attempt;
    const control = await context.data.run(commandOf(next.major, "pg_controldata", next.path));
    const clusterId = /^Database system identifier: *(\d+)$/m.exec(control)![1]!;
    const record = await context.member.readRecord();
    const [{ primary }, term] = [attempt.upgrade, record.upgrade!.term!];
    const rule = {
        ...{ primary, confirmers: without(attempt.members, primary).sort() },
        ...{ needed: attempt.confirming.length, isAsync: record.durability === "async" },
    };
    const leadership = {
        ...NO_LEADERSHIP,
        term,
        primary,
        history: [{ number: term, start: 0 }],
        rules: [rule],
    };
    await attempt.change(() => ({ step: "committed", isClosed: closed.length > 0 }), {
        ...{ clusterId, major: next.major },
        ...withLeadership(record, leadership),
    });
}
