// Reads binary logs and relay logs, as far as is needed to find whole transactions and their commit times. The vendor's image has no
// mysqlbinlog. The format: https://dev.mysql.com/doc/dev/mysql-server/latest/page_protocol_replication_binlog_event.html

import { closeSync, fstatSync, readSync } from "node:fs";
import { openShared } from "../../../../pod/shared-files";
import type { Time } from "../../../../pod/backup/time";

/** The first bytes of every log file. */
export const MAGIC = Buffer.from([0xfe, 0x62, 0x69, 0x6e]);

const HEADER = 19;
export const EVENT = {
    query: 2,
    rotate: 4,
    format: 15,
    gtid: 33,
    previousGtids: 35,
    taggedGtid: 42,
} as const;

/** The bytes that are read at once, and the most that {@link Event.bytes} has of an event without a statement. */
const BLOCK = 256 * 1024;
const SMALL = 1024;

export interface Event {
    readonly type: number;
    /** The server that wrote it first. */
    readonly server: number;
    readonly start: number;
    readonly length: number;
    /** The event, or the beginning of a large one. It is valid until the next event is read. */
    readonly bytes: Buffer;
}

/** The complete events of a file from an offset on. A server may be writing the last one. */
export function* eventsOf(path: string, from: number = MAGIC.length): Generator<Event> {
    const file = openShared(path);
    try {
        const { size } = fstatSync(file);
        let block = Buffer.allocUnsafe(BLOCK);
        let [blockStart, blockEnd] = [0, 0];
        const bytesAt = (start: number, count: number): Buffer => {
            if (start + count > blockEnd) {
                if (count > block.length) block = Buffer.allocUnsafe(count);
                [blockStart, blockEnd] = [
                    start,
                    start + readSync(file, block, 0, block.length, start),
                ];
            }
            return block.subarray(start - blockStart, start - blockStart + count);
        };
        for (let start = from; start + HEADER <= size;) {
            const header = bytesAt(start, HEADER);
            const [type, length] = [header[4]!, header.readUInt32LE(9)];
            if (length < HEADER) throw new Error(`${path} has no event at byte ${start}`);
            if (start + length > size) return;
            const bytes = bytesAt(start, type === EVENT.query ? length : Math.min(length, SMALL));
            yield { type, server: bytes.readUInt32LE(5), start, length, bytes };
            start += length;
        }
    } finally {
        closeSync(file);
    }
}

/** What the first event of a transaction says about it. */
export interface Transaction {
    /** The UUID of its GTID, with its tag if it has one. */
    readonly source: string;
    readonly number: number;
    /** When it was committed on the server that accepted it. */
    readonly time: Time;
    /** The bytes of all its events. */
    readonly length: number;
}

/** The transaction that an event begins; `undefined` for other events. */
export const transactionOf = ({ type, bytes }: Event): Transaction | undefined =>
    type === EVENT.gtid
        ? plain(bytes.subarray(HEADER))
        : type === EVENT.taggedGtid
          ? tagged(bytes.subarray(HEADER))
          : undefined;

const uuidOf = (bytes: Buffer): string =>
    bytes.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");

/** Gtid_event in libs/mysql/binlog/event/control_events.h. */
function plain(body: Buffer): Transaction {
    // Seven bytes. The highest bit of the first time says that the original time follows.
    const timeAt = (at: number) => body.readUIntLE(at, 6) + (body[at + 6]! & 0x7f) * 2 ** 48;
    const hasOriginal = body[48]! >= 0x80;
    const at = hasOriginal ? 56 : 49;
    const width = { 252: 2, 253: 3, 254: 6 }[body[at]!];
    return {
        source: uuidOf(body.subarray(1, 17)),
        number: Number(body.readBigUInt64LE(17)),
        time: (hasOriginal && timeAt(49)) || timeAt(42),
        length: width === undefined ? body[at]! : body.readUIntLE(at + 1, width),
    };
}

/** The same event with a tag, in the format of libs/mysql/serialization: numbered fields, made of integers of variable length. */
function tagged(body: Buffer): Transaction {
    let at = 0;
    const next = (): number => {
        let width = 1;
        while (width < 9 && (body[at]! >> (width - 1)) & 1) width++;
        const all = BigInt(
            `0x${Buffer.from(body.subarray(at, at + width))
                .reverse()
                .toString("hex")}`,
        );
        at += width;
        return Number(all >> BigInt(Math.min(width, 8)));
    };
    // The version of the format, the size, and the last field that a reader must know.
    [next(), next(), next()].join();
    const numbers = new Map<number, number>();
    let [uuid, tag] = ["", ""];
    for (let field = -1; field < 8;) {
        field = next();
        if (field === 1) uuid = uuidOf(Buffer.from(Array.from({ length: 16 }, next)));
        else numbers.set(field, next());
        if (field === 3) tag = body.toString("latin1", at, (at += numbers.get(3)!));
    }
    return {
        source: tag === "" ? uuid : `${uuid}:${tag}`,
        // The lowest bit is the sign.
        number: numbers.get(2)! / 2,
        time: numbers.get(7) || numbers.get(6)!,
        length: numbers.get(8)!,
    };
}

const CHECKSUM = 4;

/**
 * The statement of an event, with one character for each byte; `undefined` for other events, such as changes of rows. Query_event in
 * libs/mysql/binlog/event/statement_events.h.
 */
export function statementOf({ type, bytes, length }: Event): string | undefined {
    if (type !== EVENT.query) return undefined;
    const body = bytes.subarray(HEADER, length - CHECKSUM);
    const [variables, database] = [body.readUInt16LE(11), body[8]! + 1];
    return body.toString("latin1", 13 + variables + database);
}

/** The default database of an event that has a statement; "" for none. */
export function databaseOf({ bytes }: Event): string {
    const start = HEADER + 13 + bytes.readUInt16LE(HEADER + 11);
    return bytes.toString("utf8", start, start + bytes[HEADER + 8]!);
}

/** A set of GTIDs that grows by one at a time. */
export class Gtids {
    private readonly runs: [source: string, first: number, last: number][] = [];

    public add({ source, number }: Transaction): void {
        const run = this.runs.at(-1);
        if (run?.[0] === source && run[2] === number - 1) run[2] = number;
        else this.runs.push([source, number, number]);
    }

    public toString(): string {
        return this.runs.map(([source, first, last]) => `${source}:${first}-${last}`).join();
    }
}
