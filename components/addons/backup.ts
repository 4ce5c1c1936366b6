// The add-on backup: a receiver that archives the log, and jobs that take bases, verify the archive and raise alarms. An engine with dumps
// has a watcher in place of the receiver. Members keep their pods. pod/backup has the program that all of them run.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { periodsOf, storeOf } from "../plan/backup";
import { objectNames } from "../plan/names";
import { backupNames, type Reference, urlOf } from "../pod/backup/task";
import type { AccessRule } from "../engines/engine";
import { registerAccount } from "../objects/account";
import type { Cluster } from "../objects/cluster";
import { scheduledPod } from "../objects/scheduled-pod";
import {
    registerArchiveJob,
    registerDeployment,
    registerStatus,
    scratchOf,
} from "./archive-workloads";
import {
    type ArchivePod,
    archivePod,
    clientAccess,
    type ArchivePods,
    LONGEST_SECONDS,
    reading,
    registerSecretAccess,
} from "./archive-pod";
import type { AddOnArgs } from "./instances";

const COMPONENT = "backup";

/** When the alarms are checked. A failed check is a failed Job, which every monitoring of Kubernetes sees. */
const CHECK_SCHEDULE = "*/10 * * * *";
/** How long a failed job stays, in seconds. Its scratch disk stays as long. */
const FAILED_SECONDS = 24 * 3600;
/** How late a job may start, in seconds. Without a limit, a CronJob that has missed 100 runs starts no more. */
const LATE_SECONDS = 3600;

/** The outputs of the add-on backup. */
export interface BackupOutput {
    /** The value of `origin.archive` for a cluster that starts from this one's archive: `CLUSTER/UID`. */
    archive: pulumi.Output<string>;
    /** Where the archive is: `s3://BUCKET/PREFIX/CLUSTER/UID`. */
    url: pulumi.Output<string>;
}

/** @internal The add-on backup in Pulumi's tree. */
export class Backup extends pulumi.ComponentResource {
    /** The outputs are known once the archive can be restored. */
    public readonly output: BackupOutput;

    public constructor(cluster: Cluster, running: AddOnArgs) {
        const name = `${cluster.spec.name}-${COMPONENT}`;
        super("quorum:index:Backup", cluster.named(name), {}, { parent: cluster.parent });
        this.output = registerBackup(cluster.below(this), running);
        this.registerOutputs();
    }
}

function registerBackup(
    cluster: Cluster,
    { database, record, connection }: AddOnArgs,
): BackupOutput {
    const { spec } = cluster;
    const settings = spec.backup!;
    const names = backupNames(spec.name);
    const { pods, verifier } = registerPods(cluster, { database, record });
    const work = scratchOf(cluster);
    // The receiver needs no right to create a job for a base out of turn: it scales this Deployment, and nothing else.
    const extra = registerDeployment(pods, names.extraBase, 0, { role: "extra-base", work });
    const receiving = { ...pods, cluster: pods.cluster.after([extra]) };
    const { name, pod } = permanentPodOf(cluster);
    const receiver = registerDeployment(receiving, name, 1, pod);
    const waiting = { ...pods, cluster: pods.cluster.after([receiver]) };
    const first = registerArchiveJob(
        waiting,
        `${names.check}-first`,
        { role: "first-check" },
        connection,
    );
    const scheduled = { ...pods, cluster: pods.cluster.after([first]) };
    registerSchedule(scheduled, names.base, settings.schedule, { role: "base", work });
    const verifying = {
        ...scheduled,
        account: verifier.account,
        cluster: scheduled.cluster.after(verifier.needs),
    };
    registerSchedule(verifying, names.verification, settings.verify.schedule, {
        role: "verify",
        work,
    });
    registerSchedule(scheduled, names.check, CHECK_SCHEDULE, { role: "check" });
    const archive = pulumi.all([record, first.id]).apply(([uid]) => `${spec.name}/${uid}`);
    return { archive, url: archive.apply((path) => urlOf(storeOf(spec, settings.store), path)) };
}

/** The pod that always runs, and keeps the status. */
function permanentPodOf({ spec, engine }: Cluster): { name: string; pod: ArchivePod } {
    const names = backupNames(spec.name);
    return engine.backup.dumps
        ? { name: names.watcher, pod: { role: "watch" } }
        : { name: names.receiver, pod: { role: "receive", work: { emptyDir: {} } } };
}

function registerPods(cluster: Cluster, { database, record }: Omit<AddOnArgs, "connection">) {
    const { spec } = cluster;
    const { keepDays, verify } = spec.backup!;
    const names = backupNames(spec.name);
    const store = storeOf(spec, spec.backup!.store);
    const metadata = cluster.metadata(names.status, COMPONENT);
    const status = registerStatus(cluster, metadata);
    const account = registerAccount(cluster, metadata, [
        ...clientAccess(spec),
        status.access,
        // A base backup takes no member that already gives a copy.
        reading("configmaps", [objectNames(spec).reports]),
        {
            apiGroup: "apps",
            resource: "deployments/scale",
            names: [names.extraBase],
            verbs: ["patch"],
        },
    ]);
    const access = registerSecretAccess({ cluster, component: COMPONENT, account }, store.secret);
    const periods = periodsOf(spec.backup!);
    const pods: ArchivePods = {
        cluster: cluster.after([...database, status.resource, ...account.dependencies, ...access]),
        component: COMPONENT,
        task: { backup: { store, keepDays, periods, query: verify.query } },
        account,
        record,
    };
    return { pods, verifier: registerVerifier(cluster, status.access, store.secret) };
}

/** A verification runs code of the database's owner. So it has an account of its own, which cannot read the cluster's passwords. */
function registerVerifier(cluster: Cluster, status: AccessRule, secret: Reference | undefined) {
    const metadata = cluster.metadata(backupNames(cluster.spec.name).verification, COMPONENT);
    const account = registerAccount(cluster, metadata, [status]);
    const access = registerSecretAccess(
        { cluster, component: `${COMPONENT}-verify`, account },
        secret,
    );
    return { account, needs: [...account.dependencies, ...access] };
}

function registerSchedule(
    pods: ArchivePods,
    name: string,
    schedule: string,
    pod: ArchivePod,
): void {
    const { cluster } = pods;
    const metadata = cluster.metadata(name, COMPONENT);
    new k8s.batch.v1.CronJob(
        cluster.named(name),
        {
            metadata,
            spec: {
                schedule,
                timeZone: "Etc/UTC",
                concurrencyPolicy: "Forbid",
                startingDeadlineSeconds: LATE_SECONDS,
                // The status has the result. A finished pod would keep its scratch disk.
                successfulJobsHistoryLimit: 0,
                failedJobsHistoryLimit: 1,
                jobTemplate: {
                    metadata: { labels: metadata.labels },
                    spec: {
                        // A base fails when its donor restarts. Another verification would restore another time, and hide the failure.
                        backoffLimit: pod.role === "base" ? 2 : 0,
                        activeDeadlineSeconds: pod.work ? LONGEST_SECONDS : LATE_SECONDS,
                        ttlSecondsAfterFinished: FAILED_SECONDS,
                        template: scheduledPod(cluster, archivePod(pods, pod)),
                    },
                },
            },
        },
        cluster.options,
    );
}
