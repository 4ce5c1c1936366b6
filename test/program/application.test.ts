// examples/application: the connection data that an application gets from the database's stack, with Pulumi and without it.
// The tests do not prove that the application runs: test/pods connects as the same user.
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { beforeAll, expect, test } from "vitest";
import { parse } from "yaml";
import {
    AUTHORITY,
    runProgram,
    secretsSweep,
    valueAt,
    withoutSecrets,
    type PropertyMap,
    type RunResult,
} from "../../sandbox/pulumi-engine/index.js";

const FOLDER = new URL("../../examples/application/", import.meta.url);

let database: RunResult;
beforeAll(async () => {
    const config = { name: "orders", engine: "mysql", zones: '["a","b","c"]' };
    database = await runProgram({ config });
    expect(database.exitCode).toBe(0);
});

const secretNamed = ({ resources }: RunResult, name: string): PropertyMap =>
    resources.find((each) => each.type === "kubernetes:core/v1:Secret" && each.name === name)!
        .inputs;

test("the application's stack takes host, user and password from the database's, and keeps the password secret", async () => {
    const stack = database.resources.find(({ type }) => type === "pulumi:pulumi:Stack")!;
    const shop = await runProgram({
        program: fileURLToPath(FOLDER),
        config: { databaseStack: "organization/quorum/prod" },
        computed: ({ type, id }) =>
            type === "pulumi:pulumi:StackReference" && id === "organization/quorum/prod"
                ? { outputs: stack.outputs, secretOutputNames: ["binding", "connection"] }
                : undefined,
    });
    expect(shop.messages.filter(({ severity }) => severity === "error")).toEqual([]);
    const binding = withoutSecrets(secretNamed(database, "database-binding"));
    const password = valueAt(binding, "stringData.password") as string;
    expect(withoutSecrets(secretNamed(shop, "database"))).toMatchObject({
        stringData: {
            DATABASE_HOST: "orders.orders.svc.cluster.local",
            DATABASE_PORT: "3306",
            DATABASE_USER: "app",
            DATABASE_NAME: "app",
            MYSQL_PWD: password,
            DATABASE_CA: AUTHORITY,
        },
    });
    expect(secretsSweep(shop, [password])).toEqual([]);
});

test("the plain manifest names a Secret and keys that exist", () => {
    const deployment = parse(readFileSync(new URL("deployment.yaml", FOLDER), "utf8")) as {
        metadata: { namespace: string };
        spec: { template: { spec: PropertyMap } };
    };
    const binding = withoutSecrets(secretNamed(database, "database-binding")) as PropertyMap;
    expect(deployment.metadata.namespace).toBe(valueAt(binding, "metadata.namespace"));
    const pod = deployment.spec.template.spec;
    const name = valueAt(binding, "metadata.name");
    expect(valueAt(pod, "volumes[0].secret.secretName")).toBe(name);
    expect(valueAt(pod, "containers[0].env[1].valueFrom.secretKeyRef")).toEqual({
        name,
        key: "password",
    });
    const read = [
        ...(valueAt(pod, "containers[0].command[2]") as string).matchAll(/\$\(<(\w+)\)/g),
    ];
    expect(read.map(([, key]) => key)).toEqual(["host", "port", "username", "database"]);
    expect(Object.keys(valueAt(binding, "stringData") as PropertyMap)).toEqual(
        expect.arrayContaining(read.map(([, key]) => key)),
    );
});
