// The driver `dynamic`: disks from a StorageClass, which is a named one, one that Quorum creates, or the default of Kubernetes.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { objectNames } from "../plan/names";
import type { Cluster } from "../objects/cluster";
import { claimOf, classForEver, NOT_AWAITED, type Storage } from "../objects/disk";

/** After an adoption, the earlier stack is still a manager of the size. `MemberDisks` has no other source of this annotation. */
const FORCED = { "pulumi.com/patchForce": "true" };

export function openDynamic(cluster: Cluster): Storage {
    const { spec, adoptingProvider, isProtected } = cluster;
    const { storage } = spec;
    const made = registerClass(cluster);
    // Plain text: if the StorageClass is recreated, the claims stay.
    const className = made ? objectNames(spec).storageClass : storage.className;
    return {
        diskOf: (member, component, newSize) => {
            const { size, annotations, ignoreChanges } = claimOf(cluster.facts, member, newSize);
            const { named, metadata, options } = cluster
                .ofMember(member)
                .below(component)
                .after(made ? [made] : []);
            const claim = new k8s.core.v1.PersistentVolumeClaim(
                named(`${member.name}-disk`),
                {
                    metadata: {
                        ...metadata(member.name),
                        annotations: { ...NOT_AWAITED, ...FORCED, ...annotations },
                    },
                    spec: {
                        accessModes: ["ReadWriteOnce"],
                        storageClassName: className,
                        resources: { requests: { storage: size } },
                    },
                },
                {
                    ...options,
                    // In the cluster's own namespace, Pulumi deletes no claim, not even with --replace or an edited state. The membership
                    // job deletes the claims of retired members. With `onDelete: delete`, the others are deleted with the namespace. An
                    // existing namespace stays, so there Pulumi deletes them, unless the database is protected.
                    retainOnDelete:
                        spec.createNamespace || storage.onDelete === "keep" || isProtected,
                    ignoreChanges,
                    provider: adoptingProvider,
                },
            );
            return {
                claim,
                place: pulumi.interpolate`StorageClass ${className ?? "(default)"}`,
            };
        },
    };
}

/** The cluster's own StorageClass, if the specification names a provisioner for it. */
function registerClass({ spec, named, labels, parent }: Cluster) {
    const { provisioner, parameters } = spec.storage;
    return (
        provisioner &&
        new k8s.storage.v1.StorageClass(
            named(`${spec.name}-disks`),
            {
                metadata: { name: objectNames(spec).storageClass, labels: labels() },
                provisioner,
                parameters,
                allowVolumeExpansion: true,
                // A disk is created in the zone of its pod, not in one that the provisioner chooses.
                volumeBindingMode: "WaitForFirstConsumer",
                // A disk is deleted with its claim, as in most clouds' own classes, and `storage.onDelete` decides about the claim. With
                // `Retain`, which cannot change later, disks would stay after their claims were deleted.
                reclaimPolicy: "Delete",
            },
            { parent, ignoreChanges: classForEver(spec) },
        )
    );
}
