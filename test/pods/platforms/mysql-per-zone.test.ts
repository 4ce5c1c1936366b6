// Further tests of MySQL with asynchronous replication over three Kubernetes clusters (see cluster-per-zone.test.ts): leadership moves, a
// replica's Kubernetes cluster loses power, and members leave and join.
import { beforeAll, expect, test } from "vitest";
import { mysqlClient } from "../../harness/pods/mysql-client.js";
import { EXISTING, openPerZone } from "../../harness/pods/per-zone.js";
import { mysqlAsync } from "../../harness/pods/subjects.js";
import { sleep, type EngineClient } from "../../harness/pods/workload.js";

const wide = openPerZone(EXISTING, mysqlAsync);
const MEMBERS = wide.members;
let client: EngineClient;

beforeAll(async () => {
    await wide.up();
    await wide.ready();
    client = mysqlClient((await wide.outputs()).password);
    await client.prepare(await wide.service("a"));
});

test("leadership moves to another Kubernetes cluster, and clients in all clusters write to the new primary", async () => {
    const report = await wide.under(client, "c", () => wide.up({ primary: MEMBERS[1] }));
    expect(report.longestGap).toBeLessThan(10_000);
    const back = await wide.under(client, "b", () => wide.up());
    for (const each of [report, back]) {
        for (const member of MEMBERS) {
            expect(await wide.missing(client, member, each)).toEqual({ lost: [], doubled: [] });
        }
    }
});

test("the power failure of a replica's Kubernetes cluster stops no write, and the replica catches up", async () => {
    const report = await wide.under(client, "b", () => wide.outage("c", () => sleep(5000)));
    expect(report).toMatchObject({ failed: 0, failures: [] });
    for (const member of MEMBERS) {
        expect(await wide.missing(client, member, report)).toEqual({ lost: [], doubled: [] });
    }
});

test("a member outside the record's Kubernetes cluster leaves with its claim, and joins again with an empty disk", async () => {
    const smaller = await wide.under(client, "a", () => wide.up({ replicas: 2 }));
    expect(await wide.claims("c")).toBe("");
    const larger = await wide.under(client, "a", () => wide.up());
    await wide.ready();
    for (const report of [smaller, larger]) {
        expect(report).toMatchObject({ failed: 0, failures: [] });
        for (const member of MEMBERS) {
            expect(await wide.missing(client, member, report)).toEqual({ lost: [], doubled: [] });
        }
    }
});
