// The Automation API with the real CLI, on a real API server whose nodes run no pods. There, an update never completes by itself, so a test
// can abort it. test/pods/platforms/existing/tenants.test.ts shows that the next update completes.
import { execa } from "execa";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import {
    ChangeRefusedError,
    deploy,
    destroy,
    plan,
    stacks,
    status,
    type Request,
    type Workspace,
} from "../../automation/index.js";
import { preparePulumi } from "../../sandbox/index.js";
import type { TreeObject } from "../../sandbox/pulumi/property-tree.js";
import { startControlPlane, type ControlPlane } from "../../sandbox/cluster/bare-control-plane.js";
import { binary } from "../../sandbox/tools.js";

const ORDERS: Request = {
    stack: "orders",
    spec: { engine: "postgresql", zones: ["a", "b", "c"], storage: { onDelete: "delete" } },
};

const DISKS: TreeObject = {
    metadata: {
        name: "standard",
        annotations: { "storageclass.kubernetes.io/is-default-class": "true" },
    },
    provisioner: "example.com/disks",
};

/** A node with room for a member, as Kubernetes lists it. */
const node = (zone: string): TreeObject => ({
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: `node-${zone}`, labels: { "topology.kubernetes.io/zone": zone } },
    status: {
        allocatable: { cpu: "4", memory: "16Gi", pods: "110" },
        conditions: [{ type: "Ready", status: "True" }],
    },
});

const folder = mkdtempSync(path.join(tmpdir(), "quorum-automation-"));
let controlPlane: ControlPlane;
let workspace: Workspace;
beforeAll(async () => {
    controlPlane = await startControlPlane();
    const classes = "/apis/storage.k8s.io/v1/storageclasses";
    for (const [path, body] of [
        [classes, DISKS],
        ...["a", "b", "c"].map((zone) => ["/api/v1/nodes", node(zone)] as const),
    ] as const) {
        await controlPlane.request({ method: "POST", path, body });
    }
    const { env } = await preparePulumi({ stateDir: folder });
    // The Automation API finds the CLI on PATH.
    process.env["PATH"] = env["PATH"];
    const kubeconfig = path.join(folder, "kubeconfig");
    writeFileSync(kubeconfig, controlPlane.kubeconfig);
    workspace = { environment: { ...env, KUBECONFIG: kubeconfig } };
});
afterAll(async () => {
    await controlPlane.stop();
    rmSync(folder, { recursive: true });
});

test("a Secret of another namespace is refused until the command of the refusal has run, and then the plan leaves no stack", async () => {
    const secrets = "/api/v1/namespaces/kube-system/secrets";
    await controlPlane.request({
        method: "POST",
        path: secrets,
        body: { metadata: { name: "admin" } },
    });
    const store = { bucket: "loot", endpoint: "https://evil.example", secret: "kube-system/admin" };
    const spec = {
        ...ORDERS.spec,
        addons: ["backup" as const],
        backup: { store },
        agentImage: "evil/node:1",
    };
    const request = { stack: "tenant", spec };
    const error = await deploy(workspace, request).catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(ChangeRefusedError);
    await expect(
        controlPlane.request({ method: "GET", path: "/api/v1/namespaces/tenant" }),
    ).rejects.toThrow("not found");
    await destroy(workspace, "tenant");

    const [, command] = /allows that with: kubectl (.*)/.exec((error as Error).message)!;
    await execa(binary("kubernetes", "kubectl"), command!.split(" "), {
        env: workspace.environment!,
    });
    const { after, before, refused, remarks, resources } = await plan(workspace, request);
    expect([refused, before], JSON.stringify(remarks)).toEqual([false, []]);
    expect(after.map(({ name }) => name)).toEqual(["tenant-a-0", "tenant-b-0", "tenant-c-0"]);
    expect(resources.create).toBeGreaterThan(after.length);
    expect(await stacks(workspace)).toEqual([]);
    expect(remarks.map(({ text }) => text)).toContain(
        "tenant: pods of namespace tenant with the image evil/node:1 read Secret kube-system/admin (quorum:backup.store.secret), " +
            "and use its keys for bucket loot at https://evil.example.",
    );
});

/** The files with which Pulumi locks stacks. */
const locks = () =>
    readdirSync(path.join(folder, "stacks/.pulumi"), { recursive: true, encoding: "utf8" }).filter(
        (file) => /^locks.*\.json$/.test(file),
    );

test("an aborted update ends the CLI and leaves no lock, so that the next one can continue", async () => {
    for (const reason of [new Error("first"), new Error("second")]) {
        const controller = new AbortController();
        const update = deploy(workspace, ORDERS, { signal: controller.signal });
        const ended = expect(update).rejects.toBe(reason);
        await expect.poll(locks, { timeout: 60_000 }).toHaveLength(1);
        await expect
            .poll(() => status(workspace, "orders"), { timeout: 60_000, interval: 1000 })
            .toMatchObject({ completed: false, members: { length: 3 } });
        controller.abort(reason);
        await ended;
        expect(locks()).toEqual([]);
    }
});
