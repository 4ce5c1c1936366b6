// Refuses a step whose dependencies the update has left out. With `--target` and `--exclude`, Pulumi goes on without them. A member would
// start with old settings or without the data of its origin, and no later update would repair that.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { at } from "../specification/input";
import { Refusal } from "../specification/refusal";
import { awaitDependencies, knowsHooks, valueIfKnown } from "../running/update";
import type { Guard } from "../rules/guard";
import type { Cluster } from "./cluster";
import { hasRun, triggersOf } from "./job";

type DependsOn = NonNullable<pulumi.ResourceOptions["dependsOn"]>;

/** A preview cannot tell a new resource from one that is left out. */
const isChecked = () => !pulumi.runtime.isDryRun() && knowsHooks();

/** The dependencies of one database's resources. */
export class Prerequisites {
    private readonly children = new Map<string, pulumi.ResourceTransformationArgs>();
    private readonly applied = new Map<pulumi.Resource, Promise<boolean>>();
    /** The ConfigMaps with the files of pods (config-maps.ts). */
    private readonly files = new Set<pulumi.Resource>();
    private hook: pulumi.ResourceHook | undefined;

    /** Adds the check to the hooks of a resource. */
    public checking(
        child: pulumi.ResourceTransformationArgs,
        hooks: pulumi.ResourceHookBinding | undefined,
        { cluster, guard }: { readonly cluster: Cluster; readonly guard: Guard },
    ): pulumi.ResourceHookBinding | undefined {
        if (!isChecked() || !child.type.startsWith("kubernetes:")) return hooks;
        this.children.set(`${child.type} ${child.name}`, child);
        this.hook ??= guard.hook("prerequisites", (step) => this.check(cluster, step));
        const { beforeCreate = [], beforeUpdate = [] } = hooks ?? {};
        return {
            ...hooks,
            beforeCreate: [...beforeCreate, this.hook],
            beforeUpdate: [...beforeUpdate, this.hook],
        };
    }

    /**
     * The dependencies that Pulumi gets to store. The check of a changed resource knows all of them. A changed set of files is a new
     * resource, and two cases would end in a state that every later command refuses (CLI 3.260):
     *
     * - `--target` leaves out several resources that depend on the previous set. Pulumi then stores them in any order. So only the
     *   ConfigMap with the reports depends on files, and everything else waits for that one.
     * - `--exclude` leaves the new set out. Pulumi would still store it as a dependency.
     */
    public toStore(child: pulumi.ResourceTransformationArgs, dependsOn: DependsOn): DependsOn {
        const component = at(child.props, ["metadata", "labels", "app.kubernetes.io/component"]);
        if (component === "files") this.files.add(child.resource);
        const isNoFile = (each: unknown) => !this.files.has(each as pulumi.Resource);
        const isReports = component === "reports";
        if (!isReports && Array.isArray(dependsOn)) return dependsOn.filter(isNoFile);
        if (isReports && !isChecked()) return dependsOn;
        const ifStored = async (each: pulumi.Resource) =>
            isNoFile(each) || (isReports && (await this.isApplied(each))) ? [each] : [];
        return pulumi
            .output(dependsOn)
            .apply(async (all) => (await Promise.all([all].flat().map(ifStored))).flat());
    }

    private async check(cluster: Cluster, { type, name }: pulumi.ResourceHookArgs): Promise<void> {
        const { resource, opts } = this.children.get(`${type} ${name}`)!;
        for (const needed of (await awaitDependencies(resource, opts)).resources) {
            if (!this.applied.has(needed)) this.applied.set(needed, this.isApplied(needed));
            if (await this.applied.get(needed)) continue;
            const missing = (await valueIfKnown(needed.urn))!.split("::").at(-1)!;
            throw new Refusal(
                `${cluster.spec.name}: this update leaves ${missing} out, which ${name} needs. Run it without --target and --exclude, and without a transform that changes a variable of Quorum's jobs.`,
            );
        }
    }

    /** A resource that is left out has its old outputs, or none. */
    private async isApplied(needed: pulumi.Resource): Promise<boolean> {
        if (!pulumi.CustomResource.isInstance(needed)) return true;
        if (!(await valueIfKnown(needed.id))) return false;
        if (k8s.batch.v1.Job.isInstance(needed)) {
            const child = [...this.children.values()].find(({ resource }) => resource === needed);
            // The caller has added this job below a member.
            if (!child) return true;
            const spec = await valueIfKnown(
                pulumi.output(child.props["spec"] as k8s.types.output.batch.v1.JobSpec),
            );
            return spec !== undefined && hasRun(needed, triggersOf(spec));
        }
        return true;
    }
}
