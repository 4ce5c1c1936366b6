// The new data directory of a replica, without a copy of the tables. PostgreSQL's manual does the same with rsync
// (https://www.postgresql.org/docs/18/pgupgrade.html#PGUPGRADE-STEP-REPLICAS).
//
// pg_upgrade keeps the file names of tables and indexes. So the primary packs every file that is not a hard link, and lists the relations
// whose files are. A replica that has stopped at the same checkpoint unpacks that, and links its own files of these relations.

import { closeSync, constants, createWriteStream, existsSync, linkSync } from "node:fs";
import { lstatSync, mkdirSync, rmSync } from "node:fs";
import { opendir } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { createGunzip, createGzip } from "node:zlib";
import { openFolder, openShared, readText, writeShared } from "../../../../../pod/shared-files";
import { succeeded, tarIn } from "../../../../../pod/tar";

/** In the pack: the linked relations, one on each line. */
const RELATIONS = "quorum-relations";
/** A file of a relation: its main fork, its free space map or its visibility map, with the number of the segment. */
const FILE = /^(base\/\d+\/\d+)(_fsm|_vm)?(\.\d+)?$/;

/** The paths of everything below a folder. A database may have a million files, so the agent's other work goes on in between. */
async function* pathsIn(root: string, folder = ""): AsyncGenerator<string> {
    for await (const entry of await opendir(`${root}/${folder}`)) {
        yield folder + entry.name;
        if (entry.isDirectory()) yield* pathsIn(root, `${folder}${entry.name}/`);
    }
}

const isLinked = (file: string): boolean => {
    const found = lstatSync(file);
    return found.isFile() && found.nlink > 1;
};

/** Packs the primary's new directory. No server may have started there since pg_upgrade. */
export async function pack(old: string, next: string, file: string): Promise<void> {
    let relations = "";
    for await (const path of pathsIn(next)) {
        if (!isLinked(`${next}/${path}`)) continue;
        const relation = FILE.exec(path)?.[1];
        if (!relation || lstatSync(`${old}/${path}`).ino !== lstatSync(`${next}/${path}`).ino) {
            throw new Error(`pg_upgrade has given ${path} another name`);
        }
        // A replica has no rows of an unlogged table.
        if (path === relation && !existsSync(`${next}/${path}_init`)) relations += `${path}\n`;
    }
    writeShared(`${next}/${RELATIONS}`, relations);
    // The replicas make their own slots (../slots.ts).
    async function* packed() {
        for await (const path of pathsIn(next)) {
            if (!path.startsWith("pg_replslot/") && !isLinked(`${next}/${path}`)) yield `${path}\n`;
        }
    }
    const tar = tarIn(next, "--create", "--no-recursion", "--files-from=-");
    const fd = openShared(file, constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC);
    await Promise.all([
        succeeded(tar),
        pipeline(packed, tar.stdin!),
        pipeline(tar.stdout!, createGzip({ level: 1 }), createWriteStream("", { fd })),
    ]);
    rmSync(`${next}/${RELATIONS}`);
}

/** Makes a replica's new directory. It changes no file of the old one. */
export async function unpack(old: string, next: string, content: AsyncIterable<Buffer>) {
    mkdirSync(next, { mode: 0o700 });
    // Without --ignore-zeros, tar ends before it has read the last bytes.
    const tar = tarIn(next, "--extract", "--ignore-zeros");
    await Promise.all([succeeded(tar), pipeline(content, createGunzip(), tar.stdin!)]);
    const missing = new Set(readText(`${next}/${RELATIONS}`).split("\n").filter(Boolean));
    const relations = new Set(missing);
    for await (const path of pathsIn(old, "base/")) {
        if (!relations.has(FILE.exec(path)?.[1] ?? "")) continue;
        // The folder comes from another pod, and must not be a symbolic link.
        closeSync(openFolder(`${next}/${path.slice(0, path.lastIndexOf("/"))}`));
        // pg_upgrade leaves a map of the empty table where the primary's table had none.
        rmSync(`${next}/${path}`, { force: true });
        linkSync(`${old}/${path}`, `${next}/${path}`);
        missing.delete(path);
    }
    if (missing.size > 0) throw new Error(`its old data lacks the file ${[...missing][0]!}`);
    rmSync(`${next}/${RELATIONS}`);
}
