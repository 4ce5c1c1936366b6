// What the options of a database cluster mean for its resources.

import * as pulumi from "@pulumi/pulumi";
import { at } from "../specification/input";
import { withUnknown } from "../specification/late";
import { Refusal } from "../specification/refusal";
import { knowsHooks, unknownText, valueIfKnown } from "../running/update";
import type { Running } from "../running/running";
import type { Guard } from "../rules/guard";
import type { Cluster } from "./cluster";
import type { Leftovers } from "./leftovers";
import type { Platform } from "./platform";
import { Prerequisites } from "./prerequisites";
import { replacementHook } from "./replacement";
import { Retention } from "./retention";
import { foreignObjectsHook } from "./foreign-objects";

const JOB = "kubernetes:batch/v1:Job";
const SECRET = "kubernetes:core/v1:Secret";
/** `kubectl apply` copies a Secret's content into an annotation, which a refresh reads. */
const SECRET_OUTPUTS = ["data", "stringData", "metadata"];

type HookOf = (guard: Guard, provider: pulumi.ProviderResource) => pulumi.ResourceHook;

interface Circumstances {
    readonly guard: Guard;
    readonly running: Running | undefined;
    readonly kubernetes: Platform;
    /** A preview does not know the values that contain one of these texts. */
    readonly unknownTexts: readonly string[];
    /** Whether this is a preview that does not know the kubeconfig. */
    readonly isLater: boolean;
    /** Left out if no earlier update can have left an object. */
    readonly leftovers?: Leftovers | undefined;
}

/**
 * Adjusts the resources that a database cluster registers, and lists them. Resources that a program adds below the component stay as
 * they are.
 */
export class Children {
    public readonly retention = new Retention();
    /** `KIND/NAME` of the objects with a fixed name. */
    public readonly names = new Set<string>();
    private readonly prerequisites = new Prerequisites();
    private current: (Circumstances & { readonly cluster: Cluster }) | undefined;
    private readonly all: pulumi.Resource[] = [];
    private readonly hooks = new Map<pulumi.ProviderResource, Map<HookOf, pulumi.ResourceHook>>();
    private first: readonly pulumi.Resource[] = [];

    /** For the component's options. */
    public readonly transformation: pulumi.ResourceTransformation = (child) => {
        const { resource, type, name, opts } = child;
        if (!this.current) return undefined;
        const {
            cluster: { instance, parent },
            kubernetes,
            unknownTexts,
            isLater,
            leftovers,
        } = this.current;
        // Without its kubeconfig, the provider generates no name. A saved plan must leave room for one.
        const unnamed = isLater && type === JOB && { metadata: unknownText() };
        // Updates replace or delete everything else: jobs, members that leave with their claims, add-ons.
        const isPermanent = [`${instance}-namespace`, `${instance}-credentials`].includes(name);
        const marked = this.retention.marked(child);
        // A resource with an ID is only read.
        const isApplied = type.startsWith("kubernetes:") && opts.id === undefined;
        const takeOver = isApplied
            ? leftovers?.takeOverOf(child, this.providerOf(child))
            : undefined;
        const props = annotated(marked, {
            ...(isApplied && !isPermanent && FORCED),
            ...takeOver?.annotations,
        });
        const hooks = this.hooksOf(child, takeOver ? [takeOver.beforeCreate] : []);
        this.all.push(resource);
        const fixedName = at(props, ["metadata", "name"]);
        if (typeof fixedName === "string")
            this.names.add(`${props["kind"] as string}/${fixedName}`);
        return {
            props: {
                ...withUnknown(asPlanned(props), unknownTexts),
                ...unnamed,
            },
            opts: {
                ...opts,
                // The component itself keeps the provider of its caller, for resources that the caller adds below it.
                ...(opts.parent === parent && { providers: [kubernetes.options.provider!] }),
                ...(takeOver?.provider && { provider: takeOver.provider }),
                ...(!isPermanent && { protect: false }),
                // `false` would cancel the option of a component above.
                retainOnDelete: opts.retainOnDelete === true || undefined,
                ...(type === SECRET && { additionalSecretOutputs: SECRET_OUTPUTS }),
                hooks: this.prerequisites.checking(child, hooks, this.current),
                ...(/^(kubernetes|gcp):/.test(type) && {
                    dependsOn: this.prerequisites.toStore(child, this.withFirst(opts)),
                }),
            },
        };
    };

    /** All later resources depend on these, also those outside of the namespace. */
    public waitFor(resources: readonly pulumi.Resource[]): void {
        this.first = resources;
    }

    private withFirst({ dependsOn = [] }: pulumi.ResourceOptions) {
        // The SDK makes an output of each entry, so a repeated one costs time.
        return Array.isArray(dependsOn)
            ? [...new Set([...dependsOn, ...this.first])]
            : pulumi.mergeOptions({ dependsOn }, { dependsOn: [...this.first] }).dependsOn!;
    }

