// Opens a copy of the data with a private server, which replays the binary logs as its relay logs.

import { randomBytes } from "node:crypto";
import { linkSync, rmSync } from "node:fs";
import type { Opened, Replay, Workshop } from "../../archive/database";
import { truncateShared, writeShared } from "../../archive/files";
import { log } from "../../archive/log";
import { FOLDERS } from "../../archive/task";
import { secondBefore } from "../../archive/time";
import { waitFor } from "../../archive/wait";
import { EVENT, type Event, eventsOf, Gtids, transactionOf } from "./binlog";
import { lacksDeletedRow, LENIENTLY } from "./deleted-twice";
import { APPLIER } from "./migration/applier";
import { relayName } from "./relay";
import {
    clientOf,
    named,
    optionFile,
    type PrivateServer,
    quoted,
    replicaStatus,
    type Sql,
    startServer,
    VISITOR,
} from "./servers";
import { unionOf } from "./receive";

export async function open(workshop: Workshop, data: string, replay?: Replay): Promise<Opened> {
    const logs = replay && cutLogs(replay);
    let { server, errors } = await startAndReplay(workshop, data, logs, false);
    if (errors.some(lacksDeletedRow) && (await server.sql(KEYLESS)).length === 0) {
        // The applier cannot always continue in the middle of such relay logs. A new server skips what the data has already.
        log("the log deletes a row that is not there: the rest is replayed while that is no error");
        await server.sql("STOP REPLICA; RESET REPLICA ALL");
        await server.process.stop("TERM");
        ({ server, errors } = await startAndReplay(workshop, data, logs, true));
        errors = errors.filter((line) => !lacksDeletedRow(line));
    }
    if (errors.length > 0) throw new Error(`the log cannot be replayed: ${errors[0]!}`);
    await server.sql("STOP REPLICA; RESET REPLICA ALL");
    await forgetOrigin(workshop, server);
    return opened(workshop, server);
}

/**
 * Without a key, a row that is not found may still be there with other values, after ON DELETE SET NULL. So a lenient replay begins only
 * without such a table, and stops at a statement that leaves any table without a key.
 */
const KEYLESS = `SELECT 1 FROM information_schema.tables WHERE engine = 'InnoDB' AND table_schema NOT IN ('mysql', 'sys')
    AND (table_schema, table_name) NOT IN
        (SELECT table_schema, table_name FROM information_schema.table_constraints WHERE constraint_type = 'PRIMARY KEY')`;

/** Resolves to the server, and to its applier's errors. A lenient applier goes on after a missing row (deleted-twice.ts). */
async function startAndReplay(
    workshop: Workshop,
    data: string,
    logs: Logs | undefined,
    isLenient: boolean,
) {
    const wanted = logs?.gtids ?? "";
    if (logs) layRelayLogs(logs);
    const relay = `--relay-log=${logs?.folder ?? workshop.folder}/relay`;
    // MySQL 8.4 refuses accounts with this plugin by default, and later releases do not have it.
    const plugin = "--loose-mysql-native-password=ON";
    const server = await startServer(workshop, data, [relay, plugin]);
    if (wanted === "") return { server, errors: [] };
    if (isLenient) await server.sql(`${LENIENTLY}; SET GLOBAL log_error_verbosity = 2`);
    await server.sql(`CHANGE REPLICATION SOURCE TO SOURCE_HOST='none', RELAY_LOG_FILE='${relayName(1)}', RELAY_LOG_POS=4,
        REQUIRE_TABLE_PRIMARY_KEY_CHECK=${isLenient ? "ON" : "STREAM"}; START REPLICA SQL_THREAD`);
    const stops: string[] = [];
    await waitFor({ seconds: Infinity, every: 0 }, async () => {
        const [row] = await server.sql(`SELECT WAIT_FOR_EXECUTED_GTID_SET('${wanted}', 2)`);
        if (row![0] === "0") return true;
        const status = await replicaStatus(workshop, server);
        if (status["Replica_SQL_Running"] !== "Yes")
            stops.push(`the applier has stopped: ${status["Last_SQL_Error"]!}`);
        return stops.length > 0;
    });
    const logged = server.process
        .errors()
        .split("\n")
        .filter((line) => /Worker \d+ failed/.test(line));
    return { server, errors: [...logged, ...stops] };
}

/** Data from the time of a migration has a read-only database, and its events wait for a cutover that never comes (migration/state.ts). */
async function forgetOrigin({ kind }: Workshop, { sql }: PrivateServer): Promise<void> {
    const exists = `SELECT 1 FROM information_schema.tables WHERE table_schema = 'quorum' AND table_name = 'origin'`;
    if ((await sql(exists)).length === 0) return;
    await sql(
        `ALTER SCHEMA ${named(kind.database)} READ ONLY = 0; DROP USER IF EXISTS ${APPLIER}; DROP TABLE quorum.origin`,
    );
}

/** The files to replay, and their GTIDs. */
interface Logs extends Pick<Replay, "folder" | "files"> {
    readonly gtids: string;
}

/** Whether an event may number a table's rows. The log has the statement, and not the numbers. Of a long one only the beginning is read. */
function mayNumberRows({ type, bytes, length }: Event): boolean {
    const text = type === EVENT.query ? bytes.toString("latin1") : "";
    return (
        /ALTER\b.*\bTABLE\b/is.test(text) &&
        (length > bytes.length || /\b(AUTO_INCREMENT|SERIAL)\b(?!\s*=)/i.test(text))
    );
}

