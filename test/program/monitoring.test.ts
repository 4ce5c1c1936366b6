// The add-on monitoring in the whole program, on a fake engine. A real API server checks its objects against the makers' own CRDs. No
// operator reads them here, and Google's managed Prometheus never has: test/pods/steps/metrics.ts has an imitation of the other operator.
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { parse } from "yaml";
import { missingDefinitions } from "../../components/rules/addons/monitoring.js";
import { acceptSpec } from "../../components/rules/accept.js";
import { lookAt } from "../../components/running/running.js";
import { PROMETHEUS_APIS } from "../../components/plan/monitoring.js";
import { METRICS_PORT } from "../../components/pod/metrics.js";
import { type ControlPlane, startControlPlane } from "../../sandbox/cluster/bare-control-plane.js";
import { runProgram, type RunResult, withoutSecrets } from "../../sandbox/pulumi-engine/index.js";
import { namesOf, planBetween } from "../../sandbox/pulumi-engine/plan.js";
import type { TreeObject } from "../../sandbox/pulumi/property-tree.js";
import { ensureTools, filesOf } from "../../sandbox/tools.js";
import { errorsOf, infosOf, inputOf } from "./registered.js";

const CONFIG = { name: "orders", zones: '["a","b","c"]', engine: "postgresql" };

async function monitored(over: Record<string, string> = {}, previous?: RunResult) {
    const config = { ...CONFIG, addons: '["monitoring"]', ...over };
    const result = await runProgram({ config, ...(previous && { previous }) });
    expect(errorsOf(result)).toEqual([]);
    return result;
}

const alertsOf = (result: RunResult) =>
    (
        inputOf(result, "PrometheusRule database-monitoring-alerts", "spec.groups[0].rules") as {
            alert: string;
        }[]
    ).map(({ alert }) => alert);

function rowsOf(result: RunResult): string[] {
    const data = inputOf(result, "ConfigMap database-monitoring-dashboard", "data") as object;
    const { panels } = JSON.parse(Object.values(data)[0] as string) as {
        panels: { type: string; title: string }[];
    };
    return panels.filter(({ type }) => type === "row").map(({ title }) => title);
}

let plane: ControlPlane;
let byDefault: RunResult;
beforeAll(async () => {
    byDefault = await monitored();
    await ensureTools(["prometheus-operator-crds", "google-prometheus-crds"], console.log);
    plane = await startControlPlane();
});
afterAll(() => plane.stop());

test("it is added without a change of a member, and preview says who may read the metrics", async () => {
    const without = await runProgram({ config: CONFIG });
    const result = await monitored({}, without);
    const plan = planBetween(without, result);
    expect(namesOf(plan, "update").sort()).toEqual([
        "database",
        "database-reached",
        "database-write",
    ]);
    expect([namesOf(plan, "replace"), namesOf(plan, "delete")]).toEqual([[], []]);
    expect(infosOf(result).join()).toContain(
        "Only pods of namespace monitoring may read the metrics",
    );
    expect(inputOf(result, "NetworkPolicy database-monitoring-ingress", "spec.ingress")).toEqual([
        {
            from: [
                {
                    namespaceSelector: {
                        matchLabels: { "kubernetes.io/metadata.name": "monitoring" },
                    },
                },
            ],
            ports: [{ port: METRICS_PORT.port, protocol: "TCP" }],
        },
    ]);
    expect(rowsOf(result)).toEqual(["Database", "PostgreSQL"]);
    const scaled = planBetween(result, await monitored({ replicas: "5" }, result));
    const own = (step: "create" | "update") =>
        namesOf(scaled, step).filter((name) => name.includes("monitoring"));
    expect([own("create").sort(), own("update")]).toEqual([
        ["database-monitoring-a-1", "database-monitoring-b-1"],
        [],
    ]);
});

test("an exporter mounts only its own user's password, and no member's Service selects it", () => {
    const template = inputOf(byDefault, "Deployment database-monitoring-a-0", "spec.template");
    expect(JSON.stringify(template).match(/"secretName":"[^"]*"/g)).toEqual([
        '"secretName":"orders-user-quorum-monitor"',
    ]);
    expect(JSON.stringify(template)).not.toContain("quorum.dev/member");
});

