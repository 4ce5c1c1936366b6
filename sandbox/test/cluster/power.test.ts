// Recovery after failures: of single programs, and of whole parts. The journeys cut the power of zones.

import { execa } from "execa";
import { afterAll, beforeAll, expect, test } from "vitest";
import { firstProcessOf, innerPidOf } from "../../cluster/processes.js";
import { FIRST } from "../../cluster/plan.js";
import { ensureSandbox, nodeNames, NODES, readyNodes, sandboxStatus } from "../../index.js";
import { eventually, webPod, World } from "./world.js";

const world = new World("sandbox-power");
const node = NODES.find(({ name }) => name === "b2")!;

beforeAll(async () => {
    await ensureSandbox();
    await world.create();
});

afterAll(() => world.remove());

/** Sends SIGKILL to one program of a part, by the pid that the part has recorded. */
async function killInside(part: { directory: string }, program: string): Promise<void> {
    const first = firstProcessOf(part)!;
    const pid = String(innerPidOf(part, program));
    await execa("nsenter", ["--target", String(first), "--pid", "kill", "-9", pid]);
}

async function deadParts(): Promise<string[]> {
    return (await sandboxStatus())
        .filter(({ state }) => state !== "running")
        .map(({ name }) => name);
}

test("a part restarts its programs that were killed, also several at once", async () => {
    const before = innerPidOf(node, "kubelet");
    await killInside(node, "kubelet");
    const pid = () => Promise.resolve(innerPidOf(node, "kubelet"));
    expect(await eventually(pid, (now) => now !== before, 10)).not.toBe(before);
    const killed = ["etcd", "kube-apiserver", "kube-scheduler", "controllers"];
    const pids = () => Promise.resolve(killed.map((program) => innerPidOf(FIRST.hub, program)));
    const earlier = await pids();
    await Promise.all(killed.map((program) => killInside(FIRST.hub, program)));
    const isNew = (now: number[]) => now.every((pid, index) => pid !== earlier[index]);
    expect(await eventually(pids, isNew, 10)).toSatisfy(isNew);
    await ensureSandbox();
    expect(await readyNodes()).toEqual(nodeNames);
});

test("another start of a healthy sandbox changes nothing", async () => {
    const before = NODES.map((one) => firstProcessOf(one));
    await ensureSandbox();
    expect(NODES.map((one) => firstProcessOf(one))).toEqual(before);
});

test("killed parts are restarted, and the cluster keeps its objects", async () => {
    await world.apply(webPod("kept", "a2"));
    await world.ready("kept");
    for (const part of [FIRST.hub, ...NODES]) {
        process.kill(firstProcessOf(part)!, "SIGKILL");
    }
    const dead = await eventually(deadParts, (names) => names.length === 1 + NODES.length, 10);
    expect(dead).toEqual(["control plane", ...nodeNames.map((name) => `node ${name}`)]);
    await ensureSandbox();
    expect(await deadParts()).toEqual([]);
    expect(await world.get("pod/kept", "{.status.phase}")).toBe("Running");
});
