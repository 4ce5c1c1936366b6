// The outputs of the add-ons.

import type { BackupOutput } from "./backup";
import type { KineOutput } from "./kine";
import type { MonitoringOutput } from "./monitoring/monitoring";
import type { PoolerOutput } from "./pooler";

/** Outputs of the add-ons. */
export interface AddonOutputs {
    backup?: BackupOutput;
    kine?: KineOutput;
    monitoring?: MonitoringOutput;
    pooler?: PoolerOutput;
}

/** Add-on -> the names of its outputs. A program can use them before the add-on is registered. */
export const ADDON_OUTPUTS: {
    [K in keyof AddonOutputs]-?: readonly (keyof NonNullable<AddonOutputs[K]>)[];
} = {
    backup: ["archive", "url"],
    kine: ["endpoint", "k3sConfig", "certificates"],
    monitoring: ["dashboard"],
    pooler: ["write", "read", "certificates"],
};
