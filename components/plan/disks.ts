// The sizes of the members' disks. `storage.size` is only a floor: claims also grow by their agents (pod/claim.ts), and by hand.

import { parseQuantity } from "../specification/quantity";
import { compareSeries } from "../specification/series";
import type { ClusterSpec } from "../specification/spec";
import type { Plan } from "./topology";

/** The part of the running state that decides the sizes. */
export interface FoundDisks {
    readonly claims: readonly FoundClaim[];
    readonly inventory?: { readonly release?: string } | undefined;
}

interface FoundClaim {
    readonly name: string;
    /** The requested size. */
    readonly size: string;
    /** The size of the disk; left out while there is none. */
    readonly capacity?: string;
    /** `storage.size` of the last update that has set the request. */
    readonly configured?: string;
}

/** All sizes are Kubernetes quantities. */
export interface DiskSizes {
    /** The size that all planned members have after this update. */
    readonly smallest: string;
    /** The size of a new member's disk. It has room for the data of any other member. */
    readonly largest: string;
    /** The size that a disk can reach before the next update. */
    readonly ceiling: string;
    /** The request of a member's claim after this update; `undefined` if the claim does not exist yet. */
    readonly requestOf: (member: string) => string | undefined;
    /** Whether this update sets that request. Otherwise it keeps the one that the claim has at that moment. */
    readonly isResized: (member: string) => boolean;
}

/** The first Kubernetes release that accepts a smaller request again, as long as the disk is still smaller (RecoverVolumeExpansionFailure). */
const TAKES_BACK = "1.32";

/** Whether Kubernetes lets a claim that waits for its growth go back to this size. */
export const canGoBack = ({ inventory }: FoundDisks, { capacity }: FoundClaim, size: string) =>
    compareSeries(inventory?.release ?? "1.0", TAKES_BACK) >= 0 &&
    capacity !== undefined &&
    parseQuantity(capacity) < parseQuantity(size);

/** Whether `storage.size` has asked for the claim's size. An update takes only such a request back, and none of an agent or a person. */
export const isConfigured = ({ size, configured }: FoundClaim): boolean =>
    configured !== undefined && parseQuantity(configured) === parseQuantity(size);

/** The smallest first. */
export const bySize = (sizes: readonly string[]): string[] =>
    [...sizes].sort((one, other) => parseQuantity(one) - parseQuantity(other));

/** Without the running state, every disk has `storage.size`. */
export function diskSizesOf(
    { storage: { size: floor, maxSize = floor } }: Pick<ClusterSpec, "storage">,
    { members }: Pick<Plan, "members">,
    found?: FoundDisks,
): DiskSizes {
    const claims = new Map(found?.claims.map((claim) => [claim.name, claim]));
    const above = (size: string) => parseQuantity(size) - parseQuantity(floor);
    const isResized = (member: string) => {
        const claim = claims.get(member);
        if (!claim) return !found;
        if (above(claim.size) <= 0) return above(claim.size) < 0;
        return isConfigured(claim) && canGoBack(found!, claim, floor);
    };
    // A request may never be fulfilled, and a volume may be much larger than its request. So the smaller one counts.
    const reachedBy = ({ size, capacity = floor }: FoundClaim) => {
        const [reached = floor] = bySize([size, capacity]);
        return above(reached) > 0 ? reached : floor;
    };
    const largest = bySize([floor, ...[...claims.values()].map(reachedBy)]).at(-1)!;
    const planned = members.flatMap(({ name }) => claims.get(name) ?? []).map(reachedBy);
    return {
        smallest: bySize([...planned, largest])[0]!,
        largest,
        ceiling: bySize([largest, maxSize]).at(-1)!,
        requestOf: (member) => (isResized(member) ? floor : claims.get(member)?.size),
        isResized,
    };
}
