// Stand-ins for Pulumi plugins: small programs that the sandbox installs in place of the real ones.

import { createHash } from "node:crypto";
import {
    chmodSync,
    mkdirSync,
    readdirSync,
    readFileSync,
    renameSync,
    writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

const sources = dirname(fileURLToPath(import.meta.url));
/** The sources that the stand-ins for Google's plugins share with the sandbox. */
const cloudSources = join(dirname(sources), "cloud");
const requireHere = createRequire(import.meta.url);

/** A plugin that the CLI or a kubeconfig starts. */
export interface Plugin {
    /** The plugin's name. The source of a stand-in is in the folder with this name. */
    readonly name: string;
    /** The name of the executable file. */
    readonly executable: string;
    /** The SDK package whose version the plugin must have. */
    readonly sdk: string;
}

/** A plugin that has a stand-in here. */
export interface StandIn extends Plugin {
    readonly name:
        "language-nodejs" | "resource-gcp" | "resource-random" | "gke-gcloud-auth-plugin";
}

export const LANGUAGE_HOST: StandIn = {
    name: "language-nodejs",
    executable: "pulumi-language-nodejs",
    sdk: "@pulumi/pulumi",
};

/** This plugin has no stand-in. Where Pulumi's own cannot be downloaded, it is built from source (kubernetes-provider.ts). */
export const KUBERNETES: Plugin = {
    name: "resource-kubernetes",
    executable: "pulumi-resource-kubernetes",
    sdk: "@pulumi/kubernetes",
};

export const RANDOM: StandIn = {
    name: "resource-random",
    executable: "pulumi-resource-random",
    sdk: "@pulumi/random",
};

/** The stand-ins for Google's plugins. They are used with the sandbox's cloud, even if the real ones are installed. */
export const GOOGLE: StandIn = {
    name: "resource-gcp",
    executable: "pulumi-resource-gcp",
    sdk: "@pulumi/gcp",
};
export const GOOGLE_LOGIN: StandIn = {
    name: "gke-gcloud-auth-plugin",
    executable: "gke-gcloud-auth-plugin",
    sdk: "@pulumi/gcp",
};

function packageFile(packageName: string): string {
    return requireHere.resolve(`${packageName}/package.json`);
}

function versionOf(packageName: string): string {
    const file = packageFile(packageName);
    return (JSON.parse(readFileSync(file, "utf8")) as { version: string }).version;
}

/** The version that the SDK package asks for, without "v". A stand-in reports the same one. */
export function versionBeside({ sdk }: Plugin): string {
    return versionOf(sdk);
}

function sourceFiles(folder: string): string[] {
    return readdirSync(folder, { withFileTypes: true })
        .flatMap((entry) => {
            const path = join(folder, entry.name);
            if (entry.isDirectory()) return sourceFiles(path);
            return entry.name.endsWith(".ts") ? [path] : [];
        })
        .sort();
}

/** Changes with every source of a stand-in and with every package that is bundled into one. */
export function sourceHash(): string {
    const hash = createHash("sha256");
    for (const file of [...sourceFiles(sources), ...sourceFiles(cloudSources)])
        hash.update(file).update(readFileSync(file));
    for (const plugin of [LANGUAGE_HOST, KUBERNETES, RANDOM, GOOGLE])
        hash.update(versionBeside(plugin));
    for (const packageName of ["@grpc/grpc-js", "google-protobuf", "yaml"]) {
        hash.update(versionOf(packageName));
    }
    return hash.digest("hex").slice(0, 12);
}

/** The part of esbuild that is used here. */
interface Esbuild {
    build(options: Readonly<Record<string, unknown>>): Promise<unknown>;
}

/**
 * The bundler esbuild in the version of tsx. A bundle starts in a third of the time that the sources need, because these are compiled at
 * every start.
 */
async function findEsbuild(): Promise<Esbuild | undefined> {
    try {
        const file = createRequire(requireHere.resolve("tsx/package.json")).resolve("esbuild");
        const module = (await import(pathToFileURL(file).href)) as Esbuild & { default?: Esbuild };
        return module.default ?? module;
    } catch {
        return undefined;
    }
}

/** Bundles a stand-in into one file for Node.js. Returns false if there is no bundler. */
async function bundle(standIn: StandIn, file: string): Promise<boolean> {
    const esbuild = await findEsbuild();
    if (esbuild === undefined) return false;
    const unfinished = `${file}.${process.pid}`;
    await esbuild.build({
        entryPoints: [join(sources, standIn.name, "main.ts")],
        outfile: unfinished,
        bundle: true,
        platform: "node",
        target: "node26",
        format: "cjs",
        minifySyntax: true,
        legalComments: "none",
        logLevel: "silent",
        tsconfigRaw: "{}",
    });
    // Renamed when it is complete, because another run may be starting plugins from the same cache.
    renameSync(unfinished, file);
    return true;
}

function quoted(word: string): string {
    return `'${word.replaceAll("'", `'\\''`)}'`;
}

/** Writes a script that runs `command` with the arguments of the script. */
export function writeWrapper(
    file: string,
    command: readonly string[],
    environment: Readonly<Record<string, string>> = {},
): void {
    mkdirSync(dirname(file), { recursive: true });
    const variables = Object.entries(environment).map(
        ([name, value]) => `${name}=${quoted(value)}`,
    );
    const text = [
        "#!/bin/sh",
        ...variables.map((variable) => `export ${variable}`),
        // exec: the process that the CLI started, and will kill, is the plugin itself.
        `exec ${command.map(quoted).join(" ")} "$@"`,
        "",
    ].join("\n");
    const unfinished = `${file}.${process.pid}`;
    writeFileSync(unfinished, text);
    chmodSync(unfinished, 0o755);
    renameSync(unfinished, file);
}

/** Bundles a stand-in into the folder `bundles`, and writes the script `executable` that starts it. */
export async function installStandIn(
    standIn: StandIn,
    executable: string,
    bundles: string,
): Promise<void> {
    mkdirSync(bundles, { recursive: true });
    const file = join(bundles, `${standIn.name}.cjs`);
    const start = (await bundle(standIn, file))
        ? [process.execPath, file]
        : [
              process.execPath,
              "--import",
              pathToFileURL(requireHere.resolve("tsx")).href,
              join(sources, standIn.name, "main.ts"),
          ];
    writeWrapper(executable, start, {
        QUORUM_STANDIN_VERSION: versionBeside(standIn),
        QUORUM_STANDIN_SDK: dirname(packageFile(standIn.sdk)),
    });
}
