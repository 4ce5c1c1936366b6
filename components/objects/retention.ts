// Notices an update that is to keep data, but leaves a resource out that `destroy` would delete.
//
// `storage.onDelete` is the option `retainOnDelete` in Pulumi's state. `--target` and `--exclude` keep the old options of what they leave out,
// and a program cannot read them. So each resource that would be deleted has a mark, which stays if the resource is left out.

import type * as pulumi from "@pulumi/pulumi";
import { at } from "../specification/input";
import { Refusal } from "../specification/refusal";
import { ON_DELETE_ANNOTATION as ANNOTATION } from "../plan/names";
import { valueIfKnown } from "../running/update";

const LABEL = "quorum-on-delete";

/** The resources of one database that set `retainOnDelete`. */
export class Retention {
    private readonly kept = new Map<string, pulumi.Resource>();

    /** Returns a resource's inputs, with the mark if it needs one. */
    public marked({
        resource,
        type,
        name,
        props,
        opts,
    }: pulumi.ResourceTransformationArgs): pulumi.Inputs {
        const isObject = type.startsWith("kubernetes:");
        const canBeMarked =
            isObject || (props["labels"] !== undefined && !opts.ignoreChanges?.includes("labels"));
        if (!canBeMarked || opts.retainOnDelete === undefined) return props;
        if (opts.retainOnDelete) {
            this.kept.set(name, resource);
            return props;
        }
        if (!isObject)
            return { ...props, labels: { ...(props["labels"] as object), [LABEL]: "delete" } };
        const metadata = props["metadata"] as { readonly annotations?: object };
        return {
            ...props,
            metadata: {
                ...metadata,
                annotations: { ...metadata.annotations, [ANNOTATION]: "delete" },
            },
        };
    }

    /** @throws Refusal if a resource that is to be kept still has the mark. */
    public async check(database: string): Promise<void> {
        const left: string[] = [];
        for (const [name, resource] of this.kept) {
            const { metadata, labels } = resource as Partial<
                Record<"metadata" | "labels", pulumi.Output<unknown>>
            >;
            const value = await valueIfKnown((metadata ?? labels)!);
            if (at(value, metadata ? ["annotations", ANNOTATION] : [LABEL])) left.push(name);
        }
        if (left.length > 0) {
            throw new Refusal(
                `${database}: this update leaves ${left.join(", ")} out, so pulumi destroy would still delete data. Run a whole pulumi up, without --target and --exclude. After an import of an older state, remove their mark ${ANNOTATION} by hand, and add --refresh.`,
            );
        }
    }
}
