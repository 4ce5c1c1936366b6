// PostgreSQL on platform gke: created from nothing, and adopted after its stack was destroyed. Real: Kubernetes, its nodes' processes,
// PostgreSQL and the file systems of its disks. Google Cloud is a stand-in (sandbox/cloud), so the tests prove nothing about Google.
import { expect, test } from "vitest";
import { formsDatabase, MEMBERS, openGoogleStack } from "../../harness/pods/gke.js";

const google = openGoogleStack();

formsDatabase(google);

test("disks grow while the database runs, and the update ends when every file system has grown", async () => {
    expect(await google.sizeOf(MEMBERS[0]!)).toBeLessThanOrEqual(10);
    const report = await google.under(() => google.up({ storage: { size: "20Gi" } }));
    for (const member of MEMBERS) {
        expect(await google.sizeOf(member)).toBeGreaterThanOrEqual(19);
    }
    expect(report).toMatchObject({ failed: 0, lost: [] });
});

const GROWING = { storage: { size: "20Gi", maxSize: "26Gi" } };

test("a disk grows by itself, and an update with a refresh keeps its size", async () => {
    await google.up(GROWING);
    const inMember = (...command: string[]) =>
        google.namespace.inside(MEMBERS[0]!, "postgresql", ...command);
    await inMember("fallocate", "--length", "17GiB", "/quorum/data/filler");
    await expect
        .poll(() => google.sizeOf(MEMBERS[0]!), { timeout: 180_000, interval: 3000 })
        .toBe(26);
    await inMember("rm", "/quorum/data/filler");
    await google.up(GROWING, "--refresh");
    expect(await Promise.all(MEMBERS.map((member) => google.sizeOf(member)))).toEqual([26, 20, 20]);
});

test("a new stack adopts the data of a destroyed one, with every row", async () => {
    const before = await google.ids();
    await google.destroyed({ storage: { size: "20Gi" } });
    expect(google.disks()).toEqual(MEMBERS);
    await google.forget();
    await google.up({ adopt: true, storage: { size: "20Gi" } });
    await google.namespace.ready(3);
    const requests = "jsonpath={.items[*].spec.resources.requests.storage}";
    expect(await google.namespace.kubectl("get", "pvc", "--output", requests)).toBe(
        "26Gi 20Gi 20Gi",
    );
    expect([...(await google.ids())].sort((a, b) => a - b)).toEqual(
        [...before].sort((a, b) => a - b),
    );
});
