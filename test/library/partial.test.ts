// Updates that leave resources out, and that lead to another database's place. The kubelets are an imitation (kubelets.ts).
import { afterAll, beforeAll, describe, expect, test } from "vitest";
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
    beforeAll(async () => {
        cluster = await ScriptedCluster.start();
        stack = await Stack.create(cluster, "part", base);
    });
    afterAll(() => cluster.stop());

    test("is not complete without its membership job", async () => {
        const text = refused(await stack.up({}, ...without("Job", "database-membership")));
        expect(text).toContain("leaves database-membership out");
        expect(await cluster.names("configmaps", "part")).not.toContain("part-reached");
    });

    test("has its change rules before an update has completed", async () => {
        const args = { engine: "postgresql", version: "18" };
        const text = refused(await stack.preview({ args }, ...without("DatabaseCluster")));
        expect(text).toContain('engine "mysql" -> "postgresql"');
        succeeded(await stack.up());
    });

    test("continues a failed update with the same entry in allowChanges", async () => {
        const args = { allowChanges: ["majorityLeaves:part-b-0"], membershipTimeout: 700 };
        cluster.failing.add("part/membership");
        refused(await stack.up({ args }));
        cluster.failing.clear();
        succeeded(await stack.up({ args }));
    });

    test("is not restarted with its old settings", async () => {
        const args = { settings: { max_connections: "77" } };
        const flags = without("ConfigMap", "database-configuration-*");
        expect(refused(await stack.up({ args }, ...flags))).toMatch(
            /leaves database-configuration-\w+ out/,
        );
    });

    test("does not count a job of a rotation by its success in the previous one", async () => {
        const args = { ...base.args, addons: ["kine"], credentials: { rotate: 1 } };
        const rotated = await Stack.create(cluster, "rotated", { ...base, args, transform: {} });
        succeeded(await rotated.up());
        const next = { args: { credentials: { rotate: 2 } } };
        for (const job of ["database-rotation", "database-kine"])
            expect(refused(await rotated.up(next, ...without("Job", `${job}*`)))).toContain(
                `leaves ${job}`,
            );
        succeeded(await rotated.up(next));
    });

    test("does not move to the kept data of another stack", async () => {
        const other = await Stack.create(cluster, "kept", base);
        succeeded(await other.up());
        succeeded(await other.destroy());
        const args = { name: "kept", adopt: true };
        expect(refused(await stack.preview({ args }))).toContain('name "part" -> "kept"');
    });

    test("is not downgraded after an upgrade that neither specification has", async () => {
        const flags = [...without("DatabaseCluster"), ...without("ConfigMap", "database-reached")];
        succeeded(await stack.up({ args: { version: "9.7.1" } }, ...flags));
        expect(refused(await stack.preview())).toContain('version "9.7.1" -> "8.4.5"');
    });

    test("keeps the namespace of its program when that is handed over as the refusal says", async () => {
        const args = { ...base.args, namespace: "team", createNamespace: false };
        const tenant = await Stack.create(cluster, "tenant", {
            entry: "providers",
            args,
            ownNamespace: true,
        });
        succeeded(await tenant.up());
        for (const change of [
            { ownNamespace: "read" },
            { ownNamespace: false, newKubernetes: true },
        ] as const)
            expect(refused(await tenant.preview(change))).toContain(
                "give that resource retainOnDelete",
            );
        refused(await tenant.up({ ownNamespace: "renamed" }));
        const [, second] = /resource (\S+::renamed) leaves/.exec(refused(await tenant.up()))!;
        await tenant.shell(`pulumi state delete '${second!}'`);
        succeeded(await tenant.up({ ownNamespace: "retained" }));
        const allowed = {
            ownNamespace: "read",
            args: { allowChanges: ["namespace:team"] },
        } as const;
        const withoutDeletion = without("Namespace", "team");
        succeeded(await tenant.up(allowed, ...withoutDeletion));
        expect(refused(await tenant.preview({ ownNamespace: "read" }))).toContain(
            "leaves the database's dependsOn",
        );
        expect(succeeded(await tenant.up(allowed))).toContain("must be marked [retain]");
        expect(await cluster.names("persistentvolumeclaims", "team")).toEqual(["tenant-a-0"]);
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
});
