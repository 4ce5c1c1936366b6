// Start, repair, stop and status of whole sandboxes.

import { copyFileSync, existsSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { closeLoops } from "../cloud/disks/loop.js";
import { run, succeeds } from "../command.js";
import { SandboxError } from "../failure.js";
import { ensureImages, isMade } from "../images.js";
import { backup } from "../images/backup.js";
import { IN_EVERY_SANDBOX, RECIPES } from "../images/index.js";
import type { ImageRecipe } from "../images/recipe.js";
import { cloudDirectory, stateDirectory } from "../places.js";
import { binary } from "../tools.js";
import { joinSandbox, removeSwitch } from "./between.js";
import { kubeconfigDirectory, makeCertificates } from "./certificates.js";
import { anySandboxRuns, makeSystemGroup, removeGroups } from "./cgroups.js";
import { cloudIsRunning, startCloud, stopCloud } from "./cloud.js";
import { ensureStore } from "./containerd.js";
import {
    bootstrapCluster,
    configureControlPlane,
    forgetBootstrap,
    startControlPlane,
    waitForApiServer,
} from "./control-plane.js";
import { changeKernelSettings, restoreKernelSettings } from "./kernel-settings.js";
import {
    imagesOf,
    isDark,
    isStarted,
    runningForm,
    sandboxesOnCloud,
    startedSandboxes,
    writeMark,
} from "./marks.js";
import {
    buildHubNetwork,
    guardNetworks,
    hubNetworkStands,
    refuseForeignRoutes,
    removeNetworks,
    unguardNetworks,
} from "./network.js";
import { isSwitchedOff, makeNode, nodeIsRunning, powerOnNode } from "./node.js";
import { bringImages } from "./node-images.js";
import { objectStoreRuns, startObjectStore, stopObjectStore } from "./object-store.js";
import {
    FIRST,
    kubeconfigOf,
    nodeOf,
    ON_KINE,
    sandboxNumbered,
    SANDBOXES,
    THREE_ZONES,
    type Form,
    type Sandbox,
} from "./plan.js";
import { switchOn } from "./power.js";
import { isRunning, powerOffPart } from "./processes.js";
import { waitForNodes } from "./readiness.js";
import { nodesOf, writeRecords } from "./registry.js";
import { removeLockFolder, underLock, type Step } from "./turn.js";

/** Stops a sandbox and deletes everything except its directory and the guard on its networks. */
async function tearDown(sandbox: Sandbox): Promise<void> {
    // The cloud stops first, because it would create new nodes.
    if (sandbox.datastore === "etcd") await stopCloud();
    if (sandbox.number === FIRST.number) {
        await removeSandboxOnKine();
        await stopObjectStore();
    }
    for (const node of nodesOf(sandbox)) await powerOffPart(node);
    await powerOffPart(sandbox.hub);
    // Kills the remaining processes, also those that no record names. Containers are in the groups of their nodes.
    await removeGroups(sandbox);
    await removeNetworks(sandbox);
    // The disks' devices can be closed only now, because they are no longer mounted.
    if (sandbox.number === FIRST.number) await closeLoops(cloudDirectory());
    if (!anySandboxRuns()) restoreKernelSettings();
}

async function removeState(sandbox: Sandbox): Promise<void> {
    const names = [
        ...["nodes", "nodes.json", "hub", "object-store", "pki"],
        ...["kubeconfigs", "kubeconfig", "kubeadm.yaml", "dark"],
        // These describe objects of a cluster that no longer exists.
        ...["pulumi", "cloud", "machines", "started.json"],
    ];
    await run("rm", ["-rf", "--", ...names.map((name) => join(sandbox.directory, name))]);
}

async function removeSandboxOnKine(): Promise<void> {
    await tearDown(ON_KINE);
    await removeState(ON_KINE);
    rmSync(ON_KINE.directory, { recursive: true, force: true });
}

/** Stops the sandbox on Kine, and deletes its files. */
export const stopSandboxOnKine = (): Promise<void> => underLock(removeSandboxOnKine);

async function startNew(form: Form, recipes: readonly ImageRecipe[], step: Step): Promise<void> {
    const sandbox = sandboxNumbered(form.number);
    step("clean up after earlier runs");
    await tearDown(sandbox);
    await removeState(sandbox);
    mkdirSync(sandbox.directory, { recursive: true, mode: 0o711 });
    step("build the networks");
    await refuseForeignRoutes(Object.values(sandbox.networks));
    await guardNetworks(Object.values(sandbox.networks));
    changeKernelSettings();
    makeSystemGroup(sandbox);
    await buildHubNetwork(sandbox);
    if (form.isJoined) await joinSandbox(sandbox);
    writeRecords(sandbox, form.nodes);
    configureControlPlane(sandbox);
    forgetBootstrap(sandbox);
    step("create keys and certificates");
    await makeCertificates(sandbox);
    copyFileSync(join(kubeconfigDirectory(sandbox), "admin.conf"), kubeconfigOf(sandbox));
    step("start the control plane");
    await startControlPlane(sandbox);
    const nodes = nodesOf(sandbox);
    for (const node of nodes) await makeNode(node, recipes);
    await waitForApiServer(sandbox);
    await bootstrapCluster(sandbox, form.machines);
    if (nodes.length > 0) step(`start ${nodes.length} nodes`);
    // A datastore outside of the sandbox still has the last reports of the previous nodes.
    const since = new Date();
    await Promise.all(nodes.map(powerOnNode));
    await waitForNodes(sandbox, nodes, since);
    writeMark(sandbox, form, recipes);
    if (!cloudIsRunning()) await runCloud();
}

/** Starts the cloud's process, if the machines of a sandbox come from the cloud. */
async function runCloud(): Promise<void> {
    const sandboxes = sandboxesOnCloud();
    if (sandboxes.length > 0) await startCloud(sandboxes);
}

async function heal(form: Form, recipes: readonly ImageRecipe[], step: Step): Promise<void> {
    const sandbox = sandboxNumbered(form.number);
    await guardNetworks(Object.values(sandbox.networks));
    if (isDark(sandbox)) await switchOn(sandbox, form);
    if (form.isJoined) await joinSandbox(sandbox);
    if (!isRunning(sandbox.hub)) {
        step("restart the control plane");
        await powerOffPart(sandbox.hub);
        configureControlPlane(sandbox);
        await startControlPlane(sandbox);
    }
    await waitForApiServer(sandbox);
    await bootstrapCluster(sandbox, form.machines);
    const wanted = nodesOf(sandbox).filter((node) => !isSwitchedOff(node));
    const dead = wanted.filter((node) => !nodeIsRunning(node));
    if (dead.length > 0) {
        step(`restart nodes: ${dead.map((node) => node.name).join(", ")}`);
        const since = new Date();
        await Promise.all(dead.map(powerOnNode));
        await waitForNodes(sandbox, dead, since);
    }
    await waitForNodes(sandbox, wanted);
    const all = [...new Set([...imagesOf(sandbox), ...recipes])];
    await bringImages(sandbox, all, step);
    writeMark(sandbox, form, all);
    if (!cloudIsRunning()) await runCloud();
}

function otherForm(runs: Form): SandboxError {
    const several = runs.isJoined ? ", as one of several side by side (CLUSTERS=3)" : "";
    const present =
        runs.machines === "cloud"
            ? `runs with a stand-in for Google Cloud (PLATFORM=gke)${several}`
            : `runs with its own nodes, without PLATFORM=gke${several}`;
    return new SandboxError(
        `The sandbox ${present}, and cannot change that while it runs. "make stop" deletes it, with its disks ` +
            `and the stack on it. Then run the same command again.`,
    );
}

/**
 * Starts a sandbox of this form with at least these images, from any state. If it runs, this is quick, and restarts only its dead parts.
 * What a crash or a reboot has left is replaced. The tools must exist already. Missing images are built.
 */
export async function startSandbox(
    recipes: readonly ImageRecipe[],
    step: Step = () => undefined,
    form = THREE_ZONES,
): Promise<void> {
    const sandbox = sandboxNumbered(form.number);
    const wanted = [...new Set([...IN_EVERY_SANDBOX, ...recipes])];
    await ensureImages(wanted, step);
    await underLock(async () => {
        const runs = runningForm(sandbox);
        if (runs !== undefined && (isDark(sandbox) || (await hubNetworkStands(sandbox)))) {
            if (!isDeepStrictEqual(runs, form)) throw otherForm(runs);
            await heal(form, wanted, step);
        } else {
            // Images that are built already cost little now, and much when running nodes need them later. No database runs on Kine.
            const isLikely = (recipe: ImageRecipe) =>
                sandbox.datastore === "etcd" && isMade(recipe);
            const all = RECIPES.filter((recipe) => wanted.includes(recipe) || isLikely(recipe));
            step("prepare the nodes' container store");
            await ensureStore(all);
            await startNew(form, all, step);
        }
        const hasStore = wanted.includes(backup) || objectStoreRuns() !== undefined;
        if (sandbox.number === FIRST.number && hasStore) await startObjectStore();
    }, step);
}

/**
 * Stops all sandboxes and deletes their nodes' disks. No process, namespace, mount, control group or link remains. The address ranges stay
 * unreachable until `removeSandbox`, so that a forgotten client cannot send packets to them.
 */
export async function stopSandbox(step: Step = () => undefined): Promise<void> {
    await underLock(async () => {
        for (const sandbox of [...SANDBOXES].reverse()) {
            const wasThere = existsSync(sandbox.directory);
            if (wasThere) await guardNetworks(Object.values(sandbox.networks));
            await tearDown(sandbox);
            await removeState(sandbox);
        }
        await removeSwitch();
        rmSync(stateDirectory("sandboxes"), { recursive: true, force: true });
    }, step);
}

/**
 * Stops all sandboxes and deletes everything except the cache and the folder `clusters`. That folder has the state of stacks on the user's
 * own clusters. Without it, Pulumi would not know what it has created there.
 */
export async function removeSandbox(step: Step = () => undefined): Promise<void> {
    await stopSandbox(step);
    await unguardNetworks();
    removeLockFolder();
    if (!existsSync(stateDirectory())) return;
    for (const name of readdirSync(stateDirectory())) {
        if (name !== "clusters") rmSync(stateDirectory(name), { recursive: true, force: true });
    }
    if (readdirSync(stateDirectory()).length === 0) rmSync(stateDirectory(), { recursive: true });
}

/** A part of the sandbox and its state. */
export interface PartStatus {
    readonly name: string;
    readonly state: "running" | "dead" | "switched off" | "absent";
}

/** The state of all parts, without a request to Kubernetes. If no sandbox is started, the parts are those of `make up`. */
export async function sandboxStatus(): Promise<PartStatus[]> {
    const started = startedSandboxes();
    const all = [...(started.length > 0 ? started : [FIRST]), ...[ON_KINE].filter(isStarted)];
    const parts = await Promise.all(all.map(partsOf));
    const hasCloud = sandboxesOnCloud().length > 0;
    const store = objectStoreRuns();
    const state = (runs: boolean): PartStatus["state"] => (runs ? "running" : "dead");
    return [
        ...parts.flat(),
        ...(hasCloud ? [{ name: "cloud", state: state(cloudIsRunning()) }] : []),
        ...(store === undefined ? [] : [{ name: "object store", state: state(store) }]),
    ];
}

async function partsOf(sandbox: Sandbox): Promise<PartStatus[]> {
    const form = runningForm(sandbox);
    const onKine = sandbox.datastore === "kine" ? " on Kine" : "";
    const suffix = form?.isJoined === true ? ` of ${sandbox.name}` : onKine;
    const alive = (runs: boolean): PartStatus["state"] => {
        if (isDark(sandbox)) return "switched off";
        return runs ? "running" : form === undefined ? "absent" : "dead";
    };
    const nodes =
        form === undefined
            ? THREE_ZONES.nodes.map((record) => nodeOf(sandbox, record))
            : nodesOf(sandbox);
    return [
        { name: `networks${suffix}`, state: alive(await hubNetworkStands(sandbox)) },
        { name: `control plane${suffix}`, state: alive(isRunning(sandbox.hub)) },
        ...nodes.map((node) => ({
            name: `node ${node.name}${onKine}`,
            state: isSwitchedOff(node) ? ("switched off" as const) : alive(nodeIsRunning(node)),
        })),
    ];
}

/** True if the API server answers. On a busy machine that takes long, and /readyz can fail meanwhile. */
export async function sandboxAnswers(sandbox = FIRST): Promise<boolean> {
    const { hub } = sandbox;
    if (!isStarted(sandbox) || !isRunning(hub) || !(await hubNetworkStands(sandbox))) return false;
    return succeeds(binary("kubernetes", "kubectl"), [
        ...["--kubeconfig", kubeconfigOf(sandbox), "--request-timeout=30s"],
        ...["get", "--raw", "/version"],
    ]);
}
