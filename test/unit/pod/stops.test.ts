// The check of every planned stop, and those who wait for it. test/servers/ENGINE/stops.test.ts shows what real servers say.
import { describe, expect, test, vi } from "vitest";
import { DiskGrowth } from "../../../components/pod/agent/growth.js";
import { Observer } from "../../../components/pod/agent/observer.js";
import { Obstacles } from "../../../components/pod/agent/obstacles.js";
import { reporter } from "../../../components/pod/agent/reports.js";
import { awaitTurn } from "../../../components/pod/agent/turns.js";
import { findDonor } from "../../../components/pod/backup/base.js";
import type { Cluster } from "../../../components/pod/backup/cluster.js";
import { awaitStop } from "../../../components/pod/jobs/stops.js";
import { awaitMembers } from "../../../components/pod/jobs/upgrade-check.js";
import {
    type PlannedStop,
    type Standing,
    standingsIn,
    whyNotStop,
} from "../../../components/pod/stops.js";
import { waitForRestart } from "../../../components/running/stops.js";
import { contextOf } from "./backup/context.js";
import { A, B, C, Scene } from "./scene.js";

const PRIMARY: Standing = { role: "primary", work: [] };
const REPLICA: Standing = { role: "replica", work: [] };
const BEHIND: Standing = { ...REPLICA, delay: "is 9 s behind" };
const ALTERS: Standing = {
    ...REPLICA,
    work: [{ kind: "schema change", what: "repeats a schema change", seconds: 3, percent: 5 }],
};
const GIVES: Standing = { ...REPLICA, work: [{ kind: "gives a copy", what: "gives a copy" }] };
const WORK = `${C} repeats a schema change (for 3 s, 5 % done)`;

const all = (b: Standing | undefined, c: Standing | undefined) =>
    new Map<string, Standing>([
        [A, PRIMARY],
        ...(b ? [[B, b] as const] : []),
        ...(c ? [[C, c] as const] : []),
    ]);
const WAITS = "writes would wait for the next primary: ";

test.each<[string, Standing | undefined, Standing | undefined, PlannedStop, string | undefined]>([
    ["the primary, at rest", REPLICA, REPLICA, { member: A }, undefined],
    ["a replica, beside work on another one", REPLICA, ALTERS, { member: B }, WORK],
    ["the primary, with one replica behind", BEHIND, REPLICA, { member: A }, undefined],
    [
        "the primary, with the only answering replica behind",
        BEHIND,
        undefined,
        { member: A },
        `${WAITS}${B} is 9 s behind`,
    ],
    [
        "the primary, if the one behind may be chosen",
        { ...BEHIND, mayBeChosen: true },
        REPLICA,
        { member: A },
        `${WAITS}${B} is 9 s behind`,
    ],
    ["a replica, with all replicas behind", BEHIND, BEHIND, { member: B }, undefined],
    [
        "a member that is down, beside work on another one",
        undefined,
        ALTERS,
        { restarted: B },
        undefined,
    ],
    [
        "a member that is down, with work of its own",
        REPLICA,
        { work: ALTERS.work },
        { restarted: C },
        WORK,
    ],
    [
        "a primary, for a successor that may be busy",
        REPLICA,
        ALTERS,
        { successor: C, mayBeBusy: [C] },
        undefined,
    ],
    ["the only member", undefined, undefined, { member: A }, undefined],
    [
        "a primary, for a successor that is behind",
        BEHIND,
        REPLICA,
        { successor: B },
        `${B} is 9 s behind`,
    ],
    [
        "a primary, for a successor without an answer",
        undefined,
        REPLICA,
        { successor: B },
        `${B} does not take part`,
    ],
])("the stop of %s", (_, b, c, stop, why) => {
    expect(whyNotStop(all(b, c), stop)).toBe(why);
});

/** The third member repeats a schema change for so many seconds. */
function busyFor(seconds: number, mayBeBusy: string[] = []) {
    const scene = new Scene({ members: [A, B, C], first: B, mayBeBusy });
    const now = () => all(REPLICA, scene.clock.now() < seconds ? ALTERS : REPLICA);
    return { scene, now, standing: (name: string) => Promise.resolve(now().get(name)!) };
}

describe("a member that is told to stop", () => {
    async function turnAfter(seconds: number) {
        const { scene, standing } = busyFor(seconds);
        const member = scene.member(A, {});
        const abandonWork = vi.fn<(seconds: number) => Promise<void>>(() => Promise.resolve());
        member.noteStopping();
        const takingPart = () => Promise.resolve([A, B, C]);
        const turn = await awaitTurn(member, { takingPart, standing, abandonWork });
        const left = abandonWork.mock.lastCall?.[0];
        return { turn, at: scene.clock.now(), left, said: scene.lines[0] };
    }

    test("goes on until the work has been over for a moment", async () => {
        expect(await turnAfter(92)).toMatchObject({
            ...{ turn: "has it", at: 93 },
            said: `${A} goes on until this has ended: ${WORK}`,
        });
    });

    test("abandons all of its own work when its grace period leaves no more time", async () => {
        expect(await turnAfter(Infinity)).toMatchObject({ turn: "gave up", at: 180, left: 0 });
    });
});

