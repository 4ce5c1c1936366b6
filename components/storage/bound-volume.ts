// A volume for an existing disk, and the claim that is bound to the volume from the start.

import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import { objectNames, VOLUME_ANNOTATION } from "../plan/names";
import type { Member } from "../plan/topology";
import type { Cluster } from "../objects/cluster";
import { type ClaimParts, type Disk, NOT_AWAITED } from "../objects/disk";

/**
 * The fields of a volume that keep the value with which it was created. A change of its source would replace the volume, and Kubernetes
 * refuses a change of the others.
 */
const VOLUME_FOR_EVER = [
    "accessModes",
    "claimRef",
    "nodeAffinity",
    "persistentVolumeReclaimPolicy",
];

export interface BoundVolume {
    /** The disk, as the volume names it. */
    readonly source: Pick<k8s.types.input.core.v1.PersistentVolumeSpec, "csi" | "local">;
    /** The StorageClass and the disk. */
    readonly dependsOn: readonly pulumi.Resource[];
    /** The nodes that can use the disk, by a label. */
    readonly nodes: { readonly key: string; readonly values: readonly string[] };
    /** Whether Kubernetes can grow the disk. Then Kubernetes updates the capacity of the volume, and Pulumi leaves it as it is. */
    readonly grows: boolean;
    readonly claim: ClaimParts;
    /** Annotations of the claim that say what Pulumi waits for. Default: nothing. */
    readonly awaited?: Readonly<Record<string, string>>;
    /** A text that no copy of the disk has (pod/stamp.ts). */
    readonly identity: pulumi.Input<string>;
    /** {@link Disk.place} */
    readonly place: Disk["place"];
}

/** Registers the volume and the claim. They name each other by plain text, so neither is replaced if another resource is recreated. */
export function registerBoundVolume(
    { spec, named, labels, metadata, parent, options, adoptingProvider }: Cluster,
    member: Member,
    disk: BoundVolume,
): Disk {
    const { source, nodes, awaited = NOT_AWAITED } = disk;
    const { size, annotations, ignoreChanges } = disk.claim;
    const volumeName = `${spec.namespace}-${member.name}`;
    const common = {
        accessModes: ["ReadWriteOnce"],
        storageClassName: objectNames(spec).storageClass,
    };
    const expression = { key: nodes.key, operator: "In", values: [...nodes.values] };
    const forEver = [
        ...VOLUME_FOR_EVER,
        ...Object.keys(source),
        "storageClassName",
        ...(disk.grows ? ["capacity"] : []),
    ];
    const volume = new k8s.core.v1.PersistentVolume(
        named(`${member.name}-volume`),
        {
            metadata: { name: volumeName, labels: labels() },
            spec: {
                ...common,
                capacity: { storage: size },
                // With `Delete`, Kubernetes would delete the disk without Pulumi.
                persistentVolumeReclaimPolicy: "Retain",
                claimRef: { namespace: spec.namespace, name: member.name },
                ...source,
                nodeAffinity: {
                    required: { nodeSelectorTerms: [{ matchExpressions: [expression] }] },
                },
            },
        },
        {
            parent,
            dependsOn: [...disk.dependsOn],
            ignoreChanges: forEver.map((field) => `spec.${field}`),
        },
    );
    const claim = new k8s.core.v1.PersistentVolumeClaim(
        named(`${member.name}-disk`),
        {
            metadata: {
                ...metadata(member.name),
                annotations: { ...awaited, ...annotations, [VOLUME_ANNOTATION]: disk.identity },
            },
            spec: { ...common, volumeName, resources: { requests: { storage: size } } },
        },
        {
            parent,
            dependsOn: [...options.dependsOn, volume],
            ignoreChanges,
            provider: adoptingProvider,
        },
    );
    return { claim, place: disk.place };
}
