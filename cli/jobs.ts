// Runs a CronJob's job out of turn, as `kubectl create job --from` does.

import { PLAN_ANNOTATION } from "../components/pod/plans";
import { waitFor } from "../components/pod/wait";
import type { Cluster } from "./clusters";
import { Failure } from "./failure";
import type { Kubernetes, Resource } from "./kubernetes";
import { clause, kubectl } from "./status/remedies";
import { conditionOf } from "./status/snapshot";

export type Job = Resource<"jobs">;

/** Resolves to `undefined` if there is no such CronJob. `env` is added to the variables of the job's containers. */
export async function startJob(
    kubernetes: Kubernetes,
    { namespace }: Cluster,
    name: string,
    plan?: object,
): Promise<Job | undefined> {
    const cronJob = await kubernetes.find("cronjobs", { namespace, name });
    if (!cronJob) return undefined;
    const { metadata, spec } = cronJob.spec.jobTemplate;
    if (plan)
        Object.assign(spec!.template.metadata!.annotations!, {
            [PLAN_ANNOTATION]: JSON.stringify(plan),
        });
    // The owner is no controller: a CronJob would delete its finished job before its result was read.
    const owner = { apiVersion: "batch/v1", kind: "CronJob", name, uid: cronJob.metadata.uid };
    const own = { labels: metadata?.labels, generateName: `${name}-`, ownerReferences: [owner] };
    return kubernetes.create("jobs", { namespace }, { metadata: own, spec });
}

export const podsOf = (kubernetes: Kubernetes, { metadata: { namespace, name } }: Job) =>
    kubernetes.list("pods", { namespace }, { labelSelector: `job-name=${name}` });

/** How long a job's pod may take to start, in seconds. Its node may have to pull the database's image. */
const START_SECONDS = 300;

/** Resolves to the job's pod, when that has started. */
export async function awaitPod(
    kubernetes: Kubernetes,
    cluster: Cluster,
    job: Job,
    signal?: AbortSignal,
): Promise<Resource<"pods">> {
    let reason = "Kubernetes has not created it";
    const started = await waitFor({ seconds: START_SECONDS, every: 0.25 }, async () => {
        signal?.throwIfAborted();
        const [pod] = await podsOf(kubernetes, job);
        if (!pod) return undefined;
        const waiting = pod.status?.containerStatuses?.[0]?.state?.waiting;
        reason = conditionOf(pod, "PodScheduled")?.message ?? waiting?.message ?? "it is pending";
        return pod.status?.phase !== "Pending" && pod;
    });
    if (started) return started;
    throw new Failure(
        `The pod of job ${job.metadata.name} has not started: ${clause(reason)}. More is in: ${kubectl(cluster, "get events")}`,
    );
}
