// The whole program on a fake engine: the resources with their order and options, the effect of an update on a running cluster, and
// the secrecy of passwords. The golden files (manifests.test.ts) have the list of resources and the content of each object.
// The tests do not prove that an API server accepts the objects or that the database works: test/pods does.
import { beforeAll, describe, expect, test } from "vitest";
import {
    deletionOrderOf,
    dependsOnTransitively,
    orderOf,
    runProgram,
    secretsSweep,
    valueAt,
    withoutSecrets,
    type PropertyMap,
    type RunResult,
} from "../../sandbox/pulumi-engine/index.js";
import {
    effectiveSteps,
    formatPlan,
    namesOf,
    planBetween,
} from "../../sandbox/pulumi-engine/plan.js";
import { errorsOf, named } from "./registered.js";

const CONFIG = {
    name: "orders",
    engine: "mysql",
    replication: "async",
    version: "9.7.4",
    zones: '["a","b","c"]',
};

const STATEFUL_SET = "kubernetes:apps/v1:StatefulSet";
const CLAIM = "kubernetes:core/v1:PersistentVolumeClaim";
const JOB = "kubernetes:batch/v1:Job";

const up = (over: Record<string, string> = {}, previous?: RunResult) =>
    runProgram({ config: { ...CONFIG, ...over }, ...(previous && { previous }) });

const preview = (over: Record<string, string> = {}, previous?: RunResult) =>
    runProgram({ config: { ...CONFIG, ...over }, preview: true, ...(previous && { previous }) });

let first: RunResult;
let four: RunResult;
beforeAll(async () => {
    first = await up();
    four = await up({ replicas: "4" });
    expect(errorsOf(first)).toEqual([]);
    expect(first.exitCode).toBe(0);
});

