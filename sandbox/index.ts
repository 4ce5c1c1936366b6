// The sandbox's interface for tests and benchmarks.

import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { startSandbox, stopSandbox } from "./cluster/cluster.js";
import { runningForm, startedSandboxes } from "./cluster/marks.js";
import { isSwitchedOff } from "./cluster/node.js";
import {
    FIRST,
    kubeconfigOf,
    nodeOf,
    THREE_ZONES,
    type Form,
    type Sandbox,
    type SandboxNode,
} from "./cluster/plan.js";
import { zoneUp } from "./cluster/power.js";
import { kubectlOf } from "./cluster/readiness.js";
import { nodesOf } from "./cluster/registry.js";
import { recordLines, writeZones } from "./cluster/zone-files.js";
import { ensurePackages } from "./packages.js";
import { recipesFor } from "./prepare.js";
import { toolsFor } from "./images/index.js";
import { CLUSTER_TOOLS, ensureTools } from "./tools.js";

export { sandboxStatus, stopSandbox } from "./cluster/cluster.js";
export { zoneDown, zoneUp } from "./cluster/power.js";
export { readyNodes } from "./cluster/readiness.js";
export {
    nodesIn,
    ON_CLOUD,
    ONE_ZONE_EACH,
    SANDBOXES,
    THREE_ON_CLOUD,
    ZONES,
    type Sandbox,
} from "./cluster/plan.js";
export { disturbNetwork, healNetwork, type NetworkFault } from "./cluster/network-faults.js";
export {
    bucketDirectory,
    SANDBOX_STORE,
    startObjectStore,
    stopObjectStore,
    storeKeys,
} from "./cluster/object-store.js";
export { imageFor } from "./images/index.js";
export { BUSYBOX_IMAGE } from "./images/base.js";
export { stateDirectory } from "./places.js";
export { describePlugins, preparePulumi } from "./pulumi/home.js";

/** The nodes that `make up` starts. */
export const NODES: readonly SandboxNode[] = THREE_ZONES.nodes.map((record) =>
    nodeOf(FIRST, record),
);

/** Time to live of the names that {@link setNames} sets. */
const NAMES_SECONDS = 5;

/** Address of the sandbox's name server. */
export const DNS_ADDRESS = FIRST.hub.address;

/**
 * Starts the sandbox, with power in all zones, and loads the images of these engines, add-ons or references. This is quick if the sandbox
 * already runs. A sandbox in another form is stopped first, because each test chooses the form that it needs.
 *
 * @example await ensureSandbox(["mysql", "localhost/kine:0.18.0"]);
 */
export async function ensureSandbox(
    images: readonly string[] = [],
    report: (line: string) => void = () => undefined,
    form = THREE_ZONES,
): Promise<void> {
    await ensureSandboxes([form], images, report);
}

/** Starts several sandboxes side by side, as {@link ensureSandbox} starts one. */
export async function ensureSandboxes(
    forms: readonly Form[],
    images: readonly string[] = [],
    report: (line: string) => void = () => undefined,
): Promise<void> {
    const recipes = recipesFor(images);
    await ensurePackages();
    await ensureTools([...CLUSTER_TOOLS, "pulumi", ...toolsFor(recipes)], report);
    const isWanted = (runs: Form | undefined): boolean =>
        forms.some((form) => isDeepStrictEqual(runs, form));
    if (!startedSandboxes().map(runningForm).every(isWanted)) await stopSandbox(report);
    for (const form of forms) await startSandbox(recipes, report, form);
    const off = startedSandboxes().flatMap(nodesOf).filter(isSwitchedOff);
    for (const zone of new Set(off.map(({ zone }) => zone))) await zoneUp(zone, report);
}

/** Makes the name servers of these sandboxes resolve the names of a domain. Replaces all zones that these servers had. */
export function setNames(
    sandboxes: readonly Sandbox[],
    domain: string,
    addresses: Readonly<Record<string, string>>,
): void {
    const records = Object.entries(addresses).map(([name, address]) => ({
        name: `${name}.${domain}.`,
        type: "A",
        ttl: NAMES_SECONDS,
        rrdatas: [address],
    }));
    const zones = new Map([[`${domain}.`, recordLines(records)]]);
    for (const sandbox of sandboxes) writeZones(sandbox, zones);
}

export function kubeconfigPath(sandbox = FIRST): string {
    return kubeconfigOf(sandbox);
}

/** Names of the nodes of `make up`, Ready or not. */
export const nodeNames: readonly string[] = NODES.map((node) => node.name);

/** Runs kubectl as a sandbox's administrator and returns its standard output. Throws kubectl's error message. */
export async function kubectl(args: readonly string[], sandbox = FIRST): Promise<string> {
    return kubectlOf(sandbox, ...args);
}

/** The nodes' directories for `local` volumes, as paths on this machine. */
export function localDisks(): string[] {
    return NODES.map((node) => join(node.directory, "var/lib/quorum"));
}
