// Refuses a name that an object of somebody else has, outside of the database's own namespace.
//
// The usual provider fails at an object that exists, but only in the update, and without a remedy that fits. The provider for `adopt` would
// overwrite the object, and `destroy` would then delete it.

import type * as pulumi from "@pulumi/pulumi";
import { asKnown } from "../specification/late";
import { Refusal } from "../specification/refusal";
import { ownerIn, SOURCE_LABEL } from "../plan/names";
import { clientOf } from "../running/provider";
import { Connection } from "../running/connection";
import { type ObjectName, readMetadata } from "../running/objects";
import { revealed } from "../running/update";
import type { Guard } from "../rules/guard";

/** A preview may lack any part. */
interface Inputs extends Omit<ObjectName, "metadata"> {
    readonly metadata?: Partial<ObjectName["metadata"]> & {
        readonly labels?: Record<string, string>;
    };
    readonly rules?: readonly Partial<Record<"resources" | "resourceNames" | "verbs", string[]>>[];
}

const KINDS: Partial<Record<string, string>> = { configmaps: "ConfigMap", secrets: "Secret" };

/** The object, and those that it lets pods change or delete. */
function objectsOf({
    apiVersion,
    kind,
    metadata: { name, namespace } = {},
    rules = [],
}: Inputs): ObjectName[] {
    const named = (name: string) => ({ name, ...(namespace !== undefined && { namespace }) });
    const changed = rules.flatMap(({ resources = [], resourceNames = [], verbs = [] }) => {
        const kind =
            verbs.some((verb) => ["patch", "delete"].includes(verb)) && KINDS[resources[0] ?? ""];
        return kind
            ? resourceNames.map((name) => ({ apiVersion: "v1", kind, metadata: named(name) }))
            : [];
    });
    return name === undefined ? [] : [{ apiVersion, kind, metadata: named(name) }, ...changed];
}

/** The hook before the creation of the objects of one provider. It runs in a preview too. */
export function foreignObjectsHook(guard: Guard, provider: pulumi.ProviderResource) {
    const connection = new Connection(clientOf(provider));
    return guard.hook("strangers", async ({ newInputs }) => {
        const inputs = asKnown(await revealed(newInputs)) as Inputs;
        const labels = inputs.metadata?.labels;
        const owner = ownerIn(labels);
        for (const object of owner === undefined ? [] : objectsOf(inputs)) {
            const found = await connection.demand((config) => readMetadata(config, object));
            // Database clusters of several namespaces can have the same name.
            const hasSameSource = found?.labels?.[SOURCE_LABEL] === labels?.[SOURCE_LABEL];
            if (!found || (ownerIn(found.labels) === owner && hasSameSource)) continue;
            throw new Refusal(
                `${owner!}: ${object.kind} ${object.metadata.name} exists and is not this database's, which needs that name: choose another name for the database. If an update has begun to create it, run pulumi destroy first.`,
            );
        }
    });
}
