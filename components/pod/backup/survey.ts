// Compares the objects that the store lists with what the archive has recorded about them. Pure.

import {
    type Base,
    type Catalogue,
    continuing,
    dataOf,
    filesOf,
    INDEX,
    inOrder,
    type Piece,
    piecesIn,
    type Place,
    placeName,
    type Way,
} from "./catalogue";
import type { Database, Position } from "./database";
import { withOverlap } from "./formats";
import type { Time } from "./time";

/** An object in a listing of the store. */
export interface Stored {
    readonly path: string;
    /** The size of its content, without that of the encryption. */
    readonly bytes: number;
    /** When it was written, by the store's clock. */
    readonly modified: Time;
    /** It is not encrypted, although the archive is. It is never read. */
    readonly isForeign?: boolean;
}

export interface Damage {
    readonly path: string;
    /** What follows the path in a sentence: "is missing". */
    readonly reason: string;
}

/** The content of `index/bases.json`. */
export interface BaseIndex {
    readonly bases: readonly Pick<Base, "id" | "time">[];
}

/** The content of `index/log.json`. */
export interface LogIndex {
    /** The last piece of each chain, the oldest first. */
    readonly ends: readonly (Place & Pick<Piece, "path">)[];
    /** Where the last of them ends. */
    readonly position: Position;
}

/** What was read from the store. An index or a manifest that cannot be read is left out here, and is among the damage. */
export interface Evidence {
    readonly objects: readonly Stored[];
    readonly manifests: readonly Base[];
    readonly baseIndex?: BaseIndex | undefined;
    readonly logIndex?: LogIndex | undefined;
    /** What was found by reading objects. */
    readonly damage: readonly Damage[];
}

/** The catalogue has only what is not known to be damaged. */
export interface Survey extends Catalogue {
    readonly evidence: Evidence;
    readonly damage: readonly Damage[];
    /** The base backups that were made, and cannot be used. */
    readonly lost: BaseIndex["bases"];
    /** The last piece that was written, whether or not it is there. */
    readonly end: LogIndex["ends"][number] | undefined;
    /** Whether the indexes are readable. Without them nobody knows how far the archive reached. */
    readonly isEndKnown: boolean;
}

export function surveyOf(evidence: Evidence): Survey {
    const { baseIndex, logIndex } = evidence;
    const objects = evidence.objects.filter(({ isForeign }) => !isForeign);
    const listed = piecesIn(objects);
    const manifests = evidence.manifests.map((base) => withOverlap(base, listed));
    const unindexed = manifests.filter(({ isOfFormat1 }) => isOfFormat1);
    const sizes = new Map(objects.map(({ path, bytes }) => [path, bytes]));
    const needsIndex: Record<string, boolean> = {
        [INDEX.bases]:
            objects.filter(({ path }) => path.endsWith("/manifest.json")).length > unindexed.length,
        [INDEX.log]:
            manifests.some(({ log, isOfFormat1 }) => log && !isOfFormat1) ||
            listed.some(({ number, isOfFormat1 }) => number > 0 && !isOfFormat1),
    };
    const found = [
        ...evidence.damage.filter(({ path }) => needsIndex[path] ?? sizes.has(path)),
        ...(baseIndex?.bases ?? []).flatMap(({ id }) => absent(sizes, `base/${id}/manifest.json`)),
        ...manifests.flatMap((base) => damageOfBase(base, objects, sizes)),
        ...listed.flatMap(({ path, bytes }) => wrongSize(sizes, path, bytes)),
        ...holesIn(listed, manifests, logIndex?.ends ?? []),
        ...evidence.objects
            .filter(({ isForeign }) => isForeign)
            .map(({ path }) => ({ path: `${path} (unencrypted)`, reason: FOREIGN })),
    ];
    const damage = new Map(found.map((each) => [each.path, each]));
    const bases = manifests
        .filter(({ id }) => !damage.has(dataOf(id)) && !damage.has(filesOf(id)))
        .sort((a, b) => a.time - b.time);
    return {
        evidence,
        bases,
        pieces: listed.filter(({ path }) => !damage.has(path)),
        damage: [...damage.values()],
        lost: [...(baseIndex?.bases ?? []), ...manifests].filter(
            ({ id }) => !bases.some((base) => base.id === id),
        ),
        end: [...listed.slice(-1), ...(logIndex?.ends.slice(-1) ?? [])].sort(inOrder).at(-1),
        isEndKnown: Object.values(INDEX).every((path) => !damage.has(path)),
    };
}

