// The library for programs that embed Quorum, with a stand-in for the CLI (cli.ts): the results and errors that a caller gets.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { beforeEach, expect, test } from "vitest";
import {
    ChangeRefusedError,
    deploy,
    destroy,
    plan,
    SpecError,
    status,
    UpdateFailedError,
    type Progress,
    type Request,
    type Workspace,
} from "../../automation/index.js";
import { runProgram } from "../../sandbox/pulumi-engine/index.js";
import { FakeCli } from "../../sandbox/pulumi-engine/cli.js";

const ORDERS: Request = {
    stack: "orders",
    spec: { engine: "mysql", replication: "async", version: "9.7.4", zones: ["a", "b", "c"] },
};
const with5: Request = { ...ORDERS, spec: { ...ORDERS.spec, replicas: 5 } };

let cli: FakeCli;
let workspace: Workspace;
beforeEach(() => {
    cli = new FakeCli();
    workspace = { pulumi: cli.command };
});

const namesOf = (members: readonly { name: string }[]) => members.map(({ name }) => name);

test("a plan names the members before and after the change, and has the messages of preview", async () => {
    await deploy(workspace, ORDERS);
    const planned = await plan(workspace, with5);
    expect(planned.refused).toBe(false);
    expect(namesOf(planned.before)).toEqual(["orders-a-0", "orders-b-0", "orders-c-0"]);
    expect(namesOf(planned.after)).toEqual([
        "orders-a-0",
        "orders-a-1",
        "orders-b-0",
        "orders-b-1",
        "orders-c-0",
    ]);
    expect(planned.remarks.map(({ finding }) => finding?.path)).toEqual(["replicas", "replicas"]);
    expect(planned.resources.create).toBeGreaterThan(0);

    const { config, last } = cli.stacks.get("orders")!;
    const printed = await runProgram({ config, stack: "orders", preview: true, previous: last! });
    expect(planned.remarks.map(({ text }) => text)).toEqual(
        printed.messages.filter(({ severity }) => severity === "info").map(({ text }) => text),
    );
});

test("a plan of a new database leaves no stack", async () => {
    const planned = await plan(workspace, ORDERS);
    expect(planned.before).toEqual([]);
    expect(planned.after).toHaveLength(3);
    expect([...cli.stacks.keys()]).toEqual([]);
    expect(await status(workspace, "orders")).toBeUndefined();
});

test("a deployment returns the outputs as values, and status returns the same later", async () => {
    const { outputs } = await deploy(workspace, ORDERS);
    expect(outputs.cluster).toBe("orders");
    expect(namesOf(outputs.members)).toEqual(["orders-a-0", "orders-b-0", "orders-c-0"]);
    expect(outputs.connection).toMatch(/^mysql:\/\/app:.+@orders\.orders\.svc\.cluster\.local/);

    const found = await status(workspace, "orders");
    expect(found).toMatchObject({ completed: true, outputs });
    expect(namesOf(found!.members)).toEqual(namesOf(outputs.members));
});

test("a refused specification starts nothing, and names every problem in the words of the CLI", async () => {
    const bad = { ...ORDERS, spec: { ...ORDERS.spec, replicas: 0, zones: ["A"] } };
    const error: unknown = await deploy(workspace, bad).catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(SpecError);
    const { problems, message } = error as SpecError;
    expect(problems.map(({ path }) => path).sort()).toEqual(["replicas", "zones.0"]);
    expect(cli.commands).toEqual([]);

    const config = { engine: "mysql", replication: "async", replicas: "0", zones: '["A"]' };
    const printed = await runProgram({
        config: { ...config, version: "9.7.4" },
        stack: "orders",
    });
    expect(printed.messages.map(({ text }) => text.trim())).toEqual([message]);
});

test("a refused change is a result of plan and an error of deploy", async () => {
    await deploy(workspace, ORDERS);
    const smaller: Request = {
        ...ORDERS,
        spec: { ...ORDERS.spec, version: "8.4.6", allowChanges: ["trust:server"] },
    };
    const { refused, remarks } = await plan(workspace, smaller);
    expect(refused).toBe(true);
    expect(remarks).toEqual([
        expect.objectContaining({
            severity: "error",
            finding: expect.objectContaining({
                path: "version",
                old: "9.7.4",
                new: "8.4.6",
            }) as unknown,
        }),
    ]);
    const told: Progress[] = [];
    const onProgress = (progress: Progress) => told.push(progress);
    const error: unknown = await deploy(workspace, smaller, { onProgress }).catch(
        (reason: unknown) => reason,
    );
    expect(told).toEqual([]);
    expect(error).toBeInstanceOf(ChangeRefusedError);
    expect((error as Error).message).toBe(remarks[0]!.text);
});

