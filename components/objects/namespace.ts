// The namespace of a database cluster, its own or an existing one, with the lock in it.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { Refusal } from "../specification/refusal";
import type { CompleteSpec } from "../specification/spec";
import { STACK_ANNOTATION, STACK_ID_ANNOTATION } from "../plan/names";
import { valueIfKnown } from "../running/update";
import { reviveSpec } from "../rules/accept";
import { PLATFORMS } from "../rules/platforms";
import type { Cluster } from "./cluster";
import { type Holder, registerLock } from "./lock";

/** Registers the lock, and the namespace if it is the database's own. Other objects of the returned cluster wait for both. */
export function inNamespace(cluster: Cluster, holder: Holder): Cluster {
    if (!cluster.spec.createNamespace) return cluster.after([registerLock(cluster, holder)]);
    if (isAdopted(cluster, holder)) {
        const lock = registerLock(cluster, holder);
        return cluster.after([lock, registerNamespace(cluster, holder, lock)]);
    }
    const inside = cluster.after([registerNamespace(cluster, holder)]);
    return inside.after([registerLock(inside, holder)]);
}

/** Whether this update may take an existing namespace over. Only that of the first Kubernetes cluster was read. */
const isAdopted = ({ spec, zone }: Cluster, { running }: Holder): boolean =>
    spec.adopt &&
    running?.namespace !== undefined &&
    (zone === undefined ||
        !running.reached ||
        reviveSpec(running.reached.specification).zones.includes(zone));

/** With a `lock`, the namespace exists, and is taken over once the stack has that lock. */
function registerNamespace(
    { spec, named, labels, parent, keeper }: Cluster,
    { id, stack }: Holder,
    lock?: pulumi.CustomResource,
): pulumi.Resource {
    const level = spec.privileged ? "privileged" : "restricted";
    return new k8s.core.v1.Namespace(
        named(`${spec.name}-namespace`),
        {
            metadata: {
                name: spec.namespace,
                labels: { ...labels(), "pod-security.kubernetes.io/enforce": level },
                // If two stacks create it at once, the second gets a conflict.
                annotations: {
                    [STACK_ANNOTATION]: stack,
                    [STACK_ID_ANNOTATION]: id,
                    ...(lock && { "pulumi.com/patchForce": "true" }),
                },
            },
        },
        {
            parent,
            retainOnDelete: isKept(spec),
            ...(lock && { provider: keeper, dependsOn: whenCreated(spec, lock) }),
        },
    );
}

/** Waits for the lock without a dependency in the state. After the adoption, the lock depends on the namespace. */
async function whenCreated({ name }: CompleteSpec, lock: pulumi.CustomResource): Promise<[]> {
    if ((await valueIfKnown(lock.id)) || pulumi.runtime.isDryRun()) return [];
    throw new Refusal(
        `${name}: this update has not got the database's lock, so it adopts nothing. Run it again, without --target and --exclude.`,
    );
}

/** Whether data in Kubernetes outlives the stack. It cannot if the stack deletes the Kubernetes cluster itself. */
export const isKept = ({ storage, platform }: CompleteSpec): boolean =>
    storage.onDelete === "keep" && PLATFORMS[platform].outlivesStack;
