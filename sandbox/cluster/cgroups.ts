// Control groups of the sandbox: one for its own processes, and one for the pods of each node. They show which processes belong to the
// sandbox, even if every other record is lost.

import {
    existsSync,
    mkdirSync,
    readFileSync,
    readdirSync,
    rmdirSync,
    writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { SandboxError } from "../failure.js";
import { FIRST, type Sandbox, type SandboxNode } from "./plan.js";

const SYSTEM = "system";

/**
 * A sandbox's share of busy processors, as a multiple of the default. The kernel would give all its machines together as much as one
 * terminal, whatever `nice` says there, and its databases would miss their heartbeats beside a compiler. Inside a sandbox, the
 * control plane and all kubelets would together get as much as the pods of one node, so they have this weight too.
 */
const WEIGHT = 4;

/** How long killed processes may take to disappear. */
const KILL_PATIENCE_MILLISECONDS = 20_000;

interface Hierarchy {
    readonly mountPoint: string;
    readonly isVersion2: boolean;
    readonly controllers: readonly string[];
}

/** Control groups of version 1 have one hierarchy for each controller, those of version 2 one for all. Some machines have both. */
function hierarchies(): Hierarchy[] {
    return readFileSync("/proc/self/mountinfo", "utf8")
        .split("\n")
        .filter((line) => / - cgroup2? /.test(line))
        .map((line) => {
            const [left, right] = line.split(" - ");
            return {
                mountPoint: left!.split(" ")[4]!,
                isVersion2: right!.startsWith("cgroup2 "),
                controllers: right!.split(" ")[2]!.split(","),
            };
        });
}

function read(...path: string[]): string {
    return readFileSync(join(...path), "utf8").trim();
}

/**
 * Gives a new cpuset the processors and memory of its parent. In version 1 it begins with neither, and accepts no process until it has
 * both.
 */
function copyCpuset(parent: string, child: string): void {
    for (const name of ["cpuset.cpus", "cpuset.mems"]) {
        if (read(child, name) === "") writeFileSync(join(child, name), read(parent, name));
    }
}

/** Passes a group's controllers on to its children. In version 2 they get only the controllers that the group lists. */
function delegateControllers(group: string): void {
    for (const controller of read(group, "cgroup.controllers").split(" ")) {
        if (controller === "") continue;
        try {
            writeFileSync(join(group, "cgroup.subtree_control"), `+${controller}`);
        } catch {
            // A controller that cannot be passed on, such as that of a real-time scheduler, is not needed.
        }
    }
}

/** Name of the group that contains all groups of a sandbox. */
function rootOf(sandbox: Sandbox): string {
    return `quorum-${sandbox.name}`;
}

/** Whether any sandbox has groups on this machine. */
export const anySandboxRuns = (): boolean =>
    hierarchies().some(({ mountPoint }) =>
        readdirSync(mountPoint).some((name) => name.startsWith(`quorum-${FIRST.name}`)),
    );

/** Name of the group of a node's pods, in the form that kubelet expects. */
export function podGroupOf(node: SandboxNode): string {
    return `/${rootOf(node.sandbox)}/${node.name}`;
}

/** Folders of the group of the sandbox's own processes. A process joins the group through them. */
export function systemGroupFolders(sandbox: Sandbox): string[] {
    return hierarchies().map(({ mountPoint }) => join(mountPoint, rootOf(sandbox), SYSTEM));
}

/** Creates the group of the sandbox's own processes, and the one around all of its groups. */
export function makeSystemGroup(sandbox: Sandbox): void {
    makeGroup(sandbox, SYSTEM);
}

export function makePodGroup(node: SandboxNode): void {
    makeGroup(node.sandbox, node.name);
}

/** Creates a group. An existing group stays as it is. */
function makeGroup(sandbox: Sandbox, name: string): void {
    for (const hierarchy of hierarchies()) {
        const root = join(hierarchy.mountPoint, rootOf(sandbox));
        const group = join(root, name);
        const isCpuset = hierarchy.controllers.includes("cpuset");
        const pure = hierarchy.isVersion2 && hierarchies().length === 1;
        if (pure) delegateControllers(hierarchy.mountPoint);
        mkdirSync(group, { recursive: true });
        if (isCpuset) copyCpuset(hierarchy.mountPoint, root);
        if (pure) delegateControllers(root);
        if (isCpuset) copyCpuset(root, group);
        for (const [file, usual] of Object.entries({ "cpu.shares": 1024, "cpu.weight": 100 })) {
            for (const folder of name === SYSTEM ? [root, group] : [root]) {
                if (existsSync(join(folder, file)))
                    writeFileSync(join(folder, file), `${usual * WEIGHT}`);
            }
        }
    }
}

/** A group and all groups below it, children first. */
function groupsBelow(group: string): string[] {
    let names: string[];
    try {
        names = readdirSync(group, { withFileTypes: true })
            .filter((entry) => entry.isDirectory())
            .map((entry) => entry.name);
    } catch {
        return [];
    }
    return [...names.flatMap((name) => groupsBelow(join(group, name))), group];
}

function allGroups(sandbox: Sandbox): string[] {
    return hierarchies().flatMap(({ mountPoint }) =>
        groupsBelow(join(mountPoint, rootOf(sandbox))),
    );
}

/** Pids of the processes in the sandbox's groups. All of them belong to the sandbox, because no other process joins. */
export function processesInGroups(sandbox: Sandbox): number[] {
    const found = new Set<number>();
    for (const group of allGroups(sandbox)) {
        try {
            for (const line of read(group, "cgroup.procs").split("\n")) {
                if (line !== "" && line !== "0") found.add(Number(line));
            }
        } catch {
            // The group was deleted meanwhile.
        }
    }
    return [...found];
}

/**
 * Deletes the groups of a node's dead pods. On a real machine, only a reboot does that. A kubelet that finds such groups spends three
 * seconds on each before it is Ready.
 */
export function removePodGroups(node: SandboxNode): void {
    for (const { mountPoint } of hierarchies()) {
        const top = join(mountPoint, podGroupOf(node));
        for (const group of groupsBelow(top).filter((one) => one !== top)) {
            try {
                rmdirSync(group);
            } catch {
                // A process in the group is still ending. Kubelet deletes the group later.
            }
        }
    }
}

/** Deletes the group of a node's pods, with all groups below it. The node has no power, so the processes in them are ending. */
export async function removePodGroup(node: SandboxNode): Promise<void> {
    const end = Date.now() + KILL_PATIENCE_MILLISECONDS;
    const left = (): string[] =>
        hierarchies().flatMap(({ mountPoint }) => groupsBelow(join(mountPoint, podGroupOf(node))));
    while (left().length > 0) {
        if (Date.now() > end) {
            throw new SandboxError(`The control group of node ${node.name} cannot be removed.`);
        }
        for (const group of left()) {
            try {
                rmdirSync(group);
            } catch {
                // A process in the group is still ending.
            }
        }
        await sleep(20);
    }
}

/** Kills the processes that are left in a sandbox's groups, and deletes the groups. */
export async function removeGroups(sandbox: Sandbox): Promise<void> {
    const end = Date.now() + KILL_PATIENCE_MILLISECONDS;
    for (;;) {
        const left = processesInGroups(sandbox);
        if (left.length === 0) break;
        if (Date.now() > end) {
            throw new SandboxError(
                `Processes ${left.join(", ")} of the sandbox do not end; ` +
                    `they may wait for a disk. Try again, or restart the machine.`,
            );
        }
        for (const pid of left) {
            try {
                process.kill(pid, "SIGKILL");
            } catch {
                // It has already ended.
            }
        }
        await sleep(50);
    }
    while (allGroups(sandbox).length > 0) {
        for (const group of allGroups(sandbox)) {
            try {
                rmdirSync(group);
            } catch {
                // A process in the group is still ending.
            }
        }
        if (Date.now() > end) {
            throw new SandboxError(
                `The control groups named ${rootOf(sandbox)} cannot be removed.`,
            );
        }
        await sleep(20);
    }
}
