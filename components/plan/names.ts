// Names and labels of all objects of a database cluster.

import type { ClusterSpec } from "../specification/spec";
import type { Member } from "./topology";

/** The keys that names and labels depend on. */
type Named = Pick<ClusterSpec, "name" | "namespace" | "engine" | "clusterDomain">;

/**
 * Labels of all objects of a cluster, including those without a namespace. `kubectl get all` lists only some kinds: volumes,
 * StorageClasses, admission policies, roles and others must be named explicitly.
 */
export function clusterLabels(spec: Record<"name" | "engine", string>): Record<string, string> {
    return {
        "app.kubernetes.io/name": spec.engine,
        "app.kubernetes.io/instance": spec.name,
        "app.kubernetes.io/part-of": "quorum",
        "app.kubernetes.io/managed-by": "pulumi",
    };
}

/** Labels of objects that serve one purpose in a cluster, for example the membership job. */
export function componentLabels(spec: Named, component: string): Record<string, string> {
    return { ...clusterLabels(spec), "app.kubernetes.io/component": component };
}

/** Selects the cluster's objects in its namespace. Helm and Argo CD give the first label to an application with the same name. */
export function clusterSelector({ name }: Pick<Named, "name">): Record<string, string> {
    return { "app.kubernetes.io/instance": name, "app.kubernetes.io/part-of": "quorum" };
}

/** The same for kubectl and the API. */
export const selectorText = (spec: Pick<Named, "name">): string =>
    Object.entries(clusterSelector(spec))
        .map((pair) => pair.join("="))
        .join();

/** The name of the database cluster that has an object with these labels; `undefined` if none has. */
export const ownerIn = (labels: Readonly<Record<string, string>> = {}): string | undefined =>
    labels["app.kubernetes.io/part-of"] === "quorum"
        ? labels["app.kubernetes.io/instance"]
        : undefined;

/** Selects the pods of all members. */
export function memberSelector(spec: Named): Record<string, string> {
    return { "app.kubernetes.io/instance": spec.name, "app.kubernetes.io/component": "member" };
}

/** Labels of a member's objects. */
export function memberLabels(spec: Named, member: Member): Record<string, string> {
    return {
        ...componentLabels(spec, "member"),
        "quorum.dev/member": member.name,
        "quorum.dev/role": member.role,
        "quorum.dev/zone": member.zone,
    };
}

/** Selects the pod of one member. */
export function oneMemberSelector(spec: Named, member: Member): Record<string, string> {
    return { "app.kubernetes.io/instance": spec.name, "quorum.dev/member": member.name };
}

/** The name of a member's pod. Each member has a StatefulSet of its own, with one replica. */
export const podOf = (member: string): string => `${member}-0`;

/** DNS name of a Service of the cluster. */
export function serviceAddress(spec: Named, service: string): string {
    return `${service}.${spec.namespace}.svc.${spec.clusterDomain}`;
}

/**
 * The domain of the members' names. In layout `cluster-per-zone` it is a domain of the users' DNS, because names of Services
 * cannot be resolved in another Kubernetes cluster.
 */
export const memberDomain = (spec: Named & Pick<ClusterSpec, "layout" | "names">): string =>
    spec.layout === "cluster-per-zone"
        ? (spec.names.domain ?? "")
        : `${spec.namespace}.svc.${spec.clusterDomain}`;

/** Names of the objects that exist once in each cluster. */
export const objectNames = (spec: Pick<Named, "name" | "namespace">) => ({
    peers: `${spec.name}-peers`,
    credentials: `${spec.name}-credentials`,
    binding: `${spec.name}-binding`,
    certificates: `${spec.name}-certificates`,
    authority: `${spec.name}-ca`,
    record: `${spec.name}-write`,
    lock: `${spec.name}-lock`,
    reports: `${spec.name}-reports`,
    reached: `${spec.name}-reached`,
    membership: `${spec.name}-membership`,
    rotation: `${spec.name}-rotation`,
    users: `${spec.name}-users`,
    client: `${spec.name}-client`,
    probe: `${spec.name}-probe`,
    rehearsals: `${spec.name}-rehearsals`,
    recordAccess: `${spec.name}-record-access`,
    remotes: `${spec.name}-remotes`,
    storageClass: `${spec.namespace}-${spec.name}`,
    storageNamespace: `${spec.namespace}-storage`,
    // An admission policy has no namespace. The dots make its name unique, because the parts contain none.
    policy: `${spec.name}.${spec.namespace}.quorum.dev`,
});

