// Processes of the sandbox's parts: the hub, the nodes and the cloud. Each part is one process. The hub and the nodes have a pid namespace,
// so all of their processes end with the first one.

import { openSync, closeSync, readFileSync, rmSync } from "node:fs";
import { spawn } from "node:child_process";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { SandboxError } from "../failure.js";
import { childrenOf, identify, isAlive, type ProcessIdentity } from "../process-identity.js";
import { systemGroupFolders } from "./cgroups.js";
import type { Sandbox } from "./plan.js";

const START_PATIENCE_MILLISECONDS = 10_000;
const END_PATIENCE_MILLISECONDS = 20_000;
const POLL_MILLISECONDS = 20;

const scripts = dirname(fileURLToPath(import.meta.url));

/** A part of the sandbox, and the script that it runs. */
export interface Part {
    readonly name: string;
    readonly sandbox: Sandbox;
    /** The network namespace that it enters. Undefined: it stays in all namespaces of this machine. */
    readonly namespace?: string;
    readonly directory: string;
    /** The name of a script in this folder. */
    readonly script: string;
    readonly env: Readonly<Record<string, string>>;
}

type PartPlace = Pick<Part, "directory">;

function recordFile(part: PartPlace): string {
    return join(part.directory, "process");
}

function recordOf(part: PartPlace): ProcessIdentity | undefined {
    const [boot, stat] = powerOnOf(part)?.split("\n") ?? [];
    if (stat === undefined) return undefined;
    const startTicks = stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19];
    if (startTicks === undefined) return undefined;
    return { boot: boot!, pid: Number.parseInt(stat, 10), startTicks };
}

/** True while the part has power. */
export function isRunning(part: PartPlace): boolean {
    const record = recordOf(part);
    return record !== undefined && isAlive(record) && childrenOf(record.pid).length > 0;
}

/** Pid of the first process inside the part's namespaces, through which they can be entered. Undefined without power. */
export function firstProcessOf(part: PartPlace): number | undefined {
    const record = recordOf(part);
    if (record === undefined || !isAlive(record)) return undefined;
    return childrenOf(record.pid)[0];
}

/** A text that identifies this power-on of the part, also where its processes are not visible. Undefined without power. */
export function powerOnOf(part: PartPlace): string | undefined {
    try {
        return readFileSync(recordFile(part), "utf8");
    } catch {
        return undefined;
    }
}

/** Pid of one of a part's programs, in the part's own pid namespace. */
export function innerPidOf(part: PartPlace, program: string): number {
    return Number(readFileSync(join(part.directory, "pids", program), "utf8"));
}

/** The command that starts a program in a part's namespaces. */
function namespacesOf({ namespace }: Part): string[] {
    if (namespace === undefined) return ["unshare", "--fork", "--kill-child"];
    return [
        // Not `ip netns exec`, which would hide the control groups.
        ...["nsenter", `--net=/run/netns/${namespace}`],
        // The hub must also see network namespaces that are created, and mounted, after its start.
        ...["unshare", "--mount", "--propagation", "slave", "--uts", "--ipc", "--pid"],
        ...["--fork", "--kill-child", "--mount-proc"],
    ];
}

/** Starts a part. Its output goes to `log/init.log`. */
export async function powerOnPart(part: Part): Promise<void> {
    rmSync(recordFile(part), { force: true });
    const log = openSync(join(part.directory, "log", "init.log"), "a");
    try {
        spawn(
            join(scripts, "launch.sh"),
            [
                ...[recordFile(part), systemGroupFolders(part.sandbox).join(":")],
                ...namespacesOf(part),
                join(scripts, part.script),
            ],
            {
                detached: true,
                stdio: ["ignore", log, log],
                cwd: "/",
                env: {
                    PATH: `${process.env["PATH"] ?? ""}:/usr/sbin:/sbin`,
                    HOME: "/root",
                    LANG: "C.UTF-8",
                    // Go programs collect garbage half as often. A sandbox lacks processors before it lacks memory.
                    GOGC: "200",
                    RUN_DIRECTORY: part.directory,
                    ...part.env,
                },
            },
        ).unref();
    } finally {
        closeSync(log);
    }
    const end = Date.now() + START_PATIENCE_MILLISECONDS;
    while (!isRunning(part)) {
        if (Date.now() > end) {
            throw new SandboxError(
                `The ${part.name} of ${part.sandbox.name} did not start; see ${join(part.directory, "log")}.`,
            );
        }
        await sleep(POLL_MILLISECONDS);
    }
}

/** Kills all processes of a part at once, like a power cut, and waits until they have ended. */
export async function powerOffPart(part: PartPlace): Promise<void> {
    const record = recordOf(part);
    const first = firstProcessOf(part);
    const inside = first === undefined ? undefined : identify(first);
    // The whole process group is killed, because a child that has just started does not end with its parent yet.
    if (record !== undefined && isAlive(record)) process.kill(-record.pid, "SIGKILL");
    const end = Date.now() + END_PATIENCE_MILLISECONDS;
    for (const one of [record, inside]) {
        while (one !== undefined && isAlive(one)) {
            if (Date.now() > end) {
                throw new SandboxError(`Process ${one.pid} of the sandbox does not end.`);
            }
            await sleep(POLL_MILLISECONDS);
        }
    }
    rmSync(recordFile(part), { force: true });
}
