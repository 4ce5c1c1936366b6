// Runs a finished job once more, beside Pulumi. This is the only object that the program creates by itself.

import type { KubeConfig, V1Job } from "@kubernetes/client-node";
import { setTimeout } from "timers/promises";
import type { Connection } from "./connection";

/** Time between two reads of the job's status, in milliseconds. */
const INTERVAL = 1000;
/** How long Kubernetes keeps the copy after its end, in seconds. */
const KEPT_SECONDS = 600;
/** Matches the labels that Kubernetes adds to a job and its pods. */
const GENERATED = /(^|\/)(controller-uid|job-name)$/;

interface Named {
    readonly namespace: string;
    readonly name: string;
}

/** Runs a copy of a job to its end. Resolves to the reason why it has not succeeded; `undefined` if it has. */
export async function rerunJob(connection: Connection, job: Named): Promise<string | undefined> {
    const copy = await connection.ask((config) => createCopy(config, job));
    if (!copy)
        return `Job ${job.name} could not be copied: pulumi up --refresh recreates a deleted one`;
    const named = { namespace: job.namespace, name: copy.metadata!.name! };
    const log = `kubectl --namespace ${named.namespace} logs job/${named.name}`;
    for (;;) {
        const found = await connection.ask(async (config) =>
            (await jobsOf(config)).readNamespacedJob(named),
        );
        const has = (end: string) =>
            found?.status?.conditions?.some(
                ({ type, status }) => type === end && status === "True",
            );
        if (has("Complete")) return undefined;
        // The job has a deadline, so this loop ends.
        if (!found || has("Failed")) return `Job ${named.name} has not succeeded: ${log}`;
        await setTimeout(INTERVAL);
    }
}

const jobsOf = async (config: KubeConfig) =>
    config.makeApiClient((await import("@kubernetes/client-node")).BatchV1Api);

async function createCopy(config: KubeConfig, { namespace, name }: Named): Promise<V1Job> {
    const jobs = await jobsOf(config);
    const { spec } = await jobs.readNamespacedJob({ namespace, name });
    const { backoffLimit, activeDeadlineSeconds, template } = spec!;
    const labels = Object.fromEntries(
        Object.entries(template.metadata!.labels!).filter(([key]) => !GENERATED.test(key)),
    );
    template.metadata!.labels = labels;
    const { V1Job } = await import("@kubernetes/client-node");
    const body = Object.assign(new V1Job(), {
        metadata: { generateName: `${name}-`, labels },
        spec: {
            backoffLimit,
            activeDeadlineSeconds,
            template,
            ttlSecondsAfterFinished: KEPT_SECONDS,
        },
    });
    return jobs.createNamespacedJob({ namespace, body });
}
