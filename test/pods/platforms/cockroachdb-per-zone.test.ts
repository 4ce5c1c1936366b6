// CockroachDB over three Kubernetes clusters that reach each other only through load balancers. The certificates with which the members
// verify each other are created in one cluster and copied to the others. CockroachDB's server is a simulator
// (sandbox/simulators/cockroachdb). Not proven: how the load balancers and the DNS of a cloud behave.
import { expect, test } from "vitest";
import { EXISTING, openPerZone } from "../../harness/pods/per-zone.js";
import { simulatorSqlClient } from "../../harness/pods/simulator-client.js";
import { cockroachdb } from "../../harness/pods/subjects.js";
import { sleep, type EngineClient } from "../../harness/pods/workload.js";

const wide = openPerZone(EXISTING, cockroachdb);
let client: EngineClient;

test("a stack creates a member in each Kubernetes cluster, and each member serves the clients there", async () => {
    await wide.up();
    await wide.ready();
    client = simulatorSqlClient(26257, (await wide.outputs()).password);
    await client.prepare(await wide.service("a"));
    for (const zone of ["a", "b", "c"]) {
        const report = await wide.under(client, zone, () => sleep(500), "");
        expect(report, `zone ${zone}`).toMatchObject({ failed: 0, failures: [] });
        expect(report.acknowledged).toBeGreaterThan(10);
    }
    const { output } = await wide.up();
    expect(output).toMatch(/Resources:\n\s+\d+ unchanged\n/);
});

test("no acknowledged write is lost when the Kubernetes cluster with the record loses power", async () => {
    const report = await wide.under(client, "b", () => wide.outage("a", () => sleep(20_000)), "");
    for (const member of wide.members) {
        expect(await wide.missing(client, member, report)).toEqual({ lost: [], doubled: [] });
    }
});
