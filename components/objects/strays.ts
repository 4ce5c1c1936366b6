// Reports objects that a killed update has created, and that the configuration no longer has. Pulumi does not know them, and Quorum does
// not delete them either: an object that was released by `pulumi state delete`, or that another program gave the same labels, looks the same.

import * as pulumi from "@pulumi/pulumi";
import type { CompleteSpec } from "../specification/spec";
import { selectorText } from "../plan/names";
import { Connection } from "../running/connection";
import { listObjects, pulumisFields } from "../running/objects";
import { clientOf } from "../running/provider";
import { type StoredResource, uidsIn } from "../running/state";
import type { Platform } from "./platform";

/**
 * The kinds that run, give access or hold a password. The membership job deletes the StatefulSets and claims of members that are not
 * planned, and a job ends by itself.
 */
const KINDS = Object.entries({
    v1: ["Service", "Secret"],
    "apps/v1": ["Deployment"],
    "batch/v1": ["CronJob"],
    "networking.k8s.io/v1": ["NetworkPolicy"],
    "rbac.authorization.k8s.io/v1": ["RoleBinding"],
}).flatMap(([apiVersion, kinds]) => kinds.map((kind) => ({ apiVersion, kind })));

/** `registered` has `KIND/NAME` of each object of this update. `state` is the one before it. */
export async function tellStrays(
    spec: CompleteSpec,
    { kubernetes, state }: { kubernetes: Platform; state: readonly StoredResource[] },
    registered: ReadonlySet<string>,
): Promise<void> {
    const uids = uidsIn(state);
    for (const [zone, { options }] of Object.entries(kubernetes.clusters ?? { "": kubernetes })) {
        const connection = new Connection(clientOf(options.provider!));
        const lists = KINDS.map(async (kind) => {
            const place = { ...kind, namespace: spec.namespace, selector: selectorText(spec) };
            const found = await connection.ask((config) => listObjects(config, place));
            return (found ?? [])
                .filter((each) => pulumisFields(each) && !uids.has(each.metadata.uid))
                .map(({ metadata }) => `${kind.kind}/${metadata.name}`);
        });
        const strays = (await Promise.all(lists)).flat().filter((each) => !registered.has(each));
        if (strays.length === 0) continue;
        await pulumi.log.warn(
            `${spec.name}: neither the configuration nor Pulumi's state has these objects, perhaps because the update that created them was killed. ` +
                `If they are not wanted, delete them${zone && ` in the Kubernetes cluster of zone ${zone}`}: kubectl --namespace ${spec.namespace} delete ${strays.join(" ")}`,
        );
    }
}
