// Lets the API server guard kept data. While `storage.onDelete` is `keep`, an admission policy refuses to delete the claims, the passwords
// and their namespace, whoever asks. Where the login may not create one, the claims and the passwords get a finalizer.
//
// The guard is not a resource of Pulumi. It must outlive the stack, and no state may be able to delete it: not a stale one, not a copied
// one, and not one that `--target` has left half updated. So each update that has the database's lock sets it, or lifts it.

import * as pulumi from "@pulumi/pulumi";
import { Refusal } from "../specification/refusal";
import { type Guarded, guardNames, guardObjects, KEEP, WITHOUT_FINALIZER } from "../plan/kept-data";
import { objectNames, selectorText } from "../plan/names";
import { type LoggedIn, reasonOf, unlessRefused } from "../running/client";
import {
    applyObject,
    deleteNamed,
    type FoundObject,
    listObjects,
    mergeMetadata,
    readObject,
} from "../running/objects";
import { valueIfKnown } from "../running/update";
import { PLATFORMS } from "../rules/platforms";
import { STORAGE_DRIVERS } from "../rules/storage";
import type { Cluster } from "./cluster";
import { isKept } from "./namespace";

/**
 * Sets or lifts the guard in one Kubernetes cluster. `ready` is known when the members run.
 *
 * @throws Refusal if Kubernetes does not take the change.
 */
export async function guardKeptData(
    cluster: Cluster,
    ready: pulumi.Output<unknown>,
): Promise<void> {
    const { spec, connection, locked = [] } = cluster;
    if (pulumi.runtime.isDryRun() || !PLATFORMS[spec.platform].outlivesStack) return;
    const objects = locked.filter((each) => pulumi.CustomResource.isInstance(each));
    const ids = pulumi.all(objects.map(({ id }) => id));
    if (!(await valueIfKnown(ids))?.every(Boolean)) return;
    const demand = <T>(request: (config: LoggedIn) => Promise<T>) =>
        connection!.demand((config) => request(config).catch(asFailure(cluster)));

    const namespace = await demand((config) => readNamespace(config, cluster));
    // In a namespace that is being deleted, the guard must stay as it is.
    if (!namespace && isKept(spec)) return;
    const needsFinalizers = await demand((config) =>
        isKept(spec) ? applyPolicy(config, cluster, namespace!) : deletePolicy(config, cluster),
    );
    const mark = () => demand((config) => markObjects(config, cluster, needsFinalizers === true));
    const marked = [await mark()];
    if (!needsFinalizers) return;
    // New claims have their disks by then. Pulumi itself reports a member that fails.
    await valueIfKnown(ready).catch(() => undefined);
    marked.push(await mark());
    if (marked.includes(true)) {
        await pulumi.log.info(
            `${spec.name}: this login cannot create an admission policy, so only finalizers guard the kept data: its deletion is not refused, but does not complete (docs/namespace.md).`,
        );
    }
}

const asFailure =
    ({ spec }: Cluster) =>
    (error: unknown): never => {
        throw new Refusal(
            `${spec.name}: the guard of the kept data could not be ${isKept(spec) ? "set" : "lifted"} (${reasonOf(error)}). Correct that, and run the update again.`,
        );
    };

/** The disks that Quorum creates itself outlive their claims. Other Kubernetes clusters have only a copy of the passwords. */
const guardedIn = ({ spec, zone }: Cluster): Guarded => ({
    claims: !STORAGE_DRIVERS[spec.storage.driver].bindsAtOnce,
    passwords: zone === undefined,
});

const readNamespace = (config: LoggedIn, { spec }: Cluster) =>
    readObject(config, { apiVersion: "v1", kind: "Namespace", metadata: { name: spec.namespace } });

/** If another login has created the policy, it stays, and its refusal names a command that this login can run. */
async function deletePolicy(config: LoggedIn, { spec }: Cluster): Promise<false> {
    for (const each of guardNames(spec)) await unlessRefused(deleteNamed(config, each));
    return false;
}

/** Resolves to whether Kubernetes has refused the policy. */
async function applyPolicy(config: LoggedIn, cluster: Cluster, namespace: FoundObject) {
    const { spec } = cluster;
    for (const object of guardObjects(spec, guardedIn(cluster), namespace.metadata.uid)) {
        const applied = await applyObject(config, object).catch((error: unknown) => {
            // RBAC or another policy has refused. Kubernetes before 1.30 answers 404.
            if ([400, 403, 422].includes((error as { code?: number }).code ?? 0)) return undefined;
            throw error;
        });
        if (!applied) return true;
    }
    return false;
}

/** Adds or removes the finalizers, and takes back what a person has released and not deleted. Resolves to whether it has added one. */
async function markObjects(config: LoggedIn, cluster: Cluster, needsFinalizers: boolean) {
    const { spec } = cluster;
    const list = (kind: string, also = "") =>
        listObjects(config, {
            apiVersion: "v1",
            kind,
            namespace: spec.namespace,
            selector: selectorText(spec) + also,
        });
    const [namespace, claims, secrets] = await Promise.all([
        readNamespace(config, cluster),
        list("PersistentVolumeClaim"),
        // Without the users' Secrets, of which there can be thousands.
        list("Secret", ",!app.kubernetes.io/component"),
    ]);
    const passwords = secrets.filter(
        ({ metadata }) => metadata.name === objectNames(spec).credentials,
    );
    const objects = [...(namespace ? [namespace] : []), ...claims, ...passwords];
    let hasAdded = false;
    for (const object of objects) {
        const { annotations = {}, finalizers = [], deletionTimestamp } = object.metadata;
        // The finalizer is all that is left between this object and the loss of its data.
        if (deletionTimestamp && isKept(spec)) continue;
        const needs = needsFinalizers && holdsData(object, cluster);
        const has = finalizers.includes(KEEP);
        const change = {
            ...(needs && !has && { finalizers: [KEEP] }),
            ...(!needs && has && WITHOUT_FINALIZER),
            ...(isKept(spec) && KEEP in annotations && { annotations: { [KEEP]: null } }),
        };
        if (Object.keys(change).length === 0) continue;
        const changed = mergeMetadata(config, object, change);
        // The namespace may be somebody else's.
        await (object === namespace ? unlessRefused(changed) : changed);
        hasAdded ||= needs && !has;
    }
    return hasAdded;
}

/** The claim of a member that is to leave does not count: the membership job must be able to delete it. */
function holdsData({ kind, metadata, status }: FoundObject, cluster: Cluster): boolean {
    const { claims, passwords } = guardedIn(cluster);
    if (kind !== "PersistentVolumeClaim") return kind === "Secret" && passwords;
    const isPlanned = cluster.facts.members.some(({ name }) => name === metadata.name);
    return claims && isPlanned && status?.phase === "Bound";
}
