// The storage drivers without a database. test/pods shows that a claim gets its disk.
import { expect, test } from "vitest";
import { fileURLToPath } from "node:url";
import {
    runProgram,
    valueAt,
    type RunOptions,
    type RunResult,
} from "../../sandbox/pulumi-engine/index.js";
import { effectiveSteps, planBetween } from "../../sandbox/pulumi-engine/plan.js";

const program = fileURLToPath(new URL("fixtures/disks", import.meta.url));

const run = async (storage: object, options: Partial<RunOptions> = {}): Promise<RunResult> => {
    const result = await runProgram({
        program,
        config: { storage: JSON.stringify(storage) },
        ...options,
    });
    expect(result.messages.filter(({ severity }) => severity === "error")).toEqual([]);
    return result;
};

const ofKind = ({ resources }: RunResult, kind: string) =>
    resources.filter(({ type }) => type.endsWith(`:${kind}`));

test("disks can be made without members, and a disk that grows is not replaced", async () => {
    const first = await run({ className: "fast", size: "10Gi" });
    const members = ["orders-a-0", "orders-b-0", "orders-c-0"];
    expect(first.outputs["names"]).toEqual(members);
    const claims = ofKind(first, "PersistentVolumeClaim");
    expect(claims.map(({ name }) => name).sort()).toEqual(members.map((name) => `${name}-disk`));
    expect(claims.map(({ inputs }) => valueAt(inputs, "spec.storageClassName"))).toEqual(
        members.map(() => "fast"),
    );
    const larger = await run({ className: "other", size: "20Gi" }, { previous: first });
    const changes = effectiveSteps(planBetween(first, larger));
    expect(changes.map(({ name, operation }) => [name, operation])).toEqual(
        members.map((name) => [`${name}-disk`, "update"]),
    );
});

test("a class that Quorum creates deletes a disk with its claim, whatever onDelete says about the claims", async () => {
    for (const onDelete of ["keep", "delete"]) {
        const made = await run({ provisioner: "disks.example.com", onDelete });
        const [{ inputs }] = ofKind(made, "StorageClass") as [RunResult["resources"][number]];
        expect(inputs).toMatchObject({
            provisioner: "disks.example.com",
            reclaimPolicy: "Delete",
            allowVolumeExpansion: true,
        });
        // Pulumi itself deletes no claim.
        const claims = ofKind(made, "PersistentVolumeClaim");
        expect(claims.map(({ retainOnDelete }) => retainOnDelete)).toEqual([true, true, true]);
    }
});

test("directories on nodes are disks too, each in its member's zone", async () => {
    const nodes = { a: ["a1"], b: ["b1"], c: ["c1"] };
    const result = await run({ driver: "local", nodes });
    const volumes = ofKind(result, "PersistentVolume");
    expect(
        volumes.map(({ inputs }) => JSON.stringify(valueAt(inputs, "spec.nodeAffinity"))),
    ).toEqual(["a1", "b1", "c1"].map((node) => expect.stringContaining(`"${node}"`) as string));
    // These claims are bound from the start.
    for (const { inputs } of ofKind(result, "PersistentVolumeClaim")) {
        expect(valueAt(inputs, 'metadata.annotations["pulumi.com/skipAwait"]')).toBe("true");
    }
});
