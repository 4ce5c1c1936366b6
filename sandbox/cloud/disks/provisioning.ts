// Creates and deletes disks for claims of storage classes with Google's driver, as external-provisioner does.

import type {
    V1PersistentVolume,
    V1PersistentVolumeClaim,
    V1StorageClass,
    V1VolumeAttachment,
} from "@kubernetes/client-node";
import { closeSync, mkdirSync, openSync, truncateSync } from "node:fs";
import { dirname } from "node:path";
import type { Sandbox } from "../../cluster/plan.js";
import { nodesOf } from "../../cluster/registry.js";
import { ApiError, Listing, type Api } from "../../controllers/api.js";
import { log, type Controller } from "../../controllers/controller.js";
import { quantityToBytes } from "../../controllers/quantity.js";
import { apiOf } from "../control-planes.js";
import { EVERY_CLUSTER, zonalDiskPath } from "../paths.js";
import type { ClusterStatus, DiskStatus } from "../status.js";
import type { Cloud } from "../store.js";
import { DRIVER, GIB, TOPOLOGY_KEY } from "./driver.js";

/** external-provisioner's finalizer. It keeps a volume's object until its disk is deleted. */
const FINALIZER = "external-provisioner.volume.kubernetes.io/finalizer";
/** Kubernetes' annotation with the scheduler's choice for a claim that waits for its first consumer. */
const SELECTED_NODE = "volume.kubernetes.io/selected-node";
const PROVISIONED_BY = "pv.kubernetes.io/provisioned-by";

/** The driver's default for a class without a type. */
const DEFAULT_TYPE = "pd-standard";

const VOLUMES = "/api/v1/persistentvolumes";

/** The zones that a class allows. Undefined: all zones. */
function allowedZones({ allowedTopologies }: V1StorageClass): string[] | undefined {
    return allowedTopologies?.flatMap(({ matchLabelExpressions = [] }) =>
        matchLabelExpressions.flatMap(({ key, values }) => (key === TOPOLOGY_KEY ? values : [])),
    );
}

/** The volume to create for a claim and its disk. Pure. */
function volumeFor(
    claim: V1PersistentVolumeClaim,
    storageClass: V1StorageClass,
    disk: { readonly handle: string; readonly zone: string; readonly size: number },
) {
    const { name, namespace, uid } = claim.metadata!;
    return {
        apiVersion: "v1",
        kind: "PersistentVolume",
        metadata: {
            name: `pvc-${uid!}`,
            annotations: { [PROVISIONED_BY]: DRIVER },
            finalizers: [FINALIZER],
        },
        spec: {
            capacity: { storage: `${disk.size}Gi` },
            accessModes: claim.spec?.accessModes ?? ["ReadWriteOnce"],
            persistentVolumeReclaimPolicy: storageClass.reclaimPolicy ?? "Delete",
            storageClassName: storageClass.metadata!.name!,
            volumeMode: "Filesystem",
            csi: { driver: DRIVER, volumeHandle: disk.handle, fsType: "ext4" },
            claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", name, namespace, uid },
            nodeAffinity: {
                required: {
                    nodeSelectorTerms: [
                        {
                            matchExpressions: [
                                { key: TOPOLOGY_KEY, operator: "In", values: [disk.zone] },
                            ],
                        },
                    ],
                },
            },
        },
    };
}

export class ProvisioningController implements Controller {
    readonly name: string;
    readonly sources: Controller["sources"];
    readonly #api: Api;
    readonly #claims: Listing<V1PersistentVolumeClaim>;
    readonly #volumes: Listing<V1PersistentVolume>;
    readonly #classes: Listing<V1StorageClass>;
    readonly #attachments: Listing<V1VolumeAttachment>;

