// Reports objects that a killed update has created, and that the configuration no longer has. Pulumi does not know them, and Quorum does
// not delete them either: an object that was released by `pulumi state delete`, or that another program gave the same labels, looks the same.

import * as pulumi from "@pulumi/pulumi";
import type { CompleteSpec } from "../specification/spec";
import { selectorText, SOURCE_LABEL } from "../plan/names";
import { Connection } from "../running/connection";
import { listObjects, pulumisFields } from "../running/objects";
import { clientOf } from "../running/provider";
import { type StoredResource, uidsIn } from "../running/state";
import type { Platform } from "./platform";

/**
 * The kinds that run, open the network or hold a password. The membership job deletes the StatefulSets and claims of members that are not
 * planned, and a job ends by itself.
 */
const KINDS = Object.entries({
    v1: ["Service", "Secret"],
    "apps/v1": ["Deployment"],
    "batch/v1": ["CronJob"],
    "networking.k8s.io/v1": ["NetworkPolicy"],
}).flatMap(([apiVersion, kinds]) => kinds.map((kind) => ({ apiVersion, kind })));

/**
 * Begins to read the objects, before this update creates any. `state` is the one before the update. Returns the function that reports
 * those which the update has not registered, as `KIND/NAME`.
 */
export function lookForStrays(
    spec: CompleteSpec,
    { kubernetes, state }: { kubernetes: Platform; state: readonly StoredResource[] },
): (registered: ReadonlySet<string>) => Promise<void> {
    const uids = uidsIn(state);
    const places = Object.entries(kubernetes.clusters ?? { "": kubernetes }).map(
        ([zone, { options }]) => ({ zone, found: unstored(spec, options.provider!, uids) }),
    );
    return async (registered) => {
        for (const { zone, found } of places) {
            const strays = (await found).filter((each) => !registered.has(each));
            if (strays.length === 0) continue;
            await pulumi.log.warn(
                `${spec.name}: neither the configuration nor Pulumi's state has these objects, perhaps because the update that created them was killed. ` +
                    `If they are not wanted, delete them${zone && ` in the Kubernetes cluster of zone ${zone}`}: kubectl --namespace ${spec.namespace} delete ${strays.join(" ")}`,
            );
        }
    };
}

/** `KIND/NAME` of the database's objects that Pulumi has created, and that have none of these UIDs. */
async function unstored(
    spec: CompleteSpec,
    provider: pulumi.ProviderResource,
    uids: ReadonlySet<unknown>,
): Promise<string[]> {
    const { namespace } = spec;
    const connection = new Connection(clientOf(provider));
    const lists = KINDS.map(async (kind) => {
        const all = { ...kind, namespace, selector: selectorText(spec) };
        const found = (await connection.ask((config) => listObjects(config, all))) ?? [];
        return (
            found
                .filter((each) => pulumisFields(each) && !uids.has(each.metadata.uid))
                // A database with the same name in another namespace may have put a Secret here.
                .filter(
                    ({ metadata }) => (metadata.labels?.[SOURCE_LABEL] ?? namespace) === namespace,
                )
                .map(({ metadata }) => `${kind.kind}/${metadata.name}`)
        );
    });
    return (await Promise.all(lists)).flat();
}
