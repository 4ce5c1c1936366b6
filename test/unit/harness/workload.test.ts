// The client that tests and benchmarks count writes with, on an imitated database.
import { expect, test } from "vitest";
import { type EngineClient, Workload } from "../../harness/pods/workload.js";

/** Runs a workload during an action that ends at once. The database then refuses writes for `outage` milliseconds. */
function afterOutage(outage: number, resumeSeconds?: number) {
    let back = 0;
    const nothing = () => Promise.resolve();
    const session = {
        write: () =>
            performance.now() < back ? Promise.reject(new Error("read-only")) : nothing(),
        read: nothing,
        ids: () => Promise.resolve([]),
        close: nothing,
    };
    const client: EngineClient = { connect: () => Promise.resolve(session), prepare: nothing };
    const action = () => Promise.resolve((back = performance.now() + outage));
    return Workload.during(client, { write: "", read: "" }, action, resumeSeconds);
}

test("a gap that lasts longer than the action is measured to its end", async () => {
    expect((await afterOutage(2000)).longestGap).toBeGreaterThanOrEqual(2000);
});

test("a gap of the reads that is still open at the end is measured", async () => {
    const nothing = () => Promise.resolve();
    const session = {
        write: nothing,
        read: () => Promise.reject(new Error("refused")),
        ids: () => Promise.resolve([]),
        close: nothing,
    };
    const client: EngineClient = { connect: () => Promise.resolve(session), prepare: nothing };
    const report = await Workload.during(client, { write: "", read: "" }, nothing);
    expect(report.longestReadGap).toBeGreaterThanOrEqual(1500);
});

test("writes before an action do not prove that writes continue after it", async () => {
    await expect(afterOutage(Infinity, 0.1)).rejects.toThrow(
        /^Writes did not continue within 0.1 s. [1-9]\d* were acknowledged, and \d+ failed: read-only$/,
    );
});
