// Jobs of a database cluster. Each runs one command to its end. A job runs again if it failed or if its plan has changed, or on a schedule.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import type { Update } from "../pod/plans";
import type { ContainerPlan } from "../engines/engine";
import { AFTER_JOB_ANNOTATION, type Running } from "../running/running";
import { type StoredResource, uidsIn } from "../running/state";
import { valueIfKnown } from "../running/update";
import type { Account } from "./account";
import type { Cluster } from "./cluster";
import {
    containersOf,
    LOGS_ON_ERROR,
    LOST_NODE,
    placement,
    planAnnotation,
    podMetadata,
    podSecurity,
    reachingRemotes,
    REPLACED_WHEN_FAILED,
    variables,
    volumes,
    withPulls,
} from "./pod";
import { scheduledPod } from "./scheduled-pod";

type Container = k8s.types.input.core.v1.Container;

/** Time for scheduling and for starting the container, beyond the program's own limit. */
const MARGIN_SECONDS = 120;

/** The pod of a job. */
export interface JobPod {
    /** Value of the label `app.kubernetes.io/component`. */
    readonly component: string;
    /** Annotations of the pod. Another value runs the job again. */
    readonly annotations?: Readonly<Record<string, pulumi.Input<string>>>;
    /** The first one does the work. It also gets {@link env} and {@link mounts}. */
    readonly containers: readonly ContainerPlan[];
    /** Environment in addition to the plan's, also with values that are known only during the update. Another value runs the job again. */
    readonly env?: Readonly<Record<string, pulumi.Input<string>>>;
    /** Default: the pod has no access to the API server. */
    readonly account?: Account;
    readonly mounts?: readonly k8s.types.input.core.v1.VolumeMount[];
    readonly volumes?: readonly k8s.types.input.core.v1.Volume[];
}

export interface Job extends JobPod {
    /** Name of the Pulumi resource. The name of the Job is generated, so that a new Job can succeed before the previous one is deleted. */
    readonly name: string;
    /** Time limit of the program. */
    readonly seconds: number;
    /** How often Kubernetes tries again if the pod fails: 0 if another try would have the same result. */
    readonly retries: number;
    /** Whether the job does not run again for another image of its container with the vendor's tools. Default: false. */
    readonly ignoresImage?: boolean;
    /** Whether the job needs access to the other Kubernetes clusters, where there are any. Default: false. */
    readonly reachesRemotes?: boolean;
    readonly hooks?: pulumi.ResourceHookBinding | undefined;
}

/** A suspended CronJob, from which a command creates a Job when it needs one. That Job is not tried again. */
export function jobTemplate(
    cluster: Cluster,
    name: string,
    pod: JobPod,
    limits: Pick<
        k8s.types.input.batch.v1.JobSpec,
        "activeDeadlineSeconds" | "ttlSecondsAfterFinished"
    >,
): k8s.batch.v1.CronJob {
    const metadata = cluster.metadata(name, pod.component);
    const job = {
        metadata: { labels: metadata.labels },
        spec: { backoffLimit: 0, ...limits, template: jobPod(cluster, pod) },
    };
    const spec = { suspend: true, schedule: "@yearly", jobTemplate: job };
    return new k8s.batch.v1.CronJob(cluster.named(name), { metadata, spec }, cluster.options);
}

function jobPod(cluster: Cluster, job: JobPod): k8s.types.input.core.v1.PodTemplateSpec {
    const { engine, spec, labels } = cluster;
    const { containers, account } = job;
    const completed = (each: Container): Container =>
        each.name === containers[0]!.name
            ? {
                  ...each,
                  ...LOGS_ON_ERROR,
                  env: [...(each.env as []), ...variables(job.env)],
                  volumeMounts: [...(each.volumeMounts as []), ...(job.mounts ?? [])],
              }
            : each;
    return {
        metadata: podMetadata(spec, labels(job.component), {
            ...job.annotations,
            ...planAnnotation(containers),
        }),
        spec: {
            restartPolicy: "Never",
            ...(account && { serviceAccountName: account.name }),
            automountServiceAccountToken: false,
            enableServiceLinks: false,
            terminationGracePeriodSeconds: 5,
            ...placement(spec, { tolerations: LOST_NODE }),
            securityContext: podSecurity(engine.user, spec.privileged),
            ...containersOf(cluster, containers, completed),
            volumes: [...volumes(cluster, containers), ...(job.volumes ?? [])],
        },
    };
}

