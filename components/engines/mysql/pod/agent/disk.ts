// The files on the member's disk: its data, the marker of its seeding, and the requests of people. The disk can hang, so these calls never
// block the process.

import { readdir, readFile, rename, rm, stat, unlink, writeFile } from "node:fs/promises";
import { MIB, spaceOf } from "../../../../pod/agent/disk";
import type { Member } from "../../../../pod/agent/member";
import type { Marker } from "./decide/seen";

const unlessMissing = <T>(call: Promise<T>): Promise<T | undefined> =>
    call.catch((error: unknown) => {
        if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
        throw error;
    });

const exists = async (path: string): Promise<boolean> =>
    (await unlessMissing(stat(path))) !== undefined;

export const removeAll = (path: string): Promise<void> =>
    rm(path, { recursive: true, force: true });

const markerFile = (disk: string): string => `${disk}/seeded-for`;
/** The first word of the file, which for a seeded disk has only one. */
const WORDS = { discarded: "copying", seeding: "seeding" };

export async function markerOf(disk: string): Promise<Marker> {
    const content = (await unlessMissing(readFile(markerFile(disk), "utf8")))?.trim();
    if (content === undefined) return { is: "none" };
    const [word, previous = "", donor = ""] = content.split(" ");
    if (word === WORDS.discarded) return { is: "discarded", previous };
    if (word === WORDS.seeding) return { is: "seeding", previous, donor };
    return { is: "seeded", for: content };
}

function textOf(marker: Exclude<Marker, { is: "none" }>): string {
    if (marker.is === "seeded") return marker.for;
    const donor = marker.is === "seeding" ? [marker.donor] : [];
    return [WORDS[marker.is], marker.previous, ...donor].join(" ");
}

export async function setMarker(disk: string, marker: Marker): Promise<void> {
    const file = markerFile(disk);
    if (marker.is === "none") return rm(file, { force: true });
    // An empty file would count as a seed.
    await writeFile(`${file}.new`, textOf(marker));
    await rename(`${file}.new`, file);
}

/** The server gets a new UUID at its next start. */
export const forgetUuid = (disk: string): Promise<void> =>
    rm(`${disk}/data/auto.cnf`, { force: true });

/** What a person can ask for the next start of the server's container: to set the data aside, or to put it back. */
type Request = "copy-anew" | "keep-data";

export const request = (disk: string, what: Request): Promise<void> =>
    writeFile(`${disk}/${what}`, "");

/** Resolves to false if there was no such request. */
export const withdraw = async (disk: string, what: Request): Promise<boolean> =>
    (await unlessMissing(unlink(`${disk}/${what}`).then(() => true))) ?? false;

const oldData = (disk: string): string => `${disk}/data.old`;

/** Whether the member's data was set aside. */
export const hasOldData = (disk: string): Promise<boolean> => exists(oldData(disk));

/** Makes room for a copy. The folder is renamed first, so that a part of it is never put back. */
export async function removeOldData(disk: string): Promise<void> {
    const removed = `${oldData(disk)}.removed`;
    await removeAll(removed);
    await unlessMissing(rename(oldData(disk), removed));
    await removeAll(removed);
}

/** The command `copy-anew` has checked the other members. After this many seconds that check says nothing. */
export const REQUEST_SECONDS = 600;
/** The free bytes with which the previous data stays beside an empty server, which takes about 200 MiB. */
const ROOM_FOR_BOTH = 512 * MIB;

/** Carries out a request while no server runs. Its file is removed last, so after an interruption the work continues. */
export async function carryOutRequests({
    name,
    plan: { disk },
    pod: { log },
}: Member): Promise<void> {
    const [data, old] = [`${disk}/data`, oldData(disk)];
    const copy = await unlessMissing(stat(`${disk}/copy-anew`));
    if (copy && Date.now() - copy.mtimeMs > REQUEST_SECONDS * 1000) {
        log(
            `the request for a new copy is older than ${REQUEST_SECONDS} seconds: ${name} keeps its data`,
        );
    } else if (copy) {
        // In a young cluster the member would otherwise replicate everything (decide/seeding.ts), and the logs may lack what is missing.
        await setMarker(disk, { is: "discarded", previous: "-" });
        const mayStay = !(await exists(old)) && (await spaceOf(disk)).free >= ROOM_FOR_BOTH;
        if (mayStay) await unlessMissing(rename(data, old));
        await removeAll(data);
        log(`${name} starts empty, and gets a copy of the primary's data`);
        if (await exists(old)) log(`the previous data stays in ${old} until that copy begins`);
    } else if ((await exists(`${disk}/keep-data`)) && (await exists(old))) {
        await removeAll(data);
        await setMarker(disk, { is: "none" });
        await rename(old, data);
        log(`${name} has its previous data again`);
    }
    await withdraw(disk, "copy-anew");
    await withdraw(disk, "keep-data");
}

/**
 * Whether the disk has a data directory. No server starts without its dictionary, so a directory without one is set aside: it was emptied
 * by hand, and may still have other files.
 */
export async function keepsDataDirectory({
    name,
    plan: { disk },
    pod: { log },
}: Member): Promise<boolean> {
    const files = await unlessMissing(readdir(`${disk}/data`));
    if (!files) return false;
    // During a copy the file has a suffix.
    if (files.some((file) => file.startsWith("mysql.ibd"))) return true;
    const remains = `${disk}/data.remains-${Math.floor(Date.now() / 1000)}`;
    await rename(`${disk}/data`, remains);
    log(
        `the data directory of ${name} has no mysql.ibd: it is moved to ${remains}, and the member starts empty. ` +
            "Delete that directory if the disk has no room for a second copy of the data",
    );
    return false;
}
