// A member's start: forming, copying, and the election of a leader after all members were down. Several real agents run at once.
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { failsafeListOf } from "../../../../components/engines/postgresql/pod/dcs.js";
import { contextOf } from "../../../../components/engines/postgresql/pod/agent/context.js";
import { awaitStart } from "../../../../components/pod/agent/main.js";
import type { RecordValues } from "../../pod/api.js";
import { A, B, C } from "../../pod/scene.js";
import { Agents, birthOf, type Data } from "./agents.js";
import { FORMED, IDENTITY, passwordOf } from "./imitation.js";

/** All members are down. */
class Restart extends Agents {
    /** The members whose Patroni was started, in that order. */
    public readonly started: string[] = [];

    public constructor(record: RecordValues = FORMED) {
        super(record);
        this.servers = {};
    }

    public start(name: string, data?: Data, delay = 0) {
        const agent = this.agent(name, data);
        this.scene.clock.after(delay, async () => {
            await awaitStart(agent.member, agent.verbs);
            this.started.push(name);
        });
        return agent;
    }
}

describe("the election", () => {
    test.each<[string, Record<string, Data & { delay?: number }>, string[]]>([
        [
            "the member with the newest timeline leads, whichever starts first",
            {
                [A]: { record: "9000" },
                [B]: { timeline: 3, delay: 7 },
                [C]: { timeline: 2, record: "500" },
            },
            [B],
        ],
        [
            "on one timeline, the newest record counts",
            { [A]: {}, [B]: { record: "FF" }, [C]: { record: "101" } },
            [C],
        ],
        [
            "among equal members, the preferred leader leads",
            { [A]: {}, [B]: { delay: 5 }, [C]: {} },
            [B],
        ],
        ["a majority goes on without a missing member", { [A]: {}, [C]: { record: "200" } }, [C]],
        ["a minority waits", { [B]: { timeline: 9 } }, []],
        [
            "of two histories with the same number, the one that most members have was written to",
            {
                [A]: { timeline: 3, birth: 1, record: "900" },
                [B]: { timeline: 3, birth: 2, record: "200" },
                [C]: { timeline: 3, birth: 2, record: "300" },
            },
            [C],
        ],
    ])("%s", async (_, starts, leaders) => {
        const cluster = new Restart({ ...FORMED, preferred: B });
        for (const [name, data] of Object.entries(starts)) cluster.start(name, data, data.delay);
        await cluster.pass(50);
        expect(cluster.started).toEqual(leaders);
    });

    test("stores a position as members of the previous release do", async () => {
        const cluster = new Restart();
        cluster.start(A, { timeline: 2, birth: 5, record: "3000A8" });
        await cluster.pass(3);
        expect(JSON.stringify(cluster.scene.api.get("endpointslices", "orders-write"))).toContain(
            `"quorum.dev/positions":"${A}=00000002.20261201000000000005.00000000003000A8"`,
        );
    });

    test.each([
        [[A, B, C], {}],
        [[A, B], { leader: `${C}-0` }],
    ])(
        "removes Patroni's notes, and its lock only if all have answered: %j",
        async (some, lock) => {
            const cluster = new Restart();
            cluster.note("config", { config: '{"ttl":20,"pause":true}' });
            cluster.note("leader", { leader: `${C}-0`, optime: "9" });
            cluster.note("sync", { leader: `${C}-0`, sync_standby: `${A}-0`, quorum: "0" });
            for (const name of some) cluster.start(name, {});
            await cluster.pass(20);
            expect(cluster.started).toEqual([A]);
            expect([cluster.notes("leader"), cluster.notes("sync")]).toEqual([lock, {}]);
            expect(cluster.notes("config")["config"]).toBe('{"ttl":20}');
        },
    );

    test("with quorum commit leaves a note that names the elected member, and no leader", async () => {
        const cluster = new Restart();
        cluster.note("config", { config: '{"synchronous_mode":"quorum"}' });
        cluster.note("sync", { leader: `${B}-0`, sync_standby: `${A}-0,${C}-0`, quorum: "1" });
        for (const name of [A, B]) cluster.start(name, {});
        await cluster.pass(20);
        expect(cluster.started).toEqual([A]);
        expect(cluster.notes("sync")).toEqual({ sync_standby: `${A}-0`, quorum: "0" });
    });

    test.each([
        [[A, B, C], false, true],
        [[A, B], true, false],
        [[A, B], false, true],
    ])(
        "adds the elected member to the failsafe list, unless a leader can acknowledge writes alone: %j, strict %s",
        async (some, isStrict, isKept) => {
            const cluster = new Restart();
            cluster.note("config", {
                config: JSON.stringify({ synchronous_mode_strict: isStrict }),
            });
            cluster.note("leader", { failsafe: `{"${B}-0":"","${C}-0":""}` });
            for (const name of some) cluster.start(name, {});
            await cluster.pass(20);
            expect(cluster.started).toEqual([A]);
            expect(failsafeListOf(cluster.notes("leader"))).toEqual(isKept ? [B, C] : [B, C, A]);
        },
    );

    test("does not take a note that cannot be read for a missing one", async () => {
        const cluster = new Restart();
        cluster.note("sync", { leader: `${C}-0` });
        cluster.scene.api.before = ({ name }) => {
            if (name === "orders-sync") throw new Error("no answer");
            return undefined;
        };
        for (const name of [A, B]) cluster.start(name, {});
        await cluster.pass(50);
        expect(cluster.scene.api.record.elected).toBe("");
        expect(cluster.scene.output).toContain("cannot learn who leads: no answer");
    });

    test("lets the others start when the elected member renews the lock, and not for an old lock", async () => {
        const cluster = new Restart({ ...FORMED, elected: A });
        cluster.note("leader", { leader: `${A}-0`, renewTime: "1" });
        cluster.start(B, {});
        await cluster.pass(10);
        expect(cluster.started).toEqual([]);
        cluster.note("leader", { renewTime: "2" });
        await cluster.pass(2);
        expect(cluster.started).toEqual([B]);
    });

    test.each([
        ["is silent", {}, [B]],
        ["replays its log", { [A]: { is: "waiting", says: { state: "starting" } } } as const, []],
    ])("is repeated after a minute only if the elected member %s", async (_, servers, leaders) => {
        const cluster = new Restart({ ...FORMED, elected: A });
        cluster.servers = servers;
        for (const name of [B, C]) cluster.start(name, {});
        await cluster.pass(55);
        expect(cluster.scene.api.record.elected).toBe(A);
        await cluster.pass(35);
        expect(cluster.started).toEqual(leaders);
    });

    test.each([
        ["a member that was not elected", C, [B]],
        ["only the elected member", A, []],
    ])(
        "after the loss of the elected member, whether another one starts beside %s",
        async (_, running, started) => {
            const cluster = new Restart();
            cluster.servers = { [running]: { is: "waiting", says: { state: "start failed" } } };
            cluster.note("config", { config: '{"synchronous_mode":"quorum"}' });
            cluster.note("sync", { sync_standby: `${A}-0`, quorum: "0" });
            cluster.start(B, {});
            await cluster.pass(50);
            expect(cluster.started).toEqual(started);
        },
    );

    test.each([
        ["at once if another member runs", { [B]: { is: "waiting" } } as const, 1],
        ["after a wait if too few have answered", {}, 17],
    ])("is left to Patroni while its notes know the timeline: %s", async (_, servers, seconds) => {
        const cluster = new Restart();
        cluster.servers = servers;
        cluster.note("leader", { optime: "9" });
        cluster.start(A, {});
        cluster.start(C, { timeline: 2 }, seconds + 1);
        await cluster.pass(seconds);
        expect(cluster.started).toEqual([A]);
        await cluster.pass(10);
        expect(cluster.started).toEqual([A]);
    });
});

