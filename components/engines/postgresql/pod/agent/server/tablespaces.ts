// The tablespaces of a copy. pg_basebackup needs their folders empty, and the member's present data may still be in them.

import { readdirSync, readlinkSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { basename, dirname } from "node:path";
import type { Local } from "./local";

/** The copy's folder inside that of a tablespace. */
const COPY = "quorum-copy";
const REMOVAL_SECONDS = 3600;

const FOLDERS = `SELECT ARRAY(SELECT folder FROM pg_tablespace, pg_tablespace_location(oid) folder WHERE folder LIKE '/%') AS folders`;

/** Resolves to the options of pg_basebackup. A tablespace that is not on the disk has no data that could count. */
export async function prepareTablespaces(
    { data, ask }: Local,
    primary: string,
    keepsData: boolean,
): Promise<string[]> {
    const { folders } = await ask<{ folders: string[] }>(primary, FOLDERS);
    const kept = folders.filter(
        (folder) => keepsData && folder.startsWith(`${dirname(data.path)}/`),
    );
    for (const folder of folders) {
        const removal = `rm -rf "$0"/${COPY}${kept.includes(folder) ? "" : ' "$0"/PG_[0-9]*'}`;
        await data.run(["bash", "-c", removal, folder], REMOVAL_SECONDS);
    }
    const escaped = kept.map((folder) => folder.replaceAll("=", "\\="));
    return escaped.map((folder) => `--tablespace-mapping=${folder}=${folder}/${COPY}`);
}

/** Moves them to their places. It can be repeated after an interruption. */
export async function replaceTablespaces({ data }: Local, copy: string): Promise<void> {
    for (const entry of readdirSync(`${copy}/pg_tblspc`, { withFileTypes: true })) {
        const link = `${entry.parentPath}/${entry.name}`;
        const source = entry.isSymbolicLink() ? readlinkSync(link) : "";
        if (basename(source) !== COPY) continue;
        const folder = dirname(source);
        for (const name of readdirSync(source)) {
            await data.removeFolder(`${folder}/${name}`);
            renameSync(`${source}/${name}`, `${folder}/${name}`);
        }
        rmSync(`${copy}/link`, { force: true });
        symlinkSync(folder, `${copy}/link`);
        renameSync(`${copy}/link`, link);
        await data.run(["sync", "--file-system", folder], REMOVAL_SECONDS);
    }
}
