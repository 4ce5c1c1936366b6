// What the agent does while its server runs, and before it stops.
import { readFileSync } from "node:fs";
import { describe, expect, test, vi } from "vitest";
import type { ServerState } from "../../../../components/engines/postgresql/pod/agent/observe.js";
import { Pooler } from "../../../../components/engines/postgresql/pod/pooler.js";
import { stop } from "../../../../components/pod/agent/main.js";
import type { RecordValues } from "../../pod/api.js";
import { A, B, C } from "../../pod/scene.js";
import { Agents, birthOf, type Data } from "./agents.js";
import { FORMED, passwordOf, toolsThat } from "./imitation.js";

const disk = vi.hoisted(() => ({ free: 9e9, size: 1e10 }));
vi.mock("../../../../components/pod/agent/disk.js", async (original) => ({
    ...(await original<object>()),
    spaceOf: () => Promise.resolve(disk),
}));

const IP = "10.0.0.1";

/** The agent of one member, beside a server that runs already. */
function beside(name: string, record: RecordValues = {}, data: Data = { timeline: 2, birth: 1 }) {
    disk.free = 9e9;
    const cluster = new Agents({ ...FORMED, ...record });
    cluster.note("leader", { leader: `${A}-0` });
    const answers = { waitsForWal: true, takesReplicas: true, state: {} as Partial<ServerState> };
    cluster.sql = ({ text, values }) => {
        const { is } = cluster.servers[name]!;
        if (text.includes("AS recovers")) return [{ recovers: is !== "primary" }];
        if (text.includes("AS timeline"))
            return [{ timeline: is === "primary" ? "00000002" : null }];
        if (text.includes("AS streams")) return [{ streams: is === "streaming", ...answers }];
        if (text.includes("FROM pg_roles WHERE rolname = ANY"))
            return (values[0] as string[]).map((name) => ({ name }));
        if (text.includes("AS archive"))
            return [{ ...HEALTHY, isReplica: is !== "primary", ...answers.state }];
        return text === "IDENTIFY_SYSTEM" && answers.takesReplicas ? [{}] : [];
    };
    const agent = cluster.agent(name, data);
    cluster.scene.folder(`home/${name}/patroni`);
    const run = (seconds: number) => {
        agent.verbs.run!();
        return cluster.pass(seconds);
    };
    return { ...agent, cluster, api: cluster.scene.api, answers, run };
}

const HEALTHY: ServerState = {
    ...{ isReplica: false, version: "18.6", standbyNames: 'ANY 1 ("b","c")', confirming: 2 },
    ...{ lagBytes: 0, replayedSecondsAgo: 500, pending: null, archive: null },
};

describe("the write address", () => {
    test("follows Patroni's callback at once, and the birth follows when the promotion is complete", async () => {
        const { cluster, api, hooks, run, disk } = beside(B, {
            elected: B,
            positions: { [C]: "1" },
            copying: B,
        });
        cluster.hasPooler = true;
        cluster.servers = { [B]: { is: "waiting" } };
        cluster.note("leader", { leader: `${B}-0` });
        await run(5);
        // The lock alone is not enough: the vote may still fail.
        expect(api.record.address).toBe(FORMED.address);
        await hooks["role"]!(["on_role_change", "primary", "orders"]);
        await cluster.pass(0.001);
        expect(api.record).toMatchObject({ address: IP, elected: "", copying: "" });
        expect([api.record.positions, api.record.timelines]).toEqual([{}, {}]);
        cluster.servers[B]!.is = "primary";
        await cluster.pass(1.1);
        expect(api.record.timelines).toEqual({ "00000002": birthOf(1) });
        expect(readFileSync(`${disk}/pgdata/quorum-timelines`, "utf8")).toBe(
            `00000002=${birthOf(1)}`,
        );
        expect(cluster.events).toEqual(["6432 RESUME app"]);
    });

    test("is written without a callback, and again after a person has changed it", async () => {
        const { cluster, api, run } = beside(A);
        await run(1);
        expect(api.record.address).toBe(IP);
        api.setRecord({ address: "10.9.9.9" });
        await cluster.pass(11);
        expect(api.record.address).toBe(IP);
    });

    test("has the birth of a new timeline, also if the agent has missed the promotion", async () => {
        const { cluster, api, run } = beside(A);
        await run(1);
        // Patroni starts a crashed primary as a replica, and promotes it.
        cluster.agent(A, { timeline: 3, birth: 4 });
        const { sql } = cluster;
        cluster.sql = (sent) =>
            sent.text.includes("AS timeline") ? [{ timeline: "00000003" }] : sql(sent);
        await cluster.pass(11);
        expect(api.record.timelines).toEqual({ "00000002": birthOf(1), "00000003": birthOf(4) });
    });

    test("is not written by a primary that has lost the lock", async () => {
        const { cluster, api, hooks, run } = beside(A);
        cluster.note("leader", { leader: `${B}-0` });
        await hooks["role"]!(["on_start", "primary", "orders"]);
        await run(30);
        expect(api.record.address).toBe(FORMED.address);
    });

    test("stays closed while the database is being removed, and the leader stops its server", async () => {
        const { cluster, api, run } = beside(A, { closing: "1", address: "" });
        await run(1);
        expect(api.record.address).toBe("");
        expect(cluster.commands).toContain("pg_ctl stop");
    });
});

