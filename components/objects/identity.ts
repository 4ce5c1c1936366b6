// UIDs as Pulumi's provider sees them: of objects, and of the namespace that identifies a Kubernetes cluster.

import * as pulumi from "@pulumi/pulumi";
import { Refusal } from "../specification/refusal";
import type { KubernetesIdentity } from "../plan/site";
import { knowsHooks, unknownText, valueIfKnown } from "../running/update";
import type { Platform } from "./platform";

/** The UID of an object. For a new object, a preview has that of a dry run, which the update would not repeat. So it is unknown there. */
export const uidOf = (
    object: pulumi.CustomResource & { readonly metadata: pulumi.Output<{ uid: string }> },
): pulumi.Output<string> =>
    // All metadata of a Secret is secret (children.ts).
    pulumi.unsecret(pulumi.all([object.id, object.metadata]).apply(([, { uid }]) => uid));

/**
 * The ID by which Pulumi reads an object after a job has written it. It fails if the update has not created the job. Pulumi would store the
 * read without its parent, and every later command would refuse that state.
 */
export function idAfter(
    job: pulumi.CustomResource,
    { namespace, name }: { readonly namespace: string; readonly name: string },
): pulumi.Output<string> {
    const checked = valueIfKnown(job.id).then((id) => {
        if (id || pulumi.runtime.isDryRun() || !knowsHooks()) return `${namespace}/${name}`;
        throw new Refusal(
            `The job that writes ${name} has failed or was left out. An update that creates a database needs all its resources: run it without --target and --exclude.`,
        );
    });
    return pulumi.all([job.id, checked]).apply(([, id]) => id);
}

/**
 * An existing namespace, which Pulumi reads and never changes or deletes.
 *
 * `Namespace.get` would show a change after every refresh: the provider stores everything that it reads as inputs, and fewer of them after
 * each refresh. This resource has only the inputs below.
 */
class KnownNamespace extends pulumi.CustomResource {
    declare public readonly metadata: pulumi.Output<{ uid?: string } | undefined>;

    public constructor(name: string, namespace: string, options: pulumi.CustomResourceOptions) {
        const known = { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } };
        super("kubernetes:core/v1:Namespace", name, known, { id: namespace, ...options });
    }
}

/** Ends the names of these reads. The state does not say which resources are only read. */
const SUFFIX = "-quorum-identity";

export const isIdentity = (urn: string): boolean => urn.endsWith(SUFFIX);

export interface IdentityArgs {
    readonly namespace: string;
    /** Whether this preview cannot read it. The identity is unknown then. */
    readonly isSkipped?: boolean;
    readonly parent?: pulumi.Resource;
}

/** Reads the identity of each Kubernetes cluster of a platform. `first` is that of the one with the cluster record. */
export function readIdentity(
    name: string,
    { options, clusters }: Platform,
    { namespace, isSkipped, parent }: IdentityArgs,
): {
    first: pulumi.Output<string | undefined>;
    all: pulumi.Output<KubernetesIdentity | undefined>;
} {
    const read = (zone: string, { provider }: pulumi.ResourceOptions) => {
        const options = { parent, provider, ...(isSkipped && { id: unknownText() }) };
        const { metadata } = new KnownNamespace(`${name}${zone}${SUFFIX}`, namespace, options);
        return isSkipped ? unknownText() : metadata.apply((found) => found?.uid);
    };
    if (!clusters) {
        const first = read("", options);
        return { first, all: first };
    }
    const zones = Object.keys(clusters)
        .sort()
        .map((zone) => [zone, read(`-${zone}`, clusters[zone]!.options)] as const);
    return {
        first: zones[0]![1],
        all: pulumi.output(Object.fromEntries(zones)) as pulumi.Output<KubernetesIdentity>,
    };
}
