// Opens a copy of the data with a private server, and prepares it for a new cluster.

import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import type { Replay, BackupContext } from "../../../../pod/backup/database";
import type { Opened } from "../../../../pod/backup/opened";
import { FOLDERS } from "../../../../pod/backup/task";
import { APPLIER } from "./migration/applier";
import { lockOriginalLogins } from "./original-logins";
import { replayed } from "./replay";
import { LOCAL_ADMIN, type PrivateServer, startServer } from "./servers";
import { clientOf, type ClientSql, optionFile, quoteName, quoteString } from "../sql";

export async function open(context: BackupContext, data: string, replay?: Replay): Promise<Opened> {
    const server = await replayed(context, data, replay);
    await forgetOrigin(context, server);
    return opened(context, server);
}

/** Data from the time of a migration has a read-only database, and its events wait for a cutover that never comes (migration/state.ts). */
async function forgetOrigin({ kind }: BackupContext, { sql }: PrivateServer): Promise<void> {
    const exists = `SELECT 1 FROM information_schema.tables WHERE table_schema = 'quorum' AND table_name = 'origin'`;
    if ((await sql(exists)).length === 0) return;
    await sql(
        `ALTER SCHEMA ${quoteName(kind.database)} READ ONLY = 0; DROP USER IF EXISTS ${APPLIER}; DROP TABLE quorum.origin`,
    );
}

/**
 * Makes a fresh copy independent of the member that it came from, and resolves to its GTIDs. The copy is started for that, so every base
 * was a running server before it is stored.
 */
export async function detach(
    context: BackupContext,
    data: string,
    select: string,
): Promise<string> {
    const { sql, process } = await startServer(context, data, [
        `--relay-log=${context.folder}/detached`,
    ]);
    // With a channel of the original, a new member would replicate from there. Without their plugin, a group's channels are only rows.
    const [row] = await sql(`SELECT ${select}; RESET REPLICA ALL;
        DELETE FROM mysql.slave_master_info; DELETE FROM mysql.slave_relay_log_info; DELETE FROM mysql.slave_worker_info;
        DROP USER ${LOCAL_ADMIN}`);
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

async function notesOf(sql: ClientSql): Promise<string[]> {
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
async function applicationAt({ runner, kind }: BackupContext, sql: ClientSql): Promise<ClientSql> {
    const [user, password] = [kind.database, `${randomBytes(16).toString("hex")}-Aa1`];
    await sql(
        `ALTER USER ${quoteString(user)}@'%' IDENTIFIED BY '${password}' REQUIRE NONE ACCOUNT UNLOCK`,
    );
    const socket = `${FOLDERS.run}/mysqld.sock`;
    const login = optionFile(runner, "application", { socket, user, password });
    return clientOf(runner, login, `--database=${kind.database}`);
}

export function opened(context: BackupContext, { sql, process }: PrivateServer): Opened {
    const { kind } = context;
    return {
        // Tables only: a check of a view would open the owner's definition.
        check: async () => {
            const checks = (await sql(TABLES)).map(
                (names) => `CHECK TABLE ${names.map((name) => quoteName(textOf(name))).join(".")};`,
            );
            const bad = (await sql(checks.join("\n"))).find(
                ([, , type, text]) =>
                    type?.toLowerCase() === "error" || (type === "status" && text !== "OK"),
            );
            if (bad) throw new Error(`table ${bad[0]!} is damaged: ${bad[3]!}`);
        },
        notes: () => notesOf(sql),
        query: async (text) => (await (await applicationAt(context, sql))(text))[0]?.[0] ?? "",
        renew: async (passwordOf) => {
            await lockOriginalLogins(sql);
            const accounts = {
                "root@localhost": "root",
                "quorum@'%'": "admin",
                "replication@'%'": "replication",
                "clone@'%'": "clone",
                [`'${kind.database}'@'%'`]: "app",
            };
            const renewed = Object.entries(accounts).map(
                ([user, account]) =>
                    `ALTER USER IF EXISTS ${user} IDENTIFIED BY ${quoteString(passwordOf(account))}; ALTER USER IF EXISTS ${user} DISCARD OLD PASSWORD;`,
            );
            // Data without this table belongs to no cluster (../jobs/forming.ts). So the new group gets another name, and never reuses
            // the numbers of the original's later transactions.
            await sql(
                `${renewed.join("\n")} DROP TABLE IF EXISTS quorum.cluster; DROP USER ${LOCAL_ADMIN}`,
            );
        },
        stop: () => process.stop("TERM"),
    };
}
