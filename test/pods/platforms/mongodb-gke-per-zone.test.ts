// MongoDB's replica set over three Kubernetes clusters that the program itself creates on Google Cloud. Each member has a disk and a load
// balancer of its own. Google Cloud is a stand-in (sandbox/cloud). Real: MongoDB, Kubernetes, its nodes' processes and the file
// systems of the disks.
import { expect } from "vitest";
import { wideMongodbClient } from "../../harness/pods/mongodb-client.js";
import { GOOGLE, openPerZone } from "../../harness/pods/per-zone.js";
import { testUnless } from "../../harness/pods/skipped.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { mongodb } from "../../harness/pods/subjects.js";
import { sleep, type EngineClient } from "../../harness/pods/workload.js";

const test = testUnless(NO_MICROMAMBA);
const far = openPerZone(GOOGLE, mongodb);
const MEMBERS = far.members;
const [HOME, OTHER] = GOOGLE.zones as readonly [string, string, string];
let client: EngineClient;
let written: readonly number[] = [];

/** Creates a client from the current outputs, as an application would. */
async function open(): Promise<void> {
    client = wideMongodbClient(GOOGLE.name, await far.outputs(), far.sandboxOf(OTHER).hub.address);
}

test("a stack creates three Kubernetes clusters, and one replica set over them", async () => {
    await far.up();
    await far.ready();
    await open();
    await client.prepare(await far.service(OTHER));
    const report = await far.under(client, OTHER, () => sleep(1000), "");
    expect(report).toMatchObject({ failed: 0, failures: [] });
    for (const member of MEMBERS) {
        expect(await far.missing(client, member, report)).toEqual({ lost: [], doubled: [] });
    }
    written = report.ids;
});

test("a second update with the same configuration changes nothing", async () => {
    const { output } = await far.up();
    expect(output).toMatch(/Resources:\n\s+\d+ unchanged\n/);
});

test("no acknowledged write is lost when the Kubernetes cluster with the primary and the record loses power", async () => {
    const report = await far.under(client, OTHER, () => far.outage(HOME, () => sleep(20_000)), "");
    for (const member of MEMBERS) {
        expect(await far.missing(client, member, report)).toEqual({ lost: [], doubled: [] });
    }
    written = [...written, ...report.ids];
});

test("a new stack adopts the data of a destroyed one, with every row", async () => {
    await far.destroyed();
    await far.up({ adopt: true });
    await far.ready();
    await open();
    for (const member of MEMBERS) {
        expect(await far.missing(client, member, { ids: written })).toEqual({
            lost: [],
            doubled: [],
        });
    }
});
