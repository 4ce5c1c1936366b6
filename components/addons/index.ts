// The registry of add-ons: the code that registers each of them.

import type { AddonName } from "../specification/spec";
import type { Cluster } from "../objects/cluster";
import { Backup, type BackupOutput } from "./backup";
import type { AddOnArgs } from "./instances";
import { Kine, type KineOutput } from "./kine";
import { Monitoring, type MonitoringOutput } from "./monitoring/monitoring";
import { Pooler, type PoolerOutput } from "./pooler";

/** Registers an add-on of a cluster. The outputs are known once the add-on is ready. */
type Register<Output> = (cluster: Cluster, addOnArgs: AddOnArgs) => Output;

/** The add-ons by their names in a specification. */
export const ADDONS = {
    backup: (cluster, addOnArgs): BackupOutput => new Backup(cluster, addOnArgs).output,
    kine: (cluster, { database }): KineOutput => new Kine(cluster, database).output,
    monitoring: (cluster, addOnArgs): MonitoringOutput => new Monitoring(cluster, addOnArgs).output,
    pooler: (cluster, addOnArgs): PoolerOutput => new Pooler(cluster, addOnArgs).output,
} satisfies Readonly<Record<AddonName, Register<unknown>>>;
