// The folders in which tests keep the data of real servers.
import { existsSync, mkdtempSync, readdirSync, rmSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const MEMORY = "/dev/shm";
/** Two files run at once, and the largest has 3 GiB of data. */
const LEAST_BYTES = 6 * 2 ** 30;

/** Servers wait for the disk whenever they create or copy their data. So that data is in memory if the machine has enough. */
function fastestPlace(): string {
    const { blocks, bsize } = statfsSync(MEMORY);
    return blocks * bsize >= LEAST_BYTES ? MEMORY : tmpdir();
}

export const remove = (folder: string): void =>
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 });

/** A new folder of this process. The folders that killed processes have left in that place are deleted. */
export function scratchFolder(place = fastestPlace()): string {
    for (const name of readdirSync(place)) {
        const [, owner] = /^quorum-servers-(\d+)-/.exec(name) ?? [];
        try {
            if (owner && !existsSync(`/proc/${owner}`)) remove(join(place, name));
        } catch {
            // A disk is still mounted in it.
        }
    }
    return mkdtempSync(join(place, `quorum-servers-${process.pid}-`));
}