describe("Patroni reloads", () => {
    test.each([
        ["certificate", "certificates", { "node.crt": "another" }],
        ["passwords", "credentials", { "replication-password": "another" }],
    ] as const)("its %s once, and not because the agent restarts", async (part, mount, files) => {
        const { cluster, run } = beside(B);
        await run(5);
        cluster.scene.mount(mount, files);
        cluster.agent(B).verbs.run!();
        await cluster.pass(20);
        // The first reload is for the start that this test has left out.
        expect(cluster.scene.lines.filter((line) => line.includes("reloads")).at(-1)).toBe(
            `${B} reloads its ${part}`,
        );
        const { length } = cluster.commands;
        cluster.agent(B).verbs.run!();
        await cluster.pass(20);
        expect(cluster.commands).toHaveLength(length);
    });

    test("its previous tags again, if it is unknown whether it has read others", async () => {
        const { cluster, api, home, run } = beside(B);
        await run(1);
        vi.spyOn(cluster.scene.pod, "tools").mockRejectedValueOnce(new Error("no answer"));
        api.setRecord({ draining: [B] });
        await cluster.pass(4);
        api.setRecord({ draining: [] });
        await cluster.pass(4);
        expect(readFileSync(`${home}/patroni/5-tags.yml`, "utf8")).toContain('"nosync":false');
        expect(cluster.commands).toEqual(["kill -HUP 1", "kill -HUP 1"]);
    });

    test.each<[RecordValues, object, object]>([
        [{ preferred: B }, { [`${B}-0`]: "" }, { failover_priority: 2, nosync: false }],
        [{ preferred: B }, { [`${A}-0`]: "" }, { failover_priority: 1, nosync: false }],
        [{ draining: [B] }, {}, { failover_priority: 1, nosync: true }],
    ])("its tags: with %j and the failsafe list %j, %j", async (record, failsafe, tags) => {
        const { cluster, home, run } = beside(B, record);
        cluster.note("leader", { failsafe: JSON.stringify(failsafe) });
        await run(1);
        expect(JSON.parse(readFileSync(`${home}/patroni/5-tags.yml`, "utf8"))).toEqual({ tags });
        expect(cluster.commands).toEqual(["kill -HUP 1"]);
    });
});

