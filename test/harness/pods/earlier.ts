// An earlier version of Quorum: a checkout of a commit, with the packages of that time.
import { execa } from "execa";
import { existsSync, renameSync, rmSync } from "node:fs";
import path from "node:path";
import { pathToFileURL } from "node:url";
import { type ensureSandbox, preparePulumi } from "../../../sandbox/index.js";
import { cacheDirectory, programDirectory } from "../../../sandbox/places.js";
import { pulumiBinary } from "../../../sandbox/tools.js";
import type { Stack } from "./stack.js";

/** The last commit in which pods ran shell scripts, and only MySQL had an agent. */
export const WITH_SCRIPTS = "4ef8ba62";

/** A version of Quorum's program. */
export interface Version {
    readonly folder: string;
    /** Opens a stack that runs this version. */
    readonly open: (stack: string, kubeconfig: string) => Promise<Stack>;
}

interface EarlierSandbox {
    readonly ensureSandbox: typeof ensureSandbox;
    readonly preparePulumi: typeof preparePulumi;
}

/** Checks a commit out, and starts the sandbox with the images that its pods need. */
export async function earlierVersion(commit: string): Promise<Version> {
    // The earlier version would look in the cache for the CLI of its time.
    process.env["PATH"] = [path.dirname(await pulumiBinary()), process.env["PATH"]].join(
        path.delimiter,
    );
    const folder = await checkout(commit);
    const load = <Module>(file: string) =>
        import(pathToFileURL(path.join(folder, file)).href) as Promise<Module>;
    const sandbox = await load<EarlierSandbox>("sandbox/index.ts");
    // Its pods need images that only its own sandbox builds: that of its tools, which it always loads, and that of its agents.
    const { NODE_IMAGE } = await load<{ NODE_IMAGE: string }>("sandbox/images/node.ts");
    await sandbox.ensureSandbox([NODE_IMAGE]);
    await shareProviders(sandbox);
    const stacks = await load<{ Stack: typeof Stack }>("test/harness/pods/stack.ts");
    return { folder, open: (stack, kubeconfig) => stacks.Stack.open(stack, kubeconfig) };
}

/** The earlier version takes the providers that it finds in PULUMI_HOME, and remembers them. Otherwise it would compile its own. */
async function shareProviders(earlier: EarlierSandbox): Promise<void> {
    const before = process.env["PULUMI_HOME"];
    process.env["PULUMI_HOME"] = (await preparePulumi()).env["PULUMI_HOME"];
    try {
        await earlier.preparePulumi();
    } finally {
        if (before === undefined) delete process.env["PULUMI_HOME"];
        else process.env["PULUMI_HOME"] = before;
    }
}

/** The checkout is kept for later runs. */
async function checkout(commit: string): Promise<string> {
    const folder = cacheDirectory("earlier", commit);
    if (existsSync(folder)) return folder;
    const unfinished = `${folder}.unfinished`;
    rmSync(unfinished, { recursive: true, force: true });
    await execa("git", ["clone", "--quiet", programDirectory, unfinished]);
    await execa("git", ["checkout", "--quiet", commit], { cwd: unfinished });
    await execa("npm", ["ci", "--no-audit", "--no-fund"], { cwd: unfinished });
    renameSync(unfinished, folder);
    return folder;
}
