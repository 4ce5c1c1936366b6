// What keeps clients from writing to a primary that answers its agent, and a replica from applying writes (pod/agent/obstacles.ts).

import type { Member } from "../../../../pod/agent/member";
import {
    adminCommand,
    changedPassword,
    memberCommand,
    noConnections,
    type Obstacle,
} from "../../../../pod/agent/obstacles";
import type { Observation } from "../../../../pod/report";
import { errorNumber, quoteString, type Sql } from "../sql";
import { isDenied } from "../servers";
import { OWN_USERS } from "../sessions";
import type { OwnServer } from "./own-server";
import { blockedApplier } from "./problems";

const QUERY_SECONDS = 5;
const TOO_MANY_CONNECTIONS = 1040;
/** The most sessions that a remedy ends. */
const MOST_SESSIONS = 10;

export interface Findings {
    readonly isReadOnly: number;
    readonly isSuperReadOnly: number;
    /** Whether the group changes its primary, or a new primary applies its backlog. The group itself ends read_only after that. */
    readonly isElecting: number;
    readonly isOffline: number;
    readonly beginsReadOnly: number;
    /** Each is 1 if every commit is flushed to the disk. */
    readonly flushing: Readonly<Record<"sync_binlog" | "innodb_flush_log_at_trx_commit", number>>;
    /** The connections beside the one that asks. */
    readonly connections: number;
    readonly mostConnections: number;
    /** The user with the most connections. */
    readonly holder: string | null;
    /** Its sessions that have been idle for the longest time. */
    readonly idle: readonly number[] | null;
    /** A session that has the global read lock, or waits for it. Writes wait in both cases. */
    readonly locker: { readonly id: number; readonly user: string } | null;
    /** The oldest statement that is in its commit. One that waits for a semi-synchronous replica comes first: the others wait for it. */
    readonly commit: { readonly key: string; readonly state: string } | null;
}

const HOLDER = `(SELECT processlist_user FROM performance_schema.threads WHERE name = 'thread/sql/one_connection'
    AND processlist_user NOT IN (${OWN_USERS.map(quoteString).join()}) GROUP BY 1 ORDER BY COUNT(*) DESC LIMIT 1)`;

/** Only clients' commits count: an idle thread of a group keeps the state of its last commit (seen on 9.7.4). */
const FINDINGS = `WITH holder (name) AS ${HOLDER}
    SELECT @@global.read_only AS isReadOnly, @@global.super_read_only AS isSuperReadOnly,
    @@global.offline_mode AS isOffline, @@global.transaction_read_only AS beginsReadOnly,
    JSON_OBJECT('sync_binlog', @@global.sync_binlog, 'innodb_flush_log_at_trx_commit', @@global.innodb_flush_log_at_trx_commit) AS flushing,
    EXISTS (SELECT 1 FROM performance_schema.threads WHERE name LIKE 'thread/group_rpl/THD_primary_election%')
        OR EXISTS (SELECT 1 FROM performance_schema.replication_connection_status WHERE channel_name = 'group_replication_applier'
            AND NOT GTID_SUBSET(received_transaction_set, @@global.gtid_executed)) AS isElecting,
    (SELECT variable_value - 1 FROM performance_schema.global_status WHERE variable_name = 'Threads_connected') AS connections,
    @@global.max_connections AS mostConnections,
    (SELECT JSON_ARRAYAGG(id) FROM (SELECT processlist_id AS id FROM performance_schema.threads
        WHERE processlist_user = (SELECT name FROM holder) AND processlist_command = 'Sleep'
        ORDER BY processlist_time DESC LIMIT ${MOST_SESSIONS}) oldest) AS idle, (SELECT name FROM holder) AS holder,
    (SELECT JSON_OBJECT('id', processlist_id, 'user', processlist_user)
        FROM performance_schema.metadata_locks JOIN performance_schema.threads ON thread_id = owner_thread_id
        WHERE object_type = 'GLOBAL' AND lock_type = 'SHARED' AND processlist_id IS NOT NULL
        ORDER BY lock_status, processlist_id LIMIT 1) AS locker,
    (SELECT JSON_OBJECT('key', CONCAT_WS(' ', thread_id, event_id), 'state', processlist_state)
        FROM performance_schema.threads LEFT JOIN performance_schema.events_statements_current USING (thread_id)
        WHERE name = 'thread/sql/one_connection' AND processlist_command IN ('Query', 'Execute') AND processlist_time > 1
            AND (processlist_state LIKE '%semi-sync ACK%' OR processlist_state = 'waiting for handler commit')
        ORDER BY processlist_state LIKE '%semi-sync%' DESC, processlist_time DESC, thread_id, event_id LIMIT 1) AS commit`;

