// The namespace of a rehearsal's copy: its network policies, its access to the original, and the sign that its rehearsal still runs.

import { randomBytes } from "node:crypto";
import { Failure } from "../../cli/failure";
import { ApiError, type Kubernetes, unless } from "../../cli/kubernetes";
import { COPY_PREFIX, memberSelector, objectNames } from "../../components/plan/names";
import { readerAnnotation } from "../../components/plan/reads";
import type { CompleteSpec } from "../../components/specification/spec";

/** Annotation of the namespace: the API server's time when the rehearsal last showed that it runs. */
export const HEARTBEAT = "quorum.dev/heartbeat";
/** The time between two heartbeats, and the age of the last one at which a copy counts as left over, in seconds. */
export const HEARTBEAT_SECONDS = { every: 5, stale: 60 };

/** Label of the namespace. */
export const ORIGINAL_NAMESPACE = "quorum.dev/original-namespace";

/** By this label the objects of copies are found. It is on Quorum's other objects, too. */
export const PART_OF = { "app.kubernetes.io/part-of": "quorum" };

/** Every object of a copy that is outside of its namespace has this name as a part of its own. */
export const newNamespace = (): string => `${COPY_PREFIX}${randomBytes(8).toString("hex")}`;

const heartbeatOf = ({ now }: Kubernetes) => ({ [HEARTBEAT]: new Date(now).toISOString() });

export async function createNamespace(
    kubernetes: Kubernetes,
    name: string,
    original: CompleteSpec,
) {
    const labels = {
        ...PART_OF,
        "quorum.dev/original": original.name,
        [ORIGINAL_NAMESPACE]: original.namespace,
        "pod-security.kubernetes.io/enforce": "restricted",
    };
    const metadata = { name, labels, annotations: heartbeatOf(kubernetes) };
    await kubernetes.create("namespaces", {}, { metadata }).catch((error: unknown) => {
        if (!(error instanceof ApiError) || error.status !== 403) throw error;
        throw new Failure(
            "The copy needs a namespace of its own, and Kubernetes does not let this login create one. Use a login that may.",
        );
    });
}

/**
 * Shows that the rehearsal still runs.
 *
 * @throws Failure if somebody has removed the copy. What was measured since then means nothing.
 */
export async function beat(kubernetes: Kubernetes, name: string): Promise<void> {
    const patch = { metadata: { annotations: heartbeatOf(kubernetes) } };
    const found = await unless([404], kubernetes.patch("namespaces", { name }, patch));
    if (found && found.metadata.deletionTimestamp === undefined) return;
    throw new Failure(
        `The copy in namespace ${name} was removed during the rehearsal. Run it again.`,
    );
}

const inNamespace = (name: string) => ({
    namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": name } },
});
const ORIGIN_JOB = { matchLabels: { "app.kubernetes.io/component": "origin" } };

/**
 * Lets the copy's pods connect only to one another, to DNS and to the API server. Only the origin job also reaches the original. The
 * rule for the API server names ports and no addresses, because Cilium matches no `ipBlock` against a node's address.
 */
export async function closeNetwork(
    kubernetes: Kubernetes,
    namespace: string,
    original: CompleteSpec,
) {
    const place = { namespace: "default", name: "kubernetes" };
    const server = await unless([403], kubernetes.find("endpointslices", place));
    const ports = [
        ...(server?.ports ?? [{ port: 443 }, { port: 6443 }]).map(({ port }) => ({ port })),
        ...["UDP", "TCP"].map((protocol) => ({ port: 53, protocol })),
    ];
    const policies = {
        closed: { podSelector: {}, egress: [{ to: [{ podSelector: {} }] }, { ports }] },
        origin: { podSelector: ORIGIN_JOB, egress: [{ to: [inNamespace(original.namespace)] }] },
    };
    for (const [name, rules] of Object.entries(policies)) {
        const policy = {
            metadata: { name: `copy.${name}` },
            spec: { policyTypes: ["Egress"], ...rules },
        };
        await kubernetes.create("networkpolicies", { namespace }, policy);
    }
}

/** Gives the copy what it needs of the original. The login must be allowed to do each of this by hand, so nobody gains a right. */
export async function grantAccess(
    kubernetes: Kubernetes,
    namespace: string,
    original: CompleteSpec,
) {
    const home = { namespace: original.namespace };
    const consent = { metadata: { annotations: { [readerAnnotation(namespace)]: "true" } } };
    await kubernetes.patch(
        "secrets",
        { ...home, name: objectNames(original).credentials },
        consent,
    );
    // `access.namespaces` would keep the origin job out.
    await kubernetes.create("networkpolicies", home, {
        metadata: { name: namespace, labels: PART_OF },
        spec: {
            podSelector: { matchLabels: memberSelector(original) },
            policyTypes: ["Ingress"],
            ingress: [{ from: [{ ...inNamespace(namespace), podSelector: ORIGIN_JOB }] }],
        },
    });
    for (const name of original.pod.imagePullSecrets) {
        const { type, data } = (await kubernetes.find("secrets", { ...home, name })) ?? {};
        if (data)
            await kubernetes.create("secrets", { namespace }, { metadata: { name }, type, data });
    }
}
