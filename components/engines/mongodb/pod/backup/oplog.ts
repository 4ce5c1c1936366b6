// The entries of the oplog, and positions in it.
//
// A position is the timestamp of an entry, as `SECOND.NUMBER`. The archive has only entries that a majority has. No rollback takes those
// back, so they are in one order, and positions need no term.

import { createReadStream } from "node:fs";
import { type MongoClient, Timestamp } from "mongodb";
import type { Position } from "../../../../pod/backup/database";
import { openShared } from "../../../../pod/shared-files";
import { isBefore, type Optime } from "../answers";
import { decoded, fieldsOf, type Value } from "./bson";

export const positionOf = ({ t, i }: Optime["ts"]): Position => `${t}.${i}`;

function optimeOf(position: Position): Optime {
    const [t = 0, i = 0] = position.split(".").map(Number);
    return { ts: { t, i } };
}

export const timestampOf = (position: Position): Timestamp => new Timestamp(optimeOf(position).ts);

export const includes = (all: Position, part: Position): boolean =>
    !isBefore(optimeOf(all), optimeOf(part));

export const oplogOf = (client: MongoClient) => client.db("local").collection("oplog.rs");

export const bytesIn = (path: string) => createReadStream(path, { fd: openShared(path) });

/** An entry of the oplog, or an operation inside of one (src/mongo/db/repl/oplog_entry.idl). */
export class Entry {
    public readonly fields: ReadonlyMap<string, Value>;

    public constructor(bytes: Buffer) {
        this.fields = fieldsOf(bytes);
    }

    public get position(): Position {
        const { bytes } = this.fields.get("ts")!;
        return positionOf({ t: bytes.readUInt32LE(4), i: bytes.readUInt32LE(0) });
    }

    public get term(): number {
        return Number(decoded(this.fields.get("t")));
    }

    /** The primary's clock at the write, in microseconds. */
    public get time(): number {
        return Number(this.fields.get("wall")!.bytes.readBigInt64LE()) * 1000;
    }

    /** `i`, `u` and `d` change a document. `c` is a command, and `n` changes nothing. */
    public get kind(): string {
        return decoded(this.fields.get("op")) as string;
    }

    public get namespace(): string {
        return decoded(this.fields.get("ns")) as string;
    }

    /** The fields of a command, its name first. Empty for other entries. */
    public get command(): ReadonlyMap<string, Value> {
        return this.kind === "c" ? fieldsOf(this.fields.get("o")!.bytes) : new Map<string, Value>();
    }

    /** Whether this is a part of a large transaction, which a later entry commits. */
    public get isPartial(): boolean {
        return this.command.has("partialTxn");
    }
}
