// A PULUMI_HOME and an environment in which the Pulumi CLI works on this machine. Pulumi's own plugins are used where they are
// installed or can be downloaded. Elsewhere the Kubernetes provider is built from its source, and the sandbox's stand-ins take the
// place of the other plugins.

import { execa } from "execa";
import { randomBytes } from "node:crypto";
import {
    existsSync,
    mkdirSync,
    readdirSync,
    readFileSync,
    rmSync,
    statSync,
    utimesSync,
    writeFileSync,
} from "node:fs";
import { homedir } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import { Cloud } from "../cloud/store.js";
import { cloudEnvironment } from "../cloud/environment.js";
import { findOnPath, isExecutable } from "../command.js";
import { SandboxError } from "../failure.js";
import { withLock } from "../lock.js";
import { cacheDirectory, stateDirectory } from "../places.js";
import { binary, ensureTools, isBuilt, pulumiBinary, userPath, type Report } from "../tools.js";
import { releaseOf } from "./plugin-release.js";
import {
    GOOGLE,
    GOOGLE_LOGIN,
    installStandIn,
    KUBERNETES,
    LANGUAGE_HOST,
    RANDOM,
    sourceHash,
    versionBeside,
    writeWrapper,
    type Plugin,
} from "./stand-ins.js";

export interface PulumiOptions {
    /** PULUMI_HOME; a folder in the cache by default, named after the stand-ins' sources. */
    readonly home?: string;
    /** Where stacks and the passphrase are kept; in the sandbox's state by default. */
    readonly stateDir?: string;
    /**
     * The directory that stands in for Google Cloud (sandbox/cloud). With it, the stand-ins for Google's provider and login are always
     * used, so that nothing is ever created on Google Cloud.
     */
    readonly cloud?: string;
    /** Receives a message for each build, which may take minutes. What is in the cache is not built again. */
    readonly report?: Report;
}

/** The origin of one of Pulumi's own plugins. */
type Origin = "found on PATH" | "installed" | "downloaded" | "built from its source";

/** The plugins in use, to be shown to the user (describePlugins). */
export interface Plugins {
    /** The names of the stand-ins; empty if all plugins are Pulumi's own. */
    readonly standIns: readonly string[];
    /** Always Pulumi's own. It reports its release itself. */
    readonly kubernetesProvider: { readonly release: string; readonly origin: Origin };
}

export interface PreparedPulumi extends Plugins {
    /** The CLI. */
    readonly pulumi: string;
    /** Variables for the environment of every call of the CLI. */
    readonly env: Record<string, string>;
}

/** One line for each plugin that the user should know about. */
export function describePlugins({ standIns, kubernetesProvider }: Plugins): string[] {
    const { release, origin } = kubernetesProvider;
    return [
        `Kubernetes provider: Pulumi's release ${release}, ${origin}.`,
        ...standIns.map((name) => `The sandbox's own stand-in is used for ${name}.`),
    ];
}

/** The CLI looks for a plugin in the folder of the version that the SDK package asks for. */
function pluginFolder(home: string, plugin: Plugin): string {
    return join(home, "plugins", `${plugin.name}-v${versionBeside(plugin)}`);
}

/** Pulumi's own plugin of the wanted version in the user's PULUMI_HOME. */
function installedPlugin(plugin: Plugin): string | undefined {
    const userHome = process.env["PULUMI_HOME"] ?? join(homedir(), ".pulumi");
    const file = join(pluginFolder(userHome, plugin), plugin.executable);
    return isExecutable(file) ? file : undefined;
}

/** Lets the CLI download a plugin. Without a connection to the server, the CLI gives up by itself. */
async function download(pulumi: string, home: string, plugin: Plugin): Promise<boolean> {
    const name = plugin.name.replace("resource-", "");
    const { exitCode } = await execa(
        pulumi,
        ["plugin", "install", "resource", name, `v${versionBeside(plugin)}`],
        {
            reject: false,
            stdin: "ignore",
            // Not in the checkout: the CLI would read the project there, and refuses the folder while `npm pack` has a plugin file in it.
            cwd: home,
            env: { PULUMI_HOME: home, PULUMI_SKIP_UPDATE_CHECK: "true" },
        },
    );
    return exitCode === 0;
}