describe("the check before restarts", () => {
    function check(seconds: number, mayBeAway: string[] = []) {
        const { scene, standing } = busyFor(seconds, mayBeAway);
        const job = scene.job({ timeout: 300, mayBeAway, own: {} });
        // The replica catches up only after its work.
        const whyAway = (name: string) =>
            Promise.resolve(
                name === C && scene.clock.now() < seconds + 60 ? "is behind" : undefined,
            );
        return scene.ending(job.readRecord().then(() => awaitMembers(job, whyAway, standing)));
    }

    test("waits for long work, and then as long as ever for the members", async () => {
        expect((await check(500)).hasSucceeded).toBe(true);
    });

    test("refuses after ten minutes, unless the busy member is allowed to be away", async () => {
        expect((await check(Infinity)).output).toContain(
            `REFUSED: no member was restarted, because ${WORK}. Run pulumi up again when that has ended: quorum status shows it. ` +
                `To go on all the same, which may stop writes for long: quorum:allowChanges ["membersAway:${C}"]`,
        );
        expect((await check(Infinity, [C])).hasSucceeded).toBe(true);
    });
});

test("a job refuses a handover after ten minutes, and names the work", async () => {
    const { scene, standing } = busyFor(Infinity, [A]);
    const job = scene.job({ timeout: 30 });
    await job.readRecord();
    const { output } = await scene.ending(
        awaitStop(job, standing, { successor: B }, "nothing has moved"),
    );
    expect(output).toContain(`REFUSED: nothing has moved, because ${WORK}.`);
    expect(output).toContain(`["membersAway:${A},${C}"]`);
    expect(scene.clock.now()).toBe(600);
});

describe("the rolling update", () => {
    async function restartAfter(seconds: number, mayBeBusy: string[] = [], failures = 0) {
        const { scene, now } = busyFor(seconds);
        const read = () =>
            failures-- > 0 ? Promise.reject(new Error("no answer")) : Promise.resolve(now());
        const tell = (line: string) => Promise.resolve(scene.lines.push(line));
        const why = await waitForRestart({ member: A, mayBeBusy, read, tell }, scene.clock);
        return [why, scene.clock.now(), ...scene.lines];
    }

    test("waits before a member, and says once for what", async () => {
        const said = `${A} is restarted when this has ended: ${WORK}`;
        expect(await restartAfter(0)).toEqual([undefined, 0]);
        expect(await restartAfter(400)).toEqual([undefined, 400, said]);
        expect(await restartAfter(Infinity)).toEqual([WORK, 600, said]);
        expect(await restartAfter(Infinity, [C])).toEqual([undefined, 0]);
    });

    test("takes no missing answer for the end of the work", async () => {
        expect((await restartAfter(10, [], 2))[1]).toBe(10);
    });
});

describe("reports", () => {
    test("have work at once, and for two more looks after its end", async () => {
        const { scene, standing } = busyFor(1);
        const member = scene.member(C, {});
        const observer = new Observer(member, () =>
            Promise.resolve({ acceptsWrites: false, counts: true, quorum: 2 }),
        );
        const parts = [new Obstacles(member, observer, undefined), new DiskGrowth(member)] as const;
        const round = reporter(member, observer, ...parts, { standing });
        scene.api.put("configmaps", "orders-reports", { data: {} });
        const whys: (string | undefined)[] = [];
        for (let looks = 0; looks < 4; looks++) {
            if (looks > 0) await scene.clock.sleep(3);
            await round();
            const { data } = await scene.pod.home.get("configmaps", "orders-reports");
            whys.push(whyNotStop(standingsIn(data!, scene.pod.home.date().getTime())));
        }
        expect(whys).toEqual([WORK, WORK, WORK, undefined]);
    });

    test("of a primary that says nothing about its work still make it wait for a successor", () => {
        const report = (values: object) => JSON.stringify({ at: new Date(0), ...values });
        const reports = {
            [A]: report({ server: { role: "primary" } }),
            [B]: report({ standing: BEHIND }),
        };
        expect(whyNotStop(standingsIn(reports, 0), { member: A })).toBe(
            `${WAITS}${B} is 9 s behind`,
        );
    });

    test("do not count if they are old, malformed or empty, and reach no terminal unchecked", () => {
        const report = (seconds: number, standing?: unknown) =>
            JSON.stringify({ at: new Date(seconds * 1000), standing });
        const hostile = { work: [{ kind: "gives a copy", what: "a\u001b[2Jb", percent: "\n" }] };
        const reports = {
            ...{ old: report(69, ALTERS), earlier: report(100), broken: "{" },
            ...{ wrong: report(100, { work: 1 }), [C]: report(70, hostile) },
        };
        expect(whyNotStop(standingsIn(reports, 100_000))).toBe(`${C} a?[2Jb`);
    });
});

describe("a base backup", () => {
    async function donorOf(standings: (now: number) => Map<string, Standing>) {
        const scene = new Scene();
        const database = {
            mark: (_: unknown, host: string) => Promise.resolve({ isPrimary: host.startsWith(A) }),
            includes: () => true,
        };
        const cluster = {
            memberHosts: () => Promise.resolve([A, B, C].map((name) => `${name}.shop`)),
            standings: () => Promise.resolve(standings(scene.clock.now())),
        };
        const context = contextOf(scene, { database });
        const { replica } = await findDonor(context, cluster as unknown as Cluster, "");
        return [replica, scene.clock.now(), ...scene.lines];
    }

    test("takes the replica that gives no other copy", async () => {
        expect(await donorOf(() => all(GIVES, REPLICA))).toEqual([`${C}.shop`, 0]);
    });

    test("waits while every replica gives one, and spares the primary", async () => {
        expect(await donorOf((now) => all(GIVES, now < 100 ? GIVES : REPLICA))).toEqual([
            `${C}.shop`,
            100,
            `wait until ${B} has given its present copy`,
        ]);
    });
});
