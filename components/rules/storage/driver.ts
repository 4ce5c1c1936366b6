// The interface of storage drivers, which provide the members' disks.

import type { z } from "zod";
import type { Problem } from "../../specification/problems";
import type { ClusterSpec, CompleteSpec } from "../../specification/spec";
import type { Plan } from "../../plan/topology";
import { MOVE_DATA } from "../../specification/wording";

/** The keys below `storage` that only one driver has. */
export type DriverKey = Exclude<
    keyof ClusterSpec["storage"],
    "driver" | "size" | "maxSize" | "onDelete"
>;

/** The rules of one storage driver. */
export interface StorageDriver {
    /** @internal The driver's own keys with their schemas (specification/keys). Other drivers refuse these keys. */
    readonly keys: Readonly<Partial<Record<DriverKey, z.ZodType>>>;
    /** The problems of an unchecked input for this driver. */
    readonly problems: (input: unknown) => Problem[];
    /** The problems of a specification and its planned members. */
    readonly planProblems: (spec: CompleteSpec, plan: Plan) => Problem[];
    /** Why a disk cannot grow; left out if it can. */
    readonly cannotGrow?: string;
    /** What stays when a claim is deleted, as a sentence; left out if the disk is deleted with its claim. */
    readonly leftBehind?: string;
    /** What happens to the disk of a member that has left, as part of a sentence. Default: it is deleted. */
    readonly afterLeaving?: (spec: ClusterSpec, member: string) => string;
    /**
     * Whether Quorum creates the disk and binds the claim to it from the start. Then the specification must name zones. Otherwise
     * Kubernetes chooses the disk, and a claim that was never bound has no data.
     */
    readonly bindsAtOnce: boolean;
    /** Whether the membership job deletes the claims of members that leave. Pulumi then deletes no claims. */
    readonly leavesClaims: (spec: ClusterSpec) => boolean;
}

export const EMPTY_DISKS = `cannot change in a running cluster: existing disks stay as they are, and new members would get different ones. ${MOVE_DATA}`;

/** The old specification, as far as claims depend on it. */
type Unbound = Pick<ClusterSpec, "namespace"> & {
    readonly plan: Plan;
    readonly disks: Pick<StorageDriver, "bindsAtOnce">;
};

/**
 * Adds to a reason what can be done about claims that were never bound. Kubernetes does not change such a claim, not even its
 * size. But it has no data, so it can be deleted and recreated.
 */
export const unboundClaims =
    (reason: string) =>
    (old: Unbound, isReached: boolean): string => {
        const claims = old.plan.members.map(({ name }) => name);
        const remove = `kubectl --namespace ${old.namespace} delete pvc ${claims.join(" ")}`;
        const volumes = claims.map((name) => `${old.namespace}-${name}`).join(" ");
        return isReached
            ? reason
            : old.disks.bindsAtOnce
              ? `${reason} Existing claims stay as they are. If they hold no data, they can be recreated: ${remove}; kubectl ` +
                `delete pv ${volumes}; then pulumi up --refresh.`
              : `${reason} Claims that never bound (Pending) hold no data and can be recreated: ${remove}, then pulumi up --refresh.`;
    };
