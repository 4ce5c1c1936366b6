// A database beside applications and other databases with similar names. The kubelets are an imitation (kubelets.ts).
import { afterAll, beforeAll, expect, test } from "vitest";
import { ScriptedCluster } from "./kubelets.js";
import { refused, Stack, succeeded } from "./stack.js";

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
    succeeded(await stack.preview());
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

test("a StorageClass of somebody else is not taken over", async () => {
    const provisioner = "example.com/disks";
    await cluster.create("storageclasses", { metadata: { name: "fast-fast" }, provisioner });
    const stack = await Stack.create(cluster, "fast", {
        entry: "existingPlatform",
        args: { replicas: 1, storage: { provisioner } },
    });
    expect(refused(await stack.preview())).toContain(
        "StorageClass fast-fast exists and is not this database's",
    );
});
