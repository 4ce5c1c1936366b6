// The connection data for applications, as an output and as a Secret of the cluster, for every engine.
// The tests do not prove that a driver accepts the data: test/pods connects with the same URL.
import { describe, expect, test } from "vitest";
import {
    AUTHORITY,
    dependsOnTransitively,
    runProgram,
    withoutSecrets,
    type Registration,
    type RunResult,
} from "../../sandbox/pulumi-engine/index.js";

const CONFIG = { name: "orders", namespace: "shop", zones: '["a","b","c"]', database: "orders_db" };
const HOST = "orders.shop.svc.cluster.local";

const secretsOf = ({ resources }: RunResult): Registration[] =>
    resources.filter(
        ({ type, inputs }) =>
            type === "kubernetes:core/v1:Secret" &&
            typeof inputs["type"] === "string" &&
            inputs["type"].startsWith("servicebinding.io/"),
    );

const passwordOf = ({ resources }: RunResult): string =>
    withoutSecrets(
        resources.find(({ name }) => name.endsWith("app-password"))!.outputs["result"]!,
    ) as string;

const VERIFYING: Readonly<Record<string, string>> = {
    mysql: "?ssl-mode=VERIFY_IDENTITY&ssl-ca=/bindings/orders/ca.crt",
    postgresql: "?sslmode=verify-full&channel_binding=require&sslrootcert=/bindings/orders/ca.crt",
    mongodb: "?replicaSet=orders&authSource=orders_db&tls=true&tlsCAFile=/bindings/orders/ca.crt",
};
/** Parameters for engines with PostgreSQL's protocol, but without channel binding. */
const VERIFYING_ONLY = "?sslmode=verify-full&sslrootcert=/bindings/orders/ca.crt";

describe.each([
    ["mysql", "mysql", 3306],
    ["postgresql", "postgresql", 5432],
    ["mongodb", "mongodb", 27017],
    ["yugabytedb", "postgresql", 5433],
    ["cockroachdb", "postgresql", 26257],
    ["kaiwudb", "postgresql", 26257],
])("%s", (engine, type, port) => {
    test("has the same connection data in the stack's output and in a Secret", async () => {
        const result = await runProgram({ config: { ...CONFIG, engine } });
        expect(result.exitCode).toBe(0);
        const password = passwordOf(result);
        const connection = `${type}://orders_db:${password}@${HOST}:${port}/orders_db${VERIFYING[engine] ?? VERIFYING_ONLY}`;
        const parts = {
            type,
            provider: engine,
            host: HOST,
            port,
            username: "orders_db",
            database: "orders_db",
        };
        expect(result.outputs["binding"]).toEqual({
            ...parts,
            password: { secret: password },
            uri: { secret: connection },
            connection: { secret: connection },
            ca: AUTHORITY,
        });
        expect(result.outputs["connection"]).toEqual({ secret: connection });

        const [secret, ...others] = secretsOf(result);
        expect(others).toEqual([]);
        expect(withoutSecrets(secret!.inputs)).toEqual({
            apiVersion: "v1",
            kind: "Secret",
            metadata: {
                name: "orders-binding",
                namespace: "shop",
                annotations: { "pulumi.com/patchForce": "true" },
                labels: {
                    "app.kubernetes.io/name": engine,
                    "app.kubernetes.io/instance": "orders",
                    "app.kubernetes.io/part-of": "quorum",
                    "app.kubernetes.io/managed-by": "pulumi",
                    "app.kubernetes.io/component": "client",
                },
            },
            type: `servicebinding.io/${type}`,
            stringData: {
                ...parts,
                port: `${port}`,
                password,
                uri: connection,
                connection,
                "ca.crt": AUTHORITY,
            },
        });
        // The Secret is made from the credentials, which are kept. This copy must not outlive the stack.
        expect(secret!.retainOnDelete).toBe(false);
    });
});

test("the Secret is created when the database answers, so that pods that name it wait", async () => {
    const result = await runProgram({ config: { ...CONFIG, engine: "mysql" } });
    const [secret] = secretsOf(result);
    const gates = result.resources.filter(
        ({ type, name }) =>
            type === "kubernetes:apps/v1:StatefulSet" ||
            (type === "kubernetes:batch/v1:Job" && name.endsWith("-membership")),
    );
    expect(gates).toHaveLength(4);
    for (const { urn } of gates) {
        expect(dependsOnTransitively(result, secret!.urn, urn)).toBe(true);
    }
});

test("scaling changes nothing for applications", async () => {
    const first = await runProgram({ config: { ...CONFIG, engine: "mysql" } });
    const next = await runProgram({
        config: { ...CONFIG, engine: "mysql", replicas: "5" },
        previous: first,
    });
    const stepsOf = next.steps.filter(({ urn }) => urn === secretsOf(next)[0]!.urn);
    expect(stepsOf.map(({ step }) => step)).toEqual(["same"]);
});
