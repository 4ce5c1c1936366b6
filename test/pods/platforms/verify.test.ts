// `make verify` as a whole, on the sandbox. The command uses the sandbox like any other Kubernetes cluster: through kubectl, with a client
// in a pod. Real: Kubernetes, MySQL, PostgreSQL, MongoDB. The other engines are simulators. The tests prove that the command works as documented.
import { execa } from "execa";
import { readFileSync, rmSync } from "node:fs";
import path from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import type { EngineName } from "../../../components/specification/spec.js";
import { ensureSandbox, kubectl } from "../../../sandbox/index.js";
import { programDirectory } from "../../../sandbox/places.js";
import { IN_SANDBOX } from "../../verify/subjects.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { unless } from "../../harness/pods/skipped.js";

/** One engine by default: the command runs the files of the list `engines`, which has every engine. */
const ENGINES = (process.env["QUORUM_VERIFIED"] ?? "postgresql").split(",") as EngineName[];

const GONE = "Everything that was created is removed.";

/** Starts the command as a user does in a shell, in a process group of its own. */
const verify = (engine: string) =>
    execa(
        "make",
        ["--no-print-directory", "verify", `ENGINE=${engine}`, "CLUSTER=sandbox", "YES=1"],
        { cwd: programDirectory, all: true, reject: false, stdin: "ignore", detached: true },
    );

/** The objects of the Kubernetes cluster that are in no namespace, and the labels and settings of its nodes. */
async function everything(): Promise<string> {
    const kinds = [
        ...["namespaces", "persistentvolumes", "storageclasses", "priorityclasses"],
        ...["clusterroles", "clusterrolebindings", "customresourcedefinitions"],
    ];
    const nodes = "{range .items[*]}{.metadata.name} {.metadata.labels} {.spec}{'\\n'}{end}";
    return [
        await kubectl(["get", kinds.join(","), "-o", "name"]),
        await kubectl(["get", "nodes", "-o", `jsonpath=${nodes}`]),
    ].join("\n");
}

beforeAll(() => ensureSandbox());

describe.each(ENGINES)("%s", (engine) => {
    test(
        "every promise and refusal is kept, the page reports it, and the cluster is unchanged afterwards",
        unless(IN_SANDBOX[engine].lack),
        async () => {
            const page = path.join(programDirectory, `verify-${engine}.md`);
            rmSync(page, { force: true });
            const before = await everything();
            const { all, exitCode } = await verify(engine);
            console.log(all);
            expect(all).toContain(GONE);
            expect(all).toMatch(/\n\d+ passed, 0 failed(, \d+ skipped)?$/);
            expect(exitCode).toBe(0);
            expect(await everything()).toBe(before);
            const text = readFileSync(page, "utf8");
            expect(text).toContain("## Promises\n");
            expect(text).toContain("## Refusals\n");
            expect(text).not.toMatch(/BROKEN|not run|Not run/);
        },
    );
});

test("a run first removes what a killed run left, and leaves nothing after Ctrl-C in the middle of an update", async () => {
    const before = await everything();
    const isMade = () =>
        eventually("a member to be created", 600, async () =>
            (await kubectl(["-n", "quorum-verify", "get", "pods", "-o", "name"])).includes("-a-0"),
        );
    const killed = verify("postgresql");
    await isMade();
    process.kill(-killed.pid!, "SIGKILL");
    await killed;

    const run = verify("postgresql");
    let said = "";
    run.all.on("data", (text: Buffer) => (said += text.toString()));
    await eventually("the leftovers to be removed", 900, () =>
        Promise.resolve(said.includes(GONE)),
    );
    expect(said).toContain("An earlier run was interrupted. What it left is removed first.");
    await isMade();
    process.kill(-run.pid!, "SIGINT");
    const { exitCode } = await run;
    console.log(said);
    expect(said.split(GONE)).toHaveLength(3);
    expect(said).toContain("\nStopped. ");
    expect(exitCode).not.toBe(0);
    expect(await everything()).toBe(before);
});
