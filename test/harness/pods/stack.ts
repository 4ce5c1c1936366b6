// A Pulumi stack for a test: the real program, the real CLI and the sandbox's Kubernetes. The stack has a configuration of its own, and
// never changes the checked-in files.
import { execa } from "execa";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { parse, stringify } from "yaml";
import { HELPER_IMAGES } from "../../../sandbox/images/index.js";
import { bucketDirectory, kubectl } from "../../../sandbox/index.js";
import { preparePulumi, type PreparedPulumi } from "../../../sandbox/pulumi/home.js";
import { AS_PULUMI_READS } from "../../../sandbox/stack.js";
import { eventually, type Namespace } from "./kubernetes.js";

const ROOT = path.resolve(import.meta.dirname, "../../..");

/** Option for Node.js that makes the program a third faster. `make up` and the tenants' example do not use it. */
export const QUICK_START = `--import ${new URL("../../../sandbox/pulumi-engine/quick-start.mjs", import.meta.url).href}`;

/** Configuration of a cluster, below the namespace `quorum`. */
export type Config = Record<string, unknown>;

const localStorage = (one: number, other: number) =>
    ({
        driver: "local",
        nodes: Object.fromEntries(
            ["a", "b", "c"].map((zone) => [zone, [`${zone}${one}`, `${zone}${other}`]]),
        ),
    }) as const;

/** Local disks, where the first member of each zone is on the zone's second node. */
export const OTHER_STORAGE = localStorage(2, 1);
/**
 * Local disks on the sandbox's nodes. A node has memory for three members, so test files that run at the same time start with different
 * nodes.
 */
export const LOCAL_STORAGE =
    process.env["VITEST_POOL_ID"] === "2" ? OTHER_STORAGE : localStorage(1, 2);

/** Output and exit code of a Pulumi command. */
export interface Result {
    readonly exitCode: number;
    readonly output: string;
    /** In milliseconds. */
    readonly duration: number;
}

/** The fields of a resource that are used here. All others are kept unchanged. */
export interface StateResource {
    readonly urn: string;
    readonly type: string;
    readonly custom: boolean;
    readonly id?: string;
    readonly parent?: string;
    readonly provider?: string;
    readonly dependencies?: readonly string[];
    readonly propertyDependencies?: Readonly<Record<string, readonly string[]>>;
    readonly deletedWith?: string;
    readonly protect?: boolean;
    readonly retainOnDelete?: boolean;
}

/** What `pulumi stack export` writes. */
export interface StackState {
    readonly version: number;
    readonly deployment: {
        readonly resources?: readonly StateResource[];
        readonly pending_operations?: readonly unknown[];
    };
}

/** How the CLI is run for a stack. */
export interface Runner {
    readonly pulumi: Pick<PreparedPulumi, "pulumi" | "env">;
    /** The keys that every configuration of the stack contains. */
    readonly config: Config;
    /** Whether a command that is not killed writes the state only at its end. Default: after each step. */
    readonly isQuick?: true;
    /** Called with the id of each CLI process. Such a process does not receive the terminal's Ctrl-C, so the caller must end it. */
    readonly onStart?: (pid: number) => void;
}

/** A Pulumi stack with its configuration. */
export class Stack {
    /** Whether the stack was created here and no command has run on it yet. */
    private isNew = false;
    /** Ids of the CLI processes that have not ended. */
    private readonly running = new Set<number>();

    private constructor(
        private readonly name: string,
        private readonly folder: string,
        private readonly runner: Runner,
    ) {}

    /**
     * Opens a stack, and creates it if it does not exist. `cloud` is the directory of the stand-in for Google Cloud, which platform gke
     * needs.
     */
    public static async open(name: string, kubeconfig: string, cloud?: string): Promise<Stack> {
        const { pulumi, env } = await preparePulumi({ ...(cloud !== undefined && { cloud }) });
        return Stack.openBy(name, {
            pulumi: { pulumi, env: { ...env, KUBECONFIG: kubeconfig, NODE_OPTIONS: QUICK_START } },
            isQuick: true,
            config: HELPER_IMAGES,
        });
    }