test("an empty history file gives the data no newer timeline", async () => {
    const cluster = new Agents();
    const { member } = cluster.agent(A, {});
    for (const [timeline, text] of Object.entries({ 2: "1\t0/3000000", 3: "" })) {
        cluster.write(A, {
            [`pg_wal/0000000${timeline}.history`]: text,
            [`pg_wal/0000000${timeline}0000000000000003`]: "",
        });
    }
    expect(await contextOf(member, cluster.network()).history.newestTimeline()).toBe("00000002");
});

describe("data of another history", () => {
    const OTHER = { ...FORMED, timelines: { "00000002": birthOf(1) } };

    test("is removed only when there is a leader to copy from", async () => {
        const cluster = new Restart(OTHER);
        cluster.start(B, { timeline: 2, birth: 2 });
        await cluster.pass(30);
        expect([cluster.commands, cluster.started]).toEqual([[], []]);
        cluster.servers[A] = { is: "primary" };
        await cluster.pass(2);
        expect([cluster.commands, cluster.started]).toEqual([["rm"], [B]]);
    });

    test.each([
        ["the leader turns out to have that history", 2],
        ["its birth is unknown", undefined],
    ])("stays if %s", async (_, birth) => {
        const cluster = new Restart(OTHER);
        cluster.start(B, { timeline: 2, birth });
        await cluster.pass(5);
        cluster.servers[A] = { is: "primary" };
        cluster.scene.api.setRecord({ timelines: { "00000002": birthOf(2) } });
        await cluster.pass(5);
        expect(cluster.commands).toEqual([]);
    });
});

