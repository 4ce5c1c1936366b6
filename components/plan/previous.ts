// The release whose programs a major upgrade needs, where the new image has only the new version.

import { majorOf } from "../specification/series";
import type { CompleteSpec } from "../specification/spec";

export interface Previous {
    readonly major: number;
    readonly image: string;
}

/** What the running cluster says about that. */
export interface FoundRelease {
    readonly record?: { readonly major: string; readonly previous: Previous | undefined };
    readonly reached?: { readonly specification: unknown };
}

/** It stays after the upgrade until the image changes again, because its removal restarts the members. */
export function previousOf(
    { image, version }: CompleteSpec,
    { record, reached }: FoundRelease = {},
): Previous | undefined {
    const last = reached?.specification as
        Partial<Pick<CompleteSpec, "image" | "version">> | undefined;
    const [major, stored] = [
        majorOf(record?.major || (last?.version ?? version)),
        record?.previous,
    ];
    if (major >= majorOf(version)) {
        const isOfThisImage = last?.image === image || majorOf(last?.version ?? version) < major;
        return stored && stored.major < majorOf(version) && isOfThisImage ? stored : undefined;
    }
    if (stored?.major === major) return stored;
    return last?.image !== undefined && last.image !== image
        ? { major, image: last.image }
        : undefined;
}
