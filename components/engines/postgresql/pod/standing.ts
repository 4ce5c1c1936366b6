// What a server is doing, for the check of every planned stop (pod/stops.ts).

import { MOST_WORK, type Standing, type Work } from "../../../pod/stops";
import type { Members } from "./members";
import { MAX_LAG_BYTES } from "./plans";
import type { Session } from "./session";

/** The time limit of another member's answer, in seconds. */
const ANSWER_SECONDS = 5;

/**
 * A schema change shows by its lock or by its progress, whatever the text of its statement is. A stop only rolls it back, so one that has just
 * begun does not count, and neither does a VACUUM. The name of a table is known only inside its database.
 */
const WORK = `SELECT 'schema change' AS kind, format('%s in database %I, in process %s',
        CASE WHEN indexing.pid IS NULL THEN 'runs a schema change' ELSE 'builds an index' END, activity.datname, pid) AS what,
    extract(epoch FROM now() - query_start)::int AS seconds,
    coalesce(100 * blocks_done / nullif(blocks_total, 0), 100 * tuples_done / nullif(tuples_total, 0),
        100 * heap_blks_scanned / nullif(heap_blks_total, 0))::int AS percent
FROM pg_stat_activity activity LEFT JOIN pg_stat_progress_create_index indexing USING (pid) LEFT JOIN pg_stat_progress_cluster USING (pid)
WHERE backend_type = 'client backend' AND state = 'active' AND query_start < now() - interval '1 s' AND (indexing.pid IS NOT NULL OR EXISTS (
    SELECT FROM pg_locks held WHERE held.pid = activity.pid AND locktype = 'relation' AND granted
    AND mode NOT IN ('AccessShareLock', 'RowShareLock', 'RowExclusiveLock', 'SIReadLock')))
    AND pid NOT IN (SELECT pid FROM pg_stat_progress_vacuum UNION ALL SELECT pid FROM pg_stat_progress_analyze)
UNION ALL SELECT 'gives a copy', 'gives a copy of the data', extract(epoch FROM now() - backend_start)::int,
    (100 * backup_streamed / nullif(backup_total, 0))::int
FROM pg_stat_progress_basebackup JOIN pg_stat_activity USING (pid) ORDER BY seconds DESC LIMIT ${MOST_WORK}`;

const STANDING = `SELECT pg_is_in_recovery() AS "isReplica", (SELECT json_agg(json_strip_nulls(to_json(work))) FROM (${WORK}) work) AS work,
    (SELECT greatest(0, latest_end_lsn - pg_last_wal_replay_lsn())::float8 FROM pg_stat_wal_receiver WHERE status = 'streaming') AS "lagBytes"`;

interface Row {
    readonly isReplica: boolean;
    readonly work: Work[] | null;
    /** `null` without a stream. */
    readonly lagBytes: number | null;
}

export async function standingOf(session: Pick<Session, "rows">): Promise<Standing> {
    const [row] = await session.rows<Row>(STANDING);
    const { isReplica, lagBytes } = row!;
    const work = row!.work ?? [];
    if (!isReplica) return { role: "primary", work };
    if (lagBytes === null) return { work };
    if (lagBytes <= MAX_LAG_BYTES) return { role: "replica", work };
    const delay = `has ${Math.round(lagBytes / 2 ** 20)} MB of WAL to replay`;
    return { role: "replica", work, delay };
}

/** Asks a member over the network. */
export const standingAt = (members: Members) => (member: string) =>
    members.withSession(member, standingOf, { seconds: ANSWER_SECONDS });
