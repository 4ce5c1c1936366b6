// The plan for Google Cloud: Kubernetes clusters, node pools, disks and address ranges of a specification. Pure functions make
// it from plain values, so preview and update have the same plan. This file does not load the package for Google Cloud.

import { createHash } from "crypto";
import {
    DISK_TYPES,
    disksOf,
    type DiskType,
    familyOf,
} from "../specification/keys/machine-families";
import { parseQuantity } from "../specification/quantity";
import { overlap, rangeAfter } from "../specification/ranges";
import type { ClusterSpec } from "../specification/spec";
import { staggeredWindows, readWindow, type Window } from "./gke-maintenance";
import { MAIN_ROLE, type Member, type Plan } from "./topology";

/** The network that Quorum creates for a database. There is none if the configuration names an existing network. */
interface NetworkPlan {
    readonly name: string;
    /** Range of nodes and load balancers. */
    readonly nodes: string;
    /** Named ranges for the pods and the Services of the clusters. */
    readonly secondary: readonly { readonly name: string; readonly range: string }[];
}

/** Addresses of a cluster's pods and Services. */
interface ClusterRanges {
    readonly pods: string;
    readonly services: string;
    /** Names of the two ranges in {@link NetworkPlan.secondary}. */
    readonly podsName: string;
    readonly servicesName: string;
}

/** One Kubernetes cluster. */
export interface KubernetesPlan extends ClusterRanges {
    readonly name: string;
    /**
     * A region, whose control plane is in three zones and stays available during its own upgrades. In layout
     * `cluster-per-zone`, a zone.
     */
    readonly location: string;
    readonly zones: readonly string[];
    /** When Google may upgrade it. */
    readonly window: Window;
}

/** Nodes of one kind in one zone. */
export interface PoolPlan {
    /**
     * Name of the Pulumi resource. It contains a hash of everything that needs another pool, so that the new pool is created
     * before the old one is deleted.
     */
    readonly resource: string;
    /** Name of the pool within the Kubernetes cluster. */
    readonly name: string;
    readonly cluster: string;
    readonly zone: string;
    /** `member`: only for the members of this database. `system`: for all other pods. */
    readonly purpose: "member" | "system";
    readonly machineType: string;
    readonly count: number;
    readonly bootDisk: { readonly type: DiskType; readonly gib: number };
}

/** The disk of one member. */
export interface DiskPlan {
    /** Name of the disk, which is the member's name. */
    readonly name: string;
    /** Id of the disk, for its PersistentVolume and for Pulumi. */
    readonly id: string;
    readonly zone: string;
    /** The second zone of a regional disk. */
    readonly replicaZone?: string;
    readonly type: DiskType;
    readonly gib: number;
}

/** The address at which clients outside of Kubernetes reach one member. */
export interface AddressPlan {
    readonly member: Member;
    /**
     * Name of the address: the member's name and the kind of address, so that an internal and an external one can exist side by
     * side.
     */
    readonly name: string;
    readonly id: string;
    /** Whether the address can only be reached from inside the network. */
    readonly internal: boolean;
    /**
     * Whether the address can stay when the stack is destroyed. An internal address belongs to a subnetwork, and Google deletes
     * no subnetwork that has addresses. So an internal address is deleted together with the stack's own subnetwork, and a later
     * stack gives the member's DNS name a new address.
     */
    readonly outlivesStack: boolean;
}

/** Everything that a specification needs on Google Cloud. */
export interface GkePlan {
    readonly project: string;
    readonly region: string;
    /** Id of the nodes' service account, 6 to 30 characters. */
    readonly account: string;
    readonly network?: NetworkPlan;
    readonly clusters: readonly KubernetesPlan[];
    /**
     * The ranges from which members in other Kubernetes clusters connect: the nodes and pods of all of them. Empty if there is
     * only one.
     */
    readonly peerRanges: readonly string[];
    /** Sorted by zone, with the system pool of a zone before its member pool. */
    readonly pools: readonly PoolPlan[];
    readonly disks: readonly DiskPlan[];
    /** The addresses that Quorum creates, without those that the configuration names. */
    readonly addresses: readonly AddressPlan[];
    /** The members that have an address outside of Kubernetes. */
    readonly named: readonly Member[];
}

const GIB = 2 ** 30;

