// Copies a member's data. MongoDB's free edition has no physical backup of a running server. So mongodump reads the data, and a private
// server loads it at once. Thus a dump that does not load fails the backup, and never a restore.

import { existsSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { createGunzip, gunzipSync, gzipSync } from "node:zlib";
import type { MongoClient } from "mongodb";
import type { Cluster } from "../../../../pod/backup/cluster";
import type { BackupContext, Position } from "../../../../pod/backup/database";
import { log, messageOf } from "../../../../pod/log";
import { readBytes, writeShared } from "../../../../pod/shared-files";
import { documentsIn } from "./bson";
import { connected, markOf, uriOf } from "./members";
import { bytesIn, Entry, oplogOf, timestampOf } from "./oplog";
import { PrivateServer } from "./private-server";
import { awaitMajority } from "./receive";

/** How long a copy waits until a majority has its last write, in seconds. */
const MAJORITY_SECONDS = 60;

export async function copy(
    context: BackupContext,
    cluster: Cluster,
    host: string,
    data: string,
): Promise<Position> {
    const { runner, folder } = context;
    const dump = `${folder}/dump`;
    const authority = runner.file("ca.crt", await cluster.authority());
    const uri = `${await uriOf(cluster, host)}&tlsCAFile=${authority}`;
    const config = runner.file("mongodump.yaml", `uri: ${JSON.stringify(uri)}\n`);
    const start = await connected(cluster, host, markOf);
    // With the oplog of its own duration, a dump has the state of one instant: its end.
    await runner
        .run(["mongodump", `--config=${config}`, "--gzip", "--oplog", `--out=${dump}`])
        .catch(withoutLogin);
    await connected(cluster, host, (client) => refuseUnbuiltIndexes(client, dump, start.position));
    const end = await endOf(dump);
    await connected(cluster, cluster.writeHost, (client) => refuseRollback(client, end));
    log("load the dump into a private server");
    await load(context, dump, data);
    return end.position;
}

/** Makes a data directory of a dump, and deletes the dump. */
export async function load(context: BackupContext, dump: string, data: string): Promise<void> {
    rmSync(`${dump}/config`, { recursive: true, force: true });
    keepTemporaryCollections(dump);
    mkdirSync(data);
    const server = await PrivateServer.start(context, data);
    // A collection may have documents that are older than its validator.
    await context.runner.run([
        ...["mongorestore", `--uri=${server.uri}`, `--dir=${dump}`, "--gzip", "--oplogReplay"],
        ...["--stopOnError", "--bypassDocumentValidation", "--maintainInsertionOrder"],
    ]);
    await server.stop("TERM");
    rmSync(dump, { recursive: true });
}

/** The last entry of a dump's oplog that mongorestore applies. A secondary may have only the first parts of a large transaction. */
export async function endOf(dump: string): Promise<Entry> {
    let last: Entry | undefined;
    for await (const bytes of documentsIn(bytesIn(`${dump}/oplog.bson`).pipe(createGunzip()))) {
        const entry = new Entry(bytes);
        if (!entry.isPartial) last = entry;
    }
    if (!last) throw new Error("the dump has no complete entry of the oplog");
    return last;
}

/** A member may have writes that a failover takes back. The log would not continue such a copy. */
async function refuseRollback(client: MongoClient, { position, term }: Entry): Promise<void> {
    if (!(await awaitMajority(client, position, MAJORITY_SECONDS)))
        throw new Error("no majority of the members has the writes of the dump");
    const same = { ts: timestampOf(position), t: term };
    if (await oplogOf(client).findOne(same, { projection: { ts: 1 }, readConcern: "majority" }))
        return;
    throw new Error("a failover has taken writes of the dump back");
}

/** An index build as `$currentOp` has it in `command`, and the oplog in `o`. */
interface Build {
    readonly createIndexes?: string;
    readonly abortIndexBuild?: string;
    readonly indexes?: readonly { readonly name: string }[];
}

/** The indexes whose build runs now, or has failed since a position. */
async function unbuiltIndexes(client: MongoClient, start: Position) {
    const running = await client
        .db("admin")
        .aggregate<{ ns: string; command: Build }>([
            { $currentOp: { allUsers: true } },
            { $match: { "command.createIndexes": { $exists: true } } },
        ])
        .toArray();
    const failed = await oplogOf(client)
        .find<{ ns: string; o: Build }>({
            ts: { $gte: timestampOf(start) },
            op: "c",
            "o.abortIndexBuild": { $exists: true },
        })
        .toArray();
    return [...running, ...failed.map(({ ns, o }) => ({ ns, command: o }))].flatMap(
        ({ ns, command: { createIndexes, abortIndexBuild, indexes = [] } }) =>
            indexes.map(({ name }) => ({
                database: ns.split(".")[0]!,
                collection: (createIndexes ?? abortIndexBuild)!,
                name,
            })),
    );
}

/**
 * Fails if the dump has an index that the server has not completed. mongodump takes such an index, and mongorestore ignores that its build
 * has failed. So the copy would have an index that the original lacks, or would not load [measured: MongoDB 8.0.23, tools 100.13.0].
 */
export async function refuseUnbuiltIndexes(
    client: MongoClient,
    dump: string,
    start: Position,
): Promise<void> {
    const unbuilt = await unbuiltIndexes(client, start);
    const found = unbuilt.find(({ database, collection, name }) =>
        indexesIn(`${dump}/${database}`, collection).includes(name),
    );
    if (found) {
        throw new Error(
            `the index ${found.name} of ${found.database}.${found.collection} is being built, or its build has failed, so a copy might not be exact. ` +
                "Try again when the build has ended",
        );
    }
}

interface Metadata {
    readonly collectionName?: string;
    readonly options?: { readonly temp?: boolean };
    readonly indexes?: readonly { readonly name: string }[] | null;
}

/** The files that describe the collections in the dump of a database. A file's name does not tell its collection if that has a long name. */
const metadataIn = (folder: string) =>
    (existsSync(folder) ? readdirSync(folder) : [])
        .filter((file) => file.endsWith(".metadata.json.gz"))
        .map((file) => {
            const path = `${folder}/${file}`;
            const text = gunzipSync(readBytes(path)).toString();
            return { ...(JSON.parse(text) as Metadata), path, text };
        });

/** The names of a collection's indexes in the dump of a database. */
const indexesIn = (folder: string, collection: string): string[] =>
    metadataIn(folder)
        .filter(
            ({ collectionName }) => collectionName === collection.replace(/^system\.buckets\./, ""),
        )
        .flatMap(({ indexes }) => (indexes ?? []).map(({ name }) => name));

/**
 * `$out` writes into a temporary collection, which the log renames later. mongorestore cannot create one, and a server would drop it at its
 * next start. The text is edited, because an object would change the order of an index's keys.
 */
function keepTemporaryCollections(dump: string): void {
    const databases = readdirSync(dump, { withFileTypes: true }).filter((each) =>
        each.isDirectory(),
    );
    for (const { path, text, options } of databases.flatMap(({ name }) =>
        metadataIn(`${dump}/${name}`),
    )) {
        if (options?.temp !== true) continue;
        writeShared(
            path,
            gzipSync(text.replace(/("options":\{.*?)(,"temp":true|"temp":true,?)/, "$1")),
        );
    }
}

/** The tools' errors quote the address. */
function withoutLogin(error: unknown): never {
    throw new Error(messageOf(error).replaceAll(/(?<=mongodb:\/\/)[^@\s]*@/g, ""));
}
