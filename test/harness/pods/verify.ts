// `make verify` and `make verify-gke` as a user runs them, on the sandbox and on its stand-in for Google Cloud.
import { execa } from "execa";
import { readFileSync, rmSync } from "node:fs";
import path from "node:path";
import { expect } from "vitest";
import { ensureSandbox, kubectl } from "../../../sandbox/index.js";
import { programDirectory } from "../../../sandbox/places.js";
import { standIn } from "../../verify-gke/stand-in.js";
import { eventually } from "./kubernetes.js";

/** A command, and the place where it creates its database. */
export interface Verifier {
    /** The arguments of make. */
    readonly args: readonly string[];
    readonly page: string;
    /** Describes all that a run could leave behind. */
    readonly everything: () => Promise<unknown>;
    /** Whether the first update is under way. */
    readonly hasBegun: () => Promise<boolean>;
}

export const onSandbox = (engine: string): Verifier => ({
    args: ["verify", `ENGINE=${engine}`, "CLUSTER=sandbox"],
    page: `verify-${engine}.md`,
    everything: async () => {
        await ensureSandbox();
        const kinds = [
            ...["namespaces", "persistentvolumes", "storageclasses", "priorityclasses"],
            ...["clusterroles", "clusterrolebindings", "customresourcedefinitions"],
        ];
        const nodes = "{range .items[*]}{.metadata.name} {.metadata.labels} {.spec}{'\\n'}{end}";
        return [
            await kubectl(["get", kinds.join(","), "-o", "name"]),
            await kubectl(["get", "nodes", "-o", `jsonpath=${nodes}`]),
        ];
    },
    hasBegun: async () =>
        (await kubectl(["-n", "quorum-verify", "get", "pods", "-o", "name"])).includes("-a-0"),
});

export const ON_STAND_IN: Verifier = {
    args: ["verify-gke", "CLOUD=stand-in"],
    page: "verify-gke-postgresql.md",
    everything: () => standIn().leftovers(),
    hasBegun: async () =>
        (await standIn().leftovers()).some(({ what }) => what.includes("/nodePools/")),
};

const GONE = "Everything that was created is removed.";

/** Starts the command in a process group of its own, as a shell does. */
const start = ({ args }: Verifier, ...more: string[]) =>
    execa("make", ["--no-print-directory", ...args, "YES=1", ...more], {
        cwd: programDirectory,
        all: true,
        reject: false,
        stdin: "ignore",
        detached: true,
    });

/** Checks that a run succeeds and leaves nothing. Resolves to its output and its page. */
export async function passes(verifier: Verifier, ...more: string[]) {
    const file = path.join(programDirectory, verifier.page);
    rmSync(file, { force: true });
    const before = await verifier.everything();
    const { all: output, exitCode } = await start(verifier, ...more);
    console.log(output);
    expect(output).toContain(GONE);
    expect(output).toMatch(/\n\d+ passed, 0 failed(, \d+ skipped)?$/);
    expect(exitCode).toBe(0);
    expect(await verifier.everything()).toEqual(before);
    const page = readFileSync(file, "utf8");
    expect(page).toContain("## Promises\n");
    expect(page).not.toMatch(/BROKEN|not run|Not run/);
    return { output, page };
}

/** Checks that a run first removes what a killed run left, and leaves nothing after Ctrl-C in the middle of an update. */
export async function cleansUp(verifier: Verifier): Promise<void> {
    const before = await verifier.everything();
    const begins = () => eventually("the first update", 600, verifier.hasBegun);
    const killed = start(verifier);
    await begins();
    process.kill(-killed.pid!, "SIGKILL");
    await killed;

    const run = start(verifier);
    let said = "";
    run.all.on("data", (text: Buffer) => (said += text.toString()));
    await eventually("the leftovers to be removed", 900, () =>
        Promise.resolve(said.includes(GONE)),
    );
    expect(said).toContain("An earlier run was interrupted. What it left is removed first.");
    await begins();
    process.kill(-run.pid!, "SIGINT");
    const { exitCode } = await run;
    console.log(said);
    expect(said).toContain("Stopping. After that everything is removed.");
    expect(said.split(GONE)).toHaveLength(3);
    expect(said).toContain("\nStopped. ");
    expect(exitCode).not.toBe(0);
    expect(await verifier.everything()).toEqual(before);
}
