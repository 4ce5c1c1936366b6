// MySQL with asynchronous replication over three Kubernetes clusters that reach each other only through load balancers. One Kubernetes
// cluster loses power. Real: Kubernetes, MySQL and its files. Not proven: how the load balancers and the DNS of a cloud behave. Further
// tests of this layout are in mysql-per-zone.test.ts.
import { expect, test } from "vitest";
import { eventually } from "../../harness/pods/kubernetes.js";
import { mysqlClient } from "../../harness/pods/mysql-client.js";
import { EXISTING, openPerZone } from "../../harness/pods/per-zone.js";
import { mysqlAsync } from "../../harness/pods/subjects.js";
import { sleep, type EngineClient } from "../../harness/pods/workload.js";

const wide = openPerZone(EXISTING, mysqlAsync);
const MEMBERS = wide.members;
let client: EngineClient;

test("a stack creates a member in each Kubernetes cluster, and a Service in each sends writes to the primary", async () => {
    await wide.up();
    await wide.ready();
    client = mysqlClient((await wide.outputs()).password);
    await client.prepare(await wide.service("a"));
    for (const zone of ["a", "b", "c"]) {
        const report = await wide.under(client, zone, () => sleep(500));
        expect(report, `zone ${zone}`).toMatchObject({ failed: 0, failures: [] });
        expect(report.acknowledged).toBeGreaterThan(10);
        for (const member of MEMBERS) {
            expect(await wide.missing(client, member, report)).toEqual({ lost: [], doubled: [] });
        }
    }
});

test("a second update with the same configuration changes nothing", async () => {
    const { output } = await wide.up();
    expect(output).toMatch(/Resources:\n\s+\d+ unchanged\n/);
});

test("no acknowledged write is lost when the Kubernetes cluster with the primary and the record loses power", async () => {
    const report = await wide.under(client, "b", async () => {
        await wide.outage("a", async () => {
            await sleep(5000);
            expect(await wide.readyMembers()).not.toContain(MEMBERS[0]);
        });
        await eventually("writes to continue", 60, async () => {
            const session = await client.connect(await wide.service("b"));
            await session.close();
            return true;
        });
        await sleep(3000);
    });
    expect(report.failed).toBeGreaterThan(0);
    for (const member of MEMBERS) {
        expect(await wide.missing(client, member, report)).toEqual({ lost: [], doubled: [] });
    }
});