test("a member without data waits for a leader, removes an unfinished copy, and may not run initdb", async () => {
    const cluster = new Restart();
    cluster.servers[B] = { is: "waiting" };
    cluster.write(A, { PG_VERSION: "18" });
    const { home, member } = cluster.start(A);
    await cluster.pass(10);
    expect(member.waiting?.reason).toBe("has no data, and waits for a leader to copy from");
    expect(cluster.commands).toEqual([]);
    cluster.servers[B] = { is: "primary" };
    await cluster.pass(2);
    expect([cluster.commands, cluster.started]).toEqual([["rm"], [A]]);
    expect(readdirSync(`${home}/patroni`)).not.toContain("3-form.yml");
});

describe("the member that forms the cluster", () => {
    test.each([
        ["removes the data of an attempt that did not complete initdb", "", ["rm"], undefined],
        ["keeps the data once Patroni has noted its identity", IDENTITY, [], IDENTITY],
    ])("%s", async (_, initialize, commands, after) => {
        const cluster = new Restart({ forming: A });
        cluster.note("config", { initialize });
        cluster.scene.mount("disk", { [`${A}/quorum-forming`]: "" });
        const { home } = cluster.start(A, {});
        await cluster.pass(1);
        expect(cluster.commands).toEqual(commands);
        expect(cluster.notes("config")["initialize"]).toBe(after);
        expect(readdirSync(`${home}/patroni`)).toContain("3-form.yml");
    });

    test("creates Quorum's account, and only then marks its data as complete", async () => {
        const cluster = new Restart({ forming: A });
        const { hooks, disk } = cluster.start(A);
        await cluster.pass(1);
        await expect(hooks["bootstrap"]!([])).rejects.toThrow("connection refused");
        expect(existsSync(`${disk}/quorum-forming`)).toBe(true);
        cluster.servers[A] = { is: "primary" };
        expect(await hooks["bootstrap"]!([])).toBe(true);
        expect(cluster.sent(/^CREATE ROLE quorum .* 'SCRAM-SHA-256\$/)).toHaveLength(1);
        expect(cluster.sent(new RegExp(passwordOf("admin")))).toEqual([]);
        expect(existsSync(`${disk}/quorum-forming`)).toBe(false);
    });
});

test("a member waits for an image that has the major version of its data", async () => {
    const cluster = new Restart();
    const { member } = cluster.start(A, { major: 17 });
    await cluster.pass(5);
    expect(member.waiting).toEqual({
        reason: "needs PostgreSQL 17, and the image has postgres (PostgreSQL) 18.6",
        remedy: "Name an image that has it (quorum:image)",
    });
});

test("a member with an empty PG_VERSION stays closed, and the others elect a leader", async () => {
    const cluster = new Restart();
    const [first] = [A, B, C].map((name) => cluster.start(name, {}, 1));
    cluster.write(A, { PG_VERSION: "" });
    await cluster.pass(30);
    expect(cluster.started).toEqual([B]);
    expect(first!.member.waiting?.reason).toContain("its data is damaged: PG_VERSION");
});

test("a start removes Patroni's pause, an empty lock file, and the rights of the group", async () => {
    const cluster = new Restart({ ...FORMED, elected: A });
    cluster.write(A, {
        "patroni.dynamic.json": '{"ttl": 20, "pause": true}',
        "postmaster.pid": "",
    });
    const data = `${cluster.start(A, {}).disk}/pgdata`;
    await cluster.pass(1);
    expect(readFileSync(`${data}/patroni.dynamic.json`, "utf8")).toBe('{"ttl":20}');
    expect(existsSync(`${data}/postmaster.pid`)).toBe(false);
    expect(statSync(data).mode & 0o777).toBe(0o700);
});
