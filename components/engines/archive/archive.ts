// One archive in the store: reads its catalogue, and reads and writes bases. catalogue.ts has the layout.

import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readdirSync, lstatSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { json, text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { createGunzip, createGzip } from "node:zlib";
import { type Base, type Catalogue, type Manifest, type Piece, piecesIn } from "./catalogue";
import type { Position } from "./database";
import { messageOf } from "./log";
import { FAST, readPiece } from "./pieces";
import type { Store } from "./store";

const dataOf = (id: string): string => `base/${id}/data.tar.gz`;
export const filesOf = (id: string): string => `files/${id}`;
export const manifestOf = (id: string): string => `base/${id}/manifest.json`;

export class Archive {
    /** Manifests never change. */
    private readonly manifests = new Map<string, Base>();

    public constructor(public readonly store: Store) {}

    public async catalogue(): Promise<Catalogue> {
        // In this order, the pieces that a base names are in the list.
        return { bases: await this.bases(), pieces: await this.pieces() };
    }

    public async bases(): Promise<Base[]> {
        const ids = (await this.store.list("base")).flatMap(
            ({ path }) => /^base\/([^/]+)\/manifest\.json$/.exec(path)?.[1] ?? [],
        );
        for (const id of ids.filter((each) => !this.manifests.has(each))) {
            const manifest = (await this.store.read(manifestOf(id), json)) as Manifest;
            this.manifests.set(id, { ...manifest, id });
        }
        return ids.map((id) => this.manifests.get(id)!).sort((a, b) => a.time - b.time);
    }

    public async pieces(): Promise<Piece[]> {
        return piecesIn(await this.store.list("log"));
    }

    /** The position at which a piece ends. */
    public async endOf({ path }: Piece): Promise<Position> {
        return (await this.store.read(path, (content) => readPiece(content))).to;
    }

    /** Stores a data directory. Without a manifest, it is no base yet. */
    public async putData(id: string, data: string) {
        const size = sizeOf(data);
        const tar = spawn("tar", ["--create", `--directory=${data}`, "."]);
        const digest = new Digest();
        const packed = digest.of(tar.stdout.pipe(createGzip(FAST)));
        try {
            await Promise.all([succeeded(tar), this.store.putStream(dataOf(id), packed, size)]);
        } finally {
            tar.kill();
        }
        return { size, bytes: digest.bytes, sha256: digest.sha256() };
    }

    public async putManifest(id: string, manifest: Manifest): Promise<void> {
        const content = Buffer.from(`${JSON.stringify(manifest, undefined, 2)}\n`);
        await this.store.putStream(manifestOf(id), Readable.from([content]), content.length);
    }

    /** Unpacks a base into a new directory, and checks it. */
    public async fetchData({ id, sha256 }: Base, data: string): Promise<void> {
        mkdirSync(data, { mode: 0o700 });
        // Without --ignore-zeros, tar ends before it has read the last bytes.
        const tar = spawn("tar", ["--extract", "--ignore-zeros", `--directory=${data}`]);
        const digest = new Digest();
        const ended = succeeded(tar);
        const unpack = (content: AsyncIterable<Buffer>) =>
            pipeline(digest.of(content), createGunzip(FAST), tar.stdin);
        try {
            await Promise.all([ended, this.store.read(dataOf(id), unpack)]);
        } catch (first) {
            // A broken pipe only says that tar has ended. Its own message says why.
            const isPipe = /EPIPE|Premature close/.test(messageOf(first));
            const error = isPipe
                ? ((await ended.catch((cause: unknown) => cause)) ?? first)
                : first;
            throw new Error(`base ${id} cannot be unpacked: ${messageOf(error)}`, { cause: first });
        } finally {
            tar.kill();
        }
        if (digest.sha256() !== sha256) {
            throw new Error(`base ${id} is damaged: its checksum is not that of its manifest`);
        }
    }
}

/** Counts and hashes the bytes that pass. */
class Digest {
    public bytes = 0;
    private readonly hash = createHash("sha256");

    public async *of(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
        for await (const chunk of chunks) {
            this.bytes += chunk.length;
            this.hash.update(chunk);
            yield chunk;
        }
    }

    public sha256(): string {
        return this.hash.digest("hex");
    }
}

async function succeeded(tar: ReturnType<typeof spawn>): Promise<void> {
    const [errors, ending] = await Promise.all([text(tar.stderr!), once(tar, "close")]);
    if (ending[0] !== 0) throw new Error(errors.split("\n")[0] || "tar was killed");
}

/** The bytes of all files below a folder. */
const sizeOf = (folder: string): number =>
    readdirSync(folder, { recursive: true, encoding: "utf8" }).reduce(
        (sum, name) => sum + lstatSync(join(folder, name)).size,
        0,
    );
