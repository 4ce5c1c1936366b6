// A lock between runs of the command line: a file that names its holder. If the holder has died (kill -9, reboot), the next run takes the
// lock over.

import {
    existsSync,
    linkSync,
    mkdirSync,
    readFileSync,
    renameSync,
    rmdirSync,
    rmSync,
    writeFileSync,
} from "node:fs";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { identify, isAlive, type ProcessIdentity } from "./process-identity.js";

const POLL_MILLISECONDS = 500;

function holderOf(file: string): ProcessIdentity | undefined {
    try {
        return JSON.parse(readFileSync(file, "utf8")) as ProcessIdentity;
    } catch {
        return undefined;
    }
}

function tryTake(file: string): boolean {
    const own = `${file}.${process.pid}`;
    // Another process may have removed the folder since the last attempt.
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(own, JSON.stringify(identify(process.pid)));
    try {
        // link(2) fails when the name exists, and the file is complete when the name appears.
        linkSync(own, file);
        return true;
    } catch {
        return false;
    } finally {
        rmSync(own, { force: true });
    }
}

/** Deletes a dead holder's file. Only one of several waiting processes can rename the file, and that one deletes it. */
function clearStale(file: string, stale: ProcessIdentity | undefined): void {
    const aside = `${file}.stale.${process.pid}`;
    try {
        renameSync(file, aside);
    } catch {
        return;
    }
    const moved = holderOf(aside);
    if (moved !== undefined && moved.pid !== stale?.pid && isAlive(moved)) {
        // Another process was faster, and this is already the lock of a living holder.
        renameSync(aside, file);
        return;
    }
    rmSync(aside, { force: true });
}

/**
 * Runs `work` while holding the lock `file`. Waits as long as another holder lives.
 *
 * @param onWait called once, with the holder's pid, if another process holds the lock
 */
export async function withLock<T>(
    file: string,
    work: () => Promise<T>,
    onWait: (pid: number) => void = () => undefined,
): Promise<T> {
    let waiting = false;
    while (!tryTake(file)) {
        const holder = holderOf(file);
        // It was just released, and may be another's by now.
        if (holder === undefined && (!existsSync(file) || holderOf(file))) continue;
        if (holder === undefined || !isAlive(holder)) {
            clearStale(file, holder);
            continue;
        }
        if (!waiting) onWait(holder.pid);
        waiting = true;
        await sleep(POLL_MILLISECONDS);
    }
    try {
        return await work();
    } finally {
        rmSync(file, { force: true });
    }
}

/** Removes the folder of a lock, unless it has a file. */
export function removeFolderOf(file: string): void {
    try {
        rmdirSync(dirname(file));
    } catch (error) {
        if (!["ENOENT", "ENOTEMPTY"].includes((error as { code: string }).code)) throw error;
    }
}
