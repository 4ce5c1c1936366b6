// The component MemberDisks: only the disks of a specification's members, for a database that Quorum does not run.

import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { SpecError } from "../specification/problems";
import { factsOf } from "../plan/facts";
import { surroundingsOf } from "../plan/outside";
import type { AcceptedSpec } from "../rules/accept";
import { clusterOf } from "../objects/cluster";
import { filesOf } from "../objects/files";
import { adoptingProviderOf, type Platform } from "../objects/platform";
import { openStorage } from ".";

/** Arguments of {@link MemberDisks}. */
export interface MemberDisksArgs {
    /** The specification of the cluster, from {@link acceptSpec}. It decides the kind of disks, their number and their zones. */
    readonly accepted: AcceptedSpec;
    /** The namespace of the claims. Its name must be the specification's `namespace`. */
    readonly namespace: pulumi.Resource;
    /** The Kubernetes cluster that uses the disks. Default: that of the options' `provider`. */
    readonly kubernetes?: Platform;
}

/**
 * A disk for each member of a specification, in the member's zone. As in a {@link DatabaseCluster}, no change of an input replaces a disk,
 * and `storage.onDelete` says whether disks outlive the stack. Do not use it together with a DatabaseCluster of the same specification,
 * which has disks of its own.
 *
 * @throws SpecError with layout `cluster-per-zone`, whose disks are in several Kubernetes clusters, and with `storage.maxSize`.
 * @example
 * const { claims } = new MemberDisks("orders", { accepted: acceptSpec(wanted), namespace, kubernetes });
 */
export class MemberDisks extends pulumi.ComponentResource {
    /** Member -> its claim. */
    public readonly claims: Readonly<Record<string, k8s.core.v1.PersistentVolumeClaim>>;

    public constructor(
        name: string,
        { accepted, namespace, kubernetes }: MemberDisksArgs,
        opts: pulumi.ComponentResourceOptions = {},
    ) {
        const { spec, engine, plan } = accepted;
        if (spec.layout === "cluster-per-zone") {
            const reason = "has its disks in several Kubernetes clusters: use DatabaseCluster";
            throw new SpecError([{ path: "layout", value: spec.layout, reason }]);
        }
        if (spec.storage.maxSize !== undefined) {
            const reason =
                "needs the agents of a DatabaseCluster, which enlarge the disks: remove it";
            throw new SpecError([{ path: "storage.maxSize", value: spec.storage.maxSize, reason }]);
        }
        super("quorum:index:MemberDisks", name, {}, pulumi.mergeOptions(kubernetes?.options, opts));
        const facts = factsOf(spec, plan);
        const storage = openStorage(
            clusterOf({
                engine,
                facts,
                files: filesOf(engine, facts),
                surroundings: surroundingsOf(spec),
                instance: name,
                parent: this,
                dependsOn: [namespace],
                adoptingProvider: adoptingProviderOf(spec, kubernetes),
            }),
        );
        this.claims = Object.fromEntries(
            plan.members.map((member) => [member.name, storage.diskOf(member, this).claim]),
        );
        this.registerOutputs();
    }
}
