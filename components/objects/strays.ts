// Reports objects that a killed update has created, and that the configuration no longer has. Pulumi does not know them, and Quorum does
// not delete them either: an object that was released by `pulumi state delete`, or that another program gave the same labels, looks the same.

import * as pulumi from "@pulumi/pulumi";
import type { CompleteSpec } from "../specification/spec";
import { selectorText, SOURCE_LABEL } from "../plan/names";
import { Connection } from "../running/connection";
import { type FoundObject, listObjects, pulumisFields } from "../running/objects";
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
    const places = Object.entries<Pick<Platform, "options">>(
        kubernetes.clusters ?? { "": kubernetes },
    ).map(([zone, { options }]) => {
        const list = listerOf(spec, options.provider!);
        return { zone, list, found: unstored(spec, list, uids) };
    });
    return async (registered) => {
        for (const { zone, list, found } of places) {
            const unwanted = (await found).filter((each) => !registered.has(nameOf(each)));
            if (unwanted.length === 0) continue;
            // A member that is not planned has data and a vote until the membership job has retired it. Its Service is its only name.
            const members = await list({ apiVersion: "apps/v1", kind: "StatefulSet" });
            const isInUse = ({ kind, metadata }: FoundObject) =>
                kind === "Service" &&
                (members?.some((member) => member.metadata.name === metadata.name) ?? true);
            const strays = unwanted.filter((each) => !isInUse(each)).map(nameOf);
            if (strays.length === 0) continue;
            await pulumi.log.warn(
                `${spec.name}: neither the configuration nor Pulumi's state has these objects, perhaps because the update that created them was killed. ` +
                    `If they are not wanted, delete them${zone && ` in the Kubernetes cluster of zone ${zone}`}: kubectl --namespace ${spec.namespace} delete ${strays.join(" ")}`,
            );
        }
    };
}

const nameOf = ({ kind, metadata }: FoundObject): string => `${kind}/${metadata.name}`;

/** Lists the database's objects of one kind; `undefined` if Kubernetes does not say. */
type Lister = (kind: (typeof KINDS)[number]) => Promise<FoundObject[] | undefined>;

function listerOf(spec: CompleteSpec, provider: pulumi.ProviderResource): Lister {
    const connection = new Connection(clientOf(provider));
    return (kind) => {
        const all = { ...kind, namespace: spec.namespace, selector: selectorText(spec) };
        return connection.ask((config) => listObjects(config, all));
    };
}

/** The database's objects that Pulumi has created, and that have none of these UIDs. */
async function unstored(
    { namespace }: CompleteSpec,
    list: Lister,
    uids: ReadonlySet<unknown>,
): Promise<FoundObject[]> {
    const found = (await Promise.all(KINDS.map(list))).flatMap((each) => each ?? []);
    return (
        found
            .filter((each) => pulumisFields(each) && !uids.has(each.metadata.uid))
            // A database with the same name in another namespace may have put a Secret here.
            .filter(({ metadata }) => (metadata.labels?.[SOURCE_LABEL] ?? namespace) === namespace)
    );
}
