// Files in the folders that the program shares with the database's container. That container opens data that nobody has checked, so it may
// replace any file or folder there by a link, at any moment. The program has a token and the store's keys, and must never follow one.

import * as fs from "node:fs";
import { basename, dirname, resolve } from "node:path";

const { O_CREAT, O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_RDWR, O_WRONLY } = fs.constants;

/** Pods run on Linux. Unit tests also run on systems without /proc. */
const HAS_PROC = process.platform === "linux";

/** The path of an open descriptor. No later change of a name affects it. */
export const pathOf = (descriptor: number): string => `/proc/self/fd/${descriptor}`;

function closing<T>(descriptor: number, use: (descriptor: number) => T): T {
    try {
        return use(descriptor);
    } finally {
        fs.closeSync(descriptor);
    }
}

/** Opens a folder, and refuses it if any part of its path is a link. */
export function openFolder(folder: string): number {
    const descriptor = fs.openSync(folder, O_RDONLY | O_DIRECTORY);
    if (!HAS_PROC || fs.readlinkSync(pathOf(descriptor)) === resolve(folder)) return descriptor;
    fs.closeSync(descriptor);
    throw new Error(`the path ${folder} has a link`);
}

/** Opens a regular file, or a pipe, whose path has no link. O_NOFOLLOW alone covers only the last part of a path. */
export function openShared(path: string, flags = O_RDONLY, kind: "isFile" | "isFIFO" = "isFile") {
    const descriptor = closing(openFolder(dirname(path)), (folder) => {
        const pinned = HAS_PROC ? `${pathOf(folder)}/${basename(path)}` : path;
        try {
            // Without O_NONBLOCK, a pipe in place of the file would stop the program.
            return fs.openSync(pinned, flags | O_NOFOLLOW | O_NONBLOCK, 0o600);
        } catch (error) {
            const { code, message } = error as NodeJS.ErrnoException;
            const said = code === "ELOOP" ? `${path} is a link` : message.replace(pinned, path);
            throw Object.assign(new Error(said, { cause: error }), { code });
        }
    });
    if (fs.fstatSync(descriptor)[kind]()) return descriptor;
    fs.closeSync(descriptor);
    throw new Error(`${path} is not a ${kind === "isFile" ? "regular file" : "pipe"}`);
}

export const readBytes = (path: string): Buffer =>
    closing(openShared(path), (file) => fs.readFileSync(file));

export const readText = (path: string): string => readBytes(path).toString();

/** The text of a file; empty if there is none. */
export function readTextIfAny(path: string): string {
    try {
        return readText(path);
    } catch (error) {
        if ((error as NodeJS.ErrnoException).code === "ENOENT") return "";
        throw error;
    }
}

/** Replaces a file's content. Only the pod's user may read a new file. */
export function writeShared(path: string, content: string | Buffer): void {
    closing(openShared(path, O_WRONLY | O_CREAT), (file) => {
        fs.ftruncateSync(file);
        fs.writeFileSync(file, content);
    });
}

/** Replaces a file, and returns when that is on the disk. After a power cut the file has its old or its new content. */
export function storeShared(path: string, text: string | Buffer): void {
    closing(openShared(`${path}.new`, O_WRONLY | O_CREAT), (file) => {
        fs.ftruncateSync(file);
        fs.writeFileSync(file, text);
        fs.fsyncSync(file);
    });
    closing(openFolder(dirname(path)), (folder) => {
        const pinned = HAS_PROC ? `${pathOf(folder)}/${basename(path)}` : path;
        fs.renameSync(`${pinned}.new`, pinned);
        fs.fsyncSync(folder);
    });
}

/** Writes into a file at an offset. */
export function writeAt(path: string, at: number, bytes: Buffer): void {
    closing(openShared(path, O_WRONLY | O_CREAT), (file) => {
        for (let done = 0; done < bytes.length;) {
            done += fs.writeSync(file, bytes, done, bytes.length - done, at + done);
        }
    });
}

export function truncateShared(path: string, length: number): void {
    closing(openShared(path, O_WRONLY), (file) => fs.ftruncateSync(file, length));
}

export function writeToPipe(path: string, text: string): void {
    closing(openShared(path, O_RDWR, "isFIFO"), (pipe) => fs.writeSync(pipe, text));
}

/** Writes into a pipe only if a process has it open for reading. Returns whether one has. */
export function writeToReader(path: string, text: string): boolean {
    try {
        closing(openShared(path, O_WRONLY, "isFIFO"), (pipe) => fs.writeSync(pipe, text));
        return true;
    } catch (error) {
        if (["ENXIO", "ENOENT"].includes((error as NodeJS.ErrnoException).code!)) return false;
        throw error;
    }
}

/** The bytes of all files below a folder. It is refused if it has anything but regular files and folders. */
export function sizeOfPlainFolder(folder: string): number {
    let bytes = 0;
    for (const name of fs.readdirSync(folder)) {
        const path = `${folder}/${name}`;
        const found = fs.lstatSync(path);
        if (found.isDirectory()) bytes += sizeOfPlainFolder(path);
        else if (!found.isFile()) {
            throw new Error(`${path} is a link or a special file`);
        }
        bytes += found.size;
    }
    return bytes;
}
