// The add-on Kine in the whole program, on a fake engine: its resources, their rights, and the secrecy of its password and endpoint.
// The tests do not prove that a control plane works with it: test/pods/steps/kine.ts does.
import { beforeAll, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { type KineInstancePlan, PLAN_ANNOTATION } from "../../components/pod/plans.js";
import {
    dependsOnTransitively,
    runProgram,
    secretsSweep,
    valueAt,
    withoutSecrets,
    type PropertyMap,
    type RunResult,
} from "../../sandbox/pulumi-engine/index.js";
import { effectiveSteps, namesOf, planBetween } from "../../sandbox/pulumi-engine/plan.js";
import { inputOf, kindAndName, named } from "./registered.js";

const BASE = { name: "orders", zones: '["a","b","c"]' };
const ENGINES = {
    mysql: { ...BASE, engine: "mysql", version: "9.7.4", allowChanges: '["trust:kine"]' },
    postgresql: { ...BASE, engine: "postgresql", version: "18" },
    yugabytedb: { ...BASE, engine: "yugabytedb" },
};
type Able = keyof typeof ENGINES;

const up = (engine: Able, over: Record<string, string> = {}, previous?: RunResult) =>
    runProgram({ config: { ...ENGINES[engine], ...over }, ...(previous && { previous }) });
const withKine = (engine: Able, over: Record<string, string> = {}, previous?: RunResult) =>
    up(engine, { addons: '["kine"]', ...over }, previous);

const ENDPOINTS: Readonly<Record<Exclude<Able, "yugabytedb">, (password: string) => string>> = {
    mysql: (password) =>
        `mysql://kine:${password}@tcp(orders.orders.svc.cluster.local:3306)/kine?rejectReadOnly=true` +
        "&interpolateParams=true&timeout=5s&readTimeout=30s&writeTimeout=30s&innodb_lock_wait_timeout=30&wait_timeout=6&max_execution_time=0&sql_select_limit=18446744073709551615" +
        "&autocommit=1&completion_type=0&sql_big_selects=1&sql_safe_updates=0&transaction_isolation=%27READ-COMMITTED%27",
    postgresql: (password) =>
        `postgres://kine:${password}@orders.orders.svc.cluster.local:5432/kine?channel_binding=require&target_session_attrs=read-write` +
        "&connect_timeout=5&statement_timeout=0&transaction_timeout=0&lock_timeout=0&synchronous_commit=on&idle_in_transaction_session_timeout=6s" +
        "&client_connection_check_interval=1s&plan_cache_mode=force_generic_plan&jit=off&enable_seqscan=off&enable_bitmapscan=off&enable_hashjoin=off&enable_mergejoin=off&enable_material=off",
};

const CONTAINER = "spec.template.spec.containers[0]";

function commandOf(result: RunResult): readonly string[] {
    const path = "spec.template.metadata.annotations";
    const annotations = inputOf(result, "Deployment database-kine", path) as PropertyMap;
    return (JSON.parse(annotations[PLAN_ANNOTATION] as string) as KineInstancePlan).command;
}

describe.each(["mysql", "postgresql"] as const)("Kine on %s", (engine) => {
    let without: RunResult;
    let result: RunResult;
    beforeAll(async () => {
        // The add-on brings this setting. A change of it restarts the members.
        const settings = '{"binlog_row_image":"NOBLOB"}';
        without = await up(engine, engine === "mysql" ? { settings } : {});
        result = await withKine(engine, {}, without);
    });

    test("has time to delete old revisions, in transactions that a MySQL group accepts", () => {
        const env = inputOf(
            result,
            "Deployment database-kine",
            `${CONTAINER}.env`,
        ) as PropertyMap[];
        expect(env.filter(({ name }) => /COMPACT/.test(name as string))).toEqual([
            { name: "KINE_COMPACT_TIMEOUT", value: engine === "mysql" ? "25s" : "60s" },
            ...(engine === "mysql" ? [{ name: "KINE_COMPACT_BATCH_SIZE", value: "100" }] : []),
        ]);
    });

    test("has its password and its endpoint in the Secret only", () => {
        const made = withoutSecrets(
            named(result, "RandomPassword database-kine-password").outputs["result"]!,
        ) as string;
        // MySQL's servers may require a character of each kind (validate_password).
        const password = engine === "mysql" ? `${made}-Aa1` : made;
        expect(inputOf(result, "Secret database-kine-database", "stringData")).toEqual({
            password,
            endpoint: ENDPOINTS[engine](password),
        });
        expect(secretsSweep(result, [password])).toEqual([]);
    });

    test("is added to a cluster that has its settings without a change of a member", () => {
        const plan = planBetween(without, result);
        expect(namesOf(plan, "update")).toEqual([
            "database",
            "database-reached",
            "database-reports",
        ]);
        expect(namesOf(plan, "replace")).toEqual([]);
        expect(namesOf(plan, "delete")).toEqual([]);
        expect(namesOf(plan, "create")).toHaveLength(16);
    });
});

describe("Kine on any engine", () => {
    const engine = "postgresql";
    let without: RunResult;
    let result: RunResult;
    beforeAll(async () => {
        without = await up(engine);
        result = await withKine(engine);
        expect(result.exitCode).toBe(0);
    });

    test("adds these resources and no others, and none if it is not configured", () => {
        const before = without.resources.map(kindAndName);
        expect(before.filter((name) => name.includes("kine"))).toEqual([]);
        const added = result.resources.map(kindAndName).filter((name) => !before.includes(name));
        expect(added.sort()).toEqual([
            "ConfigMap database-kine-certificates",
            "CronJob database-kine-certificates",
            "Deployment database-kine",
            "Job database-kine-certificates",
            "Job database-kine-database",
            "Kine database-kine",
            "NetworkPolicy database-kine-ingress",
            "PodDisruptionBudget database-kine-budget",
            "RandomPassword database-kine-password",
            "Role database-kine-certificates-role",
            "RoleBinding database-kine-certificates-role",
            "Secret database-kine-ca",
            "Secret database-kine-certificates",
            "Secret database-kine-database",
            "Service database-kine-service",
            "ServiceAccount database-kine-certificates-account",
        ]);
        expect(result.resources).toHaveLength(without.resources.length + added.length);
    });

    test("starts after the database is formed, and after its own database and its certificates exist", () => {
        const deployment = named(result, "Deployment database-kine").urn;
        for (const kind of [
            "Job database-membership",
            "Job database-kine-database",
            "Job database-kine-certificates",
        ]) {
            expect(dependsOnTransitively(result, deployment, named(result, kind).urn)).toBe(true);
        }
        for (const { urn } of result.resources.filter(({ type }) =>
            type.endsWith(":StatefulSet"),
        )) {
            expect(dependsOnTransitively(result, deployment, urn)).toBe(true);
            // An instance that restarts while members restart must not read a password that the database does not have yet.
            const secret = named(result, "Secret database-kine-database").urn;
            expect(dependsOnTransitively(result, secret, urn)).toBe(true);
            expect(dependsOnTransitively(result, urn, deployment)).toBe(false);
        }
    });

    test("has one job that may read and write its certificates and the CA's key, and no other rights", () => {
        expect(inputOf(result, "Role database-kine-certificates-role", "rules")).toEqual([
            {
                apiGroups: [""],
                resources: ["secrets"],
                resourceNames: ["orders-kine-certificates", "orders-kine-ca"],
                verbs: ["get", "patch"],
            },
            {
                apiGroups: [""],
                resources: ["configmaps"],
                resourceNames: ["orders-kine-certificates"],
                verbs: ["patch"],
            },
        ]);
        const account = (kind: string) =>
            inputOf(result, kind, "spec.template.spec") as PropertyMap;
        expect(account("Deployment database-kine")).not.toHaveProperty("serviceAccountName");
        expect(account("Job database-kine-database")).not.toHaveProperty("serviceAccountName");
        expect(account("Job database-kine-certificates")["serviceAccountName"]).toBe(
            "orders-kine-certificates",
        );
    });

    test("passes the restricted profile in every pod", () => {
        for (const kind of [
            "Deployment database-kine",
            "Job database-kine-database",
            "Job database-kine-certificates",
        ]) {
            const spec = inputOf(result, kind, "spec.template.spec") as PropertyMap;
            expect(valueAt(spec, "securityContext.runAsNonRoot")).toBe(true);
            expect(valueAt(spec, "securityContext.seccompProfile.type")).toBe("RuntimeDefault");
            expect(valueAt(spec, "automountServiceAccountToken")).toBe(false);
            for (const container of valueAt(spec, "containers") as PropertyMap[]) {
                expect(valueAt(container, "securityContext")).toEqual({
                    allowPrivilegeEscalation: false,
                    readOnlyRootFilesystem: true,
                    capabilities: { drop: ["ALL"] },
                });
                expect(valueAt(container, "resources.requests.memory")).toBeTruthy();
                expect(valueAt(container, "resources.limits.memory")).toBeTruthy();
            }
        }
    });

    test("serves TLS only, to clients of its own CA, without the CA's key", () => {
        expect(commandOf(result)).toEqual([
            "/quorum/kine/kine",
            "--listen-address=0.0.0.0:2379",
            "--server-cert-file=/etc/kine/certificates/server.crt",
            "--server-key-file=/etc/kine/certificates/server.key",
            "--trusted-ca-file=/etc/kine/certificates/ca.crt",
            "--ca-file=/quorum/certificates/ca.crt",
            "--metrics-bind-address=:8080",
            "--metrics-ignore-tls-config",
            "--datastore-max-open-connections=20",
            "--datastore-max-idle-connections=20",
        ]);
        const volumes = inputOf(result, "Deployment database-kine", "spec.template.spec.volumes");
        expect((volumes as PropertyMap[]).flatMap(({ secret }) => secret ?? [])).toEqual([
            { secretName: "orders-kine-database", defaultMode: 0o440 },
            {
                secretName: "orders-kine-certificates",
                items: ["ca.crt", "server.crt", "server.key"].map((key) => ({ key, path: key })),
                defaultMode: 0o440,
            },
        ]);
    });

    test("tells Go its memory limit", () => {
        const container = inputOf(result, "Deployment database-kine", CONTAINER) as PropertyMap;
        expect(valueAt(container, "resources.limits.memory")).toBe("2Gi");
        expect(container["env"]).toContainEqual({ name: "GOMEMLIMIT", value: "1638MiB" });
    });

    test("is in the members' zones, spread over them, with one instance away at a time", () => {
        const spec = inputOf(result, "Deployment database-kine", "spec") as PropertyMap;
        const spread = valueAt(spec, "template.spec.topologySpreadConstraints[0]") as PropertyMap;
        expect(spread["topologyKey"]).toBe("topology.kubernetes.io/zone");
        expect(spread["whenUnsatisfiable"]).toBe("DoNotSchedule");
        expect(spread["nodeTaintsPolicy"]).toBe("Honor");
        expect(valueAt(spec, "strategy.rollingUpdate")).toEqual({ maxSurge: 1, maxUnavailable: 0 });
        expect(
            inputOf(result, "PodDisruptionBudget database-kine-budget", "spec.maxUnavailable"),
        ).toBe(1);
    });

    test("leaves the certificates alone once the Secret exists", () => {
        const secret = named(result, "Secret database-kine-certificates");
        expect(secret.ignoreChanges).toEqual(["data", "stringData"]);
        expect(Object.keys(secret.inputs)).not.toContain("data");
    });

    test("shows the etcd endpoint and the Secret, and gives K3s no password", () => {
        const { kine } = result.outputs["addons"] as { kine: PropertyMap };
        expect({ ...kine, k3sConfig: parse(kine["k3sConfig"] as string) as unknown }).toEqual({
            endpoint: "https://orders-kine.orders.svc.cluster.local:2379",
            certificates: "orders-kine-certificates",
            k3sConfig: {
                "datastore-endpoint": "https://orders-kine.orders.svc.cluster.local:2379",
                "datastore-cafile": "/etc/rancher/k3s/datastore/ca.crt",
                "datastore-certfile": "/etc/rancher/k3s/datastore/client.crt",
                "datastore-keyfile": "/etc/rancher/k3s/datastore/client.key",
            },
        });
    });

    test("has the same resources in preview, if nothing is known yet", async () => {
        const config = { ...ENGINES[engine], addons: '["kine"]' };
        const planned = await runProgram({ config, preview: true, outputsUnknown: true });
        expect(planned.resources.map(({ urn }) => urn).sort()).toEqual(
            result.resources.map(({ urn }) => urn).sort(),
        );
    });

    test("changes nothing in a second update", async () => {
        expect(effectiveSteps(planBetween(result, await withKine(engine, {}, result)))).toEqual([]);
    });

    test("changes its number of instances in place, each with its share of the connections", async () => {
        const three = await withKine(engine, { kine: '{"replicas":3}' }, result);
        expect(namesOf(planBetween(result, three), "update")).toEqual([
            "database",
            "database-kine",
            "database-reached",
        ]);
        expect(commandOf(three)).toContain("--datastore-max-open-connections=13");
    });

    test("is announced when it is removed, and its database stays", async () => {
        const removed = await runProgram({
            config: ENGINES[engine],
            preview: true,
            previous: result,
        });
        expect(
            removed.messages.filter(({ severity }) => severity === "info").map(({ text }) => text),
        ).toEqual([
            "orders: Kine is removed with its certificates: EVERY CONTROL PLANE THAT USES IT STOPS. Its database stays, and its user kine is locked. If Kine is added again, control planes need new certificates.",
        ]);
    });
});

test("Kine's settings are announced as a restart of MySQL, when it is added and when it is removed", async () => {
    const announced = async (config: Record<string, string>, previous: RunResult) =>
        (
            await runProgram({ config: { ...ENGINES.mysql, ...config }, preview: true, previous })
        ).messages
            .map(({ text }) => text)
            .join();
    expect(await announced({ addons: '["kine"]' }, await up("mysql"))).toContain("restarted");
    expect(await announced({}, await withKine("mysql"))).toContain("restarted");
});

test("Kine on yugabytedb has its own driver; K3s does not have that, and uses the etcd interface", async () => {
    const image = "registry.example/kine-yugabytedb:0.18.0";
    const result = await runProgram({
        config: { ...BASE, engine: "yugabytedb", addons: '["kine"]', kine: `{"image":"${image}"}` },
    });
    expect(result.exitCode).toBe(0);
    const container = "spec.template.spec.initContainers[0].image";
    expect(inputOf(result, "Deployment database-kine", container)).toBe(image);
    const secret = inputOf(result, "Secret database-kine-database", "stringData") as PropertyMap;
    expect(secret["endpoint"]).toBe(
        `yugabytedb://kine:${secret["password"] as string}@orders.orders.svc.cluster.local:5433/kine?sslmode=verify-full&connect_timeout=5&statement_timeout=0&lock_timeout=0&idle_in_transaction_session_timeout=6s`,
    );
    const job = inputOf(result, "Job database-kine-database", "spec.template.metadata");
    expect(JSON.stringify(job)).toMatch(/CREATE TABLE IF NOT EXISTS kine/);
});
