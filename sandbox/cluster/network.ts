// The sandbox's networks. All nodes are connected to a bridge in a network namespace (the hub) that has no default route. So no packet
// from a pod or the API server can leave this machine.

import { succeeds } from "../command.js";
import { NOTHING_KNOWN, rulesFor } from "../controllers/policy-rules.js";
import { SandboxError } from "../failure.js";
import {
    hardwareAddress,
    ip,
    ipBatch,
    namespaceExists,
    namespacesWith,
    prepareNamespace,
    removeNamespace,
    removeNamespaceFolder,
    runIn,
} from "./namespaces.js";
import { FIRST, SANDBOXES, type Sandbox, type SandboxNode } from "./plan.js";
import { nodesOf } from "./registry.js";

/** The bridge inside the hub. */
const BRIDGE = "nodes";
/** The prefix of the names of the sandbox's links on this machine. */
const HOST_LINKS = "quorum";
/** Marks the sandbox's routes in this machine's table, so that only they are deleted. */
export const ROUTE_PROTOCOL = "71";
/** Priority of the sandbox's routing rules: after the local table (0), before the main one (32766). */
const RULE_PRIORITY = "7130";
/** Metric of the guards' routes. It is worse than that of any other route, so a guard applies only when the real route is missing. */
const GUARD_METRIC = "65535";

interface Route {
    readonly dst: string;
    readonly dev?: string;
    readonly protocol?: string;
}

/** Refuses if another program on this machine has a route to one of these ranges, because the sandbox would cut it off. */
export async function refuseForeignRoutes(networks: readonly string[]): Promise<void> {
    for (const network of networks) {
        const text = await ip("-4", "-j", "route", "show", "table", "all", "root", network);
        const routes = (text === "" ? [] : JSON.parse(text)) as Route[];
        const foreign = routes.find(
            ({ dev, protocol }) =>
                dev?.startsWith(HOST_LINKS) !== true && String(protocol) !== ROUTE_PROTOCOL,
        );
        if (foreign !== undefined) {
            throw new SandboxError(
                `The sandbox uses ${network}, and this machine already has a route to ` +
                    `${foreign.dst}${foreign.dev === undefined ? "" : ` on ${foreign.dev}`}; remove it first.`,
            );
        }
    }
}

/**
 * Makes ranges unreachable while the sandbox's own routes are missing. Without this, a client of a stopped sandbox would send its packets
 * out by the default route.
 */
export async function guardNetworks(networks: readonly string[]): Promise<void> {
    await ipBatch(
        undefined,
        networks.map(
            (network) =>
                `route replace unreachable ${network} metric ${GUARD_METRIC} proto ${ROUTE_PROTOCOL}`,
        ),
    );
}

/** Deletes the guards of all sandboxes. Call it only when nothing is left that could send packets to them. */
export async function unguardNetworks(): Promise<void> {
    await succeeds("ip", ["-4", "route", "flush", "type", "unreachable", "proto", ROUTE_PROTOCOL]);
}

/** Creates the hub with its bridge, and the link and the routes from this machine. Nodes add their own. */
export async function buildHubNetwork({
    number,
    datastore,
    networks,
    hub,
    host,
}: Sandbox): Promise<void> {
    await prepareNamespace(hub.namespace);
    await ipBatch(hub.namespace, [
        `link add ${BRIDGE} address ${hardwareAddress(hub.address)} type bridge mcast_snooping 0`,
        `link set ${BRIDGE} up`,
        `addr add ${hub.address}/24 dev ${BRIDGE}`,
        // kube-proxy rewrites these addresses, but the kernel needs a route to them first.
        `route add ${networks.services} dev ${BRIDGE}`,
        `route add ${networks.loadBalancers} dev ${BRIDGE}`,
    ]);
    await ip(
        ...["link", "add", host.link, "type", "veth"],
        ...["peer", "name", "host", "netns", hub.namespace],
    );
    await ipBatch(hub.namespace, [`link set host master ${BRIDGE}`, "link set host up"]);
    await isolateHostLink(host.link);
    const ours = `proto ${ROUTE_PROTOCOL} src ${host.address}`;
    await ipBatch(undefined, [
        `addr add ${host.address}/32 dev ${host.link}`,
        `link set ${host.link} up`,
        `route replace ${networks.nodes} dev ${host.link} ${ours}`,
        `route replace ${networks.services} via ${hub.address} ${ours}`,
        // Sandboxes side by side share this network, and between.ts has the route to it.
        ...(number === FIRST.number || datastore === "kine"
            ? [`route replace ${networks.loadBalancers} via ${hub.address} ${ours}`]
            : []),
    ]);
    if (datastore === "kine") await linkToFirst(hub.namespace);
}

/** Connects a hub to the node network of the first sandbox, so that it reaches the Services there. */
async function linkToFirst(namespace: string): Promise<void> {
    const { hub, networks } = FIRST;
    const [link, address] = ["datastore", networks.nodes.replace("0/", "253/")];
    // The kernel deletes the link of a previous hub only some time after its namespace.
    await succeeds("ip", ["-n", hub.namespace, "link", "delete", link]);
    await ip(
        ...["-n", hub.namespace, "link", "add", link, "type", "veth", "peer", "name", link],
        ...["address", hardwareAddress(address.split("/")[0]!), "netns", namespace],
    );
    await ipBatch(hub.namespace, [`link set ${link} master ${BRIDGE}`, `link set ${link} up`]);
    await ipBatch(namespace, [
        `addr add ${address} dev ${link}`,
        `link set ${link} up`,
        `route add ${networks.services} via ${hub.address}`,
    ]);
}

