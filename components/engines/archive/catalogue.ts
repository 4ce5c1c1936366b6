// The catalogue of an archive: its bases and the pieces of its log, the times that they reach, and what has expired. Pure.
//
//   base/ID/data.tar.gz                    a copy of the data that opens without the log
//   base/ID/manifest.json                  written last: a base exists if and only if its manifest does
//   files/ID/...                           the part of a dump that the database has stored by itself
//   log/CHAIN/NUMBER-UNTIL-RANDOM.gz       a piece of the log
//
// An engine without a log has dumps in place of bases (dumps/main.ts).
//
// A chain is a part of the log without a gap: each piece begins where a piece with the previous number ends. Every object is written once.
// After a lost answer of the store, two pieces may have one number. That does no harm, because replaying a part of the log twice has no
// effect.

import type { DataKind } from "./task";
import { DAY, formatTime, parseTime, secondAfter, secondBefore, type Time } from "./time";

export interface Piece {
    /** The object's path below the archive. */
    readonly path: string;
    /** The time at which the chain began. */
    readonly chain: Time;
    readonly number: number;
    /** With this piece, the chain has every write that was acknowledged until this time. */
    readonly until: Time;
    readonly bytes: number;
}

export interface Manifest extends DataKind {
    /** No commit in the base is later than this time. */
    readonly time: Time;
    /** The bytes in the store, and the SHA-256 of `data.tar.gz`. */
    readonly bytes: number;
    readonly sha256: string;
    /** The bytes of the unpacked data. */
    readonly size: number;
    /** The first piece that continues the base. Left out if the log was not being archived. */
    readonly log?: { readonly chain: Time; readonly first: number };
}

export interface Base extends Manifest {
    readonly id: string;
}

/** Both lists are sorted, the oldest first. */
export interface Catalogue {
    readonly bases: readonly Base[];
    readonly pieces: readonly Piece[];
}

export const piecePath = (
    { chain, number, until }: Pick<Piece, "chain" | "number" | "until">,
    random: string,
): string => `log/${chain}/${`${number}`.padStart(9, "0")}-${until}-${random}.gz`;

/** The pieces among these objects, sorted. */
export function piecesIn(objects: readonly Pick<Piece, "path" | "bytes">[]): Piece[] {
    return objects
        .flatMap((object) => {
            const found = /^log\/(\d+)\/(\d+)-(\d+)-\w+\.gz$/.exec(object.path);
            const [chain, number, until] = found?.slice(1).map(Number) ?? [];
            return found ? [{ ...object, chain: chain!, number: number!, until: until! }] : [];
        })
        .sort((a, b) => a.chain - b.chain || a.number - b.number || a.until - b.until);
}

/** The pieces that continue a base, up to the first missing number. */
function continuing({ log, time }: Base, pieces: readonly Piece[]): Piece[] {
    const found: Piece[] = [];
    for (const piece of pieces) {
        if (piece.chain !== log?.chain || piece.number < log.first) continue;
        if (piece.number > (found.at(-1)?.number ?? log.first - 1) + 1) break;
        found.push(piece);
    }
    return found.some(({ until }) => until >= time) ? found : [];
}

/** A span of time to which a database can be restored, with both ends. */
export interface Range {
    readonly from: Time;
    readonly to: Time;
}

const reachOf = (base: Base, pieces: readonly Piece[]): Range => ({
    from: base.time,
    to: continuing(base, pieces).reduce((to, { until }) => Math.max(to, until), base.time),
});

/** The reachable times, the oldest first. Between two ranges is a gap. */
export function rangesOf({ bases, pieces }: Catalogue): Range[] {
    const ranges: Range[] = [];
    for (const { from, to } of bases.map((base) => reachOf(base, pieces))) {
        const last = ranges.at(-1);
        if (last && from <= last.to) ranges.splice(-1, 1, { ...last, to: Math.max(last.to, to) });
        else ranges.push({ from, to });
    }
    return ranges;
}

export const formatRange = ({ from, to }: Range): string =>
    secondAfter(from) < secondBefore(to)
        ? `${secondAfter(from)} to ${secondBefore(to)}`
        : formatTime(to);

/** Whether the newest piece continues a base. If it does not, the log is of no use until there is a new base. */
export function isAnchored({ bases, pieces }: Catalogue): boolean {
    const head = pieces.at(-1);
    return head !== undefined && bases.some((base) => continuing(base, pieces).at(-1) === head);
}