/** The Services through which clients and members reach an add-on. */
export const addOnServices = ({ name }: Pick<Named, "name">) => ({
    kine: { clients: `${name}-kine` },
    pooler: {
        writes: `${name}-pooler`,
        reads: `${name}-pooler-read`,
        instances: `${name}-pooler-instances`,
    },
});

/** The name of the Secret with an add-on's certificates, and of the ConfigMap with the certificate of their CA. */
export const addOnCertificates = ({ name }: Pick<Named, "name">, addOn: string): string =>
    `${name}-${addOn}-certificates`;

/** The beginning of the namespace of a rehearsal's copy (docs/rehearse.md). */
export const COPY_PREFIX = "quorum-rehearsal-";

/** Its random part is so long that no other name contains it by chance. */
export const COPY_NAME = new RegExp(`${COPY_PREFIX}[0-9a-f]{16}`);

export const isRehearsalCopy = ({ namespace }: Pick<Named, "namespace">): boolean =>
    COPY_NAME.exec(namespace)?.[0] === namespace;

/**
 * Label and taint of the nodes that are reserved for the members of one database; the value is the name of the database. Node
 * pools set them, and the members' pods select and tolerate them.
 */
export const MEMBERS_LABEL = "quorum.dev/members";

/** Label of an object in another namespace: the namespace of its database cluster. */
export const SOURCE_LABEL = "quorum.dev/namespace";

/** Annotation of the lock: `project/stack` of the stack that has it. */
export const STACK_ANNOTATION = "quorum.dev/stack";

/** Annotation of the database's own namespace, and of the result of its last update: the random ID of that stack. */
export const STACK_ID_ANNOTATION = "quorum.dev/stack-id";

/** Annotation of an object with data that `pulumi destroy` would delete. */
export const ON_DELETE_ANNOTATION = "quorum.dev/on-delete";

/** Annotation of a member's claim: `storage.size` when an update last set its request. Any other request comes from an agent or a person. */
export const SIZE_ANNOTATION = "quorum.dev/size";

/** Annotation of a member's StatefulSet: the database's version, which the name of its image may not show. */
export const VERSION_ANNOTATION = "quorum.dev/version";

/** Annotation of a member's claim: the identity of a disk that outlives its claims. Without it, the claim's UID is that identity. */
export const VOLUME_ANNOTATION = "quorum.dev/volume";

/** Annotation of a member's claim: `storage.maxSize`. */
export const MAX_SIZE_ANNOTATION = "quorum.dev/max-size";

/** Label of a node: its zone. */
export const ZONE_LABEL = "topology.kubernetes.io/zone";

/** Label of a node: its host name, which can differ from the node's name. */
export const HOST_LABEL = "kubernetes.io/hostname";

/** Labels of a database cluster's resources in a cloud. Google accepts only lower-case letters, digits, '-' and '_'. */
export const cloudLabels = ({ name }: Pick<ClusterSpec, "name">): Record<string, string> => ({
    "quorum-cluster": name,
});

/** The namespace that every Kubernetes cluster has. */
export const SYSTEM_NAMESPACE = "kube-system";

/** The namespace whose UID identifies the Kubernetes cluster. A login for a single namespace may read no other. */
export const identifyingNamespace = ({
    createNamespace,
    namespace,
}: Pick<ClusterSpec, "createNamespace" | "namespace">): string =>
    createNamespace ? SYSTEM_NAMESPACE : namespace;