/** Stops this machine from forwarding packets that arrive on this link, whatever else it forwards. */
export async function isolateHostLink(link: string): Promise<void> {
    await ip("-4", "rule", "add", "pref", RULE_PRIORITY, "iif", link, "prohibit");
    await succeeds("sysctl", ["-q", "-w", `net.ipv6.conf.${link}.disable_ipv6=1`]);
}

/** Deletes the link, and with it the routes over it. */
export async function removeHostLink(link: string): Promise<void> {
    await succeeds("ip", ["link", "delete", link]);
    await succeeds("ip", ["-4", "rule", "delete", "pref", RULE_PRIORITY, "iif", link]);
}

/**
 * Adds routes to a node's pods on the hub, this machine and the nodes with power. These routes lead directly to the node. Answers also come
 * directly, and a hub that saw only one direction would drop the packets as invalid.
 */
export async function routeToNode(node: SandboxNode): Promise<void> {
    const { hub, host } = node.sandbox;
    const route = `${node.podNetwork} via ${node.address}`;
    await ipBatch(hub.namespace, [`route replace ${route}`]);
    await ipBatch(undefined, [
        `route replace ${route} proto ${ROUTE_PROTOCOL} src ${host.address}`,
    ]);
    for (const other of neighboursOf(node)) {
        await ipBatch(other.namespace, [`route replace ${route}`]);
    }
}

/** Deletes the routes of {@link routeToNode}. */
export async function forgetNode(node: SandboxNode): Promise<void> {
    const route = ["route", "delete", node.podNetwork];
    await succeeds("ip", ["-n", node.sandbox.hub.namespace, ...route]);
    await succeeds("ip", [...route, "proto", ROUTE_PROTOCOL]);
    for (const other of neighboursOf(node)) await succeeds("ip", ["-n", other.namespace, ...route]);
}

/** The other nodes that have a network now, which are those with power. */
function neighboursOf(node: SandboxNode): SandboxNode[] {
    return nodesOf(node.sandbox).filter(
        ({ name, namespace }) => name !== node.name && namespaceExists(namespace),
    );
}

/** Creates a node's namespace and its link to the bridge. */
export async function buildNodeNetwork(node: SandboxNode): Promise<void> {
    const { hub, networks } = node.sandbox;
    await prepareNamespace(node.namespace);
    // No pod can be reached before the controller of network policies knows the node.
    await setPacketFilter(node, rulesFor(node, NOTHING_KNOWN));
    await ip(
        ...["-n", hub.namespace, "link", "add", node.link, "type", "veth"],
        ...["peer", "name", "eth0", "address", hardwareAddress(node.address)],
        ...["netns", node.namespace],
    );
    await ipBatch(hub.namespace, [
        `link set ${node.link} master ${BRIDGE}`,
        `link set ${node.link} up`,
    ]);
    await ipBatch(node.namespace, [
        `addr add ${node.address}/24 dev eth0`,
        "link set eth0 up",
        `route add ${networks.services} dev eth0`,
        // The hub knows which sandbox has an address, and the routes to the other sandboxes.
        `route add ${networks.loadBalancers} via ${hub.address}`,
        ...SANDBOXES.filter(({ number }) => number !== node.sandbox.number)
            .flatMap((other) => [other.networks.nodes, other.networks.pods])
            .map((network) => `route add ${network} via ${hub.address}`),
        ...nodesOf(node.sandbox)
            .filter(({ name }) => name !== node.name)
            .map((other) => `route add ${other.podNetwork} via ${other.address}`),
    ]);
}

/** @param rules in nftables' language; either all of them are applied or none */
export async function setPacketFilter(node: SandboxNode, rules: string): Promise<void> {
    await runIn(node.namespace, ["nft", "-f", "-"], { input: rules });
}

/** True while the hub's namespace and the link to it exist. */
export async function hubNetworkStands({ hub, host }: Sandbox): Promise<boolean> {
    const stands = await Promise.all([
        succeeds("ip", ["-n", hub.namespace, "link", "show", "host"]),
        succeeds("ip", ["link", "show", host.link]),
    ]);
    return stands.every(Boolean);
}

/** Deletes a node's network. Its address no longer answers, like that of a machine without power. */
export async function removeNodeNetwork(node: SandboxNode): Promise<void> {
    await unplugNode(node);
    await removeNamespace(node.namespace);
}

/** Deletes a node's link to the hub, if it has one. */
export async function unplugNode(node: SandboxNode): Promise<void> {
    await succeeds("ip", ["-n", node.sandbox.hub.namespace, "link", "delete", node.link]);
}

/** Deletes a sandbox's networks except the guard, however much of them is left. */
export async function removeNetworks(sandbox: Sandbox): Promise<void> {
    await removeHostLink(sandbox.host.link);
    for (const namespace of namespacesWith(sandbox.namespacePrefix)) {
        await removeNamespace(namespace);
    }
    await removeNamespaceFolder();
}
