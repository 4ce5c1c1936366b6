// The parameters of one run of `make verify-gke`, from its command line to the process that runs the tests.
import type { Config } from "../harness/pods/stack.js";
import type { Trial as AnyTrial } from "../verify/list.js";
import type { CloudEngine, GoogleCloud } from "./cloud.js";
import { google } from "./google.js";
import { standIn } from "./stand-in.js";

/** Plain values only, because the tests run in a separate process. */
export interface Trial extends AnyTrial {
    /** `undefined`: the sandbox's stand-in. */
    readonly project?: string;
    readonly engine: CloudEngine;
    readonly zones: readonly string[];
    /** Machine type of the members' nodes, and the next larger one. */
    readonly machine: string;
    readonly largerMachine: string;
}

export const cloudOf = ({ project }: Pick<Trial, "project">): GoogleCloud =>
    project === undefined ? standIn() : google(project);

/** The type with twice the size: `e2-standard-4` for `e2-standard-2`; undefined for a type whose name does not end in its size. */
export function largerThan(machine: string): string | undefined {
    const size = /^(.+-)(\d+)$/.exec(machine);
    return size === null ? undefined : `${size[1]!}${Number(size[2]) * 2}`;
}

/** Configuration of the stack, without the keys of the engine. */
export function configOf(trial: Trial): Config {
    return {
        platform: "gke",
        // Without protection, everything can be deleted at the end without another update.
        gke: { project: cloudOf(trial).project, deletionProtection: false },
        machines: { type: trial.machine, bootDisk: BOOT_DISK },
        storage: { size: "10Gi", onDelete: "delete" },
    };
}

/** Less than the default, because a new project has a quota of 500 GB of such disks in a region. */
export const BOOT_DISK = "30Gi";
