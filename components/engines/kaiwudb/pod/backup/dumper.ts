// KaiwuDB's dumps, which a client reads by SQL. The open release has no BACKUP. Its EXPORT writes to a member's own disk, reads each table
// at another instant, and leaves out views, sequences and passwords.
//
// A dump has contents.json (contents.ts, and the number of rows in each table), and a file for each table (rows.ts).

import type pg from "pg";
import type { Dump, Dumper } from "../../../../pod/backup/dumps/dumper";
import { messageOf } from "../../../../pod/log";
import { PATHS } from "../../../../pod/paths";
import { readText, readTextIfAny, writeShared } from "../../../../pod/shared-files";
import { waitFor } from "../../../../pod/wait";
import { SQL_PORT } from "../../../cockroachdb/pod/plans";
import { quoteName } from "../../../cockroachdb/pod/sql";
import { KWBASE } from "../plans";
import { type Contents, readContents } from "./contents";
import { functionsIn } from "./functions";
import { countRows, loadRows, saveRows } from "./rows";
import { inSession, type Session } from "../session";

type Stored = Contents & { readonly counts: readonly number[] };

const contentsIn = (folder: string): string => `${folder}/contents.json`;
const rowsIn = (folder: string, table: number): string => `${folder}/${table}.jsonl`;

/** How long the private server may take to start, in seconds. */
const START_SECONDS = 300;

/** Only the container of the tools has the members' certificates. */
async function clusterOf({ runner, cluster }: Dump): Promise<pg.ClientConfig> {
    const read = (file: string) => runner.run(["cat", `${PATHS.certificates}/client.root.${file}`]);
    const ssl = { ca: await cluster.authority(), cert: await read("crt"), key: await read("key") };
    return { host: cluster.writeHost, port: SQL_PORT, ssl };
}

async function save(session: Session, { folder, cluster }: Dump): Promise<void> {
    await session.rows("SET extra_float_digits = 3; SET TIME ZONE 'UTC'");
    // Reads of the past conflict with no write. Time series have no past: they are read as they are.
    const [now] = await session.rows<"time">("SELECT cluster_logical_timestamp() AS time");
    await session.rows(`BEGIN AS OF SYSTEM TIME ${now!.time}`);
    const contents = await readContents(session, cluster.database);
    const counts: number[] = [];
    for (const [at, table] of contents.tables.entries())
        counts.push(await saveRows(session, table, rowsIn(folder, at)));
    writeShared(contentsIn(folder), JSON.stringify({ ...contents, counts } satisfies Stored));
}

/** Resolves to the number of tables and of rows, in words. */
async function load(session: Session, { folder, clock }: Dump): Promise<string> {
    const { databases, functions, before, tables, after, counts } = JSON.parse(
        readText(contentsIn(folder)),
    ) as Stored;
    const failing = (what: string) => (error: unknown) => {
        throw new Error(`${what} cannot be loaded: ${messageOf(error)}`);
    };
    const run = async (statements: readonly string[]) => {
        for (const each of statements) await session.rows(each).catch(failing(each.slice(0, 300)));
    };
    await run(databases.map((name) => `DROP DATABASE IF EXISTS ${quoteName(name)} CASCADE`));
    // An interrupted load may have created some. The nodes would repeat a DROP FUNCTION later, and so remove the new one.
    const existing = await functionsIn(session);
    await run(
        Object.entries(functions).flatMap(([name, text]) =>
            Object.hasOwn(existing, name) ? [] : text,
        ),
    );
    await run(before);
    let rows = 0;
    for (const [at, table] of tables.entries()) {
        const expiring = await loadRows(session, table, rowsIn(folder, at), clock.date()).catch(
            failing(table.name),
        );
        if (table.condition) continue;
        const count = await countRows(session, table);
        if (count > counts[at]! || count < counts[at]! - expiring)
            throw new Error(`${table.name} has ${count} rows, and the dump has ${counts[at]!}`);
        rows += count;
    }
    await run(after);
    return `${rows} rows in ${tables.filter(({ condition }) => !condition).length} tables`;
}

/** Starts a server that only this pod can reach, beside the dump. */
async function withPrivateServer<T>(dump: Dump, work: (session: Session) => Promise<T>) {
    const { runner, folder, clock } = dump;
    const address = runner.file("private-server", "");
    const server = runner.start([
        ...["env", `--chdir=${folder}`, ...KWBASE, "start-single-node", "--insecure"],
        ...["listen", "http", "brpc"].map((kind) => `--${kind}-addr=127.0.0.1:0`),
        ...[`--store=${folder}-store`, `--listening-url-file=${address}`],
        ...["--cache=64MiB", "--max-sql-memory=512MiB", "--buffer-pool-size=1024"],
    ]);
    try {
        const url = await waitFor({ seconds: START_SECONDS, every: 0.2, clock }, () => {
            if (server.hasEnded()) throw server.failure();
            return URL.parse(readTextIfAny(address)) ?? undefined;
        });
        if (!url) throw new Error(`the private server has not started in ${START_SECONDS} s`);
        return await inSession({ host: "127.0.0.1", port: Number(url.port) }, work);
    } finally {
        await server.stop("KILL");
    }
}

export const dumper: Dumper = {
    make: async (dump) => inSession(await clusterOf(dump), (session) => save(session, dump)),
    check: (dump) =>
        withPrivateServer(dump, async (session) => {
            await session.rows(`CREATE USER ${quoteName(dump.cluster.database)}`);
            return `restored on a private server, with ${await load(session, dump)}`;
        }),
    load: async (dump) => {
        await inSession(await clusterOf(dump), (session) => load(session, dump));
    },
};
