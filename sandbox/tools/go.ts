// Compiles a tool from its Go module. Each tool is a separate module, because the tools' dependencies conflict.

import { execa } from "execa";
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "../command.js";
import { SandboxError } from "../failure.js";
import { isAtLeast, type Order, type Source } from "./source.js";

/** The version that the go.mod files of this repository require. */
const LEAST_GO = "1.27";

interface ChangedModule {
    /** MODULE@VERSION */
    readonly module: string;
    /** Dependency -> the version whose source is compiled in its place. All other dependencies keep their versions. */
    readonly replaced?: Readonly<Record<string, string>>;
    /** Changes the files in a copy of the module, and in the copies of the replaced dependencies. */
    readonly prepare?: (folder: string, dependencies: Readonly<Record<string, string>>) => void;
}

interface Build {
    /** Duration with empty caches, estimated for two cores. */
    readonly seconds: number;
    /** Binary name -> main package. */
    readonly binaries: Readonly<Record<string, string>>;
    readonly requires?: readonly string[];
    readonly replaces?: readonly string[];
    readonly tags?: string;
    /** Package variable -> value, set by the linker. */
    readonly variables?: Readonly<Record<string, string>>;
    /** Source of a main package of our own. Among the binaries, its name is ".". */
    readonly main?: string;
    /** Built by `go install PACKAGE@VERSION`, for modules that need no go.mod of our own. */
    readonly install?: boolean;
    /** Folder of a module in this repository, which has its own go.mod. */
    readonly folder?: string;
    /** A module that is built in a copy: it is changed first, or it has `replace` directives, which `go install` refuses. */
    readonly changed?: ChangedModule;
}

export const compiled = (build: Build): Source => ({
    title: "its Go module",
    seconds: build.seconds,
    isAvailable: () => Promise.resolve(true),
    install: (order) => compile(build, order),
});

/** Files in a folder of a module, in place of binaries. Nothing is compiled. */
export const filesOfModule = (module: string, folder: string): Source => ({
    title: "its Go module",
    seconds: 10,
    isAvailable: () => Promise.resolve(true),
    install: async ({ version, binaries, work, output }) => {
        await requireGo();
        const download = ["mod", "download", "-json", `${module}@v${version}`];
        const { Dir } = JSON.parse(await run("go", download, { cwd: work })) as { Dir: string };
        for (const file of binaries) copyFileSync(join(Dir, folder, file), join(output, file));
    },
});

async function requireGo(): Promise<void> {
    const go = await execa("go", ["env", "GOVERSION"], {
        reject: false,
        env: { GOTOOLCHAIN: "local" },
    });
    if (go.exitCode !== 0) {
        throw new SandboxError(
            `Building the sandbox's tools needs Go ${LEAST_GO} or newer, and no "go" was found on PATH.`,
        );
    }
    if (!isAtLeast(go.stdout, LEAST_GO)) {
        throw new SandboxError(
            `Building the sandbox's tools needs Go ${LEAST_GO} or newer, and "go" on PATH is ${go.stdout}.`,
        );
    }
}

async function compile(build: Build, { name, version, work, output }: Order): Promise<void> {
    await requireGo();
    const go = async (args: readonly string[], env: Record<string, string> = {}) => {
        const run = await execa("go", args, {
            cwd: work,
            reject: false,
            all: true,
            env: {
                GOTOOLCHAIN: "local",
                GOFLAGS: "-mod=mod",
                GOWORK: "off",
                CGO_ENABLED: "0",
                // The compiler collects its garbage less often.
                GOGC: "400",
                ...env,
            },
        });
        if (run.exitCode !== 0) {
            const log = `${work}.log`;
            writeFileSync(log, run.all);
            throw new SandboxError(
                `Building ${name} ${version} failed at "go ${args[0]}": ` +
                    `${run.all.trim().split("\n").slice(-3).join(" | ")} (full output: ${log}).`,
            );
        }
        return run;
    };
    const variables = Object.entries(build.variables ?? {}).map(
        ([name, value]) => `-X ${name}=${value}`,
    );
    // No debug information, and inlining only in the standard library, whose JSON encoder writes Pulumi's state after each step.
    const flags = [
        "-trimpath",
        "-gcflags=all=-dwarf=false -c=1 -l",
        "-gcflags=std=-dwarf=false -c=1",
        "-ldflags",
        ["-s", "-w", ...variables].join(" "),
    ];
    if (build.tags !== undefined) flags.push("-tags", build.tags);
    if (build.install === true) {
        for (const main of Object.values(build.binaries)) {
            await go(["install", ...flags, `${main}@v${version}`], { GOBIN: output });
        }
    } else if (build.folder !== undefined) {
        const target = join(output, name);
        await go(["build", "-C", build.folder, ...flags, "-o", target], { GOFLAGS: "" });
    } else if (build.changed !== undefined) {
        const { module, replaced = {}, prepare } = build.changed;
        // Go's cache of modules is read-only.
        const copyOf = async (name: string) => {
            const { stdout } = await go(["mod", "download", "-json", name]);
            const copy = join(work, name.replaceAll(/\W/g, "-"));
            const { Dir: original } = JSON.parse(stdout) as { Dir: string };
            await execa("cp", ["--recursive", "--no-preserve=mode", original, copy]);
            return copy;
        };
        const source = await copyOf(module);
        const copies: Record<string, string> = {};
        for (const [name, version] of Object.entries(replaced)) {
            const copy = await copyOf(`${name}@${version}`);
            // With its own requirements, Go would raise the versions of other dependencies.
            writeFileSync(join(copy, "go.mod"), `module ${name}\ngo 1.24\n`);
            await go(["mod", "edit", `-replace=${name}=${copy}`, join(source, "go.mod")]);
            copies[name] = copy;
        }
        prepare?.(source, copies);
        for (const [file, name] of Object.entries(build.binaries)) {
            await go(["build", "-C", source, ...flags, "-o", join(output, file), name]);
        }
    } else {
        await go(["mod", "init", `quorum.dev/sandbox/${name}`]);
        await go([
            "mod",
            "edit",
            ...(build.requires ?? []).map((module) => `-require=${module}`),
            ...(build.replaces ?? []).map((module) => `-replace=${module}`),
        ]);
        if (build.main !== undefined) writeFileSync(join(work, "main.go"), build.main);
        const names = Object.entries(build.binaries);
        const folderNamesFit = names.every(([file, name]) => name.endsWith(`/${file}`));
        if (folderNamesFit) {
            // With one command for all binaries, Go compiles shared packages once and links in parallel.
            await go(["build", ...flags, "-o", `${output}/`, ...names.map(([, name]) => name)]);
        } else {
            for (const [file, name] of names) {
                await go(["build", ...flags, "-o", join(output, file), name]);
            }
        }
    }
}
