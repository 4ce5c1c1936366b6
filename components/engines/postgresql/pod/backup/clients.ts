// Logins to the members. Passwords are in files: none is ever an argument.

import type { Cluster } from "../../../../pod/backup/cluster";
import type { Mark } from "../../../../pod/backup/database";
import type { Runner } from "../../../../pod/runner";
import { psql } from "../sql";
import { parseHistory, parseLsn, positionOf } from "./wal";

/** The time limit of a query on a member, in seconds. */
export const QUERY_SECONDS = 15;

/** A member's server, or the one behind the Service for writes. */
export interface Server {
    /** The connection string of the account `replication`. */
    readonly replication: string;
    /** Runs statements as that account, or as the account `quorum`, which sees all connections. */
    readonly ask: (account: "replication" | "quorum", statements: string) => Promise<string>;
    /** Resolves to the history file of a timeline. */
    readonly historyOf: (system: string, timeline: number) => Promise<string>;
}

/** System identifier and timeline -> its history file, which never changes. */
const histories = new Map<string, string>();

export async function serverAt(
    runner: Runner,
    cluster: Cluster,
    host: string,
    database = "postgres",
): Promise<Server> {
    const passwordOf = await cluster.passwords();
    const passwords = `*:*:*:quorum:${passwordOf("admin")}\n*:*:*:replication:${passwordOf("replication")}\n`;
    const files = `passfile=${runner.file("pgpass", passwords)} sslrootcert=${runner.file("ca.crt", await cluster.authority())}`;
    const as = (user: string) =>
        `host=${host} user=${user} dbname=${database} ${files} sslmode=verify-full channel_binding=require connect_timeout=5`;
    const send = (connection: string, input: string) =>
        psql(runner, connection, input, { seconds: QUERY_SECONDS });
    return {
        replication: as("replication"),
        ask: (account, statements) => send(as(account), statements),
        historyOf: async (system, timeline) => {
            const key = `${system} ${timeline}`;
            if (timeline > 1 && !histories.has(key)) {
                const command = `TIMELINE_HISTORY ${timeline}`;
                const row = await send(`${as("replication")} replication=true`, command);
                histories.set(key, `${row.slice(row.indexOf("|") + 1)}\n`);
            }
            return histories.get(key) ?? "";
        },
    };
}

/**
 * The end of the WAL that survives every failover: enough standbys have it on their disks. The primary may have more, which it has not
 * acknowledged. With `durability: async` it waits for no standby.
 */
const CONFIRMED = `CASE WHEN current_setting('synchronous_standby_names') = '' THEN pg_current_wal_flush_lsn() ELSE (
    SELECT flush_lsn FROM pg_stat_replication WHERE sync_state IN ('quorum', 'sync') AND flush_lsn IS NOT NULL ORDER BY flush_lsn DESC
    OFFSET coalesce(substring(current_setting('synchronous_standby_names') FROM '^(?:ANY )?(\\d+) *\\(')::int, 1) - 1 LIMIT 1) END`;
export const SYSTEM = "(SELECT system_identifier FROM pg_control_system())";
export const CURRENT_TIMELINE =
    "('x' || left(pg_walfile_name(pg_current_wal_flush_lsn()), 8))::bit(32)::int";

const MARK = `SELECT (extract(epoch FROM statement_timestamp()) * 1e6)::bigint, pg_is_in_recovery(),
    CASE WHEN pg_is_in_recovery() THEN (SELECT received_tli FROM pg_stat_wal_receiver) ELSE ${CURRENT_TIMELINE} END,
    CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE ${CONFIRMED} END, ${SYSTEM}`;

export async function markOf(server: Server): Promise<Mark> {
    const [time, isStandby, timeline, lsn, system = ""] = (await server.ask("quorum", MARK)).split(
        "|",
    );
    if (!timeline) throw new Error("the member follows no primary");
    if (!lsn) throw new Error("too few replicas confirm the primary's writes");
    const history = parseHistory(
        Number(timeline),
        await server.historyOf(system, Number(timeline)),
    );
    const position = positionOf({ system, history, byte: parseLsn(lsn) });
    return { time: Number(time), position, isPrimary: isStandby === "f" };
}
