// What keeps clients from a server that answers its agent (pod/agent/obstacles.ts).

import type { Member } from "../../../../pod/agent/member";
import {
    adminCommand,
    changedPassword,
    LOGINS,
    commandIn,
    memberCommand,
    noConnections,
    type Obstacle,
} from "../../../../pod/agent/obstacles";
import { messageOf } from "../../../../pod/log";
import type { Observation } from "../../../../pod/report";
import { isOfOtherPassword } from "../accounts";
import { leadershipOf } from "../leadership/record";
import { dataDirectoryOn } from "../plans";
import type { Session } from "../session";
import { quoteName, quoteString, TOO_MANY_CONNECTIONS } from "../sql";
import type { Context } from "./context";
import { RECEIVER_HANGS } from "./observe";

const CONTAINER = "postgresql";

const READ_ONLY = "default_transaction_read_only";
/** In a rotation, the kubelet may take two minutes to mount the passwords that the server already has. */
const MOUNT_SECONDS = 180;

export interface Findings {
    /** What makes the transactions of the application's new sessions read-only. */
    readonly readOnlyBy:
        "role in database" | "role" | "database" | "all roles" | "system" | "file" | null;
    /** The connections that the application can still open when the one that asks has ended. */
    readonly free: number;
    /** The user with the most connections. */
    readonly holder: string | null;
    /** The oldest statement whose commit waits for replicas. */
    readonly commit: string | null;
    /** The process of a WAL receiver that hangs. */
    readonly receiver: number | null;
    /** The logical slots whose changes the server has given up, and those of the record that it lacks. */
    readonly lostSlots: readonly string[] | null;
    /** What the server stores of the passwords of {@link LOGINS}. */
    readonly verifiers: Readonly<Record<string, string | null>> | null;
}

/** `$1` is the name of the application's database and role, and `$2` has the record's slots. The ranks are the precedence of PostgreSQL's defaults. */
const FINDINGS = `SELECT (SELECT CASE WHEN value::bool THEN origin END FROM (
        SELECT (setrole = 0)::int * 2 + (setdatabase = 0)::int + 1 AS rank, split_part(entry, '=', 2) AS value,
            CASE WHEN setrole <> 0 AND setdatabase <> 0 THEN 'role in database' WHEN setrole <> 0 THEN 'role'
                WHEN setdatabase <> 0 THEN 'database' ELSE 'all roles' END AS origin
        FROM pg_db_role_setting, unnest(setconfig) AS entry WHERE starts_with(entry, '${READ_ONLY}=')
            AND setrole IN (0, (SELECT oid FROM pg_roles WHERE rolname = $1))
            AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = $1))
        UNION ALL SELECT 5, setting, CASE WHEN sourcefile LIKE '%.auto.conf' THEN 'system' ELSE 'file' END
        FROM pg_settings WHERE name = '${READ_ONLY}' AND source = 'configuration file'
        ORDER BY rank LIMIT 1) AS strongest) AS "readOnlyBy",
    current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
        - current_setting('reserved_connections')::int
        - (SELECT count(*)::int FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()) AS free,
    (SELECT mode() WITHIN GROUP (ORDER BY usename) FROM pg_stat_activity WHERE backend_type = 'client backend' AND usename <> 'postgres') AS holder,
    (SELECT concat_ws(' ', pid, query_start) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query_start < now() - interval '1 s'
        ORDER BY query_start LIMIT 1) AS commit,
    (SELECT pid FROM pg_stat_wal_receiver WHERE status = 'streaming' AND ${RECEIVER_HANGS}) AS receiver,
    (SELECT json_agg(slot_name) FROM pg_replication_slots FULL JOIN unnest($2::name[]) AS slot_name USING (slot_name)
        WHERE slot_type IS NULL OR slot_type = 'logical' AND invalidation_reason IS NOT NULL) AS "lostSlots",
    (SELECT json_object_agg(rolname, rolpassword) FROM pg_authid WHERE rolname IN ('${Object.keys(LOGINS).join("', '")}')) AS verifiers`;

/** It asks in a new session: the agent's own goes on working while the postmaster starts no other. */
export async function obstacles(
    { member, server }: Context,
    seen: Observation,
): Promise<Obstacle[]> {
    let session: Session;
    try {
        session = await server.openWithDefaultAccess();
    } catch (error) {
        const isFull = (error as { code?: string }).code === TOO_MANY_CONNECTIONS;
        return [isFull ? noConnections(member, { hasPooler: true }) : noSessions(member, error)];
    }
    const [findings] = await session
        .rows<Findings>(FINDINGS, member.pod.cluster.database, member.record.slots)
        .finally(() => session.end());
    return obstaclesIn(findings!, member, seen);
}