test("progress reports members in the order in which they change", async () => {
    const told: Progress[] = [];
    await deploy(workspace, ORDERS, { onProgress: (progress) => told.push(progress) });
    expect(told.map(({ text }) => text)).toEqual([
        "orders-b-0 is joining",
        "orders-b-0 is ready",
        "orders-c-0 is joining",
        "orders-c-0 is ready",
        "orders-a-0 is joining",
        "orders-a-0 is ready",
    ]);
});

test("an update that fails reports the reason, and the next one goes on", async () => {
    cli.failOn = (urn) =>
        urn.endsWith("StatefulSet::database-c-0") ? "no node has room" : undefined;
    const error: unknown = await deploy(workspace, ORDERS).catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(UpdateFailedError);
    expect((error as UpdateFailedError).errors).toEqual(["no node has room"]);
    expect((await status(workspace, "orders"))!.completed).toBe(false);

    cli.failOn = undefined;
    await deploy(workspace, ORDERS);
    expect((await status(workspace, "orders"))!.completed).toBe(true);
});

test("a database that is half destroyed is not complete", async () => {
    await deploy(workspace, ORDERS);
    cli.failOn = (urn) => (urn.endsWith("StatefulSet::database-a-0") ? "it stays" : undefined);
    await expect(destroy(workspace, "orders")).rejects.toThrow();
    expect((await status(workspace, "orders"))!.completed).toBe(false);

    cli.failOn = undefined;
    await destroy(workspace, "orders");
    expect(await status(workspace, "orders")).toBeUndefined();
});

test("an aborted deployment ends with the signal's reason, once the CLI has ended", async () => {
    const controller = new AbortController();
    let open: () => void;
    cli.gate = new Promise((resolve) => (open = resolve));
    let ended = false;
    const deployment = deploy(workspace, ORDERS, { signal: controller.signal }).finally(
        () => (ended = true),
    );
    await expect.poll(() => cli.commands, { timeout: 300_000 }).toContain("up");
    const reason = new Error("the tenant has gone");
    controller.abort(reason);
    await new Promise((resolve) => setTimeout(resolve, 100));
    expect(ended).toBe(false);
    open!();
    await expect(deployment).rejects.toBe(reason);
});

test("several databases at once are several stacks, and a failed one harms no other", async () => {
    cli.failOn = (urn) =>
        urn.includes("two") && urn.endsWith("StatefulSet::database-b-0") ? "no" : undefined;
    const results = await Promise.allSettled(
        ["one", "two", "three"].map((stack) => deploy(workspace, { ...ORDERS, stack })),
    );
    expect(results.map((result) => result.status)).toEqual(["fulfilled", "rejected", "fulfilled"]);
    await destroy(workspace, "one");
    expect([...cli.stacks.keys()].toSorted()).toEqual(["three", "two"]);
});

test("no command leaves a folder behind", async () => {
    const folders = () => readdirSync(tmpdir()).filter((name) => name.startsWith("quorum-stack-"));
    const before = folders();
    await status(workspace, "orders");
    await plan(workspace, ORDERS);
    expect(folders()).toEqual(before);
});

test("a kubeconfig given as text is in no command's arguments, and in no error", async () => {
    const folder = mkdtempSync(path.join(tmpdir(), "quorum-cli-"));
    try {
        const command = path.join(folder, "pulumi");
        const script = `#!/bin/sh\necho "$@" >${folder}/arguments\ncat >${folder}/input\necho no key >&2\nexit 1\n`;
        writeFileSync(command, script, { mode: 0o755 });
        const kubernetes = { kubeconfig: "token: hidden" };
        const pulumi = Object.assign(cli.command, { command });
        const error: unknown = await deploy({ pulumi }, { ...ORDERS, kubernetes }).catch(
            (reason: unknown) => reason,
        );
        expect(error).toEqual(new Error("no key"));
        expect(readFileSync(path.join(folder, "arguments"), "utf8")).toBe(
            "config set quorum:kubeconfig --secret --stack orders --non-interactive\n",
        );
        expect(readFileSync(path.join(folder, "input"), "utf8")).toBe("token: hidden");
        expect(cli.stacks.get("orders")!.config).not.toHaveProperty("quorum:kubeconfig");
    } finally {
        rmSync(folder, { recursive: true });
    }
});
