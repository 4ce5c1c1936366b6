// Warnings about pods that cannot start: Kubernetes refuses them because of a quota, a LimitRange or a policy, or cannot pull their
// image. Pulumi waits for them without a message, and only events contain the reason. The warnings appear while the update runs.
// So does a line for each image that is being pulled.

import * as pulumi from "@pulumi/pulumi";
import type { Connection } from "./connection";
import { knowsHooks, repeating } from "./update";

/** Time between two reads of the events, in milliseconds. */
const INTERVAL = 10_000;

/** The fields of an event that are used here. */
interface PodEvent {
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
    let before: readonly PodEvent[] | undefined;
    const look = async () => {
        const events = await eventsIn(connection, namespace);
        const isOwn = (name: string) => prefixes.some((prefix) => name.startsWith(`${prefix}-`));
        const own = events?.filter(({ involvedObject }) => isOwn(involvedObject.name ?? "")) ?? [];
        for (const image of newPulls(own, before ?? own)) {
            if (told.has(image)) continue;
            told.add(image);
            await pulumi.log
                .info(`Kubernetes pulls image ${image}, which can take minutes.`)
                .catch(() => undefined);
        }
        for (const { object, refusal } of newRefusals(own, before ?? own)) {
            if (!told.has(object)) {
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

const eventsIn = (connection: Connection, namespace: string): Promise<PodEvent[] | undefined> =>
    connection.ask(async (config) => {
        const { CoreV1Api } = await import("@kubernetes/client-node");
        const api = config.makeApiClient(CoreV1Api);
        const lists = await Promise.all(
            ["type=Warning", "reason=Pulling"].map((fieldSelector) =>
                api.listNamespacedEvent({ namespace, fieldSelector }),
            ),
        );
        return lists.flatMap(({ items }) => items);
    });

/** Kubernetes counts an event that occurs again, so no clocks are compared. */
const since = (events: readonly PodEvent[], before: readonly PodEvent[]) =>
    events.filter(({ metadata, count }) => {
        const old = before.find((each) => each.metadata.uid === metadata.uid);
        return old === undefined || (count ?? 1) > (old.count ?? 1);
    });

/** @internal The images whose download has begun since an earlier read. */
export const newPulls = (events: readonly PodEvent[], before: readonly PodEvent[]): string[] =>
    since(events, before).flatMap(
        ({ message = "" }) => /^Pulling image "(.+)"/.exec(message)?.[1] ?? [],
    );

/** @internal The refusals since an earlier read. */
export const newRefusals = (
    events: readonly PodEvent[],
    before: readonly PodEvent[],
): { readonly object: string; readonly refusal: string }[] =>
    since(events, before).flatMap((event) => {
        const { kind = "", name = "" } = event.involvedObject;
        const object = `${kind} ${name}`;
        const refusal = refusalIn(event, object);
        return refusal === undefined ? [] : [{ object, refusal }];
    });

/** What Kubernetes refuses, as a clause; `undefined` if the event is another warning. */
function refusalIn({ reason, message = "" }: PodEvent, object: string): string | undefined {
    if (reason === "FailedCreate") {
        const cause = message.replace(/^.* is forbidden: |^.*?(failed error|Error creating): /, "");
        return `creates no pod for ${object}: ${cause}`;
    }
    const image = /^Failed to pull image "([^"]+)": (.*)/s.exec(message);
    return image
        ? `cannot pull image ${image[1]!} for ${object}: ${image[2]!.split(": ").at(-1)!}`
        : undefined;
}
