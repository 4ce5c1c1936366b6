// The cluster record, its mirrors in other Kubernetes clusters, and the ConfigMap with the result of the last completed update.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { COMPLETED_ANNOTATION } from "../plan/description";
import { objectNames, STACK_ID_ANNOTATION } from "../plan/names";
import { annotationOf, annotationsOf, type ClusterRecord } from "../pod/record";
import type { Engine } from "../engines/engine";
import type { Reached } from "../pod/reached";
import { writeReached } from "../running/reached";
import type { Running } from "../running/running";
import { unknownText } from "../running/update";
import { carriedOver, repairsOf } from "../rules/reality";
import type { Cluster } from "./cluster";
import { isKept } from "./namespace";

/** What the cluster record says about the newest update. */
export interface Newest
    extends
        Pick<
            ClusterRecord,
            | "plan"
            | "pods"
            | "first"
            | "mayBeBusy"
            | "hasPolicy"
            | "rotate"
            | "users"
            | "userPasswords"
        >,
        Partial<Pick<ClusterRecord, "zones" | "spread" | "wantedMajor" | "previous">> {
    /** `undefined` if the certificates contain no name or address outside of Kubernetes. */
    readonly outside: pulumi.Output<string | undefined>;
}

/** The Service that leads to the address in the cluster record. Most engines have none. */
export const leaderService = ({ services }: Engine) =>
    services.find(({ target }) => target.kind === "leader");

/**
 * Registers the cluster record (pod/record.ts): annotations that the members and the membership job maintain. Where a Service leads to
 * the address in the record, the record is the EndpointSlice of that Service, so that one write changes both.
 *
 * If the record was deleted by hand, the next update recreates it: the record stores its creation time, and another time triggers a
 * replacement. Otherwise Pulumi would notice the deletion only in a refresh. The new record says whether a database cluster exists already.
 */
export function registerRecord(
    cluster: Cluster,
    { outside, ...newest }: Newest,
    { running, isLater }: { readonly running: Running | undefined; readonly isLater: boolean },
): k8s.discovery.v1.EndpointSlice {
    const own = running && carriedOver(running, cluster.spec);
    // A saved plan must not have the preview's time.
    const now = () => (pulumi.runtime.isDryRun() ? unknownText() : new Date().toISOString());
    const made = own || isLater ? own?.made || now() : undefined;
    const repairs = repairsOf(running, cluster.spec) ?? "";
    const known = annotationsOf({ ...newest, wasFormed: own?.wasFormed ?? false, repairs });
    const annotations = {
        ...Object.fromEntries(Object.entries(known).filter(([, text]) => text !== null)),
        [annotationOf("outside")]: outside,
        [annotationOf("made")]: made,
    } as Record<string, pulumi.Input<string>>;
    return registerSlice(cluster, annotations, {
        replacementTrigger: own && made,
        // An existing record is never replaced (replacement.ts).
        deleteBeforeReplace: !own?.made,
    });
}

/**
 * Registers the EndpointSlice of the Service for writes in a Kubernetes cluster without the cluster record. The members there keep its
 * address up to date. Engines without such a Service need none.
 */
export const registerMirror = (cluster: Cluster): pulumi.Resource[] =>
    leaderService(cluster.engine) ? [registerSlice(cluster)] : [];

function registerSlice(
    cluster: Cluster,
    annotations?: Record<string, pulumi.Input<string>>,
    options: pulumi.CustomResourceOptions = {},
): k8s.discovery.v1.EndpointSlice {
    const { engine, facts, spec } = cluster;
    const leader = leaderService(engine);
    return new k8s.discovery.v1.EndpointSlice(
        cluster.named(facts.record),
        {
            metadata: {
                ...cluster.metadata(facts.record),
                labels: {
                    ...cluster.labels("client"),
                    ...(leader && { "kubernetes.io/service-name": `${spec.name}${leader.suffix}` }),
                    "endpointslice.kubernetes.io/managed-by": "quorum.dev",
                },
                ...(annotations && { annotations }),
            },
            addressType: "IPv4",
            endpoints: [],
            ...(leader && {
                ports: leader.ports.map(({ name, port }) => ({ name, port, protocol: "TCP" })),
            }),
        },
        { ...cluster.options, ignoreChanges: ["endpoints"], ...options },
    );
}

/**
 * Registers the result of this update, after the members, their data and their users. The next update compares its specification with this
 * result, and so does a later stack that takes the data over.
 *
 * It does not wait for the add-ons. Applications can write while an add-on fails, so the change rules must already protect that data.
 */
export function registerReached(
    { spec, named, metadata, options, adoptingProvider }: Cluster,
    reached: Reached & { readonly holder: pulumi.Output<string>; readonly update: string },
    hooks?: pulumi.ResourceHookBinding,
): void {
    const name = objectNames(spec).reached;
    new k8s.core.v1.ConfigMap(
        named(name),
        {
            metadata: {
                ...metadata(name),
                annotations: {
                    [STACK_ID_ANNOTATION]: reached.holder,
                    [COMPLETED_ANNOTATION]: reached.update,
                },
            },
            data: writeReached(reached),
        },
        { ...options, retainOnDelete: isKept(spec), provider: adoptingProvider, hooks },
    );
}
