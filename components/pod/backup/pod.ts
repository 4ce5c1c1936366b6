// What every role in a pod works with.

import { mkdirSync, rmSync } from "node:fs";
import { Archive } from "./archive";
import { Cluster } from "./cluster";
import type { Database } from "./database";
import { getObject, patchObject } from "./objects";
import { Runner } from "../runner";
import { readStatus, type Status } from "./status";
import { Store } from "./store";
import { backupNames, FOLDERS, recordId, type Task } from "./task";

export interface TaskContext {
    readonly task: Task;
    /** This pod's own cluster. */
    readonly cluster: Cluster;
    readonly runner: Runner;
    /** An empty folder on a disk. */
    readonly folder: string;
}

/** The context of an engine whose log is archived. */
export interface Pod extends TaskContext {
    readonly database: Database;
}

export const taskOf = (): Task => JSON.parse(process.env["QUORUM_TASK"]!) as Task;

export async function openTask(): Promise<TaskContext> {
    const task = taskOf();
    const runner = await Runner.open(FOLDERS.run);
    await runner.endAll();
    const folder = emptied(`${FOLDERS.work}/quorum-work`);
    const cluster = new Cluster(task.cluster, task.cluster.clusterDomain);
    return { task, cluster, runner, folder };
}

export function emptied(folder: string): string {
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { mode: 0o700 });
    return folder;
}

/** The cluster's own archive. Its path has the UID of the cluster record, so no other cluster ever writes there. */
export const ownArchive = ({ cluster, backup }: Task): Archive =>
    new Archive(new Store(backup!.store, `${cluster.name}/${recordId()}`));

const statusObject = ({ cluster }: Task) => ({
    namespace: cluster.namespace,
    name: backupNames(cluster.name).status,
});

export async function currentStatus(task: Task): Promise<Status> {
    const { data = {} } = await getObject("configmaps", statusObject(task));
    return readStatus(data, ownArchive(task).store.url);
}

/** Writes one part of the status. */
export async function writeStatus<Key extends keyof Status>(
    task: Task,
    key: Key,
    part: Omit<NonNullable<Status[Key]>, "archive">,
): Promise<void> {
    const value = JSON.stringify({ archive: ownArchive(task).store.url, ...part });
    await patchObject("configmaps", statusObject(task), { data: { [key]: value } });
}

/** Starts or ends the pod that takes a base out of turn. */
export async function wantExtraBase({ cluster }: Task, isWanted: boolean): Promise<void> {
    const name = `${backupNames(cluster.name).extraBase}/scale`;
    const scale = { spec: { replicas: Number(isWanted) } };
    await patchObject("deployments", { namespace: cluster.namespace, name }, scale);
}
