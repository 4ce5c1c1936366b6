// The queries by which agents and jobs see servers. Their answers become the typed values of state.ts.

import { memberAt } from "../../../pod/pod";
import type { Sql } from "./sql";
import { MAX_LAG_SECONDS } from "./plans";
import type { Channel, GroupState, Place, Server } from "./state";
import { parseTransactions } from "./transactions";

const PLACE = `SELECT member_id AS id, member_host AS host, member_state AS state, member_role AS role,
    member_id = @@server_uuid AS isOwn, @@global.super_read_only AS isReadOnly
FROM performance_schema.replication_group_members ORDER BY member_host`;

interface PlaceRow {
    readonly id: string;
    readonly host: string;
    readonly state: GroupState;
    readonly role: string;
    readonly isOwn: number;
    readonly isReadOnly: number;
}

export async function placeOf(sql: Sql): Promise<Place> {
    const rows = await sql<PlaceRow>(PLACE);
    // A server that was never in a group has no row of its own.
    const own = rows.find(({ isOwn }) => isOwn === 1);
    return {
        state: own?.state ?? "OFFLINE",
        isPrimary: own?.role === "PRIMARY",
        isReadOnly: own?.isReadOnly !== 0,
        view: rows.map(({ id, host, state }) => ({ id, name: memberAt(host), state })),
    };
}

/**
 * Errors that say that the server lacks a database, a table, a column or a row. Other errors say that something exists already: then this
 * server may have the only copy of it, and a person must decide.
 */
const LACKS_SOMETHING = "1008, 1032, 1049, 1051, 1054, 1091, 1146";

/** The threads by which a server gives a copy. */
export const DONATIONS = "performance_schema.threads WHERE PROCESSLIST_COMMAND = 'clone'";

/** The channels by which a member follows its primary. */
export const OWN_CHANNELS = "'', 'group_replication_applier'";

/** The locks that a schema change holds on its table. */
export const CHANGES_SCHEMA = "lock_type IN ('SHARED_UPGRADABLE', 'SHARED_NO_WRITE', 'EXCLUSIVE')";

/**
 * The cluster's identity comes from the dictionary, so the query succeeds on a server without data. The lag is the time between the
 * transaction that is applied and the newest received one. The server that committed them wrote both times, so clocks may differ. The lag
 * is at least the time that this server has spent on that transaction: it may be the newest one, and wait for a lock. A schema change
 * counts from its beginning on the primary, which the processlist has. So a replica is unready as soon as it begins to repeat a long one, and
 * the disruption budget refuses the eviction of the primary.
 */
const SERVER = `SELECT @@version AS version, @@global.super_read_only AS isReadOnly,
    @@global.gtid_executed AS executed, @@global.gtid_purged AS purged,
    (SELECT member_state FROM performance_schema.replication_group_members WHERE member_id = @@server_uuid) AS state,
    (SELECT JSON_ARRAYAGG(member_host) FROM performance_schema.replication_group_members) AS hosts,
    (SELECT table_comment FROM information_schema.tables WHERE table_schema = 'quorum' AND table_name = 'cluster') AS cluster,
    (SELECT received_transaction_set FROM performance_schema.replication_connection_status
        WHERE channel_name = 'group_replication_applier') AS ofGroup,
    (SELECT MAX(GREATEST(
            IFNULL(TIMESTAMPDIFF(SECOND, applying_transaction_original_commit_timestamp, last_queued_transaction_original_commit_timestamp), 0),
            IF(worker.service_state = 'ON' AND channel_name IN (${OWN_CHANNELS}),
                TIMESTAMPDIFF(SECOND, applying_transaction_start_apply_timestamp, NOW(6)), 0),
            IFNULL((SELECT MAX(PROCESSLIST_TIME) FROM performance_schema.threads JOIN performance_schema.metadata_locks ON owner_thread_id = thread_id
                WHERE thread_id = worker.thread_id AND channel_name IN (${OWN_CHANNELS}) AND object_type = 'TABLE' AND ${CHANGES_SCHEMA}), 0)))
        FROM performance_schema.replication_applier_status_by_worker worker
        JOIN performance_schema.replication_connection_status USING (channel_name) WHERE applying_transaction <> '') AS secondsBehind,
    (SELECT MAX(CONCAT(applying_transaction, ' ', last_error_timestamp)) FROM performance_schema.replication_applier_status_by_worker
        WHERE applying_transaction <> '' AND last_error_number IN (${LACKS_SOMETHING})) AS failure,
    (SELECT MAX(state) FROM performance_schema.clone_status) AS copyState,
    (SELECT REPLACE(MAX(begin_time), ' ', 'T') FROM performance_schema.clone_status) AS copyBegan,
    EXISTS (SELECT 1 FROM ${DONATIONS}) AS givesCopy,
    channel.*
FROM (SELECT 1) one LEFT JOIN (
    SELECT host AS source, receiver.service_state AS receiver, applier.service_state AS applier, received_transaction_set AS ofSource,
        last_error_number AS lastError, last_heartbeat_timestamp > NOW() - INTERVAL ${MAX_LAG_SECONDS} SECOND AS hasHeard
    FROM performance_schema.replication_connection_configuration
    JOIN performance_schema.replication_connection_status receiver USING (channel_name)
    JOIN performance_schema.replication_applier_status applier USING (channel_name) WHERE channel_name = ''
) channel ON TRUE`;

