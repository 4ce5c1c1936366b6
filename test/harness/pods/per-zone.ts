// The layout cluster-per-zone as a place for journeys: three Kubernetes clusters of one zone each. They reach each other's load balancers and
// API servers, but not each other's pods. Not proven: how the load balancers and the DNS of a cloud behave.
import { execa } from "execa";
import { powerOffNode } from "../../../sandbox/cluster/node.js";
import { nodesOf } from "../../../sandbox/cluster/registry.js";
import {
    ensureSandboxes,
    kubeconfigPath,
    ONE_ZONE_EACH,
    readyNodes,
    SANDBOXES,
    setNames,
    stopSandbox,
    THREE_ON_CLOUD,
    ZONES,
    zoneUp,
    type Sandbox,
} from "../../../sandbox/index.js";
import { cloudDirectory } from "../../../sandbox/places.js";
import { binary } from "../../../sandbox/tools.js";
import { GKE, ON_GKE } from "./gke.js";
import { eventually, type Kubectl, Namespace, type Pod } from "./kubernetes.js";
import { mongodbClient } from "./mongodb-in-sandbox.js";
import { destroyAndKeep, type Place, SANDBOX, zoneOf } from "./place.js";
import { Stack } from "./stack.js";
import { countingHere } from "./workload.js";

const NAME = "wide";
const DOMAIN = "db.test";
const LAYOUT = { layout: "cluster-per-zone", names: { domain: DOMAIN } };

const ADDRESSES = [0, 1]
    .flatMap((index) => ZONES.map((zone) => `${NAME}-${zone}-${index}`))
    .map((member, number) => [member, `172.30.8.${50 + number}`] as const);

/** The stand-in for Google Cloud gives each new cluster the first free sandbox, so only the nodes say where a zone is. */
const sandboxOf = (letter: string): Sandbox =>
    SANDBOXES.find((each) => nodesOf(each).some(({ zone }) => zone.endsWith(letter)))!;

const kubectlIn =
    (sandbox: Sandbox): Kubectl =>
    async (args, input = "") => {
        const env = { KUBECONFIG: kubeconfigPath(sandbox) };
        return (await execa(binary("kubernetes", "kubectl"), args, { env, input })).stdout;
    };

const PARTS = new Map(SANDBOXES.map((each) => [each, new Namespace(NAME, kubectlIn(each), each)]));

/** The database's namespace in the Kubernetes cluster of zone a, b or c. */
export const namespaceIn = (letter: string): Namespace => PARTS.get(sandboxOf(letter))!;

/** The namespaces of all Kubernetes clusters. What is not about members is read from the home. */
class NamespaceInEachZone extends Namespace {
    public constructor() {
        super(NAME, (args, input) => kubectlIn(sandboxOf("a"))(args, input));
    }

    public override async names(kind: string, selector?: string): Promise<string[]> {
        return (await inEach((part) => part.names(kind, selector))).flat().sort();
    }

    public override async members(): Promise<Map<string, Pod>> {
        return new Map((await inEach((part) => part.members())).flatMap((each) => [...each]));
    }

    /** The writer is in zone b: its member is the one that runs alone after it has lost its disk. */
    public override serviceIp(name: string): Promise<string> {
        return namespaceIn("b").serviceIp(name);
    }

    public override async restartAll(): Promise<void> {
        await inEach((part) => part.restartAll());
    }

    public override deletePod(member: string): Promise<void> {
        return namespaceIn(zoneOf(member)).deletePod(member);
    }

    public override loseDisk(member: string): Promise<void> {
        return namespaceIn(zoneOf(member)).loseDisk(member);
    }
}

const inEach = <T>(work: (part: Namespace) => Promise<T>): Promise<T[]> =>
    Promise.all(ZONES.map((letter) => work(namespaceIn(letter))));

const SHARED: Pick<Place, "cluster" | "namespaceOf" | "clientOf" | "leave"> = {
    cluster: NAME,
    namespaceOf: () => new NamespaceInEachZone(),
    clientOf: async (subject, password) => {
        if (subject.engine !== "mongodb") return SANDBOX.clientOf(subject, password);
        // The driver resolves the members' names, and the home's name server may have no power.
        const dns = sandboxOf("b").hub.address;
        const services = await inEach((part) => part.serviceIp(NAME));
        const client = mongodbClient(NAME, new NamespaceInEachZone(), dns, services);
        return countingHere(client(password));
    },
    leave: (stack, placed) => ON_GKE.leave(stack, placed),
};

/** Existing Kubernetes clusters with one node each. The power switch leaves the control plane on, because some steps update meanwhile. */
export const PER_ZONE: Place = {
    ...SANDBOX,
    ...SHARED,
    config: {
        ...LAYOUT,
        spread: "preferred",
        clusters: Object.fromEntries(
            ZONES.map((zone, number) => [
                zone,
                {
                    kubeconfig: kubeconfigPath(SANDBOXES[number]),
                    server: SANDBOXES[number]!.apiServer,
                },
            ]),
        ),
    },
    configFor: (replicas) => ({
        access: {
            members: {
                type: "LoadBalancer",
                // The network of this machine. `peerRanges` adds those of the other clusters.
                sourceRanges: ["172.30.0.0/16"],
                addresses: Object.fromEntries(ADDRESSES.slice(0, replicas)),
            },
            peerRanges: SANDBOXES.flatMap(({ networks }) => [networks.nodes, networks.pods]),
        },
    }),
    power: {
        off: (_, member) => powerOffNode(nodesOf(sandboxOf(zoneOf(member)))[0]!),
        isNoticed: (_, member) =>
            eventually(
                `the node of ${member} to be known as lost`,
                60,
                async () => (await readyNodes(sandboxOf(zoneOf(member)))).length === 0,
            ),
        on: (_, member) => zoneUp(zoneOf(member)),
    },
    open: async ({ images }) => {
        await stopSandbox();
        await ensureSandboxes(ONE_ZONE_EACH, images);
        setNames(SANDBOXES, DOMAIN, Object.fromEntries(ADDRESSES));
        return Stack.open(`test-${NAME}`, kubeconfigPath());
    },
    destroyKeepingData: (stack) => destroyAndKeep(stack, new NamespaceInEachZone()),
};

/** The stand-in for Google Cloud, where the program creates the Kubernetes clusters, the addresses and the names. */
export const PER_ZONE_ON_GKE: Place = {
    ...ON_GKE,
    ...SHARED,
    config: {
        ...ON_GKE.config,
        ...LAYOUT,
        // The networks of the sandboxes.
        gke: {
            ...GKE,
            ranges: { nodes: "172.30.0.0/19", pods: "10.244.0.0/16", services: "10.96.0.0/16" },
        },
        access: { members: { type: "LoadBalancer" } },
    },
    open: async ({ images }) => {
        await stopSandbox();
        await ensureSandboxes(THREE_ON_CLOUD, images);
        return Stack.open(`test-${NAME}`, kubeconfigPath(), cloudDirectory());
    },
};
