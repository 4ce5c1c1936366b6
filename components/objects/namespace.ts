// The namespace of a database cluster, its own or an existing one, with the lock in it.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { at } from "../specification/input";
import { Refusal } from "../specification/refusal";
import type { CompleteSpec } from "../specification/spec";
import { STACK_ID_ANNOTATION } from "../plan/names";
import { storedResources } from "../running/state";
import { isProtected, sharedInUpdate, valueIfKnown } from "../running/update";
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
    { spec, named, labels, parent, keeper }: Cluster,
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
                // If two stacks create it at once, the second gets a conflict.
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
            ...(lock && { provider: keeper, dependsOn: whenCreated(spec, lock) }),
        },
    );
}

/**
 * Checks a namespace that the same stack has created. If it leaves the program or is replaced, Pulumi deletes it with all data, and
 * `protect` does not apply. The component sees only its dependencies, so the namespace must be one of them.
 *
 * @throws Refusal with the ways to keep it.
 */
export async function checkNamespaceStays(
    { name, namespace, createNamespace }: CompleteSpec,
    uid: string | undefined,
    dependencies: readonly pulumi.Resource[],
): Promise<void> {
    // The children of a component in another language are not visible.
    if (createNamespace || !dependencies.every((each) => pulumi.CustomResource.isInstance(each)))
        return;
    const stored = (await sharedInUpdate(checkNamespaceStays, storedResources))
        .filter(
            ({ type, outputs }) =>
                type.endsWith(":Namespace") && at(outputs, ["metadata", "uid"]) === uid,
        )
        .map(({ urn }) => urn)
        // identity.ts only reads these.
        .filter((urn) => !/-quorum(-[^:]+)?$/.test(urn));
    let staying = 0;
    for (const each of dependencies) {
        // An alias changes the URN. A plugin gets nothing but URNs.
        const stays = k8s.core.v1.Namespace.isInstance(each)
            ? (await valueIfKnown(each.id)) === namespace
            : stored.includes((await valueIfKnown(each.urn))!);
        if (stays) staying++;
    }
    if (staying >= stored.length) return;
    throw new Refusal(
        `${name}: this stack has namespace ${namespace}, and this update may delete it with all data. Keep that resource in the program and in the ` +
            `database's dependsOn; a rename needs aliases, and a new address needs the provider's clusterIdentifier. To stop managing the namespace, replace it by Namespace.get with the same name.`,
    );
}

/** Warns before a database is created in a namespace of the same program. A program cannot read a resource's `retainOnDelete`. */
export async function warnOfNamespace(
    spec: CompleteSpec,
    dependencies: readonly pulumi.Resource[],
): Promise<void> {
    const isOpen = (each: pulumi.Resource) =>
        k8s.core.v1.Namespace.isInstance(each) && !isProtected(each);
    if (spec.createNamespace || !dependencies.some(isOpen)) return;
    await pulumi.log.warn(
        `${spec.name}: if Pulumi deletes or replaces namespace ${spec.namespace}, ALL DATA IS DELETED, also with storage.onDelete keep. To keep it, that resource needs retainOnDelete or protect.`,
    );
}

/** Whether data in Kubernetes outlives the stack. It cannot if the stack deletes the Kubernetes cluster itself. */
export const isKept = ({ storage, platform }: CompleteSpec): boolean =>
    storage.onDelete === "keep" && PLATFORMS[platform].outlivesStack;
