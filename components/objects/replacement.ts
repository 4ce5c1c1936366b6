// Refuses to replace an object by one with the same name, as `--replace` and `pulumi state taint` ask for.
//
// Pulumi creates the new object first, and then deletes the old one. The usual provider fails at that, with a misleading
// message. The provider for `adopt` takes the existing object over, and then nothing is left of it.
// A change that needs a replacement is not concerned: there the provider deletes the object first.

import type * as pulumi from "@pulumi/pulumi";
import { at } from "../specification/input";
import { Refusal } from "../specification/refusal";
import { clientOf } from "../running/provider";
import { Connection } from "../running/connection";
import { type ObjectName, readUid } from "../running/objects";
import { storedResources } from "../running/state";
import { revealed } from "../running/update";
import type { Guard } from "../rules/guard";

/** The hook for the objects of one provider. It runs only in an update, because a preview does not show which step comes first. */
export function replacementHook(guard: Guard, provider: pulumi.ProviderResource) {
    const connection = new Connection(clientOf(provider));
    let state: ReturnType<typeof storedResources> | undefined;
    const check = async ({ urn, newInputs }: pulumi.ResourceHookArgs) => {
        const object = (await revealed(newInputs)) as ObjectName;
        const { kind, metadata } = object;
        const uid = await connection.demand((config) => readUid(config, object));
        if (uid === undefined) return;
        // An object that the state lacks comes from a killed update (leftovers.ts), or is adopted.
        const isStored = (await (state ??= storedResources())).some(
            (stored) =>
                stored.urn === urn ||
                (stored.urn.includes(":DatabaseCluster$") &&
                    at(stored.outputs, ["metadata", "uid"]) === uid),
        );
        if (!isStored) return;
        // Quorum itself replaces a record that is not the one of the state (record.ts).
        const ofRecord =
            kind === "EndpointSlice"
                ? ` If this record was restored or belongs to a copy, let the next update recreate it: kubectl --namespace ${metadata.namespace!} delete endpointslice ${metadata.name}`
                : "";
        throw new Refusal(
            `${kind} ${metadata.name} exists, and cannot be replaced: Pulumi would delete it. Only jobs can be replaced. Leave --replace out, ` +
                `or take a mark back with pulumi state untaint.${ofRecord}`,
        );
    };
    return guard.hook("replacements", check, { onDryRun: false });
}
