// The Pulumi stack `sandbox`: its configuration on this machine, and the calls of Pulumi's CLI.

import { execa } from "execa";
import { createHash } from "node:crypto";
import {
    existsSync,
    mkdirSync,
    readFileSync,
    readdirSync,
    rmSync,
    symlinkSync,
    writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { parse, parseDocument, stringify } from "yaml";
import { SANDBOX_STORE } from "./cluster/object-store.js";
import { CLOUD_ZONES, FIRST, kubeconfigOf } from "./cluster/plan.js";
import { run } from "./command.js";
import { SandboxError } from "./failure.js";
import { addonFor, ADDONS, HELPER_IMAGES, imageFor, isSimulator } from "./images/index.js";
import { cloudDirectory, programDirectory, stateDirectory } from "./places.js";
import { identify } from "./process-identity.js";
import { preparePulumi, type PreparedPulumi } from "./pulumi/home.js";
import type { TreeObject } from "./pulumi/property-tree.js";
import { idFromInputs } from "./pulumi/resource-gcp/kinds/index.js";
import { valueAt } from "./pulumi/property-path.js";
import { binary, isBuilt } from "./tools.js";

/** Quotes the texts that Pulumi's YAML reader would take for times or numbers. */
export const AS_PULUMI_READS = { compat: "yaml-1.1" } as const;

const QUORUM = join(programDirectory, "cli/quorum.cjs");

const STACK = "sandbox";

/** Pulumi's commands that run the program. The others need only its configuration. */
const RUNS_PROGRAM = new Set(["up", "update", "preview", "destroy", "refresh", "watch", "import"]);

/** Options of `make up`. */
export interface Wishes {
    readonly engine?: string | undefined;
    readonly image?: string | undefined;
    readonly addon?: string | undefined;
    readonly platform?: Platform | undefined;
}

/** The source of the program's Kubernetes cluster. */
export type Platform = (typeof PLATFORMS)[number];
export const PLATFORMS = ["existing", "gke"] as const;

/** Values of a stack's configuration file, key -> value. */
type Config = Record<string, unknown>;

interface ConfigFile {
    config?: Config;
    encryptionsalt?: string;
}

/** Files of the stack that stay between runs. */
const stackDirectory = (): string => stateDirectory("pulumi");

/** Directory with a copy of the project file and with this machine's configuration. */
const projectDirectory = (): string => join(stackDirectory(), "project");

const configFile = (): string => join(projectDirectory(), `Pulumi.${STACK}.yaml`);

function readConfigFile(file: string): ConfigFile {
    return existsSync(file) ? ((parse(readFileSync(file, "utf8")) ?? {}) as ConfigFile) : {};
}

/**
 * The stack's configuration in the checkout, including the values that all stacks share (Pulumi.yaml). So options of `make up` take
 * precedence over shared values, and a changed shared value does not reach the stack before its copy is renewed; see writeConfig.
 */
export function checkedInConfig(): Config {
    const read = (name: string) =>
        Object.entries(readConfigFile(join(programDirectory, name)).config ?? {});
    const shared = read("Pulumi.yaml").map(([key, declared]) => [
        key,
        (declared as { value: unknown }).value,
    ]);
    const values = [...shared, ...read(`Pulumi.${STACK}.yaml`)] as [string, unknown][];
    // Keys without a namespace belong to the project. Pulumi adds the namespace when it first changes a file.
    return Object.fromEntries(
        values.map(([key, value]) => [key.includes(":") ? key : `quorum:${key}`, value]),
    );
}

/** The stack's configured engine. */
export function configuredEngine(): string {
    const checkedIn = checkedInConfig();
    const present = readConfigFile(configFile()).config ?? {};
    const engine = present["quorum:engine"] ?? checkedIn["quorum:engine"];
    return typeof engine === "string" ? engine : "mysql";
}

/** The stack's configured platform. */
export function configuredPlatform(): Platform {
    const platform = readConfigFile(configFile()).config?.["quorum:platform"];
    return platform === "gke" ? "gke" : "existing";
}

/** The requested image, or else the stack's configured one. Undefined: the engine's default. */
export function configuredImage(wishes: Wishes): string | undefined {
    if (wishes.image !== undefined) return wishes.image;
    if (wishes.engine !== undefined) return imageFor(wishes.engine);
    const checkedIn = checkedInConfig();
    const present = readConfigFile(configFile()).config ?? checkedIn;
    const image = present["quorum:image"];
    return typeof image === "string" ? image : undefined;
}

/** Settings of an add-on. As for the database, the default image is the sandbox's own. */
function addonSettings(addon: string, config: Config): Config | undefined {
    const { image, ...rest } = (config[`quorum:${addon}`] ?? {}) as Config;
    const isOurs = typeof image === "string" && image.startsWith("localhost/");
    const recipe = addonFor(String(config["quorum:engine"]), addon);
    const own = addonsOf(config).includes(addon) && recipe ? imageFor(recipe) : undefined;
    const wanted = image === undefined || isOurs ? own : image;
    const settings = { ...rest, ...(wanted !== undefined && { image: wanted }) };
    return Object.keys(settings).length > 0 ? settings : undefined;
}

/** Settings of the add-on backup. The default store is the sandbox's own. */
function backupSettings(config: Config): Config | undefined {
    const { store = SANDBOX_STORE, ...rest } = (config["quorum:backup"] ?? {}) as Config;
    const isNeeded =
        addonsOf(config).includes("backup") || !isDeepStrictEqual(store, SANDBOX_STORE);
    const settings = { ...rest, ...(isNeeded && { store }) };
    return Object.keys(settings).length > 0 ? settings : undefined;
}

const addonsOf = (config: Config): string[] => {
    const addons = config["quorum:addons"];
    return Array.isArray(addons) ? addons.map(String) : [];
};

/** The requested add-on, or else the stack's configured ones. */
export function configuredAddons(wishes: Wishes): string[] {
    return wishes.addon === undefined
        ? addonsOf(readConfigFile(configFile()).config ?? {})
        : [wishes.addon];
}

/** The project on the stand-in for Google Cloud. */
const CLOUD_PROJECT = "quorum-sandbox";

/**
 * Configuration that a stack needs on the stand-in for Google Cloud. It is applied only when the stack moves there, so that later changes
 * by the user stay.
 */
const ON_GKE: Config = {
    "quorum:platform": "gke",
    // With deletion protection, `make down` would need a second step.
    "quorum:gke": { project: CLOUD_PROJECT, deletionProtection: false },
    "quorum:zones": CLOUD_ZONES.slice(0, 3),
    "quorum:storage": { driver: "gce-disk", size: "10Gi" },
    "quorum:machines": { type: "e2-standard-4" },
    "gcp:project": CLOUD_PROJECT,
};

/** Returns a configuration with the requested options. Does not change its argument. */
export function applyWishes(config: Config, wishes: Wishes): Config {
    const result = { ...config };
    const engine = wishes.engine ?? result["quorum:engine"];
    if (wishes.engine !== undefined && wishes.engine !== result["quorum:engine"]) {
        // The version and the image belong to the previous engine.
        delete result["quorum:version"];
        delete result["quorum:image"];
        result["quorum:engine"] = wishes.engine;
        // The checked-in engine gets its checked-in version again, which is that of the sandbox's image.
        const { "quorum:engine": own, "quorum:version": version } = checkedInConfig();
        if (wishes.engine === own) result["quorum:version"] = version;
    }
    if (wishes.image !== undefined) {
        result["quorum:image"] = wishes.image;
    } else if (result["quorum:image"] === undefined && typeof engine === "string") {
        const image = imageFor(engine);
        if (image !== undefined) result["quorum:image"] = image;
        // A simulator can imitate an older version than the engine's default.
        if (image && isSimulator(image)) result["quorum:version"] ??= image.split(":").at(-1);
    }
    if (wishes.addon !== undefined) result["quorum:addons"] = [wishes.addon];
    if (wishes.addon === "kine" && engine === "mysql")
        result["quorum:allowChanges"] ??= ["trust:kine"];
    if (wishes.platform === "gke" && result["quorum:platform"] !== "gke") {
        Object.assign(result, ON_GKE);
    }
    for (const [key, image] of Object.entries(HELPER_IMAGES)) result[`quorum:${key}`] ??= image;
    result["quorum:backup"] = backupSettings(result);
    const addons = ADDONS.map((addon) => [`quorum:${addon}`, addonSettings(addon, result)]);
    const all = Object.entries({ ...result, ...(Object.fromEntries(addons) as Config) });
    return Object.fromEntries(all.filter(([, value]) => value !== undefined));
}

const BASE_MARK = "base.sha256";

/** The project file with the sandbox's images for Quorum's own programs, because no stack can pull the default ones here. */
function sandboxProject(): string {
    const project = parseDocument(readFileSync(join(programDirectory, "Pulumi.yaml"), "utf8"));
    for (const [key, value] of Object.entries(HELPER_IMAGES))
        project.setIn(["config", key], { value });
    return project.toString();
}

function copyProjectFile(): void {
    mkdirSync(projectDirectory(), { recursive: true });
    writeFileSync(join(projectDirectory(), "Pulumi.yaml"), sandboxProject());
}

/**
 * Writes this machine's copy of the stack's configuration. The checked-in files are never changed. When they change, the copy starts again
 * from them. Until then, it keeps the user's settings.
 */
function writeConfig(wishes: Wishes): void {
    const project = projectDirectory();
    copyProjectFile();
    const checkedIn = checkedInConfig();
    const hash = createHash("sha256").update(JSON.stringify(checkedIn)).digest("hex");
    const mark = join(project, BASE_MARK);
    const present = readConfigFile(configFile());
    const isCurrent = existsSync(mark) && readFileSync(mark, "utf8") === hash;
    const base = isCurrent ? present : { ...present, config: checkedIn };
    const config = applyWishes(base.config ?? {}, wishes);
    writeFileSync(configFile(), stringify({ ...base, config }, AS_PULUMI_READS));
    writeFileSync(mark, hash);
}

/** Pulumi's CLI, with the environment for it and for every command that is printed or run for the user. */
export type Toolbox = PreparedPulumi;

/** Prepares Pulumi's CLI. The sandbox's kubectl is first in PATH. */
export async function openToolbox(): Promise<Toolbox> {
    const prepared = await preparePulumi({
        stateDir: stackDirectory(),
        // The cloud outlives the stack, because disks may be kept. It is deleted with the sandbox.
        cloud: cloudDirectory(),
    });
    const path = prepared.env["PATH"] ?? process.env["PATH"] ?? "";
    const kubectl = isBuilt("kubernetes") ? `${dirname(binary("kubernetes", "kubectl"))}:` : "";
    return {
        ...prepared,
        env: {
            ...prepared.env,
            PATH: `${kubectl}${path}`,
            KUBECONFIG: kubeconfigOf(FIRST),
            PULUMI_STACK: STACK,
        },
    };
}

/** Pids of the processes that hold the stack's lock, from the lock files of Pulumi's file backend. */
function lockHolders(): number[] {
    const folder = join(stackDirectory(), "stacks", ".pulumi", "locks");
    if (!existsSync(folder)) return [];
    return (
        readdirSync(folder, { recursive: true, encoding: "utf8" })
            // .../PROJECT/STACK/ID.json: locks of other stacks do not matter.
            .filter((name) => basename(dirname(name)) === STACK && name.endsWith(".json"))
            .map((name) => {
                const lock = JSON.parse(readFileSync(join(folder, name), "utf8")) as {
                    pid: number;
                };
                return lock.pid;
            })
    );
}

/** @throws SandboxError while a Pulumi command works on the stack. */
export function refuseWhileInUse(): void {
    const living = lockHolders().find((pid) => identify(pid) !== undefined);
    if (living !== undefined) {
        throw new SandboxError(
            `Another Pulumi command (pid ${living}) works on the ${STACK} stack; wait for it or end it.`,
        );
    }
}

/** Removes the lock that a killed update has left. Refuses if the lock's holder lives. */
async function releaseDeadLock(tools: Toolbox): Promise<void> {
    refuseWhileInUse();
    if (lockHolders().length === 0) return;
    await run(tools.pulumi, ["cancel", "--yes"], {
        cwd: projectDirectory(),
        env: tools.env,
    });
}

interface Resource {
    readonly urn: string;
    readonly type: string;
    readonly id?: string;
    readonly inputs?: TreeObject;
}

interface Deployment {
    readonly resources?: readonly Resource[];
    readonly pending_operations?: readonly { readonly type: string; readonly resource: Resource }[];
}

async function deploymentOf(tools: Toolbox): Promise<Deployment> {
    const text = await run(tools.pulumi, ["stack", "export"], {
        cwd: projectDirectory(),
        env: tools.env,
    });
    return (JSON.parse(text) as { deployment?: Deployment }).deployment ?? {};
}

/** Creates the stack and its configuration, and removes the lock of a killed update. */
export async function openStack(tools: Toolbox, wishes: Wishes): Promise<void> {
    writeConfig(wishes);
    const options = { cwd: projectDirectory(), env: tools.env };
    // `pulumi stack select` would write to the checkout's settings. PULUMI_STACK selects the stack without that.
    const stacks = JSON.parse(await run(tools.pulumi, ["stack", "ls", "--json"], options)) as {
        name: string;
    }[];
    if (!stacks.some(({ name }) => name === STACK || name.endsWith(`/${STACK}`))) {
        await run(tools.pulumi, ["stack", "init", STACK, "--no-select"], options);
    }
    await releaseDeadLock(tools);
}

/** Runs Pulumi's CLI in the foreground. Ctrl-C goes to the CLI, and this process waits until the CLI has ended. */
async function runInForeground(
    program: string,
    args: readonly string[],
    options: { cwd: string; env: Record<string, string> },
): Promise<void> {
    const ignore = () => undefined;
    process.on("SIGINT", ignore);
    try {
        const done = await execa(program, args, { ...options, stdio: "inherit", reject: false });
        if (done.failed) {
            const how = done.exitCode === undefined ? "was ended" : `ended with ${done.exitCode}`;
            throw new SandboxError(`"pulumi ${args[0] ?? ""}" ${how}; see its output above.`);
        }
    } finally {
        process.off("SIGINT", ignore);
    }
}

/** Runs `pulumi ARGS` on the stack, with its configuration. */
export async function runPulumi(tools: Toolbox, args: readonly string[]): Promise<void> {
    const isAboutOther =
        args[0] === "stack" && ["init", "select", "rename"].includes(args[1] ?? "");
    if (isAboutOther || args.some((word) => /^(-s|--stack)(=|$)/.test(word))) {
        throw new SandboxError(
            `"make pulumi" always works on the stack "${STACK}". For another stack, run "make shell".`,
        );
    }
    const runsProgram = RUNS_PROGRAM.has(args[0] ?? "");
    await runInForeground(
        tools.pulumi,
        runsProgram ? [...args, "--config-file", configFile()] : args,
        { cwd: runsProgram ? programDirectory : projectDirectory(), env: tools.env },
    );
}

/** Fills a folder with links to the checkout, except its project and stack files. There, `npx pulumi` and `npm run` download no CLI. */
export function linkCheckout(folder: string, pulumi: string): void {
    const link = (target: string, name: string) => {
        const path = join(folder, name);
        mkdirSync(dirname(path), { recursive: true });
        rmSync(path, { force: true });
        symlinkSync(target, path);
    };
    const linkEntries = (below: string, except: RegExp) => {
        for (const name of readdirSync(join(programDirectory, below))) {
            if (!except.test(name)) link(join(programDirectory, below, name), join(below, name));
        }
    };
    linkEntries(".", /^(Pulumi\.|\.|node_modules$)/);
    // Without npm's hidden lockfile, `make` would install the packages again.
    linkEntries("node_modules", /^\.(?!package-lock\.json$)/);
    link(pulumi, "node_modules/.bin/pulumi");
}

/**
 * Runs a shell in which `pulumi` and `kubectl` reach the sandbox, for further stacks. It starts beside this machine's configuration of the
 * stack, with links to the rest of the checkout. So `--copy-config-from` finds that configuration, and no command changes the checkout.
 */
export async function runShell({ pulumi, env }: Toolbox): Promise<void> {
    linkCheckout(projectDirectory(), pulumi);
    copyProjectFile();
    const commands = join(stackDirectory(), "bin");
    rmSync(commands, { recursive: true, force: true });
    mkdirSync(commands, { recursive: true });
    for (const name of ["quorum", "kubectl-quorum"]) symlinkSync(QUORUM, join(commands, name));
    const ignore = () => undefined;
    process.on("SIGINT", ignore);
    try {
        await execa(process.env["SHELL"] ?? "sh", {
            cwd: projectDirectory(),
            env: {
                ...env,
                PATH: `${commands}:${dirname(pulumi)}:${env["PATH"]!}`,
                PULUMI_STACK: undefined,
                // Otherwise `make` in this shell takes itself for a part of `make shell`, and prints its folder.
                MAKELEVEL: undefined,
                MAKEFLAGS: undefined,
            },
            stdio: "inherit",
            reject: false,
        });
    } finally {
        process.off("SIGINT", ignore);
    }
}

/** The provider's ID of a resource whose creation was interrupted. Undefined if it does not follow from the inputs. */
export function pendingId({ type, inputs = {} }: Resource): string | undefined {
    if (type.startsWith("gcp:")) return idFromInputs(type, inputs);
    if (!type.startsWith("kubernetes:")) return undefined;
    const name = valueAt(inputs, ["metadata", "name"]);
    const namespace = valueAt(inputs, ["metadata", "namespace"]);
    if (typeof name !== "string") return undefined;
    return typeof namespace === "string" ? `${namespace}/${name}` : name;
}

/**
 * Clears the pending operations of a killed update, after which Pulumi does not know whether the resources exist that it was creating. It
 * looks for those whose IDs are passed to it. It forgets the others, and the next update creates them again.
 */
async function settlePending(tools: Toolbox): Promise<void> {
    const { pending_operations: pending = [] } = await deploymentOf(tools);
    if (pending.length === 0) return;
    const known = pending
        .filter(({ type }) => type === "creating")
        .flatMap(({ resource }) => {
            const id = pendingId(resource);
            return id === undefined ? [] : [resource.urn, id];
        });
    await runPulumi(tools, [
        ...["refresh", "--yes", "--skip-preview", "--clear-pending-creates"],
        ...known.map((text) => `--import-pending-creates=${text}`),
    ]);
}

/**
 * Sets `quorum:adopt` if an earlier stack has left disks and passwords. `make down` keeps them (`storage.onDelete: keep`), and a new stack
 * refuses to create them again unless it may adopt them.
 */
async function adoptWhatWasKept(tools: Toolbox): Promise<void> {
    const file = readConfigFile(configFile());
    const config = file.config ?? {};
    if (config["quorum:adopt"] !== undefined) return;
    const kept = await passwordsOf(config, tools);
    const { resources = [] } = await deploymentOf(tools);
    if (kept === undefined || resources.some(({ id }) => id === kept)) return;
    console.log(
        `Adopting the disks and passwords of ${String(config["quorum:name"])}, which an earlier stack has kept.`,
    );
    writeFileSync(
        configFile(),
        stringify({ ...file, config: { ...config, "quorum:adopt": true } }, AS_PULUMI_READS),
    );
}

/** ID of the Secret with a cluster's passwords. Undefined if there is none. */
async function passwordsInKubernetes(
    name: string,
    wished: unknown,
    tools: Toolbox,
): Promise<string | undefined> {
    const namespace = typeof wished === "string" ? wished : name;
    const secret = `${name}-credentials`;
    const found = await run(
        "kubectl",
        [
            ...["get", "secret", secret, "--namespace", namespace],
            ...["--ignore-not-found", "--output=name"],
        ],
        { env: tools.env },
    );
    return found === "" ? undefined : `${namespace}/${secret}`;
}

/** ID of the cloud's secret with a cluster's passwords. On Google Cloud, the Kubernetes cluster is deleted with the stack. */
function passwordsInCloud(name: string): string | undefined {
    const id = `projects/${CLOUD_PROJECT}/secrets/quorum-${name}-credentials`;
    return existsSync(join(cloudDirectory(), `${id}.json`)) ? id : undefined;
}

/** ID of the object with the passwords of the stack's database, if it exists. It stays as long as the data. */
async function passwordsOf(config: Config, tools: Toolbox): Promise<string | undefined> {
    const name = config["quorum:name"];
    if (typeof name !== "string") return undefined;
    return config["quorum:platform"] === "gke"
        ? passwordsInCloud(name)
        : passwordsInKubernetes(name, config["quorum:namespace"], tools);
}

/** @throws SandboxError if the sandbox has the data of another engine. The stack's configuration stays as it is. */
export async function refuseOtherEngine(tools: Toolbox, engine: string): Promise<void> {
    const present = configuredEngine();
    if (engine === present) return;
    if ((await passwordsOf(readConfigFile(configFile()).config ?? {}, tools)) === undefined) return;
    throw new SandboxError(
        `The sandbox has the data of a database of ${present}. To delete it and start with ${engine}: make stop && make up ENGINE=${engine}`,
    );
}

/** Runs `pulumi up`, also after an interrupted update and after `make down`. */
export async function bringUp(tools: Toolbox): Promise<void> {
    await settlePending(tools);
    await adoptWhatWasKept(tools);
    await runPulumi(tools, ["up", "--yes", "--skip-preview", "--suppress-outputs"]);
}

/** True if there is a stack. */
export function hasStack(): boolean {
    return existsSync(configFile());
}

/** The stack's outputs; secrets stay hidden. */
export async function stackOutputs(tools: Toolbox): Promise<Record<string, unknown>> {
    const text = await run(tools.pulumi, ["stack", "output", "--json"], {
        cwd: projectDirectory(),
        env: tools.env,
    });
    return JSON.parse(text) as Record<string, unknown>;
}

/** Runs the command `quorum` on the stack's database, in the foreground. Resolves to its exit code. */
export async function runQuorum(tools: Toolbox, command: string): Promise<number> {
    const { cluster } = await stackOutputs(tools);
    if (typeof cluster !== "string") {
        console.log('The stack has no database; "make up" creates it.');
        return 1;
    }
    const { exitCode = 1 } = await execa("node", [QUORUM, command, cluster], {
        stdio: "inherit",
        reject: false,
        env: tools.env,
    });
    return exitCode;
}
