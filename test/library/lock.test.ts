// Two stacks want one database. Each has a backend of its own, so both have the same name. The kubelets are an imitation (kubelets.ts).
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, inject, test } from "vitest";
import { IS_LONG } from "../harness/depth.js";
import { ScriptedCluster } from "./kubelets.js";
import { refused, Stack, succeeded } from "./stack.js";

let cluster: ScriptedCluster;
beforeAll(async () => {
    cluster = await ScriptedCluster.start();
});
afterAll(() => cluster.stop());

const KEEPING = { args: { storage: { onDelete: "keep" } } };
const GROWN = { args: { adopt: false, storage: { onDelete: "keep", size: "20Gi" } } };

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
    ...(IS_LONG ? [{ name: "shared", createNamespace: false }] : []),
])("with createNamespace $createNamespace", ({ name, createNamespace }) => {
    let first: Stack;
    let winner: Stack;
    let loser: Stack;

    test("only one of two stacks creates the database, also if the other tries again", async () => {
        if (!createNamespace) await cluster.create("namespaces", { metadata: { name } });
        [winner, loser] = await race(name, { createNamespace, ...KEEPING.args });
        await unchanged(name, async () => {
            expect(refused(await loser.up())).toMatch(
                /is locked by stack .* has none of its objects/,
            );
        });
    });

    test("the stack that has failed takes no kept data over without adopt", async () => {
        first = winner;
        succeeded(await first.pulumi({}, "stack", "export", "--file=old.json"));
        succeeded(await first.destroy());
        await unchanged(name, async () => {
            const deleting = { args: { storage: { onDelete: "delete" } } };
            expect(refused(await loser.up(deleting))).toContain("To take it over: adopt true");
            succeeded(await loser.destroy());
        });
    });

    test.runIf(IS_LONG)("an adoption that leaves the lock out gets no object", async () => {
        const stack = await stackOf(name, { createNamespace, adopt: true });
        await unchanged(name, async () => {
            expect(refused(await stack.up({}, "--exclude", "**::database-lock"))).toContain(
                "has not got the database's lock",
            );
            succeeded(await stack.destroy());
        });
    });

    test("only one of two stacks adopts it, and the other's destroy deletes nothing", async () => {
        [winner, loser] = await race(name, { createNamespace, adopt: true }, "--continue-on-error");
        await unchanged(name, async () => {
            succeeded(await loser.destroy());
        });
    });

    test("the stack that has adopted it can be renamed, and its disks grow", async () => {
        succeeded(await winner.up({ args: { ...KEEPING.args, adopt: false } }));
        succeeded(await winner.pulumi({}, "stack", "rename", "renamed"));
        succeeded(await winner.up(GROWN));
        expect(await cluster.list("persistentvolumeclaims", name)).toMatchObject([
            { spec: { resources: { requests: { storage: "20Gi" } } } },
        ]);
    });

    test.runIf(IS_LONG)(
        "an old state takes no data that another stack has kept, also after a refresh",
        async () => {
            succeeded(await winner.destroy());
            succeeded(await first.pulumi({}, "stack", "import", "--file=old.json"));
            await unchanged(name, async () => {
                expect(refused(await first.up(GROWN, "--refresh"))).toContain(
                    "To take it over: adopt true",
                );
            });
        },
    );
});

test.runIf(IS_LONG)(
    "of two stacks that create a database with onDelete delete, only one gets the namespace",
    async () => {
        const [, loser] = await race("deleting");
        await unchanged("deleting", async () => {
            succeeded(await loser.destroy());
        });
    },
);

test.runIf(IS_LONG)("a first update that has created nothing causes no warning", async () => {
    const stack = await stackOf("empty");
    refused(await stack.up({}, "--exclude", "**::database-stack-id"));
    expect(succeeded(await stack.preview())).not.toContain("has no member, claim or password");
});

describe.runIf(IS_LONG)("a stack that has the lock", () => {
    let stack: Stack;
    beforeAll(async () => {
        stack = await stackOf("held");
        succeeded(await stack.up(KEEPING));
    });

    test("keeps it through --replace of its ID, and through a rename", async () => {
        await unchanged("held", async () => {
            expect(
                refused(await stack.up(KEEPING, "--replace", "**::database-stack-id")),
            ).toContain("its ID cannot be replaced");
            succeeded(await stack.pulumi({}, "stack", "rename", "renamed"));
            succeeded(await stack.up(KEEPING));
        });
    });

    test("is refused with a transform of the labels by which Quorum finds its objects", async () => {
        const transform = { common: { "app.kubernetes.io/part-of": "shop" } };
        await unchanged("held", async () => {
            expect(refused(await stack.up({ ...KEEPING, transform }))).toContain(
                "a transform changes the label",
            );
            succeeded(await stack.up(KEEPING));
        });
    });

    test("keeps its ID after a deletion by hand, and recreates the lock", async () => {
        await cluster.delete("configmaps", "held", "held-lock");
        expect(refused(await stack.up(KEEPING, "--replace", "**::database-stack-id"))).toContain(
            "its ID cannot be replaced",
        );
        expect(succeeded(await stack.up(KEEPING, "--refresh"))).toContain("held-lock is gone");
        expect(await cluster.names("configmaps", "held")).toContain("held-lock");
    });

    test("is refused with an old state after another stack has adopted the data, and the remedy deletes nothing", async () => {
        succeeded(await stack.pulumi({}, "stack", "export", "--file=old.json"));
        succeeded(await stack.destroy());
        succeeded(await (await stackOf("held", { adopt: true })).up());
        succeeded(await stack.pulumi({}, "stack", "import", "--file=old.json"));
        await unchanged("held", async () => {
            refused(await stack.destroy("--run-program"));
            const text = refused(await stack.up({}, "--refresh"));
            expect(text).toContain("PULUMI DESTROY WOULD DELETE THAT DATABASE");
            await stack.shell(/pulumi state delete .*? --force/.exec(text)![0]);
            succeeded(await stack.destroy());
        });
    });
});