test("the exporter of Kine's table mounts only Kine's password, and Kine's Service does not select it", async () => {
    const result = await monitored({ addons: '["kine","monitoring"]' });
    const template = inputOf(result, "Deployment database-kine-exporter", "spec.template");
    expect(JSON.stringify(template).match(/"secretName":"[^"]*"/g)).toEqual([
        '"secretName":"orders-kine-database"',
    ]);
    expect(template).toMatchObject({
        metadata: { labels: { "app.kubernetes.io/component": "monitoring" } },
    });
    expect(alertsOf(result)).toContain("QuorumKineCompactionBehind");
    expect(alertsOf(byDefault)).not.toContain("QuorumKineCompactionBehind");
});

test("an exporter needs no zone where nodes have none", async () => {
    const result = await monitored({ zones: "[]", spread: "preferred" });
    const template = inputOf(result, "Deployment database-monitoring-0", "spec.template");
    expect(JSON.stringify(template)).not.toContain("topology.kubernetes.io/zone");
});

test("an experimental engine gets the agents' metrics, and `without` leaves alerts out", async () => {
    const result = await monitored({
        engine: "cockroachdb",
        monitoring: '{"without":["QuorumMemberDown"]}',
    });
    expect(
        result.resources.filter(({ name }) => /monitoring-a-0|exporter|-users?\b/.test(name)),
    ).toEqual([]);
    expect(alertsOf(result)).toContain("QuorumNotWritable");
    expect(alertsOf(result).filter((name) => /Exporter|Backup|MemberDown/.test(name))).toEqual([]);
    expect(rowsOf(result)).toEqual(["Database"]);
});

test("a migration has alerts, and no exporter, because it may add no user", async () => {
    const origin = JSON.stringify({ server: { host: "old.example.com", secret: "old" } });
    const result = await monitored({ origin });
    expect(
        result.resources.filter(({ name }) => /monitoring-a-0|exporter|-users?\b/.test(name)),
    ).toEqual([]);
    expect(alertsOf(result)).not.toContain("QuorumExporterDown");
    expect(rowsOf(result)).toEqual(["Database"]);
});

test.each([
    ["prometheus-operator", "prometheus-operator-crds"],
    ["google", "google-prometheus-crds"],
] as const)(
    "kind %s is refused without its CRDs, and they accept its objects",
    async (kind, tool) => {
        const monitoring = { kind, labels: { release: "ours" } };
        const { spec } = acceptSpec({
            ...{ name: "orders", engine: "postgresql", zones: ["a", "b", "c"] },
            ...{ addons: ["monitoring"], monitoring },
        });
        const refusals = async () =>
            missingDefinitions(await lookAt({ kubeconfig: plane.kubeconfig }, spec), spec);
        const { group, monitor, rules } = PROMETHEUS_APIS[kind];
        expect((await refusals())[0]!.reason).toContain(`no CRD for ${monitor} and ${rules}`);

        const plurals = new Map<string, string>();
        for (const file of filesOf(tool)) {
            const body = parse(readFileSync(file, "utf8")) as TreeObject;
            const { names } = body["spec"] as { names: { kind: string; plural: string } };
            plurals.set(names.kind, names.plural);
            const path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
            await plane.request({ method: "POST", path, body });
        }
        await vi.waitFor(async () => expect(await refusals()).toEqual([]), 60_000);

        const { resources } = await monitored({ monitoring: JSON.stringify(monitoring) });
        const objects = resources.filter(({ type }) => type.includes(group));
        expect(objects).toHaveLength(3);
        for (const { inputs } of objects) {
            const object = withoutSecrets(inputs) as TreeObject & {
                kind: string;
                metadata: TreeObject;
            };
            const body = { ...object, metadata: { ...object.metadata, namespace: "default" } };
            const path = `/apis/${group}/v1/namespaces/default/${plurals.get(object.kind)!}?fieldValidation=Strict`;
            expect(await plane.request({ method: "POST", path, body })).toMatchObject({
                metadata: { labels: { release: "ours" } },
            });
        }
    },
);
