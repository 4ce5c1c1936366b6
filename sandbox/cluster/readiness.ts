// The readiness of a sandbox's nodes, as Kubernetes reports it.

import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { run } from "../command.js";
import { SandboxError } from "../failure.js";
import { binary } from "../tools.js";
import { FIRST, kubeconfigOf, type Sandbox, type SandboxNode } from "./plan.js";

const NODES_READY_PATIENCE_MILLISECONDS = 90_000;

/** Runs kubectl as a sandbox's administrator. */
export async function kubectlOf(sandbox: Sandbox, ...args: string[]): Promise<string> {
    return run(binary("kubernetes", "kubectl"), ["--kubeconfig", kubeconfigOf(sandbox), ...args]);
}

/** Runs kubectl as the first sandbox's administrator. */
export async function sandboxKubectl(...args: string[]): Promise<string> {
    return kubectlOf(FIRST, ...args);
}

/** A node's last report of its readiness. */
interface Readiness {
    readonly name: string;
    readonly isReady: boolean;
    readonly heardAt: Date;
    /** Kubernetes removes a new node's taint some seconds after the node has become Ready. Until then it gets no pods. */
    readonly isTainted: boolean;
}

async function readiness(sandbox: Sandbox): Promise<Readiness[]> {
    const ready = '.status.conditions[?(@.type=="Ready")]';
    const path = `{range .items[*]}{.metadata.name} {${ready}.status} {${ready}.lastHeartbeatTime} {.spec.taints[*].key}{"\\n"}{end}`;
    const text = await kubectlOf(sandbox, "get", "nodes", "-o", `jsonpath=${path}`);
    return text
        .split("\n")
        .filter((line) => line !== "")
        .map((line) => {
            const [name, status, heardAt, ...taints] = line.split(" ");
            return {
                name: name!,
                isReady: status === "True",
                heardAt: new Date(heardAt ?? ""),
                isTainted: taints.includes("node.kubernetes.io/not-ready"),
            };
        });
}

/** Names of the nodes that are Ready. */
export async function readyNodes(sandbox = FIRST): Promise<string[]> {
    return (await readiness(sandbox)).filter(({ isReady }) => isReady).map(({ name }) => name);
}

/**
 * Waits until these nodes are Ready, and take pods.
 *
 * @param since ignores older reports, because a node that was just switched on may still be Ready from before
 */
export async function waitForNodes(
    sandbox: Sandbox,
    wanted: readonly SandboxNode[],
    since = new Date(0),
): Promise<void> {
    const end = Date.now() + NODES_READY_PATIENCE_MILLISECONDS;
    // Kubernetes reports whole seconds.
    const sinceSecond = Math.floor(since.getTime() / 1000) * 1000;
    for (;;) {
        const ready = (await readiness(sandbox))
            .filter(({ isReady, heardAt }) => isReady && heardAt.getTime() >= sinceSecond)
            .filter(({ isTainted }) => !isTainted)
            .map(({ name }) => name);
        const missing = wanted.filter((node) => !ready.includes(node.name));
        if (missing.length === 0) return;
        if (Date.now() > end) {
            const names = missing.map((node) => node.name).join(", ");
            throw new SandboxError(
                `Nodes ${names} are not Ready after ${NODES_READY_PATIENCE_MILLISECONDS / 1000} s; ` +
                    `see the logs in ${join(missing[0]!.directory, "log")}. On a busy machine, run the command again.`,
            );
        }
        await sleep(300);
    }
}