/** Makes one of Pulumi's own plugins available to the CLI; undefined if it is not installed and cannot be downloaded. */
async function provideOfficial(
    pulumi: string,
    home: string,
    plugin: Plugin,
): Promise<{ executable: string; origin: Origin } | undefined> {
    const onPath = findOnPath(plugin.executable);
    if (onPath !== undefined) return { executable: onPath, origin: "found on PATH" };
    const executable = join(pluginFolder(home, plugin), plugin.executable);
    const installed = installedPlugin(plugin);
    if (installed !== undefined) {
        // A script and not a link: the CLI skips links when it lists its plugins.
        if (resolve(installed) !== resolve(executable)) writeWrapper(executable, [installed]);
        return { executable, origin: "installed" };
    }
    if (await download(pulumi, home, plugin)) return { executable, origin: "downloaded" };
    return undefined;
}

async function provideKubernetes(
    pulumi: string,
    home: string,
    report: Report,
): Promise<Plugins["kubernetesProvider"]> {
    const official = await provideOfficial(pulumi, home, KUBERNETES);
    if (official !== undefined) {
        return { release: await releaseOf(official.executable), origin: official.origin };
    }
    await ensureTools(["pulumi-kubernetes"], report);
    const built = binary("pulumi-kubernetes", KUBERNETES.executable);
    writeWrapper(join(pluginFolder(home, KUBERNETES), KUBERNETES.executable), [built]);
    return { release: await releaseOf(built), origin: "built from its source" };
}

/** Returns true if the stand-in is used. */
async function provideRandom(pulumi: string, home: string): Promise<boolean> {
    if ((await provideOfficial(pulumi, home, RANDOM)) !== undefined) {
        return false;
    }
    const executable = join(pluginFolder(home, RANDOM), RANDOM.executable);
    await installStandIn(RANDOM, executable, join(home, "stand-ins"));
    return true;
}

async function provideLanguageHost(pulumi: string, home: string): Promise<boolean> {
    // The CLI prefers these to its plugins.
    const hasOwn =
        isExecutable(join(dirname(pulumi), LANGUAGE_HOST.executable)) ||
        findOnPath(LANGUAGE_HOST.executable) !== undefined;
    if (hasOwn) return false;
    // In plugins/ and not on PATH: in every run, the CLI prints a warning about plugins on PATH.
    const executable = join(pluginFolder(home, LANGUAGE_HOST), LANGUAGE_HOST.executable);
    await installStandIn(LANGUAGE_HOST, executable, join(home, "stand-ins"));
    return true;
}

/**
 * Disables the CLI's encrypted logs in its home, which take a third of its own time (measured with `--profiling`). The CLI has no option
 * for this, but it writes no logs if it cannot create their folder.
 */
function doWithoutLogs(home: string): void {
    const logs = join(home, "logs");
    rmSync(logs, { recursive: true, force: true });
    writeFileSync(logs, "No logs: sandbox/pulumi/home.ts\n");
}

const HOME_PREFIX = "pulumi-home-";

/** The list of a home's plugins. It is written when the home is complete, so that the next run has nothing to do. */
const READY = "ready.json";

/** The folder for the programs that kubeconfigs run. With the sandbox's cloud, it is the first on PATH. */
function toolsIn(home: string): string {
    return join(home, "bin");
}

async function provideGoogle(home: string): Promise<string[]> {
    const bundles = join(home, "stand-ins");
    await installStandIn(GOOGLE, join(pluginFolder(home, GOOGLE), GOOGLE.executable), bundles);
    await installStandIn(GOOGLE_LOGIN, join(toolsIn(home), GOOGLE_LOGIN.executable), bundles);
    return [GOOGLE.name, GOOGLE_LOGIN.name];
}

async function provideAll(
    pulumi: string,
    home: string,
    google: boolean,
    report: Report,
): Promise<Plugins> {
    const ready = join(home, READY);
    // A home refers to the built provider, which may have been removed from the cache.
    const key = () =>
        JSON.stringify([sourceHash(), pulumi, process.execPath, isBuilt("pulumi-kubernetes")]);
    if (existsSync(ready)) {
        const before = JSON.parse(readFileSync(ready, "utf8")) as { key: string; plugins: Plugins };
        if (before.key === key()) {
            utimesSync(ready, new Date(), new Date());
            return before.plugins;
        }
    }
    const standIns: string[] = [];
    if (await provideLanguageHost(pulumi, home)) standIns.push(LANGUAGE_HOST.name);
    const kubernetesProvider = await provideKubernetes(pulumi, home, report);
    if (await provideRandom(pulumi, home)) standIns.push(RANDOM.name);
    if (google) standIns.push(...(await provideGoogle(home)));
    doWithoutLogs(home);
    const plugins: Plugins = { standIns, kubernetesProvider };
    writeFileSync(ready, JSON.stringify({ key: key(), plugins }));
    if (dirname(home) === cacheDirectory()) removeOldHomes(home);
    return plugins;
}

