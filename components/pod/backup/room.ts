// Room on a job's disk: how much is free, and how the origin job gets more.

import { spaceOf } from "../agent/disk";
import { isPending, nextSize, requesting, sizesOf } from "../claim";
import { messageOf, Refused } from "../log";
import { SLOW_GROWTH_SECONDS } from "../report";
import { type Clock, waitFor } from "../wait";
import { formatBytes } from "./catalogue";
import type { WorkContext } from "./context";

/** The longest wait for the space of deleted files, in seconds. */
const FREEING_SECONDS = 120;

/**
 * The free bytes of a folder's disk. A job deletes the files of its earlier attempt, and XFS frees them in the background. So this measures
 * until the number is `enough`, or has not risen for a second.
 */
async function freeBytesOf(
    clock: Clock,
    folder: string,
    enough: number,
    measure = spaceOf,
): Promise<number> {
    let free = -1;
    await waitFor({ seconds: FREEING_SECONDS, clock }, async () => {
        const before = free;
        ({ free } = await measure(folder));
        return free >= enough || free <= before;
    });
    return free;
}

/** Whether the folder's disk has that many free bytes, or has them once deleted files are freed. */
export const hasRoom = async (clock: Clock, folder: string, bytes: number): Promise<boolean> =>
    (await freeBytesOf(clock, folder, bytes)) >= bytes;

/** Refuses a work folder whose disk has fewer free bytes. `sizeKey` is the key that gives it more. */
export async function needRoom(
    { pod, files, folder }: WorkContext,
    bytes: number,
    sizeKey: string,
): Promise<void> {
    const free = await freeBytesOf(pod.clock, folder, bytes, files.spaceOf);
    if (bytes > free) {
        throw new Refused(
            `the restore needs at least ${formatBytes(bytes)}, and the disk has ${formatBytes(free)}: raise ${sizeKey}`,
        );
    }
}

/**
 * Enlarges the first member's disk before the origin job fills it. The original's disks may have grown far beyond `storage.size`, and no
 * agent runs yet. Does nothing without `storage.maxSize`. A disk that does not grow may still be large enough, so the next step decides that.
 */
export async function makeRoom(
    { pod, task, files, folder }: WorkContext,
    bytesNeeded: () => Promise<number> | number,
): Promise<void> {
    if (task.claim === undefined) return;
    const [{ local, clock, log }, name] = [pod, task.claim];
    const settled = async () => {
        const claim = await waitFor({ seconds: SLOW_GROWTH_SECONDS, every: 2, clock }, async () => {
            const found = await local.get("persistentvolumeclaims", name);
            const sizes = sizesOf(found);
            return sizes && isPending(sizes) ? undefined : found;
        });
        if (!claim) throw new Error(`Kubernetes has not grown it within ${SLOW_GROWTH_SECONDS} s`);
        return claim;
    };
    try {
        // An interrupted job may have begun a growth.
        const [claim, bytes] = [await settled(), await bytesNeeded()];
        const sizes = sizesOf(claim);
        const size = sizes && nextSize(sizes, bytes / (await files.spaceOf(folder)).size);
        if (size === undefined) return;
        log(`the data needs ${formatBytes(bytes)}: the disk of ${task.claim} grows to ${size}`);
        await local.patch("persistentvolumeclaims", name, requesting(claim, size));
        await settled();
    } catch (error) {
        log(
            `the disk of ${task.claim} keeps its size: ${messageOf(error)}. If the data does not fit, raise quorum:storage.size`,
        );
    }
}
