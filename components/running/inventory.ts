// The inventory of a Kubernetes cluster: its release, its nodes with their zones and free resources, and its StorageClasses. It
// is read before anything is planned, so that a preview refuses members that would find no node or disk.

import type {
    CoreV1Api,
    KubeConfig,
    V1CSIDriver,
    V1Node,
    V1Pod,
    V1StorageClass,
} from "@kubernetes/client-node";
import { parseQuantity } from "../specification/quantity";
import { ZONE_LABEL } from "../plan/names";
import { unlessRefused } from "./client";

export interface Inventory {
    /** Release of the API server, for example `1.34`. Left out if the login may not read it. */
    readonly release?: string;
    /** Left out if the login may not list nodes. */
    readonly nodes?: readonly InventoryNode[];
    /** Left out if the login may not list StorageClasses. */
    readonly classes?: readonly InventoryClass[];
    /** Whether something adds nodes when pods need them. Too few nodes are then no reason to refuse an update. */
    readonly addsNodes: boolean;
    /** The address of Kubernetes' own Service, if it is an IPv6 address. Other Services then get IPv6 addresses too. */
    readonly ipv6?: string;
}

export interface InventoryNode {
    readonly name: string;
    /** Value of {@link ZONE_LABEL}; left out if the node has no zone, as on a laptop. */
    readonly zone?: string;
    readonly labels: Readonly<Record<string, string>>;
    /** Release of the node's kubelet, which may be older than the API server. */
    readonly release?: string;
    /** Taints that keep pods away, including the taint of a cordoned node, but without {@link TEMPORARY} ones. */
    readonly taints: readonly {
        readonly key: string;
        readonly value?: string;
        readonly effect: string;
    }[];
    /** Cores that no pod has requested. */
    readonly cpu: number;
    /** Bytes that no pod has requested. */
    readonly memory: number;
}

interface InventoryClass {
    readonly name: string;
    readonly isDefault: boolean;
    readonly canGrow: boolean;
    /** The CSI driver that the class needs, if that driver is not installed. */
    readonly missingDriver?: string;
    /**
     * The CSI driver, if it creates a disk as soon as the disk is claimed, in any zone. The disk cannot leave that zone, so a
     * member of another zone would never start.
     */
    readonly choosesZone?: string;
}

const DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class";

/**
 * Old provisioners -> the CSI drivers that do their work, since Kubernetes 1.27 at the latest. Amazon's driver is an add-on
 * that is not installed by default.
 * https://kubernetes.io/docs/concepts/storage/volumes/#csi-migration
 */
const DRIVERS: Readonly<Record<string, string>> = {
    "kubernetes.io/aws-ebs": "ebs.csi.aws.com",
    "kubernetes.io/azure-disk": "disk.csi.azure.com",
    "kubernetes.io/cinder": "cinder.csi.openstack.org",
    "kubernetes.io/gce-pd": "pd.csi.storage.gke.io",
    "kubernetes.io/vsphere-volume": "csi.vsphere.vmware.com",
};

/** Matches the drivers whose disks belong to one zone. */
const ZONAL = /^(ebs|disk|cinder|pd)\.csi\./;

/**
 * Matches taints that Kubernetes sets and removes itself. A new cluster has them on all nodes.
 * https://kubernetes.io/docs/concepts/scheduling-eviction/taint-and-toleration/#taint-based-evictions
 */
const TEMPORARY = /^node\.(cloudprovider\.)?kubernetes\.io\/(?!unschedulable|out-of-service)/;

/**
 * The most pods that are counted to find the free resources. If a Kubernetes cluster has more, none are counted, because the
 * free resources would change before the members start.
 */
const MOST_PODS = 1000;

/**
 * Signs of something that adds nodes: Karpenter (also in EKS Auto Mode) has an API group, and the Cluster Autoscaler (also that
 * of GKE and AKS) a ConfigMap.
 * https://github.com/kubernetes/autoscaler/blob/master/cluster-autoscaler/FAQ.md
 */
const ADDS_NODES = { group: "karpenter.sh", configMap: "cluster-autoscaler-status" };

/**
 * Reads the inventory. Parts that the login may not read are left out.
 *
 * @internal
 */
