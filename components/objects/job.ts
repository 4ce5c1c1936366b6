// Jobs of a database cluster. Each runs one script to its end. A job runs again if it failed or if its plan has changed, or on a schedule.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { createHash } from "crypto";
import type { ContainerPlan } from "../engines/engine";
import { valueIfKnown } from "../running/update";
import type { Account } from "./account";
import type { Cluster } from "./cluster";
import {
    container,
    LAST_WORDS,
    layTools,
    LOST_NODE,
    placement,
    podMetadata,
    podSecurity,
    reachingRemotes,
    REPLACED_WHEN_FAILED,
    variables,
    volumes,
    withPulls,
} from "./pod";

/** Time for scheduling and for starting the container, beyond the script's own limit. */
const MARGIN_SECONDS = 120;

/** The pod of a job. */
export interface JobPod {
    /** Value of the label `app.kubernetes.io/component`. */
    readonly component: string;
    /** Annotations of the pod. Another value runs the job again. */
    readonly annotations?: Record<string, string>;
    readonly plan: ContainerPlan;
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
    /** Time limit of the script. */
    readonly seconds: number;
    /** How often Kubernetes tries again if the pod fails: 0 if another try would have the same result. */
    readonly retries: number;
    /** Whether a new image, of the members or of the tools, runs the job again. Default: false. */
    readonly followsImage?: boolean;
    /** Whether the job needs access to the other Kubernetes clusters, where there are any. Default: false. */
    readonly reachesRemotes?: boolean;
    readonly hooks?: pulumi.ResourceHookBinding | undefined;
}

/**
 * Hash of a job's plan, for the annotations of the cluster record. A job of an older update finds another hash there, and stops writing
 * (shared/record.sh, `is_superseded`).
 */
export const planHash = (plan: unknown): string =>
    createHash("sha256").update(JSON.stringify(plan)).digest("hex").slice(0, 16);

export function jobPod(cluster: Cluster, job: JobPod): k8s.types.input.core.v1.PodTemplateSpec {
    const { engine, spec, labels } = cluster;
    const { plan, account } = job;
    const tools = layTools(cluster, [plan]);
    const main = container(cluster, plan);
    return {
        metadata: podMetadata(spec, labels(job.component), job.annotations),
        spec: {
            restartPolicy: "Never",
            ...(account && { serviceAccountName: account.name }),
            automountServiceAccountToken: false,
            enableServiceLinks: false,
            terminationGracePeriodSeconds: 5,
            ...placement(spec, { tolerations: LOST_NODE }),
            securityContext: podSecurity(engine.user, spec.privileged),
            ...(tools.length > 0 && {
                initContainers: tools.map((step) => ({ ...step, ...LAST_WORDS })),
            }),
            containers: [
                {
                    ...main,
                    ...LAST_WORDS,
                    env: [...(main.env as k8s.types.input.core.v1.EnvVar[]), ...variables(job.env)],
                    volumeMounts: [
                        ...(main.volumeMounts as k8s.types.input.core.v1.VolumeMount[]),
                        ...(job.mounts ?? []),
                    ],
                },
            ],
            volumes: [...volumes(cluster, [plan]), ...(job.volumes ?? [])],
        },
    };
}

/** Registers a job. A change of its environment replaces it, and so runs it again. */
export function registerJob(cluster: Cluster, job: Job): k8s.batch.v1.Job {
    const { spec, tools, deadline } = jobOf(cluster, job);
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
            ...(!job.followsImage && {
                ignoreChanges: [
                    "spec.template.spec.containers[0].image",
                    ...tools.map((_, at) => `spec.template.spec.initContainers[${at}].image`),
                ],
            }),
            customTimeouts: { create: `${deadline + MARGIN_SECONDS}s` },
            ...(job.hooks && { hooks: job.hooks }),
        },
    );
}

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
    return new k8s.batch.v1.CronJob(
        cluster.named(job.name),
        {
            metadata: cluster.metadata(job.name, job.component),
            spec: {
                schedule,
                concurrencyPolicy: "Forbid",
                successfulJobsHistoryLimit: 1,
                failedJobsHistoryLimit: 1,
                jobTemplate: { spec: jobOf(cluster, job).spec },
            },
        },
        cluster.after(job.account?.dependencies ?? []).options,
    );
}

/** The specification of a Job, with the init containers that copy its tools, and the time limit of the whole Job in seconds. */
function jobOf(cluster: Cluster, job: Job) {
    const { facts, spec } = cluster;
    const plan =
        job.reachesRemotes && facts.remoteZones.length > 0
            ? reachingRemotes(spec, job.plan)
            : job.plan;
    const deadline = withPulls(spec, job.seconds) + MARGIN_SECONDS;
    return {
        tools: layTools(cluster, [plan]),
        deadline,
        spec: {
            backoffLimit: job.retries,
            activeDeadlineSeconds: deadline,
            template: jobPod(cluster, { ...job, plan }),
        },
    };
}
