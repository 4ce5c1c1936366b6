// One archive in the store: reads and writes its objects, and checks each one that it reads. catalogue.ts has the layout.

import { Writable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import {
    type Base,
    dataOf,
    INDEX,
    type Manifest,
    manifestOf,
    type Piece,
    piecePath,
    type Place,
    stemOf,
} from "./catalogue";
import { Damaged, Digest, WRONG_CHECKSUM } from "./checksums";
import type { Cut, Position } from "./database";
import { messageOf } from "../log";
import type { Files } from "./files";
import { recordIn, textOfRecord } from "./formats";
import type { Content, Store } from "./store";
import {
    type BaseIndex,
    type Damage,
    type LogIndex,
    type Stored,
    type Survey,
    surveyOf,
} from "./survey";
import { FOLDERS } from "./task";
import { formatTime, HOUR, type Time } from "./time";
import type { Trouble } from "./status";

/** One run of rclone fetches small pieces up to these bounds. The database's container does not mount their folder. */
const BATCH = { pieces: 1000, bytes: 64 * 1024 * 1024, folder: `${FOLDERS.rclone}/pieces` };

const PREPARED = `${FOLDERS.rclone}/piece.gz`;

const [WRITER, NEXT] = ["index/writer.json", "index/next.json"];

/** The content of `index/next.json`: the piece whose upload began last. It may be in the store, arrive at any time, or never arrive. */
export interface Announcement extends Pick<Piece, "chain" | "path"> {
    /** The furthest position of all pieces that were announced in this chain. */
    readonly reach: Position;
    /** A receiver that is cut off from the API server cannot write this into the status. */
    readonly lastGap?: Trouble | undefined;
}

export class Archive {
    /** The listing of a manifest -> its content. */
    private readonly known = new Map<string, Base>();

    public constructor(
        public readonly store: Store,
        private readonly files: Files,
    ) {}

    /** All objects but the indexes. In this order, the pieces that a base backup names are in the list. */
    public async objects(): Promise<Stored[]> {
        const { store } = this;
        const bases = await store.list("base");
        return [...bases, ...(await Promise.all([store.list("files"), store.list("log")])).flat()];
    }

    /** Lists the archive, and compares it with its records. Damage is looked at twice, because a job may be deleting what has expired. */
    public async survey(): Promise<Survey> {
        const first = await this.look();
        return first.damage.length === 0 ? first : this.look();
    }

    private async look(): Promise<Survey> {
        const damage: Damage[] = [];
        // The indexes come first: what they name was stored before them.
        const [baseIndex, logIndex] = await Promise.all([
            this.readRecord<BaseIndex>(INDEX.bases, damage),
            this.readRecord<LogIndex>(INDEX.log, damage),
        ]);
        const objects = await this.objects();
        const manifests = await this.manifestsIn(objects, damage);
        damage.sort((a, b) => a.path.localeCompare(b.path));
        return surveyOf({ objects, manifests, baseIndex, logIndex, damage });
    }

    /** The readable manifests. Their data may be damaged. */
    public async manifests(): Promise<Base[]> {
        return this.manifestsIn(await this.store.list("base"), []);
    }

    private async manifestsIn(objects: readonly Stored[], damage: Damage[]): Promise<Base[]> {
        const bases: Base[] = [];
        for (const object of objects.filter(({ isForeign }) => !isForeign)) {
            const id = /^base\/([\w-]+)\/manifest\.json$/.exec(object.path)?.[1];
            if (id === undefined) continue;
            const key = JSON.stringify(object);
            const manifest =
                this.known.get(key) ?? (await this.readRecord<Manifest>(object.path, damage));
            if (!manifest) continue;
            this.known.set(key, { ...manifest, id });
            bases.push({ ...manifest, id });
        }
        return bases;
    }

    /** Called before the first write. @throws NewerFormat */
    public async refuseNewer(): Promise<void> {
        await Promise.all([WRITER, INDEX.bases].map((path) => this.readRecord(path, [])));
    }

    /** `undefined` if it is missing or damaged. */
    public logIndex(): Promise<LogIndex | undefined> {
        return this.readRecord(INDEX.log, []);
    }

    public putLogIndex(index: LogIndex): Promise<void> {
        return this.putRecord(INDEX.log, index);
    }

    /** The id of the receiver that may write; `undefined` if it is missing or damaged. */
    public async writer(): Promise<string | undefined> {
        return (await this.readRecord<{ id: string }>(WRITER, []))?.id;
    }

    public putWriter(id: string): Promise<void> {
        return this.putRecord(WRITER, { id });
    }

    /** `undefined` if it is missing or damaged. */
    public announcement(): Promise<Announcement | undefined> {
        return this.readRecord(NEXT, []);
    }

    public putAnnouncement(announcement: Announcement): Promise<void> {
        return this.putRecord(NEXT, announcement);
    }

    /** Adds the readable manifests to the index, and removes the base backups that are about to be deleted. */
    public async indexBases(isExpired: (id: string) => boolean = () => false): Promise<void> {
        const index = await this.readRecord<BaseIndex>(INDEX.bases, []);
        const all = [...(index?.bases ?? []), ...(await this.manifests())];
        const bases = new Map(all.map(({ id, time }) => [id, { id, time }]));
        const kept = [...bases.values()].filter(({ id }) => !isExpired(id));
        await this.putRecord(INDEX.bases, { bases: kept });
    }

    /** Makes stored data a base backup. Resolves to the time by the store's clock. */
    public async putManifest(id: string, manifest: Manifest): Promise<Time> {
        // So no manifest is ever without an index.
        await this.indexBases();
        const clock = (await this.listed(INDEX.bases)).modified;
        // It would pass for the newest one, also after later ones.
        if (manifest.time > clock + HOUR) {
            throw new Error(
                `the backup has the time ${formatTime(manifest.time)}, and the store's clock has ${formatTime(clock)}: correct the wrong clock`,
            );
        }
        await this.putRecord(manifestOf(id), manifest);
        await this.indexBases();
        return clock;
    }

    /** Stores a data directory. Without a manifest, it is no base backup yet. */
    public async putData(id: string, data: string) {
        const digest = new Digest(await this.store.checksumKey());
        const size = await this.files.pack(data, (packed, bytes) =>
            this.store.putStream(dataOf(id), digest.of(packed), bytes),
        );
        const { modified } = await this.listed(dataOf(id));
        return { size, bytes: digest.bytes, sha256: digest.sha256(), modified };
    }

    /** Unpacks a base backup into a new directory. @throws Damaged */
    public async fetchData({ id, sha256 }: Base, data: string): Promise<void> {
        try {
            await this.files.unpack(data, (use) =>
                this.readChecked({ path: dataOf(id), sha256 }, use),
            );
        } catch (error) {
            if (error instanceof Damaged) throw error;
            throw new Error(`${dataOf(id)} cannot be unpacked: ${messageOf(error)}`, {
                cause: error,
            });
        }
    }

    /** @throws Damaged */
    public checkData({ id, sha256 }: Base): Promise<void> {
        return this.readChecked({ path: dataOf(id), sha256 }, discard);
    }

    /** Writes the log from a position on into a local file, in place of the previous piece. Without a cut, the piece is empty. */
    public async preparePiece(place: Place, from: Position, cut?: Cut): Promise<Piece> {
        await this.files.writePiece(PREPARED, {
            from,
            to: cut?.to ?? from,
            parts: cut?.parts ?? [],
        });
        const digest = new Digest(await this.store.checksumKey(), stemOf(place));
        await discard(digest.of(this.files.read(PREPARED)));
        const piece = { ...place, bytes: digest.bytes, sha256: digest.sha256() };
        return { ...piece, path: piecePath(piece) };
    }

    /** Stores the piece that was prepared last. It may be repeated. */
    public putPiece({ path }: Piece): Promise<void> {
        return this.store.put(path, PREPARED);
    }

    /** Yields the pieces in their order. `read` is as {@link Files.readPiece}, and throws Damaged. */
    public async *fetchPieces(pieces: readonly Piece[]) {
        for (const batch of batchesOf(pieces)) {
            this.files.remove(BATCH.folder);
            const key = this.store.checksumKey();
            await key;
            const paths = batch.map(({ path }) => path);
            // A piece that has not arrived is read alone, and that shows the reason.
            if (paths.length > 1)
                await this.store.fetch(paths, BATCH.folder).catch(() => undefined);
            for (const piece of batch) {
                const object = {
                    ...piece,
                    name: stemOf(piece),
                    file: `${BATCH.folder}/${piece.path}`,
                };
                const read = (folder?: string) =>
                    this.readChecked(
                        object,
                        (content) => this.files.readPiece(content, folder),
                        key,
                    );
                yield { piece, read };
            }
        }
    }

    /** The position at which the log ends; `undefined` if the index is behind the last piece, and that piece is damaged. */
    public async endOfLog({ end, pieces, evidence }: Survey): Promise<Position | undefined> {
        const { logIndex } = evidence;
        if (logIndex?.ends.at(-1)?.path === end?.path) return logIndex?.position;
        const last = pieces.findLast(({ path }) => path === end?.path);
        try {
            return (
                last &&
                (await this.readChecked({ ...last, name: stemOf(last) }, this.files.readPiece)).to
            );
        } catch (error) {
            if (!(error instanceof Damaged)) throw error;
            return undefined;
        }
    }

    /** Passes an object to `use`, from its local `file` if there is one. The checksum decides whether a failure of `use` is damage. */
    private async readChecked<T>(
        object: Pick<Piece, "path" | "sha256" | "isOfFormat1"> & { name?: string; file?: string },
        use: (content: Content) => Promise<T>,
        key = this.store.checksumKey(),
    ): Promise<T> {
        const { path, sha256, name, file } = object;
        const hasOnlyGzip = object.isOfFormat1 && (await key) === undefined;
        const check = hasOnlyGzip ? (content: Content) => checkGzip(path, content) : discard;
        const pass = async <Result>(each: (content: Content) => Promise<Result>) => {
            const digest = new Digest(await key, name);
            const result = await (file !== undefined && this.files.exists(file)
                ? each(digest.of(this.files.read(file)))
                : this.store.read(path, (content) => each(digest.of(content))));
            if (!hasOnlyGzip && digest.sha256() !== sha256) throw new Damaged(path, WRONG_CHECKSUM);
            return result;
        };
        try {
            return await pass(use);
        } catch (error) {
            if (!(error instanceof Damaged) && use !== discard) await pass(check);
            throw error;
        }
    }

    private async readRecord<T>(path: string, damage: Damage[]): Promise<T | undefined> {
        try {
            const content = await this.store.read(path, text);
            return recordIn(this.store.url, path, content, await this.store.checksumKey()) as T;
        } catch (error) {
            if (!(error instanceof Damaged)) throw error;
            damage.push(error);
            return undefined;
        }
    }

    private async putRecord(path: string, record: object): Promise<void> {
        const content = Buffer.from(textOfRecord(path, record, await this.store.checksumKey()));
        return this.store.putStream(path, content, content.length);
    }

    private async listed(path: string): Promise<Stored> {
        const objects = await this.store.list(path.slice(0, path.lastIndexOf("/")));
        const found = objects.find((object) => object.path === path && !object.isForeign);
        if (!found) throw new Error(`the store has accepted ${path}, and does not list it`);
        return found;
    }
}

async function discard(content: Content): Promise<void> {
    const chunks = content[Symbol.asyncIterator]();
    while (!(await chunks.next()).done);
}

/** @throws Damaged */
async function checkGzip(path: string, content: Content): Promise<void> {
    const nowhere = new Writable({ write: (_, __, done) => done() });
    await pipeline(content, createGunzip(), nowhere).catch((error: unknown) => {
        const { code } = error as NodeJS.ErrnoException;
        throw code?.startsWith("Z_") ? new Damaged(path, WRONG_CHECKSUM) : error;
    });
}

/** A piece that is larger than a batch is alone in its own. */
function batchesOf(pieces: readonly Piece[]): Piece[][] {
    const batches: Piece[][] = [];
    let bytes = Infinity;
    for (const piece of pieces) {
        bytes += piece.bytes;
        if (bytes > BATCH.bytes || batches.at(-1)!.length === BATCH.pieces) {
            batches.push([]);
            bytes = piece.bytes;
        }
        batches.at(-1)!.push(piece);
    }
    return batches;
}