describe("a new cluster", () => {
    test("creates and updates its members one by one: the forming one first, the preferred leader last", () => {
        const [a, b, c] = ["a", "b", "c"].map(
            (zone) => named(first, STATEFUL_SET, `database-${zone}-0`).urn,
        );
        expect(dependsOnTransitively(first, c!, b!)).toBe(true);
        expect(dependsOnTransitively(first, a!, c!)).toBe(true);
        expect(dependsOnTransitively(first, b!, c!)).toBe(false);
    });

    test("has a membership job that waits for no member, and for which no member waits", () => {
        const job = named(first, JOB, "database-membership").urn;
        for (const { urn } of first.resources.filter(({ type }) => type === STATEFUL_SET)) {
            expect(dependsOnTransitively(first, job, urn)).toBe(false);
            expect(dependsOnTransitively(first, urn, job)).toBe(false);
        }
    });

    test("is deleted in this order: the members, then their claims", () => {
        const order = deletionOrderOf(first);
        const at = (type: string, name: string) => {
            const { urn } = named(first, type, name);
            return order.findIndex((wave) => wave.includes(urn));
        };
        expect(at(STATEFUL_SET, "database-a-0")).toBeLessThan(at(STATEFUL_SET, "database-c-0"));
        expect(at(STATEFUL_SET, "database-c-0")).toBeLessThan(at(STATEFUL_SET, "database-b-0"));
        expect(at(STATEFUL_SET, "database-b-0")).toBeLessThan(at(CLAIM, "database-b-0-disk"));
    });

    test("keeps claims, namespace and credentials when destroyed, unless asked otherwise", async () => {
        const kept = (result: RunResult) =>
            result.resources
                .filter(({ retainOnDelete }) => retainOnDelete)
                .map(({ name }) => name)
                .sort();
        expect(kept(first)).toEqual([
            "database-a-0-disk",
            "database-b-0-disk",
            "database-c-0-disk",
            "database-ca",
            "database-certificates",
            "database-credentials",
            "database-namespace",
            "database-reached",
        ]);
        // Claims are deleted with the namespace, and never by Pulumi itself.
        expect(kept(await up({ storage: '{"onDelete":"delete"}' }))).toEqual([
            "database-a-0-disk",
            "database-b-0-disk",
            "database-c-0-disk",
        ]);
    });

    test("waits as long as a copy of the data may take", () => {
        expect(named(first, STATEFUL_SET, "database-a-0").customTimeouts).toEqual({
            create: "1860s",
            update: "1860s",
        });
    });

    test("accepts a claim of an earlier release, and restarts no member for the annotation", async () => {
        const plain = (inputs: PropertyMap): PropertyMap => {
            const { annotations, ...metadata } = inputs["metadata"] as PropertyMap;
            expect(annotations).toBeDefined();
            return { ...inputs, metadata };
        };
        const state = new Map(
            [...first.state].map(([urn, each]) => [
                urn,
                each.type === CLAIM
                    ? {
                          ...each,
                          inputs: plain(each.inputs),
                          checkedInputs: plain(each.checkedInputs),
                      }
                    : each,
            ]),
        );
        const earlier = { ...first, state };
        const steps = effectiveSteps(planBetween(earlier, await up({}, earlier)));
        const annotated = { path: "metadata.annotations", kind: "add", replaces: false };
        expect(steps.map(({ name, operation, changes }) => [name, operation, changes])).toEqual(
            expect.arrayContaining(
                ["a", "b", "c"].map((zone) => [`database-${zone}-0-disk`, "update", [annotated]]),
            ),
        );
        expect(steps).toHaveLength(3);
    });

    test("leaves the address of the write Service to the members", () => {
        expect(
            named(first, "kubernetes:discovery.k8s.io/v1:EndpointSlice", "database-write")
                .ignoreChanges,
        ).toEqual(["endpoints"]);
    });

    test("uses the given Kubernetes only", () => {
        const objects = first.resources.filter(
            ({ type, custom }) => custom && type.startsWith("kubernetes:"),
        );
        expect(objects.length).toBeGreaterThan(20);
        expect(new Set(objects.map(({ provider }) => provider.includes("::kubernetes::")))).toEqual(
            new Set([true]),
        );
    });

    test("has the same resources in preview, if nothing is known yet", async () => {
        const planned = await runProgram({ config: CONFIG, preview: true, outputsUnknown: true });
        expect(errorsOf(planned)).toEqual([]);
        expect(planned.resources.map(({ urn }) => urn).sort()).toEqual(
            first.resources.map(({ urn }) => urn).sort(),
        );
    });

    test("has no password outside of a secret's envelope", () => {
        const passwords = first.resources
            .filter(({ type }) => type === "random:index/randomPassword:RandomPassword")
            .map(({ outputs }) => withoutSecrets(outputs["result"]!) as string);
        expect(passwords).toHaveLength(5);
        expect(secretsSweep(first, passwords)).toEqual([]);
    });

    test("keeps a kubeconfig secret, however it was configured", async () => {
        const kubeconfig = JSON.stringify({
            apiVersion: "v1",
            kind: "Config",
            users: ["admin-token"],
        });
        for (const secretKeys of [[], ["kubeconfig"]]) {
            const result = await runProgram({ config: { ...CONFIG, kubeconfig }, secretKeys });
            expect(errorsOf(result)).toEqual([]);
            const { inputs } = named(result, "pulumi:providers:kubernetes", "kubernetes");
            expect(withoutSecrets(inputs["kubeconfig"]!)).toBe(kubeconfig);
            expect(secretsSweep(result, [kubeconfig, "admin-token"])).toEqual([]);
        }
    });

    test("stores no user's own path of a kubeconfig, because the next user may have another one", async () => {
        const environment = {
            HOME: "/home/alice",
            KUBECONFIG: "/home/alice/one:/home/alice/other",
        };
        const result = await runProgram({ config: CONFIG, environment, preview: true });
        const { inputs } = named(result, "pulumi:providers:kubernetes", "kubernetes");
        expect(inputs["kubeconfig"]).toBe("");
        const state = JSON.stringify(result.resources.map((each) => [each.inputs, each.outputs]));
        expect(state).not.toContain("/home/alice");
        expect(state).not.toContain(process.cwd());
    });

    // With this option, fields that `kubectl edit` or `kubectl scale` took over cause no conflict with the next change of an object.
    test("takes back manual changes", () => {
        const { inputs } = named(first, "pulumi:providers:kubernetes", "kubernetes");
        // With force, two stacks could both create the namespace. So each other object asks for it, except one that never changes.
        expect(inputs).toMatchObject({ enablePatchForce: "false", upsertExistingObjects: "false" });
        const force = ["metadata", "annotations", "pulumi.com/patchForce"];
        const unforced = first.resources.filter(
            (each) =>
                each.managed &&
                each.type.startsWith("kubernetes:") &&
                valueAt(each.inputs, force) !== "true",
        );
        expect(unforced.map(({ name }) => name).sort()).toEqual([
            "database-credentials",
            "database-namespace",
        ]);
    });

    test("has the outputs that a user needs next", () => {
        const { binding, connection, members, readme, ...rest } = first.outputs;
        expect(readme).toMatch(/^# orders\n/);
        expect(binding).toHaveProperty("uri.secret");
        expect(connection).toHaveProperty("secret");
        expect(members).toHaveLength(3);
        expect(rest).toEqual({
            cluster: "orders",
            engine: "mysql",
            namespace: "orders",
            credentials: "orders-credentials",
            addons: {},
            users: {},
            endpoints: {
                write: "orders.orders.svc.cluster.local:3306",
                read: "orders-read.orders.svc.cluster.local:3306",
            },
            commands: {
                client: "quorum sql orders --namespace orders",
                status: "quorum status orders --namespace orders",
                portForward: "quorum port-forward orders --namespace orders",
            },
        });
    });
});

describe("every pod", () => {
    test("runs as root if the vendor's image needs that, and only the database has privileges", async () => {
        const config = { name: "orders", engine: "kaiwudb", zones: '["a","b","c"]' };
        const { resources } = await runProgram({ config: { ...config, privileged: "true" } });
        const pods = resources
            .filter(({ type }) => [STATEFUL_SET, JOB].includes(type))
            .map(({ inputs }) => valueAt(inputs, "spec.template.spec") as PropertyMap);
        expect(new Set(pods.map((pod) => valueAt(pod, "securityContext.runAsUser")))).toEqual(
            new Set([0]),
        );
        const privileged = pods.filter((pod) =>
            (valueAt(pod, "containers") as PropertyMap[]).some(
                (each) => valueAt(each, "securityContext.privileged") === true,
            ),
        );
        expect(privileged).toHaveLength(3);
    });

    test("has the configured pod settings and no sidecar of a service mesh: for members, jobs, local disks and add-ons", async () => {
        const pod = {
            imagePullSecrets: ["registry"],
            tolerations: [{ key: "databases", operator: "Exists", effect: "NoSchedule" }],
            nodeSelector: { disk: "ssd" },
            priorityClass: "important",
            cpuLimit: "2",
        };
        const nodes = { a: ["a1"], b: ["b1"], c: ["c1"] };
        const result = await runProgram({
            config: {
                name: "orders",
                engine: "postgresql",
                zones: CONFIG.zones,
                storage: JSON.stringify({ driver: "local", nodes }),
                addons: '["kine","pooler"]',
                pod: JSON.stringify(pod),
            },
        });
        expect(errorsOf(result)).toEqual([]);
        const pods = result.resources.flatMap(({ name, inputs }) => {
            const spec = valueAt(inputs, "spec.jobTemplate.spec") ?? inputs["spec"];
            const found = spec && valueAt(spec, "template");
            return found ? [{ name, ...(found as Record<"metadata" | "spec", PropertyMap>) }] : [];
        });
        expect([...new Set(pods.map(({ name }) => name))].sort()).toEqual([
            "database-a-0",
            "database-a-0-directory",
            "database-b-0",
            "database-b-0-directory",
            "database-c-0",
            "database-c-0-directory",
            "database-certificates",
            "database-certificates-job",
            "database-client",
            "database-kine",
            "database-kine-certificates",
            "database-kine-database",
            "database-membership",
            "database-membership-upgrade",
            "database-pooler",
            "database-pooler-certificates",
        ]);
        for (const { name, metadata, spec } of pods) {
            expect(metadata, name).toMatchObject({
                labels: { "sidecar.istio.io/inject": "false" },
                annotations: { "linkerd.io/inject": "disabled" },
            });
            expect(spec, name).toMatchObject({
                imagePullSecrets: [{ name: "registry" }],
                tolerations: expect.arrayContaining(pod.tolerations) as unknown,
                nodeSelector: pod.nodeSelector,
                priorityClassName: "important",
            });
            const containers = [spec["initContainers"] ?? [], spec["containers"]!].flat();
            for (const container of containers as PropertyMap[]) {
                expect(valueAt(container, "resources.limits.cpu"), name).toBe("2");
            }
        }
    });
});

/**
 * The objects that change with every configuration: the ConfigMap with the configuration of the last completed update, and the cluster
 * record.
 */
const TOLD = ["database-reached", "database-reports", "database-write"];
const REACHED = `~  update kubernetes:core/v1:ConfigMap database-reached
       update data["asked.json"]
       update data["specification.json"]
`;

const COMPLETED = `       update metadata.annotations["quorum.dev/completed"]\n`;

describe("an update of a running cluster", () => {
    test("with nothing changed does nothing", async () => {
        expect(effectiveSteps(planBetween(first, await up({}, first)))).toEqual([]);
    });

    test("that adds members restarts none and runs the membership job again", async () => {
        const plan = planBetween(first, await up({ replicas: "5" }, first));
        expect(namesOf(plan, "create", STATEFUL_SET)).toEqual(["database-a-1", "database-b-1"]);
        expect(namesOf(plan, "update", STATEFUL_SET)).toEqual([]);
        expect(namesOf(plan, "replace")).toEqual(["database-membership"]);
        expect(namesOf(plan, "delete")).toEqual([]);
        expect(namesOf(plan, "update")).toEqual(["database", ...TOLD]);
    });

    test("that removes a member restarts no other, and deletes only what was its own", async () => {
        const plan = planBetween(four, await up({}, four));
        expect(namesOf(plan, "delete")).toEqual([
            // The member and its StatefulSet.
            "database-a-1",
            "database-a-1",
            "database-a-1-account",
            "database-a-1-agent-role",
            "database-a-1-agent-role",
            "database-a-1-disk",
            "database-a-1-service",
        ]);
        expect(namesOf(plan, "update")).toEqual(["database", ...TOLD]);
        expect(namesOf(plan, "replace")).toEqual(["database-membership"]);
    });

    test("to another image checks the members and updates them one by one, without the membership job", async () => {
        const next = await up({ image: "registry.example/mysql:9.7.4" }, first);
        const plan = planBetween(first, next);
        // The reports and the cluster record do not depend on each other, so either may come first.
        const isReports = ({ name }: { name: string }) => name === "database-reports";
        expect(formatPlan(plan.filter(isReports))).toBe(
            `~  update kubernetes:core/v1:ConfigMap database-reports
       update metadata.annotations["quorum.dev/description"]
`,
        );
        expect(formatPlan(plan.filter((step) => !isReports(step)))).toBe(
            `~  update quorum:index:DatabaseCluster database
       update image
       update pods.orders-a-0
       update pods.orders-b-0
       update pods.orders-c-0
~  update kubernetes:discovery.k8s.io/v1:EndpointSlice database-write
       update metadata.annotations["quorum.dev/pods"]
+- replace kubernetes:batch/v1:Job database-membership-upgrade
       update spec.template.spec.containers[0].env[6].value (replaces)
       update spec.template.spec.initContainers[0].image (replaces)
${["b", "c", "a"]
    .map(
        (zone) => `~  update kubernetes:apps/v1:StatefulSet database-${zone}-0
       update metadata.annotations["quorum.dev/pod"]
       update spec.template.spec.containers[0].image
`,
    )
    .join("")}~  update kubernetes:batch/v1:CronJob database-client
       update spec.jobTemplate.spec.template.spec.containers[0].image
${REACHED}${COMPLETED}`,
        );
        // The members are updated strictly one by one, in the order in which they were created.
        const order = orderOf(next, ({ type }) => type === STATEFUL_SET);
        expect(order.map((wave) => wave.map((urn) => urn.split("::").at(-1)))).toEqual([
            ["database-b-0"],
            ["database-c-0"],
            ["database-a-0"],
        ]);
    });

    test("to another image of Node.js runs the jobs again, and restarts the members", async () => {
        const plan = planBetween(first, await up({ agentImage: "node:28" }, first));
        expect(namesOf(plan, "replace").sort()).toEqual([
            "database-certificates-job",
            "database-membership",
            "database-membership-upgrade",
        ]);
        expect(namesOf(plan, "update")).toEqual(
            expect.arrayContaining(["database-a-0", "database-b-0", "database-c-0"]),
        );
    });

    test("that grows the disks updates the claims and nothing else", async () => {
        const plan = planBetween(first, await up({ storage: '{"size":"20Gi"}' }, first));
        expect(namesOf(plan, "update")).toEqual([
            "database",
            "database-a-0-disk",
            "database-b-0-disk",
            "database-c-0-disk",
            "database-reached",
        ]);
        expect(namesOf(plan, "replace")).toEqual([]);
        expect(namesOf(plan, "delete")).toEqual([]);
    });

    test("to another primary runs the membership job and restarts no member", async () => {
        const plan = planBetween(first, await up({ primary: "orders-c-0" }, first));
        expect(namesOf(plan, "replace")).toEqual(["database-membership"]);
        expect(namesOf(plan, "update")).toEqual(["database", ...TOLD]);
    });

    test("whose membership job fails deletes nothing", async () => {
        const failed = await runProgram({
            config: CONFIG,
            previous: four,
            failOn: (urn) =>
                urn.endsWith("::database-membership") && urn.includes("batch/v1:Job")
                    ? "timed out"
                    : undefined,
        });
        expect(failed.exitCode).not.toBe(0);
        expect(failed.steps.filter(({ step }) => step === "delete")).toEqual([]);
    });

    test("is announced in preview, with one line for each important consequence", async () => {
        const planned = await preview({ replicas: "4" }, first);
        expect(planned.exitCode).toBe(0);
        expect(
            planned.messages.filter(({ severity }) => severity === "info").map(({ text }) => text),
        ).toEqual([
            "orders: orders-a-1 joins in zone a, and copies the data from the other members.",
        ]);
    });
});

// test/unit/rules/changes.test.ts has the rules.
test.each(Object.entries({ preview, up }))(
    "an update that would harm the data is refused in %s",
    async (_, run) => {
        const refused = await run({ storage: '{"size":"1Gi"}' }, first);
        expect(refused.exitCode).not.toBe(0);
        expect(errorsOf(refused).join("\n")).toContain(
            'quorum:storage.size "10Gi" -> "1Gi": a disk cannot shrink.',
        );
        const objects = refused.resources.filter(
            ({ type, managed }) => managed && type.startsWith("kubernetes:"),
        );
        expect(objects).toEqual([]);
        expect(refused.steps.filter(({ step }) => !/same|read/.test(step))).toEqual([]);
    },
);
