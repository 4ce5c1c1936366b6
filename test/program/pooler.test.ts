// The add-on pooler in the whole program, on a fake engine: its resources, their rights, and the places of the passwords. The tests do
// not prove that transactions wait in the pooler: test/pods/steps/pooler.ts does.
import { beforeAll, describe, expect, test } from "vitest";
import { type Description, DESCRIPTION_ANNOTATION } from "../../components/plan/description.js";
import {
    runProgram,
    secretsSweep,
    withoutSecrets,
    type PropertyMap,
    type RunResult,
} from "../../sandbox/pulumi-engine/index.js";
import { effectiveSteps, namesOf, planBetween } from "../../sandbox/pulumi-engine/plan.js";
import { inputOf, kindAndName } from "./registered.js";

const CONFIG = {
    name: "orders",
    zones: '["a","b","c"]',
    engine: "postgresql",
    version: "18",
};
const withPooler = (over: Record<string, string> = {}, previous?: RunResult) =>
    runProgram({
        config: { ...CONFIG, addons: '["pooler"]', ...over },
        ...(previous && { previous }),
    });

const pod = (result: RunResult) =>
    inputOf(result, "Deployment database-pooler", "spec.template.spec") as PropertyMap;

describe("the pooler", () => {
    let without: RunResult;
    let result: RunResult;
    beforeAll(async () => {
        [without, result] = await Promise.all([runProgram({ config: CONFIG }), withPooler()]);
        expect(result.messages.filter(({ severity }) => severity === "error")).toEqual([]);
        expect(result.exitCode).toBe(0);
    });

    test("is added to a running cluster without a change of a member", async () => {
        const plan = planBetween(without, await withPooler({}, without));
        expect(namesOf(plan, "create").sort()).toEqual([
            "database-pooler",
            "database-pooler",
            "database-pooler-account",
            "database-pooler-budget",
            "database-pooler-ca",
            "database-pooler-certificates",
            "database-pooler-certificates",
            "database-pooler-certificates",
            "database-pooler-certificates-account",
            "database-pooler-certificates-role",
            "database-pooler-certificates-role",
            "database-pooler-configuration",
            "database-pooler-ingress",
            "database-pooler-instances-service",
            "database-pooler-read-service",
            "database-pooler-role",
            "database-pooler-role",
            "database-pooler-service",
        ]);
        expect(namesOf(plan, "update")).toEqual([
            "database",
            "database-reached",
            "database-reports",
        ]);
        expect(namesOf(plan, "replace")).toEqual([]);
        expect(namesOf(plan, "delete")).toEqual([]);
        expect(effectiveSteps(planBetween(result, await withPooler({}, result)))).toEqual([]);
    });

    test("quorum status is told of every Service, so that it finds a deleted one", async () => {
        for (const run of [without, await withPooler({ addons: '["kine","pooler"]' })]) {
            const annotations = inputOf(
                run,
                "ConfigMap database-reports",
                "metadata.annotations",
            ) as Record<string, string>;
            const { services, members } = JSON.parse(
                annotations[DESCRIPTION_ANNOTATION]!,
            ) as Description;
            const registered = run.resources
                .filter(({ type }) => type.endsWith(":Service"))
                .map((service) => inputOf(run, kindAndName(service), "metadata.name"));
            expect([...services, ...members.map(({ name }) => name)].sort()).toEqual(
                registered.sort(),
            );
        }
    });

    test("has one process for writes and one for reads, which share the connections", () => {
        const files = inputOf(result, "ConfigMap database-pooler-configuration", "data") as Record<
            string,
            string
        >;
        expect(files["writes.ini"]).toMatchInlineSnapshot(`
          "[databases]
          app = host=orders.orders.svc.cluster.local port=5432

          [pgbouncer]
          listen_addr = *
          listen_port = 6432
          unix_socket_dir = /run/pooler
          pool_mode = transaction
          auth_type = scram-sha-256
          auth_file = /run/pooler/users.txt
          admin_users = quorum
          client_tls_sslmode = require
          client_tls_ca_file = /etc/pooler/certificates/ca.crt
          client_tls_cert_file = /etc/pooler/certificates/server.crt
          client_tls_key_file = /etc/pooler/certificates/server.key
          server_tls_sslmode = verify-full
          server_tls_ca_file = /etc/pooler/database/ca.crt
          max_client_conn = 1000
          default_pool_size = 12
          max_db_connections = 12
          query_wait_timeout = 120
          server_login_retry = 1
          tcp_user_timeout = 30000
          tcp_keepidle = 10
          tcp_keepintvl = 5
          ignore_startup_parameters = extra_float_digits
          log_connections = 0
          log_disconnections = 0
          "
        `);
        const read = "app = host=orders-read.orders.svc.cluster.local port=5432";
        expect(files["reads.ini"]).toContain(read);
        expect(files["reads.ini"]).toContain("listen_port = 6433");
        const ports = ["", "-read"].map((suffix) =>
            inputOf(result, `Service database-pooler${suffix}-service`, "spec.ports[0]"),
        );
        expect(ports).toEqual(
            [6432, 6433].map((targetPort) => ({
                name: "postgresql",
                port: 5432,
                targetPort,
                protocol: "TCP",
            })),
        );
    });

    test("has neither the cluster's passwords nor a token, because other containers write its list of users", () => {
        const { containers, initContainers } = pod(result) as Record<string, PropertyMap[]>;
        const mounts = (container: PropertyMap) =>
            (container["volumeMounts"] as PropertyMap[]).map(({ name }) => name);
        expect(initContainers!.map(mounts).flat()).toContain("api");
        expect(containers!.map(mounts)).toEqual(
            Array(2).fill(["pooler", "certificates", "database", "scratch-pooler"]),
        );
        const passwords = result.resources
            .filter(({ type }) => type.endsWith(":RandomPassword"))
            .map(({ outputs }) => withoutSecrets(outputs["result"]!) as string);
        expect(passwords.length).toBeGreaterThan(3);
        expect(secretsSweep(result, passwords)).toEqual([]);
    });

    test("reports its addresses", () => {
        expect((result.outputs["addons"] as { pooler: PropertyMap }).pooler).toEqual({
            write: "orders-pooler.orders.svc.cluster.local:5432",
            read: "orders-pooler-read.orders.svc.cluster.local:5432",
            certificates: "orders-pooler-certificates",
        });
    });

    test("announces that other connections replace its instances, and that its removal disconnects clients", async () => {
        const preview = (config: Record<string, string>) =>
            runProgram({ config: { ...CONFIG, ...config }, preview: true, previous: result });
        const announced = ({ messages }: RunResult) =>
            messages.filter(({ severity }) => severity === "info").map(({ text }) => text);
        const pooler = '{"connections":80}';
        expect(announced(await preview({ addons: '["pooler"]', pooler }))).toEqual([
            "orders: The pooler's instances are replaced one after the other: their clients connect again.",
        ]);
        expect(announced(await preview({}))).toEqual([
            "orders: The pooler is removed with its certificates: CLIENTS THAT CONNECT THROUGH IT ARE CUT OFF.",
        ]);
    });
});
