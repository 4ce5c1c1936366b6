// Updates that leave resources out, and that lead to another database's place. The kubelets are an imitation (kubelets.ts).
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { ScriptedCluster } from "./kubelets.js";
import { refused, Stack, succeeded } from "./stack.js";

describe("a database of one member", () => {
    const base = {
        entry: "existingPlatform",
        args: { engine: "mysql", version: "8.4.5", replicas: 1 },
    } as const;
    const without = (kind: string, name = "**") => ["--exclude", `**:${kind}::${name}`];
    let cluster: ScriptedCluster;
    let stack: Stack;
    /** The message of an update that must be refused. */
    const refusalOf = async (args: object, flags: string[]) =>
        refused(await stack.up({ args }, ...flags));
    beforeAll(async () => {
        cluster = await ScriptedCluster.start();
        const args = { ...base.args, credentials: { rotate: 1 }, storage: { onDelete: "delete" } };
        stack = await Stack.create(cluster, "part", { ...base, args });
    });
    afterAll(() => cluster.stop());

    test("is not complete without its membership job", async () => {
        const text = await refusalOf({}, without("Job", "database-membership"));
        expect(text).toContain("leaves database-membership out");
        expect(await cluster.names("configmaps", "part")).not.toContain("part-reached");
    });

    test("has its change rules before an update has completed", async () => {
        const args = { engine: "postgresql", version: "18" };
        const text = refused(await stack.preview({ args }, ...without("DatabaseCluster")));
        expect(text).toContain('engine "mysql" -> "postgresql"');
        succeeded(await stack.up());
    });

    test("has its change rules without the component, also after a failed update, which continues with the same allowChanges", async () => {
        const args = { allowChanges: ["majorityLeaves:part-b-0"], membershipTimeout: 700 };
        cluster.failing.add("part/membership");
        await refusalOf(args, []);
        cluster.failing.clear();
        expect(await refusalOf({ namespace: "moved" }, without("DatabaseCluster"))).toContain(
            "cannot change. Set them back",
        );
        succeeded(await stack.up({ args }));
    });

    test.each([
        [
            "is not restarted with its old settings",
            { settings: { max_connections: "77" } },
            without("ConfigMap", "database-configuration-*"),
            /leaves database-configuration-\w+ out/,
        ],
        [
            "is not complete without a changed member",
            { resources: { memory: "2Gi" } },
            without("StatefulSet"),
            /leaves part-a-0 out, so it is not complete/,
        ],
        [
            "gets no member without the membership job",
            { replicas: 3, allowChanges: ["trust:server"] },
            without("Job", "database-membership"),
            /part-b-0, part-c-0 cannot join or leave/,
        ],
    ])("%s", async (_, args, flags, message) => {
        const members = async () =>
            (await cluster.list("statefulsets", "part")).map(({ spec }) => spec);
        const before = await members();
        expect(await refusalOf(args, flags)).toMatch(message);
        expect(await members()).toEqual(before);
    });

    test("does not count a job of a rotation by its success in the previous one", async () => {
        const args = { ...stack.base.args, credentials: { rotate: 2 } };
        stack.base = { ...base, args };
        expect(await refusalOf({}, without("Job", "database-rotation*"))).toContain(
            "leaves database-rotation",
        );
        succeeded(await stack.up());
    });

    test("cannot report onDelete keep without its namespace", async () => {
        const args = { storage: { onDelete: "keep" } };
        const text = refused(
            await stack.preview({ args }, ...without("Namespace", "database-namespace")),
        );
        expect(text).toMatch(
            /leaves database-namespace\b.* out, so pulumi destroy would still delete data/,
        );
    });

    test("cannot move to what another database has kept", async () => {
        const { data } = (await cluster.list("configmaps", "part")).find(
            ({ metadata }) => metadata.name === "part-reached",
        )!;
        const kept = JSON.parse(JSON.stringify(data).replaceAll(/\bpart\b/g, "tenant")) as Record<
            string,
            string
        >;
        await cluster.create("namespaces", { metadata: { name: "tenant" } });
        await cluster.create(
            "configmaps",
            { metadata: { name: "tenant-reached" }, data: kept },
            "tenant",
        );
        const moved = { name: "tenant", adopt: true };
        expect(refused(await stack.preview({ args: moved }))).toContain('name "part" -> "tenant"');
    });

    test("does not start without the data of its origin", async () => {
        const origin = {
            archive: "old",
            store: { bucket: "backups", region: "eu-west-1", secret: "keys" },
        };
        await cluster.create("namespaces", { metadata: { name: "restored" } });
        const restored = await Stack.create(cluster, "restored", base);
        const args = { origin, createNamespace: false };
        cluster.failing.add("restored/origin");
        refused(await restored.up({ args }));
        const text = refused(await restored.up({ args }, ...without("Job", "database-origin")));
        expect(text).toContain("leaves database-origin out");
        expect(await cluster.names("statefulsets", "restored")).toEqual([]);
    });

    test("is not downgraded after an upgrade that neither specification has", async () => {
        const flags = [...without("DatabaseCluster"), ...without("ConfigMap", "database-reached")];
        succeeded(await stack.up({ args: { version: "9.7.1" } }, ...flags));
        expect(refused(await stack.preview())).toContain('version "9.7.1" -> "8.4.5"');
        stack.base = { ...base, args: { ...stack.base.args, version: "9.7.1" } };
    });

    test("is destroyed in its own Kubernetes cluster, after a refused kubeconfig, a rename and kubectl config use-context", async () => {
        const other = await ScriptedCluster.start();
        onTestFinished(() => other.stop());
        await other.create("namespaces", { metadata: { name: "part" } });
        succeeded(await stack.pulumi({}, "stack", "rename", "renamed"));
        const { kubeconfig } = other.plane;
        const args = { allowChanges: ["kubernetes:earlier"] };
        expect(refused(await stack.up({ kubeconfig, args }))).toContain(
            "another Kubernetes cluster",
        );
        // Of several files, the first has the current context.
        const file = join(stack.folder, "production");
        writeFileSync(file, kubeconfig.replaceAll('"test"', '"production"'));
        const environment = { KUBECONFIG: `${file}:${stack.environment["KUBECONFIG"]!}` };
        stack.base = { ...stack.base, environment };
        for (const flags of [["--refresh"], without("DatabaseCluster")])
            expect(await refusalOf({}, flags)).toContain("another Kubernetes cluster");
        succeeded(await stack.destroy());
        expect(await other.names("namespaces")).toContain("part");
        expect(await cluster.names("namespaces")).not.toContain("part");
    });
});
