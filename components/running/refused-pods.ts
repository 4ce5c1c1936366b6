// Warnings about pods that cannot start: Kubernetes refuses them because of a quota, a LimitRange or a policy, or cannot pull their
// image. Pulumi waits for them without a message, and only events contain the reason. The warnings appear while the update runs.

import * as pulumi from "@pulumi/pulumi";
import type { Connection } from "./connection";
import { knowsHooks, repeating } from "./update";

/** Time between two reads of the events, in milliseconds. */
const INTERVAL = 10_000;

/** The fields of an event that are used here. */
interface RefusalEvent {
    readonly metadata: { readonly uid?: string };
    readonly involvedObject: { readonly kind?: string; readonly name?: string };
    readonly reason?: string;
    readonly message?: string;
    readonly count?: number;
}

export interface RefusedPodsArgs {
    readonly connection: Connection;
    readonly namespace: string;
    /** Prefixes of the names of the cluster's objects. */
    readonly prefixes: readonly string[];
}

/** Warns once for each object, until the returned function is called or the update ends. There are no warnings if the login may not read events. */
export function tellRefusedPods({ connection, namespace, prefixes }: RefusedPodsArgs): () => void {
    if (pulumi.runtime.isDryRun() || !knowsHooks()) {
        return () => undefined;
    }
    const told = new Set<string>();
    let before: readonly RefusalEvent[] | undefined;
    const look = async () => {
        const events = await refusals(connection, namespace);
        for (const { object, refusal } of newRefusals(events ?? [], before ?? events ?? [])) {
            if (!told.has(object) && prefixes.some((prefix) => object.includes(` ${prefix}-`))) {
                told.add(object);
                const text = `Kubernetes ${refusal}. The update waits until this is corrected.`;
                await pulumi.log.warn(text).catch(() => undefined);
            }
        }
        before ??= events;
    };
    const { start, stop } = repeating(INTERVAL, look);
    void look().then(start);
    return stop;
}

const refusals = (connection: Connection, namespace: string): Promise<RefusalEvent[] | undefined> =>
    connection.ask(async (config) => {
        const { CoreV1Api } = await import("@kubernetes/client-node");
        const fieldSelector = "type=Warning";
        const api = config.makeApiClient(CoreV1Api);
        return (await api.listNamespacedEvent({ namespace, fieldSelector })).items;
    });

/**
 * The refusals since the previous read, among all warnings. Kubernetes counts an event that occurs again, so no clocks are compared.
 *
 * @internal
 */
export const newRefusals = (
    events: readonly RefusalEvent[],
    before: readonly RefusalEvent[],
): { readonly object: string; readonly refusal: string }[] =>
    events
        .filter(({ metadata, count }) => {
            const old = before.find((each) => each.metadata.uid === metadata.uid);
            return old === undefined || (count ?? 1) > (old.count ?? 1);
        })
        .flatMap((event) => {
            const { kind = "", name = "" } = event.involvedObject;
            const object = `${kind} ${name}`;
            const refusal = refusalIn(event, object);
            return refusal === undefined ? [] : [{ object, refusal }];
        });

/** What Kubernetes refuses, as a clause; `undefined` if the event is another warning. */
function refusalIn({ reason, message = "" }: RefusalEvent, object: string): string | undefined {
    if (reason === "FailedCreate") {
        const cause = message.replace(/^.* is forbidden: |^.*?(failed error|Error creating): /, "");
        return `creates no pod for ${object}: ${cause}`;
    }
    const image = /^Failed to pull image "([^"]+)": (.*)/s.exec(message);
    return image
        ? `cannot pull image ${image[1]!} for ${object}: ${image[2]!.split(": ").at(-1)!}`
        : undefined;
}
