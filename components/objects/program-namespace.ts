// A namespace that the caller's program creates for a database. If it leaves the program or is replaced, Pulumi deletes it with all data,
// and the database's `protect` does not apply. A component sees only its dependencies, so the namespace must stay one of them.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { allowance, allowedBy } from "../specification/allowances";
import { at } from "../specification/input";
import { Refusal } from "../specification/refusal";
import type { Sight } from "../running/sight";
import { storedResources } from "../running/state";
import { isProtected, sharedInUpdate, valueIfKnown } from "../running/update";
import type { AcceptedSpec } from "../rules/accept";
import { locationsIn } from "./location";

/** A URN without stack and project, which can be renamed. */
const shortened = (urn: string): string => urn.split("::").slice(2).join("::");

/**
 * Warns before a database is created in such a namespace, and checks later that the namespace stays. Resolves to the namespaces among the
 * dependencies, which the state keeps for the next update.
 *
 * @throws Refusal if the update may delete the namespace.
 */
export async function checkProgramNamespace(
    { spec, wording }: AcceptedSpec,
    { running, isLater }: Sight,
    dependencies: readonly pulumi.Resource[],
): Promise<string[]> {
    const { name, namespace, createNamespace, allowChanges } = spec;
    if (createNamespace) return [];
    const present = new Map<string, pulumi.Resource>();
    for (const each of dependencies) {
        const urn = shortened((await valueIfKnown(each.urn))!);
        if (urn.includes("kubernetes:core/v1:Namespace::")) present.set(urn, each);
    }
    const hasData = (running?.claims.length ?? 0) > 0;
    // A program cannot read a resource's `retainOnDelete`.
    if ((!hasData || spec.adopt) && ![...present.values()].every(isProtected)) {
        await pulumi.log.warn(
            `${name}: if Pulumi deletes or replaces namespace ${namespace}, ALL DATA IS DELETED, also with storage.onDelete keep. If this stack creates it, that resource needs retainOnDelete or protect.`,
        );
    }
    const stored = running?.namespace || isLater ? await storedNamespaces(spec) : [];
    for (const urn of hasData || isLater ? stored : []) {
        if (await stays(present.get(urn), namespace)) continue;
        const danger = `${name}: resource ${urn} leaves the database's dependsOn, or is renamed or replaced. If Pulumi deletes namespace ${namespace}, ALL DATA IS DELETED.`;
        if (!allowedBy("namespace", allowChanges).includes(namespace)) {
            const remedy = `If an update has created a second resource for it, first remove that one with pulumi state delete. Take the change back, give that resource retainOnDelete, and run pulumi up. Only then repeat the change with quorum:allowChanges ["${allowance("namespace", namespace)}"].`;
            throw new Refusal(`${danger} ${wording.say(remedy)}`);
        }
        await pulumi.log.warn(`${danger} Its deletion must be marked [retain] in the preview.`);
    }
    // A resource is watched until it has left the state, because an update can fail before its deletions.
    return [...new Set([...present.keys(), ...stored])].sort();
}

/** The resources in the state that are the database's namespace, and were its dependencies. */
async function storedNamespaces({ name, namespace }: AcceptedSpec["spec"]) {
    const state = await sharedInUpdate(storedNamespaces, storedResources);
    const before = locationsIn(state)
        .filter((each) => each.name === name && each.namespace === namespace)
        .flatMap(({ namespaces = [] }) => namespaces);
    return state
        .filter(({ outputs }) => at(outputs, ["metadata", "name"]) === namespace)
        .map(({ urn }) => shortened(urn))
        .filter((urn) => before.includes(urn));
}

/** A preview does not know the ID of a replacement. A plugin gets its dependencies without IDs. */
const stays = async (resource: pulumi.Resource | undefined, namespace: string) =>
    k8s.core.v1.Namespace.isInstance(resource)
        ? (await valueIfKnown(resource.id)) === namespace
        : resource !== undefined;
