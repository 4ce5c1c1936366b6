// The check before a restart asks the real mongod of the default series about quorum:settings. The cluster is not formed.
// The last job of an update compares them with a running server.
import { writeFileSync } from "node:fs";
import { afterAll, expect } from "vitest";
import { mongodb } from "../../../components/engines/mongodb/mongodb.js";
import { withSettings } from "../../../components/engines/mongodb/pod/settings.js";
import { HARMLESS } from "../../../components/engines/mongodb/settings.js";
import { resultContainers } from "../../../components/engines/result.js";
import { objectNames } from "../../../components/plan/names.js";
import { annotationsOf } from "../../../components/pod/record.js";
import { testUnless } from "../../harness/pods/skipped.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Scripts } from "../../harness/servers/scripts.js";
import { Server } from "../../harness/servers/servers.js";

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

test("a server that was started with every harmless setting has all of them in force", async () => {
    const { spec } = new LocalCluster(bench, mongodb);
    const values = ["true", "0.25", "3", "20000", "zstd,zlib", "zlib", "slowOp"];
    const settings = Object.fromEntries(
        Object.entries(HARMLESS).map(([name, { has }]) => [
            name,
            values.find((each) => has(each, spec))!,
        ]),
    );
    const cluster = new LocalCluster(bench, mongodb, { name: "tuned", settings });
    writeFileSync(`${cluster.disk}/mongod.conf`, JSON.stringify(withSettings({}, settings)));
    const account = `db.createUser({ user: "quorum", pwd: "${cluster.password("admin")}", roles: ["root"] })`;
    await Server.empty(cluster, account, "--config=/quorum/data/mongod.conf");
    const [program] = resultContainers(mongodb, cluster.facts, false);
    const plan = JSON.stringify({
        ...(JSON.parse(program!.plan!) as object),
        timeout: 1,
        isOpen: false,
    });
    expect((await new Scripts(cluster).run({ ...program!, plan })).output).toContain(
        ": the settings are in force.",
    );
});
