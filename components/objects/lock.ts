// One stack at a time has a database. Pulumi deletes objects by their names, and `destroy` runs no program. So a second stack must never
// get an object of the database into its state.
//
// The stack's state has a random ID. The lock is an immutable ConfigMap with that ID, so Kubernetes lets only one stack create it. Pulumi
// creates it before the database's other objects, and deletes it after them.

import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";
import { at } from "../specification/input";
import { Refusal } from "../specification/refusal";
import type { CompleteSpec } from "../specification/spec";
import { objectNames, ownerIn, STACK_ANNOTATION } from "../plan/names";
import type { Running } from "../running/running";
import { storedResources } from "../running/state";
import { knowsHooks, valueIfKnown } from "../running/update";
import type { AcceptedSpec } from "../rules/accept";
import type { Guard } from "../rules/guard";
import { lockedBy, unlocking } from "../rules/reality";
import type { Cluster } from "./cluster";

/** The stack that runs this update, as the holder of a lock. */
export interface Holder {
    readonly id: pulumi.Output<string>;
    /** `project/stack`, for messages. Stacks are renamed, and two backends can have the same name. */
    readonly stack: string;
    /** The running state before this update; `undefined` if Kubernetes could not be asked. */
    readonly running: Running | undefined;
}

interface HolderArgs extends Omit<Holder, "id"> {
    readonly name: string;
    readonly accepted: Pick<AcceptedSpec, "spec">;
}

/**
 * Registers the stack's ID, and compares it with the lock.
 *
 * @throws Refusal if another stack has the database, or has kept data that this one may not adopt.
 */
export async function registerHolder(
    { name, accepted: { spec }, stack, running }: HolderArgs,
    parent: pulumi.Resource,
    guard: Guard,
): Promise<Holder> {
    const lock = running?.lock;
    const refuse = async (): Promise<never> => {
        const remedy = await remedyFor(spec, lock!.id, (await valueIfKnown(parent.urn))!);
        throw new Refusal(`${spec.name}: ${lockedBy(lock!, spec)}. ${remedy}`);
    };
    // A new ID cannot be that of the lock. The hook keeps the old one in the state, if `--replace` asks for another.
    const hooks = lock && knowsHooks() ? { beforeCreate: [guard.hook("stack-id", refuse)] } : {};
    const { result } = new random.RandomUuid(
        `${name}-stack-id`,
        {},
        { parent, protect: false, hooks },
    );
    const id = await valueIfKnown(result);
    if (lock && lock.id !== id) await refuse();
    // A stack whose first update has failed has the component, and may have none of the objects.
    if (!lock && running?.uids?.length && !guard.isCreation) {
        const isOwn =
            (id !== undefined && running.namespaceHolder === id) ||
            (await storedUids(spec)).some((uid) => running.uids!.includes(uid));
        if (!isOwn) await guard.judgeAsNew();
    }
    return { id: result, stack, running };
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

/** What a stack can do about a lock with another ID than this update has. */
async function remedyFor(spec: CompleteSpec, id: string, component: string): Promise<string> {
    if ((await storedResources()).some(({ outputs }) => at(outputs, ["result"]) === id))
        return "That is this stack, and its ID cannot be replaced or used by a second component. Leave --replace out, or take a mark back with pulumi state untaint.";
    const removal =
        (await storedUids(spec)).length > 0
            ? "This stack's state has objects with the same names, so PULUMI DESTROY WOULD DELETE THAT DATABASE, and so would the removal of the component."
            : "This stack has none of its objects.";
    return (
        `${removal} Choose another name, after this command has removed the component and what depends on it from the state: pulumi state delete '${component}' --target-dependents --force . ` +
        `If the other stack no longer exists, unlock the database and run pulumi up --refresh: ${unlocking(spec)}`
    );
}

/** Registers the lock in one Kubernetes cluster. */
export function registerLock(
    cluster: Cluster,
    { id, stack, running }: Holder,
): k8s.core.v1.ConfigMap {
    const { spec, named, metadata, options, zone } = cluster;
    const name = objectNames(spec).lock;
    // A killed update may have created it without storing it.
    const exists = zone === undefined && running?.hasLockObject;
    return new k8s.core.v1.ConfigMap(
        named(name),
        {
            metadata: { ...metadata(name), annotations: { [STACK_ANNOTATION]: stack } },
            immutable: true,
            data: { id },
        },
        { ...options, ...(exists && { import: `${spec.namespace}/${name}` }) },
    );
}