export async function readInventory(config: KubeConfig): Promise<Inventory> {
    const { ApisApi, CoreV1Api, StorageV1Api, VersionApi } =
        await import("@kubernetes/client-node");
    const core = config.makeApiClient(CoreV1Api);
    const storage = config.makeApiClient(StorageV1Api);
    const [version, apis, scaler, nodes, classes, drivers, service] = await Promise.all([
        unlessRefused(config.makeApiClient(VersionApi).getCode()),
        unlessRefused(config.makeApiClient(ApisApi).getAPIVersions()),
        unlessRefused(
            core.readNamespacedConfigMap({ namespace: "kube-system", name: ADDS_NODES.configMap }),
        ),
        unlessRefused(readNodes(core)),
        unlessRefused(storage.listStorageClass()),
        unlessRefused(storage.listCSIDriver()),
        unlessRefused(core.readNamespacedService({ namespace: "default", name: "kubernetes" })),
    ]);
    const address = service?.spec?.clusterIP ?? "";
    return {
        // Some vendors write "34+".
        ...(version && { release: `${version.major}.${version.minor.replace(/\D.*/, "")}` }),
        ...(nodes && { nodes }),
        ...(classes && {
            classes: classes.items.map((each) => ({
                name: each.metadata?.name ?? "",
                isDefault: each.metadata?.annotations?.[DEFAULT_CLASS] === "true",
                canGrow: each.allowVolumeExpansion === true,
                ...missingDriver(each.provisioner, drivers?.items),
                ...choosesZone(each),
            })),
        }),
        ...(address.includes(":") && { ipv6: address }),
        addsNodes:
            scaler !== undefined ||
            apis?.groups.some(({ name }) => name.endsWith(ADDS_NODES.group)) === true,
    };
}

/**
 * The kinds of objects in version `v1` of an API group; `undefined` if the login may not read them.
 *
 * @internal
 */
export async function readKinds(config: KubeConfig, group: string): Promise<string[] | undefined> {
    const { CustomObjectsApi } = await import("@kubernetes/client-node");
    const answer = await unlessRefused(
        config
            .makeApiClient(CustomObjectsApi)
            .getAPIResources({ group, version: "v1" })
            .catch((error: unknown) => {
                if ((error as { code?: number }).code === 404) return { resources: [] };
                throw error;
            }),
    );
    return answer?.resources.map(({ kind }) => kind);
}

function missingDriver(
    provisioner: string,
    installed?: readonly V1CSIDriver[],
): Pick<InventoryClass, "missingDriver"> {
    const driver =
        DRIVERS[provisioner] ?? Object.values(DRIVERS).find((name) => name === provisioner);
    return driver === undefined ||
        installed === undefined ||
        installed.some(({ metadata }) => metadata?.name === driver)
        ? {}
        : { missingDriver: driver };
}

function choosesZone({
    provisioner,
    volumeBindingMode,
    allowedTopologies = [],
}: V1StorageClass): Pick<InventoryClass, "choosesZone"> {
    const driver = DRIVERS[provisioner] ?? provisioner;
    const waits = volumeBindingMode === "WaitForFirstConsumer";
    return waits || allowedTopologies.length > 0 || !ZONAL.test(driver)
        ? {}
        : { choosesZone: driver };
}

/**
 * The containers whose requests a pod holds while it runs. Sidecars, such as a member's agent, are among the init containers.
 *
 * @internal
 */
export const runningContainers = ({ spec }: V1Pod) => [
    ...(spec?.containers ?? []),
    ...(spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === "Always"),
];

async function readNodes(core: CoreV1Api): Promise<InventoryNode[]> {
    const [nodes, pods] = await Promise.all([
        core.listNode(),
        unlessRefused(core.listPodForAllNamespaces({ limit: MOST_PODS })),
    ]);
    const isAll = pods?.metadata?._continue === undefined;
    const running = isAll ? (pods?.items ?? []).filter(isThere) : [];
    return nodes.items.map((node) => {
        const { metadata, status } = node;
        const here = running.filter(({ spec }) => spec?.nodeName === metadata?.name);
        const free = (resource: "cpu" | "memory"): number =>
            here
                .flatMap(runningContainers)
                .reduce(
                    (left, { resources }) => left - read(resources?.requests?.[resource]),
                    read(status?.allocatable?.[resource]),
                );
        const zone = metadata?.labels?.[ZONE_LABEL];
        return {
            name: metadata?.name ?? "",
            ...(zone !== undefined && { zone }),
            labels: metadata?.labels ?? {},
            ...releaseOf(status?.nodeInfo?.kubeletVersion),
            taints: taintsOf(node),
            cpu: free("cpu"),
            memory: free("memory"),
        };
    });
}

/** `v1.34.2-eks-1234` is release 1.34. */
function releaseOf(version = ""): Pick<InventoryNode, "release"> {
    const [, release] = /^v?(\d+\.\d+)/.exec(version) ?? [];
    return release === undefined ? {} : { release };
}

const read = (quantity = "0"): number => parseQuantity(quantity);

const isThere = ({ status }: V1Pod): boolean =>
    status?.phase !== "Succeeded" && status?.phase !== "Failed";

const taintsOf = ({ spec }: V1Node): InventoryNode["taints"] =>
    (spec?.taints ?? [])
        .filter(({ key, effect }) => effect !== "PreferNoSchedule" && !TEMPORARY.test(key))
        .map(({ key, value, effect }) => ({ key, effect, ...(value !== undefined && { value }) }));
