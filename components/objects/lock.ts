// One stack at a time has a database. Pulumi deletes objects by their names, and `destroy` runs no program. So a second stack must never
// get an object of the database into its state.
//
// The stack's state has a random ID. The lock is an immutable ConfigMap with that ID, so Kubernetes lets only one stack create it. Pulumi
// creates it before the database's other objects, and deletes it after them.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";
import { at } from "../specification/input";
import { asKnown } from "../specification/late";
import { Refusal } from "../specification/refusal";
import type { CompleteSpec } from "../specification/spec";
import { objectNames, ownerIn, STACK_ANNOTATION } from "../plan/names";
import { clientOf } from "../running/provider";
import { Connection } from "../running/connection";
import { readUid } from "../running/objects";
import type { Running } from "../running/running";
import { storedResources } from "../running/state";
import { knowsHooks, revealed, valueIfKnown } from "../running/update";
import type { AcceptedSpec } from "../rules/accept";
import type { Guard } from "../rules/guard";
import { lockedBy, unlocking } from "../rules/reality";
import type { Cluster } from "./cluster";
import type { Platform } from "./platform";

/** The stack that runs this update, as the holder of a lock. */
export interface Holder {
    readonly id: pulumi.Output<string>;
    /** `project/stack`, for messages. Stacks are renamed, and two backends can have the same name. */
    readonly stack: string;
    /** The running state before this update; `undefined` if Kubernetes could not be asked. */
    readonly running: Running | undefined;
    /** With `adopt` and layout `cluster-per-zone`: the zones whose Kubernetes cluster has the namespace. */
    readonly adoptedZones: readonly string[];
    /** The hooks of a lock. */
    readonly hooks: pulumi.ResourceHookBinding | undefined;
}

interface HolderArgs extends Pick<Holder, "stack" | "running"> {
    readonly kubernetes: Platform;
    readonly name: string;
    readonly accepted: Pick<AcceptedSpec, "spec">;
}

/**
 * Registers the stack's ID, and compares it with the lock.
 *
 * @throws Refusal if another stack has the database, or has kept data that this one may not adopt.
 */
export async function registerHolder(
    { name, accepted: { spec }, stack, running, kubernetes }: HolderArgs,
    parent: pulumi.Resource,
    guard: Guard,
): Promise<Holder> {
    const lock = running?.lock;
    const refuse = async (): Promise<never> => {
        const remedy = await remedyFor(spec, lock!.id, (await valueIfKnown(parent.urn))!);
        throw new Refusal(`${spec.name}: ${lockedBy(lock!, spec)}. ${remedy}`);
    };
    const last = running?.lastHolder;
    // A new ID cannot be that of the lock. The hook keeps the old one in the state, if `--replace` asks for another.
    const beforeNewId = async () => {
        if (lock) await refuse();
        if (await isStored(last!))
            throw new Refusal(`${spec.name}: ${objectNames(spec).lock} is gone. ${OWN_ID}`);
    };
    const hooks =
        (lock ?? last) && knowsHooks()
            ? { beforeCreate: [guard.hook("stack-id", beforeNewId)] }
            : {};
    const stackId = new random.RandomUuid(
        `${name}-stack-id`,
        {},
        { parent, protect: false, hooks },
    );
    await whenCreated(spec, stackId);
    const id = await valueIfKnown(stackId.result);
    if (lock && lock.id !== id) await refuse();
    if (running && !lock && !guard.isCreation) await judgeWithoutLock(spec, running, id, guard);
    return {
        ...{ id: stackId.result, stack, running },
        adoptedZones: spec.adopt && running ? await zonesWithNamespace(spec, kubernetes) : [],
        hooks: knowsHooks() ? labelHooks(spec, guard) : undefined,
    };
}

/** The state has the component, and Kubernetes has no lock: the first update has failed, the state is old, or somebody has deleted it. */
async function judgeWithoutLock(
    spec: CompleteSpec,
    { uids = [], lastHolder, members }: Running,
    id: string | undefined,
    guard: Guard,
): Promise<void> {
    if (uids.length > 0) {
        // UIDs are the weaker proof, because a refresh copies them from objects with the same names.
        const isOwn = lastHolder
            ? lastHolder === id
            : (await storedUids(spec)).some((uid) => uids.includes(uid));
        if (!isOwn) await guard.judgeAsNew();
    } else if (members.length === 0 && (await storedUids(spec)).length > 0) {
        await pulumi.log.warn(
            `${spec.name}: Kubernetes has no member, claim or password of it. If it had data, pulumi up --refresh does not bring that back, but creates a new database.`,
        );
    }
}

