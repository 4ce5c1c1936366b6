// The sandbox's programs (tools/catalogue.ts). The cache keeps them by name and version.

import { execa } from "execa";
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { findOnPath } from "./command.js";
import { durationOf } from "./duration.js";
import { withLock } from "./lock.js";
import { cacheDirectory } from "./places.js";
import { type Tool, type ToolName, TOOLS } from "./tools/catalogue.js";
import { isAtLeast, type Source } from "./tools/source.js";

export type { ToolName };

/** The oldest CLI with the component hooks that the program uses. */
const LEAST_PULUMI = "3.238";

/** All tools except the Kubernetes provider, which is built only where the CLI cannot download it (pulumi/home.ts). */
export const ALL_TOOLS: readonly ToolName[] = TOOLS.map((tool) => tool.name).filter(
    (name) => name !== "pulumi-kubernetes",
);

/** The tools that `make up` needs with every engine. */
export const CLUSTER_TOOLS: readonly ToolName[] = ["etcd", "kubernetes", "coredns"];

export type Report = (line: string) => void;

function toolNamed(name: ToolName): Tool {
    return TOOLS.find((tool) => tool.name === name)!;
}

function folderOf({ name, version, recipe }: Tool): string {
    const suffix = recipe === undefined ? "" : `-r${recipe}`;
    return cacheDirectory("tools", `${name}-${version}${suffix}`);
}

/** The version of a tool, without "v". */
export function toolVersion(name: ToolName): string {
    return toolNamed(name).version;
}

/** Path of a tool's binary, whether it is built or not. For example `binary("kubernetes", "kubectl")`. */
export function binary(name: ToolName, file: string = name): string {
    return join(folderOf(toolNamed(name)), file);
}

/** Paths of all files of a tool. */
export const filesOf = (name: ToolName): string[] =>
    (toolNamed(name).binaries ?? [name]).map((file) => binary(name, file));

/** True if the tool is built. */
export function isBuilt(name: ToolName): boolean {
    return existsSync(folderOf(toolNamed(name)));
}

/**
 * The user's PATH, without the folders of packages that npm and npx add. There, `pulumi` is a package that downloads the CLI at its first
 * call. So `npx vitest` would run another CLI than `make up`, and none without a network.
 */
export const userPath = (): string =>
    (process.env["PATH"] ?? "")
        .split(delimiter)
        .filter((folder) => !folder.endsWith(join("node_modules", ".bin")))
        .join(delimiter);

/** The `pulumi` in the user's PATH if it is new enough. Otherwise the path of the one that the sandbox builds. */
export async function pulumiBinary(): Promise<string> {
    const own = findOnPath("pulumi", userPath());
    if (own === undefined) return binary("pulumi");
    const { stdout } = await execa(own, ["version"], {
        reject: false,
        env: { PULUMI_SKIP_UPDATE_CHECK: "true" },
    });
    return isAtLeast(stdout, LEAST_PULUMI) ? own : binary("pulumi");
}

async function sourceOf({ sources }: Tool): Promise<Source> {
    for (const source of sources.slice(0, -1)) if (await source.isAvailable()) return source;
    return sources.at(-1)!;
}

/** The tools among these that the machine lacks, each with the source that it will come from. */
export async function missingTools(
    names: readonly ToolName[],
): Promise<{ tool: Tool; source: Source }[]> {
    const usesOtherPulumi = names.includes("pulumi") && (await pulumiBinary()) !== binary("pulumi");
    const missing = TOOLS.filter(
        ({ name }) =>
            names.includes(name) && !isBuilt(name) && !(name === "pulumi" && usesOtherPulumi),
    );
    return Promise.all(missing.map(async (tool) => ({ tool, source: await sourceOf(tool) })));
}

async function install(tool: Tool, source: Source): Promise<void> {
    const { name, version, binaries = [name] } = tool;
    const work = cacheDirectory("build", `${name}-${version}`);
    const output = `${work}.out`;
    // An interrupted build leaves these folders. Go's own caches keep what it had compiled.
    for (const folder of [work, output]) {
        rmSync(folder, { recursive: true, force: true });
        mkdirSync(folder, { recursive: true });
    }
    await source.install({ name, version, binaries, work, output });
    mkdirSync(dirname(folderOf(tool)), { recursive: true });
    renameSync(output, folderOf(tool));
    rmSync(work, { recursive: true, force: true });
}

/**
 * Installs the tools that the cache does not have. Safe to interrupt at any point: a tool appears in the cache only when it is complete, and
 * the next run continues with the first that is missing.
 */
export async function ensureTools(names: readonly ToolName[], report: Report): Promise<void> {
    const missing = await missingTools(names);
    if (missing.length === 0) return;
    await withLock(
        cacheDirectory("tools.lock"),
        async () => {
            for (const { tool, source } of missing) {
                if (isBuilt(tool.name)) continue;
                const start = Date.now();
                report(
                    `get ${tool.name} from ${source.title} (usually ${durationOf(source.seconds)})`,
                );
                await install(tool, source);
                report(`got ${tool.name} in ${durationOf((Date.now() - start) / 1000)}`);
            }
        },
        (pid) => report(`wait for another build of the tools (pid ${pid})`),
    );
}
