// `Cluster`: what every function that creates Kubernetes objects gets. It has the specification, names, labels and dependencies.

import type * as pulumi from "@pulumi/pulumi";
import type { CompleteSpec } from "../specification/spec";
import type { JobFacts } from "../plan/facts";
import { clusterLabels, componentLabels, memberLabels } from "../plan/names";
import type { Surroundings } from "../plan/outside";
import { namedAfter, type Owner } from "../plan/site";
import type { Member } from "../plan/topology";
import type { Engine } from "../engines/engine";
import type { Connection } from "../running/connection";
import type { Files } from "./files";

/** What a {@link Cluster} is made from. */
export interface ClusterParts {
    readonly engine: Engine;
    readonly facts: JobFacts;
    readonly files: Files;
    readonly surroundings: Surroundings;
    /** Name of the component that the program creates. Pulumi's names of all objects begin with it. */
    readonly instance: string;
    /** The component below which objects are registered. They use its provider, and so its Kubernetes cluster. */
    readonly parent: pulumi.Resource;
    /** The resources that objects wait for. Default: none. */
    readonly dependsOn?: readonly pulumi.Resource[];
    /** Layout `cluster-per-zone`: the zone of this Kubernetes cluster. Left out for the one that has the cluster record. */
    readonly zone?: string;
    /** The member that the objects belong to. Left out for objects of the whole cluster. */
    readonly member?: Member;
    /** With `adopt`: the provider for objects that an earlier stack may have kept. It takes existing ones over. */
    readonly adoptingProvider?: pulumi.ProviderResource;
    /** Purpose of a job -> the UID of the last one that a killed update has left (job.ts). Default: none. */
    readonly killedJobs?: Readonly<Record<string, string | undefined>>;
    /** Whether the database has the option `protect`. Default: false. */
    readonly isProtected?: boolean;
    /** The lock and the namespace, which every object waits for. Left out before they are registered. */
    readonly locked?: readonly pulumi.Resource[];
    /** @internal How the program reads from the Kubernetes cluster that has the cluster record. Default: it cannot. */
    readonly connection?: Connection | undefined;
}

/** A database cluster, or the part of it that is in one Kubernetes cluster. */
export interface Cluster extends ClusterParts, Owner {
    readonly spec: CompleteSpec;
    /** Labels of an object. `component` is its purpose, for example `membership`; left out for objects of the whole cluster. */
    readonly labels: (component?: string) => Record<string, string>;
    readonly metadata: (name: string, component?: string) => Metadata;
    /** Options of an object that waits for {@link ClusterParts.dependsOn}. */
    readonly options: { readonly parent: pulumi.Resource; readonly dependsOn: pulumi.Resource[] };
    /** Whether a member runs in this Kubernetes cluster. */
    readonly has: (member: Member) => boolean;
    /** Returns the same cluster, but registers its objects below another component. */
    readonly below: (component: pulumi.Resource) => Cluster;
    /** Returns the same cluster, but its objects also wait for these resources. */
    readonly after: (resources: readonly pulumi.Resource[]) => Cluster;
    /** Returns the same cluster, but its objects belong to one member. */
    readonly ofMember: (member: Member) => Cluster;
}

/** Metadata of an object in the cluster's namespace. */
export interface Metadata {
    readonly name: string;
    readonly namespace: string;
    readonly labels: Record<string, string>;
}

export function clusterOf(parts: ClusterParts): Cluster {
    const { facts, instance, parent, dependsOn = [], zone, member } = parts;
    const { spec } = facts;

    const labels = (component?: string) =>
        member
            ? memberLabels(spec, member)
            : component === undefined
              ? clusterLabels(spec)
              : componentLabels(spec, component);
    return {
        ...parts,
        spec,
        // Several Kubernetes clusters have an object with this name, so its Pulumi name has the zone. Members' objects exist once.
        named: namedAfter(member || zone === undefined ? instance : `${instance}-${zone}`, spec),
        labels,
        metadata: (name, component) => ({
            name,
            namespace: spec.namespace,
            labels: labels(component),
        }),
        options: { parent, dependsOn: [...dependsOn] },
        has: (other) => (zone === undefined ? !facts.isRemote(other) : other.zone === zone),
        below: (component) => clusterOf({ ...parts, parent: component }),
        after: (resources) => clusterOf({ ...parts, dependsOn: [...dependsOn, ...resources] }),
        ofMember: (one) => clusterOf({ ...parts, member: one }),
    };
}
