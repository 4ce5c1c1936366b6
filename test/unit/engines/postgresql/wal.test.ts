// Positions in PostgreSQL's WAL across failovers, and the files that the archive takes from pg_receivewal.
import { expect, test } from "vitest";
import * as wal from "../../../../components/engines/postgresql/pod/backup/wal.js";

const { SEGMENT } = wal;
/** Timeline 2 began 100 bytes into the sixth file. */
const FORK = 5 * SEGMENT + 100;
const history = wal.parseHistory(2, "1\t0/5000064\tno recovery target specified\n");
const at = (byte: number, timelines: readonly wal.Timeline[] = history) =>
    wal.pointOf(wal.positionOf({ history: timelines, byte }));
const old = (byte: number) => at(byte, [[1, 0]]);

test("a history file says where each timeline begins", () => {
    expect(history).toEqual([
        [1, 0],
        [2, FORK],
    ]);
    expect(wal.formatLsn(wal.parseLsn("1A/B0000028"))).toBe("1A/B0000028");
    expect(wal.segmentName(2, 257)).toBe("000000020000000100000001");
});

test("the new primary has the old timeline up to the failover, and nothing after it", () => {
    const primary = at(9 * SEGMENT);
    expect([FORK, FORK + 1].map((byte) => wal.includes(primary, old(byte)))).toEqual([true, false]);
    expect(wal.includes(old(20 * SEGMENT), primary)).toBe(false);
    expect(wal.includes(at(FORK + 8), at(FORK + 9))).toBe(false);
});

test("a piece has only the new bytes of a file", () => {
    expect(wal.spansBetween(old(SEGMENT + 10), old(2 * SEGMENT + 20))).toEqual([
        { name: "000000010000000000000001", start: 10, length: SEGMENT - 10 },
        { name: "000000010000000000000002", start: 0, length: 20 },
    ]);
});

test("after a failover it has the new timeline's first file from its start, and then again only new bytes", () => {
    const name = "000000020000000000000005";
    expect(wal.spansBetween(old(FORK - 50), at(FORK + 50))).toEqual([
        { name, start: 0, length: 150 },
    ]);
    expect(wal.spansBetween(at(FORK + 50), at(FORK + 60))).toEqual([
        { name, start: 150, length: 10 },
    ]);
});

test("that first file counts only when pg_receivewal has passed the failover in it", () => {
    expect([FORK, FORK + 1].map((byte) => wal.writtenUpTo(history, byte))).toEqual([
        5 * SEGMENT,
        FORK + 1,
    ]);
});
