// MongoDB's leadership moves only when Quorum moves it, and then to the member that was meant. The tests build on one another.
import { expect } from "vitest";
import { leaderOf } from "../../harness/pods/mongodb-client.js";
import { mongodbClient } from "../../harness/pods/mongodb-in-sandbox.js";
import { testUnless } from "../../harness/pods/skipped.js";
import { mongodb } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";
import { Workload, countingHere, differenceOf, sleep } from "../../harness/pods/workload.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";

const test = testUnless(NO_MICROMAMBA);
const { engine, container, image, config } = mongodb;
const trial = openTrial({
    cluster: "lead",
    images: [engine],
    container,
    config: { ...config, engine, image },
});
const { name, namespace } = trial;

/** A failed election stops writes for longer (electionTimeoutMillis). */
const LONGEST_GAP = 10_000;
/** A member with a higher priority calls an election about 10 s after its start, when the update has ended. */
const AFTERWARDS = 30_000;

const asAdmin = (zone: string, code: string) =>
    trial.admin(trial.member(zone), "--quiet", "--eval", code);

async function underWrites(work: () => Promise<unknown>): Promise<void> {
    const password = await namespace.secret(`${name}-credentials`, "app-password");
    const client = countingHere(mongodbClient(name)(password));
    const host = await namespace.serviceIp(name);
    const { ids, longestGap } = await Workload.during(
        client.engine,
        { write: host, read: host },
        work,
    );
    console.log(`${ids.length} writes, longest gap ${Math.round(longestGap)} ms`);
    expect(ids.length).toBeGreaterThan(0);
    expect(differenceOf(await client.ids(host), ids).lost).toEqual([]);
    expect(longestGap).toBeLessThan(LONGEST_GAP);
}

test("an update lowers the priority that earlier releases gave the preferred primary, and moves leadership by one election", async () => {
    await trial.up();
    const raise =
        "const config = rs.conf(); config.members[0].priority = 2; rs.reconfig(config); print(rs.status().term.toString())";
    const term = Number(await asAdmin("a", raise));
    await underWrites(() => trial.up({ primary: trial.member("c") }));
    expect(await leaderOf(namespace)).toBe(trial.member("c"));
    const state =
        "[...rs.conf().members.map(({ priority }) => priority), rs.status().term].join(' ')";
    expect(await asAdmin("c", state)).toBe(`1 1 1 ${term + 1}`);
});

test("a primary that stops hands over to the preferred member", async () => {
    // Without a handover, the first secondary in the configuration takes over, which is never the preferred one here.
    await asAdmin("c", "rs.stepDown(10).ok");
    const leader = await leaderOf(namespace);
    expect(leader).not.toBe(trial.member("c"));
    await underWrites(async () => {
        await namespace.deletePod(leader);
        await sleep(3000);
        await namespace.ready(3);
    });
    expect(await leaderOf(namespace)).toBe(trial.member("c"));
});

test("after a restart of all members, the preferred one calls no election", async () => {
    await underWrites(async () => {
        await trial.up({ resources: { cpu: "90m", memory: "1Gi" } });
        await sleep(AFTERWARDS);
    });
    expect(await leaderOf(namespace)).not.toBe(trial.member("c"));
});