describe("new passwords", () => {
    async function given(member: string, rotated: string) {
        const { cluster, run } = beside(member, { rotate: "2" });
        cluster.scene.mount("credentials", { rotated });
        await run(40);
        return cluster.sent(/ALTER ROLE/);
    }

    test("are given to the accounts by the leader, once, as verifiers", async () => {
        const statements = await given(A, "2");
        const roles = statements.map((text) => /"(\w+)" PASSWORD 'SCRAM-SHA-256\$/.exec(text)![1]);
        expect(roles).toEqual(["postgres", "replication", "rewind", "quorum", "app"]);
        expect(statements.join()).not.toContain(passwordOf(""));
    });

    test("are not given while the leader's pod has older ones, nor by followers", async () => {
        expect([await given(A, "1"), await given(B, "2")]).toEqual([[], []]);
    });
});

describe("a disk that is full", () => {
    async function leadsWithFullDisk(full: string[], refusedSwitchovers = 0) {
        const { cluster, run } = beside(A, { full });
        Object.assign(cluster, { hasPooler: true, refusedSwitchovers });
        disk.free = 1e8;
        await run(15);
        return cluster;
    }
    const switchover = (to: string) => `${A} /switchover {"leader":"${A}-0","candidate":"${to}-0"}`;

    test("makes the leader hand over to a follower with room", async () => {
        const cluster = await leadsWithFullDisk([B]);
        expect(cluster.scene.api.record.full).toEqual([B, A]);
        expect(cluster.events.join()).toContain(`6432 PAUSE app,${switchover(C)}`);
        expect(cluster.leader).toBe(C);
    });

    test("makes the leader prefer a follower that has replayed its WAL", async () => {
        const { cluster, run } = beside(A);
        cluster.servers[B]!.says = { xlog: { received_location: 2 ** 40, replayed_location: 1 } };
        disk.free = 1e8;
        await run(15);
        expect(cluster.leader).toBe(C);
    });

    test("keeps the leader if Patroni refuses, and the pooler resumes", async () => {
        const cluster = await leadsWithFullDisk([B], Infinity);
        expect(cluster.events.slice(-2)).toEqual([switchover(C), "6432 RESUME app"]);
        expect(cluster.scene.api.record.address).toBe(IP);
    });

    test("on every member changes no leader", async () => {
        expect((await leadsWithFullDisk([B, C])).events).toEqual(["6432 RESUME app"]);
    });

    test("of a follower is noted in the record until there is room again", async () => {
        const { cluster, api, run } = beside(B);
        disk.free = 1e8;
        await run(5);
        expect(api.record.full).toEqual([B]);
        disk.free = 9e9;
        await cluster.pass(5);
        expect(api.record.full).toEqual([]);
    });
});

test("the leader resumes a pooler that was left paused, but not during a handover", async () => {
    const { cluster, run } = beside(A);
    cluster.hasPooler = true;
    await run(5);
    await new Pooler(cluster.scene.pod, cluster.network()).pause("reads");
    await cluster.pass(10);
    expect(cluster.events).not.toContain("6433 RESUME app");
    await cluster.pass(10);
    expect(cluster.events).toContain("6433 RESUME app");
});

test("a leader keeps the failures of an upgrade that has left no mark, and says how they end", async () => {
    const upgrade = {
        ...{ attempt: "1", from: "7", major: "18", primary: A, ready: [], beats: {} },
        step: "committed",
        notes: ["REINDEX has failed"],
    } as const;
    const { cluster, run } = beside(A, { upgrade });
    await run(20);
    expect(cluster.scene.api.record.upgrade).toMatchObject({
        step: "done",
        notes: ["REINDEX has failed", expect.stringContaining("CREATE SCHEMA")],
    });
});

describe("a server that accepts no connection", () => {
    const WAITS = "S postgres: orders: startup recovering 00000001000000000000007D";

    async function watched(
        state: string,
        processes: (now: number) => string,
        seconds: number,
        leads = true,
    ) {
        const { cluster, run } = beside(B);
        const { pod, clock } = cluster.scene;
        const answer = cluster.sql;
        cluster.servers[B] = { is: "waiting", says: { state } };
        if (!leads) Reflect.deleteProperty(cluster.servers, A);
        cluster.sql = (statement) => {
            if (statement.to === "socket") throw new Error("the database system is starting up");
            return answer(statement);
        };
        vi.spyOn(pod, "tools").mockResolvedValue(toolsThat(() => processes(clock.now())));
        await run(seconds);
        return cluster;
    }

    /** Resolves to the number of copies within so many seconds. */
    const copies = async (...course: Parameters<typeof watched>) =>
        (await watched(...course)).events.filter((event) => event.includes("/reinitialize")).length;

    test("is copied again when it has waited for WAL for a minute", async () => {
        expect(await copies("starting", () => WAITS, 59)).toBe(0);
        expect(await copies("starting", () => WAITS, 90)).toBe(1);
    });

    test("is copied again, but only once, when it has failed to start for five minutes", async () => {
        expect(await copies("start failed", () => "S patroni", 290)).toBe(0);
        expect(await copies("start failed", () => "S patroni", 1000)).toBe(1);
    });

    test("lets others be copied when its own copy has not helped", async () => {
        const copying = async (seconds: number) =>
            (await watched("start failed", () => "S patroni", seconds)).scene.api.record.copying;
        expect([await copying(340), await copying(420)]).toEqual([B, ""]);
    });

    test.each<[string, string, (now: number) => string]>([
        ["it replays", "starting", (now) => `${WAITS}${now}`],
        ["it waits for its disk", "starting", () => WAITS.replace("S", "D")],
        [
            "it streams",
            "starting",
            () => `${WAITS}\nS postgres: orders: walreceiver streaming 0/7D0`,
        ],
        ["it is rewound", "crashed", () => "S /usr/lib/postgresql/18/bin/pg_rewind -D pgdata"],
        ["it was stopped", "stopped", () => "S patroni"],
    ])("keeps its data while %s", async (_, state, processes) => {
        expect(await copies(state, processes, 400)).toBe(0);
    });

    test("keeps its data while no member leads", async () => {
        expect(await copies("starting", () => WAITS, 400, false)).toBe(0);
    });
});

describe("a replica", () => {
    const COPIED = [`${B} /reinitialize {"force":true,"from_leader":true}`];

    test.each<[string, object, RecordValues, string[]]>([
        ["is copied again", {}, {}, COPIED],
        ["keeps its data while it still replays", { waitsForWal: false }, {}, []],
        ["keeps its data while the leader refuses it", { takesReplicas: false }, {}, []],
        ["keeps its data while another member is copied", {}, { copying: C }, []],
        [
            "does not wait for the copy of a member that is away",
            {},
            { copying: "orders-d-0" },
            COPIED,
        ],
    ])("without a stream for a minute %s", async (_, changes, record, events) => {
        const { cluster, answers, run } = beside(B, record);
        cluster.servers[B]!.is = "waiting";
        Object.assign(answers, changes);
        await run(59);
        expect(cluster.events).toEqual([]);
        await cluster.pass(30);
        expect(cluster.events).toEqual(events);
    });

    test("keeps its data while no member leads", async () => {
        const { cluster, run } = beside(B);
        cluster.servers = { [B]: { is: "waiting" } };
        await run(200);
        expect(cluster.events).toEqual([]);
    });

    test("with another history under the same number is copied again at once", async () => {
        const { cluster, api, run } = beside(B, { timelines: { "00000002": birthOf(2) } });
        await run(5);
        expect([cluster.events, api.record.copying]).toEqual([COPIED, B]);
    });

    test("that streams keeps the leader's births, ends its copy, and then asks no Patroni", async () => {
        const timelines = { "00000001": "0", "00000002": birthOf(1) };
        const { cluster, api, run, disk } = beside(B, { timelines, copying: B });
        await run(5);
        expect(readFileSync(`${disk}/pgdata/quorum-timelines`, "utf8")).toBe(
            `00000001=0,00000002=${birthOf(1)}`,
        );
        expect(api.record.copying).toBe("");
        const asked: string[] = [];
        cluster.beforeRequest = (member) => asked.push(member);
        await cluster.pass(60);
        expect(asked).toEqual([]);
    });

    test.each([
        [true, { sync_standby: `${B}-0,${C}-0`, quorum: "1" }],
        [false, { quorum: "0" }],
    ])("names voters only if Patroni's mode is strict: %s", async (isStrict, note) => {
        const { cluster, run } = beside(B);
        cluster.servers = { [B]: { is: "waiting" }, [C]: { is: "waiting" } };
        cluster.note("sync", { leader: `${A}-0`, quorum: "0" });
        cluster.note("config", { config: JSON.stringify({ synchronous_mode_strict: isStrict }) });
        await run(5);
        expect(cluster.notes("sync")).toEqual({ leader: `${A}-0`, ...note });
    });

    const WAITING = { is: "waiting" } as const;
    const CALLED = { ...WAITING, says: { failsafe_mode_is_active: true } };
    const ATTACHED = { ...WAITING };
    const STRICT = { synchronous_mode_strict: true };
    const LOGICAL = { ...STRICT, postgresql: { parameters: { wal_level: "logical" } } };
    test.each([
        ["removes", "it names only the lost leader", [A], "", WAITING, STRICT],
        ["removes", "it lacks one replica, and there are voters", [A, C], C, WAITING, STRICT],
        ["keeps", "it names every member", [A, B, C], "", WAITING, STRICT],
        ["keeps", "a replica is away", [A], "", undefined, STRICT],
        ["keeps", "the leader still calls a replica", [A, C], C, CALLED, STRICT],
        ["keeps", "a replica still has the leader's address", [A], "", ATTACHED, STRICT],
        ["keeps", "the leader needs no replica for a write", [A], "", WAITING, {}],
        ["keeps", "a client of logical decoding can confirm writes", [A], "", WAITING, LOGICAL],
    ])("%s the failsafe list if %s", async (verb, _, listed, voter, other, settings) => {
        const { cluster, run } = beside(B);
        const failsafe = JSON.stringify(
            Object.fromEntries(listed.map((each) => [`${each}-0`, ""])),
        );
        cluster.servers = { [B]: WAITING, ...(other && { [C]: other }) };
        const { sql } = cluster;
        cluster.sql = (statement) =>
            statement.text.includes("primary_conninfo")
                ? [{ isDetached: cluster.servers[statement.to] !== ATTACHED }]
                : sql(statement);
        cluster.note("leader", { failsafe });
        cluster.note("sync", {
            leader: `${A}-0`,
            sync_standby: voter && `${voter}-0`,
            quorum: "0",
        });
        cluster.note("config", { config: JSON.stringify(settings) });
        await run(5);
        expect(cluster.notes("leader")["failsafe"]).toBe(verb === "keeps" ? failsafe : undefined);
    });
});

describe("a member that is told to stop", () => {
    test("waits until the others stream, writes a second checkpoint, and pauses the pooler", async () => {
        const { cluster, api, member, verbs } = beside(A);
        cluster.hasPooler = true;
        cluster.servers[C]!.is = "waiting";
        cluster.scene.clock.after(40, () => (cluster.servers[C]!.is = "streaming"));
        await stop(member, verbs);
        expect(cluster.scene.output).toContain(`${A} goes on until ${C} takes part`);
        expect(api.record.turn).toBe(A);
        expect(cluster.sent(/CHECKPOINT/)).toHaveLength(2);
        expect(cluster.events).toEqual(["6433 PAUSE app", "6433 RESUME app", "6432 PAUSE app"]);
    });

    test("as the leader of a database that is removed pauses Patroni, stops its server and releases the lock", async () => {
        const { cluster, api, member, verbs } = beside(A);
        api.remove("statefulsets", A);
        await stop(member, verbs);
        expect(api.record.address).toBe("");
        expect([cluster.events, cluster.commands]).toEqual([
            [`${A} /config {"pause":true}`],
            ["pg_ctl stop"],
        ]);
        expect(cluster.notes("leader")).toEqual({});
    });

    test("asks for the pause again if another member has paused Patroni at the same moment", async () => {
        const { cluster, member, verbs } = beside(A, { closing: "1" });
        let conflicts = 2;
        cluster.beforeRequest = (_, { path }) => {
            if (path === "/config" && conflicts-- > 0) throw new Error("HTTP 409");
        };
        await stop(member, verbs);
        expect(cluster.scene.output).toContain(`${A} has stopped with all others`);
    });

    test("as a replica of a database that is removed stops after the leader, whose lock it must have seen released", async () => {
        const { cluster, api, member, verbs } = beside(B, { closing: "1" });
        cluster.scene.clock.after(10, () => (api.isAway = true));
        cluster.scene.clock.after(20, () => cluster.note("leader", { leader: null }));
        cluster.scene.clock.after(30, () => (api.isAway = false));
        await stop(member, verbs);
        expect([cluster.scene.clock.now(), cluster.commands]).toEqual([30, ["pg_ctl stop"]]);
    });

    test("because it is retired closes nothing", async () => {
        const { cluster, api, member, verbs } = beside(B);
        api.put("cronjobs", "orders-client");
        api.remove("statefulsets", B);
        await stop(member, verbs);
        expect([api.record.closing, cluster.events, cluster.commands]).toEqual(["", [], []]);
    });
});

describe("the report", () => {
    async function observed(name: string, state: Partial<ServerState>, record: RecordValues = {}) {
        const { cluster, answers, member, verbs } = beside(name, record);
        cluster.write(name, {
            "patroni.dynamic.json":
                '{"synchronous_mode":"quorum","synchronous_mode_strict":true,"synchronous_node_count":1}',
        });
        answers.state = state;
        await member.readRecord();
        const { problems, ...rest } = await verbs.observe();
        return { ...rest, problems: problems!.map(({ what }) => what) };
    }

    test("of healthy members has no problem", async () => {
        const common = { counts: true, quorum: 2, version: "18.6", problems: [] };
        expect(await observed(A, {})).toEqual({ ...common, role: "primary", acceptsWrites: true });
        expect(await observed(B, {})).toEqual({
            ...common,
            role: "replica",
            acceptsWrites: false,
            lagSeconds: 0,
        });
    });

    test("of a replica counts no time without writes as lag", async () => {
        const { cluster, answers, verbs } = beside(B);
        const lagAfter = async (seconds: number, state: Partial<ServerState>) => {
            await cluster.pass(seconds);
            answers.state = state;
            return (await verbs.observe()).lagSeconds;
        };
        expect(await lagAfter(1, { lagBytes: 56, replayedSecondsAgo: null })).toBeUndefined();
        expect(await lagAfter(1, { lagBytes: 56 })).toBe(500);
        expect(await lagAfter(1, { lagBytes: 0 })).toBe(0);
        expect(await lagAfter(5, { lagBytes: 56 })).toBe(5);
        expect(await lagAfter(60, { lagBytes: 56 })).toBe(65);
        expect(await lagAfter(5, { lagBytes: 56, replayedSecondsAgo: 2 })).toBe(2);
    });

    test.each([
        ["", 0, true],
        ["*", 0, false],
        ["ANY 1 (*)", 0, false],
        ['ANY 2 ("b","c")', 1, false],
        ['"b"', 1, true],
    ])(
        "of a primary with the standbys %j, of which %i confirm, accepts writes: %s",
        async (standbyNames, confirming, acceptsWrites) => {
            expect(await observed(A, { standbyNames, confirming })).toMatchObject({
                acceptsWrites,
            });
        },
    );

    test("names a disk that fills up because WAL cannot be archived. A copy needs no person", async () => {
        expect(
            (await observed(A, { archive: { failedAt: "12:31:28", kept: "20 MB" } })).problems,
        ).toEqual([
            `archive_command fails on ${A}, the last time at 12:31:28 UTC. Its disk keeps 20 MB of WAL, and fills up until the command succeeds`,
        ]);
        expect(await observed(B, { lagBytes: null }, { copying: B })).toMatchObject({
            counts: false,
            problems: [],
        });
    });

    test("has Patroni's state if the server does not run, and is missing if Patroni is silent, too", async () => {
        const { cluster, verbs } = beside(B);
        cluster.sql = () => {
            throw new Error("no socket");
        };
        cluster.servers[B]!.says = { state: "start failed" };
        expect((await verbs.observe()).problems![0]!.remedy).toContain(
            `Its log says why: quorum logs ${B}`,
        );
        cluster.servers = {};
        await expect(verbs.observe()).rejects.toThrow("connection refused");
    });
});
