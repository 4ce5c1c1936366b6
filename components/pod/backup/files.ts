// The pod's local files, and the formats in which they go to the store: tar for a data directory, pieces.ts for the log.

import { createReadStream, existsSync, mkdirSync, rmSync } from "node:fs";
import { lstat, readdir } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { createGunzip, createGzip } from "node:zlib";
import { type Space, spaceOf } from "../agent/disk";
import { messageOf } from "../log";
import { sizeOfPlainFolder } from "../shared-files";
import { succeeded, tarIn } from "../tar";
import { Damaged } from "./checksums";
import { FAST, readPiece, writePiece } from "./pieces";
import type { Content } from "./store";

export interface Files {
    readonly spaceOf: (folder: string) => Promise<Space>;
    /** The bytes of a folder's files. A server may change them meanwhile. */
    readonly sizeOf: (folder: string) => Promise<number>;
    readonly exists: (file: string) => boolean;
    readonly read: (file: string) => Content;
    /** Removes a folder, if it exists. */
    readonly remove: (folder: string) => void;
    /** Makes an empty folder, and returns its path. */
    readonly emptied: (folder: string) => string;
    readonly writePiece: typeof writePiece;
    readonly readPiece: typeof readPiece;
    /** Passes a packed directory to `store`, with the bytes that it has unpacked. Resolves to that number. */
    readonly pack: (
        data: string,
        store: (packed: Content, size: number) => Promise<void>,
        progress?: (bytes: number, size: number) => void,
    ) => Promise<number>;
    /** Unpacks into a new directory what `read` passes to its argument. Errors other than Damaged are a clause that says why. */
    readonly unpack: (
        data: string,
        read: (use: (packed: Content) => Promise<void>) => Promise<void>,
    ) => Promise<void>;
}

const remove = (folder: string): void => rmSync(folder, { recursive: true, force: true });

export function emptied(folder: string): string {
    remove(folder);
    mkdirSync(folder, { mode: 0o700 });
    return folder;
}

async function sizeOf(path: string): Promise<number> {
    const found = await lstat(path).catch(() => undefined);
    if (!found?.isDirectory()) return found?.size ?? 0;
    let bytes = 0;
    for (const name of await readdir(path).catch(() => []))
        bytes += await sizeOf(`${path}/${name}`);
    return bytes;
}

const pack: Files["pack"] = async (data, store, progress) => {
    const size = sizeOfPlainFolder(data);
    const tar = tarIn(data, "--create", "--hard-dereference", ".");
    const packed = tar.stdout!.pipe(createGzip(FAST));
    tar.stdout!.on("data", () => progress?.(packed.bytesWritten, size));
    try {
        await Promise.all([succeeded(tar), store(packed, size)]);
    } finally {
        tar.kill();
    }
    return size;
};

const unpack: Files["unpack"] = async (data, read) => {
    mkdirSync(data, { mode: 0o700 });
    // Without --ignore-zeros, tar ends before it has read the last bytes.
    const tar = tarIn(data, "--extract", "--ignore-zeros");
    const ended = succeeded(tar);
    ended.catch(() => undefined);
    try {
        await read((packed) => pipeline(packed, createGunzip(FAST), tar.stdin!));
        await ended;
        sizeOfPlainFolder(data);
    } catch (first) {
        tar.stdin!.destroy();
        const ofTar = await ended.catch((cause: unknown) => cause);
        if (first instanceof Damaged) throw first;
        // A broken pipe only says that tar has ended. Its own message says why.
        const isPipe = /EPIPE|Premature close/.test(messageOf(first));
        throw new Error(messageOf((isPipe ? ofTar : undefined) ?? first), { cause: first });
    }
};

export const LOCAL_FILES: Files = {
    ...{ spaceOf, sizeOf, exists: existsSync, read: createReadStream, remove, emptied },
    ...{ writePiece, readPiece, pack, unpack },
};
