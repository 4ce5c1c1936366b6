// The check before a restart asks the real mongod of the default series about quorum:settings. The cluster is not formed.
import { afterAll, expect } from "vitest";
import { mongodb } from "../../../components/engines/mongodb/mongodb.js";
import { objectNames } from "../../../components/plan/names.js";
import { annotationsOf } from "../../../components/pod/record.js";
import { testUnless } from "../../harness/pods/skipped.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Scripts } from "../../harness/servers/scripts.js";

const test = testUnless(NO_MICROMAMBA);
const bench = new Bench();
afterAll(() => bench.close());

const GOOD = { "storage.oplogMinRetentionHours": "2", "setParameter.ttlMonitorEnabled": "false" };

async function check(settings: Record<string, string>): Promise<string> {
    const allowChanges = Object.keys(settings).map((name) => `setting:${name}`);
    const cluster = new LocalCluster(bench, mongodb, { settings, allowChanges });
    const scripts = new Scripts(cluster);
    bench.api.put(`${cluster.spec.namespace}/endpointslices/${objectNames(cluster.spec).record}`, {
        metadata: { resourceVersion: "1", annotations: annotationsOf({ clusterId: "" }) },
    });
    return (await scripts.upgradeCheck()).output;
}

test("settings that mongod accepts pass", async () => {
    expect(await check(GOOD)).toContain("done: nothing was formed yet");
});

test("one refusal names a parameter that 8.0 has removed, a wrong value and an unknown option", async () => {
    const output = await check({
        ...GOOD,
        "setParameter.storeFindAndModifyImagesInSideCollection": "true",
        "setParameter.ttlMonitorSleepSecs": "soon",
        "storage.nothing": "1",
    });
    expect(output).toContain(
        "REFUSED: MongoDB 8.0 does not start with these settings: " +
            "setParameter.storeFindAndModifyImagesInSideCollection (Unknown --setParameter 'storeFindAndModifyImagesInSideCollection'); " +
            "setParameter.ttlMonitorSleepSecs (BadValue: ",
    );
    expect(output).toContain("; storage.nothing (Unrecognized option: storage.nothing). Correct");
});
