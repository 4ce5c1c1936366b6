// What a server is doing, for the check of every planned stop (pod/stops.ts).
//
// A replica repeats a schema change only after the primary has committed it, and applies nothing else meanwhile. Its lag says nothing
// about the time that is left.

import { MOST_WORK, type Standing, type Work } from "../../../pod/stops";
import { CHANGES_SCHEMA, DONATIONS, serverOf } from "./queries";
import type { Sql } from "./sql";
import { isOnline, type Server } from "./state";
import { catchUp } from "./statements";
import { includes } from "./transactions";

/** A successor must apply what it has received within so many seconds. */
const BACKLOG_SECONDS = 1;

/**
 * A schema change shows by its lock, also in a procedure or a prepared statement. A session that sleeps has its lock from LOCK TABLES or
 * FLUSH TABLES. An applier that waits for a client's lock makes no progress: it is only behind. The processlist has the primary's time for an
 * applier's statement.
 */
const SCHEMA_CHANGES = `SELECT IF(worker.thread_id IS NULL, 'runs', 'repeats') AS verb,
    PROCESSLIST_ID AS id, MAX(CONCAT(object_schema, '.', object_name)) AS object,
    MAX(IFNULL(TIMESTAMPDIFF(SECOND, applying_transaction_start_apply_timestamp, NOW(6)), PROCESSLIST_TIME)) AS seconds,
    MAX(100 * work_completed DIV NULLIF(work_estimated, 0)) AS percent
FROM performance_schema.metadata_locks JOIN performance_schema.threads thread ON thread.thread_id = owner_thread_id
LEFT JOIN performance_schema.replication_applier_status_by_worker worker ON worker.thread_id = thread.thread_id
LEFT JOIN performance_schema.events_stages_current stage ON stage.thread_id = thread.thread_id
WHERE object_type = 'TABLE' AND lock_status = 'GRANTED' AND ${CHANGES_SCHEMA}
    AND object_name NOT LIKE '#sql%' AND PROCESSLIST_COMMAND <> 'Sleep'
    AND NOT (worker.thread_id IS NOT NULL AND IFNULL(PROCESSLIST_STATE, '') LIKE 'Waiting for % lock')
GROUP BY verb, id`;

/** Only the server that gets a copy knows its progress (manual, "Monitoring Cloning Operations"). */
const WORK = `${SCHEMA_CHANGES}
UNION ALL SELECT 'gives', NULL, NULL, MAX(PROCESSLIST_TIME), NULL FROM ${DONATIONS} HAVING COUNT(*) > 0
UNION ALL SELECT 'gets', NULL, NULL, TIMESTAMPDIFF(SECOND, begin_time, NOW()),
    (SELECT 100 * data DIV estimate FROM performance_schema.clone_progress WHERE stage = 'FILE COPY' AND estimate > 0)
    FROM performance_schema.clone_status WHERE state = 'In Progress'
ORDER BY seconds DESC LIMIT ${MOST_WORK}`;

interface WorkRow {
    readonly verb: "runs" | "repeats" | "gives" | "gets";
    readonly id: number | null;
    readonly object: string | null;
    readonly seconds: number | string | null;
    readonly percent: number | string | null;
}

function workOf({ verb, id, object, seconds, percent }: WorkRow): Work {
    const progress = {
        seconds: seconds === null ? undefined : Number(seconds),
        percent: percent === null ? undefined : Math.min(100, Number(percent)),
    };
    if (verb === "gives" || verb === "gets") {
        return { kind: `${verb} a copy`, what: `${verb} a copy of the data`, ...progress };
    }
    const where = verb === "runs" ? ` in connection ${id!}` : "";
    const what = `${verb} a schema change of ${object!}${where}`;
    return { kind: "schema change", what, ...progress };
}

export async function standingOf(sql: Sql, isGroup: boolean): Promise<Standing> {
    const server = await serverOf(sql);
    const work = (await sql<WorkRow>(WORK)).map(workOf);
    const role = roleOf(server, isGroup);
    const isAsked = role === "replica" && work.length === 0;
    return { role, work, delay: isAsked ? await delayOf(sql, server) : undefined };
}

function roleOf(server: Server, isGroup: boolean): Standing["role"] {
    if (server.copy.state === "running" || (isGroup && !isOnline(server))) return undefined;
    if (!server.isReadOnly) return "primary";
    return isGroup || server.channel?.applies ? "replica" : undefined;
}

/** The lag is 0 between two transactions and at the beginning of a long one, so the replica must show that it catches up. */
async function delayOf(sql: Sql, { secondsBehind, executed, held }: Server) {
    if (secondsBehind > BACKLOG_SECONDS) return `is ${secondsBehind} s behind`;
    if (includes(executed, held)) return undefined;
    return catchUp(sql, held, BACKLOG_SECONDS).then(
        () => undefined,
        () => "has not applied what it has received",
    );
}

/** A replica may need longer than the primary [measured: 92 s after 56 s, for 2.3 GiB on a busy machine]. */
const REPEAT_FACTOR = 2;

/** Ends the schema changes of clients that the replicas could not repeat within so many seconds. Resolves to whether there were any. */
export async function endSchemaChanges(sql: Sql, seconds: number, log: (line: string) => void) {
    const late = (await sql<WorkRow>(SCHEMA_CHANGES)).filter(
        (row) => row.verb === "runs" && REPEAT_FACTOR * Number(row.seconds) >= seconds,
    );
    for (const { id, object } of late) {
        log(
            `the schema change of ${object!} is ended, because this member must stop: run it again`,
        );
        // It may have ended by itself.
        await sql(`KILL QUERY ${id!}`).catch(() => undefined);
    }
    return late.length > 0;
}
