// Members' disks: the interface that every storage driver implements, and options that all claims have.

import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import { allowedBy } from "../specification/allowances";
import type { ClusterSpec } from "../specification/spec";
import type { JobFacts } from "../plan/facts";
import { MAX_SIZE_ANNOTATION, SIZE_ANNOTATION } from "../plan/names";
import type { Member } from "../plan/topology";
import { STORAGE_DRIVERS } from "../rules/storage";

/** The disk of one member. */
export interface Disk {
    /** The claim that the member's pod mounts. */
    readonly claim: k8s.core.v1.PersistentVolumeClaim;
    /** Where the data is, for the outputs: a StorageClass, or node and directory. */
    readonly place: pulumi.Input<string>;
}

/** An opened storage driver. Opening it has registered the objects that all disks of a Kubernetes cluster share. */
export interface Storage {
    /** Registers the disk of one member below the member's component. `newSize` is as in {@link claimOf}. */
    diskOf(member: Member, component: pulumi.Resource, newSize?: pulumi.Output<string>): Disk;
}

/**
 * The fields of a claim whose change would replace the claim, and delete the member's data with it (pulumi-kubernetes, provider/diff.go).
 * They keep the value with which the claim was created, whatever the configuration or another release of Quorum says.
 */
const CLAIM_FOR_EVER = [
    "spec.accessModes",
    "spec.selector",
    "spec.storageClassName",
    "spec.volumeName",
];

/** A claim's request, and the annotation that says whether `storage.size` has made it. An update changes both, or neither. */
const REQUEST = ["spec.resources.requests.storage", `metadata.annotations["${SIZE_ANNOTATION}"]`];

/** The parts of a claim that are the same for all drivers. */
export interface ClaimParts {
    readonly size: pulumi.Input<string>;
    readonly annotations: Readonly<Record<string, string>>;
    readonly ignoreChanges: string[];
}

/** `newSize` is the size of a claim that does not exist yet. Default: that of the largest disk. */
export function claimOf(
    { spec: { storage }, diskSizes }: JobFacts,
    { name }: Member,
    newSize: pulumi.Input<string> = diskSizes.largest,
): ClaimParts {
    // The claim may grow during the update. For the ignored request, the provider sends the value that it finds at that moment. For the
    // annotation it sends the state's value. So after a killed update, a request of `storage.size` can count as a person's, which is never lowered.
    const kept = diskSizes.isResized(name) ? [] : REQUEST;
    return {
        size: diskSizes.requestOf(name) ?? newSize,
        annotations: {
            [SIZE_ANNOTATION]: storage.size,
            ...(storage.maxSize !== undefined && { [MAX_SIZE_ANNOTATION]: storage.maxSize }),
        },
        ignoreChanges: [...CLAIM_FOR_EVER, ...kept],
    };
}

/**
 * Annotation of a claim that Pulumi does not wait for; the member that uses the claim waits for its disk. If the StorageClass binds with
 * the first consumer, the provider waits until a new claim is Pending. A claim that is already Bound, because an earlier stack kept it or
 * because it names its volume, is never Pending again: `pulumi up` would fail after 5 minutes.
 */
export const NOT_AWAITED = { "pulumi.com/skipAwait": "true" };

/**
 * The fields of a StorageClass that keep the value with which it was created, so that it is not replaced while claims use it. Only a
 * correction of a first update that did not complete (`allowChanges ["unfinished:storage.provisioner"]`) may replace it. The claims stay.
 */
export const classForEver = ({ allowChanges }: ClusterSpec): string[] => [
    ...["parameters", "provisioner"].filter(
        (key) => !allowedBy("unfinished", allowChanges).includes(`storage.${key}`),
    ),
    "reclaimPolicy",
    "volumeBindingMode",
];

/** Whether the membership job deletes the claims of retired members. Otherwise Pulumi deletes them. */
export const deletesClaims = (spec: ClusterSpec): boolean =>
    STORAGE_DRIVERS[spec.storage.driver].leavesClaims(spec);
