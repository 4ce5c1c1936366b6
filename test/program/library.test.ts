// The components in a user's own program: their arguments, the access to their resources, and their messages.
import { beforeAll, describe, expect, test } from "vitest";
import { fileURLToPath } from "node:url";
import {
    runProgram,
    valueAt,
    withoutSecrets,
    type RunOptions,
    type RunResult,
} from "../../sandbox/pulumi-engine/index.js";
import { effectiveSteps, planBetween } from "../../sandbox/pulumi-engine/plan.js";
import { errorsOf } from "./registered.js";

const program = fileURLToPath(new URL("fixtures/library", import.meta.url));

const run = (config: Record<string, string> = {}, options: Partial<RunOptions> = {}) =>
    runProgram({ program, config, ...options });

const inputsOf = ({ resources }: RunResult, kind: string, name: string) =>
    resources.find((each) => each.type.endsWith(`:${kind}`) && each.name === name)!.inputs;

let first: RunResult;
beforeAll(async () => {
    first = await run();
    expect(errorsOf(first)).toEqual([]);
});

describe("outputs of other resources", () => {
    test("decide the class, the addresses and the annotations", () => {
        const number = first.resources.find(({ name }) => name === "number")!.outputs["result"]!;
        const disks = inputsOf(first, "PersistentVolumeClaim", "orders-b-0-disk");
        const { metadata } = first.resources.find(({ name }) => name === "disks")!.outputs;
        expect(valueAt(disks, "spec.storageClassName")).toBe(
            valueAt({ metadata: metadata! }, "metadata.name"),
        );
        const service = inputsOf(first, "Service", "orders-a-0-external");
        expect(valueAt(service, "spec.loadBalancerIP")).toBe(`192.0.2.${number as number}`);
        for (const zone of ["a", "b", "c"]) {
            const { annotations } = inputsOf(first, "Service", `orders-${zone}-0-external`)[
                "metadata"
            ] as { annotations: Record<string, string> };
            expect(annotations["example.com/subnet"]).toBe(`subnet-${number as number}`);
        }
    });

    test("need not be known in a preview, which plans the same resources", async () => {
        const planned = await run({}, { preview: true, outputsUnknown: true });
        expect(errorsOf(planned)).toEqual([]);
        const urns = ({ resources }: RunResult) => resources.map(({ urn }) => urn).sort();
        expect(urns(planned)).toEqual(urns(first));
    });

    test("change nothing as long as they stay the same", async () => {
        expect(effectiveSteps(planBetween(first, await run({}, { previous: first })))).toEqual([]);
    });
});

test("a transform reaches every member, and the component gives access to each", () => {
    for (const zone of ["a", "b", "c"]) {
        const set = inputsOf(first, "StatefulSet", `orders-${zone}-0`);
        expect(valueAt(set, "spec.template.spec.tolerations")).toEqual([
            { key: "databases", operator: "Exists" },
        ]);
    }
    expect(first.outputs["first"]).toBe("orders-a-0");
    expect(withoutSecrets(first.outputs["details"] as never)).toHaveLength(3);
});

test("a transform that drops the agent's plan changes no member", async () => {
    const result = await run({ annotate: "true" }, { previous: first });
    expect(errorsOf(result).join()).toContain("changes the annotation quorum.dev/program-plan");
    expect(result.steps.filter(({ step }) => step === "update")).toEqual([]);
});

describe("messages name the keys that the caller uses", () => {
    test("arguments in a program, with the name of the cluster", async () => {
        const refused = await run({ size: "1Gi" }, { previous: first, preview: true });
        expect(errorsOf(refused).join()).toContain(
            'orders: storage.size "10Gi" -> "1Gi": a disk cannot shrink.',
        );
        const wrong = await run({ size: "ten" });
        expect(errorsOf(wrong)).toEqual([
            "The specification of orders has 1 problem; nothing was changed.\n" +
                '  storage.size = "ten": must be a disk size as a Kubernetes quantity, for example 10Gi',
        ]);
    });

    test("configuration keys below the project's name, whatever that is", async () => {
        const config = { engine: "mysql", zones: '["a","b","c"]', storage: '{"size":"ten"}' };
        const wrong = await runProgram({ project: "shop", config });
        expect(errorsOf(wrong).join()).toContain('  shop:storage.size = "ten": must be');
    });
});

test("the default provider's Kubernetes is used with the settings that a database needs, unless the stack forbids that provider", async () => {
    const made = await run({ provider: "default", "kubernetes:context": "staging" });
    expect(errorsOf(made)).toEqual([]);
    expect(inputsOf(made, "kubernetes", "orders-quorum")).toMatchObject({
        context: "staging",
        enableSecretMutable: "true",
    });
    const refused = await run({
        provider: "default",
        "pulumi:disable-default-providers": '["kubernetes"]',
        alone: "true",
    });
    expect(errorsOf(refused).join()).toContain("Pass a provider in its options");
    const rendering = await run({
        provider: "default",
        "kubernetes:renderYamlToDirectory": "yaml",
    });
    expect(errorsOf(rendering).join()).toContain("A database cannot be rendered");
});

test("a secret in the configuration is refused without its value, except for a kubeconfig's keys", async () => {
    const config = {
        engine: "postgresql",
        zones: '["a"]',
        settings: '{"archive_command":"hunter2"}',
        context: "production",
    };
    const result = await runProgram({ config, secretKeys: ["settings", "context"] });
    expect(errorsOf(result).join()).toMatch(
        /^The configuration has 1 problem.*quorum:settings = "...": is a secret/s,
    );
    expect(JSON.stringify(result.resources) + errorsOf(result).join()).not.toContain("hunter2");
});

test("an update that does not know an argument, because its resource has failed, registers nothing", async () => {
    const result = await run({ unknown: "true" });
    expect(errorsOf(result).join()).toContain("a resource that the database depends on has failed");
    expect(result.resources.filter(({ name }) => name.startsWith("unknown"))).toEqual([]);
});
