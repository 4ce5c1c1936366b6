// A namespace that the caller's program creates for a database. If it leaves the program or is replaced, Pulumi deletes it with all data,
// and the database's `protect` does not apply. A component sees only its dependencies, so the namespace must stay one of them.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { allowance, allowedBy } from "../specification/allowances";
import { at } from "../specification/input";
import { Refusal } from "../specification/refusal";
import type { Running } from "../running/running";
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
    running: Running | undefined,
    dependencies: readonly pulumi.Resource[],
): Promise<string[]> {
    const { name, namespace, createNamespace, allowChanges } = spec;
    if (createNamespace) return [];
    const present = new Map<string, pulumi.Resource>();
    for (const each of dependencies) {
        const urn = shortened((await valueIfKnown(each.urn))!);
        if (urn.includes("kubernetes:core/v1:Namespace::")) present.set(urn, each);
    }
    if (!running?.claims.length) {
        // A program cannot read a resource's `retainOnDelete`.
        if (![...present.values()].every(isProtected)) {
            await pulumi.log.warn(
                `${name}: if Pulumi deletes or replaces namespace ${namespace}, ALL DATA IS DELETED, also with storage.onDelete keep. If this stack creates it, that resource needs retainOnDelete or protect.`,
            );
        }
    } else if (!allowedBy("namespace", allowChanges).includes(namespace)) {
        for (const urn of await storedNamespaces(spec, running)) {
            if (await stays(present.get(urn), namespace)) continue;
            const reason =
                `the resource of namespace ${namespace} leaves the database's dependsOn, or is renamed or replaced. So this update may delete it with all data. ` +
                `If it has retainOnDelete or an alias, or is only read: quorum:allowChanges ["${allowance("namespace", namespace)}"].`;
            throw new Refusal(`${name}: ${wording.say(reason)}`);
        }
    }
    return [...present.keys()].sort();
}

/** The resources in the state that are the database's namespace, and were its dependencies. */
async function storedNamespaces({ name, namespace }: AcceptedSpec["spec"], { identity }: Running) {
    const state = await sharedInUpdate(storedNamespaces, storedResources);
    const before = locationsIn(state)
        .filter((each) => each.name === name && each.namespace === namespace)
        .flatMap(({ namespaces = [] }) => namespaces);
    return state
        .filter(({ outputs }) => at(outputs, ["metadata", "uid"]) === identity)
        .map(({ urn }) => shortened(urn))
        .filter((urn) => before.includes(urn));
}

/** A preview does not know the ID of a replacement. A plugin gets its dependencies without IDs. */
const stays = async (resource: pulumi.Resource | undefined, namespace: string) =>
    k8s.core.v1.Namespace.isInstance(resource)
        ? (await valueIfKnown(resource.id)) === namespace
        : resource !== undefined;
