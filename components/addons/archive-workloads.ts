// The objects around the pods of archive-pod.ts, which the add-on backup and the origin both have.

import * as k8s from "@pulumi/kubernetes";
import { objectNames } from "../plan/names";
import type { AccessRule } from "../engines/engine";
import type { Connection } from "../running/connection";
import { progressHooks } from "../running/progress";
import type { Cluster, Metadata } from "../objects/cluster";
import { REPLACED_WHEN_FAILED, rolloutSeconds, waiting } from "../objects/pod";
import { type ArchivePod, archivePod, type ArchivePods, LONGEST_SECONDS } from "./archive-pod";

/** The disk of a base, a verification or the load of a dump. Kubernetes creates it with the pod, and deletes it with the pod. */
export function scratchOf({ engine, spec, facts }: Cluster): NonNullable<ArchivePod["work"]> {
    if (engine.backup.dumps?.isDirect) return { emptyDir: {} };
    const { storage } = spec;
    const members =
        storage.provisioner === undefined ? storage.className : objectNames(spec).storageClass;
    // The members' disks grow between two updates, and a pod's template does not.
    const { size = facts.diskSizes.ceiling, className = members } = spec.backup?.scratch ?? {};
    if (storage.driver === "local" && className === undefined)
        return { emptyDir: { sizeLimit: size } };
    const claim = {
        accessModes: ["ReadWriteOnce"],
        storageClassName: className,
        resources: { requests: { storage: size } },
    };
    return { ephemeral: { volumeClaimTemplate: { spec: claim } } };
}

/** Registers a job that `pulumi up` waits for. Its log is shown meanwhile. */
export function registerArchiveJob(
    pods: ArchivePods,
    name: string,
    pod: ArchivePod,
    connection: Connection | undefined,
): k8s.batch.v1.Job {
    const { cluster, component } = pods;
    const { namespace } = cluster.spec;
    const labels = cluster.labels(component);
    const hooks =
        connection &&
        progressHooks({
            connection,
            namespace,
            labels: { ...labels, "quorum.dev/task": pod.role },
            placeOf: () => cluster.parent,
            keepsLastLine: true,
        });
    return new k8s.batch.v1.Job(
        cluster.named(name),
        {
            metadata: { namespace, labels, annotations: REPLACED_WHEN_FAILED },
            spec: {
                backoffLimit: 0,
                activeDeadlineSeconds: LONGEST_SECONDS,
                template: archivePod(pods, pod),
            },
        },
        {
            ...cluster.options,
            // The job of a killed update may still run, and two of them must not write to one disk.
            deleteBeforeReplace: true,
            customTimeouts: { create: `${LONGEST_SECONDS}s` },
            ...(hooks && { hooks }),
        },
    );
}

export function registerDeployment(
    pods: ArchivePods,
    name: string,
    replicas: number,
    pod: ArchivePod,
) {
    const { cluster, component } = pods;
    const matchLabels = {
        "app.kubernetes.io/instance": cluster.spec.name,
        "quorum.dev/task": pod.role,
    };
    return new k8s.apps.v1.Deployment(
        cluster.named(name),
        {
            metadata: {
                ...cluster.metadata(name, component),
                ...(replicas === 0 && { annotations: { "pulumi.com/skipAwait": "true" } }),
            },
            spec: {
                replicas,
                revisionHistoryLimit: 1,
                progressDeadlineSeconds: rolloutSeconds(cluster.spec),
                strategy: {
                    type: "RollingUpdate",
                    rollingUpdate: { maxSurge: 0, maxUnavailable: 1 },
                },
                selector: { matchLabels },
                template: archivePod(pods, { ...pod, spec: { restartPolicy: "Always" } }),
            },
        },
        { ...cluster.options, ...waiting(rolloutSeconds(cluster.spec)) },
    );
}

/** Registers the ConfigMap into which pods write their status. */
export function registerStatus(cluster: Cluster, metadata: Metadata) {
    const options = { ...cluster.options, ignoreChanges: ["data"] };
    const access: AccessRule = {
        apiGroup: "",
        resource: "configmaps",
        names: [metadata.name],
        verbs: ["get", "patch"],
    };
    return {
        resource: new k8s.core.v1.ConfigMap(cluster.named(metadata.name), { metadata }, options),
        access,
    };
}
