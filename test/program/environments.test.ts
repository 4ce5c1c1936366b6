// The stacks in this repository, one for each environment: the first preview of each, and the values that they share. environments-cli.test.ts
// shows that Pulumi merges the files like the fake engine.
import { beforeAll, describe, expect, test } from "vitest";
import {
    runProgram,
    valueAt,
    type Registration,
    type RunResult,
} from "../../sandbox/pulumi-engine/index.js";
import { gcpProblems } from "../../sandbox/pulumi-engine/gcp/check.js";
import { ON_GKE } from "./google.js";
import { configOf } from "./stack-file.js";

const ofKind = ({ resources }: RunResult, kind: string): Registration[] =>
    resources.filter(({ type }) => type.endsWith(`:${kind}`));

/** The different values at a path in all resources of a kind. */
const valuesOf = (result: RunResult, kind: string, path: string): unknown[] => [
    ...new Set(ofKind(result, kind).map(({ inputs }) => valueAt(inputs, path))),
];

const CONTAINER = "spec.template.spec.containers[0].resources.requests";

describe.each([
    {
        stack: "sandbox",
        members: ["orders-a-0", "orders-b-0", "orders-c-0"],
        memory: "1Gi",
        disk: "10Gi",
        // Kubernetes keeps the directories on the nodes.
        kept: ["ConfigMap", "Namespace", "Secret"],
        isProtected: undefined,
        machine: undefined,
    },
    {
        stack: "staging",
        members: [0, 1, 2].map((index) => `orders-europe-west1-b-${index}`),
        memory: "4Gi",
        disk: "20Gi",
        kept: [],
        isProtected: false,
        machine: "e2-standard-2",
    },
    {
        stack: "prod",
        members: ["b-0", "b-1", "c-0", "c-1", "d-0"].map((each) => `orders-europe-west1-${each}`),
        memory: "12Gi",
        disk: "100Gi",
        kept: ["Disk", "Secret", "SecretVersion"],
        isProtected: true,
        machine: "n4-standard-4",
    },
])("$stack", ({ stack, members, memory, disk, kept, isProtected, machine }) => {
    let planned: RunResult;
    beforeAll(async () => {
        planned = await runProgram({ config: configOf(stack), stack, preview: true, ...ON_GKE });
    });

    test("is accepted, and is MySQL like all environments", () => {
        expect(planned.messages.filter(({ severity }) => severity === "error")).toEqual([]);
        expect(planned.outputs).toMatchObject({ cluster: "orders", engine: "mysql" });
        expect(gcpProblems(planned)).toEqual([]);
    });

    test("has these members of this size, of which one may be away", () => {
        const sets = ofKind(planned, "StatefulSet");
        expect(sets.map(({ inputs }) => valueAt(inputs, "metadata.name")).sort()).toEqual(members);
        expect(valuesOf(planned, "StatefulSet", `${CONTAINER}.memory`)).toEqual([memory]);
        expect(
            valuesOf(planned, "PersistentVolumeClaim", "spec.resources.requests.storage"),
        ).toEqual([disk]);
        expect(valuesOf(planned, "PodDisruptionBudget", "spec.maxUnavailable")).toEqual([1]);
    });

    test("leaves these objects behind when it is destroyed", () => {
        const left = planned.resources.filter(({ retainOnDelete }) => retainOnDelete);
        expect([...new Set(left.map(({ type }) => type.split(":").at(-1)))].sort()).toEqual(kept);
    });

    test("runs on these machines, with this protection", () => {
        const clusters = ofKind(planned, "Cluster");
        expect(clusters.map(({ protect }) => protect)).toEqual(
            isProtected === undefined ? [] : [isProtected],
        );
        const machines = valuesOf(planned, "NodePool", "nodeConfig.machineType");
        expect(machines.filter((each) => each !== "e2-medium")).toEqual(machine ? [machine] : []);
    });
});

test("a project with another name, as `pulumi new` creates it, reads the same keys", async () => {
    const config = { engine: "postgresql", zones: '["a", "b", "c"]' };
    const planned = await runProgram({ config, project: "payments", preview: true });
    expect(planned.outputs).toMatchObject({ cluster: "test", engine: "postgresql" });
});