/** It asks on a new connection: a slow answer on the held one would delay the rounds. */
export async function obstacles(own: OwnServer, seen: Observation): Promise<Obstacle[]> {
    if (seen.role !== "primary" && !seen.lagSeconds) return [];
    const { member } = own;
    const search = async (sql: Sql) => {
        if (seen.role !== "primary") return blockedApplier(sql, own);
        const [findings] = await sql<Findings>(FINDINGS);
        return obstaclesIn(findings!, member, seen);
    };
    try {
        return await own.session(QUERY_SECONDS, search);
    } catch (error) {
        if (isDenied(error)) return [changedPassword(member, "root@localhost", "root-password")];
        if (errorNumber(error) !== TOO_MANY_CONNECTIONS) throw error;
        // Clients that wait for a lock often use up the connections. Only the held one can still find that cause.
        const found = await own
            .held()
            .then(search)
            .catch(() => []);
        return [...found.filter(({ key }) => key !== "connections"), noConnections(member)];
    }
}

const run = (member: Member, statements: string): string =>
    adminCommand(member, "mysql", "--root", "--execute", statements);

export function obstaclesIn(findings: Findings, member: Member, seen: Observation): Obstacle[] {
    const { name, record } = member;
    const { locker, commit, holder, idle } = findings;
    const found: Obstacle[] = [];
    const stopsWrites = (key: string, what: string, remedy: string) =>
        found.push({ key, what, remedy, denies: "acceptsWrites" });
    const isOn = (variable: string, effect: string, cause = variable) =>
        stopsWrites(
            variable,
            `${name} ${effect}, because ${cause} is ON`,
            `Turn it off: ${run(member, `SET GLOBAL ${variable}=OFF`)}`,
        );
    // Otherwise Quorum or the group has closed the server, and nobody else may open it.
    const shouldBeOpen =
        record.primary === name &&
        record.address !== "" &&
        record.switchover === "" &&
        record.handover !== name &&
        record.closing === "" &&
        !findings.isElecting;
    // super_read_only includes read_only, and ends with it.
    if (findings.isReadOnly && shouldBeOpen) {
        isOn(
            "read_only",
            "refuses writes",
            findings.isSuperReadOnly ? "super_read_only" : "read_only",
        );
    }
    if (findings.isOffline) isOn("offline_mode", "refuses clients");
    if (findings.beginsReadOnly)
        isOn("transaction_read_only", "refuses the writes of new sessions");
    for (const [variable, value] of Object.entries(findings.flushing)) {
        if (value === 1) continue;
        found.push({
            key: variable,
            what: `acknowledged writes can be lost, because ${variable} is ${value} on ${name}`,
            remedy: `Set it back: ${run(member, `SET PERSIST ${variable}=1; RESET PERSIST ${variable}`)}`,
        });
    }
    if (locker) {
        stopsWrites(
            `lock ${locker.id}`,
            `writes hang on ${name}, because session ${locker.id} of ${locker.user} has run FLUSH TABLES WITH READ LOCK`,
            `Wait if it is a backup. Otherwise end that session: ${run(member, `KILL ${locker.id}`)}`,
        );
    } else if (commit?.state.includes("semi-sync")) {
        stopsWrites(
            "semi-sync",
            `commits hang on ${name}, because no semi-synchronous replica confirms them`,
            `Quorum sets up no such replica. Stop waiting for one: ${run(member, "SET GLOBAL rpl_semi_sync_source_enabled=OFF")}`,
        );
    } else if (commit && seen.acceptsWrites) {
        stopsWrites(
            `commit ${commit.key}`,
            `a commit hangs on ${name}: it waits for the disk, or for other members`,
            `Wait if the transaction is large. Otherwise read the log: ${memberCommand(member, "logs")}`,
        );
    }
    if (findings.connections >= findings.mostConnections) {
        const kills = idle?.map((id) => `KILL ${id}`).join(";");
        found.push(noConnections(member, { holder, ending: kills && run(member, kills) }));
    }
    return found;
}