const FOREIGN = "was not written with the archive's key, and is never read";

type Sizes = ReadonlyMap<string, number>;

const absent = (sizes: Sizes, path: string): Damage[] =>
    sizes.has(path) ? [] : [{ path, reason: "is missing" }];

const wrongSize = (sizes: Sizes, path: string, bytes: number): Damage[] =>
    (sizes.get(path) ?? bytes) === bytes
        ? absent(sizes, path)
        : [{ path, reason: `has ${sizes.get(path)!} bytes in place of ${bytes}` }];

function damageOfBase({ id, bytes, fileBytes }: Base, objects: readonly Stored[], sizes: Sizes) {
    const folder = filesOf(id);
    const sum = objects
        .filter(({ path }) => path.startsWith(`${folder}/`))
        .reduce((all, object) => all + object.bytes, 0);
    return [
        ...wrongSize(sizes, dataOf(id), bytes - (fileBytes ?? sum)),
        ...wrongSize(new Map([[folder, sum]]), folder, fileBytes ?? sum),
    ];
}

/** The missing pieces between the oldest base backup of each chain and that chain's end. */
function holesIn(pieces: readonly Piece[], bases: readonly Base[], ends: LogIndex["ends"]) {
    const links = bases.flatMap(({ log }) => log ?? []);
    return [...new Set(links.map(({ chain }) => chain))].flatMap((chain) => {
        const own = pieces.filter((piece) => piece.chain === chain);
        const end = ends.find((each) => each.chain === chain);
        let next = Math.min(...links.flatMap((link) => (link.chain === chain ? link.first : [])));
        const holes: Damage[] = [];
        for (const { number } of [...own, { number: (end?.number ?? -1) + 1 }]) {
            const more =
                number > next + 1 ? `, and so are the pieces up to number ${number - 1}` : "";
            if (number > next) {
                holes.push({
                    path: placeName({ chain, number: next }),
                    reason: `is missing${more}`,
                });
            }
            next = Math.max(next, number + 1);
        }
        const twins = own.filter(({ number }) => number === end?.number);
        const isReplaced = twins.length > 0 && !twins.some(({ path }) => path === end!.path);
        return isReplaced ? [...holes, { path: end!.path, reason: "is missing" }] : holes;
    });
}

/** The position at which the log ends, if that is known, and the engine's comparison of positions. */
export interface LogEnd extends Pick<Database, "includes"> {
    readonly position: Position | undefined;
}

/** The way to everything that the archive ever had; `undefined` if the objects that are left may have less. */
export function wayToEnd(survey: Survey, { position, includes }: LogEnd): Way | undefined {
    const { bases, pieces, lost, end, isEndKnown } = survey;
    const throughLog = bases.flatMap((base): Way[] => {
        if (!end || base.log?.chain !== end.chain) return [];
        const run = continuing(base, pieces);
        const isWhole = end.number < base.log.first || run.some(({ path }) => path === end.path);
        return isWhole ? [{ base, pieces: run, time: end.until }] : [];
    });
    const [newest, until] = [bases.at(-1), end?.until ?? 0];
    let way = throughLog.at(-1);
    if (newest && !newest.log) {
        // Times cannot order a log that has ended while the base backup was taken.
        const has = (all?: Position, part?: Position) =>
            all !== undefined && part !== undefined && includes(all, part);
        if (newest.since >= until || has(newest.position, position)) {
            way = { base: newest, pieces: [], time: Math.max(newest.since, until) };
        } else if (newest.time > until && !has(position, newest.position)) return undefined;
    }
    if (!way || !isEndKnown) return undefined;
    const last = Math.max(way.time, way.base.time);
    return lost.every(({ time }) => time <= last) ? way : undefined;
}

/** The number of damaged objects that a sentence names. */
const NAMED = 3;

/** Damage as a clause. */
export function describeDamage(damage: readonly Damage[], count = damage.length): string {
    const named = damage.slice(0, NAMED).map(({ path, reason }) => `${path} ${reason}`);
    return [...named, ...(count > NAMED ? [`and ${count - NAMED} more`] : [])].join("; ");
}
