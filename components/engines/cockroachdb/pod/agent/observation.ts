// The state of the member's own node, for the readiness probe and the report.

import { whyDraining } from "../../../../pod/agent/draining";
import type { Member } from "../../../../pod/agent/member";
import type { ClusterNames } from "../../../../pod/plans";
import type { Observation, Problem } from "../../../../pod/report";
import type { CatchingUp } from "./catching-up";
import { type Get, type Metrics, metricsOf, whyNotServing } from "./http";

const OWN_HOST = "127.0.0.1";
/** The seconds between two looks at the metrics, which are long. A fault is followed more closely. */
const METRICS_SECONDS = { healthy: 30, faulty: 10 };
/** New ranges lack replicas for a moment, as after KaiwuDB has created a table of time series. In seconds. */
const COPY_SECONDS = 60;
/** A majority of a range's three replicas. */
const MAJORITY = 2;

/** Returns the verb `observe`. */
export function observing(member: Member, get: Get, catchingUp: CatchingUp) {
    const { clock, cluster } = member.pod;
    let metrics: Metrics | undefined;
    let readAt = -Infinity;
    let lacksSince = Infinity;

    /** The metrics are only for the report, so the probe does not wait for them. */
    const refresh = async () => {
        readAt = clock.now();

        metrics = await metricsOf(get, OWN_HOST).catch(() => undefined);
        lacksSince = metrics?.underReplicated ? Math.min(lacksSince, readAt) : Infinity;
    };

    /**
     * Until the cluster was formed, or taken over from kept disks, it is enough that the process answers. The first members alone have no
     * majority, and Pulumi creates the next member only when the previous one is ready.
     */
    const isUnformed = () =>
        member.readRecord().then(
            ({ clusterId }) => clusterId === "",
            () => false,
        );

    const whyUnready = async (refusal: string | undefined) => {
        if (refusal !== undefined) return (await isUnformed()) ? undefined : `it says "${refusal}"`;
        if (await catchingUp.isOver()) return undefined;
        return "some ranges may have too few replicas since the restart";
    };

    return async (): Promise<Observation> => {
        const refusal = await whyNotServing(get, OWN_HOST);
        const serves = refusal === undefined;
        const problems =
            metrics && problemsOf(metrics, readAt - lacksSince >= COPY_SECONDS, cluster);
        const pause =
            METRICS_SECONDS[
                problems?.length === 0 && lacksSince === Infinity ? "healthy" : "faulty"
            ];
        if (clock.now() >= readAt + pause) void refresh();
        return {
            role: serves ? "peer" : undefined,
            unready: whyDraining(member) ?? (await whyUnready(refusal)),
            acceptsWrites: serves,
            counts: serves,
            // Any two members may have two of a range's three replicas.
            quorum: Math.max(MAJORITY, member.record.members.length - 1),
            version: metrics?.version,
            problems,
        };
    };
}

function problemsOf(
    metrics: Metrics,
    hasLasted: boolean,
    { name, namespace }: ClusterNames,
): Problem[] {
    const { unavailable, underReplicated } = metrics;
    if (unavailable > 0) {
        const what = `${unavailable} ranges have lost their majority: their rows cannot be read or written`;
        return [{ what, remedy: "Bring back the members that are down, with their disks" }];
    }
    if (!hasLasted) return [];
    const job = `app.kubernetes.io/instance=${name},app.kubernetes.io/component=membership`;
    const remedy =
        "Bring back the members that are down, and wait for the copies. If a member has lost its disk, retire its previous node: " +
        `kubectl --namespace ${namespace} delete job --selector ${job}; pulumi up --refresh`;
    return [{ what: `${underReplicated} ranges lack a replica`, remedy }];
}
