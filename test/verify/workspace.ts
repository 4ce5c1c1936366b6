// Pulumi's CLI for a run. Its process outlives the one that started it, so that the stack records everything that was being created.
import { execa } from "execa";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { HELPER_IMAGES } from "../../sandbox/images/index.js";
import { backendIn, preparePulumi } from "../../sandbox/pulumi/home.js";
import { binary } from "../../sandbox/tools.js";
import type { Kubectl } from "../harness/pods/kubernetes.js";
import { Stack, type Runner } from "../harness/pods/stack.js";

/** Where the stack of a run is stored, and which CLI works on it. */
export interface Workspace {
    /** Directory with the state of the stack and other files that later runs need. */
    readonly directory: string;
    /** Named like the stacks of tests, so that git ignores what the CLI writes beside the program. */
    readonly stack: `test-${string}`;
    /** How Pulumi's CLI is run. kubectl gets the same environment. */
    runner(): Promise<Pick<Runner, "pulumi" | "config">>;
}

/** The user's own Pulumi, with a separate home, so that the user's selected stack does not change. */
export function ownPulumi(directory: string): ReturnType<Workspace["runner"]> {
    const home = path.join(directory, "pulumi-home");
    mkdirSync(home, { recursive: true });
    const env = { ...backendIn(directory), PULUMI_HOME: home };
    return Promise.resolve({ pulumi: { pulumi: "pulumi", env }, config: {} });
}

/** The sandbox's Pulumi and kubectl. `cloud` is the directory of the stand-in for Google Cloud, which platform gke needs. */
export async function sandboxPulumi(
    directory: string,
    cloud?: string,
): ReturnType<Workspace["runner"]> {
    const options = { stateDir: directory, ...(cloud !== undefined && { cloud }) };
    const { pulumi, env } = await preparePulumi(options);
    const tools = path.dirname(binary("kubernetes", "kubectl"));
    const PATH = [tools, env["PATH"]].join(path.delimiter);
    return { pulumi: { pulumi, env: { ...env, PATH } }, config: HELPER_IMAGES };
}

/** The file by which kubectl finds the cluster. */
export const kubeconfigOf = ({ directory }: Pick<Workspace, "directory">): string =>
    path.join(directory, "kubeconfig");

/** A file with the id of the CLI process that runs now, or ran last. */
const pidFileOf = ({ directory }: Workspace): string => path.join(directory, "pulumi.pid");

export const isAlive = (pid: number): boolean => {
    try {
        return process.kill(pid, 0);
    } catch {
        return false;
    }
};

/** Id of the CLI process that works on the stack now. */
export function runningPulumi(workspace: Workspace): number | undefined {
    if (!existsSync(pidFileOf(workspace))) return undefined;
    const pid = Number(readFileSync(pidFileOf(workspace), "utf8"));
    return isAlive(pid) ? pid : undefined;
}

export async function openStack(
    workspace: Workspace,
    onStart: (pid: number) => void = () => undefined,
): Promise<Stack> {
    return Stack.openBy(workspace.stack, {
        ...(await workspace.runner()),
        onStart: (pid) => {
            writeFileSync(pidFileOf(workspace), `${pid}`);
            onStart(pid);
        },
    });
}

/**
 * Opens the stack for a list. If the process that started the list is killed, nothing would remove what the list creates. So a running
 * update is interrupted then.
 */
export async function openForList(workspace: Workspace, startedBy: number): Promise<Stack> {
    let running: number | undefined;
    const watch = () => {
        if (running === undefined || isAlive(startedBy)) return;
        if (isAlive(running)) process.kill(running, "SIGINT");
        running = undefined;
    };
    setInterval(watch, 1000).unref();
    return openStack(workspace, (pid) => {
        running = pid;
    });
}

/** kubectl with the kubeconfig of the run, as a user runs it. */
export function kubectlOf(workspace: Workspace): Kubectl {
    let runner: ReturnType<Workspace["runner"]> | undefined;
    return async (args, input) => {
        const { pulumi } = await (runner ??= workspace.runner());
        const env = { ...pulumi.env, KUBECONFIG: kubeconfigOf(workspace) };
        const { stdout } = await execa("kubectl", args, {
            env,
            ...(input === undefined ? { stdin: "ignore" } : { input }),
        });
        return stdout;
    };
}
