// What the program makes of claims that have grown. test/pods/steps/disks.ts shows what Pulumi's provider does with that.
import { expect, test } from "vitest";
import {
    type ClusterSpecInput,
    DatabaseCluster,
    existingPlatform,
} from "../../components/index.js";
import { registerHere } from "../../sandbox/pulumi-engine/here.js";
import { valueAt, withoutSecrets } from "../../sandbox/pulumi-engine/index.js";
import type { ComputedOutputs } from "../../sandbox/pulumi-engine/provider-outputs.js";
import { deletedWithOthers } from "./deleted-first.js";
import { see } from "./seeing.js";

const store = { bucket: "backups", secret: "store" };
const SIZES = { "orders-a-0": "20Gi", "orders-b-0": "40Gi", "orders-c-0": "12Gi" };

async function registered(
    more: Partial<ClusterSpecInput>,
    sizes: Record<string, string> = SIZES,
    computed?: ComputedOutputs,
) {
    const claims = Object.entries(sizes).map(([name, size]) => {
        return { name, size, capacity: size, isBound: true, isLeaving: false };
    });
    const { resources } = await registerHere(
        () => {
            see({ members: [], claims, jobs: [], takesPolicies: true });
            new DatabaseCluster("database", {
                ...{ name: "orders", engine: "postgresql", zones: ["a", "b", "c"], ...more },
                kubernetes: existingPlatform("kubernetes"),
            });
        },
        undefined,
        computed,
    );
    const ofKind = (kind: string) => resources.filter(({ type }) => type.endsWith(`:${kind}`));
    const textOf = (kind: string) =>
        JSON.stringify(ofKind(kind).map(({ inputs }) => withoutSecrets(inputs)));
    return { resources, ofKind, textOf };
}

test("only a claim below storage.size is set, and a new one gets the largest size", async () => {
    const { ofKind, textOf } = await registered({ replicas: 4, storage: { size: "16Gi" } });
    const request = "spec.resources.requests.storage";
    const claims = ofKind("PersistentVolumeClaim").map(({ name, inputs, ignoreChanges }) => [
        name,
        [valueAt(inputs, request), ignoreChanges.includes(request)],
    ]);
    expect(Object.fromEntries(claims)).toEqual({
        "database-a-0-disk": ["20Gi", true],
        "database-a-1-disk": ["40Gi", true],
        "database-b-0-disk": ["40Gi", true],
        "database-c-0-disk": ["16Gi", false],
    });
    expect(textOf("PersistentVolumeClaim").match(/"quorum.dev\/size":"16Gi"/g)).toHaveLength(4);
    // A quarter of the smallest disk.
    expect(textOf("Job")).toContain('max_slot_wal_keep_size\\":\\"4096MB');
});

test.each([
    [{}, "40Gi"],
    [{ maxSize: "100Gi" }, "100Gi"],
])("with the storage %j, the scratch disks of backups have %s", async (storage, size) => {
    const { textOf } = await registered({ storage, addons: ["backup"], backup: { store } });
    expect(new Set(textOf("CronJob").match(/(?<="storage":")\w+/g))).toEqual(new Set([size]));
});

test("a limit changes no pod and no policy", async () => {
    const [without, limited] = [
        await registered({}),
        await registered({ storage: { maxSize: "1Ti" } }),
    ];
    for (const kind of ["StatefulSet", "ValidatingAdmissionPolicy"]) {
        expect(limited.textOf(kind)).toBe(without.textOf(kind));
    }
    expect(limited.textOf("PersistentVolumeClaim")).toContain('"quorum.dev/max-size":"1Ti"');
});

// Before Pulumi replaces a job that must not run twice, it deletes each claim with an output of that job.
test("the disks that wait for the size of a copy are not deleted with its job", async () => {
    const origin = { cluster: "old/old" };
    const { ofKind } = await registered({ storage: { maxSize: "100Gi" }, origin }, {});
    expect(ofKind("Job").map(({ name }) => name)).toContain("database-origin");
    const sources = ofKind("PersistentVolumeClaim").map(({ propertyDependencies }) =>
        Object.values(propertyDependencies).flat(),
    );
    expect(sources).toEqual([[], [], []]);
});

// names.test.ts checks the same where nothing runs yet.
test.each<[string, Partial<ClusterSpecInput>, Record<string, string>]>([
    ["a copy of a cluster", { origin: { cluster: "old/old" } }, {}],
    ["a restore", { origin: { archive: "old", store } }, {}],
    ["a followed server", { origin: { server: { host: "old.example.com", secret: "old" } } }, {}],
    [
        "a new member and every add-on",
        { replicas: 4, addons: ["backup", "kine", "monitoring", "pooler"], backup: { store } },
        SIZES,
    ],
])("with %s, no disk that may grow is deleted with another resource", async (_, keys, sizes) => {
    const result = await registered({ storage: { maxSize: "100Gi" }, ...keys }, sizes);
    expect(result.ofKind("PersistentVolumeClaim").length).toBeGreaterThan(2);
    expect(deletedWithOthers(result)).toEqual([]);
});

test("the disks that wait for the size of a copy are not created after its job has failed", async () => {
    const copy = { storage: { maxSize: "100Gi" }, origin: { cluster: "old/old" } };
    const failing = registered(copy, {}, ({ name }) =>
        name === "database-origin" ? { status: { failed: 1 } } : undefined,
    );
    await expect(failing).rejects.toThrow(/^orders: the job that copies the origin has failed/);
});

test("the other disks of a copy get the size to which its job has enlarged the first one", async () => {
    const copy = { storage: { maxSize: "100Gi" }, origin: { cluster: "old/old" } };
    const grown = {
        name: "orders-a-0",
        size: "30Gi",
        capacity: "30Gi",
        isBound: true,
        isLeaving: false,
    };
    const { ofKind } = await registered(copy, {}, ({ name }) => {
        if (name === "database-origin") see({ members: [], claims: [grown], jobs: [] });
        return undefined;
    });
    const sizes = ofKind("PersistentVolumeClaim").map(({ inputs }) =>
        valueAt(inputs, "spec.resources.requests.storage"),
    );
    expect(sizes).toEqual(["10Gi", "30Gi", "30Gi"]);
});
