// The catalogue of an archive: its base backups and the pieces of its log, and the times that they reach. Pure.
//
//   base/ID/data.tar.gz                       a copy of the data that opens without the log
//   base/ID/manifest.json                     written after the data, with its size and checksum
//   files/ID/...                              the part of a dump that the database has stored by itself
//   log/CHAIN/NUMBER-UNTIL-BYTES-SHA256.gz    a piece of the log
//   index/bases.json, index/log.json          the base backups, and the last piece. Without them, a deleted end would leave no trace
//   index/writer.json, index/next.json        the receiver that may write, and its newest upload (writer.ts). A restore reads neither
//
// An engine without a log has dumps in place of base backups (dumps/main.ts). formats.ts has the earlier layout.
//
// A chain is a part of the log without a gap: each piece begins where a piece with the previous number ends. Only the indexes change
// their content. After a lost answer of the store, two pieces may have one number. That does no harm, because replaying a part of the log
// twice has no effect.

import type { Position } from "./database";
import type { DataKind } from "./task";
import { formatTime, secondAfter, secondBefore, type Time } from "./time";

export const dataOf = (id: string): string => `base/${id}/data.tar.gz`;
export const manifestOf = (id: string): string => `base/${id}/manifest.json`;
export const filesOf = (id: string): string => `files/${id}`;
export const INDEX = { bases: "index/bases.json", log: "index/log.json" } as const;

/** A piece's place in the log. */
export interface Place {
    /** The time at which the chain began. */
    readonly chain: Time;
    readonly number: number;
    /** With this piece, the chain has every write that was acknowledged until this time. */
    readonly until: Time;
}

export interface Piece extends Place {
    /** The object's path below the archive. */
    readonly path: string;
    /** The size and the checksum with which it was written. */
    readonly bytes: number;
    readonly sha256: string;
    /** Then `bytes` is its size in the listing, and `sha256` is empty. */
    readonly isOfFormat1?: true;
}

export interface Manifest extends DataKind {
    /** No index names it, and it has no `namespace`, `position`, `fileBytes` or `modified`. */
    readonly isOfFormat1?: true;
    /** The namespace of the cluster. Staging and production often have one name. */
    readonly namespace?: string;
    /** No commit in the base is later than this time. */
    readonly time: Time;
    /** The base has every write that was acknowledged until this time. */
    readonly since: Time;
    /** Where its data is in the log. Left out for a dump. */
    readonly position?: Position;
    /** The bytes in the store, and the checksum of `data.tar.gz` (checksums.ts). */
    readonly bytes: number;
    readonly sha256: string;
    /** The part of those bytes that the database has stored by itself. */
    readonly fileBytes?: number;
    /** The store's time of `data.tar.gz`. While that stays the same, the audit does not read it. */
    readonly modified?: Time;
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

export const placeName = ({ chain, number }: Omit<Place, "until">): string =>
    `log/${chain}/${`${number}`.padStart(9, "0")}`;

/** The part of a piece's path that its checksum covers. */
export const stemOf = (place: Place): string => `${placeName(place)}-${place.until}`;

export const piecePath = (piece: Omit<Piece, "path">): string =>
    `${stemOf(piece)}-${piece.bytes}-${piece.sha256}.gz`;

export const inOrder = (a: Place, b: Place): number =>
    a.chain - b.chain || a.number - b.number || a.until - b.until;

const PIECE = /^log\/(\d+)\/(\d+)-(\d+)-(?:([1-9]\d*)-(\w+)|[0-9a-f]{8})\.gz$/;

/** The pieces among these objects, sorted. */
export function piecesIn(objects: readonly { path: string; bytes?: number }[]): Piece[] {
    return objects
        .flatMap(({ path, bytes: listed = 0 }): Piece[] => {
            const found = PIECE.exec(path);
            if (!found) return [];
            const [chain = 0, number = 0, until = 0, bytes = 0] = found.slice(1, 5).map(Number);
            const [place, sha256] = [{ path, chain, number, until }, found[5]];
            return sha256 === undefined
                ? [{ ...place, bytes: listed, sha256: "", isOfFormat1: true }]
                : [{ ...place, bytes, sha256 }];
        })
        .sort(inOrder);
}

/** The pieces that continue a base, up to the first missing number. */
export function continuing({ log }: Base, pieces: readonly Piece[]): Piece[] {
    const found: Piece[] = [];
    for (const piece of pieces) {
        if (piece.chain !== log?.chain || piece.number < log.first) continue;
        if (piece.number > (found.at(-1)?.number ?? log.first - 1) + 1) break;
        found.push(piece);
    }
    return found;
}

/** A span of time to which a database can be restored, with both ends. */
export interface Range {
    readonly from: Time;
    readonly to: Time;
}

/**
 * The times for which a base and its log have every acknowledged write. If the log ends before the base's own time, that is one earlier
 * instant, and a restore to it has some later writes too.
 */
function reachOf(base: Base, pieces: readonly Piece[]): Range {
    const to = continuing(base, pieces).reduce((to, { until }) => Math.max(to, until), base.since);
    return { from: Math.min(base.time, to), to };
}

/** The recovery window, the oldest times first. Between two ranges is a gap. */
export function rangesOf({ bases, pieces }: Catalogue): Range[] {
    const ranges: Range[] = [];
    const reaches = bases.map((base) => reachOf(base, pieces)).sort((a, b) => a.from - b.from);
    for (const { from, to } of reaches) {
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
    return (
        head !== undefined &&
        bases.some((base) => head.until >= base.time && continuing(base, pieces).at(-1) === head)
    );
}

/** What a restore reads. */
export interface Way {
    readonly base: Base;
    readonly pieces: readonly Piece[];
    /** It has every write that was acknowledged until this time. If the base's time is later, it has some later writes too. */
    readonly time: Time;
}

/** The shortest way to a time; `undefined` if there is none. */
export function wayTo(catalogue: Catalogue, time: Time): Way | undefined {
    const reaching = catalogue.bases.filter((each) => {
        const { from, to } = reachOf(each, catalogue.pieces);
        return from <= time && time <= to;
    });
    const base = reaching.findLast((each) => each.time <= time) ?? reaching[0];
    if (!base) return undefined;
    const pieces = continuing(base, catalogue.pieces);
    // One piece more, for commits that began before the time and were acknowledged after it.
    const last = (pieces.find(({ until }) => until >= time)?.number ?? Infinity) + 1;
    return { base, pieces: pieces.filter(({ number }) => number <= last), time };
}

/** The time at this share (0 to 1) of the recovery window. */
export function timeAt(ranges: readonly Range[], share: number): Time | undefined {
    let left = share * ranges.reduce((sum, { from, to }) => sum + to - from, 0);
    for (const { from, to } of ranges) {
        if (left <= to - from) return from + Math.floor(left);
        left -= to - from;
    }
    return ranges.at(-1)?.to;
}

export const bytesOf = (objects: readonly { readonly bytes: number }[]): number =>
    objects.reduce((sum, { bytes }) => sum + bytes, 0);

export function formatBytes(bytes: number): string {
    const power = Math.min(4, Math.max(1, Math.floor(Math.log2(Math.max(1, bytes)) / 10)));
    return `${(bytes / 1024 ** power).toFixed(1)} ${" KMGT"[power]!}iB`;
}
