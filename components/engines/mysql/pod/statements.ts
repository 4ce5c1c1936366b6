// Statements that both agents and jobs send.

import type { Pod } from "../../../pod/pod";
import { type Clock, waitFor } from "../../../pod/wait";
import { quoteString, runAll, type Sql } from "./sql";
import { AS_GROUP_APPLIER, canLimitApplier } from "./applier";
import { RESERVED_PORT, SQL_PORT } from "./plans";
import { serverOf } from "./queries";
import { formatTransactions, includes, type Transactions } from "./transactions";

/** The file with the certificate of the members' CA, as a value in a statement. */
export const authorityFile = ({ paths }: Pod): string =>
    quoteString(`${paths.certificates}/ca.crt`);

/** The port by which servers replicate from this one, and copy it. A pod of an earlier release has no reserved port. */
export const portOf = async (sql: Sql): Promise<number> =>
    (await sql("SELECT 1 FROM DUAL WHERE @@admin_address <> ''")).length > 0
        ? RESERVED_PORT
        : SQL_PORT;

export const replicationAccount = (pod: Pod): string =>
    `SOURCE_USER='replication', SOURCE_PASSWORD=${quoteString(pod.password("replication-password"))}`;

/**
 * Sets the account with which a server logs in to the other members of its group. If START GROUP_REPLICATION named it, a new password would
 * have no effect until the group stops.
 */
export const recoveryAccount = (pod: Pod): string =>
    `CHANGE REPLICATION SOURCE TO ${replicationAccount(pod)} FOR CHANNEL 'group_replication_recovery'`;

/**
 * Prepares a server for its group. MySQL's own protocol asks for a password and verifies the other server. The default, XCOM, accepts every
 * client that can reach its port. The others reach this server by its reserved port, if it has one: a job also starts the group of an
 * earlier release's pods.
 */
export async function prepareGroup(
    sql: Sql,
    pod: Pod,
    member: string,
    group: string,
): Promise<void> {
    const isCurrent = (await portOf(sql)) === RESERVED_PORT;
    const address = `'${pod.hostOf(member)}:${isCurrent ? RESERVED_PORT : SQL_PORT}'`;
    const settings = [
        "communication_stack='MYSQL'",
        `local_address=${address}`,
        `advertise_recovery_endpoints=${isCurrent ? address : "'DEFAULT'"}`,
        `recovery_ssl_ca=${authorityFile(pod)}`,
        "recovery_ssl_verify_server_cert=ON",
        `group_name=${quoteString(group)}`,
    ];
    for (const setting of settings) await sql(`SET GLOBAL group_replication_${setting}`);
    await sql(recoveryAccount(pod));
    if (!isCurrent || !(await canLimitApplier(sql))) return;
    await sql(
        `CHANGE REPLICATION SOURCE TO ${AS_GROUP_APPLIER} FOR CHANNEL 'group_replication_recovery'`,
    );
    if ((await sql(GROUP_HAS_GROUP_APPLIER)).length === 0) await giveGroupApplier(sql);
}

const OF_GROUP = "FOR CHANNEL 'group_replication_applier'";
const GROUP_HAS_GROUP_APPLIER = `SELECT 1 FROM performance_schema.replication_applier_configuration
    WHERE channel_name = 'group_replication_applier' AND privilege_checks_user IS NOT NULL`;
const GROUP_CHANNEL =
    "SELECT 1 FROM performance_schema.replication_applier_status WHERE channel_name = 'group_replication_applier'";
const BACKLOG_SECONDS = 60;

/** The change deletes the channel's relay log, which may have the only copy of acknowledged writes. So that is applied first. */
async function giveGroupApplier(sql: Sql): Promise<void> {
    const { executed, held } = await serverOf(sql);
    if (!includes(executed, held)) {
        await sql(`START REPLICA SQL_THREAD ${OF_GROUP}`);
        await catchUp(sql, held, BACKLOG_SECONDS);
    }
    if ((await sql(`${GROUP_CHANNEL} AND service_state = 'ON'`)).length > 0)
        await sql(`STOP REPLICA SQL_THREAD ${OF_GROUP}`);
    await sql(`CHANGE REPLICATION SOURCE TO ${AS_GROUP_APPLIER} ${OF_GROUP}`);
}

