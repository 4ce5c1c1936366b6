// The driver `gce-disk`: for each member a disk on Google Cloud, a PersistentVolume for it, and the claim.

import { Disk as ZonalDisk } from "@pulumi/gcp/compute/disk";
import { RegionDisk } from "@pulumi/gcp/compute/regionDisk";
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import { CSI_DRIVER } from "../specification/keys/machine-families";
import { binaryQuantity, GIB } from "../specification/quantity";
import type { ClusterSpec } from "../specification/spec";
import { type DiskPlan, diskPlanOf, regionOf } from "../plan/gke";
import { cloudLabels, objectNames } from "../plan/names";
import type { Cluster } from "../objects/cluster";
import { classForEver, type Storage } from "../objects/disk";
import { registerBoundVolume } from "./bound-volume";

/** The label with which Google's CSI driver names the zone of a node. */
const ZONE = "topology.gke.io/zone";

/**
 * The inputs of a disk whose change would replace it (terraform-provider-google-beta 93c65b2, resource_compute_disk.go), and its size. A
 * replacement would detach the disk from the running member and delete it. So these inputs keep the value with which the disk was created,
 * whatever the configuration says, and also after the disk was grown by hand. A disk grows through its claim.
 */
const EVERY_DISK_FOR_EVER = [
    ...["name", "project", "type", "size", "diskEncryptionKey", "description", "interface"],
    ...["asyncPrimaryDisk", "guestOsFeatures", "licenses", "physicalBlockSizeBytes"],
    ...["snapshot", "sourceDisk", "sourceImageEncryptionKey", "sourceSnapshotEncryptionKey"],
];
const DISK_FOR_EVER = [
    ...EVERY_DISK_FOR_EVER,
    ...["zone", "architecture", "enableConfidentialCompute", "image", "multiWriter", "params"],
    ...["resourcePolicies", "sourceInstantSnapshot", "sourceStorageObject", "storagePool"],
];
const REGION_DISK_FOR_EVER = [...EVERY_DISK_FOR_EVER, "region", "replicaZones"];

const diskLabels = (spec: ClusterSpec) => ({ ...cloudLabels(spec), "quorum-engine": spec.engine });

export function openGceDisks(cluster: Cluster): Storage {
    const { spec, named, labels, parent } = cluster;
    const names = objectNames(spec);
    const storageClass = new k8s.storage.v1.StorageClass(
        named(`${spec.name}-disks`),
        {
            metadata: { name: names.storageClass, labels: labels() },
            provisioner: CSI_DRIVER,
            // Kubernetes lets a claim grow only if its class allows it, whatever created the volume.
            allowVolumeExpansion: true,
            volumeBindingMode: "WaitForFirstConsumer",
            reclaimPolicy: "Retain",
        },
        { parent, ignoreChanges: classForEver(spec) },
    );
    return {
        diskOf: (member, component) => {
            const own = cluster.ofMember(member).below(component);
            const plan = diskPlanOf(spec, member);
            const disk = registerDisk(own, plan);
            const size = binaryQuantity(plan.gib * GIB);
            return registerBoundVolume(own, member, {
                source: { csi: { driver: CSI_DRIVER, volumeHandle: plan.id, fsType: "ext4" } },
                dependsOn: [storageClass, disk],
                nodes: { key: ZONE, values: zonesOf(plan) },
                grows: true,
                size,
                annotations: {
                    // Waits until the member's file system has grown, too, which the provider does not do by itself. The provider compares
                    // the size as text.
                    "pulumi.com/waitFor": `jsonpath={.status.capacity.storage}=${size}`,
                },
                place: plan.id,
            });
        },
    };
}

const zonesOf = ({ zone, replicaZone }: DiskPlan): string[] =>
    replicaZone === undefined ? [zone] : [zone, replicaZone];

/** Registers the disk, or with `adopt` imports the disk of this name that an earlier stack kept. */
function registerDisk({ spec, named, parent }: Cluster, plan: DiskPlan): pulumi.Resource {
    const { disk, onDelete } = spec.storage;
    const args = {
        name: plan.name,
        project: spec.gke!.project!,
        type: plan.type,
        size: plan.gib,
        labels: diskLabels(spec),
        ...(disk?.iops !== undefined && { provisionedIops: disk.iops }),
        ...(disk?.throughput !== undefined && { provisionedThroughput: disk.throughput }),
    };
    const options = {
        parent,
        retainOnDelete: onDelete === "keep",
        ...(spec.adopt && { import: plan.id }),
    };
    const key = disk?.kmsKey;
    // Terraform reads no labels from an imported disk, and Pulumi CLIs before 2026 refuse an import whose inputs differ from what was read.
    const ofOthers = spec.adopt ? ["labels"] : [];
    return plan.replicaZone === undefined
        ? new ZonalDisk(
              named(plan.name),
              {
                  ...args,
                  zone: plan.zone,
                  ...(key !== undefined && { diskEncryptionKey: { kmsKeySelfLink: key } }),
              },
              { ...options, ignoreChanges: [...DISK_FOR_EVER, ...ofOthers] },
          )
        : new RegionDisk(
              named(plan.name),
              {
                  ...args,
                  region: regionOf(plan.zone),
                  replicaZones: [plan.zone, plan.replicaZone],
                  ...(key !== undefined && { diskEncryptionKey: { kmsKeyName: key } }),
              },
              { ...options, ignoreChanges: [...REGION_DISK_FOR_EVER, ...ofOthers] },
          );
}
