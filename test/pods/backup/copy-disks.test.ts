// The disks of a copy with storage.maxSize wait for the job that makes the copy. These tests show what Pulumi does with them when that job
// fails, and when it is replaced. test/pods/faults/growing-disks.test.ts shows their size.
import { afterAll, beforeAll, expect, test } from "vitest";
import { ensureSandbox } from "../../../sandbox/index.js";
import { Database } from "../../harness/pods/backup.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { succeeded } from "../../harness/pods/stack.js";
import { postgresql } from "../../harness/pods/subjects.js";

const ORIGIN = "app.kubernetes.io/component=origin";

let original: Database;
let copy: Database;

beforeAll(async () => {
    await ensureSandbox(["postgresql", "backup"]);
    original = await Database.open(postgresql, "sized");
    copy = await Database.open(postgresql, "sized-copy");
    succeeded(await original.up({ replicas: 1, zones: ["a"], durability: "async" }));
    await original.withNumbered(({ create, insert }) => create().then(() => insert(1)));
    const consent = `reader.quorum.dev/${copy.name}=true`;
    await original.namespace.kubectl("annotate", "secret", "sized-credentials", consent);
    const storage = { size: "1Gi", maxSize: "5Gi", onDelete: "delete" };
    copy.config = { ...copy.config, storage, origin: { cluster: original.name } };
});

afterAll(async () => {
    for (const database of [copy, original]) await database.lose();
});

test("after a failed job only the first disk exists, also with --continue-on-error", async () => {
    const { namespace } = copy;
    const update = copy.stack.up(copy.config, "--continue-on-error");
    await eventually(
        "the job's pod",
        120,
        async () => (await namespace.names("pods", ORIGIN)).length > 0,
    );
    await namespace.kubectl("delete", "pods", "-l", ORIGIN, "--grace-period=0", "--force");
    const { exitCode, output } = await update;
    expect(exitCode, output).not.toBe(0);
    expect(await namespace.names("persistentvolumeclaims"), output).toEqual(["sized-copy-a-0"]);
});

test("the next update makes the copy, and a repair of the cluster record keeps its members and disks", async () => {
    const { namespace } = copy;
    const uids = () =>
        namespace.kubectl("get", "statefulsets,pvc", "--output=jsonpath={.items[*].metadata.uid}");
    succeeded(await copy.up());
    const before = await uids();
    expect(before.split(" ")).toHaveLength(6);
    await namespace.kubectl("delete", "endpointslice", "sized-copy-write");
    succeeded(await copy.up());
    expect(await uids()).toBe(before);
    expect(await copy.rows()).toEqual([1]);
});