export const gibOf = (quantity: string): number => parseQuantity(quantity) / GIB;

/** The region of a zone: `europe-west1` for `europe-west1-b`. */
export const regionOf = (zone: string): string => zone.replace(/-[a-z]$/, "");
/** The letter of a zone: `b` for `europe-west1-b`. */
const letterOf = (zone: string): string => zone.split("-").at(-1)!;

/**
 * The number of nodes that the members in a zone need. Members of the same role never share a node; members of different roles
 * do.
 */
export function memberNodesIn({ members }: Plan, zone: string): number {
    const roles = new Set(members.map(({ role }) => role));
    return Math.max(
        0,
        ...[...roles].map(
            (role) => members.filter((each) => each.role === role && each.zone === zone).length,
        ),
    );
}

/** The number of nodes for members in a zone. */
export const nodesOf = ({ machines }: ClusterSpec, plan: Plan, zone: string): number =>
    machines?.count ?? memberNodesIn(plan, zone);

/** The plan of an accepted specification. */
export function gkePlanOf(spec: ClusterSpec, plan: Plan): GkePlan {
    const gke = spec.gke!;
    const clusters = clustersOf(spec);
    const { members: exposure } = spec.access;
    const named = exposure.type === "LoadBalancer" ? plan.ofRole(MAIN_ROLE) : [];
    const region = regionOf(spec.zones[0]!);
    const isOwn = gke.network === undefined;
    const ranges = isOwn ? rangesOf(spec, clusters) : clusters;
    const kind = exposure.internal ? "internal" : "external";
    return {
        project: gke.project!,
        region,
        account: `${spec.name}-node`,
        ...(isOwn && {
            network: {
                name: spec.name,
                nodes: gke.ranges.nodes,
                secondary: ranges.flatMap(({ podsName, pods, servicesName, services }) => [
                    { name: podsName, range: pods },
                    { name: servicesName, range: services },
                ]),
            },
        }),
        clusters,
        peerRanges:
            spec.layout === "cluster-per-zone"
                ? [
                      // The addresses of the nodes in an existing network are unknown here.
                      ...(isOwn ? [gke.ranges.nodes] : []),
                      ...ranges.map(({ pods }) => pods),
                      ...spec.access.peerRanges,
                  ]
                : [],
        pools: clusters.flatMap((cluster) =>
            cluster.zones.flatMap((zone) => [
                systemPool(spec, cluster, zone),
                memberPool(spec, plan, cluster, zone),
            ]),
        ),
        disks: plan.members.map((member) => diskPlanOf(spec, member)),
        named,
        addresses: named
            .filter(({ name }) => exposure.addresses[name] === undefined)
            .map((member) => ({
                member,
                name: `${member.name}-${kind}`,
                id: `projects/${gke.project!}/regions/${region}/addresses/${member.name}-${kind}`,
                internal: exposure.internal,
                outlivesStack: !exposure.internal || !isOwn,
            })),
    };
}

/** One Kubernetes cluster over all zones, or one in each zone. Each of them has its own ranges. */
function clustersOf(spec: ClusterSpec): KubernetesPlan[] {
    const zones = [...spec.zones].sort();
    const { name, gke } = spec;
    const window = readWindow(gke!.window);
    if (spec.layout !== "cluster-per-zone") {
        const { pods, services } = gke!.ranges;
        return [kubernetesPlan(name, regionOf(zones[0]!), zones, { pods, services, window })];
    }
    const windows = staggeredWindows(window, zones.length);
    return zones.map((zone, place) => {
        const ranges = rangesIn(spec, zone);
        // The rules refuse specifications for which ranges or windows run out.
        return kubernetesPlan(`${name}-${letterOf(zone)}`, zone, [zone], {
            pods: ranges.pods ?? gke!.ranges.pods,
            services: ranges.services ?? gke!.ranges.services,
            window: windows[place] ?? window,
        });
    });
}

function kubernetesPlan(
    name: string,
    location: string,
    zones: readonly string[],
    rest: Pick<KubernetesPlan, "pods" | "services" | "window">,
): KubernetesPlan {
    return {
        name,
        location,
        zones,
        ...rest,
        ...rangeNames(name),
    };
}

/**
 * The ranges of the Kubernetes cluster in one zone. The zone's letter determines how far they are from the configured ranges, so
 * adding or removing other zones does not change them. `undefined` beyond the last address.
 */
