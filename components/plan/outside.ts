// Access from outside of Kubernetes: Service types, load balancers and their annotations, external names and addresses.

import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { isPlaceholder } from "../specification/late";
import type { ClusterSpec } from "../specification/spec";
import type { JobFacts } from "./facts";
import { MAIN_ROLE, type Member } from "./topology";

/** The two keys of `access`: `members` opens each member separately, and `clients` the Services for clients. */
export const EXPOSURES = ["members", "clients"] as const;
export type ExposureName = (typeof EXPOSURES)[number];
export type Exposure = ClusterSpec["access"][ExposureName];
export const isOpen = ({ type }: Exposure): boolean => type !== "ClusterIP";

/** What the platform knows about the members' surroundings: fixed addresses, and the networks of nodes and pods. */
export interface Surroundings {
    /** The fixed address of a member's load balancer; `undefined` lets the cloud choose one. */
    readonly addressOf: (member: Member) => pulumi.Input<string> | undefined;
    /**
     * Networks of the nodes' addresses, for the network policy. Empty if none are configured, or if the policy cannot identify
     * nodes by their addresses.
     */
    readonly nodeRanges: readonly string[];
    /** Layout `cluster-per-zone`: networks of the nodes and pods of all Kubernetes clusters. Otherwise empty. */
    readonly peerRanges: readonly string[];
}

/** Reads the surroundings from the specification. */
export const surroundingsOf = ({
    access,
    platform,
}: Pick<ClusterSpec, "access" | "platform">): Surroundings => ({
    addressOf: ({ name }) => access.members.addresses[name],
    nodeRanges: policySeesNodes(platform) ? access.nodeRanges : [],
    peerRanges: access.peerRanges,
});

/**
 * Whether an `ipBlock` of a network policy matches traffic from a node's address. Google's Dataplane V2 is Cilium, which
 * identifies nodes by an identity and not by their addresses (Cilium's page on policies; cilium#12277).
 */
export const policySeesNodes = (platform: ClusterSpec["platform"]): boolean => platform !== "gke";

/**
 * The annotations that request an internal load balancer on each platform. Empty if the cloud, and so its annotation, is
 * unknown.
 */
const INTERNAL: Readonly<Record<ClusterSpec["platform"], Readonly<Record<string, string>>>> = {
    existing: {},
    gke: { "networking.gke.io/load-balancer-type": "Internal" },
};

/** The annotation from which external-dns creates a DNS record for a Service (its documentation, "annotations"). */
const HOSTNAME = "external-dns.alpha.kubernetes.io/hostname";

/** The member's DNS name outside of Kubernetes, in the domain `names.domain`. */
export const externalName = (
    { names }: Pick<ClusterSpec, "names">,
    member: Member,
): string | undefined =>
    names.domain === undefined ? undefined : `${member.name}.${names.domain}`;

/**
 * The external names and addresses that the members' certificates must contain, separated by commas. One wildcard name covers
 * all members, so scaling needs no other certificate. Only fixed addresses are included. An address that the cloud chooses is
 * not known in advance, and may change.
 */
export const certifiedOutside = (
    { spec, ofRole }: Pick<JobFacts, "spec" | "ofRole">,
    { addressOf }: Surroundings,
): pulumi.Output<string> =>
    pulumi
        .all([
            ...(spec.names.domain === undefined ? [] : [`*.${spec.names.domain}`]),
            ...ofRole(MAIN_ROLE).flatMap((member) => addressOf(member) ?? []),
            ...Object.values(spec.access.clients.addresses).sort(),
        ])
        .apply((names) => names.join(","));

/** The annotations that Quorum sets on load balancers, in addition to the configured ones. */
export function ownAnnotations(
    { platform }: Pick<ClusterSpec, "platform">,
    { type, internal }: Exposure,
    hostname?: string,
): Readonly<Record<string, string>> {
    return type === "LoadBalancer"
        ? {
              ...(internal && INTERNAL[platform]),
              // On Google Cloud, the platform creates the DNS records.
              ...(hostname !== undefined && platform === "existing" && { [HOSTNAME]: hostname }),
          }
        : {};
}

/**
 * Matches the annotations with which clouds request an internal load balancer: `networking.gke.io/load-balancer-type:
 * Internal`, `service.beta.kubernetes.io/aws-load-balancer-scheme: internal`, `.../azure-load-balancer-internal: "true"`.
 */
