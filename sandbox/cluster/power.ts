// The power of zones, and of whole sandboxes if there are several side by side.

import { SandboxError } from "../failure.js";
import { joinSandbox, unplugSandbox } from "./between.js";
import { configureControlPlane, startControlPlane, waitForApiServer } from "./control-plane.js";
import { imagesOf, isDark, runningForm, setDark, startedSandboxes } from "./marks.js";
import { buildHubNetwork, hubNetworkStands, removeNetworks, routeToNode } from "./network.js";
import { nodeIsRunning, powerOffNode, powerOnNode } from "./node.js";
import { bringImages } from "./node-images.js";
import type { Form, Sandbox, SandboxNode } from "./plan.js";
import { isRunning, powerOffPart } from "./processes.js";
import { waitForNodes } from "./readiness.js";
import { nodesOf } from "./registry.js";
import { underLock, type Step } from "./turn.js";

/** Names of all zones that have nodes. */
export function zoneNames(): string[] {
    return [
        ...new Set(
            startedSandboxes()
                .flatMap(nodesOf)
                .map(({ zone }) => zone),
        ),
    ];
}

/** Cuts the power of a whole sandbox. Its API server and its load balancers no longer answer, and close no connection. */
async function switchOff(sandbox: Sandbox): Promise<void> {
    setDark(sandbox, true);
    await unplugSandbox(sandbox);
    await Promise.all(nodesOf(sandbox).map(powerOffNode));
    await powerOffPart(sandbox.hub);
    await removeNetworks(sandbox);
}

/** Switches a sandbox's control plane on. The caller switches on the nodes. */
export async function switchOn(sandbox: Sandbox, { isJoined }: Form): Promise<void> {
    await powerOffPart(sandbox.hub);
    await removeNetworks(sandbox);
    await buildHubNetwork(sandbox);
    if (isJoined) await joinSandbox(sandbox);
    for (const node of nodesOf(sandbox)) await routeToNode(node);
    configureControlPlane(sandbox);
    await startControlPlane(sandbox);
    await waitForApiServer(sandbox);
    setDark(sandbox, false);
}

/** A zone's nodes in one sandbox. If the sandbox is one of several and has no other nodes, it loses power as a whole. */
interface ZoneIn {
    readonly sandbox: Sandbox;
    readonly form: Form;
    readonly nodes: readonly SandboxNode[];
    readonly isWhole: boolean;
}

function whereIs(zone: string): ZoneIn[] {
    return startedSandboxes().flatMap((sandbox) => {
        const form = runningForm(sandbox)!;
        const all = nodesOf(sandbox);
        const nodes = all.filter((node) => node.zone === zone);
        const isWhole = form.isJoined && nodes.length === all.length;
        return nodes.length === 0 ? [] : [{ sandbox, form, nodes, isWhole }];
    });
}

async function requireRunning(sandbox: Sandbox): Promise<void> {
    if (!isRunning(sandbox.hub) || !(await hubNetworkStands(sandbox))) {
        throw new SandboxError('The sandbox is not running; "make sandbox" starts it.');
    }
}

/**
 * Cuts the power of a zone's nodes. They become NotReady after about 28 s. If there are several sandboxes side by side, the one that is
 * entirely in this zone also loses its control plane.
 */
export async function zoneDown(zone: string, step: Step = () => undefined): Promise<void> {
    await underLock(async () => {
        for (const { sandbox, nodes, isWhole } of whereIs(zone)) {
            if (isDark(sandbox)) continue;
            await requireRunning(sandbox);
            if (isWhole) await switchOff(sandbox);
            else await Promise.all(nodes.map(powerOffNode));
        }
    }, step);
}

/** Switches a zone's nodes on with their previous disks, and waits until they are Ready. */
export async function zoneUp(zone: string, step: Step = () => undefined): Promise<void> {
    await underLock(async () => {
        for (const { sandbox, form, nodes } of whereIs(zone)) {
            if (isDark(sandbox)) await switchOn(sandbox, form);
            await requireRunning(sandbox);
            const off = nodes.filter((node) => !nodeIsRunning(node));
            const since = new Date();
            await Promise.all(nodes.map(powerOnNode));
            await waitForNodes(sandbox, off, since);
            await waitForNodes(sandbox, nodes);
            await bringImages(sandbox, imagesOf(sandbox), step);
        }
    }, step);
}