    /** Opens a stack with a CLI and an environment of the caller. */
    public static async openBy(name: string, runner: Runner): Promise<Stack> {
        const folder = mkdtempSync(path.join(tmpdir(), "quorum-test-"));
        const stack = new Stack(name, folder, runner);
        stack.configure({});
        // The CLI stores the salt of the stack beside the program. The file of an interrupted run is deleted, because its stack may be gone
        // together with its sandbox.
        rmSync(path.join(ROOT, `Pulumi.${name}.yaml`), { force: true });
        await stack.select();
        // Only this process works on the stack of a test, so any lock is left over from a killed run.
        if (!stack.isNew) await stack.run(["cancel", "--yes"]);
        return stack;
    }

    private async select(): Promise<void> {
        const selected = await this.run(["stack", "select", "--create", this.name]);
        if (selected.exitCode !== 0) {
            throw new Error(`the stack ${this.name} cannot be opened\n${selected.output}`);
        }
        this.isNew = selected.output.includes("Created stack");
    }

    /** Recreates the stack without its resources, whether these still exist or not. */
    public async reset(): Promise<void> {
        if (this.isNew) return;
        await this.run(["stack", "rm", "--yes", "--force", this.name]);
        await this.select();
    }

    /** Applies a configuration. */
    public async up(config: Config, ...options: string[]): Promise<Result> {
        this.configure(config);
        return this.run(["up", "--yes", "--skip-preview", ...options]);
    }

    /** Applies a configuration with the program in another folder, such as a checkout of an earlier release. */
    public async upWith(program: string, config: Config, ...options: string[]): Promise<Result> {
        this.configure(config);
        return this.run(["up", "--yes", "--skip-preview", "--cwd", program, ...options]);
    }

    /**
     * Starts an update, and kills all its processes when `isSo` resolves to true, as if the machine had failed. Then unlocks the stack.
     * What the update has created stays.
     */
    public async killedUp(config: Config, isSo: () => Promise<boolean>): Promise<void> {
        this.configure(config);
        const { command, options } = this.command(["up", "--yes", "--skip-preview"]);
        const update = execa(this.runner.pulumi.pulumi, command, options);
        try {
            await eventually("the update to reach the point where it is killed", 120, isSo);
        } finally {
            killWithDescendants(update.pid!);
            await update;
        }
        await this.run(["cancel", "--yes"]);
    }

    /** Previews a configuration. */
    public async preview(config: Config, ...options: string[]): Promise<Result> {
        this.configure(config);
        return this.run(["preview", ...options]);
    }

    /** Starts `quorum rehearse` for a configuration, in a process group of its own as in a terminal. It does not reject. */
    public rehearse(config: Config, ...options: string[]) {
        this.configure(config);
        const stack = ["--stack", this.name, "--config-file", this.configFile()];
        const started = execa(
            process.execPath,
            ["cli/quorum.cjs", "rehearse", ...stack, ...options],
            {
                ...this.command([]).options,
                stdin: "ignore",
                detached: true,
            },
        );
        const pid = started.pid!;
        this.running.add(pid);
        void started.then(() => this.running.delete(pid));
        return started;
    }

    /** Updates the state of the stack from the resources that exist. */
    public async refresh(...options: string[]): Promise<Result> {
        return this.run(["refresh", "--yes", "--skip-preview", ...options]);
    }

    public async destroy(...options: string[]): Promise<Result> {
        return this.run(["destroy", "--yes", "--skip-preview", ...options]);
    }

    /** Kills all commands that still run, because a failed test may have left an update. */
    public stop(): void {
        for (const pid of this.running) killWithDescendants(pid);
    }

    /** Removes the stack. Its resources must be gone by then. */
    public async remove(): Promise<void> {
        await this.run(["stack", "rm", "--yes", "--force", this.name]);
        rmSync(this.folder, { recursive: true, force: true });
    }

    /** The whole state of the stack. Secrets stay encrypted. */
    public async state(): Promise<StackState> {
        const file = path.join(this.folder, "state.json");
        succeeded(await this.run(["stack", "export", "--file", file]));
        return JSON.parse(readFileSync(file, "utf8")) as StackState;
    }

    /** Replaces the state of the stack. */
    public async replaceState(state: StackState): Promise<void> {
        const file = path.join(this.folder, "state.json");
        writeFileSync(file, JSON.stringify(state), { mode: 0o600 });
        succeeded(await this.run(["stack", "import", "--file", file]));
    }

    /** The outputs, with secrets in plain text. */
    public async outputs(): Promise<Record<string, unknown>> {
        const { stdout } = await execa(
            this.runner.pulumi.pulumi,
            ["stack", "output", "--json", "--show-secrets", ...this.selection()],
            {
                cwd: ROOT,
                env: this.runner.pulumi.env,
            },
        );
        return JSON.parse(stdout) as Record<string, unknown>;
    }

