// Two stacks want one database. Each has a backend of its own, so both have the same name. The kubelets are an imitation (kubelets.ts).
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, inject, test } from "vitest";
import { IS_SOAK } from "../harness/depth.js";
import { ScriptedCluster } from "./kubelets.js";
import { refused, Stack, succeeded } from "./stack.js";

let cluster: ScriptedCluster;
beforeAll(async () => {
    cluster = await ScriptedCluster.start();
});
afterAll(() => cluster.stop());

const KEEPING = { args: { adopt: false, storage: { onDelete: "keep", size: "20Gi" } } };

const stackOf = (name: string, args: object = {}) =>
    Stack.create(cluster, name, {
        entry: "existingPlatform",
        args: { replicas: 1, storage: { onDelete: "delete" }, ...args },
    });

/** Runs two first updates that have both found the place free. Resolves to the stack that has succeeded, and to the other one. */
async function race(name: string, args: object = {}, ...flags: string[]): Promise<[Stack, Stack]> {
    const [one, other] = [await stackOf(name, args), await stackOf(name, args)];
    const meeting = mkdtempSync(join(inject("installation"), "meeting-"));
    const results = await Promise.all([one, other].map((stack) => stack.up({ meeting }, ...flags)));
    const texts = results.map(({ text }) => text.slice(-3000)).join("\n");
    expect(results.filter(({ isOk }) => isOk).length, texts).toBe(1);
    return results[0]!.isOk ? [one, other] : [other, one];
}

async function unchanged(name: string, work: () => Promise<unknown>): Promise<void> {
    const before = await cluster.objectsOf(name);
    expect(before).not.toEqual([]);
    await work();
    expect(await cluster.objectsOf(name)).toEqual(before);
}

describe.each([
    { name: "own", createNamespace: true },
    ...(IS_SOAK ? [{ name: "shared", createNamespace: false }] : []),
])("with createNamespace $createNamespace", ({ name, createNamespace }) => {
    let first: Stack;
    let winner: Stack;
    let loser: Stack;

    test("only one of two stacks creates the database, also if the other tries again", async () => {
        if (!createNamespace) await cluster.create("namespaces", { metadata: { name } });
        [first, loser] = await race(name, { createNamespace });
        await unchanged(name, async () => {
            expect(refused(await loser.up())).toMatch(
                /is locked by stack .* has none of its objects/,
            );
        });
    });

    test("the stack that has failed takes no kept data over without adopt", async () => {
        succeeded(await first.up({ args: { storage: { onDelete: "keep" } } }));
        succeeded(await first.pulumi({}, "stack", "export", "--file=old.json"));
        succeeded(await first.destroy());
        await unchanged(name, async () => {
            expect(refused(await loser.up())).toContain("To take it over: adopt true");
            succeeded(await loser.destroy());
        });
    });

    test("an adoption that leaves the lock out gets no object", async () => {
        await unchanged(name, async () => {
            const text = refused(
                await loser.up({ args: { adopt: true } }, "--exclude", "**::database-lock"),
            );
            expect(text).toContain("has not got the database's lock");
            succeeded(await loser.destroy());
        });
    });

    test("only one of two stacks adopts it, and the other's destroy deletes nothing", async () => {
        [winner, loser] = await race(name, { createNamespace, adopt: true }, "--continue-on-error");
        await unchanged(name, async () => succeeded(await loser.destroy()));
    });

    test("the stack that has adopted it can be renamed, and its disks grow", async () => {
        succeeded(await winner.up({ args: { adopt: false, storage: { onDelete: "keep" } } }));
        succeeded(await winner.pulumi({}, "stack", "rename", "renamed"));
        succeeded(await winner.up(KEEPING));
        expect(await cluster.list("persistentvolumeclaims", name)).toMatchObject([
            { spec: { resources: { requests: { storage: "20Gi" } } } },
        ]);
    });

    test("a transform of the labels by which Quorum finds its objects is refused", async () => {
        const transform = { common: { "app.kubernetes.io/part-of": "shop" } };
        await unchanged(name, async () => {
            const text = refused(await winner.up({ ...KEEPING, transform }));
            expect(text).toContain("a transform changes the label");
        });
    });

    test("the stack keeps its ID through --replace, also after the lock was deleted by hand, and recreates the lock", async () => {
        const replace = () => winner.up(KEEPING, "--replace", "**::database-stack-id");
        expect(refused(await replace())).toContain("its ID cannot be replaced");
        await cluster.delete("configmaps", name, `${name}-lock`);
        expect(refused(await replace())).toContain("its ID cannot be replaced");
        expect(succeeded(await winner.up(KEEPING, "--refresh"))).toContain(`${name}-lock is gone`);
        expect(await cluster.names("configmaps", name)).toContain(`${name}-lock`);
    });

    test("a state from before the adoption is refused, and the remedy deletes nothing", async () => {
        succeeded(await first.pulumi({}, "stack", "import", "--file=old.json"));
        await unchanged(name, async () => {
            refused(await first.destroy("--run-program"));
            const text = refused(await first.up(KEEPING, "--refresh"));
            expect(text).toContain("PULUMI DESTROY WOULD DELETE THAT DATABASE");
            await first.shell(/pulumi state delete .*? --force/.exec(text)![0]);
            succeeded(await first.destroy());
        });
    });

    test("that state takes no data that the other stack has kept, also after a refresh", async () => {
        succeeded(await winner.destroy());
        succeeded(await first.pulumi({}, "stack", "import", "--file=old.json"));
        await unchanged(name, async () => {
            expect(refused(await first.up(KEEPING, "--refresh"))).toContain(
                "To take it over: adopt true",
            );
        });
    });
});

test("a first update that has created nothing causes no warning", async () => {
    const stack = await stackOf("empty");
    refused(await stack.up({}, "--exclude", "**::database-stack-id"));
    expect(succeeded(await stack.preview())).not.toContain("has no member, claim or password");
});
