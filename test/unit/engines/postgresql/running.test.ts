// What the agent does beside its rounds. test/simulation/postgresql and test/servers/postgresql/leadership.test.ts have the rounds.
import { existsSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { Handover } from "../../../../components/engines/postgresql/pod/agent/handover.js";
import type { Seen } from "../../../../components/engines/postgresql/pod/agent/decide/seen.js";
import { Passwords } from "../../../../components/engines/postgresql/pod/agent/passwords.js";
import { Leader } from "../../../../components/engines/postgresql/pod/agent/leader.js";
import type { ServerState } from "../../../../components/engines/postgresql/pod/agent/observe.js";
import { copyRequestIn } from "../../../../components/engines/postgresql/pod/agent/server/local.js";
import {
    LOOK_SECONDS,
    StuckWatch,
} from "../../../../components/engines/postgresql/pod/agent/stuck.js";
import { Upgrades } from "../../../../components/engines/postgresql/pod/agent/upgrade/index.js";
import { every } from "../../../../components/pod/agent/loops.js";
import type { RecordValues } from "../../pod/api.js";
import { A, B, C } from "../../pod/scene.js";
import { Agents } from "./agents.js";
import { FORMED, ledBy, passwordOf, type Server } from "./imitation.js";

/** The agent of one member, beside a server that runs already. */
function beside(name: string, record: RecordValues = {}) {
    const cluster = new Agents({ ...FORMED, ...record });
    const answers = {
        position: null as string | null,
        isOpen: true,
        takesReplicas: true,
        state: {} as Partial<ServerState>,
    };
    cluster.sql = ({ to, text, values }) => {
        const { is } = cluster.servers[name]!;
        if (to === "socket" && !answers.isOpen)
            throw new Error("the database system is starting up");
        if (text.includes("AS recovers")) return [{ recovers: is !== "primary" }];
        if (text.includes("AS position")) return [answers];
        if (text.includes("FROM pg_roles WHERE rolname = ANY"))
            return (values[0] as string[]).map((name) => ({ name }));
        if (text.includes("AS archive"))
            return [{ ...HEALTHY, isReplica: is !== "primary", ...answers.state }];
        return text === "IDENTIFY_SYSTEM" && answers.takesReplicas ? [{}] : [];
    };
    const agent = cluster.agent(name, {});
    const repeat = (seconds: number, round: Parameters<typeof every>[2]) =>
        every(cluster.scene.pod, seconds, (say) =>
            agent.member.readRecord().then(() => round(say)),
        );
    const handover = new Handover(agent.context);
    const lead = (seconds: number) => {
        const leader = new Leader(agent.context, handover);
        repeat(0.25, (say) => leader.round(say));
        return cluster.pass(seconds);
    };
    return { ...agent, cluster, api: cluster.scene.api, answers, repeat, handover, lead };
}

const HEALTHY: ServerState = {
    ...{ isReplica: false, version: "18.6", standbyNames: 'ANY 1 ("b","c")', confirming: 2 },
    ...{ lagBytes: 0, replayedSecondsAgo: 500, pending: null, archive: null },
};

describe("new passwords", () => {
    async function given(rotated: string) {
        const { cluster, context, repeat } = beside(A, { rotate: "2" });
        cluster.scene.mount("credentials", { rotated });
        context.rounds.seen = {
            server: { is: "primary", term: 2, followers: [] },
        } as unknown as Seen;
        const passwords = new Passwords(context);
        repeat(1, () => passwords.round());
        await cluster.pass(40);
        return cluster.sent(/ALTER ROLE/);
    }

    test("are given to the accounts once, as verifiers, also by a primary that no replica follows yet", async () => {
        const statements = await given("2");
        const roles = statements.map((text) => /"(\w+)" PASSWORD 'SCRAM-SHA-256\$/.exec(text)![1]);
        expect(roles).toEqual(["postgres", "replication", "rewind", "quorum", "app"]);
        expect(statements.join()).not.toContain(passwordOf(""));
    });

    test("are not given while the leader's pod has older ones", async () => {
        expect(await given("1")).toEqual([]);
    });
});

test.each<[string, RecordValues, Partial<Server>, string]>([
    ["the preferred member", { preferred: C }, {}, C],
    ["a member with room", { preferred: C, full: [A, C] }, {}, B],
    ["a member that stays", { preferred: C, draining: [C] }, {}, B],
    ["a member that has replayed its WAL", { preferred: C }, { says: { replayed: 0 } }, B],
    ["a member that follows closely", { preferred: C }, { lag: 1e8 }, B],
    [
        "a member with the logical slots",
        { preferred: C, slots: ["changes"] },
        { says: { slots: [] } },
        B,
    ],
    ["nobody if no disk has room", { full: [A, B, C] }, {}, ""],
])("a leader with a full disk hands over to %s", async (_, record, third, successor) => {
    const { cluster, api, lead } = beside(A, { full: [A], ...record });
    for (const server of Object.values(cluster.servers)) server!.says = { slots: ["changes"] };
    Object.assign(cluster.servers[C]!, third);
    await lead(1);
    expect(api.record.successor).toBe(successor);
});

describe("a handover", () => {
    async function asked() {
        const agent = beside(A, { successor: B });
        agent.cluster.hasPooler = true;
        agent.repeat(0.25, () => agent.handover.round());
        agent.repeat(0.05, () => Promise.resolve());
        await agent.cluster.pass(0.5);
        expect([agent.handover.isPrepared(agent.api.record), agent.cluster.events]).toEqual([
            false,
            [],
        ]);
        await agent.cluster.pass(1);
        expect(agent.handover.isPrepared(agent.api.record)).toBe(true);
        expect(agent.cluster.events.splice(0)).toEqual(["6432 PAUSE app", "6433 PAUSE app"]);
        return agent;
    }

    test("begins after a checkpoint with a paused pooler, whose writes the next primary resumes", async () => {
        const { cluster, api } = await asked();
        api.setRecord({ ...ledBy(B, [A, B, C], 3), successor: "" });
        await cluster.pass(1);
        expect([cluster.sent(/CHECKPOINT/), cluster.events]).toEqual([
            ["CHECKPOINT"],
            ["6433 RESUME app"],
        ]);
    });

    test("is taken back if the rounds do not begin it", async () => {
        const { cluster, api } = await asked();
        await cluster.pass(6);
        expect([api.record.successor, cluster.events]).toEqual([
            "",
            ["6432 RESUME app", "6433 RESUME app"],
        ]);
    });
});

test("the leader resumes a pooler that was left paused, but not during a handover", async () => {
    const { cluster, context, lead } = beside(A);
    cluster.hasPooler = true;
    await lead(5);
    await context.pooler.pause("reads");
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
    const { member, context, api } = beside(A, { upgrade });
    await member.readRecord();
    await new Upgrades(context).round({});
    expect(api.record.upgrade).toMatchObject({
        step: "done",
        notes: ["REINDEX has failed", expect.stringContaining("CREATE SCHEMA")],
    });
});

describe("a replica asks for a new copy", () => {
    type Agent = ReturnType<typeof beside>;
    const WAITS = "S postgres: orders: startup waiting for 000000010000000000000007";

    /** Resolves to the second in which it asks; `undefined` if it does not within ten minutes. */
    async function asksAt(prepare: (agent: Agent) => unknown, { record = {}, fails = false } = {}) {
        const agent = beside(B, record);
        const { context, cluster, home, repeat } = agent;
        context.rounds.seen = { marker: { history: [], isPrimary: false } } as never;
        const watch = new StuckWatch(context, () => fails);
        repeat(LOOK_SECONDS, () => (prepare(agent), watch.round()));
        for (let second = 0; second < 600; second += LOOK_SECONDS) {
            await cluster.pass(second === 0 ? 1 : LOOK_SECONDS);
            if (existsSync(copyRequestIn(home))) return second;
        }
        return undefined;
    }
    const waits = ({ answers }: Agent) => (answers.position = "0/10");
    const isClosed =
        (titles: (now: number) => string) =>
        ({ answers, cluster }: Agent) => {
            answers.isOpen = false;
            cluster.processes = titles(cluster.scene.clock.now());
        };

    test("when it has waited for WAL for a minute, also before it opens", async () => {
        expect([await asksAt(waits), await asksAt(isClosed(() => WAITS))]).toEqual([60, 60]);
    });

    test("when it has failed to start for five minutes", async () => {
        expect(await asksAt(() => undefined, { fails: true })).toBe(300);
    });

    test.each<[string, Parameters<typeof asksAt>]>([
        ["it streams", [() => undefined]],
        ["its recovery moves on", [isClosed((now) => `${WAITS}${now}`)]],
        ["its recovery works", [isClosed(() => WAITS.replace("S ", "R "))]],
        [
            "the primary takes no replicas",
            [(agent) => [waits(agent), (agent.answers.takesReplicas = false)]],
        ],
        ["its disk is full", [waits, { record: { full: [B] } }]],
    ])("not while %s", async (_, args) => {
        expect(await asksAt(...args)).toBeUndefined();
    });
});

describe("the report", () => {
    async function observed(name: string, state: Partial<ServerState>, record: RecordValues = {}) {
        const { answers, member, verbs } = beside(name, record);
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
        ["ANY 1 (nobody)", 0, false],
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

    test("names a disk that fills up because WAL cannot be archived. A replica without a stream needs no person", async () => {
        expect(
            (await observed(A, { archive: { failedAt: "12:31:28", kept: "20 MB" } })).problems,
        ).toEqual([
            `archive_command fails on ${A}, the last time at 12:31:28 UTC. Its disk keeps 20 MB of WAL, and fills up until the command succeeds`,
        ]);
        expect(await observed(B, { lagBytes: null })).toMatchObject({
            counts: false,
            problems: [],
        });
    });

    test("of a primary that the record has replaced does not count", async () => {
        expect(await observed(A, {}, ledBy(B, [A, B, C], 3))).toMatchObject({
            acceptsWrites: false,
            counts: false,
        });
    });
});