    private configure(config: Config): void {
        const keyed = Object.fromEntries(
            Object.entries({ ...this.runner.config, ...config }).map(([key, value]) => [
                `quorum:${key}`,
                value,
            ]),
        );
        writeFileSync(
            this.configFile(),
            stringify(
                {
                    // The salt that the CLI has written. If the configuration had another salt than the state, the CLI would derive two keys,
                    // which takes a second each.
                    ...(this.salt !== undefined && { encryptionsalt: this.salt }),
                    config: { "pulumi:disable-default-providers": ["kubernetes"], ...keyed },
                },
                AS_PULUMI_READS,
            ),
        );
    }

    private get salt(): unknown {
        const file = this.configFile();
        return existsSync(file)
            ? (parse(readFileSync(file, "utf8")) as { encryptionsalt?: unknown }).encryptionsalt
            : undefined;
    }

    private configFile(): string {
        return path.join(this.folder, "Pulumi.test.yaml");
    }

    private selection(): string[] {
        return ["--stack", this.name, "--non-interactive"];
    }

    private async run(args: string[]): Promise<Result> {
        this.isNew = false;
        const started = performance.now();
        const { command, options } = this.command(args);
        const { pulumi, onStart, isQuick } = this.runner;
        const running = execa(pulumi.pulumi, command, {
            ...options,
            env: { ...options.env, ...(isQuick && { PULUMI_SKIP_CHECKPOINTS: "true" }) },
            detached: onStart !== undefined,
        });
        const { pid } = running;
        if (pid !== undefined) {
            onStart?.(pid);
            this.running.add(pid);
        }
        const result = await running;
        if (pid !== undefined) this.running.delete(pid);
        return {
            exitCode: result.exitCode ?? 1,
            output: result.all,
            duration: performance.now() - started,
        };
    }

    private command(args: string[]) {
        // These have the stack's name as an argument. No other command relies on the selection, which a copy's stack changes.
        const isNamed = args[0] === "stack" && ["select", "rm"].includes(args[1]!);
        const own = isNamed ? ["--non-interactive"] : [...this.selection(), "--color", "never"];
        const file = ["up", "preview", "refresh", "destroy"].includes(args[0]!)
            ? ["--config-file", this.configFile()]
            : [];
        const options = {
            cwd: ROOT,
            env: this.runner.pulumi.env,
            all: true,
            reject: false,
        } as const;
        return { command: [...args, ...own, ...file], options };
    }
}

/** Kills a process and all its descendants. The CLI's plugins have process groups of their own, and would outlive the CLI. */
function killWithDescendants(root: number): void {
    const parents = new Map<number, number>();
    for (const name of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
        try {
            // proc(5): the process's name in brackets is followed by its state and its parent.
            const stat = readFileSync(`/proc/${name}/stat`, "utf8");
            parents.set(Number(name), Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[1]));
        } catch {
            // It has ended.
        }
    }
    const found = [root];
    for (const pid of found) {
        for (const [child, parent] of parents) if (parent === pid) found.push(child);
    }
    for (const pid of found) {
        try {
            process.kill(pid, "SIGKILL");
        } catch {
            // It has ended.
        }
    }
}

/** Throws an error with the whole output if a command failed. */
export function succeeded(result: Result): void {
    if (result.exitCode !== 0) {
        throw new Error(`exit code ${result.exitCode}\n${result.output}`);
    }
}

/** Removes everything that an earlier run has left of a test's cluster, including kept data and archives. */
export async function clear(stack: Stack, namespace: Namespace): Promise<void> {
    await removeCluster(namespace);
    rmSync(path.join(bucketDirectory(), namespace.name), { recursive: true, force: true });
    await stack.reset();
}

/** Removes the cluster and the stack of a test without `pulumi destroy`, which has tests of its own. */
export async function discard(stack: Stack, namespace: Namespace): Promise<void> {
    stack.stop();
    await removeCluster(namespace);
    await stack.remove();
}

async function removeCluster(namespace: Namespace): Promise<void> {
    await namespace.removeMembers();
    await namespace.remove();
    // The roles by which the cluster reads Secrets of other namespaces, and its users' Secrets there. A new stack would fail on them.
    const own = `--selector=app.kubernetes.io/instance=${namespace.name}`;
    await kubectl(["delete", "roles,rolebindings,secrets", own, "--all-namespaces"]);
}