async function zonesWithNamespace(
    { namespace }: CompleteSpec,
    { clusters = {} }: Platform,
): Promise<string[]> {
    const object = { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } };
    const zones = [];
    for (const [zone, { options }] of Object.entries(clusters)) {
        const connection = new Connection(clientOf(options.provider!));
        if (await connection.demand((config) => readUid(config, object))) zones.push(zone);
    }
    return zones;
}

/** Refuses a transform of the labels by which Quorum finds its objects. The lock comes first, so no object with data has changed by then. */
function labelHooks({ name }: CompleteSpec, guard: Guard): pulumi.ResourceHookBinding {
    const hook = guard.hook("labels", async ({ newInputs }) => {
        const labels = at(asKnown(await revealed(newInputs)), ["metadata", "labels"]) as
            Record<string, string> | undefined;
        if (labels === undefined ? pulumi.runtime.isDryRun() : ownerIn(labels) === name) return;
        throw new Refusal(
            `${name}: a transform changes the label app.kubernetes.io/instance or app.kubernetes.io/part-of, by which Quorum finds its objects. Take that out.`,
        );
    });
    return { beforeCreate: [hook], beforeUpdate: [hook] };
}

/**
 * Waits for the stack's ID or the lock. A dependency is not enough: Pulumi creates the dependents of a resource that `--exclude` leaves out.
 *
 * @throws Refusal if the update has not created it.
 */
export async function whenCreated(
    { name }: CompleteSpec,
    resource: pulumi.CustomResource,
): Promise<[]> {
    if (pulumi.runtime.isDryRun() || !knowsHooks() || (await valueIfKnown(resource.id))) return [];
    throw new Refusal(
        `${name}: this stack has not got the database's lock. An update that creates a database needs all its resources: run it without --target and --exclude.`,
    );
}

/** The UIDs of the database's objects in the stack's state. */
async function storedUids({ name, namespace }: CompleteSpec): Promise<string[]> {
    return (await storedResources()).flatMap(({ urn, outputs }) => {
        const metadata = (outputs["metadata"] ??
            {}) as Partial<k8s.types.output.meta.v1.ObjectMeta>;
        const isOfDatabase =
            urn.includes(":DatabaseCluster$") &&
            ownerIn(metadata.labels) === name &&
            (metadata.namespace ?? metadata.name) === namespace;
        return isOfDatabase ? [metadata.uid!] : [];
    });
}

const isStored = async (id: string): Promise<boolean> =>
    (await storedResources()).some(({ outputs }) => at(outputs, ["result"]) === id);

const OWN_ID =
    "This stack has the database, and its ID cannot be replaced or used by a second component. Leave --replace out, or take a mark back with pulumi state untaint.";

/** What a stack can do about a lock with another ID than this update has. */
async function remedyFor(spec: CompleteSpec, id: string, component: string): Promise<string> {
    if (await isStored(id)) return OWN_ID;
    const removal =
        (await storedUids(spec)).length > 0
            ? "This stack's state has objects with the same names, so PULUMI DESTROY WOULD DELETE THAT DATABASE, and so would the removal of the component."
            : "This stack has none of its objects.";
    return (
        `${removal} Choose another name, after this command has removed the component and what depends on it from the state: pulumi state delete '${component}' --target-dependents --force . ` +
        `If no other stack has it, for example because this state is from before an adoption, unlock the database and run pulumi up --refresh: ${unlocking(spec)}`
    );
}

/** Registers the lock in one Kubernetes cluster. */
export function registerLock(
    cluster: Cluster,
    { id, stack, hooks }: Holder,
): k8s.core.v1.ConfigMap {
    const { spec, named, metadata, options } = cluster;
    const name = objectNames(spec).lock;
    return new k8s.core.v1.ConfigMap(
        named(name),
        {
            metadata: { ...metadata(name), annotations: { [STACK_ANNOTATION]: stack } },
            immutable: true,
            data: { id },
        },
        { ...options, hooks },
    );
}
