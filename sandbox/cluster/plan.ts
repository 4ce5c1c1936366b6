// The plan of a sandbox: its number, its address ranges, and its first nodes. Pure.

import { join } from "node:path";
import { stateDirectory } from "../places.js";

/** Each sandbox is a separate Kubernetes cluster. Number 0 is the sandbox of `make up`, and number 3 is {@link ON_KINE}. */
export type SandboxNumber = 0 | 1 | 2 | 3;

/**
 * The differences between sandboxes. Their ranges do not overlap, except for the load balancers' network, which those side by side
 * share: an address belongs to no sandbox before a Service has it.
 */
export interface Sandbox {
    readonly number: SandboxNumber;
    /** `sandbox` for the first. Names of control groups contain it. */
    readonly name: string;
    /** All of its files on this machine. */
    readonly directory: string;
    /** The prefix of the names of its network namespaces. No other sandbox has it. */
    readonly namespacePrefix: string;
    /** Private ranges. network.ts ensures that no packet to them leaves this machine. */
    readonly networks: {
        readonly nodes: string;
        readonly loadBalancers: string;
        readonly pods: string;
        readonly services: string;
    };
    /** The control plane, the name server and the bridge of the node network. */
    readonly hub: {
        readonly namespace: string;
        readonly directory: string;
        readonly address: string;
    };
    /** This machine's address in the sandbox, and its end of the link to the hub. */
    readonly host: { readonly address: string; readonly link: string };
    readonly apiServer: string;
    /** Where its API server stores objects: in an etcd of its own, or in Kine on the first sandbox. */
    readonly datastore: "etcd" | "kine";
}

const LOAD_BALANCER_NETWORK = "172.30.8.0/24";

/** The network between hubs and this machine if there are several sandboxes; see between.ts. */
export const BETWEEN_NETWORK = "172.30.9.0/24";

export function sandboxNumbered(number: SandboxNumber): Sandbox {
    const isFirst = number === 0;
    const datastore = number === 3 ? "kine" : "etcd";
    const name = isFirst ? "sandbox" : `sandbox-${number}`;
    const directory = isFirst ? stateDirectory() : stateDirectory("sandboxes", String(number));
    const nodes = `172.30.${7 + 10 * number}`;
    const address = `${nodes}.1`;
    const namespacePrefix = isFirst ? "quorum-" : `quorum${number}-`;
    return {
        number,
        name,
        directory,
        namespacePrefix,
        networks: {
            nodes: `${nodes}.0/24`,
            loadBalancers: datastore === "kine" ? "172.30.38.0/24" : LOAD_BALANCER_NETWORK,
            pods: `10.${244 + number}.0.0/16`,
            services: `10.${96 + number}.0.0/16`,
        },
        hub: {
            namespace: `${namespacePrefix}hub`,
            directory: join(directory, "hub"),
            address,
        },
        host: { address: `${nodes}.254`, link: `quorum${number}` },
        apiServer: `https://${address}:6443`,
        datastore,
    };
}

/** The sandboxes that can run side by side. */
export const SANDBOXES: readonly Sandbox[] = ([0, 1, 2] as const).map(sandboxNumbered);

/** The sandbox of `make up`. */
export const FIRST = sandboxNumbered(0);

/** The sandbox without etcd. Its API server stores everything in Kine, which runs in the first sandbox. */
export const ON_KINE = sandboxNumbered(3);

export const REGION = "sandbox";

/** The first address of a network without its last number, such as `172.30.8.`. */
function prefixOf(network: string): string {
    return network.replace(/\d+\/\d+$/, "");
}

/** The number of addresses that a sandbox's load balancer controller assigns by itself. */
const ADDRESSES_HANDED_OUT = 50;

/** Addresses for Services that request none. They differ between sandboxes. */
export function loadBalancerAddresses({ number, networks }: Sandbox): string[] {
    const first = 100 + (number % SANDBOXES.length) * ADDRESSES_HANDED_OUT;
    return Array.from(
        { length: ADDRESSES_HANDED_OUT },
        (_, index) => `${prefixOf(networks.loadBalancers)}${first + index}`,
    );
}

/** True for an address of the load balancers' network. */
export function isLoadBalancerAddress({ networks }: Sandbox, address: string): boolean {
    return address.startsWith(prefixOf(networks.loadBalancers));
}

/** A taint as kubelet registers it. */
export interface Taint {
    readonly key: string;
    readonly value: string;
    readonly effect: string;
}

/** The properties of a node that is a machine of the cloud. */
interface Machine {
    /** The path of its pool in the cloud. */
    readonly pool: string;
    /** Hash of the configuration that it was created with. If its pool has another hash, the machine is replaced. */
    readonly template: string;
    /** For example `e2-standard-4`. */
    readonly type: string;
    /** As in the node's spec: `gce://PROJECT/ZONE/NAME`. */
    readonly providerId: string;
}

/** A node, as the registry records it. */
export interface NodeRecord {
    /** Its name in Kubernetes, for example `b1`. Names on this machine contain it. */
    readonly name: string;
    /** Empty for a node without a zone label. */
    readonly zone: string;
    /** From 1, and unique in the sandbox. The node's addresses follow from it. */
    readonly number: number;
    /** In addition to the labels of its zone and region. */
    readonly labels?: Readonly<Record<string, string>>;
    readonly taints?: readonly Taint[];
    /** The number of nodes that share this machine's memory. Default: those of `make up`. */
    readonly oneOf?: number;
    /** Undefined for a node that the sandbox has from the start. */
    readonly machine?: Machine;
}

