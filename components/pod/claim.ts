// Enlarges the claim of a member's disk, up to `storage.maxSize`. Pulumi writes that limit into an annotation of the claim, so a change of
// it restarts nothing. The admission policy refuses a larger request, and every other change (engines/shared.ts).

import { binaryQuantity, GIB, parseQuantity } from "../specification/quantity";
import { MAX_SIZE_ANNOTATION } from "../plan/names";
import type { KubernetesObject } from "./kubernetes";
import { GROWS_AT, type Growth } from "./report";

/** A disk that is {@link GROWS_AT} full grows by a quarter. A fuller one grows by more, and has the same share free afterwards. */
const STEP = 1.25;

export type Sizes = Omit<Growth, "pendingSince">;

/** `undefined` for a claim without a limit, or without a disk. */
export function sizesOf({
    metadata,
    spec,
    status,
}: KubernetesObject<"persistentvolumeclaims">): Sizes | undefined {
    const limit = metadata.annotations?.[MAX_SIZE_ANNOTATION];
    const capacity = status?.capacity?.storage;
    if (limit === undefined || capacity === undefined) return undefined;
    return {
        limit: parseQuantity(limit),
        requested: parseQuantity(spec.resources.requests.storage),
        capacity: parseQuantity(capacity),
    };
}

export const isPending = ({ requested, capacity }: Sizes): boolean => capacity < requested;

/**
 * The size to request for data that takes this share of the disk; `undefined` if the claim stays as it is. Clouds limit how often a disk
 * grows, so one growth must end before the next one begins. Their disks have whole GiB.
 */
export function nextSize(sizes: Sizes, share: number): string | undefined {
    const { limit, capacity } = sizes;
    if (!(share >= GROWS_AT) || isPending(sizes) || capacity >= limit) return undefined;
    const wanted = Math.ceil((capacity / GIB) * (share / GROWS_AT) * STEP) * GIB;
    return binaryQuantity(Math.min(wanted, limit));
}

/** The patch for a larger request. It fails with a conflict if Pulumi or a person has changed the claim since it was read. */
export const requesting = (
    { metadata: { resourceVersion } }: KubernetesObject<"persistentvolumeclaims">,
    storage: string,
): object => ({ metadata: { resourceVersion }, spec: { resources: { requests: { storage } } } });