/** Starts a group that others can join. The caller has made sure that there is no other group. */
export async function startGroup(sql: Sql, pod: Pod, member: string, group: string): Promise<void> {
    await prepareGroup(sql, pod, member, group);
    await sql("SET GLOBAL group_replication_bootstrap_group=ON");
    await sql("START GROUP_REPLICATION").finally(() =>
        sql("SET GLOBAL group_replication_bootstrap_group=OFF"),
    );
}

/** The server refuses every new statement while it waits for open transactions. So it ends them after a second. */
export const makePrimary = (id: string): string =>
    `SELECT group_replication_set_as_primary(${quoteString(id)}, 1)`;

/** The statement waits for open transactions, and new ones wait for the statement. It fails after so many seconds. */
export const closeForWrites = (sql: Sql, seconds = 10): Promise<void> =>
    runAll(sql, [`SET lock_wait_timeout=${seconds}`, "SET GLOBAL super_read_only=ON"]);

/**
 * Runs statements outside of the log, for Quorum's own accounts: the applier may not change them (applier.ts). A replica stays read_only
 * meanwhile, so clients cannot write. It is also closed again if an earlier attempt has died here.
 */
export async function onThisServer(sql: Sql, statements: readonly string[]): Promise<void> {
    await sql(`SET sql_log_bin=0, lock_wait_timeout=5`);
    try {
        if (statements.length > 0)
            await runAll(sql, ["SET GLOBAL super_read_only=OFF", ...statements]);
    } finally {
        await sql("SET GLOBAL super_read_only=@@global.read_only");
    }
}

/** The connections with an XA transaction that has changed a table, and is not prepared yet. */
const OPEN_XA = `SELECT thread_id FROM performance_schema.events_transactions_current WHERE state = 'ACTIVE' AND xa_state IN ('ACTIVE', 'IDLE')
    AND thread_id IN (SELECT owner_thread_id FROM performance_schema.metadata_locks WHERE lock_type LIKE 'SHARED\\_WRITE%')`;

/** The ids of the prepared XA transactions. */
export const preparedOf = async (sql: Sql): Promise<string[]> =>
    (await sql<{ data: string }>("XA RECOVER CONVERT XID")).map(({ data }) => data);

/**
 * Closes a primary, and resolves when it cannot acknowledge another transaction. A closed server still accepts XA PREPARE and XA COMMIT
 * [seen: 9.7.4], so this waits for the end of XA transactions too. If it rejects, the server may be closed.
 */
export async function endWrites(sql: Sql, clock: Clock, seconds = 10): Promise<void> {
    await closeForWrites(sql, seconds);
    // In this order, because a transaction is first open and then prepared.
    const haveEnded = async () =>
        (await sql(OPEN_XA)).length === 0 && (await preparedOf(sql)).length === 0;
    if (!(await waitFor({ seconds, every: 0.05, clock }, haveEnded)))
        throw new Error(
            "XA transactions are open or prepared (XA RECOVER): commit them, or roll them back",
        );
}

/** Rejects if the server has not applied these transactions after so many seconds. */
export async function catchUp(sql: Sql, to: Transactions, seconds: number): Promise<void> {
    const wait = `WAIT_FOR_EXECUTED_GTID_SET(${quoteString(formatTransactions(to))}, ${seconds})`;
    const [row] = await sql<{ isLate: number }>(`SELECT ${wait} AS isLate`, 2 * seconds);
    if (row?.isLate !== 0) throw new Error("is still behind the primary");
}

/** Adds the scheduled events that are really disabled to their list (agent/events.ts). It writes nothing if the list has all of them. */
export const LIST_DISABLED_EVENTS = `INSERT INTO quorum.disabled_events SELECT event_schema, event_name FROM information_schema.events
    WHERE status = 'DISABLED' AND (event_schema, event_name) NOT IN (SELECT * FROM quorum.disabled_events)`;