    private providerOf({ type, opts: { provider, parent } }: pulumi.ResourceTransformationArgs) {
        const { cluster, kubernetes } = this.current!;
        return (provider ??
            (parent === cluster.parent ? kubernetes.options.provider : parent!.getProvider(type)))!;
    }

    /** Adds refusals to the hooks of an object with a fixed name. A new database has nothing to replace, and its own namespace has no foreign objects. */
    private hooksOf(child: pulumi.ResourceTransformationArgs, first: pulumi.ResourceHook[]) {
        const { type, props } = child;
        const { hooks } = child.opts;
        const { cluster, guard, running } = this.current!;
        const { createNamespace, namespace } = cluster.spec;
        // The name of an admission policy contains the namespace and Quorum's domain.
        const isInside =
            type.includes(":ValidatingAdmissionPolicy") ||
            (createNamespace && at(props, ["metadata", "namespace"]) === namespace);
        const needed: HookOf[] = [
            ...(running && !isInside ? [foreignObjectsHook] : []),
            ...(running?.claims.length ? [replacementHook] : []),
        ];
        const isNamed = type.startsWith("kubernetes:") && type !== JOB;
        if (needed.length + first.length === 0 || !knowsHooks() || !isNamed) return hooks;
        const own = this.providerOf(child);
        const made = this.hooks.get(own) ?? new Map<HookOf, pulumi.ResourceHook>();
        this.hooks.set(own, made);
        for (const create of needed) if (!made.has(create)) made.set(create, create(guard, own));
        const added = needed.map((create) => made.get(create)!);
        return { ...hooks, beforeCreate: [...(hooks?.beforeCreate ?? []), ...first, ...added] };
    }

    /** Runs a function that registers the resources. */
    public register<T>(cluster: Cluster, circumstances: Circumstances, registerAll: () => T) {
        this.current = { ...circumstances, cluster };
        try {
            return registerAll();
        } finally {
            this.current = undefined;
        }
    }

    /**
     * With `--continue-on-error`, Pulumi goes on to its deletions after a failed step. A resource that it has skipped keeps its old
     * dependencies, and every later command refuses a state in which one of them is gone (CLI 3.280).
     *
     * @throws Refusal if a step has failed. Then even the inputs of its resource are unknown, unlike those of one that `--target` leaves out.
     */
    public async checkSteps(database: string): Promise<void> {
        for (const each of this.all) {
            const { metadata } = each as { readonly metadata?: pulumi.Output<unknown> };
            if (metadata && (await valueIfKnown(metadata)) === undefined)
                throw new Refusal(
                    `${database}: a step has failed, so this update deletes nothing.`,
                );
        }
    }

    /**
     * Registers a resource without an object that depends on all others, and inherits `protect`. So Pulumi deletes it first, and a
     * `destroy` of a protected database stops before it has deleted anything: also with `--skip-preview` or `--exclude-protected`.
     */
    public registerProtection(
        { instance, parent }: Cluster,
        applied: pulumi.Inputs,
    ): pulumi.Resource {
        const dependsOn = this.all.filter((each) => pulumi.CustomResource.isInstance(each));
        return new Protection(instance, applied, { parent, dependsOn });
    }
}

/** Its output `applied` has the component's inputs, once all objects have got them. */
class Protection extends pulumi.ComponentResource {
    public constructor(
        name: string,
        applied: pulumi.Inputs,
        opts: pulumi.ComponentResourceOptions,
    ) {
        super("quorum:index:Protection", name, {}, opts);
        this.registerOutputs({ applied });
    }
}

/**
 * Lets an update take back the fields of an object that have another manager: kubectl after a change by hand, or an earlier stack. Without
 * this, the next change of such a field would fail with a conflict.
 */
const FORCED = { "pulumi.com/patchForce": "true" };

function annotated(props: pulumi.Inputs, added: object): pulumi.Inputs {
    if (Object.keys(added).length === 0) return props;
    const metadata = props["metadata"] as { readonly annotations?: object };
    const add = (others?: object) => ({ ...others, ...added });
    const { annotations } = metadata;
    return {
        ...props,
        metadata: {
            ...metadata,
            annotations: pulumi.Output.isInstance<object>(annotations)
                ? annotations.apply(add)
                : add(annotations),
        },
    };
}

/**
 * The provider moves a Secret's `stringData` to `data`, but only once it is known. So a preview must plan unknown `data`, or the update
 * would violate a saved plan.
 */
function asPlanned(props: pulumi.Inputs): pulumi.Inputs {
    const given: unknown = props["stringData"];
    if (given === undefined || !pulumi.runtime.isDryRun()) return props;
    const whole = pulumi.output([given]);
    const isKnown = valueIfKnown(whole).then((known) => known !== undefined);
    return {
        ...props,
        stringData: isKnown.then((known) => (known ? given : undefined)),
        data: isKnown.then((known) => (known ? undefined : pulumi.secret(whole.apply(() => ({}))))),
    };
}
