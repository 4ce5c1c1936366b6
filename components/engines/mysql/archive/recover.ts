// Opens a copy of the data with a private server, which replays the binary logs as its relay logs.

import { renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import type { Opened, Replay } from "../../archive/database";
import { waitFor } from "../../archive/wait";
import { eventsOf, Gtids, transactionOf } from "./binlog";
import { APPLIER } from "./migration/applier";
import { relayName } from "./relay";
import {
    named,
    type PrivateServer,
    quoted,
    replicaStatus,
    startServer,
    VISITOR,
    type Workshop,
} from "./servers";
import { unionOf } from "./receive";

export async function open(workshop: Workshop, data: string, replay?: Replay): Promise<Opened> {
    const wanted = replay ? layRelayLogs(replay) : "";
    const relay = `--relay-log=${replay?.folder ?? workshop.folder}/relay`;
    const server = await startServer(workshop, data, [relay]);
    if (wanted !== "") {
        await server.sql(`CHANGE REPLICATION SOURCE TO SOURCE_HOST='none', RELAY_LOG_FILE='${relayName(1)}', RELAY_LOG_POS=4;
            START REPLICA SQL_THREAD`);
        await waitFor({ seconds: Infinity, every: 0 }, async () => {
            const [row] = await server.sql(`SELECT WAIT_FOR_EXECUTED_GTID_SET('${wanted}', 2)`);
            if (row![0] === "0") return true;
            const status = await replicaStatus(workshop, server);
            if (status["Replica_SQL_Running"] === "Yes") return false;
            const said = server.process
                .errors()
                .split("\n")
                .find((line) => line.includes("Worker"));
            throw new Error(`the log cannot be replayed: ${said ?? status["Last_SQL_Error"]!}`);
        });
        await server.sql("STOP REPLICA; RESET REPLICA ALL");
    }
    await forgetOrigin(workshop, server);
    return opened(workshop, server);
}

/** Data from the time of a migration has a read-only database, and its events wait for a cutover that never comes (migration/state.ts). */
async function forgetOrigin({ kind }: Workshop, { sql }: PrivateServer): Promise<void> {
    const exists = `SELECT 1 FROM information_schema.tables WHERE table_schema = 'quorum' AND table_name = 'origin'`;
    if ((await sql(exists)).length === 0) return;
    await sql(
        `ALTER SCHEMA ${named(kind.database)} READ ONLY = 0; DROP USER IF EXISTS ${APPLIER}; DROP TABLE quorum.origin`,
    );
}

/** Names the files as relay logs, and cuts them before the first commit after the time. Returns the GTIDs that are left. */
function layRelayLogs({ folder, files, until = Infinity }: Replay): string {
    const gtids = new Gtids();
    const laid: string[] = [];
    for (const name of files) {
        const path = `${folder}/${relayName(laid.length + 1)}`;
        renameSync(`${folder}/${name}`, path);
        laid.push(`${path}\n`);
        let end: number | undefined;
        for (const event of eventsOf(path)) {
            const transaction = transactionOf(event);
            if (!transaction) continue;
            if (transaction.time > until) {
                end = event.start;
                break;
            }
            gtids.add(transaction);
        }
        if (end === undefined) continue;
        truncateSync(path, end);
        break;
    }
    writeFileSync(`${folder}/relay.index`, laid.join(""));
    return unionOf(gtids.toString());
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

const TABLES = `SELECT CONCAT('\`', REPLACE(table_schema, '\`', '\`\`'), '\`.\`', REPLACE(table_name, '\`', '\`\`'), '\`')
    FROM information_schema.tables WHERE engine = 'InnoDB'`;

export function opened({ kind }: Workshop, { sql, process }: PrivateServer): Opened {
    return {
        check: async () => {
            const checks = (await sql(TABLES)).map(([table]) => `CHECK TABLE ${table!};`);
            const bad = (await sql(checks.join("\n"))).find(
                ([, , type, text]) =>
                    type?.toLowerCase() === "error" || (type === "status" && text !== "OK"),
            );
            if (bad) throw new Error(`table ${bad[0]!} is damaged: ${bad[3]!}`);
        },
        query: async (text) => (await sql(`USE ${named(kind.database)};\n${text}`))[0]?.[0] ?? "",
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
