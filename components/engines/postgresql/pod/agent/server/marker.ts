// The file in which a disk says what its data is. It is outside of the data directory, because a copy or a rewind would bring the primary's.

import { existsSync, renameSync, rmSync } from "node:fs";
import { readTextIfAny, storeShared } from "../../../../../pod/shared-files";
import type { Marker, Seen } from "../decide/seen";
import type { Local } from "./local";
import { replaceTablespaces } from "./tablespaces";

interface Stored {
    readonly marker?: Marker;
    readonly isReleased?: true;
    /** The marker is that of the copy, which is still to replace the data directory. */
    readonly isOfCopy?: true;
}

const fileOf = ({ data }: Local) => `${data.path}.json`;
export const store = (local: Local, stored: Stored) =>
    storeShared(fileOf(local), JSON.stringify(stored));

/** Whether an agent has ever said what this data is. */
export const isMarked = (local: Local): boolean => existsSync(fileOf(local));

export const removeMarker = (local: Local): void => rmSync(fileOf(local), { force: true });

/** The folder of a copy that is under way. */
export const copyOf = ({ data }: Local): string => `${data.path}.copy`;

/** First completes a replacement that was interrupted. */
export async function readMarker(local: Local): Promise<Pick<Seen, "marker" | "isReleased">> {
    const text = readTextIfAny(fileOf(local)) || "{}";
    const { marker, isReleased = false, isOfCopy } = JSON.parse(text) as Stored;
    if (marker && isOfCopy) await replaceByCopy(local, marker);
    return { marker: local.data.isComplete ? marker : undefined, isReleased };
}

export function writeMarker(local: Local, marker: Marker): void {
    // A start that a killed agent has requested may come late. With this file it gives no primary.
    const signal = `${local.data.path}/standby.signal`;
    if (marker.isPrimary) rmSync(signal, { force: true });
    else storeShared(signal, "");
    store(local, { marker });
}

export const releaseData = (local: Local): void => store(local, { isReleased: true });

/** The first write decides: from then on the copy is the member's data. */
export async function replaceByCopy(local: Local, marker: Marker): Promise<void> {
    store(local, { marker, isOfCopy: true });
    if (existsSync(copyOf(local))) {
        await local.data.remove();
        await replaceTablespaces(local, copyOf(local));
        renameSync(copyOf(local), local.data.path);
        local.data.syncParent();
    }
    writeMarker(local, marker);
}
