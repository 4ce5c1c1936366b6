// Finds where a recovery must stop to reach a time. PostgreSQL's own recovery_target_time stops before the first later commit. By then it has
// replayed the records of that transaction, and those of DROP DATABASE and DROP TABLESPACE take effect without a commit.
//
// The format is in PostgreSQL's access/xlogrecord.h, xlog_internal.h and xact.h. pg_waldump reads only one timeline, and prints every commit.

import { SECOND, type Time } from "../../../../pod/backup/time";
import { recordOffset, SEGMENT, segmentOf } from "./wal";

const PAGE = 8192;
/** Flags of a page: it continues a record, or it replaces the rest of a record that a crash has lost. */
const PAGE_FLAGS = { continues: 1, overwrites: 8 };
const HEADER = 24;
/** The bytes of a record that are read. They reach the time of each kind. */
const HEAD = 64;
const MANAGERS = { xlog: 0, transaction: 1 };
const SWITCH = 0x40;
/** COMMIT, PREPARE, ABORT, COMMIT PREPARED and ROLLBACK PREPARED -> the offset of the time in the record's data. */
const TIME_AT: Readonly<Record<number, number>> = { 0x00: 0, 0x10: 16, 0x20: 0, 0x30: 0, 0x40: 0 };
/** The id of a part of the header -> its length: a subtransaction's parent, a replication origin, and the length of long or short data. */
const PARTS: Readonly<Record<number, number>> = { 252: 5, 253: 3, 254: 5, 255: 2 };
const EPOCH = 946_684_800 * SECOND;

/** The bytes `from` to `to` of the WAL. A record ends at `from`. */
export interface Wal {
    readonly from: number;
    readonly to: number;
    readonly read: (segment: number) => Buffer;
}

export interface Stop {
    /** No record is replayed that begins here or later. */
    readonly byte: number;
    /** The transactions that end after it. */
    readonly later: ReadonlySet<number>;
}

/** The place after the last transaction that has ended by a time; `undefined` if the WAL is not readable. */
export function stopFor(wal: Wal, until: Time): Stop | undefined {
    let byte = wal.from;
    const later = new Set<number>();
    for (const record of recordsOf(wal)) {
        if (!record) return later.size > 0 ? { byte, later } : undefined;
        const time = timeOf(record.head);
        if (time === undefined) continue;
        if (time > until || later.size > 0) later.add(record.head.readUInt32LE(4));
        else byte = record.start + 1;
    }
    return { byte, later };
}

/** The time at which a record has ended or prepared its transaction. */
function timeOf(head: Buffer): Time | undefined {
    const offset = TIME_AT[head[16]! & 0x70];
    if (head[17] !== MANAGERS.transaction || offset === undefined) return undefined;
    let at = HEADER;
    while (head[at] === 252 || head[at] === 253) at += PARTS[head[at]!]!;
    return Number(head.readBigInt64LE(at + (PARTS[head[at]!] ?? 0) + offset)) + EPOCH;
}

interface WalRecord {
    readonly start: number;
    readonly head: Buffer;
}

/** Yields the complete records, and `undefined` at damage. `head` is valid until the next record. The server compares the checksums. */
function* recordsOf({
    from,
    to,
    read,
}: Wal): Generator<WalRecord | undefined, undefined, undefined> {
    let file: { segment: number; bytes: Buffer } | undefined;
    const fileAt = (byte: number) => {
        const segment = segmentOf(byte);
        if (file?.segment !== segment) file = { segment, bytes: read(segment) };
        return file.bytes;
    };
    const afterPageHeader = (byte: number) => segmentOf(byte) * SEGMENT + recordOffset(byte);
    const head = Buffer.alloc(HEAD);
    let previous: number | undefined;
    records: for (let at = from; ;) {
        const start = (at = afterPageHeader(Math.ceil(at / 8) * 8));
        if (start + HEADER > to) return;
        const length = fileAt(at).readUInt32LE(at % SEGMENT);
        if (length < HEADER) return yield undefined;
        for (let done = 0; done < length;) {
            if (at % PAGE === 0) {
                if (at >= to) return;
                const flags = fileAt(at).readUInt16LE((at % SEGMENT) + 2);
                if (flags & PAGE_FLAGS.overwrites) continue records;
                if (!(flags & PAGE_FLAGS.continues)) return yield undefined;
                at = afterPageHeader(at);
            }
            const part = Math.min(length - done, PAGE - (at % PAGE));
            if (done < HEAD) fileAt(at).copy(head, done, at % SEGMENT, (at % SEGMENT) + part);
            [done, at] = [done + part, at + part];
        }
        if (at > to) return;
        if (previous !== undefined && Number(head.readBigUInt64LE(8)) !== previous)
            return yield undefined;
        yield { start, head };
        previous = start;
        if (head[17] === MANAGERS.xlog && (head[16]! & 0xf0) === SWITCH)
            at = Math.ceil(at / SEGMENT) * SEGMENT;
    }
}
