// The application's database and user, and Quorum's own tables.

import type { Pod } from "../../../../pod/pod";
import { exactly, FOR_MACHINES } from "../accounts";
import { quoteString, runAll, type Sql } from "../sql";
import { LIST_DISABLED_EVENTS } from "../statements";

/**
 * The rights of the application and its tools. mysqldump needs FLUSH_TABLES. JTA needs XA_RECOVER_ADMIN to end transactions that a lost
 * client has prepared. Tests and migrations use databases whose names begin with the application's.
 */
const rightsOf = (database: string): string[] =>
    [
        `ALL ON \`${exactly(database)}\`.*`,
        `ALL ON \`${exactly(`${database}_`)}%\`.*`,
        "FLUSH_TABLES, XA_RECOVER_ADMIN ON *.*",
    ].map((rights) => `GRANT ${rights} TO '${database}'@'%'`);

/** The first data of a cluster. Data without an identity counts as none, so after an interruption all of this is done again. */
export function createApplication(sql: Sql, pod: Pod, clusterId: string): Promise<void> {
    const { database } = pod.cluster;
    return runAll(sql, [
        `CREATE DATABASE IF NOT EXISTS \`${database}\``,
        `CREATE USER IF NOT EXISTS '${database}'@'%' IDENTIFIED BY ${quoteString(pod.password("app-password"))} ${FOR_MACHINES}`,
        ...rightsOf(database),
        "CREATE DATABASE IF NOT EXISTS quorum",
        `CREATE TABLE IF NOT EXISTS quorum.cluster (id CHAR(36) PRIMARY KEY, formed_at TIMESTAMP DEFAULT CURRENT_TIMESTAMP)
            COMMENT=${quoteString(clusterId)}`,
        `INSERT IGNORE INTO quorum.cluster (id) VALUES (${quoteString(clusterId)})`,
    ]);
}

/** Every update runs these statements on the primary, so that a release can add tables. It grants nothing: a REVOKE by hand stays. */
export async function updateApplication(sql: Sql): Promise<void> {
    await runAll(sql, [
        "SET lock_wait_timeout=10",
        `CREATE TABLE IF NOT EXISTS quorum.disabled_events
            (event_schema VARCHAR(64), event_name VARCHAR(64), PRIMARY KEY (event_schema, event_name)) COLLATE utf8mb4_bin`,
        `CREATE TABLE IF NOT EXISTS quorum.enabled_events
            (event_schema VARCHAR(64), event_name VARCHAR(64), altered DATETIME NOT NULL, PRIMARY KEY (event_schema, event_name)) COLLATE utf8mb4_bin`,
        // The primary's agent keeps this list up to date. But leadership may move before that agent has seen the table.
        LIST_DISABLED_EVENTS,
    ]);
}
