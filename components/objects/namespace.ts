// The namespace of a database cluster, its own or an existing one, with the lock in it.

import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import type { CompleteSpec } from "../specification/spec";
import { STACK_ID_ANNOTATION } from "../plan/names";
import { PLATFORMS } from "../rules/platforms";
import { type Cluster, clusterOf } from "./cluster";
import { type Holder, registerLock, whenCreated } from "./lock";

/** Registers the lock, and the namespace if it is the database's own. Other objects of the returned cluster wait for both. */
export function inNamespace(
    cluster: Cluster,
    holder: Holder,
): Cluster & { readonly lock: pulumi.CustomResource } {
    const { spec, zone } = cluster;
    const exists =
        zone === undefined
            ? holder.running?.namespace !== undefined
            : holder.adoptedZones.includes(zone);
    const isAdopted = spec.createNamespace && spec.adopt && exists;
    const before = spec.createNamespace && !isAdopted ? [registerNamespace(cluster, holder)] : [];
    const lock = registerLock(cluster.after(before), holder);
    const after = isAdopted ? [registerNamespace(cluster, holder, lock)] : [];
    const locked = [...before, lock, ...after];
    return { ...clusterOf({ ...cluster, locked }).after(locked), lock };
}

/** With a `lock`, the namespace exists, and is taken over once the stack has that lock. */
function registerNamespace(
    { spec, named, labels, parent, adoptingProvider }: Cluster,
    { id }: Holder,
    lock?: pulumi.CustomResource,
): pulumi.Resource {
    const level = spec.privileged ? "privileged" : "restricted";
    return new k8s.core.v1.Namespace(
        named(`${spec.name}-namespace`),
        {
            metadata: {
                name: spec.namespace,
                labels: { ...labels(), "pod-security.kubernetes.io/enforce": level },
                // After a killed update, this proves whose namespace it is (leftovers.ts).
                annotations: {
                    [STACK_ID_ANNOTATION]: id,
                    ...(lock && { "pulumi.com/patchForce": "true" }),
                },
            },
        },
        {
            parent,
            retainOnDelete: isKept(spec),
            // No dependency in the state: after the adoption, the lock depends on the namespace.
            ...(lock && { provider: adoptingProvider, dependsOn: whenCreated(spec, lock) }),
        },
    );
}

/** Whether data in Kubernetes outlives the stack. It cannot if the stack deletes the Kubernetes cluster itself. */
export const isKept = ({ storage, platform }: CompleteSpec): boolean =>
    storage.onDelete === "keep" && PLATFORMS[platform].outlivesStack;
