// Continues after an update that was killed. Pulumi stores an object only when it is ready, so such an update leaves objects that the state
// lacks. So does the import of an older state. The provider refuses to create an object that exists.
//
// A leftover that is proven to be this stack's gets the provider that overwrites existing objects. Its creation then changes it in place
// and waits for it. The option `import` would not do: it takes Kubernetes' defaults for inputs, and plans to replace claims and Services.

import * as pulumi from "@pulumi/pulumi";
import { at } from "../specification/input";
import { objectNames, ownerIn, SOURCE_LABEL, STACK_ID_ANNOTATION } from "../plan/names";
import { Connection } from "../running/connection";
import {
    deleteObject,
    type FoundObject,
    type ObjectName,
    patchMetadata,
    pulumisFields,
    readObject,
} from "../running/objects";
import { clientOf } from "../running/provider";
import { type StoredResource, uidsIn } from "../running/state";
import { laterProvider, valueIfKnown, unknownText } from "../running/update";
import type { Guard } from "../rules/guard";
import type { Cluster } from "./cluster";
import type { Platform } from "./platform";

/** Names the provider's field manager. Only a leftover has this annotation, until the next update. */
export const MANAGER_ANNOTATION = "pulumi.com/patchFieldManager";

export interface LeftoversArgs {
    readonly cluster: Cluster;
    readonly kubernetes: Platform;
    readonly guard: Guard;
    /** The state before this update. */
    readonly state: readonly StoredResource[];
    /** The URN of the database's component. */
    readonly urn: string;
    /** The stack's ID; `undefined` in a preview that creates it. */
    readonly id: string | undefined;
}

/** What the registration of an object needs, in case it is a leftover. */
export interface TakeOver {
    readonly provider?: pulumi.ProviderResource;
    readonly annotations?: Readonly<Record<string, pulumi.Output<string | undefined>>>;
    /** It must run before the hook that refuses replacements. */
    readonly beforeCreate: pulumi.ResourceHook;
}

interface Wanted extends ObjectName {
    readonly metadata: ObjectName["metadata"] & { readonly labels?: Record<string, string> };
}

/** The objects of one database that exist, and that the state lacks. */
export class Leftovers {
    /** `TYPE::NAME` of the database's resources in the state. */
    private readonly stored: ReadonlySet<string>;
    private readonly uids: ReadonlySet<unknown>;
    private readonly places = new Map<pulumi.ProviderResource, Place>();
    private readonly preparations = new Map<string, () => Promise<unknown>>();
    private hook: pulumi.ResourceHook | undefined;

    public constructor(private readonly args: LeftoversArgs) {
        const below = `${args.urn.slice(0, args.urn.lastIndexOf("::"))}$`;
        const own = args.state.filter(({ urn }) => urn.startsWith(below));
        this.stored = new Set(own.map(({ urn }) => urn.slice(urn.lastIndexOf("$") + 1)));
        this.uids = uidsIn(args.state);
    }

    /** `usual` is the provider that the object inherits. Returns `undefined` if it cannot be a leftover. */
    public takeOverOf(
        { type, name, props, opts }: pulumi.ResourceTransformationArgs,
        usual: pulumi.ProviderResource,
    ): TakeOver | undefined {
        const { cluster, kubernetes, guard } = this.args;
        const { apiVersion, kind, metadata, immutable } = props as Wanted & { immutable?: true };
        const key = `${type}::${name}`;
        // Between the two steps of a replacement, the state still has the deleted object.
        const isReplaced = immutable && at(opts, ["deleteBeforeReplace"]) === true;
        // A job has a generated name. The passwords are imported, because nothing may overwrite them (credentials.ts).
        const isExempt = !at(metadata, ["name"]) || name === `${cluster.instance}-credentials`;
        if (isExempt || opts.provider || (this.stored.has(key) && !isReplaced)) return undefined;

        const { connection } = this.placeOf(usual);
        const find = async () => {
            const { name, namespace, labels } = metadata;
            const known = await valueIfKnown(pulumi.output({ name, namespace, labels }));
            return known && this.find({ apiVersion, kind, metadata: known }, usual);
        };
        const beforeCreate = (this.hook ??= guard.hook(
            "leftovers",
            async (step) => {
                await this.preparations.get(`${step.type}::${step.name}`)!();
            },
            { onDryRun: false },
        ));
        // Nothing can change an immutable object, and all of its content comes from the program. Only the lock must never be absent.
        if (immutable && metadata.name !== objectNames(cluster.spec).lock) {
            this.preparations.set(key, async () => {
                const found = await find();
                return found && connection.demand((config) => deleteObject(config, found));
            });
            return { beforeCreate };
        }
        // Without an answer, the usual provider creates the object or fails.
        const leftover = find().catch(() => undefined);
        this.preparations.set(key, async () => {
            const found = (await leftover) && (await find());
            return found && connection.demand((config) => handOverFields(config, found));
        });
        const place = [kubernetes, ...Object.values(kubernetes.clusters ?? {})].find(
            ({ options }) => options.provider === usual,
        );
        const provider = leftover.then((found) => (found && place?.adoptingProvider?.()) ?? usual);
        // With an unknown value, a preview makes no dry run. That would still meet the fields of the killed update.
        const manager = leftover.then(
            (found) =>
                found &&
                (pulumi.runtime.isDryRun() ? unknownText() : pulumisFields(found)!.manager),
        );
        return {
            provider: laterProvider(usual, provider),
            annotations: { [MANAGER_ANNOTATION]: pulumi.output(manager) },
            beforeCreate,
        };
    }

