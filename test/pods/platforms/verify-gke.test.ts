// `make verify-gke` as a whole, on the sandbox's stand-in for Google Cloud. Real: Kubernetes, PostgreSQL, the client in its pod. The tests
// prove that the command works as documented, and nothing about Google.
import { execa } from "execa";
import { afterAll, expect, test } from "vitest";
import { stopSandbox } from "../../../sandbox/index.js";
import { programDirectory } from "../../../sandbox/places.js";
import { standIn } from "../../verify-gke/stand-in.js";
import { eventually } from "../../harness/pods/kubernetes.js";

afterAll(() => stopSandbox());

const GONE = "Everything that was created is removed.";

/** Starts the command as a user does in a shell, in a process group of its own. */
const verify = () =>
    execa("make", ["--no-print-directory", "verify-gke", "CLOUD=stand-in", "YES=1"], {
        cwd: programDirectory,
        all: true,
        reject: false,
        stdin: "ignore",
        detached: true,
    });

test("every promise is kept, and nothing is left afterwards", async () => {
    const { all, exitCode } = await verify();
    console.log(all);
    expect(all).toContain("SANDBOX'S STAND-IN for Google Cloud");
    expect(all).toContain(GONE);
    expect(all).toMatch(/\n15 passed, 0 failed, 4 skipped$/);
    expect(exitCode).toBe(0);
    expect(await standIn().leftovers()).toEqual([]);
});

test("a run first removes what a killed run left, and leaves nothing after Ctrl-C in the middle of an update", async () => {
    const nodesAreMade = () =>
        eventually("nodes to be created", 600, async () =>
            (await standIn().leftovers()).some(({ what }) => what.includes("/nodePools/")),
        );
    const killed = verify();
    await nodesAreMade();
    process.kill(-killed.pid!, "SIGKILL");
    await killed;

    const run = verify();
    let said = "";
    run.all.on("data", (text: Buffer) => (said += text.toString()));
    await eventually("the leftovers to be removed", 900, () =>
        Promise.resolve(said.includes(GONE)),
    );
    expect(said).toContain("An earlier run was interrupted. What it left is removed first.");
    await nodesAreMade();
    process.kill(-run.pid!, "SIGINT");
    const { exitCode } = await run;
    console.log(said);
    expect(said).toContain("Stopping. After that everything is removed.");
    expect(said.split(GONE)).toHaveLength(3);
    expect(exitCode).not.toBe(0);
    expect(await standIn().leftovers()).toEqual([]);
});
