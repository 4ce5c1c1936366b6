// The process of a program: the SDK's own runner, as the Pulumi CLI starts it. It is killed if it does not end in time.

import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import { Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import type { StackIdentity } from "./urn.js";
import type { Project } from "./project.js";

/** The TypeScript loader of this repository, for programs that leave the loading to Pulumi. */
const LOADER = fileURLToPath(new URL("../../scripts/load-typescript.cjs", import.meta.url));

/** How long a program may take to notice that its engine has shut down. */
const NOTICE_MILLISECONDS = 1000;

export interface ChildOptions {
    project: Project;
    at: StackIdentity;
    address: string;
    preview: boolean;
    config: Readonly<Record<string, string>>;
    secretKeys: readonly string[];
    environment: Readonly<Record<string, string>>;
    timeout: number;
    /** Report the files that the process loads, its processor time and its memory. */
    report: boolean;
    /** Start the program as the Pulumi CLI does, without the changes that make tests faster. */
    asInstalled: boolean;
}

export interface ChildResult {
    exitCode: number;
    stdout: string;
    stderr: string;
    timedOut: boolean;
    /** JSON of a {@link ProcessReport}; "" without the option `report`. */
    report: string;
}

export const NOTHING_HAPPENED: ChildResult = {
    exitCode: 0,
    stdout: "",
    stderr: "",
    timedOut: false,
    report: "",
};

/** Processes that run a program or wait for the next run. All of them are killed when this process ends. */
const running = new Set<ChildProcess>();
process.on("exit", () => {
    for (const child of running) {
        child.kill("SIGKILL");
    }
});

/** Processes that wait for the next run, by their program. */
const idle = new Map<string, ChildProcess[]>();

/** The runs that each process has left. Memory is not freed completely between runs. */
const runsLeft = new WeakMap<ChildProcess, number>();
const RUNS_OF_A_PROCESS = 40;

/** Runs the program to its end. `engineFailed` returns true when the deployment has failed. */
export async function runChild(
    options: ChildOptions,
    engineFailed: () => boolean,
): Promise<ChildResult> {
    // Test files share this module, so the processes of their programs would pile up.
    for (const [key, children] of idle) {
        if (isKept(options) && key !== keyOf(options)) children.splice(0).forEach(end);
    }
    const waiting = idle.get(keyOf(options))?.pop();
    const child = waiting ?? start(options);
    waiting?.send({ args: runnerArguments(options), environment: environmentOf(options) });
    const result = { ...NOTHING_HAPPENED };
    const run = new AbortController();
    collect(child.stdout, run.signal, (text) => (result.stdout += text));
    collect(child.stderr, run.signal, (text) => (result.stderr += text));
    collect(child.stdio[3], run.signal, (text) => (result.report += text));
    const stop = endInTime(child, options.timeout, engineFailed, () => {
        result.timedOut = true;
    });
    try {
        result.exitCode = await ended(child, run.signal);
    } finally {
        stop();
        run.abort();
        keep(child, options, engineFailed());
    }
    return result;
}

function start(options: ChildOptions): ChildProcess {
    const child = spawn(process.execPath, argumentsOf(options), {
        cwd: options.project.directory,
        env: environmentOf(options),
        stdio: [
            "ignore",
            "pipe",
            "pipe",
            options.report ? "pipe" : "ignore",
            ...(isKept(options) ? (["ipc"] as const) : []),
        ],
    });
    running.add(child);
    return child;
}

/** True if the process is kept for the next run. An ES module needs a new process, because files from `import` cannot be loaded again. */
const isKept = ({ project, report, asInstalled }: ChildOptions) =>
    !project.isModule && !report && !asInstalled;

const keyOf = (options: ChildOptions) =>
    isKept(options) ? `${options.project.directory} ${options.project.entryPoint}` : "";

/** The program's exit code, from a process that ends or waits for the next run. */
async function ended(child: ChildProcess, signal: AbortSignal): Promise<number> {
    const message = once(child, "message", { signal }) as Promise<[{ exitCode: number }]>;
    const close = once(child, "close", { signal }) as Promise<[number | null]>;
    return Promise.race([
        message.then(([{ exitCode }]) => exitCode),
        close.then(([code]) => code ?? 255),
    ]);
}

/**
 * Keeps the process for the next run of its program, unless the engine has failed. A log message about a resource that was never created
 * waits forever for its URN, and the messages of later runs would wait behind it.
 */
function keep(child: ChildProcess, options: ChildOptions, engineFailed: boolean): void {
    const left = (runsLeft.get(child) ?? RUNS_OF_A_PROCESS) - 1;
    runsLeft.set(child, left);
    if (child.exitCode === null && child.signalCode === null && !engineFailed && left > 0) {
        const key = keyOf(options);
        idle.set(key, [...(idle.get(key) ?? []), child]);
    } else {
        end(child);
    }
}

function end(child: ChildProcess): void {
    child.kill("SIGKILL");
    running.delete(child);
}

/** Reads a stream until the signal, because another run may follow in the same process. */
function collect(stream: unknown, signal: AbortSignal, onText: (text: string) => void): void {
    if (stream instanceof Readable) {
        stream.setEncoding("utf8").on("data", onText);
        signal.addEventListener("abort", () => stream.off("data", onText));
    }
}

function argumentsOf(options: ChildOptions): string[] {
    const { project, report, asInstalled } = options;
    const runner = createRequire(import.meta.url).resolve("@pulumi/pulumi/cmd/run");
    const beside = (file: string) => ["--import", new URL(file, import.meta.url).href];
    return [
        ...project.nodeArgs,
        ...(project.typescript && !asInstalled ? ["--require", LOADER] : []),
        ...(report ? beside("./report-process.mjs") : []),
        ...(isKept(options) ? beside("./again.mjs") : []),
        runner,
        ...runnerArguments(options),
    ];
}

function runnerArguments({ project, at, address, preview }: ChildOptions): string[] {
    return [
        ...["--monitor", address, "--engine", address],
        ...["--project", at.project, "--stack", at.stack, "--organization", "organization"],
        ...["--root-directory", project.root, "--pwd", project.directory, "--parallel", "16"],
        ...(preview ? ["--dry-run"] : []),
        project.entryPoint,
    ];
}

function environmentOf(options: ChildOptions): NodeJS.ProcessEnv {
    const { project, asInstalled } = options;
    // Not the environment of the test runner: the program must not find a kubeconfig or a loader there.
    return {
        PATH: process.env["PATH"],
        HOME: process.env["HOME"],
        ...(!asInstalled && {
            NODE_OPTIONS: `--import ${new URL("./quick-start.mjs", import.meta.url).href}`,
        }),
        ...(asInstalled && project.typescript && { PULUMI_NODEJS_TYPESCRIPT: "true" }),
        PULUMI_CONFIG: JSON.stringify(options.config),
        PULUMI_CONFIG_SECRET_KEYS: JSON.stringify(options.secretKeys),
        ...options.environment,
    };
}

/** Kills a program that exceeds the timeout, or that keeps running after its engine has shut down. */
function endInTime(
    child: ChildProcess,
    timeout: number,
    engineFailed: () => boolean,
    onTimeout: () => void,
): () => void {
    const started = Date.now();
    let failedAt: number | undefined;
    const watch = setInterval(() => {
        const now = Date.now();
        failedAt ??= engineFailed() ? now : undefined;
        if (now - started > timeout) {
            onTimeout();
            child.kill("SIGKILL");
        } else if (failedAt !== undefined && now - failedAt > NOTICE_MILLISECONDS) {
            child.kill("SIGKILL");
        }
    }, 100);
    return () => {
        clearInterval(watch);
    };
}
