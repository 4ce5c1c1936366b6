// One replica set through every series under writes, and through the loss of most of its disks.
import { readFileSync } from "node:fs";
import { expect } from "vitest";
import { mongodbImage } from "../../../sandbox/images/mongodb.js";
import { programDirectory } from "../../../sandbox/places.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { missingRows } from "../../harness/pods/missing-rows.js";
import { mongodbClient } from "../../harness/pods/mongodb-in-sandbox.js";
import { testUnless } from "../../harness/pods/skipped.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { mongodb } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";
import { Workload, countingHere, differenceOf } from "../../harness/pods/workload.js";

const test = testUnless(NO_MICROMAMBA);
const at = (version: string) => ({ version, image: mongodbImage(version) });
const FIRST = at("7.0.34");
const { engine, container, config } = mongodb;
const trial = openTrial({
    cluster: "series",
    images: [engine],
    container,
    config: { ...config, engine, ...FIRST },
});
const { name, namespace } = trial;
const page = readFileSync(`${programDirectory}/docs/engines/mongodb.md`, "utf8");
const asAdmin = (zone: string, code: string) =>
    trial.admin(trial.member(zone), "--quiet", "--eval", code);

let acknowledged: readonly number[] = [];
/** Afterwards every member must have every acknowledged write of this file. */
async function underWrites(work: () => Promise<unknown>): Promise<void> {
    const client = countingHere(
        mongodbClient(name)(await namespace.secret(`${name}-credentials`, "app-password")),
    );
    const host = await namespace.serviceIp(name);
    const { ids, failed, longestGap } = await Workload.during(
        client.engine,
        { write: host, read: host },
        work,
    );
    console.log(`${ids.length} writes, ${failed} failed, longest gap ${Math.round(longestGap)} ms`);
    expect(ids.length).toBeGreaterThan(0);
    acknowledged = [...acknowledged, ...ids];
    for (const [member, pod] of await namespace.members()) {
        const read = async () => differenceOf(await client.ids(pod.status.podIP!), acknowledged);
        expect(await missingRows(member, 30, read)).toEqual({ lost: [], doubled: [] });
    }
}

test("mongod may open more files than its container starts with", async () => {
    await trial.up();
    // A second container prints the limit that it starts with. `kubectl exec` cannot: runc 1.1 gives its process the soft or the hard
    // limit by chance (https://github.com/opencontainers/runc/issues/4195).
    const pod = `${trial.member("a")}-0`;
    await namespace.kubectl(
        ...["debug", pod, "-c", "limit", "--profile=restricted", `--image=${FIRST.image}`],
        ...["--", "bash", "-c", "ulimit -Sn"],
    );
    const limit = () => namespace.kubectl("logs", pod, "-c", "limit");
    await eventually("the limit in the container's log", 60, async () => (await limit()) !== "");
    expect(await limit()).toBe("1024");
    expect(await trial.inside(trial.member("a"), "cat", "/proc/1/limits")).toMatch(
        /Max open files +(\d+) +\1 /,
    );
});

test("7.0 is upgraded to 8.0 and to 8.3 without a lost write", async () => {
    await underWrites(async () => {
        for (const change of [at("8.0.23"), { finalizeUpgrade: "8.0" }, at("8.3.7")])
            await trial.up(change);
    });
    expect(await asAdmin("a", "db.version()")).toBe("8.3.7");
});

/** The member gives its vote up and gets it back, and no other trace stays in the configuration. */
async function abstainsAfter(loss: () => Promise<void>): Promise<void> {
    const members = () => asAdmin("a", "JSON.stringify(rs.conf().members)");
    const version = async () => Number(await asAdmin("a", "rs.conf().version"));
    const [before, earlier] = [await members(), await version()];
    await loss();
    await eventually(
        "the vote to be given up and taken back",
        300,
        async () => (await version()) >= earlier + 2,
    );
    expect(await members()).toBe(before);
    await namespace.ready(3);
}

test("a member that lost its disk has no vote while it copies the data", () =>
    abstainsAfter(() => namespace.loseDisk(trial.member("c"))));

test("after the page's recipe for a stale member, that member has no vote while it copies the data", () =>
    abstainsAfter(async () => {
        const pod = `${trial.member("b")}-0`;
        const recipe = /`tooStale` \| `kubectl (.*?)`/.exec(page)![1]!;
        await namespace.kubectl(...recipe.replace("orders", name).replace("POD", pod).split(" "));
        await namespace.kubectl("delete", "pod", pod);
    }));

test("after the loss of two disks, the page's recipe and an unchanged update bring all members back", async () => {
    await Promise.all(["a", "b"].map((zone) => namespace.loseDisk(trial.member(zone))));
    await asAdmin("c", /--admin --eval '(.*?)'/s.exec(page)![1]!.replace("orders", name));
    await eventually(
        "a primary",
        120,
        async () => (await asAdmin("c", "db.hello().isWritablePrimary")) === "true",
    );
    await underWrites(() => trial.up());
    await namespace.ready(3);
    expect((await trial.up()).output).toMatch(/Resources:\n +\d+ unchanged\n/);
});