const ASKS_FOR_INTERNAL = /internal|intranet|private/i;

/** Whether a load balancer can be on the Internet, because nothing requests an internal one. */
export function mayBeOnTheInternet(
    spec: Pick<ClusterSpec, "platform">,
    exposure: Exposure,
): boolean {
    const annotations = { ...exposure.annotations, ...ownAnnotations(spec, exposure) };
    const asks = Object.entries(annotations).some(
        ([key, value]) =>
            // A value that is not known yet does not count as a request.
            value !== "false" &&
            !isPlaceholder(value) &&
            ASKS_FOR_INTERNAL.test(`${key}: ${value}`),
    );
    return exposure.type === "LoadBalancer" && !(exposure.internal && asks);
}

/** The part of a Service that makes it accessible from outside. */
export interface ExposedService {
    readonly annotations: Readonly<Record<string, pulumi.Input<string>>>;
    readonly spec: Pick<
        k8s.types.input.core.v1.ServiceSpec,
        "type" | "externalTrafficPolicy" | "loadBalancerIP" | "loadBalancerSourceRanges"
    >;
}

/**
 * The annotations and fields that open a Service. Pulumi waits for the address of a load balancer, but never for pods behind a
 * Service, for three reasons. Members start one after another. A lost member must not stop an update that closes the access from
 * a network. And members that connect through these addresses need them before any member is ready.
 */
export function exposedService(
    platform: Pick<ClusterSpec, "platform">,
    exposure: Exposure,
    { peerRanges }: Pick<Surroundings, "peerRanges">,
    fixed: { readonly address?: pulumi.Input<string>; readonly hostname?: string } = {},
): ExposedService {
    const { type, annotations } = exposure;
    const sourceRanges =
        exposure.sourceRanges.length > 0
            ? [...new Set([...exposure.sourceRanges, ...peerRanges])]
            : [];
    if (type !== "LoadBalancer") {
        return {
            annotations: { ...annotations, "pulumi.com/skipAwait": "true" },
            // The network policy enforces `sourceRanges`, so it must see the client's address. With `Cluster`, it would see the
            // address of a node.
            spec: { type, ...(type === "NodePort" && { externalTrafficPolicy: "Local" }) },
        };
    }
    const { address, hostname } = fixed;
    const ingress = "jsonpath={.status.loadBalancer.ingress[0]";
    return {
        annotations: {
            ...annotations,
            ...ownAnnotations(platform, exposure, hostname),
            // A cloud that does not support loadBalancerIP silently assigns another address.
            "pulumi.com/waitFor":
                address === undefined
                    ? `${ingress}}`
                    : pulumi.interpolate`${ingress}.ip}=${address}`,
        },
        spec: {
            type,
            // With `Local`, a load balancer uses only nodes with a ready pod, and checks that itself. It would follow a failover
            // only after minutes. And members in other Kubernetes clusters could not reach a member that is not ready yet.
            externalTrafficPolicy: "Cluster",
            ...(address !== undefined && { loadBalancerIP: address }),
            ...(sourceRanges.length > 0 && { loadBalancerSourceRanges: [...sourceRanges] }),
        },
    };
}

/**
 * The fields of a Service that are read here. In a preview all of them may be unknown, although the SDK's types say otherwise.
 */
interface ServiceFields {
    readonly status?: {
        readonly loadBalancer?: { readonly ingress?: { ip?: string; hostname?: string }[] };
    };
    readonly spec?: {
        readonly type?: string;
        readonly ports?: { port: number; nodePort?: number }[];
    };
}

/** The host and port at which a Service is reached from outside. For a NodePort, the host is any node that runs a member. */
export const outsideOf = (service: k8s.core.v1.Service): pulumi.Output<string> =>
    pulumi.all([service.status, service.spec]).apply(placeOf);

function placeOf([status, spec]: readonly [
    ServiceFields["status"],
    ServiceFields["spec"],
]): string {
    const [ingress] = status?.loadBalancer?.ingress ?? [];
    const [port] = spec?.ports ?? [];
    return spec?.type === "LoadBalancer"
        ? `${ingress?.ip ?? ingress?.hostname ?? "<address>"}:${port?.port ?? "<port>"}`
        : `<node>:${port?.nodePort ?? "<port>"}`;
}
