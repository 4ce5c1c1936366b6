// The formats of an archive's records: its manifests and its indexes. One archive may have objects of several formats, until they expire.
//
//   1   A manifest has no checksum. There is no index and no encryption. A piece is log/CHAIN/NUMBER-UNTIL-RANDOM.gz, and only gzip's own
//       checksum protects it. PostgreSQL's positions lack the system identifier, and MongoDB has dumps.
//   2   The layout in catalogue.ts. The first release that wrote it left the number out.
//
// Every later format must keep the checksum of a record as it is. Only then can this release tell a newer record from a damaged one.

import { Formats } from "../formats";
import type { Base, Manifest, Piece } from "./catalogue";
import { Damaged, sealed, unsealed } from "./checksums";

type Manifest1 = Omit<Manifest, "namespace" | "settings" | "since" | "position" | "modified"> & {
    readonly permanent: Manifest["settings"];
};

function fromFormat1({ permanent, ...manifest }: Manifest1): Manifest {
    return {
        ...manifest,
        // Nothing says how far its replica was behind. Without a log, it stays the instant that its release has shown.
        since: manifest.log?.chain ?? manifest.time,
        settings: permanent,
        recordedSettings: ["lower_case_table_names"],
        isOfFormat1: true,
    };
}

const RECORDS = new Formats<object>([fromFormat1]);

/** The text of a record in the current format. */
export const textOfRecord = (path: string, record: object, key: Buffer | undefined): string =>
    sealed(path, RECORDS.numbered(record), key);

/** Reads a record of any format. `url` is that of the archive. @throws Damaged, NewerFormat */
export function recordIn(url: string, path: string, text: string, key: Buffer | undefined): object {
    // In an encrypted archive, a record without a checksum could only be planted.
    const first = key ? undefined : manifestOfFormat1(path, text);
    return RECORDS.read(`${url}/${path}`, first ?? { format: 2, ...unsealed(path, text, key) });
}

function manifestOfFormat1(path: string, text: string): Manifest1 | undefined {
    if (!path.endsWith("/manifest.json")) return undefined;
    // Only its form can show damage.
    const fields = "engine,version,database,permanent,time,size,bytes,sha256";
    try {
        const manifest = JSON.parse(text) as Manifest1;
        const { log, ...others } = manifest;
        const isWhole =
            Object.keys(others).join() === fields &&
            (log === undefined || Object.keys(log).join() === "chain,first");
        return isWhole ? manifest : undefined;
    } catch {
        return undefined;
    }
}

/**
 * A receiver of format 1 does not notice the next one. While both run, each numbers its own pieces, and a base backup of format 1 names
 * only those of the older receiver. So it also needs the newer receiver's pieces before that number.
 */
export function withOverlap(base: Base, pieces: readonly Piece[]): Base {
    if (!base.isOfFormat1 || !base.log) return base;
    const { chain } = base.log;
    let { first } = base.log;
    const newer = pieces.filter((piece) => piece.chain === chain && !piece.isOfFormat1);
    const numbers = new Set(newer.map(({ number }) => number));
    while (numbers.has(first - 1)) first--;
    return { ...base, log: { chain, first } };
}

/**
 * A receiver of format 1 announces no upload. So after a failover, one of two receivers may go on in a chain in which the other one has
 * stored lost writes. The one that reaches the later time is right. `fork` is two of the `pieces`, with different histories.
 *
 * @throws Damaged for the other receiver's piece. A restore then goes around it.
 */
export function refuseFork(fork: readonly Piece[], pieces: readonly Piece[]): void {
    const newest = pieces.reduce((last, piece) => (piece.until > last.until ? piece : last));
    const lost = fork.filter(({ isOfFormat1 }) => isOfFormat1 !== newest.isOfFormat1);
    if (lost.length === 1) throw new Damaged(lost[0]!.path, "has writes that a failover has lost");
}
