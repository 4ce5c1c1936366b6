// New passwords in the whole program, on a fake engine: the order of the steps, the rights of the job, and outputs that follow the Secret
// in the same update. test/unit/engines shows what the job does, and test/pods/steps/rotation.ts shows it on real pods.
import { beforeAll, describe, expect, test } from "vitest";
import {
    dependsOnTransitively,
    runProgram,
    Secret,
    type PropertyMap,
    type Registration,
    type RunResult,
} from "../../sandbox/pulumi-engine/index.js";
import { namesOf, planBetween } from "../../sandbox/pulumi-engine/plan.js";
import { inputOf, named } from "./registered.js";

const CONFIG = {
    name: "orders",
    zones: '["a","b","c"]',
    engine: "postgresql",
    version: "18",
    addons: '["kine","pooler"]',
};
const READER = { access: { app: "read" } };
const ROTATED = { credentials: '{"rotate":1}' };

/** The Secret that the job has changed. Pulumi reads it, and does not manage it. */
const afterJob = (
    { type, name }: Registration,
    password = "of-the-job",
): PropertyMap | undefined =>
    type === "kubernetes:core/v1:Secret" && name === "database-credentials-rotated"
        ? { data: new Secret({ "app-password": btoa(password) }) }
        : undefined;
const said = ({ messages }: RunResult, severity: string) =>
    messages.filter((each) => each.severity === severity).map(({ text }) => text);

describe("another number of credentials.rotate", () => {
    let first: RunResult;
    let next: RunResult;
    const change = (config: Record<string, string>, previous = first) =>
        runProgram({ config: { ...CONFIG, ...config }, preview: true, previous });
    beforeAll(async () => {
        first = await runProgram({ config: CONFIG });
        const config = { ...CONFIG, ...ROTATED };
        next = await runProgram({ config, previous: first, computed: afterJob });
        expect(said(next, "error")).toEqual([]);
    });

    test("runs a job and the comparison, and restarts neither a member nor the pooler", () => {
        const plan = planBetween(first, next);
        expect(namesOf(plan, "create").sort()).toEqual([
            "database-result",
            "database-result-account",
            "database-result-role",
            "database-result-role",
            "database-rotation",
            "database-rotation",
            "database-rotation-account",
            "database-rotation-role",
            "database-rotation-role",
        ]);
        expect(namesOf(plan, "delete")).toEqual([]);
        expect(namesOf(plan, "replace").sort()).toEqual([
            "database-kine-database",
            "database-kine-password",
        ]);
        expect(namesOf(plan, "update")).not.toContain("database-a-0");
        expect(namesOf(plan, "update")).not.toContain("database-pooler");
    });

    test("is applied when the members are there, and before anything uses a password", () => {
        const urn = (line: string) => named(next, line).urn;
        const job = urn("Job database-rotation");
        for (const member of ["a", "b", "c"]) {
            const set = urn(`StatefulSet database-${member}-0`);
            expect(dependsOnTransitively(next, job, set)).toBe(true);
        }
        for (const user of ["Deployment database-pooler", "Job database-kine-database"]) {
            expect(dependsOnTransitively(next, urn(user), job)).toBe(true);
            expect(dependsOnTransitively(next, urn("Secret database-binding"), job)).toBe(true);
        }
    });

    test("is compared when the pooler is ready", () => {
        for (const before of ["Deployment database-pooler", "Job database-rotation"]) {
            const [job, other] = ["Job database-result", before].map(
                (each) => named(next, each).urn,
            );
            expect(dependsOnTransitively(next, job!, other!)).toBe(true);
        }
    });

    test("lets its job change one Secret, and read the cluster record", () => {
        expect(inputOf(next, "Role database-rotation-role", "rules")).toEqual([
            {
                apiGroups: [""],
                resources: ["secrets"],
                resourceNames: ["orders-credentials"],
                verbs: ["get", "patch"],
            },
            {
                apiGroups: ["discovery.k8s.io"],
                resources: ["endpointslices"],
                resourceNames: ["orders-write"],
                verbs: ["get"],
            },
        ]);
    });

    test("changes the outputs and the applications' Secret", () => {
        expect(JSON.stringify(next.outputs["connection"])).toContain(":of-the-job@");
        const binding = inputOf(next, "Secret database-binding", "stringData") as PropertyMap;
        expect(binding["password"]).toBe("of-the-job");
    });

    test("is announced with its effect on connections, changes alone, and cannot be removed", async () => {
        expect(said(await change(ROTATED), "info").join()).toContain(
            "every account of the cluster gets a new password; connections go on, and the old passwords end within two minutes",
        );
        const both = await change({ ...ROTATED, replicas: "5" });
        expect(said(both, "error").join()).toContain("credentials.rotate change at once");
        const gone = await change({}, next);
        expect(said(gone, "error").join()).toContain("cannot be removed again");
    });
});

test("other passwords with the same number replace every instance that reads one only at its start", async () => {
    const config = { ...CONFIG, ...ROTATED, addons: '["kine","monitoring","pooler"]' };
    const templatesWith = async (password: string) => {
        const computed = (each: Registration) =>
            each.type.endsWith(":RandomPassword")
                ? { result: new Secret(password) }
                : afterJob(each, password);
        const result = await runProgram({ config, computed });
        expect(said(result, "error")).toEqual([]);
        const readers = result.resources.filter(
            ({ type, name }) =>
                type.endsWith(":Deployment") ||
                (type.endsWith(":Job") && name === "database-kine-database"),
        );
        return new Map(readers.map(({ name, inputs }) => [name, JSON.stringify(inputs["spec"])]));
    };
    const [before, after] = [await templatesWith("the-first"), await templatesWith("the-second")];
    // Kine, its job and its exporter, the pooler, and three exporters.
    expect(before.size).toBe(7);
    expect([...before.keys()].filter((name) => before.get(name) === after.get(name))).toEqual([
        "database-pooler",
    ]);
    expect([...after.values()].join()).not.toContain("the-second");
});

test("the pooler's instances are replaced when a user is removed, so that its clients lose their connections", async () => {
    const update = (users: object, previous?: RunResult) =>
        runProgram({
            config: { ...CONFIG, users: JSON.stringify(users) },
            computed: ({ type }) =>
                type.endsWith(":RandomPassword") ? { result: new Secret("the-same") } : undefined,
            previous,
        });
    const [shop, both] = [{ shop: READER }, { shop: READER, reports: READER }];
    const first = await update(both);
    const last = await update(shop, first);
    const template = (result: RunResult) =>
        inputOf(result, "Deployment database-pooler", "spec.template.metadata");
    expect(template(last)).not.toEqual(template(first));
});

test("a new cluster has new passwords, and its job finds nothing to do", async () => {
    const result = await runProgram({ config: { ...CONFIG, ...ROTATED } });
    const secret = inputOf(result, "Secret database-credentials", "stringData") as PropertyMap;
    expect(secret["rotated"]).toBe("1");
});