    /** The object with this name, if it is a leftover. */
    private async find(
        wanted: Wanted,
        provider: pulumi.ProviderResource,
    ): Promise<FoundObject | undefined> {
        const { spec } = this.args.cluster;
        const place = this.placeOf(provider);
        const found = await place.connection.demand((config) => readObject(config, wanted));
        if (!found || this.uids.has(found.metadata.uid) || !pulumisFields(found)) return undefined;
        const { labels, creationTimestamp, namespace } = found.metadata;
        // Databases of several namespaces can have the same name.
        const hasSameSource = labels?.[SOURCE_LABEL] === wanted.metadata.labels?.[SOURCE_LABEL];
        if (ownerIn(labels) !== spec.name || !hasSameSource) return undefined;
        const id = this.idIn(found);
        if (id !== undefined) return id === this.args.id ? found : undefined;
        // An adoption also gets what an earlier stack has left. Its steps run only once it has the lock.
        if (spec.adopt) return found;
        // Labels prove no ownership, but no other stack can have created an object of the database while this one had the lock. In the
        // Kubernetes cluster of another zone, objects outside of namespaces do not wait for the lock.
        const since = await (place.lockedSince ??= this.readLock(place.connection));
        const isUnordered = !namespace && provider !== this.args.kubernetes.options.provider;
        const isOwn = since !== undefined && (isUnordered || creationTimestamp >= since);
        return isOwn ? found : undefined;
    }

    /** The ID of the stack that has created an object, if the object says that. */
    private idIn({ kind, metadata, data }: FoundObject): string | undefined {
        const { spec } = this.args.cluster;
        if (kind === "ConfigMap" && metadata.name === objectNames(spec).lock)
            return data?.["id"] ?? "";
        const id = metadata.annotations?.[STACK_ID_ANNOTATION];
        return kind === "Namespace" && metadata.name === spec.namespace ? (id ?? "") : id;
    }

    private async readLock(connection: Connection): Promise<string | undefined> {
        const { spec } = this.args.cluster;
        const metadata = { name: objectNames(spec).lock, namespace: spec.namespace };
        const lock = await connection.demand((config) =>
            readObject(config, { apiVersion: "v1", kind: "ConfigMap", metadata }),
        );
        return lock && this.idIn(lock) === this.args.id
            ? lock.metadata.creationTimestamp
            : undefined;
    }

    private placeOf(provider: pulumi.ProviderResource): Place {
        return this.places.getOrInsertComputed(provider, () => ({
            connection: new Connection(clientOf(provider)),
        }));
    }
}

/** One Kubernetes cluster. */
interface Place {
    readonly connection: Connection;
    /** When this stack got the lock there; `undefined` if it does not have it. */
    lockedSince?: Promise<string | undefined>;
}

/**
 * Server-side apply removes only fields that the same manager has applied before, and the killed update has created its fields by a POST.
 * Without this, a member would keep the wrong `nodeSelector` for which its update was killed.
 */
function handOverFields(config: Parameters<typeof patchMetadata>[0], found: FoundObject) {
    const own = pulumisFields(found);
    const managedFields = found.metadata.managedFields!.map((entry) =>
        entry === own ? { ...entry, operation: "Apply" } : entry,
    );
    return patchMetadata(config, found, { managedFields });
}
