// A namespace that the caller's program creates for a database. If it leaves the program or is replaced, Pulumi deletes it with all data,
// and the database's `protect` does not apply. A component sees only its dependencies, so the namespace must stay one of them.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { allowance, allowedBy, notNeeded } from "../specification/allowances";
import { at } from "../specification/input";
import { Refusal } from "../specification/refusal";
import type { Inspection } from "../running/inspection";
import type { StoredResource } from "../running/state";
import { isProtected, valueIfKnown } from "../running/update";
import type { AcceptedSpec } from "../rules/accept";
import { isIdentity } from "./identity";
import { LOCATION, locationsIn } from "./location";

const TYPE = "kubernetes:core/v1:Namespace";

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
    { running, isLater }: Inspection,
    dependencies: readonly pulumi.Resource[],
    state: readonly StoredResource[],
): Promise<string[]> {
    const { name, namespace, createNamespace } = spec;
    if (createNamespace) {
        await judge(doublesIn(state, namespace), { spec, wording }, DOUBLE);
        return [];
    }
    const present = new Map<string, pulumi.Resource>();
    for (const each of dependencies) {
        const urn = shortened((await valueIfKnown(each.urn))!);
        if (urn.includes(`${TYPE}::`)) present.set(urn, each);
    }
    const hasData = (running?.claims.length ?? 0) > 0;
    // A program cannot read a resource's `retainOnDelete`.
    if ((!hasData || spec.adopt) && ![...present.values()].every(isProtected)) {
        await pulumi.log.warn(
            `${name}: if Pulumi deletes or replaces namespace ${namespace}, ALL DATA IS DELETED, also with storage.onDelete keep. If this stack creates it, that resource needs retainOnDelete or protect.`,
        );
    }
    const stored = watchedIn(state, spec);
    const leaving: string[] = [];
    for (const urn of hasData || isLater ? stored : []) {
        if (!(await stays(present.get(shortened(urn)), namespace))) leaving.push(urn);
    }
    await judge(leaving, { spec, wording }, LEAVING);
    // A resource is watched until it has left the state, because an update can fail before its deletions.
    return [...new Set([...present.keys(), ...stored.map(shortened)])].sort();
}

interface Danger {
    readonly what: string;
    readonly remedy: (urn: string, allowing: string) => string;
}

const LEAVING: Danger = {
    what: "leaves the database's dependsOn, is renamed or replaced, or is a second resource for its namespace",
    remedy: (_, allowing) =>
        "If the program still has it, put it into dependsOn. If a refused update has created it as a second resource for that namespace, remove it with pulumi state delete. " +
        `Otherwise take the change back, give that resource retainOnDelete, and run pulumi up. Only then, or if it is a Namespace.get, repeat the change with ${allowing}.`,
};

const DOUBLE: Danger = {
    what: "is a second resource for the namespace that the database creates itself",
    remedy: (urn, allowing) =>
        `Take it out of the program, and out of the state, before any destroy: pulumi state delete '${urn}' . If it is only a Namespace.get, keep it with ${allowing}.`,
};

async function judge(
    leaving: readonly string[],
    { spec, wording }: Pick<AcceptedSpec, "spec" | "wording">,
    { what, remedy }: Danger,
): Promise<void> {
    const { name, namespace, allowChanges } = spec;
    const entryOf = (urn: string) => allowance("namespace", urn.split("::").at(-1)!);
    for (const urn of leaving) {
        const danger = `${name}: resource ${urn} ${what}. If Pulumi deletes namespace ${namespace}, ALL DATA IS DELETED.`;
        if (!allowChanges.includes(entryOf(urn))) {
            const allowing = wording.say(`quorum:allowChanges ["${entryOf(urn)}"]`);
            throw new Refusal(`${danger} ${remedy(urn, allowing)}`);
        }
        await pulumi.log.warn(`${danger} Its deletion must be marked [retain] in the preview.`);
    }
    for (const resource of allowedBy("namespace", allowChanges)) {
        const entry = allowance("namespace", resource);
        if (!leaving.map(entryOf).includes(entry))
            await pulumi.log.warn(`${name}: ${wording.say(notNeeded(entry))}`);
    }
}

/**
 * The URNs of the resources that are the database's namespace, if one of them was its dependency. A rename without an alias stores the
 * namespace twice, and the deletion of either resource deletes it.
 */
function watchedIn(
    state: readonly StoredResource[],
    { name, namespace }: AcceptedSpec["spec"],
): string[] {
    const before = locationsIn(state)
        .filter((each) => each.name === name && each.namespace === namespace)
        .flatMap(({ namespaces = [] }) => namespaces);
    return sameAs(state, namespace, (urn) => before.includes(shortened(urn)));
}

/** The URNs of the program's resources for a namespace that is Quorum's own. A provider that takes objects over creates them without an error. */
function doublesIn(state: readonly StoredResource[], namespace: string): string[] {
    const nameOf = (urn: string) => urn.split("::").at(-1)!;
    const names = state
        .filter(({ type }) => type === LOCATION)
        .flatMap(({ urn, outputs }) => {
            const { providers = "" } = outputs as { providers?: string | object };
            const zones = typeof providers === "string" ? [] : Object.keys(providers);
            return ["", ...zones.map((zone) => `-${zone}`)].map(
                (zone) => `${nameOf(urn)}${zone}-namespace`,
            );
        });
    const isOwn = (urn: string) =>
        urn.includes("quorum:index:DatabaseCluster$") && names.includes(nameOf(urn));
    return sameAs(state, namespace, isOwn).filter((urn) => !isOwn(urn));
}

/** The URNs of all resources that are the same namespace as a chosen one. */
function sameAs(
    state: readonly StoredResource[],
    namespace: string,
    isChosen: (urn: string) => boolean,
): string[] {
    const uidOf = ({ outputs }: StoredResource) => at(outputs, ["metadata", "uid"]);
    const named = state.filter(
        ({ type, urn, outputs }) =>
            type === TYPE && !isIdentity(urn) && at(outputs, ["metadata", "name"]) === namespace,
    );
    const uids = named.filter(({ urn }) => isChosen(urn)).map(uidOf);
    return named.filter((each) => uids.includes(uidOf(each))).map(({ urn }) => urn);
}

/** A preview does not know the ID of a replacement. A plugin gets its dependencies without IDs. */
const stays = async (resource: pulumi.Resource | undefined, namespace: string) =>
    k8s.core.v1.Namespace.isInstance(resource)
        ? (await valueIfKnown(resource.id)) === namespace
        : resource !== undefined;
