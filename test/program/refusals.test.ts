// Bad configurations in the whole program: one message with every problem, an exit code that is not 0, and no registered resource.
// test/unit shows what each rule says. These tests show that it reaches the user, and that nothing is touched.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { runProgram } from "../../sandbox/pulumi-engine/index.js";

const GOOD = { name: "orders", engine: "mysql", replication: "async", zones: '["a","b","c"]' };

const isProvider = (type: string): boolean => type.startsWith("pulumi:providers:");

test.concurrent.each<[string, Record<string, string>, string[]]>([
    [
        "a stack with only the keys that all environments share",
        { name: "", engine: "", zones: "" },
        // Without a Kubernetes, no zones are known.
        ["quorum:zones is missing"],
    ],
    [
        "the keys of another tool",
        { instances: "3", "storage.size": "20Gi", password: "hunter2" },
        [
            "The configuration has 3 problems",
            "quorum:instances = 3: there is no such key: write quorum:replicas in its place",
            'quorum:storage.size = "20Gi": is one key with a dot in its name',
            'quorum:password = "...": there is no such key. Quorum creates the passwords',
        ],
    ],
    ["a kubeconfig that does not exist", { kubeconfig: "/not/there" }, ["there is no such file"]],
    [
        "a context that does not exist",
        { context: "kind-quorum", kubeconfig: '{"contexts":[{"name":"kind-play"}]}' },
        ['quorum:context = "kind-quorum"', "its contexts are kind-play"],
    ],
    [
        "a bad value, and one that only the engine's rules refuse",
        { resources: '{"memory":"1Mi"}', primary: "nobody", replica: "5" },
        [
            "The configuration has 3 problems",
            "quorum:resources.memory",
            'quorum:primary = "nobody"',
            "quorum:replica ",
        ],
    ],
    [
        "many problems at once",
        { replicas: "-1", engine: "mysq", storage: '{"size":"big"}', zone: "a" },
        [
            "The configuration has 4 problems",
            "quorum:replicas = -1",
            'quorum:engine = "mysq"',
            "quorum:storage.size",
            "quorum:zone",
        ],
    ],
])("%s is refused in one message", async (_, over, expected) => {
    const config = Object.fromEntries(
        Object.entries({ ...GOOD, ...over }).filter(([, value]) => value !== ""),
    );
    const result = await runProgram({ config });
    expect(result.exitCode).not.toBe(0);
    const errors = result.messages.filter(({ severity }) => severity === "error");
    expect(errors).toHaveLength(1);
    for (const part of expected) {
        expect(errors[0]!.text).toContain(part);
    }
    expect(errors[0]!.text).toContain("nothing was changed");
    expect(errors[0]!.text).not.toContain("    at ");
    const made = result.resources.filter(({ type, managed }) => managed && !isProvider(type));
    expect(made.filter(({ custom }) => custom)).toEqual([]);
});

test.concurrent("a stack whose name is not valid for a cluster is told to set one", async () => {
    const config = { engine: GOOD.engine, zones: GOOD.zones };
    const { messages } = await runProgram({ config, stack: "feature-ABC-1234" });
    expect(messages.map(({ text }) => text)).toEqual([
        expect.stringContaining(
            'quorum:name = "feature-ABC-1234": is the name of the stack, and the cluster\'s too unless you set quorum:name',
        ),
    ]);
});

/** Limit for the processor time, in milliseconds. Pulumi inspects every error that ends a program, and that once took 25 s. */
const QUICK = 5000;

test("a refusal takes only seconds, with the program's own loader", async () => {
    const config = { ...GOOD, replication: "group", replicas: "4" };
    const result = await runProgram({ config, preview: true, report: true, asInstalled: true });
    expect(result.messages.map(({ text }) => text)).toEqual([
        expect.stringContaining("quorum:replicas = 4"),
    ]);
    expect(result.process!.cpu).toBeLessThan(QUICK);
});

test("an error of the program takes only seconds too, and names the line in its source", async () => {
    const program = mkdtempSync(join(tmpdir(), "quorum-fault-"));
    const loader = resolve(import.meta.dirname, "../../scripts/load-typescript.cjs");
    const options = { typescript: false, nodeargs: `--require ${loader}` };
    const project = { name: "fault", main: "index.ts", runtime: { name: "nodejs", options } };
    writeFileSync(join(program, "Pulumi.yaml"), JSON.stringify(project));
    writeFileSync(join(program, "package.json"), "{}");
    const lines = [
        "type Member = { name: string };",
        "export = () => (undefined as never as Member).name;",
    ];
    writeFileSync(join(program, "index.ts"), lines.join("\n"));
    try {
        const result = await runProgram({ program, config: {}, report: true, asInstalled: true });
        expect(result.messages.map(({ text }) => text)).toEqual([
            expect.stringMatching(/TypeError: [^]*index\.ts:2:/),
        ]);
        expect(result.process!.cpu).toBeLessThan(QUICK);
    } finally {
        rmSync(program, { recursive: true });
    }
});
