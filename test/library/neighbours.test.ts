// A database beside applications and other databases with similar names. The kubelets are an imitation (kubelets.ts).
import { afterAll, beforeAll, expect, test } from "vitest";
import { ScriptedCluster } from "./kubelets.js";
import { refused, Stack, succeeded } from "./stack.js";

const IS_LONG = process.env["QUORUM_LONG"] === "1";

let cluster: ScriptedCluster;
beforeAll(async () => {
    cluster = await ScriptedCluster.start();
});
afterAll(() => cluster.stop());

const args = { replicas: 1, storage: { onDelete: "delete" } };

test("an application with the database's name keeps its objects", async () => {
    const labels = { "app.kubernetes.io/instance": "shop" };
    await cluster.create("namespaces", { metadata: { name: "shop" } });
    await cluster.create("configmaps", { metadata: { name: "of-helm", labels } }, "shop");
    await cluster.create("secrets", { metadata: { name: "shop-credentials", labels } }, "shop");
    const stack = await Stack.create(cluster, "shop", {
        entry: "existingPlatform",
        args: { ...args, createNamespace: false },
    });
    expect(refused(await stack.up())).toContain(
        "Secret shop-credentials in namespace shop is not Quorum's",
    );
    await cluster.delete("secrets", "shop", "shop-credentials");
    await cluster.create(
        "services",
        { metadata: { name: "shop", labels }, spec: { ports: [{ port: 80 }] } },
        "shop",
    );
    expect(refused(await stack.preview())).toContain(
        "Service shop exists and is not this database's",
    );
    await cluster.delete("services", "shop", "shop");
    await cluster.create("configmaps", { metadata: { name: "shop-config" } }, "shop");
    expect(refused(await stack.preview())).toContain(
        "ConfigMap shop-config exists and is not this database's",
    );
    await cluster.delete("configmaps", "shop", "shop-config");
    succeeded(await stack.up());
});

test("two databases of one program cannot both create one namespace", async () => {
    const stack = await Stack.create(cluster, "pair", {
        entry: "existingPlatform",
        args: { ...args, namespace: "data" },
        count: 2,
    });
    expect(refused(await stack.preview())).toMatch(
        /namespace = "data": is also that of database-\d/,
    );
});

test.runIf(IS_LONG)(
    "of two stacks that create one database at once, the one that has failed deletes nothing",
    async () => {
        const scenario = { entry: "existingPlatform", args: { ...args, name: "orders" } } as const;
        const stacks = [
            await Stack.create(cluster, "one", scenario),
            await Stack.create(cluster, "other", scenario),
        ];
        const results = await Promise.all(stacks.map((stack) => stack.up()));
        expect(results.filter(({ isOk }) => isOk)).toHaveLength(1);
        const before = await cluster.objectsOf("orders");
        succeeded(await stacks[results.findIndex(({ isOk }) => !isOk)]!.destroy());
        expect(await cluster.objectsOf("orders")).toEqual(before);
    },
);

test.runIf(IS_LONG)("another stack adopts a kept namespace", async () => {
    const kept = { entry: "existingPlatform", args: { replicas: 1, name: "heir" } } as const;
    const first = await Stack.create(cluster, "first", kept);
    succeeded(await first.up());
    succeeded(await first.destroy());
    const second = await Stack.create(cluster, "second", kept);
    succeeded(await second.up({ args: { adopt: true } }));
    succeeded(await second.up());
});
