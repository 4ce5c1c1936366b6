// Network policies: the cluster's own pods may connect to every port of a member, and clients only to the ports for clients.

import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import type { ClusterSpec } from "../specification/spec";
import { clusterSelector, memberSelector } from "../plan/names";
import { EXPOSURES, isOpen, policySeesNodes, type Surroundings } from "../plan/outside";
import { clientNamespaces } from "../plan/users";
import type { Port } from "../engines/engine";
import type { Cluster } from "./cluster";

/**
 * The cluster's own pods may use all ports. Clients may use the client and console ports: those of {@link clientsOf}, by default everyone.
 *
 * If the members are in several Kubernetes clusters, the address ranges of all these clusters may use all ports too. On Google Cloud a
 * policy cannot match a node's address. There, all ports are open to every address, and only the load balancers restrict access to the
 * ports for members.
 */
export function registerNetworkPolicy(cluster: Cluster): void {
    const { engine, spec, surroundings } = cluster;
    const tcp = (ports: readonly Port[]) => ports.map(({ port }) => ({ port, protocol: "TCP" }));
    const isBlind = spec.layout === "cluster-per-zone" && !policySeesNodes(spec.platform);
    const open = engine.ports(spec).filter(({ scope }) => scope !== "peer" || isBlind);
    const clients = clientsOf(spec, surroundings);
    const [own, { peerRanges }] = [{ matchLabels: clusterSelector(spec) }, surroundings];
    new k8s.networking.v1.NetworkPolicy(
        cluster.named(`${spec.name}-ingress`),
        {
            metadata: cluster.metadata(spec.name),
            spec: {
                podSelector: { matchLabels: memberSelector(spec) },
                policyTypes: ["Ingress"],
                ingress: [
                    { ports: tcp(open), ...(clients && { from: clients }) },
                    // Without a list of ports, because the pods of an earlier release may need others until they are replaced.
                    { from: [{ podSelector: own }] },
                    ...(peerRanges.length > 0
                        ? [{ from: peerRanges.map(ipBlock), ports: tcp(engine.ports(spec)) }]
                        : []),
                ],
            },
        },
        cluster.options,
    );
}

/**
 * Allows the cluster's pods to connect to everything: DNS, the API server, each other, and the target of the database's own archive command. Another
 * policy may forbid outgoing connections in the namespace. Then, without this one, writes would stop at the next failover.
 */
export function registerWayOut({ spec, named, metadata, options }: Cluster): pulumi.Resource {
    const name = `${spec.name}-egress`;
    return new k8s.networking.v1.NetworkPolicy(
        named(name),
        {
            metadata: metadata(name),
            spec: {
                podSelector: { matchLabels: clusterSelector(spec) },
                policyTypes: ["Egress"],
                egress: [{}],
            },
        },
        options,
    );
}

/**
 * The senders that a policy allows as clients; `undefined` allows everyone. Connections through a load balancer come from a node's address,
 * so `sourceRanges` alone would refuse its clients. Where the nodes' ranges are unknown, the policy allows everyone, and only the load
 * balancer restricts access.
 */
export function clientsOf(
    spec: ClusterSpec,
    surroundings: Pick<Surroundings, "nodeRanges" | "peerRanges">,
): k8s.types.input.networking.v1.NetworkPolicyPeer[] | undefined {
    const { access, platform } = spec;
    const namespaces = podsOfClients(spec);
    const nodeRanges = policySeesNodes(platform)
        ? [...surroundings.nodeRanges, ...surroundings.peerRanges]
        : [];
    const exposures = EXPOSURES.map((name) => access[name]).filter(isOpen);
    const isBalanced = exposures.some(({ type }) => type === "LoadBalancer");
    const isUnbounded = exposures.some(({ sourceRanges }) => sourceRanges.length === 0);
    if (exposures.length === 0) return namespaces;
    // The rules refuse `access.namespaces` in these cases.
    if (isUnbounded || (isBalanced && nodeRanges.length === 0)) return undefined;
    const ranges = new Set([
        ...exposures.flatMap(({ sourceRanges }) => sourceRanges),
        ...nodeRanges,
    ]);
    return [...(namespaces ?? [{ namespaceSelector: {} }]), ...[...ranges].map(ipBlock)];
}

/** The pods that `access.namespaces` lets in; `undefined` without that key. */
export function podsOfClients(
    spec: ClusterSpec,
): k8s.types.input.networking.v1.NetworkPolicyPeer[] | undefined {
    const values = clientNamespaces(spec);
    const matchExpressions = [{ key: "kubernetes.io/metadata.name", operator: "In", values }];
    return values && [{ namespaceSelector: { matchExpressions } }];
}

const ipBlock = (cidr: string) => ({ ipBlock: { cidr } });
