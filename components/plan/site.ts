// The names of Pulumi resources, and their parent component; the identity of a Kubernetes cluster.

import type * as pulumi from "@pulumi/pulumi";
import type { ClusterSpec } from "../specification/spec";

/**
 * The identity of a Kubernetes cluster, which is the UID of a namespace (`identifyingNamespace`). For several clusters: zone ->
 * identity.
 */
export type KubernetesIdentity = string | Readonly<Record<string, string>>;

/** An identity that no Kubernetes cluster has. The change rules refuse it. */
export const NO_NAMESPACE = "none";

/**
 * Derives the name of a Pulumi resource from the name of its object, or from a longer name that begins with it:
 * `orders-a-0-disk`.
 */
export type Naming = (object: string) => string;

/**
 * Makes the names of all Pulumi resources. They begin with the name of the user's component, and not with that of the database
 * cluster. So one program can have two database clusters `orders` in two namespaces.
 *
 * The name of a resource must also begin with that of its parent. Only then does Pulumi pass an alias on to it, so that a rename deletes nothing.
 */
export const namedAfter =
    (instance: string, { name }: Pick<ClusterSpec, "name">): Naming =>
    (object) =>
        `${instance}${object.slice(name.length)}`;

/** The parent component of registered resources, and their naming. */
export interface Owner {
    readonly parent: pulumi.Resource;
    readonly named: Naming;
}
