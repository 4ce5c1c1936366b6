// The network between sandboxes that run side by side: a switch to which their hubs and this machine are connected. Through it, the nodes
// and pods of one sandbox reach the nodes, API server and load balancers of the others. The hub of the sandbox whose Service has an address
// answers for that address. Pods of other sandboxes cannot be reached, so that everything that works here also works where pod networks are
// not connected. Services cannot be reached either, because no hub has a route to another's.
//
// Source addresses are as between clusters in one of Google's networks. Pods keep their own address on the way to private ranges
// (https://docs.cloud.google.com/kubernetes-engine/docs/concepts/ip-masquerade-agent), so a load balancer's source ranges apply to pods.
// Behind the load balancer, the hub's kube-proxy replaces the client's address by its own, which is in the node network, as with
// externalTrafficPolicy Cluster (https://kubernetes.io/docs/tutorials/services/source-ip/). So a pod's network policies apply to nodes.

import { succeeds } from "../command.js";
import {
    hardwareAddress,
    ip,
    ipBatch,
    namespaceExists,
    prepareNamespace,
    removeNamespace,
    runIn,
} from "./namespaces.js";
import {
    guardNetworks,
    isolateHostLink,
    refuseForeignRoutes,
    removeHostLink,
    ROUTE_PROTOCOL,
} from "./network.js";
import { BETWEEN_NETWORK, FIRST, SANDBOXES, type Sandbox } from "./plan.js";

/** Network namespace of the switch. Its name has no sandbox's prefix, because a sandbox deletes all namespaces with its prefix. */
const SWITCH = "sandboxes-between";
const BRIDGE = "switch";
/** A hub's end of its link to the switch. */
const LINK = "between";
/** This machine's end of its link to the switch. */
const HOST_LINK = "quorum-between";
const HOST_ADDRESS = addressAt(254);
const { loadBalancers } = FIRST.networks;

function addressAt(last: number): string {
    return BETWEEN_NETWORK.replace(/0\/24$/, String(last));
}

function addressOf({ number }: Sandbox): string {
    return addressAt(number + 1);
}

async function buildSwitch(): Promise<void> {
    if (namespaceExists(SWITCH)) return;
    await refuseForeignRoutes([BETWEEN_NETWORK]);
    await guardNetworks([BETWEEN_NETWORK]);
    await prepareNamespace(SWITCH);
    await ipBatch(SWITCH, [
        `link add ${BRIDGE} address ${hardwareAddress(addressAt(0))} type bridge mcast_snooping 0`,
        `link set ${BRIDGE} up`,
    ]);
    await ip(
        ...["link", "add", HOST_LINK, "type", "veth"],
        ...["peer", "name", "host", "netns", SWITCH],
    );
    await ipBatch(SWITCH, [`link set host master ${BRIDGE}`, "link set host up"]);
    await isolateHostLink(HOST_LINK);
    await ipBatch(undefined, [
        `addr add ${HOST_ADDRESS}/32 dev ${HOST_LINK}`,
        `link set ${HOST_LINK} up`,
    ]);
}

/** Routes from a sandbox's hub to the other sandboxes. */
function routesOf(sandbox: Sandbox): string[] {
    return [
        `route replace ${loadBalancers} dev ${LINK}`,
        ...SANDBOXES.filter(({ number }) => number !== sandbox.number).flatMap((other) =>
            [other.networks.nodes, other.networks.pods].map(
                (network) => `route replace ${network} via ${addressOf(other)}`,
            ),
        ),
    ];
}

/** Drops connections from the switch to pods. Those to a load balancer pass: kube-proxy's DNAT has already given them a pod's address. */
const guardOf = ({ networks }: Sandbox): string => `
table inet quorum-between
delete table inet quorum-between
table inet quorum-between {
    chain forward {
        type filter hook forward priority filter; policy accept;
        iifname "${LINK}" ip daddr ${networks.pods} ct state new ct status & dnat == 0 drop
    }
}
`;

/** Deletes a sandbox's links to the others and to this machine. */
export async function unplugSandbox({ hub, host }: Sandbox): Promise<void> {
    await succeeds("ip", ["-n", hub.namespace, "link", "delete", LINK]);
    await removeHostLink(host.link);
}

/** Connects a sandbox to the others. Safe to run again. */
export async function joinSandbox(sandbox: Sandbox): Promise<void> {
    const { hub, name } = sandbox;
    await buildSwitch();
    if (!(await succeeds("ip", ["-n", hub.namespace, "link", "show", LINK]))) {
        const address = addressOf(sandbox);
        // A deleted hub may have left its link at the switch.
        await succeeds("ip", ["-n", SWITCH, "link", "delete", name]);
        await ip(
            ...["-n", SWITCH, "link", "add", name, "type", "veth"],
            ...["peer", "name", LINK, "address", hardwareAddress(address), "netns", hub.namespace],
        );
        await ipBatch(SWITCH, [`link set ${name} master ${BRIDGE}`, `link set ${name} up`]);
        await ipBatch(hub.namespace, [`addr add ${address}/24 dev ${LINK}`, `link set ${LINK} up`]);
    }
    await ipBatch(hub.namespace, routesOf(sandbox));
    await runIn(hub.namespace, ["sysctl", "-q", "-w", `net.ipv4.conf.${LINK}.arp_notify=1`]);
    await runIn(hub.namespace, ["nft", "-f", "-"], { input: guardOf(sandbox) });
    const ours = `proto ${ROUTE_PROTOCOL} src ${HOST_ADDRESS}`;
    await ipBatch(undefined, [
        `route replace ${BETWEEN_NETWORK} dev ${HOST_LINK} ${ours}`,
        `route replace ${loadBalancers} dev ${HOST_LINK} ${ours}`,
    ]);
}

/** Deletes the switch, after all sandboxes have stopped. */
export async function removeSwitch(): Promise<void> {
    await removeHostLink(HOST_LINK);
    await removeNamespace(SWITCH);
}

interface Link {
    readonly address: string;
    readonly addr_info: readonly { readonly local: string; readonly prefixlen: number }[];
}

/**
 * Makes a hub answer at the switch for exactly these addresses. Must run in the hub's network namespace. Does nothing if there is no
 * switch.
 */
export async function answerFor(addresses: readonly string[]): Promise<void> {
    if (!(await succeeds("ip", ["link", "show", LINK]))) return;
    const [link] = JSON.parse(await ip("-j", "address", "show", "dev", LINK)) as Link[];
    const present = (link?.addr_info ?? [])
        .filter(({ prefixlen }) => prefixlen === 32)
        .map(({ local }) => local);
    const added = addresses.filter((one) => !present.includes(one));
    await ipBatch(undefined, [
        ...present
            .filter((one) => !addresses.includes(one))
            .map((one) => `address delete ${one}/32 dev ${LINK}`),
        ...added.map((one) => `address add ${one}/32 dev ${LINK}`),
        // Another hub may have had an address before. With arp_notify, this command sends a gratuitous ARP for each address.
        ...(added.length > 0 ? [`link set ${LINK} address ${link!.address}`] : []),
    ]);
}
