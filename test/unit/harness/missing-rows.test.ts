// The cluster tests' comparison of rows must tell a silent member from one that has everything, and from one that has lost rows.
import { expect, test } from "vitest";
import { missingRows } from "../../harness/pods/missing-rows.js";

test("a member that never answers is an error, with the cause", async () => {
    const cause = new Error("connection refused");
    await expect(missingRows("a-0", 0, () => Promise.reject(cause))).rejects.toMatchObject({
        cause,
    });
});

test("rows that are still missing at the end are returned", async () => {
    const difference = { lost: [7], doubled: [] };
    expect(await missingRows("a-0", 0, () => Promise.resolve(difference))).toEqual(difference);
});