/** What a restore reads. */
export interface Way {
    readonly base: Base;
    readonly pieces: readonly Piece[];
    /** The time that is reached. */
    readonly time: Time;
}

/** The shortest way to a time, or to the newest reachable one; `undefined` if there is none. */
export function wayTo(catalogue: Catalogue, wanted?: Time): Way | undefined {
    const time = wanted ?? rangesOf(catalogue).at(-1)?.to ?? -Infinity;
    const base = catalogue.bases.findLast((each) => {
        const { from, to } = reachOf(each, catalogue.pieces);
        return from <= time && time <= to;
    });
    if (!base) return undefined;
    const pieces = continuing(base, catalogue.pieces);
    // One piece more, for commits that began before the time and were acknowledged after it.
    const last = (pieces.find(({ until }) => until >= time)?.number ?? Infinity) + 1;
    const needed = pieces.filter(({ number }) => wanted === undefined || number <= last);
    return { base, pieces: needed, time };
}

/** The reachable time at this share (0 to 1) of all reachable time. */
export function timeAt(ranges: readonly Range[], share: number): Time | undefined {
    let left = share * ranges.reduce((sum, { from, to }) => sum + to - from, 0);
    for (const { from, to } of ranges) {
        if (left <= to - from) return from + Math.floor(left);
        left -= to - from;
    }
    return ranges.at(-1)?.to;
}

/** The number of bases that stay, whatever their age. */
const LEAST_BASES = 2;

/** What is not needed to reach every time of the last `keepDays`. */
export function expired({ bases, pieces }: Catalogue, keepDays: number, at: Time): Catalogue {
    // A base that no log continues reaches one instant only, so it replaces no other.
    const continued = bases.filter(({ log }) => log);
    const needed = continued.findLastIndex(({ time }) => time <= at - keepDays * DAY);
    const oldest = continued[Math.min(needed, continued.length - LEAST_BASES)];
    const count = oldest ? bases.indexOf(oldest) : 0;
    const kept = bases.slice(count).flatMap(({ log }) => log ?? []);
    const newest = pieces.at(-1)?.chain;
    const isNeeded = ({ chain, number }: Piece) => {
        const own = kept.filter((log) => log.chain === chain);
        // The receiver continues from the last piece. A base of the newest chain may be on its way.
        return own.length > 0 ? own.some(({ first }) => number >= first - 1) : chain === newest;
    };
    return { bases: bases.slice(0, count), pieces: pieces.filter((piece) => !isNeeded(piece)) };
}

/** The dumps that are not needed to have the data of every day of the last `keepDays`. */
export function expiredDumps({ bases }: Catalogue, keepDays: number, at: Time): Catalogue {
    const needed = bases.findLastIndex(({ time }) => time <= at - keepDays * DAY);
    const count = Math.max(0, Math.min(needed, bases.length - LEAST_BASES));
    return { bases: bases.slice(0, count), pieces: [] };
}

/** The age at which data without a manifest is deleted, counted from the start of its day. A job that takes a base ends after a day. */
const ABANDONED = 3 * DAY;

/** The objects that belong to the bases that are `gone`, or to a base that was never finished. */
export function leftovers<Stored extends { readonly path: string }>(
    objects: readonly Stored[],
    bases: readonly Base[],
    gone: readonly Base[],
    at: Time,
): Stored[] {
    const [known, ended] = [bases, gone].map((list) => new Set(list.map(({ id }) => id)));
    return objects.filter(({ path }) => {
        const [, id, day] = /^(?:base|files)\/((\d{4}-\d\d-\d\d)T\d{6}Z)\//.exec(path) ?? [];
        if (id === undefined) return false;
        return known!.has(id) ? ended!.has(id) : at - parseTime(day!) > ABANDONED;
    });
}

export const bytesOf = (objects: readonly { readonly bytes: number }[]): number =>
    objects.reduce((sum, { bytes }) => sum + bytes, 0);

export function formatBytes(bytes: number): string {
    const power = Math.min(4, Math.max(1, Math.floor(Math.log2(Math.max(1, bytes)) / 10)));
    return `${(bytes / 1024 ** power).toFixed(1)} ${" KMGT"[power]!}iB`;
}
