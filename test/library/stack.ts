// A stack of somebody who has installed the package: the real CLI and Pulumi's Kubernetes provider, on a scripted cluster.
import { execa } from "execa";
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { expect, inject } from "vitest";
import { parse, stringify } from "yaml";
import { programDirectory } from "../../sandbox/places.js";
import { preparePulumi, type PreparedPulumi } from "../../sandbox/pulumi/home.js";
import { AS_PULUMI_READS } from "../../sandbox/stack.js";
import { binary } from "../../sandbox/tools.js";
import { IS_LONG } from "../harness/depth.js";
import { QUICK_START } from "../harness/pods/stack.js";
import { type ScriptedCluster, ZONES } from "./kubelets.js";

/** What a program contains (fixtures/program.js). Quorum's own program takes only `args` and `kubeconfig`. */
export interface Scenario {
    /** Quorum's program; the component with `existingPlatform`, or with `opts.providers`; an inline program. */
    readonly entry: "program" | "existingPlatform" | "providers" | "inline";
    readonly args?: object;
    readonly kubeconfig?: string;
    /** The name of the component, and how many there are. */
    readonly component?: string;
    readonly count?: number;
    readonly options?: object;
    /** Arguments of the program's own provider. */
    readonly provider?: object;
    /** Options of a component above the database. */
    readonly parent?: object;
    /** A transform of the whole stack: it adds a label or a secret variable to the members' pods, or a suffix to the names of their StatefulSets. */
    readonly transform?: {
        readonly label?: string;
        /** Labels that all objects get. */
        readonly common?: object;
        /** Annotations that StatefulSets get. */
        readonly annotations?: object;
        readonly secret?: string;
        readonly name?: string;
        /** The resource for which Pulumi waits without an end, after it has created the object. */
        readonly stalled?: { readonly kind: string; readonly name: string };
    };
    readonly hook?: boolean;
    /** A folder in which two updates wait for each other, after both have looked at Kubernetes. */
    readonly meeting?: string;
    /** The database depends on its parent, or on a component whose child needs the database. */
    readonly dependency?: "parent" | "circle";
    /** Whether the program adds a ConfigMap below the component, and a Job below a member. */
    readonly child?: boolean;
    /** Whether there is a second component of the same name, below another parent. */
    readonly twin?: boolean;
    /** Whether the program creates the namespace and a StorageClass. */
    readonly ownNamespace?: boolean;
    /** Options of a resource for the database's namespace, whose provider takes an existing one over. It comes second if Quorum creates the namespace. */
    readonly namespaceResource?: object;
    /** Whether the kubeconfig of the program's own provider is an output. */
    readonly newKubernetes?: boolean;
    /** A secret annotation. */
    readonly secret?: string;
    /** The value of a ConfigMap that depends on the database. */
    readonly application?: string;
    readonly outputs?: boolean;
    readonly environment?: Readonly<Record<string, string>>;
}

/** Time limit of a command, in milliseconds. */
const TIMEOUT = IS_LONG ? 1_500_000 : 240_000;

export interface Result {
    readonly isOk: boolean;
    /** All output, without the project's name before keys. */
    readonly text: string;
}

export class Stack {
    /** The process of the last command. */
    private readonly running: { pid?: number | undefined } = {};

    private constructor(
        public readonly name: string,
        public readonly folder: string,
        private readonly prepared: PreparedPulumi,
        /** What every command begins with. */
        public base: Scenario,
    ) {}

    /** The stack's database has its name, three members of PostgreSQL, and a namespace of that name. */
    public static async create(
        cluster: ScriptedCluster,
        name: string,
        base: Scenario,
    ): Promise<Stack> {
        const folder = mkdtempSync(join(inject("installation"), `${name}-`));
        cpSync(join(import.meta.dirname, "fixtures"), folder, { recursive: true });
        const main =
            base.entry === "program"
                ? "../node_modules/@quorum-db/quorum/dist/index.js"
                : "index.js";
        const runtime = { name: "nodejs", options: { typescript: false } };
        writeFileSync(join(folder, "Pulumi.yaml"), stringify({ name: "quorum", main, runtime }));
        writeFileSync(join(folder, "package.json"), "{}");
        writeFileSync(join(folder, "kubeconfig"), cluster.plane.kubeconfig);
        const stack = new Stack(
            name,
            folder,
            await preparePulumi({ stateDir: join(folder, "state") }),
            base,
        );
        succeeded(await stack.pulumi({}, "stack", "init", name));
        return stack;
    }

    public readonly up = (change: Partial<Scenario> = {}, ...flags: string[]) =>
        this.run("up", change, flags);
    public readonly preview = (change: Partial<Scenario> = {}, ...flags: string[]) =>
        this.run("preview", change, flags);
    public readonly destroy = (...flags: string[]) =>
        this.pulumi({}, "destroy", "--yes", "--skip-preview", ...flags);

    /** Kills an update with SIGKILL as soon as a condition holds, and removes the stack's lock. */
    public async killed(change: Partial<Scenario>, isDue: () => Promise<boolean>): Promise<void> {
        let result: Result | undefined;
        const update = this.up({
            ...change,
            environment: { PULUMI_SKIP_CHECKPOINTS: "false" },
        }).then(
            (ended) => (result = ended),
            () => undefined,
        );
        while (!result && !(await isDue())) await setTimeout(100);
        expect(result?.text, "the update has ended too early").toBeUndefined();
        for (const pid of await familyOf(this.running.pid!))
            await execa("kill", ["-KILL", `${pid}`], { reject: false });
        await update;
        succeeded(await this.pulumi({}, "cancel", "--yes"));
    }

