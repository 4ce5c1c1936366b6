// The driver `gce-disk`: for each member a disk on Google Cloud, a PersistentVolume for it, and the claim.

import { Disk as ZonalDisk } from "@pulumi/gcp/compute/disk";
import { RegionDisk } from "@pulumi/gcp/compute/regionDisk";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { CSI_DRIVER } from "../specification/keys/machine-families";
import { binaryQuantity, GIB, parseQuantity } from "../specification/quantity";
import type { ClusterSpec } from "../specification/spec";
import { type DiskPlan, diskPlanOf, gibOf, regionOf } from "../plan/gke";
import { cloudLabels, objectNames } from "../plan/names";
import { unknownText, valueIfKnown } from "../running/update";
import type { Cluster } from "../objects/cluster";
import { claimOf, classForEver, NOT_AWAITED, type Storage } from "../objects/disk";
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

/** Waits until the member's file system has the requested size, which the provider does not do by itself. The filter is that of RFC 9535. */
const GROWN = {
    "pulumi.com/waitFor": "jsonpath={.status.capacity[?(@ == $.spec.resources.requests.storage)]}",
};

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
        diskOf: (member, component, newSize) => {
            const own = cluster.ofMember(member).below(component);
            const { diskSizes } = own.facts;
            const plan = diskPlanOf(spec, member);
            const gib = newSize?.apply(wholeGib) ?? wholeGib(diskSizes.largest);
            const disk = registerDisk(own, plan, gib);
            // The claims of an earlier stack are gone with its Kubernetes cluster, so only the imported disk says how far it has grown.
            const size = pulumi
                .all([gib, spec.adopt ? disk.size : 0])
                .apply((sizes) => binaryQuantity(Math.max(...sizes) * GIB));
            const request = diskSizes.requestOf(member.name) ?? spec.storage.size;
            return registerBoundVolume(own, member, {
                source: { csi: { driver: CSI_DRIVER, volumeHandle: plan.id, fsType: "ext4" } },
                dependsOn: [storageClass, disk],
                nodes: { key: ZONE, values: zonesOf(plan) },
                grows: true,
                claim: claimOf(own.facts, member, size),
                // An update does not wait for a growth that an agent or a person has asked for. It may hang, and the update may be the remedy.
                awaited:
                    parseQuantity(request) > parseQuantity(spec.storage.size) ? NOT_AWAITED : GROWN,
                // A disk that was recreated from a snapshot has the same name, and another number. As an output of the disk, that number
                // would let Pulumi delete the claim together with the disk.
                identity: pulumi.output(
                    valueIfKnown(disk.diskId).then((id) => id ?? unknownText()),
                ),
                place: plan.id,
            });
        },
    };
}

const wholeGib = (size: string): number => Math.ceil(gibOf(size));

const zonesOf = ({ zone, replicaZone }: DiskPlan): string[] =>
    replicaZone === undefined ? [zone] : [zone, replicaZone];

/** Registers the disk, or with `adopt` imports the disk of this name that an earlier stack kept. */
function registerDisk(
    { spec, named, parent }: Cluster,
    plan: DiskPlan,
    gib: pulumi.Input<number>,
): ZonalDisk | RegionDisk {
    const { disk, onDelete } = spec.storage;
    const args = {
        name: plan.name,
        project: spec.gke!.project!,
        type: plan.type,
        size: gib,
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
