// What the roles of the backup program work with: the pod, its task, and the ways to the store and to local files.

import type { Pod } from "../pod";
import type { Runner } from "../runner";
import { Archive } from "./archive";
import { Cluster } from "./cluster";
import type { Database } from "./database";
import type { Files } from "./files";
import { readStatus, type Status } from "./status";
import type { Store } from "./store";
import { backupNames, type StoreSettings, type Task, urlOf } from "./task";
import type { Time } from "./time";

/** program.ts opens the real one. The simulation has a store and files in memory. */
export interface TaskContext {
    readonly pod: Pod;
    readonly task: Task;
    /** The UID of the cluster record. */
    readonly recordId: string;
    /** The time by the pod's clock. */
    readonly now: () => Time;
    /** A folder below the prefix of a store. */
    readonly storeAt: (settings: StoreSettings, folder: string) => Store;
    readonly files: Files;
}

/** The context of a pod that also has a disk, and a container with the database's programs. */
export interface WorkContext extends TaskContext {
    readonly runner: Runner;
    /** An empty folder on a disk. */
    readonly folder: string;
}

/** The context of an engine whose log is archived. */
export interface DatabaseContext extends WorkContext {
    readonly database: Database;
}

export const ownCluster = ({ pod }: TaskContext): Cluster => new Cluster(pod, pod.cluster);

export const archiveAt = (context: TaskContext, store: StoreSettings, folder: string): Archive =>
    new Archive(context.storeAt(store, folder), context.files);

/** The cluster's own archive. Its path has the UID of the cluster record, so no other cluster ever writes there. */
const ownFolder = ({ task, recordId }: TaskContext): string => `${task.cluster.name}/${recordId}`;

export const ownArchive = (context: TaskContext): Archive =>
    archiveAt(context, context.task.backup!.store, ownFolder(context));

const ownUrl = (context: TaskContext): string =>
    urlOf(context.task.backup!.store, ownFolder(context));

export async function currentStatus(context: TaskContext): Promise<Status> {
    const { local, cluster } = context.pod;
    const { data = {} } = await local.get("configmaps", backupNames(cluster.name).status);
    return readStatus(data, ownUrl(context));
}

/** Writes one part of the status. */
export async function writeStatus<Key extends keyof Status>(
    context: TaskContext,
    key: Key,
    part: Omit<NonNullable<Status[Key]>, "archive">,
): Promise<void> {
    const { local, cluster } = context.pod;
    const data = { [key]: JSON.stringify({ archive: ownUrl(context), ...part }) };
    await local.patch("configmaps", backupNames(cluster.name).status, { data });
}

/** Starts or ends the pod that takes a base out of turn. */
export async function wantExtraBase({ pod }: TaskContext, isWanted: boolean): Promise<void> {
    const name = `${backupNames(pod.cluster.name).extraBase}/scale`;
    await pod.local.patch("deployments", name, { spec: { replicas: Number(isWanted) } });
}