    /** The environment of the CLI. */
    public get environment(): Record<string, string> {
        return { ...this.prepared.env, KUBECONFIG: join(this.folder, "kubeconfig") };
    }

    /** Gives the program a copy of Pulumi's SDK that Quorum does not load. Returns the environment in which it finds its dependencies. */
    public installOwnSdk(): Record<string, string> {
        const packages = join(programDirectory, "node_modules");
        cpSync(join(packages, "@pulumi/pulumi"), join(this.folder, "node_modules/@pulumi/pulumi"), {
            recursive: true,
        });
        return { NODE_PATH: packages };
    }

    /** Runs any command of the CLI. */
    public pulumi(change: Partial<Scenario>, ...args: string[]): Promise<Result> {
        return this.execute(
            this.prepared.pulumi,
            [...args, "--non-interactive", "--color=never"],
            change,
        );
    }

    /** Runs a command line that a message has printed. Resolves to its output. */
    public async shell(line: string): Promise<string> {
        const { environment, folder } = this;
        const PATH = [dirname(binary("kubernetes")), environment["PATH"]].join(delimiter);
        const env = { ...environment, PATH, PULUMI_SKIP_CONFIRMATIONS: "true" };
        return (await execa("bash", ["-ec", line], { cwd: folder, env })).stdout;
    }

    /** The resources in the state. */
    public async resources(): Promise<
        { urn: string; protect?: boolean; retainOnDelete?: boolean }[]
    > {
        const { stdout } = await execa(this.prepared.pulumi, ["stack", "export"], {
            cwd: this.folder,
            env: this.prepared.env,
        });
        return (
            (JSON.parse(stdout) as { deployment: { resources?: [] } }).deployment.resources ?? []
        );
    }

    private run(command: string, change: Partial<Scenario>, flags: string[]): Promise<Result> {
        const { entry, args, kubeconfig } = this.scenarioOf(change);
        if (entry === "inline")
            return this.execute("node", ["inline.js", this.name, command, ...flags], change);
        if (entry === "program") this.configure({ ...args, kubeconfig });
        return this.pulumi(
            change,
            command,
            ...(command === "up" ? ["--yes", "--skip-preview"] : []),
            ...flags,
        );
    }

    private configure(keys: object): void {
        const file = join(this.folder, `Pulumi.${this.name}.yaml`);
        const config = Object.fromEntries(
            Object.entries(keys).map(([key, value]) => [`quorum:${key}`, value as unknown]),
        );
        writeFileSync(
            file,
            stringify(
                { ...(parse(readFileSync(file, "utf8")) as object), config },
                AS_PULUMI_READS,
            ),
        );
    }

    private scenarioOf(change: Partial<Scenario>): Scenario {
        const args = {
            name: this.name,
            engine: "postgresql",
            zones: ZONES,
            ...this.base.args,
            ...change.args,
        };
        return { ...this.base, ...change, args };
    }

    private async execute(
        file: string,
        args: string[],
        change: Partial<Scenario>,
    ): Promise<Result> {
        const scenario = this.scenarioOf(change);
        const kubeconfig = join(this.folder, "kubeconfig");
        const env = {
            ...this.prepared.env,
            ...{
                SCENARIO: JSON.stringify(scenario),
                KUBECONFIG: kubeconfig,
                WORKSPACE_KUBECONFIG: kubeconfig,
            },
            NODE_OPTIONS: QUICK_START,
            NODE_COMPILE_CACHE: join(inject("installation"), "compiled"),
            // Otherwise the CLI writes the whole state after each step. Only a killed update needs that.
            PULUMI_SKIP_CHECKPOINTS: "true",
            ...scenario.environment,
        };
        const { isOk, text } = await resultOf(file, args, { cwd: this.folder, env }, this.running);
        return { isOk, text: text.replaceAll(/(?<![\w:/])quorum:(?!index)(?=[a-z])/g, "") };
    }
}

/** Runs a command. Throws if it does not end by itself, because that would count as a refusal. */
export async function resultOf(
    file: string,
    args: readonly string[],
    place: { cwd: string; env: Record<string, string> },
    running: { pid?: number | undefined } = {},
): Promise<Result> {
    const options = { ...place, all: true, reject: false, timeout: TIMEOUT } as const;
    const command = execa(file, args, options);
    running.pid = command.pid;
    const { exitCode, all, timedOut, shortMessage } = await command;
    if (timedOut || exitCode === undefined) throw new Error(`${shortMessage!}\n${summaryOf(all)}`);
    return { isOk: exitCode === 0, text: all };
}

/** A process and its descendants. The CLI's plugins have process groups of their own. */
async function familyOf(pid: number): Promise<number[]> {
    const { stdout } = await execa("pgrep", ["-P", `${pid}`], { reject: false, lines: true });
    return [pid, ...(await Promise.all(stdout.map(Number).map(familyOf))).flat()];
}

const summaryOf = (text: string) =>
    text
        .slice(Math.max(0, text.indexOf("Diagnostics:")))
        .replaceAll(/^(.{1500}).+/gm, "$1 ...")
        .slice(-6000);

export function succeeded({ isOk, text }: Result): string {
    expect(isOk, summaryOf(text)).toBe(true);
    return text;
}

export function refused({ isOk, text }: Result): string {
    expect(isOk, summaryOf(text)).toBe(false);
    return text;
}
