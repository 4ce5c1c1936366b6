// Users in the whole program, on a fake engine: the order of the steps, the Secrets, and what is secret. test/pods/steps/users.ts has real pods.
import { beforeAll, expect, test } from "vitest";
import { at } from "../../components/specification/input.js";
import {
    dependsOnTransitively,
    runProgram,
    type RunResult,
    secretsSweep,
} from "../../sandbox/pulumi-engine/index.js";
import { namesOf, planBetween } from "../../sandbox/pulumi-engine/plan.js";
import { errorsOf, inputOf, named } from "./registered.js";

const CONFIG = { name: "orders", zones: '["a","b","c"]', engine: "mongodb" };
const WITH_USER = {
    ...CONFIG,
    users: JSON.stringify({ bi_team: { access: { app: "read" }, namespaces: ["bi", "orders"] } }),
};
const DELIVERED = "Secret database-user-bi-team.bi";

let without: RunResult;
let result: RunResult;
beforeAll(async () => {
    without = await runProgram({ config: CONFIG });
    result = await runProgram({ config: WITH_USER, previous: without });
    expect(errorsOf(result)).toEqual([]);
});

test("a new user changes no member, and runs no other job", () => {
    const plan = planBetween(without, result);
    expect([...namesOf(plan, "replace"), ...namesOf(plan, "delete")]).toEqual([]);
    expect(namesOf(plan, "update").sort()).toEqual([
        "database",
        "database-reached",
        "database-write",
    ]);
});

test("both jobs mount the list of users, which is neither a variable nor an annotation", () => {
    const { inputs } = result.resources.find(({ name }) => /^database-users-\w+$/.test(name))!;
    expect(at(inputs, ["data", "plan.json"])).toContain('"name":"bi_team"');
    for (const job of ["Job database-users", "Job database-user-passwords"]) {
        expect(JSON.stringify(inputOf(result, job, "spec"))).not.toContain("bi_team");
        expect(inputOf(result, job, "spec.template.spec.volumes")).toContainEqual({
            name: "plan",
            configMap: { name: at(inputs, ["metadata", "name"]) },
        });
    }
});

test("a user's Secret is delivered after the job, which waits for the members", () => {
    const [secret, job, member] = [
        DELIVERED,
        "Job database-user-passwords",
        "StatefulSet database-a-0",
    ].map((name) => named(result, name).urn);
    expect(dependsOnTransitively(result, secret!, job!)).toBe(true);
    expect(dependsOnTransitively(result, job!, member!)).toBe(true);
    expect(inputOf(result, DELIVERED, "metadata")).toMatchObject({
        name: "orders-user-bi-team",
        namespace: "bi",
        labels: { "quorum.dev/namespace": "orders" },
    });
});

test("the output has a URL that verifies the server, and the password is never outside of a secret", () => {
    const secretOf = (part: string) =>
        at(result.outputs, ["users", "bi_team", part, "secret"]) as string;
    const password = secretOf("password");
    expect(secretOf("connection")).toBe(
        `mongodb://bi_team:${password}@orders.orders.svc.cluster.local:27017/app?replicaSet=orders&authSource=admin&tls=true&tlsCAFile=/bindings/orders/ca.crt`,
    );
    expect(secretsSweep(result, [password])).toEqual([]);
});

test("the last job follows the Secrets, and a cluster with nothing to compare has none", async () => {
    const urnOf = (name: string) => named(result, name).urn;
    expect(dependsOnTransitively(result, urnOf("Job database-result"), urnOf(DELIVERED))).toBe(
        true,
    );
    expect(without.resources.map(({ name }) => name)).not.toContain("database-result");
    const again = await runProgram({ config: WITH_USER, previous: result });
    expect(namesOf(planBetween(result, again), "replace")).toEqual([]);
});

test("a new cluster is announced as open to every pod, and its archive as unencrypted", async () => {
    const backup = {
        addons: '["backup"]',
        backup: '{"store":{"bucket":"backups","secret":"store"}}',
    };
    const { messages } = await runProgram({ config: { ...CONFIG, ...backup }, preview: true });
    const said = messages.map(({ text }) => text).join("\n");
    expect(said).toContain("orders: every pod of the Kubernetes cluster may connect");
    expect(said).toContain(
        "orders: unless Secret store has ENCRYPTION_KEY before the first backup",
    );
});

test("a rotation waits for the job for rights, and does not run it again", async () => {
    const config = { ...WITH_USER, credentials: '{"rotate":1}' };
    const rotated = await runProgram({ config, previous: result });
    const replaced = namesOf(planBetween(result, rotated), "replace");
    expect(replaced).toEqual(
        expect.arrayContaining(["database-user-passwords", "database-result"]),
    );
    expect(inputOf(rotated, "Job database-users", "spec")).toEqual(
        inputOf(result, "Job database-users", "spec"),
    );
    const [rotation, job] = ["Job database-rotation", "Job database-users"].map(
        (name) => named(rotated, name).urn,
    );
    expect(dependsOnTransitively(rotated, rotation!, job!)).toBe(true);
});

test("the passwords are set again when a change is taken back after its first job has failed", async () => {
    const failed = await runProgram({
        config: { ...CONFIG, users: '{"other":{"access":{"app":"read"}}}' },
        previous: result,
        failOn: (urn) => (urn.endsWith(":Job::database-users") ? "it was killed" : undefined),
    });
    expect(failed.exitCode).not.toBe(0);
    const back = await runProgram({ config: WITH_USER, previous: failed });
    const replaced = back.steps.filter(({ step }) => step !== "same").map(({ urn }) => urn);
    for (const job of ["Job database-users", "Job database-user-passwords"])
        expect(replaced).toContain(named(back, job).urn);
}, 300_000);
