// Positions in PostgreSQL's write-ahead log (WAL), and the files that hold the bytes between two of them. Pure.

import type { Position } from "../../../../pod/backup/database";

/** The size of a WAL file: initdb's default. */
export const SEGMENT = 16 * 1024 * 1024;

/** A timeline, and the byte of the WAL at which it branched off the previous one. Each promotion begins a timeline. */
export type Timeline = readonly [number: number, begin: number];

/** A byte of the WAL, with the timelines that lead to it. */
export interface Point {
    /** The system identifier. A major upgrade changes it, and the timelines begin again. An archive of format 1 lacks it. */
    readonly system?: string | undefined;
    readonly history: readonly Timeline[];
    readonly byte: number;
}

export const parseLsn = (text: string): number =>
    text.split("/").reduce((byte, half) => byte * 2 ** 32 + parseInt(half, 16), 0);
const hex = (number: number): string => number.toString(16).toUpperCase();
export const formatLsn = (byte: number): string =>
    `${hex(Math.floor(byte / 2 ** 32))}/${hex(byte % 2 ** 32)}`;

/** Reads the history file of a timeline. Each line has an earlier timeline, and where that ended. */
export function parseHistory(timeline: number, file: string): Timeline[] {
    const ends = [...file.matchAll(/^\s*(\d+)\s+([0-9A-F]+\/[0-9A-F]+)/gm)];
    const numbers = [...ends.map(([, number]) => Number(number)), timeline];
    return numbers.map((number, at) => [number, at === 0 ? 0 : parseLsn(ends[at - 1]![2]!)]);
}

/** Timelines that have no byte before the point are left out, so that each point has one text. */
export const positionOf = ({ system, history, byte }: Point): Position =>
    JSON.stringify({ system, history: history.filter(([, begin]) => begin < byte), byte });
export const pointOf = (position: Position): Point => JSON.parse(position) as Point;

export function includes(all: Point, part: Point): boolean {
    if (all.system && part.system && all.system !== part.system) return false;
    const [number, begin] = part.history.at(-1)!;
    const at = all.history.findIndex((timeline) => timeline[0] === number && timeline[1] === begin);
    return at !== -1 && part.byte <= Math.min(all.byte, all.history[at + 1]?.[1] ?? Infinity);
}

export const segmentOf = (byte: number): number => Math.floor(byte / SEGMENT);

/** Where in its file the record begins that follows a byte. A page has 8 KiB and a header of 24 bytes; a file's first page has one of 40. */
export function recordOffset(byte: number): number {
    const offset = byte % SEGMENT;
    return offset === 0 ? 40 : offset % 8192 === 0 ? offset + 24 : offset;
}

/** The timeline whose file has a segment. The first file of a timeline also has the previous timeline's bytes of that segment. */
export const timelineOf = (history: readonly Timeline[], segment: number): number =>
    history.findLast(([, begin]) => segmentOf(begin) <= segment)![0];

const eight = (number: number): string => hex(number).padStart(8, "0");
export const segmentName = (timeline: number, segment: number): string =>
    eight(timeline) + eight(Math.floor(segment / 256)) + eight(segment % 256);
export const historyName = (timeline: number): string => `${eight(timeline)}.history`;
export const isSegmentName = (name: string): boolean => /^[0-9A-F]{24}$/.test(name);

/** The bytes of WAL files that lead from one point to a later one. */
export function spansBetween(from: Point, to: Point) {
    const spans: { name: string; start: number; length: number }[] = [];
    for (let segment = segmentOf(from.byte); segment * SEGMENT < to.byte; segment++) {
        const timeline = timelineOf(to.history, segment);
        const isBegun = timeline === from.history.at(-1)![0];
        const start = isBegun ? Math.max(0, from.byte - segment * SEGMENT) : 0;
        const length = Math.min(SEGMENT, to.byte - segment * SEGMENT) - start;
        if (length > 0) spans.push({ name: segmentName(timeline, segment), start, length });
    }
    return spans;
}

/**
 * The end of what pg_receivewal has certainly written into the files that {@link spansBetween} names. On a new timeline it writes the first
 * segment again, from its start, into another file.
 */
export const writtenUpTo = (history: readonly Timeline[], reported: number): number =>
    reported > history.at(-1)![1] ? reported : segmentOf(reported) * SEGMENT;
