// Clients' sessions whose locks keep a replica from applying transactions, or would keep it from accepting writes as the primary.

import type { Sql } from "./sql";
import { OWN_CHANNELS } from "./queries";

export interface Blocker {
    /** The connection, as KILL names it. */
    readonly id: number;
    /** `user@host`. */
    readonly client: string;
    /** Whether replication waits for this session now. */
    readonly stopsApplier: boolean;
}

const LOCKS = "performance_schema.metadata_locks";
const APPLIERS = `SELECT thread_id FROM performance_schema.replication_applier_status_by_worker WHERE channel_name IN (${OWN_CHANNELS})`;

/** The locks of FLUSH TABLES WITH READ LOCK, LOCK INSTANCE FOR BACKUP, LOCK TABLES ... READ, and FLUSH TABLES ... FOR EXPORT. */
const FORBIDS_CHANGES = "held.lock_type IN ('SHARED', 'SHARED_READ_ONLY', 'SHARED_NO_WRITE')";

/** A session that changes something, such as ALTER TABLE, has similar locks. It has begun on a primary, and is left out. */
const READ_LOCKS = `SELECT owner_thread_id AS thread_id, 0 AS stopsApplier FROM ${LOCKS} held
    WHERE lock_status = 'GRANTED' AND object_type IN ('GLOBAL', 'TABLE') AND ${FORBIDS_CHANGES} AND (object_type, lock_type) <> ('TABLE', 'SHARED')
    AND owner_thread_id NOT IN (SELECT owner_thread_id FROM ${LOCKS} WHERE object_type = 'GLOBAL' AND lock_type = 'INTENTION_EXCLUSIVE')`;

/** A change of a table's definition also waits for every transaction that has read the table. */
const AWAITED_OBJECTS = `SELECT held.owner_thread_id, 1 FROM ${LOCKS} wanted JOIN ${LOCKS} held
    ON held.object_type = wanted.object_type AND held.object_schema <=> wanted.object_schema AND held.object_name <=> wanted.object_name
    WHERE wanted.lock_status = 'PENDING' AND wanted.owner_thread_id IN (${APPLIERS})
    AND held.lock_status = 'GRANTED' AND (wanted.lock_type = 'EXCLUSIVE' OR ${FORBIDS_CHANGES})`;

/** A replica permits SELECT ... FOR SHARE. */
const AWAITED_ROWS = `SELECT blocking_thread_id, 1 FROM performance_schema.data_lock_waits WHERE requesting_thread_id IN (${APPLIERS})`;

/** The server's own threads have other names, so none of them is ever ended. */
const BLOCKERS = `SELECT processlist_id AS id, CONCAT(processlist_user, '@', processlist_host) AS client, MAX(stopsApplier) AS stopsApplier
FROM (${READ_LOCKS} UNION ALL ${AWAITED_OBJECTS} UNION ALL ${AWAITED_ROWS}) locks JOIN performance_schema.threads USING (thread_id)
WHERE name = 'thread/sql/one_connection' GROUP BY id, client ORDER BY id`;

export async function blockersOf(sql: Sql): Promise<Blocker[]> {
    const rows = await sql<{ id: number; client: string; stopsApplier: number }>(BLOCKERS);
    return rows.map((row) => ({ ...row, stopsApplier: row.stopsApplier === 1 }));
}

export const describeBlocker = ({ id, client }: Blocker): string => `${client} (connection ${id})`;

/** Ends sessions on a member that must lead. A session may have ended by itself since the query. */
export async function endSessions(
    sql: Sql,
    blockers: readonly Blocker[],
    log: (line: string) => void,
): Promise<void> {
    for (const blocker of blockers) {
        log(`the session of ${describeBlocker(blocker)} is ended: its lock blocks the new primary`);
        await sql(`KILL ${blocker.id}`).catch(() => undefined);
    }
}