    constructor(
        private readonly cloud: Cloud,
        private readonly sandbox: Sandbox,
    ) {
        this.name = `provisioning disks in ${sandbox.name}`;
        this.#api = apiOf(sandbox);
        this.#claims = new Listing(this.#api, "/api/v1/persistentvolumeclaims");
        this.#volumes = new Listing(this.#api, VOLUMES);
        this.#classes = new Listing(this.#api, "/apis/storage.k8s.io/v1/storageclasses");
        this.#attachments = new Listing(this.#api, "/apis/storage.k8s.io/v1/volumeattachments");
        this.sources = [this.#claims, this.#volumes, this.#classes, this.#attachments];
    }

    async reconcile(): Promise<void> {
        for (const claim of this.#claims.list()) {
            const { metadata, spec } = claim;
            if (metadata?.deletionTimestamp !== undefined || spec?.volumeName !== undefined)
                continue;
            const storageClass = this.#classes
                .list()
                .find((one) => one.metadata?.name === spec?.storageClassName);
            if (storageClass?.provisioner === DRIVER) await this.#provision(claim, storageClass);
        }
        for (const volume of this.#volumes.list()) {
            if (volume.metadata?.annotations?.[PROVISIONED_BY] === DRIVER) {
                await this.#reclaim(volume);
            }
        }
    }

    /** The zone of the new disk: that of the first consumer's node, or else the first allowed zone. */
    #zoneFor(claim: V1PersistentVolumeClaim, storageClass: V1StorageClass): string | undefined {
        const nodes = nodesOf(this.sandbox);
        if (storageClass.volumeBindingMode === "WaitForFirstConsumer") {
            const selected = claim.metadata?.annotations?.[SELECTED_NODE];
            return nodes.find(({ name }) => name === selected)?.zone;
        }
        const allowed = allowedZones(storageClass) ?? nodes.map(({ zone }) => zone);
        return allowed[0];
    }

    /** The project of the cluster that has this sandbox's control plane. */
    #project(): string | undefined {
        return this.cloud
            .find<ClusterStatus>(EVERY_CLUSTER)
            .find(({ resource }) => resource.status.controlPlane === this.sandbox.name)
            ?.path.split("/")[1];
    }

    async #provision(claim: V1PersistentVolumeClaim, storageClass: V1StorageClass): Promise<void> {
        const zone = this.#zoneFor(claim, storageClass);
        const project = this.#project();
        if (zone === undefined || project === undefined) return;
        const name = `pvc-${claim.metadata!.uid!}`;
        const handle = zonalDiskPath(project, zone, name);
        const request = claim.spec?.resources?.requests?.["storage"] ?? "1Gi";
        const size = Math.ceil(quantityToBytes(request) / GIB);
        const type = storageClass.parameters?.["type"] ?? DEFAULT_TYPE;
        await this.#makeDisk(handle, { name, project, zone, size, type });
        try {
            await this.#api.request(
                "POST",
                VOLUMES,
                volumeFor(claim, storageClass, { handle, zone, size }),
            );
        } catch (thrown) {
            // The volume exists already, and the list does not contain it yet.
            if (thrown instanceof ApiError && thrown.status === 409) return;
            throw thrown;
        }
        log(this.name, `${handle} of ${size} GiB`);
    }

    async #makeDisk(handle: string, properties: Record<string, string | number>): Promise<void> {
        await this.cloud.change((writer) => {
            if (this.cloud.read(handle) !== undefined) return;
            const file = this.cloud.bytesOf(handle);
            mkdirSync(dirname(file), { recursive: true });
            closeSync(openSync(file, "w", 0o600));
            truncateSync(file, Number(properties["size"]) * GIB);
            writer.write<DiskStatus>(handle, {
                type: "gcp:compute/disk:Disk",
                id: handle,
                properties,
                status: { attachedTo: null },
            });
        });
    }

    async #reclaim(volume: V1PersistentVolume): Promise<void> {
        const name = volume.metadata!.name!;
        const handle = volume.spec!.csi!.volumeHandle;
        const isGoing = volume.metadata?.deletionTimestamp !== undefined;
        const deletes = volume.spec?.persistentVolumeReclaimPolicy === "Delete";
        if (volume.status?.phase !== "Released" || !(deletes || isGoing)) return;
        // The disk must be detached first. That change causes another call.
        const isAttached = this.#attachments
            .list()
            .some(({ spec }) => spec.source.persistentVolumeName === name);
        if (isAttached) return;
        if (deletes) {
            await this.cloud.change((writer) => writer.remove(handle));
            log(this.name, `${handle} is deleted`);
        }
        try {
            if (!isGoing) await this.#api.request("DELETE", `${VOLUMES}/${name}`);
            const finalizers = (volume.metadata?.finalizers ?? []).filter(
                (one) => one !== FINALIZER,
            );
            await this.#api.request("PATCH", `${VOLUMES}/${name}`, { metadata: { finalizers } });
        } catch (thrown) {
            // The volume is already deleted.
            if (!(thrown instanceof ApiError && thrown.status === 404)) throw thrown;
        }
    }
}
