// MongoDB's replica set over three Kubernetes clusters that reach each other only through load balancers. The cluster with the primary and
// the record loses power. Not proven: how the load balancers and the DNS of a cloud behave.
import { expect } from "vitest";
import { SANDBOXES } from "../../../sandbox/index.js";
import { wideMongodbClient } from "../../harness/pods/mongodb-client.js";
import { EXISTING, openPerZone } from "../../harness/pods/per-zone.js";
import { testUnless } from "../../harness/pods/skipped.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { mongodb } from "../../harness/pods/subjects.js";
import { sleep, type EngineClient } from "../../harness/pods/workload.js";

const test = testUnless(NO_MICROMAMBA);
const wide = openPerZone(EXISTING, mongodb);
const MEMBERS = wide.members;
let client: EngineClient;

test("a stack creates a member in each Kubernetes cluster, and clients in each cluster find the replica set", async () => {
    await wide.up();
    await wide.ready();
    client = wideMongodbClient(EXISTING.name, await wide.outputs(), SANDBOXES[2]!.hub.address);
    await client.prepare(await wide.service("a"));
    for (const zone of ["a", "b", "c"]) {
        const report = await wide.under(client, zone, () => sleep(500), "");
        expect(report, `zone ${zone}`).toMatchObject({ failed: 0, failures: [] });
        expect(report.acknowledged).toBeGreaterThan(10);
        for (const member of MEMBERS) {
            expect(await wide.missing(client, member, report)).toEqual({ lost: [], doubled: [] });
        }
    }
    const { output } = await wide.up();
    expect(output).toMatch(/Resources:\n\s+\d+ unchanged\n/);
});

test("the other members elect a primary when the Kubernetes cluster with the primary and the record loses power", async () => {
    const report = await wide.under(
        client,
        "b",
        () =>
            wide.outage("a", async () => {
                await sleep(30_000);
                expect(await wide.readyMembers()).toEqual([MEMBERS[1], MEMBERS[2]]);
            }),
        "",
    );
    // An election takes 10 s (electionTimeoutMillis). The client's own time limits are added to that.
    expect(report.longestGap).toBeLessThan(25_000);
    for (const member of MEMBERS) {
        expect(await wide.missing(client, member, report)).toEqual({ lost: [], doubled: [] });
    }
});

test("a member outside the record's Kubernetes cluster leaves with its claim, and joins again with an empty disk", async () => {
    const report = await wide.under(
        client,
        "b",
        async () => {
            await wide.up({ replicas: 2 });
            expect(await wide.claims("c")).toBe("");
            await wide.up();
        },
        "",
    );
    await wide.ready();
    for (const member of MEMBERS) {
        expect(await wide.missing(client, member, report)).toEqual({ lost: [], doubled: [] });
    }
});
