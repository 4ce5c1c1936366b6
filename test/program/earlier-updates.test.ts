// An update meets what an earlier one has left: an interrupted update, or one by a release with shell scripts. The engine is the fake one.
import { expect, test } from "vitest";
import { DatabaseCluster, existingPlatform } from "../../components/index.js";
import { EMPTY_RECORD } from "../../components/pod/record.js";
import type { Running, RunningMember } from "../../components/running/running.js";
import { registerHere } from "../../sandbox/pulumi-engine/here.js";
import { dependsOnTransitively, withoutSecrets } from "../../sandbox/pulumi-engine/index.js";
import type { RunResult } from "../../sandbox/pulumi-engine/registration.js";
import { named } from "./registered.js";
import { see } from "./seeing.js";

/** Rejects if the update must not go on to its deletions. */
async function up(
    running: Running | undefined,
    previous?: RunResult,
    more = {},
): Promise<RunResult> {
    let database!: DatabaseCluster;
    const result = await registerHere(() => {
        see(running);
        database = new DatabaseCluster("database", {
            ...{ name: "orders", namespace: "shop", engine: "cockroachdb", zones: ["a", "b", "c"] },
            ...more,
            kubernetes: existingPlatform("kubernetes"),
        });
    }, previous);
    await database.completed;
    return result;
}

const first = await up(undefined);
const { data } = withoutSecrets(
    first.resources.find(({ name }) => name === "database-reached")!.inputs,
) as { data: Record<string, string> };
const specification = JSON.parse(data["specification.json"]!) as object;

const member = (name: string): RunningMember => ({ name, image: "", replicas: 1, isReady: true });
const members = ["orders-a-0", "orders-b-0", "orders-c-0"].map(member);
const reached = { stack: "", asked: {}, specification };
const RUNNING: Running = { namespace: {}, members, claims: [], jobs: [], reached };

test("an update succeeds whose job removes the member of an interrupted update", async () => {
    const next = up({ ...RUNNING, members: [...members, member("orders-a-1")] }, first);
    await expect(next).resolves.toMatchObject({ exitCode: 0 });
});

test("an update deletes no files while a member has a pod that the state does not know", async () => {
    const [changed, ...others] = members;
    const running = {
        ...RUNNING,
        members: [{ ...changed!, pod: "of a killed update" }, ...others],
    };
    await expect(up(running, first)).rejects.toThrow(
        /orders-a-0 has another pod than Pulumi's state says.*Run pulumi up --refresh/,
    );
});

test("an entry of the last completed update is refused, except in the unchanged retry of a later one", async () => {
    const allowChanges = ["membersAway:orders-a-0"];
    const running = {
        ...RUNNING,
        reached: { ...reached, specification: { ...specification, allowChanges } },
    };
    const next = { allowChanges, membershipTimeout: 900 };
    const completed = await up(undefined, undefined, { allowChanges });
    await expect(up(running, completed, next)).rejects.toThrow("was for the last update");
    const failed = await up(undefined, undefined, next);
    await expect(up(running, failed, next)).resolves.toMatchObject({ exitCode: 0 });
});

const NOTHING: Running = { namespace: {}, members: [], claims: [], jobs: [] };

test.each([
    [false, "nothing runs", NOTHING, {}],
    [
        true,
        "it has settings to check",
        NOTHING,
        { engine: "mysql", settings: { long_query_time: "2" } },
    ],
    [
        true,
        "only the record is left",
        { ...NOTHING, record: { ...EMPTY_RECORD, clusterId: "7" } },
        {},
    ],
    [true, "members run", RUNNING, {}],
    [true, "Kubernetes cannot be asked", undefined, {}],
])("members wait for the check before a restart: %s, if %s", async (waits, _, running, more) => {
    const result = await up(running, running?.reached || running?.record ? first : undefined, more);
    const [member, check] = [
        named(result, "kubernetes:apps/v1:StatefulSet", "database-b-0"),
        named(result, "kubernetes:batch/v1:Job", "database-membership-upgrade"),
    ];
    expect(dependsOnTransitively(result, member.urn, check.urn)).toBe(waits);
});

const withScripts = { ...specification, agentImage: undefined };
const OLD: Running = { ...RUNNING, reached: { ...reached, specification: withScripts } };

test("the membership job keeps the image of its tools only from a completed update with agents", async () => {
    const ignored = async (running: Running) =>
        (await up(running, first)).resources.find(
            ({ type, name }) => type.endsWith(":Job") && name === "database-membership",
        )!.ignoreChanges;
    expect(await ignored(RUNNING)).toEqual(["spec.template.spec.initContainers[0].image"]);
    expect(await ignored({ namespace: {}, members, claims: [], jobs: [] })).toEqual([]);
    expect(await ignored(OLD)).toEqual([]);
});