/** Registers a job. A change of its plan or of its program replaces it, and so runs it again. */
export function registerJob(cluster: Cluster, job: Job): k8s.batch.v1.Job {
    const after = cluster.killedJobs?.[job.component];
    const annotations = { ...job.annotations, ...(after && { [AFTER_JOB_ANNOTATION]: after }) };
    const { spec, deadline } = jobOf(cluster, { ...job, ...(after && { annotations }) });
    return new k8s.batch.v1.Job(
        cluster.named(job.name),
        {
            metadata: {
                namespace: cluster.spec.namespace,
                labels: cluster.labels(job.component),
                // Without this, the next update would only wait for a failed job, and not run it again.
                annotations: REPLACED_WHEN_FAILED,
            },
            spec,
        },
        {
            ...cluster.after(job.account?.dependencies ?? []).options,
            ...(job.ignoresImage && {
                ignoreChanges: ["spec.template.spec.initContainers[0].image"],
            }),
            customTimeouts: { create: `${deadline + MARGIN_SECONDS}s` },
            ...(job.hooks && { hooks: job.hooks }),
        },
    );
}

/**
 * Purpose -> the UID of the last job that a killed update has left. That job may have done its work. If the change is taken back, the job
 * in the state has the wanted plan again, and only this value runs it once more. Later jobs keep the value.
 */
export function killedJobsOf(
    running: Running | undefined,
    state: readonly StoredResource[],
): Record<string, string | undefined> {
    const uids = uidsIn(state);
    return Object.fromEntries(
        (running?.createdJobs ?? []).map(({ component, uid, after }) => [
            component,
            uids.has(uid) ? after : uid,
        ]),
    );
}

/** The variable by which a job notices that a newer update has replaced it. */
export const ofUpdate = <Value extends pulumi.Input<string>>(
    field: Update["field"],
    value: Value,
) => ({
    QUORUM_UPDATE: (typeof value === "string"
        ? `${field}=${value}`
        : pulumi.interpolate`${field}=${value}`) as Value extends string
        ? string
        : pulumi.Output<string>,
});

/** The values whose change runs a job again: the variables of its first container, and Quorum's annotations of its pod. */
export function triggersOf({
    template,
}: k8s.types.output.batch.v1.JobSpec): Record<string, string> {
    const { env = [] } = template.spec.containers[0] as {
        env?: { name: string; value?: string }[];
    };
    const { annotations = {} } = template.metadata as { annotations?: Record<string, string> };
    return Object.fromEntries([
        // Kubernetes leaves an empty value out.
        ...env.map(({ name, value = "" }) => [name, value] as const),
        ...Object.entries(annotations).filter(([name]) => name.startsWith("quorum.dev/")),
    ]);
}

/** Whether a job has succeeded with these triggers, or will run in the update that a preview shows. A skipped job has its old outputs. */
export async function hasRun(
    job: k8s.batch.v1.Job,
    wanted: Readonly<Record<string, string>>,
): Promise<boolean> {
    if ((await valueIfKnown(job.id)) === undefined) return pulumi.runtime.isDryRun();
    const [spec, status] = [await valueIfKnown(job.spec), await valueIfKnown(job.status)];
    if (spec === undefined) return pulumi.runtime.isDryRun();
    const found = triggersOf(spec);
    const hasPlan = Object.entries(wanted).every(([name, value]) => (found[name] ?? "") === value);
    return hasPlan && (status === undefined || status.succeeded > 0);
}

/** Registers a job that runs on a schedule, for work that cannot wait for the next update. */
export function registerCronJob(
    cluster: Cluster,
    job: Job,
    schedule: string,
): k8s.batch.v1.CronJob {
    const { spec } = jobOf(cluster, job);
    return new k8s.batch.v1.CronJob(
        cluster.named(job.name),
        {
            metadata: cluster.metadata(job.name, job.component),
            spec: {
                schedule,
                concurrencyPolicy: "Forbid",
                successfulJobsHistoryLimit: 1,
                failedJobsHistoryLimit: 1,
                jobTemplate: { spec: { ...spec, template: scheduledPod(cluster, spec.template) } },
            },
        },
        cluster.after(job.account?.dependencies ?? []).options,
    );
}

/** The specification of a Job, and the time limit of the whole Job in seconds. */
function jobOf(cluster: Cluster, job: Job) {
    const { facts, spec } = cluster;
    const reaches = job.reachesRemotes && facts.remoteZones.length > 0;
    const containers = job.containers.map((plan) =>
        reaches && plan.api ? reachingRemotes(spec, plan) : plan,
    );
    const deadline = withPulls(spec, job.seconds) + MARGIN_SECONDS;
    return {
        deadline,
        spec: {
            backoffLimit: job.retries,
            activeDeadlineSeconds: deadline,
            template: jobPod(cluster, { ...job, containers }),
        },
    };
}
