// Facts: the names and addresses that an engine's pods and jobs are made from.

import type { CompleteSpec, PodSpec } from "../specification/spec";
import { type DiskSizes, diskSizesOf, type FoundDisks } from "./disks";
import { memberDomain, objectNames, serviceAddress } from "./names";
import { type FoundRelease, type Previous, previousOf } from "./previous";
import { homeOf, type Member, type Plan } from "./topology";

/**
 * Facts that an engine's pods may depend on. Scaling, another primary or a larger disk changes none of them, and so restarts no
 * member. None of them is an output of a resource.
 */
export interface PodFacts extends Pick<Plan, "seeds" | "pinned"> {
    readonly spec: PodSpec;
    readonly image: string;
    /** Only during and after a major upgrade. */
    readonly previous: Previous | undefined;
    /** Domain of the members' names, which are `<member>.<memberDomain>`. */
    readonly memberDomain: string;
    /** Stable DNS name of a member. */
    readonly address: (member: Member) => string;
    /** Whether a member is in another Kubernetes cluster than the cluster record (layout `cluster-per-zone`). */
    readonly isRemote: (member: Pick<Member, "zone">) => boolean;
    /** DNS name of the Service with this suffix ("" for writes). */
    readonly service: (suffix: string) => string;
    /** Name of the object that holds the cluster record. */
    readonly record: string;
}

/** Facts that only jobs and outputs may depend on. Jobs run again when one of them changes. */
export interface JobFacts extends PodFacts, Plan {
    readonly spec: CompleteSpec;
    /** The zones whose Kubernetes cluster does not hold the cluster record, including zones without members. */
    readonly remoteZones: readonly string[];
    readonly diskSizes: DiskSizes;
}

/** Derives the facts from a specification, its plan, and the disks that exist. */
export function factsOf(
    spec: CompleteSpec,
    plan: Plan,
    found?: FoundDisks & FoundRelease,
): JobFacts {
    const home = homeOf(spec);
    const domain = memberDomain(spec);
    return {
        ...plan,
        spec,
        image: spec.image,
        previous: previousOf(spec, found),
        memberDomain: domain,
        address: (member) => `${member.name}.${domain}`,
        isRemote: ({ zone }) => home !== undefined && zone !== home,
        remoteZones: home === undefined ? [] : spec.zones.filter((zone) => zone !== home).sort(),
        service: (suffix) => serviceAddress(spec, `${spec.name}${suffix}`),
        record: objectNames(spec).record,
        diskSizes: diskSizesOf(spec, plan, found),
    };
}