export function rangesIn({ gke }: Pick<ClusterSpec, "gke">, zone: string) {
    const steps = letterOf(zone).charCodeAt(0) - "a".charCodeAt(0);
    const { pods, services } = gke!.ranges;
    return { pods: rangeAfter(pods, steps), services: rangeAfter(services, steps) };
}

/** The letters of Google's zones (its page on regions and zones). Most regions have three of them, and none has all. */
const LETTERS = ["a", "b", "c", "d", "e", "f"];

/**
 * The ranges in a network that Quorum creates. In layout `cluster-per-zone`, zones without a Kubernetes cluster have ranges too,
 * as far as these are free. If a zone is removed, the network changes before the zone's cluster is deleted, and Google cannot
 * take a range away from a cluster. A range without a cluster costs nothing.
 */
function rangesOf(spec: ClusterSpec, clusters: readonly KubernetesPlan[]): ClusterRanges[] {
    const all: ClusterRanges[] = [...clusters];
    for (const letter of spec.layout === "cluster-per-zone" ? LETTERS : []) {
        const { pods, services } = rangesIn(spec, letter);
        const taken = [
            spec.gke!.ranges.nodes,
            ...all.flatMap((each) => [each.pods, each.services]),
        ];
        const isFree = (range: string | undefined): range is string =>
            range !== undefined && !taken.some((other) => overlap(other, range));
        if (isFree(pods) && isFree(services) && !overlap(pods, services)) {
            all.push({ pods, services, ...rangeNames(`${spec.name}-${letter}`) });
        }
    }
    return all.sort((one, other) => (one.podsName < other.podsName ? -1 : 1));
}

const rangeNames = (cluster: string) => ({
    podsName: `${cluster}-pods`,
    servicesName: `${cluster}-services`,
});

/**
 * Hash of the inputs whose change needs another node pool: the machine family and the type of its disks. Google replaces a pool
 * for no other input that Quorum sets. A change of the machine family in place could not be taken back.
 */
const poolHash = (parts: readonly string[]): string =>
    createHash("sha256").update(parts.join("\n")).digest("hex").slice(0, 6);

function poolPlan(
    spec: ClusterSpec,
    cluster: KubernetesPlan,
    zone: string,
    rest: Pick<PoolPlan, "purpose" | "machineType" | "count">,
): PoolPlan {
    const type = disksOf(rest.machineType)[0]!;
    const hash = poolHash([familyOf(rest.machineType), type]);
    const kind = rest.purpose === "system" ? "system-" : "";
    return {
        ...rest,
        resource: `${spec.name}-${kind}pool-${zone}-${hash}`,
        name: `${kind}${letterOf(zone)}-${hash}`,
        cluster: cluster.name,
        zone,
        bootDisk: { type, gib: gibOf(spec.machines!.bootDisk) },
    };
}

const memberPool = (spec: ClusterSpec, plan: Plan, cluster: KubernetesPlan, zone: string) =>
    poolPlan(spec, cluster, zone, {
        purpose: "member",
        machineType: spec.machines!.type,
        count: nodesOf(spec, plan, zone),
    });

/** One node in each zone, so that DNS and jobs survive the loss of a zone. */
const systemPool = (spec: ClusterSpec, cluster: KubernetesPlan, zone: string) =>
    poolPlan(spec, cluster, zone, {
        purpose: "system",
        machineType: spec.machines!.system,
        count: 1,
    });

/** The disk of a member, created by Quorum or through a StorageClass of the CSI driver. */
export function diskPlanOf(spec: ClusterSpec, { name, zone }: Member): DiskPlan {
    const { disk, size, parameters } = spec.storage;
    const type = spec.storage.driver === "dynamic" ? parameters?.type : disk?.type;
    const { project } = spec.gke!;
    const at = disk?.replicaZone === undefined ? `zones/${zone}` : `regions/${regionOf(zone)}`;
    return {
        name,
        id: `projects/${project!}/${at}/disks/${name}`,
        zone,
        ...(disk?.replicaZone !== undefined && { replicaZone: disk.replicaZone }),
        type: DISK_TYPES.find((each) => each === type) ?? disksOf(spec.machines!.type)[0]!,
        gib: gibOf(size),
    };
}