/** Cuts the files before the first commit after the time. */
function cutLogs({ folder, files, until = Infinity }: Replay): Logs {
    const gtids = new Gtids();
    const upTo = (count: number) => ({
        folder,
        files: files.slice(0, count),
        gtids: unionOf(gtids.toString()),
    });
    let time = 0;
    for (const [at, name] of files.entries()) {
        for (const event of eventsOf(`${folder}/${name}`)) {
            if (mayNumberRows(event)) {
                log(
                    `NOTE: an ALTER TABLE at ${secondBefore(time)} may have numbered rows by AUTO_INCREMENT. Then they can have other ` +
                        "numbers here, and later writes can have changed other rows. A base backup after that time is exact",
                );
            }
            const transaction = transactionOf(event);
            if (!transaction) continue;
            if (transaction.time > until) {
                truncateShared(`${folder}/${name}`, event.start);
                return upTo(at + 1);
            }
            gtids.add(transaction);
            time = transaction.time;
        }
    }
    return upTo(files.length);
}

/** The server removes its relay logs, and a second attempt needs them again. So they are links. */
function layRelayLogs({ folder, files }: Logs): void {
    const laid = files.map((name, at) => {
        const path = `${folder}/${relayName(at + 1)}`;
        rmSync(path, { force: true });
        linkSync(`${folder}/${name}`, path);
        return `${path}\n`;
    });
    writeShared(`${folder}/relay.index`, laid.join(""));
}

/**
 * Makes a fresh copy independent of the member that it came from, and resolves to its GTIDs. The copy is started for that, so every base
 * was a running server before it is stored.
 */
export async function detach(workshop: Workshop, data: string, select: string): Promise<string> {
    const { sql, process } = await startServer(workshop, data, [
        `--relay-log=${workshop.folder}/detached`,
    ]);
    // With a channel of the original, a new member would replicate from there. Without their plugin, a group's channels are only rows.
    const [row] = await sql(`SELECT ${select}; RESET REPLICA ALL;
        DELETE FROM mysql.slave_master_info; DELETE FROM mysql.slave_relay_log_info; DELETE FROM mysql.slave_worker_info;
        DROP USER ${VISITOR}`);
    await process.stop("TERM");
    // Without auto.cnf, each server that starts on the copy gets a UUID of its own.
    for (const name of ["auto.cnf", "#clone"])
        rmSync(`${data}/${name}`, { recursive: true, force: true });
    return row![0]!;
}

/** Names come in hexadecimal, because they may have any character. */
const TABLES = `SELECT HEX(table_schema), HEX(table_name) FROM information_schema.tables WHERE engine = 'InnoDB'`;
const EVENTS = `SELECT HEX(CONCAT(event_schema, '.', event_name)) FROM information_schema.events WHERE status <> 'DISABLED'`;
const textOf = (hex: string): string => Buffer.from(hex, "hex").toString();

async function notesOf(sql: Sql): Promise<string[]> {
    const events = (await sql(EVENTS)).map(([name]) => JSON.stringify(textOf(name!)));
    const prepared = (await sql("XA RECOVER CONVERT XID")).length;
    return [
        events.length > 0 &&
            `scheduled events run as soon as a restored cluster starts, unless the original had disabled them: ${events.slice(0, 10).join(", ")}${events.length > 10 ? ` and ${events.length - 10} more` : ""}. quorum:settings.event_scheduler OFF stops them`,
        prepared > 0 &&
            `prepared XA transactions keep their locks: ${prepared}. List them with XA RECOVER, and end each with XA COMMIT or XA ROLLBACK`,
    ].flatMap((note) => note || []);
}

/** Logs in as the application's user. The program does not know its password, so it sets another one. */
async function applicationAt({ runner, kind }: Workshop, sql: Sql): Promise<Sql> {
    const [user, password] = [kind.database, `${randomBytes(16).toString("hex")}-Aa1`];
    await sql(
        `ALTER USER ${quoted(user)}@'%' IDENTIFIED BY '${password}' REQUIRE NONE ACCOUNT UNLOCK`,
    );
    const socket = `${FOLDERS.run}/mysqld.sock`;
    const login = optionFile(runner, "application", { socket, user, password });
    return clientOf(runner, login, `--database=${kind.database}`);
}

export function opened(workshop: Workshop, { sql, process }: PrivateServer): Opened {
    const { kind } = workshop;
    return {
        // Tables only: a check of a view would open the owner's definition.
        check: async () => {
            const checks = (await sql(TABLES)).map(
                (names) => `CHECK TABLE ${names.map((name) => named(textOf(name))).join(".")};`,
            );
            const bad = (await sql(checks.join("\n"))).find(
                ([, , type, text]) =>
                    type?.toLowerCase() === "error" || (type === "status" && text !== "OK"),
            );
            if (bad) throw new Error(`table ${bad[0]!} is damaged: ${bad[3]!}`);
        },
        notes: () => notesOf(sql),
        query: async (text) => (await (await applicationAt(workshop, sql))(text))[0]?.[0] ?? "",
        renew: async (passwordOf) => {
            const accounts = {
                "root@localhost": "root",
                "quorum@'%'": "admin",
                "replication@'%'": "replication",
                "clone@'%'": "clone",
                [`'${kind.database}'@'%'`]: "app",
            };
            const renewed = Object.entries(accounts).map(
                ([user, account]) =>
                    `ALTER USER IF EXISTS ${user} IDENTIFIED BY ${quoted(passwordOf(account))}; ALTER USER IF EXISTS ${user} DISCARD OLD PASSWORD;`,
            );
            // Data without this table belongs to no cluster (scripts/membership.sh). So the new group gets another name, and never reuses
            // the numbers of the original's later transactions.
            await sql(
                `${renewed.join("\n")} DROP TABLE IF EXISTS quorum.cluster; DROP USER ${VISITOR}`,
            );
        },
        stop: () => process.stop("TERM"),
    };
}
