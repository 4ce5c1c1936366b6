// Small files that an agent keeps on the member's disk, or shares with the database's container.

import { existsSync, rmSync } from "node:fs";
import { readTextIfAny, storeShared, writeAt, writeShared } from "../shared-files";

/** Quorum's own small files on the member's disk, by name. */
export interface Markers {
    has(name: string): boolean;
    /** Empty if there is no such file. */
    read(name: string): string;
    write(name: string, text: string): void;
    /** Like `write`, but a power cut leaves the old or the new text. It needs free space. */
    store(name: string, text: string): void;
    remove(name: string): void;
}

export const markersIn = (folder: string): Markers => ({
    has: (name) => existsSync(`${folder}/${name}`),
    read: (name) => readTextIfAny(`${folder}/${name}`).trimEnd(),
    write: (name, text) => {
        const file = `${folder}/${name}`;
        // A file that has its content already is not truncated: on a full disk it would stay empty.
        if (readTextIfAny(file) === text) writeAt(file, 0, Buffer.from(text));
        else writeShared(file, text);
    },
    store: (name, text) => storeShared(`${folder}/${name}`, text),
    remove: (name) => rmSync(`${folder}/${name}`, { force: true }),
});
