// Progress of the membership job: what it prints also appears in the log of the update, each line beside the member that it
// names. Pulumi shows the newest line of a member and drops the others.

import * as pulumi from "@pulumi/pulumi";
import { AsyncResource } from "async_hooks";
import type { Connection } from "./connection";
import { knowsHooks, repeating } from "./update";

/** Time between two reads of the job's log, in milliseconds. A job that ends before the first read needs no progress lines. */
const INTERVAL = 2000;

export interface ProgressArgs {
    readonly connection: Connection;
    readonly namespace: string;
    readonly labels: Readonly<Record<string, string>>;
    /** The resource beside which a line is shown. */
    readonly placeOf: (line: string) => pulumi.Resource;
    /** Whether the job's last line is its result, which stays in the update's output. Default: false. */
    readonly keepsLastLine?: boolean;
}

/**
 * Hooks that log what the job prints; `undefined` in a preview. No update waits for them or fails because of them. If the login
 * may not read the job's log, these lines are missing.
 */
export function progressHooks(args: ProgressArgs): pulumi.ResourceHookBinding | undefined {
    if (pulumi.runtime.isDryRun() || !knowsHooks()) {
        return undefined;
    }

    let told = 0;
    let lastObstacle: string | undefined;
    const tell = async () => {
        const { lines = [], obstacle } = (await lookAtJob(args)) ?? {};
        const isNews = obstacle !== undefined && obstacle !== lastObstacle;
        for (const line of [...(isNews ? [obstacle] : []), ...lines.slice(told)]) {
            await pulumi.log.info(line, args.placeOf(line), undefined, true).catch(() => undefined);
        }
        told = Math.max(told, lines.length);
        lastObstacle = obstacle;
    };
    const { start, stop } = repeating(INTERVAL, tell);
    // Bound for the same reason as in `hookOfUpdate`. The SDK chooses the names of these hooks.
    return {
        beforeCreate: [AsyncResource.bind(start)],
        afterCreate: [
            AsyncResource.bind(async () => {
                stop();
                const last =
                    args.keepsLastLine && (await lookAtJob(args, "Succeeded"))?.lines.at(-1);
                if (last) await pulumi.log.info(last, args.placeOf(last)).catch(() => undefined);
            }),
        ],
    };
}

interface ContainerStatus {
    readonly image: string;
    readonly state?: { readonly waiting?: { readonly reason?: string } };
}

interface PodStatus {
    readonly conditions?: readonly { readonly reason?: string; readonly message?: string }[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
    readonly containerStatuses?: readonly ContainerStatus[];
}

/** Why a pod does not start, if Kubernetes names a reason: no node takes it, or an image cannot be pulled. */
export function obstacleOf({ status }: { readonly status?: PodStatus }): string | undefined {
    const refused = status?.conditions?.find(({ reason }) => reason === "Unschedulable");
    if (refused) return `no node takes the job's pod: ${refused.message ?? ""}`;
    const containers = [
        ...(status?.initContainerStatuses ?? []),
        ...(status?.containerStatuses ?? []),
    ];
    const unpulled = containers.find(({ state }) => /ImagePull/.test(state?.waiting?.reason ?? ""));
    return (
        unpulled &&
        `the job's pod cannot pull image ${unpulled.image}: correct its name, or set quorum:pod.imagePullSecrets`
    );
}

/** Reads the lines that the newest job in this phase has printed so far, and why a job's pod does not start. */
async function lookAtJob(
    { connection, namespace, labels }: ProgressArgs,
    phase = "Running",
): Promise<{ lines: string[]; obstacle: string | undefined } | undefined> {
    const labelSelector = Object.entries(labels)
        .map((label) => label.join("="))
        .join(",");
    return connection.ask(async (config) => {
        const { CoreV1Api } = await import("@kubernetes/client-node");
        const api = config.makeApiClient(CoreV1Api);
        const { items } = await api.listNamespacedPod({ namespace, labelSelector });
        const startOf = ({ metadata }: (typeof items)[number]) =>
            Number(metadata?.creationTimestamp);
        const newest = items
            .filter(({ status }) => status?.phase === phase)
            .sort((one, other) => startOf(other) - startOf(one))[0];
        const log =
            newest && (await api.readNamespacedPodLog({ namespace, name: newest.metadata!.name! }));
        return { lines: progressIn(log ?? ""), obstacle: items.map(obstacleOf).find(Boolean) };
    });
}

/** The lines for users, without the time at their beginning. Lines without a time come from programs that the job runs. */
export const progressIn = (log: string): string[] =>
    log
        .split("\n")
        .map((line) => /^\d\d:\d\d:\d\d (?:== )?(.+)$/.exec(line)?.[1])
        .filter((line) => line !== undefined);

/** The member that a line is about, which is the first one that it names. */
export function memberIn<M extends { readonly name: string }>(
    line: string,
    members: readonly M[],
): M | undefined {
    const words = line.match(/[a-z0-9-]+/g) ?? [];
    return words
        .map((word) => members.find(({ name }) => name === word))
        .find((member) => member !== undefined);
}