/** Homes of older stand-ins are kept for this time, because a program may still be running from them. */
const KEEP_OTHER_HOMES_MILLISECONDS = 2 * 24 * 60 * 60 * 1000;

function removeOldHomes(current: string): void {
    const used = (folder: string) => {
        try {
            return statSync(join(folder, READY)).mtimeMs;
        } catch {
            // The home is not complete, because its preparation is running or was aborted. The age of the folder counts.
            return statSync(folder).mtimeMs;
        }
    };
    for (const name of readdirSync(cacheDirectory())) {
        const folder = cacheDirectory(name);
        if (!name.startsWith(HOME_PREFIX) || folder === current) continue;
        if (Date.now() - used(folder) > KEEP_OTHER_HOMES_MILLISECONDS) {
            rmSync(folder, { recursive: true, force: true });
        }
    }
}

/** The sandbox's own passphrase. It is generated once, and only its user can read it. */
function passphraseIn(directory: string): string {
    const file = join(directory, "passphrase");
    if (!existsSync(file)) {
        try {
            // "wx": if two runs start at once, one writes the file and the other reads it.
            writeFileSync(file, randomBytes(32).toString("hex"), { mode: 0o600, flag: "wx" });
        } catch (error) {
            if (!existsSync(file)) throw error;
        }
    }
    return readFileSync(file, "utf8").trim();
}

/** The variables for stacks in files in a directory, with a passphrase of their own. The directory is created if it is missing. */
export function backendIn(directory: string): Record<string, string> {
    const stacks = join(resolve(directory), "stacks");
    mkdirSync(stacks, { recursive: true });
    return {
        PULUMI_BACKEND_URL: `file://${stacks}`,
        PULUMI_CONFIG_PASSPHRASE: passphraseIn(directory),
        PULUMI_SKIP_UPDATE_CHECK: "true",
    };
}

async function findPulumi(): Promise<string> {
    const pulumi = await pulumiBinary();
    if (!isExecutable(pulumi)) {
        throw new SandboxError(
            `There is no Pulumi CLI on PATH, and none in the cache at ${pulumi}: build the sandbox's tools first.`,
        );
    }
    return pulumi;
}

/** Finds, downloads or builds the plugins, but prepares no place for stacks. `make tools` uses this function. */
export async function preparePlugins(
    options: Omit<PulumiOptions, "stateDir"> = {},
): Promise<Plugins & { readonly pulumi: string; readonly home: string }> {
    const pulumi = await findPulumi();
    const { cloud, report = () => undefined } = options;
    // A separate home: in a shared one, other runs would use the stand-in as Google's provider.
    const suffix = cloud === undefined ? "" : "-cloud";
    const home = options.home ?? cacheDirectory(`${HOME_PREFIX}${sourceHash()}${suffix}`);
    mkdirSync(home, { recursive: true });
    const plugins = await withLock(join(home, "prepare.lock"), () =>
        provideAll(pulumi, home, cloud !== undefined, report),
    );
    return { pulumi, home, ...plugins };
}

/**
 * Prepares everything that the Pulumi CLI needs. The second call finds all of it in the cache.
 *
 * @example
 *   const prepared = await preparePulumi();
 *   for (const line of describePlugins(prepared)) console.log(line);
 *   await execa(prepared.pulumi, ["up", "--yes", "--stack", "dev"], { env: prepared.env });
 */
export async function preparePulumi(options: PulumiOptions = {}): Promise<PreparedPulumi> {
    const { pulumi, home, standIns, kubernetesProvider } = await preparePlugins(options);
    const { cloud, stateDir = stateDirectory("pulumi") } = options;
    const folders = [...(cloud === undefined ? [] : [toolsIn(home)]), dirname(pulumi)];
    const isExpected = kubernetesProvider.release === versionBeside(KUBERNETES);
    return {
        pulumi,
        standIns,
        kubernetesProvider,
        env: {
            PULUMI_HOME: home,
            ...backendIn(stateDir),
            PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
            // The CLI serializes the whole state after each step. With this value, it collects that garbage less often.
            GOGC: "400",
            PULUMI_CREDENTIAL_STORE: "plaintext",
            PATH: [...folders, userPath()].join(delimiter),
            // In every run, the CLI warns if a provider is older than its SDK package. This variable disables the warning, and changes
            // nothing else that runs here (CLI 3.259). describePlugins shows the release to the user.
            ...(isExpected ? {} : { PULUMI_DEV: "true" }),
            ...(cloud === undefined ? {} : cloudEnvironment(new Cloud(cloud))),
        },
    };
}
