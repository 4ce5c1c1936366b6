// KaiwuDB's dumps, which a client reads by SQL. The open release has no BACKUP. Its EXPORT writes to a member's own disk, reads each table
// at another instant, and leaves out views, sequences and passwords.
//
// A dump has contents.json (contents.ts, and a summary of the rows of each table), and a file for each table (rows.ts).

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
import { loadRows, readRows, saveRows, type Summary } from "./rows";
import { inSession, isRefusal, type Session } from "../session";

type Stored = Contents & { readonly summaries: readonly Summary[] };

const contentsIn = (folder: string): string => `${folder}/contents.json`;
const storedIn = (folder: string) => JSON.parse(readText(contentsIn(folder))) as Stored;
const rowsIn = (folder: string, table: number): string => `${folder}/${table}.jsonl`;

const EXACT_TEXTS = "SET extra_float_digits = 3; SET TIME ZONE 'UTC'";

/** How long the private server may take to start, in seconds. */
const START_SECONDS = 300;

/** Only the container of the tools has the members' certificates. */
async function clusterOf({ runner, cluster }: Dump): Promise<pg.ClientConfig> {
    const read = (file: string) => runner.run(["cat", `${PATHS.certificates}/client.root.${file}`]);
    const ssl = { ca: await cluster.authority(), cert: await read("crt"), key: await read("key") };
    return { host: cluster.writeHost, port: SQL_PORT, ssl };
}

async function save(session: Session, { folder, cluster }: Dump): Promise<void> {
    await session.rows(EXACT_TEXTS);

    // Reads of the past conflict with no write. Time series have no past: they are read as they are.
    const [now] = await session.rows<"time">("SELECT cluster_logical_timestamp() AS time");
    await session.rows(`BEGIN AS OF SYSTEM TIME ${now!.time}`);
    const contents = await readContents(session, cluster.database);
    const summaries: Summary[] = [];
    for (const [at, table] of contents.tables.entries())
        summaries.push(await saveRows(session, table, rowsIn(folder, at)));
    writeShared(contentsIn(folder), JSON.stringify({ ...contents, summaries } satisfies Stored));
}

/** A statement or a table, as a message names it. */
const briefly = (text: string): string =>
    text
        .replace(/^SET database .*\n/, "")
        .replaceAll(/\s+/g, " ")
        .slice(0, 120);

/**
 * Rejects unless each table has the dump's values. What is derived from them must not keep a user from the data: the original may have a
 * trigger whose table is gone, or a check that depends on the time zone. So it resolves to a sentence for each such difference.
 */
async function load(session: Session, { folder, clock }: Dump) {
    const { databases, functions, before, tables, after, summaries } = storedIn(folder);
    const failureOf = (what: string, error: unknown) =>
        `${briefly(what)} fails: ${messageOf(error)}`;
    const failing = (what: string) => (error: unknown) => {
        throw new Error(failureOf(what, error));
    };
    // An interrupted load may have created some. The nodes would repeat a DROP FUNCTION later, and so remove the new one.
    const existing = await functionsIn(session);
    for (const statement of [
        EXACT_TEXTS,
        "SET experimental_enable_hash_sharded_indexes = true",
        ...databases.map((name) => `DROP DATABASE IF EXISTS ${quoteName(name)} CASCADE`),
        ...Object.entries(functions).flatMap(([name, text]) =>
            Object.hasOwn(existing, name) ? [] : text,
        ),
        ...before,
    ])
        await session.rows(statement).catch(failing(statement));

    const differences: string[] = [];
    let rows = 0;
    for (const [at, table] of tables.entries()) {
        const { name, kind } = table;
        const expiring = await loadRows(session, table, rowsIn(folder, at), clock.date()).catch(
            failing(`the load of ${name}`),
        );
        if (kind === "system" || kind === "devices") continue;
        const [found, dumped] = [await readRows(session, table), summaries[at]!];
        if (found.count > dumped.count || found.count < dumped.count - expiring)
            throw new Error(`${name} has ${found.count} rows, and the dump has ${dumped.count}`);
        if (found.count === dumped.count && found.stored !== dumped.stored)
            throw new Error(`${name} has other values than the dump`);
        if (kind === "relational" && found.all !== dumped.all)
            differences.push(
                `computed columns of ${name} have other values, because the load computes them in UTC`,
            );
        rows += found.count;
    }
    for (const statement of after)
        await session.rows(statement).catch((error: unknown) => {
            if (!isRefusal(error)) failing(statement)(error);
            differences.push(failureOf(statement, error));
        });
    return { rows, differences };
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
            const { rows, differences } = await load(session, dump);
            if (differences.length > 0)
                throw new Error(`a restore would have all rows, but ${differences.join("; ")}`);
            return `restored on a private server, with the values of ${rows} rows`;
        }),
    code: ({ folder }) => [...storedIn(folder).code],
    load: async (dump) =>
        (await inSession(await clusterOf(dump), (session) => load(session, dump))).differences,
};