const run = (member: Member, ...statements: string[]): string =>
    adminCommand(member, CONTAINER, ...statements.flatMap((each) => ["--command", each]));

const resetting = (member: Member, setting: string): string =>
    `Reset it: ${run(member, `ALTER SYSTEM RESET ${setting}`, "SELECT pg_reload_conf()")}`;

export function obstaclesIn(
    findings: Findings,
    member: Context["member"],
    seen: Observation,
): Obstacle[] {
    const { name, pod } = member;
    const found: Obstacle[] = [];
    if (seen.role === "primary" && findings.readOnlyBy) {
        found.push({
            key: READ_ONLY,
            what: `${name} refuses the application's writes, because ${READ_ONLY} is on`,
            remedy: remedyOfReadOnly(member, findings.readOnlyBy),
            denies: "acceptsWrites",
        });
    }
    // This is also so for some seconds after each handover.
    if (seen.role === "primary" && !seen.acceptsWrites) {
        found.push({
            key: "unconfirmed",
            what: `writes hang on ${name}, because too few replicas confirm them`,
            remedy: "Bring a replica back. Or set quorum:durability to preferred, with which new writes are on one disk only",
        });
    }
    // A replica that confirms nothing loses its stream. So these commits wait for more, or replicas are slow.
    if (findings.commit !== null && seen.acceptsWrites) {
        found.push({
            key: `commit ${findings.commit}`,
            what: `commits hang on ${name}, because its replicas do not confirm them`,
            remedy: `With synchronous_commit=remote_apply they wait for the replay, which a long query on a replica can delay. This shows how far each replica is: ${run(member, "SELECT application_name, sent_lsn, flush_lsn, replay_lsn FROM pg_stat_replication")}`,
        });
    }
    const { primary, suspecting, votes } = leadershipOf(member.record);
    if (seen.role === "replica" && (votes ?? suspecting.includes(name))) {
        found.push({
            key: "election",
            what: `${name} misses ${primary || "a primary"} and is not promoted, because members that have not voted may have acknowledged writes that it lacks`,
            remedy: "Bring a lost member back with its disk. If none can come back, change quorum:membershipTimeout and run pulumi up, which says how to give these writes up. If no member is lost, check the network between them",
        });
    }
    if (findings.receiver !== null) {
        found.push({
            key: `receiver ${findings.receiver}`,
            what: `${name} gets no new writes, because its WAL receiver hangs`,
            remedy: `If its disk answers, restart it: ${memberCommand(member, "restart")}`,
        });
    }
    for (const slot of (seen.role === "primary" && findings.lostSlots) || []) {
        found.push({
            key: `slot ${slot}`,
            what: `the logical slot ${slot} has lost changes, so its reader cannot continue`,
            remedy: "Give it another name in quorum:logicalDecoding.slots, run pulumi up, and let its reader begin again with a copy of the data",
        });
    }
    for (const [role, key] of seen.role === "primary" ? Object.entries(LOGINS) : []) {
        const verifier = findings.verifiers?.[role];
        if (verifier && isOfOtherPassword(verifier, pod.password(key)))
            found.push({ ...changedPassword(member, role, key), seconds: MOUNT_SECONDS });
    }
    if (findings.free <= 0) {
        const { holder } = findings;
        const ending = `SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename = ${quoteString(holder ?? pod.cluster.database)} AND state = 'idle'`;
        found.push(noConnections(member, { holder, ending: run(member, ending), hasPooler: true }));
    }
    return found;
}

function remedyOfReadOnly(member: Member, origin: NonNullable<Findings["readOnlyBy"]>): string {
    if (origin === "file") return "Remove it from quorum:settings";
    if (origin === "system") return resetting(member, READ_ONLY);
    const application = quoteName(member.pod.cluster.database);
    const object = {
        "role in database": `ROLE ${application} IN DATABASE ${application}`,
        role: `ROLE ${application}`,
        database: `DATABASE ${application}`,
        "all roles": "ROLE ALL",
    }[origin];
    // The administrator's own session may be read-only, too.
    return `Reset it, and let the clients reconnect: ${run(member, `SET ${READ_ONLY}=off`, `ALTER ${object} RESET ${READ_ONLY}`)}`;
}

function noSessions(member: Member, error: unknown): Obstacle {
    const resuming = `kill -CONT $(head -1 ${dataDirectoryOn(member.plan.disk)}/postmaster.pid)`;
    return {
        key: "sessions",
        what: `${member.name} starts no new sessions (${messageOf(error)})`,
        remedy: `Read its log: ${memberCommand(member, "logs")}. If a signal has stopped the postmaster: ${commandIn(member, CONTAINER, "bash", "-c", resuming)}`,
        denies: "acceptsWrites",
    };
}
