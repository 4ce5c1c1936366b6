// Keys of `access` and `names`: access from outside of the Kubernetes cluster, and the DNS names for it.

import { z } from "zod";
import { alignedRange, isAligned } from "../ranges";
import { dnsName, exactText, QUALIFIED_NAME } from "../schema";
import { clientNamespace } from "./users";

/** The types of a Service. */
const SERVICE_TYPES = ["ClusterIP", "NodePort", "LoadBalancer"] as const;

/**
 * A network in CIDR notation. Kubernetes only warns if the address is not the first one of the network. Quorum refuses it,
 * because the user may mean that one address or the whole network.
 */
const network = z
    .cidrv4("must be networks in CIDR notation, for example 192.0.2.0/24")
    .refine((text) => !isCidr(text) || isAligned(text), {
        error: ({ input }) => {
            const [address] = String(input).split("/");
            return (
                `is an address inside a network, not the network itself: write ${alignedRange(String(input))}, or ${address!}/32 for ` +
                "that address alone"
            );
        },
    });

const isCidr = (text: string): boolean => z.cidrv4().safeParse(text).success;

const networks = z.array(network);

/** A fixed address of a load balancer. Refused are this host, loopback, link-local, multicast and reserved addresses. */
const address = z
    .ipv4("must be an IPv4 address, for example 192.0.2.10")
    .regex(
        /^(?!0\.|127\.|169\.254\.|22[4-9]\.|2[34]\d\.|25\d\.)/,
        "is an address that no load balancer can have",
    );

const annotations = z.record(
    z
        .string()
        .regex(QUALIFIED_NAME, "must be the key of an annotation, such as example.com/type")
        .regex(
            /^(?!pulumi\.com\/)/,
            "is set by Quorum itself, to tell Pulumi what to wait for: remove it",
        ),
    exactText(z.string()),
);

/** The keys that `access.members` and `access.clients` have in common. */
const exposure = {
    /**
     * `ClusterIP`: no access from outside. `NodePort`: clients connect to a node that runs a member, at a port that Kubernetes
     * chooses. `LoadBalancer`: clients connect to an address of the cloud. After a change, clients outside must use the new
     * address.
     */
    type: z.enum(SERVICE_TYPES).default("ClusterIP"),
    /**
     * `LoadBalancer`: use an address inside the network, not one on the Internet. Kubernetes has no option for this; each cloud
     * has its own annotation. On an existing cluster, add that annotation to `annotations`. A change replaces the load balancer
     * and ends its connections.
     */
    internal: z.boolean().default(true),
    /**
     * Networks whose clients are let in, in CIDR notation; `0.0.0.0/0` lets everyone in. Required unless only clients of an
     * internal network can connect. After a change, clients outside of these networks are cut off.
     *
     * @example ["192.0.2.0/24"]
     */
    sourceRanges: networks.default([]),
    /**
     * Annotations of these Services. They tell the cloud which kind of load balancer to create.
     *
     * @example { "service.beta.kubernetes.io/aws-load-balancer-scheme": "internal" }
     */
    annotations: annotations.default({}),
};

const membersSchema = z.strictObject({
    ...exposure,
    /**
     * `LoadBalancer`: member -> its fixed IPv4 address. For all other members the cloud chooses an address, and may choose
     * another one whenever the Service is recreated.
     *
     * @example { "orders-a-0": "192.0.2.10" }
     */
    addresses: z.record(z.string(), address).default({}),
});

const clientsSchema = z.strictObject({
    ...exposure,
    /**
     * `LoadBalancer`: `write` or `read` -> the fixed IPv4 address of that Service. The two Services cannot share an address.
     *
     * @example { write: "192.0.2.20" }
     */
    addresses: z.record(z.string(), address).default({}),
});

export const accessSchema = z.strictObject({
    /**
     * Access to each member through its own Service `<member>-external`: for clients that choose among the members, and in
     * layout `cluster-per-zone` for the members of other clusters.
     */
    members: membersSchema.prefault({}),
    /** Access through the clients' Services: `<cluster>` for writes, and `<cluster>-read` if the engine has one. */
    clients: clientsSchema.prefault({}),
    /**
     * The only namespaces whose pods may connect to the database and to its pooler, beside the cluster's own and those that get a user's
     * Secret. So `[]` lets only those in. A network policy enforces this, if the network plugin supports policies. After a change, clients in
     * other namespaces are cut off.
     *
     * @default every namespace
     * @example ["shop"]
     */
    namespaces: z.array(clientNamespace).optional(),
    /**
     * Networks of the nodes' addresses. Traffic from a load balancer reaches a member through a node, so the network policy
     * must let nodes in. If the key is set, the policy lets in only these networks, all pods, and the `sourceRanges`. If it is
     * not set and there is a load balancer, every address can reach the clients' ports. Leave the key out if the network plugin
     * is Cilium, which does not identify nodes by their addresses. Platform `gke` ignores it.
     *
     * @example ["10.0.0.0/16"]
     */
    nodeRanges: networks.default([]),
    /**
     * Layout `cluster-per-zone`: networks of the nodes and pods of all the clusters. Members accept connections of other
     * members from these networks, at every port. Required in this layout on platform `existing`.
     *
     * @example ["10.0.0.0/8"]
     */
    peerRanges: networks.default([]),
});

export const namesSchema = z.strictObject({
    /**
     * DNS domain of the members' names outside of Kubernetes: `<member>.<domain>`. On an existing cluster Quorum creates no DNS
     * records: external-dns creates them for the members' load balancers, or you do. Layout `cluster-per-zone` requires a
     * domain, and it cannot change later, because the members know one another by these names.
     *
     * @default none
     * @example db.example.com
     */
    domain: dnsName("a DNS domain, such as db.example.com", 200).optional(),
});
