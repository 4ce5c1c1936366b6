// Enlarges the first member's disk before the origin job fills it. The original's disks may have grown far beyond `storage.size`, and no
// agent runs yet.

import { spaceOf } from "../agent/disk";
import { isPending, nextSize, requesting, sizesOf } from "../claim";
import { log, messageOf } from "../log";
import { SLOW_GROWTH_SECONDS } from "../report";
import { waitFor } from "../wait";
import { formatBytes } from "./catalogue";
import { getObject, patchObject } from "./objects";
import type { Task } from "./task";

/** Does nothing without `storage.maxSize`. A disk that does not grow may still be large enough, so the next step decides that. */
export async function makeRoom(
    { task, folder }: { readonly task: Task; readonly folder: string },
    bytesNeeded: () => Promise<number> | number,
): Promise<void> {
    if (task.claim === undefined) return;
    const reference = { namespace: task.cluster.namespace, name: task.claim };
    const settled = async () => {
        const claim = await waitFor({ seconds: SLOW_GROWTH_SECONDS, every: 2 }, async () => {
            const found = await getObject("persistentvolumeclaims", reference);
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
        const size = sizes && nextSize(sizes, bytes / (await spaceOf(folder)).size);
        if (size === undefined) return;
        log(`the data needs ${formatBytes(bytes)}: the disk of ${task.claim} grows to ${size}`);
        await patchObject("persistentvolumeclaims", reference, requesting(claim, size));
        await settled();
    } catch (error) {
        log(`the disk of ${task.claim} keeps its size: ${messageOf(error)}`);
    }
}