interface ServerRow {
    readonly version: string;
    readonly isReadOnly: number;
    readonly executed: string;
    readonly purged: string;
    readonly state: GroupState | null;
    readonly hosts: readonly string[] | null;
    readonly cluster: string | null;
    readonly ofGroup: string | null;
    readonly secondsBehind: number | null;
    readonly failure: string | null;
    readonly copyState: string | null;
    readonly copyBegan: string | null;
    readonly givesCopy: number;
    readonly source: string | null;
    readonly receiver: Channel["receiver"];
    readonly applier: string | null;
    readonly ofSource: string | null;
    readonly lastError: number | null;
    readonly hasHeard: number | null;
}

/** The states of performance_schema.clone_status that matter. A failed copy counts as none. */
const COPY_STATES: Partial<Record<string, Server["copy"]["state"]>> = {
    "In Progress": "running",
    Completed: "complete",
};

export async function serverOf(sql: Sql): Promise<Server> {
    const row = (await sql<ServerRow>(SERVER))[0]!;
    const [transaction, ...at] = row.failure?.split(" ") ?? [];
    return {
        version: row.version.replace(/-.*/, ""),
        state: row.state ?? "OFFLINE",
        view: (row.hosts ?? []).map(memberAt),
        isReadOnly: row.isReadOnly === 1,
        cluster: row.cluster ?? "",
        executed: parseTransactions(row.executed),
        held: parseTransactions(row.executed, row.ofGroup ?? "", row.ofSource ?? ""),
        purged: parseTransactions(row.purged),
        channel: row.source
            ? {
                  source: memberAt(row.source),
                  receiver: row.receiver,
                  hasFailed: row.lastError !== 0,
                  applies: row.applier === "ON",
                  hasHeard: row.hasHeard === 1,
              }
            : undefined,
        secondsBehind: row.secondsBehind ?? 0,
        copy: { state: COPY_STATES[row.copyState ?? ""] ?? "none", began: row.copyBegan ?? "-" },
        givesCopy: row.givesCopy === 1,
        failure: transaction === undefined ? undefined : { transaction, at: at.join(" ") },
    };
}

/** The binary logs of a server, the oldest first. The query waits while the disk is full. */
export async function logsOf(sql: Sql): Promise<{ name: string; bytes: number }[]> {
    const rows = await sql<{ Log_name: string; File_size: number }>("SHOW BINARY LOGS");
    return rows.map((row) => ({ name: row.Log_name, bytes: row.File_size }));
}

export const bytesOf = (logs: readonly { bytes: number }[]): number =>
    logs.reduce((sum, { bytes }) => sum + bytes, 0);

/** The first column of a query, which must have the name `text`. */
export const textsOf = async (sql: Sql, query: string): Promise<string[]> =>
    (await sql<{ text: string }>(query)).map(({ text }) => text);

/**
 * The replication channels that import data from another server (docs/import.md). They run on the primary only, and do not move with it.
 */
export const importsOf = (sql: Sql) =>
    sql<{ name: string; host: string; state: "ON" | "OFF" }>(
        `SELECT channel_name AS name, host AS host, service_state AS state FROM performance_schema.replication_connection_configuration
        JOIN performance_schema.replication_applier_status USING (channel_name)
        WHERE channel_name NOT IN ('', 'group_replication_applier', 'group_replication_recovery')`,
    );
