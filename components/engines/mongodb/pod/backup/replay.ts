// Replays the oplog by MongoDB's own recovery: the entries are appended to the copy's oplog, and the server applies them as after a crash.
// `mongorestore --oplogReplay` is not exact. It builds indexes only at its end, and enforces the limits of capped collections.

import { rmSync } from "node:fs";
import type { BackupContext, Position, Replay } from "../../../../pod/backup/database";
import { MIB } from "../../../../specification/quantity";
import { arrayOf, documentOf, documentsIn, encoded, type Value } from "./bson";
import { bytesIn, Entry, includes, lastEntry, positionOf } from "./oplog";
import { PrivateServer } from "./private-server";

/** The size of one command that appends entries. A command may have 16 MB. */
const BATCH_BYTES = 4 * MIB;

/**
 * The configuration that a copy has. It does not list the server, which so recovers as a member does, and then talks to nobody. The recovery
 * of a standalone server is another one: it gives indexes their collection's collation [measured: 8.0.23].
 */
export const ALONE = {
    ...{ _id: "copy", version: 1, protocolVersion: 1 },
    members: [{ _id: 0, host: "localhost:1" }],
};

/** Without the second option, the server would keep only what a majority has. */
const RECOVERY = [`--replSet=${ALONE._id}`, "--setParameter=takeUnstableCheckpointOnShutdown=true"];

/** Applies what the copy's own oplog has after its checkpoint, and then the log. Resolves to a standalone server on the result. */
export async function replayed(context: BackupContext, data: string, log?: Replay) {
    const end = log && (await PrivateServer.during(context, data, {}, (to) => append(to, log)));
    await PrivateServer.during(context, data, { options: RECOVERY }, () => Promise.resolve());
    const server = await PrivateServer.start(context, data);
    const reached = positionOf((await lastEntry(server.client)).ts);
    if (reached === (end ?? reached)) return server;
    throw new Error(`the replay has ended at ${reached} of the oplog, and not at ${end!}`);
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
async function endOf(log: Replay, until: number): Promise<Position> {
    let last = log.from;
    for await (const entry of entriesOf(log)) if (entry.time <= until) last = entry.position;
    return last;
}

/** Resolves to the position of the last entry. */
async function append(server: PrivateServer, log: Replay): Promise<Position> {
    const { ts } = await lastEntry(server.client);
    if (positionOf(ts) !== log.from)
        throw new Error("the base backup ends at another position than its manifest says");
    const end = log.until === undefined ? undefined : await endOf(log, log.until);
    let last = log.from;
    const start = [
        ["op", encoded("i")],
        ["ns", encoded("local.oplog.rs")],
    ] as const;
    const id = encoded(0);
    let [batch, bytes] = [[] as Value[], 0];
    // The command insert refuses the entries of the largest and of the deepest documents. applyOps needs an _id, which recovery ignores.
    const flush = async () => {
        if (batch.length > 0) await server.run("admin", { applyOps: arrayOf(batch) });
        [batch, bytes] = [[], 0];
    };
    for await (const { position, fields } of entriesOf(log)) {
        if (end !== undefined && !includes(end, position)) break;
        last = position;
        const operation = documentOf([...start, ["o", documentOf([["_id", id], ...fields])]]);
        if (bytes + operation.bytes.length > BATCH_BYTES) await flush();
        batch.push(operation);
        bytes += operation.bytes.length;
    }
    await flush();
    // Recovery needs their room.
    for (const file of log.files) rmSync(`${log.folder}/${file}`);
    return last;
}