/** All possible numbers of nodes: the ranges have no more addresses. */
export const NODE_NUMBERS = Array.from({ length: 240 }, (_, index) => index + 1);

/** A node, with the values that follow from its record. */
export interface SandboxNode extends NodeRecord {
    readonly sandbox: Sandbox;
    readonly address: string;
    readonly podNetwork: string;
    /** Its network namespace. */
    readonly namespace: string;
    /** The hub's end of its link. */
    readonly link: string;
    /** Its disk, configuration and logs on this machine. */
    readonly directory: string;
}

export function nodeOf(sandbox: Sandbox, record: NodeRecord): SandboxNode {
    const { name, number } = record;
    return {
        ...record,
        sandbox,
        address: `${prefixOf(sandbox.networks.nodes)}${10 + number}`,
        podNetwork: sandbox.networks.pods.replace(/0\.0\/16$/, `${number}.0/24`),
        namespace: `${sandbox.namespacePrefix}${name}`,
        link: `node${number}`,
        directory: join(sandbox.directory, "nodes", name),
    };
}

/** The form of a sandbox. It cannot change while the sandbox runs. */
export interface Form {
    readonly number: SandboxNumber;
    /** The nodes that it has from the start. */
    readonly nodes: readonly NodeRecord[];
    /** `cloud`: only a control plane. The cloud's node pools add and delete nodes (sandbox/cloud). */
    readonly machines: "own" | "cloud";
    /** True for one of several sandboxes that reach each other; see between.ts. */
    readonly isJoined: boolean;
}

/** Names of the zones of `make up`, as in `topology.kubernetes.io/zone`. */
export const ZONES = ["a", "b", "c"] as const;

/** Two, because five members that must not share a node need five nodes. */
const NODES_PER_ZONE = 2;

/** The form of `make up`: three zones of two nodes, numbered in the order of their names. */
export const THREE_ZONES: Form = {
    number: 0,
    machines: "own",
    isJoined: false,
    nodes: ZONES.flatMap((zone, zoneIndex) =>
        Array.from({ length: NODES_PER_ZONE }, (_, index) => ({
            name: `${zone}${index + 1}`,
            zone,
            number: zoneIndex * NODES_PER_ZONE + index + 1,
        })),
    ),
};

/** One node in each of these zones. "" is a node without a zone, as in kind, minikube, Docker Desktop and k3s. */
export const nodesIn = (...zones: readonly string[]): Form => ({
    number: 0,
    machines: "own",
    isJoined: false,
    nodes: zones.map((zone, index) => ({
        name: `node${index + 1}`,
        zone,
        number: index + 1,
        oneOf: zones.length,
    })),
});

/** Three clusters side by side, each with one node in a zone of its own. */
export const ONE_ZONE_EACH: readonly Form[] = ZONES.map((zone, at) => ({
    number: SANDBOXES[at]!.number,
    machines: "own",
    isJoined: true,
    nodes: [{ name: `${zone}1`, zone, number: 1 }],
}));

/** The form of {@link ON_KINE}. */
export const ONE_NODE_ON_KINE: Form = {
    number: ON_KINE.number,
    machines: "own",
    isJoined: false,
    nodes: [{ name: "node1", zone: "", number: 1 }],
};

/** The form of `make up PLATFORM=gke`, with the stand-in for Google Cloud. */
export const ON_CLOUD: Form = { number: 0, machines: "cloud", isJoined: false, nodes: [] };

/** Three control planes on the stand-in for Google Cloud, for three clusters. */
export const THREE_ON_CLOUD: readonly Form[] = SANDBOXES.map(({ number }) => ({
    ...ON_CLOUD,
    number,
    isJoined: true,
}));

/** The zones of the stand-in for Google Cloud, all in the region {@link REGION}. */
export const CLOUD_ZONES = ["sandbox-a", "sandbox-b", "sandbox-c", "sandbox-d"] as const;

/** Path of the kubeconfig of a sandbox's administrator. */
export function kubeconfigOf(sandbox: Sandbox): string {
    return join(sandbox.directory, "kubeconfig");
}

/** The name of the pods' network in the nodes' CNI configuration. */
export const POD_NETWORK_NAME = "sandbox";

/** The directory on this machine in which a node's container runtime records the networks and addresses of pods. */
export function attachmentsDirectory(node: SandboxNode): string {
    return join(node.directory, "var/lib/cni/results");
}

/** The directory of the disks of the sandbox's storage class, as a path on a node. */
export const DISK_DIRECTORY_ON_NODE = "/var/lib/quorum/disks";

/** {@link DISK_DIRECTORY_ON_NODE} of a node, as a path on this machine. */
export function diskDirectory(node: SandboxNode): string {
    return join(node.directory, DISK_DIRECTORY_ON_NODE);
}

/** The directory of the zone files from which the sandbox's name server answers names outside of the cluster; see zone-files.ts. */
export function zoneFilesOf(sandbox: Sandbox): string {
    return join(sandbox.hub.directory, "zones");
}
