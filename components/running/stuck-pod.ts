// Replaces the pod of a member that is not ready, when an update has changed its StatefulSet. So an update corrects a wrong image or setting.
//
// Kubernetes does that by itself, except in 1.35.0 to 1.35.3. There, one unavailable pod stops the rollout of a StatefulSet, also if it is
// the only one (the gate MaxUnavailableStatefulSet, kubernetes#137926).

import * as pulumi from "@pulumi/pulumi";
import { AsyncResource } from "async_hooks";
import { podOf } from "../plan/names";
import type { LoggedIn } from "./client";
import type { Connection } from "./connection";
import { knowsHooks, repeating } from "./update";

/** Time between two looks at the pod, in milliseconds. */
const INTERVAL = 10_000;

/** Adds the hooks that watch the pod while Pulumi updates this StatefulSet. No update waits for them or fails because of them. */
export function replacingStuckPod(
    hooks: pulumi.ResourceHookBinding | undefined,
    connection: Connection | undefined,
    { namespace, name }: { readonly namespace: string; readonly name: string },
): pulumi.ResourceHookBinding | undefined {
    if (!connection || pulumi.runtime.isDryRun() || !knowsHooks()) return hooks;
    let told: string | undefined;
    const { start, stop } = repeating(INTERVAL, async () => {
        const text = await connection.ask((config) => deleteStuckPod(config, namespace, name));
        if (text === undefined || text === told) return;
        told = text;
        await pulumi.log.warn(text).catch(() => undefined);
    });
    return {
        ...hooks,
        // Bound for the same reason as in `hookOfUpdate`.
        beforeUpdate: [...(hooks?.beforeUpdate ?? []), AsyncResource.bind(start)],
        afterUpdate: [...(hooks?.afterUpdate ?? []), stop],
    };
}

/**
 * Deletes the pod of a StatefulSet if it is outdated and not ready. Resolves to the message about that; `undefined` for any other pod.
 *
 * @internal
 */
export async function deleteStuckPod(
    config: LoggedIn,
    namespace: string,
    name: string,
): Promise<string | undefined> {
    const { AppsV1Api, CoreV1Api, V1DeleteOptions } = await import("@kubernetes/client-node");
    const [pods, pod] = [config.makeApiClient(CoreV1Api), { namespace, name: podOf(name) }];
    // The pod is read first, so that it cannot be newer than the StatefulSet.
    const { metadata, status } = await pods.readNamespacedPod(pod);
    const isReady = status?.conditions?.some(
        ({ type, status }) => type === "Ready" && status === "True",
    );
    if (isReady || metadata?.deletionTimestamp) return undefined;
    const set = await config
        .makeApiClient(AppsV1Api)
        .readNamespacedStatefulSet({ namespace, name });
    const strategy = set.spec?.updateStrategy;
    // A transform may have told Kubernetes to leave the pod alone.
    const isWanted = strategy?.type === "RollingUpdate" && !strategy.rollingUpdate?.partition;
    const isOutdated =
        set.status?.observedGeneration === set.metadata?.generation &&
        set.status?.updateRevision !== metadata?.labels?.["controller-revision-hash"];
    if (!isWanted || !isOutdated) return undefined;
    const fact = `Kubernetes has not replaced the outdated pod of ${name}, which is not ready`;
    const body = Object.assign(new V1DeleteOptions(), { preconditions: { uid: metadata?.uid } });
    return pods.deleteNamespacedPod({ ...pod, body }).then(
        () => `${fact}. So this update has deleted it.`,
        (error: unknown) => {
            if ((error as { code?: number }).code !== 403) throw error;
            return `${fact}, and this login may not delete it. The update waits for: kubectl --namespace ${namespace} delete pod ${pod.name}`;
        },
    );
}
