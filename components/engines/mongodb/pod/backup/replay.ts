// Replays the oplog on a private server, by the server's own command applyOps.
//
// `mongorestore --oplogReplay` is not exact on a database that has data. It builds all indexes at its end, and does not send dropIndexes to
// the server. So a dropped index stays, and a renamed collection lacks its new indexes [measured: tools 100.13.0].

import type { Position, Replay } from "../../../../pod/backup/database";
import { formatTime } from "../../../../pod/backup/time";
import { messageOf } from "../../../../pod/log";
import { MIB } from "../../../../specification/quantity";
import { arrayOf, decoded, documentOf, documentsIn, elementsOf, encoded, type Value } from "./bson";
import { bytesIn, Entry, includes } from "./oplog";
import { isInternal, type PrivateServer } from "./private-server";

/** The limits of one applyOps. A command may have 16 MB. */
const BATCH = { operations: 1000, bytes: 8 * MIB };

/** The copy has its own feature compatibility version, and a new replica set makes its own keys for the cluster time. */
const SKIPPED_COLLECTIONS = ["admin.system.version", "admin.system.keys"];
/** An index is built when its build has ended. dbCheck only compares members. */
const SKIPPED_COMMANDS = ["startIndexBuild", "abortIndexBuild", "dbCheck"];
/** A dump lacks these collections while they are empty. */
const IMPLICIT = /^[^.]+\.system\.(views|js|users|roles)$/;

export async function replay(server: PrivateServer, log: Replay): Promise<void> {
    const applier = new Applier(server);
    const end = log.until === undefined ? log.position : await lastUntil(log, log.until);
    let time = 0;
    try {
        for await (const entry of entriesOf(log)) {
            if (!includes(end, entry.position)) break;
            time = entry.time;
            await applier.add(entry);
        }
        await applier.flush();
    } catch (error) {
        const message = `the oplog cannot be replayed, at ${formatTime(time)} or shortly before: ${messageOf(error)}`;
        throw new Error(message, { cause: error });
    }
}

/** The entries after the copy, each once. Pieces may overlap. */
async function* entriesOf({ folder, files, from }: Replay): AsyncGenerator<Entry> {
    let last = from;
    for (const file of files) {
        for await (const bytes of documentsIn(bytesIn(`${folder}/${file}`))) {
            const entry = new Entry(bytes);
            if (includes(last, entry.position)) continue;
            last = entry.position;
            yield entry;
        }
    }
}

/** A write gets its place in the oplog before its time. So an entry of a later time may come before one that was acknowledged in time. */
async function lastUntil(log: Replay, until: number): Promise<Position> {
    let last = log.from;
    for await (const entry of entriesOf(log)) if (entry.time <= until) last = entry.position;
    return last;
}

class Applier {
    private batch: Value[] = [];
    private bytes = 0;
    /** The operations of a transaction that has not ended. Its entries follow one another. */
    private uncommitted: Value[] = [];

    public constructor(private readonly server: PrivateServer) {}

    public async add(entry: Entry): Promise<void> {
        const { kind, namespace, command } = entry;
        const [database] = namespace.split(".") as [string];
        const [name = "", subject] = [...command][0] ?? [];
        if (name === "applyOps") return this.addTransaction(entry, elementsOf(subject!));
        const collection = subject ? `${database}.${String(decoded(subject))}` : namespace;
        const isSkipped =
            SKIPPED_COLLECTIONS.includes(collection) || SKIPPED_COMMANDS.includes(name);
        if (kind === "n" || isInternal(database) || isSkipped) return;
        if (IMPLICIT.test(collection) && ["create", ""].includes(name))
            await this.ensure(collection);
        if (IMPLICIT.test(collection) && name === "create") return;
        if (kind === "c") return this.runCommand(database, entry);
        // The copy's collections have other UUIDs, so operations name them only.
        const operation = documentOf(
            ["op", "ns", "o", "o2"].map((field) => [field, entry.fields.get(field)]),
        );
        const isFull =
            this.batch.length >= BATCH.operations ||
            this.bytes + operation.bytes.length > BATCH.bytes;
        if (isFull) await this.flush();
        this.batch.push(operation);
        this.bytes += operation.bytes.length;
    }

    public async flush(): Promise<void> {
        if (this.batch.length > 0) await this.apply(this.batch);
        [this.batch, this.bytes] = [[], 0];
    }

    /** Several inserts of one command have this form too. */
    private async addTransaction(entry: Entry, operations: readonly Value[]): Promise<void> {
        this.uncommitted = this.uncommitted.concat(operations);
        if (entry.isPartial) return;
        const all = this.uncommitted.splice(0);
        const count = Number(decoded(entry.command.get("count")) ?? operations.length);
        if (count !== all.length || entry.command.has("prepare"))
            throw new Error(`a transaction has ${all.length} of its ${count} operations`);
        for (const { bytes } of all) await this.add(new Entry(bytes));
    }

    private async runCommand(database: string, { command, fields }: Entry): Promise<void> {
        await this.flush();
        const [name, subject] = [...command][0]!;
        switch (name) {
            // applyOps builds no index.
            case "commitIndexBuild":
                return this.createIndexes(database, subject, command.get("indexes")!);
            case "createIndexes": {
                const index = command.get("spec") ?? documentOf([...command].slice(1));
                return this.createIndexes(database, subject, arrayOf([index]));
            }
            // The entry names the target by its UUID, and applyOps would keep a target with another one.
            case "renameCollection":
                return this.server.run("admin", {
                    renameCollection: subject,
                    to: command.get("to")!,
                    dropTarget: encoded(Boolean(decoded(command.get("dropTarget")))),
                });
            default:
                return this.apply([
                    documentOf(["op", "ns", "o"].map((field) => [field, fields.get(field)])),
                ]);
        }
    }

    private createIndexes(database: string, collection: Value, indexes: Value): Promise<void> {
        return this.server.run(database, { createIndexes: collection, indexes });
    }

    private async ensure(namespace: string): Promise<void> {
        const [database, ...rest] = namespace.split(".") as [string, ...string[]];
        const name = rest.join(".");
        const listed = this.server.client
            .db(database)
            .listCollections({ name }, { nameOnly: true });
        if ((await listed.toArray()).length > 0) return;
        const o = { create: name, idIndex: { v: 2, key: { _id: 1 }, name: "_id_" } };
        await this.apply([encoded({ op: "c", ns: `${database}.$cmd`, o })]);
    }

    /** A document may be older than its validator, and an administrator may have bypassed it. */
    private apply(operations: readonly Value[]): Promise<void> {
        return this.server.run("admin", {
            applyOps: arrayOf(operations),
            bypassDocumentValidation: encoded(true),
        });
    }
}
