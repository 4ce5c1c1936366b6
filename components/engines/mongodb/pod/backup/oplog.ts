// The entries of the oplog, and positions in it.
//
// A position is the timestamp of an entry, as `SECOND.NUMBER`. The archive has only entries that a majority has. No rollback takes those
// back, so they are in one order, and positions need no term.

import { createReadStream } from "node:fs";
import { type MongoClient, Timestamp } from "mongodb";
import type { Position } from "../../../../pod/backup/database";
import { openShared } from "../../../../pod/shared-files";
import { isBefore, type Optime } from "../answers";
import { fieldsOf, type Value } from "./bson";

export const positionOf = ({ t, i }: Optime["ts"]): Position => `${t}.${i}`;

function optimeOf(position: Position): Optime {
    const [t = 0, i = 0] = position.split(".").map(Number);
    return { ts: { t, i } };
}

export const timestampOf = (position: Position): Timestamp => new Timestamp(optimeOf(position).ts);

export const includes = (all: Position, part: Position): boolean =>
    !isBefore(optimeOf(all), optimeOf(part));

export const oplogOf = (client: MongoClient) => client.db("local").collection("oplog.rs");

/** The timestamp and the term of a server's last entry. */
export const lastEntry = async (client: MongoClient) =>
    (await oplogOf(client).findOne<{ ts: Timestamp; t: number }>(
        {},
        { sort: { $natural: -1 }, projection: { ts: 1, t: 1 } },
    ))!;

export const bytesIn = (path: string) => createReadStream(path, { fd: openShared(path) });

/** An entry of the oplog (src/mongo/db/repl/oplog_entry.idl). */
export class Entry {
    public readonly fields: ReadonlyMap<string, Value>;

    public constructor(bytes: Buffer) {
        this.fields = fieldsOf(bytes);
    }

    public get position(): Position {
        const { bytes } = this.fields.get("ts")!;
        return positionOf({ t: bytes.readUInt32LE(4), i: bytes.readUInt32LE(0) });
    }

    /** The primary's clock at the write, in microseconds. */
    public get time(): number {
        return Number(this.fields.get("wall")!.bytes.readBigInt64LE()) * 1000;
    }
}
