// The decisions and the output of the membership job, with the real procedure.
import { describe, expect, test } from "vitest";
import { membershipVerbs } from "../../../../components/engines/postgresql/pod/jobs/membership.js";
import type {
    MembershipPart,
    ServerSettings,
} from "../../../../components/engines/postgresql/pod/plans.js";
import { runMembership } from "../../../../components/pod/jobs/procedure.js";
import type { MembershipPlan } from "../../../../components/pod/plans.js";
import { CommandError } from "../../../../components/pod/runner.js";
import type { RecordValues } from "../../pod/api.js";
import { A, B, C, membershipPlan } from "../../pod/scene.js";
import { EPOCH } from "../../pod/stamps.js";
import {
    FORMED,
    IDENTITY,
    ImitatedCluster,
    passwordOf,
    type Server,
    type Statement,
    toolsThat,
} from "./imitation.js";

const DESCRIBED =
    "max_connections\tpostmaster\tConnections\tINTEGER\t100\nwork_mem\tuser\tMemory\tINTEGER\t4096\n";

class Cluster extends ImitatedCluster {
    public application = { hasUser: true, hasDatabase: true };
    /** The commands of the trial of settings, and the imitated programs' answer if it is not the usual one. */
    public readonly trial: { commands: string[]; answer: (line: string) => string | undefined };
    /** Answers before the usual answers. */
    public own: (statement: Statement) => object[] | undefined = () => undefined;

    public constructor(record: RecordValues = FORMED) {
        const trial: Cluster["trial"] = { commands: [], answer: () => undefined };
        const run = (command: readonly string[]) => {
            const line = command.join(" ");
            trial.commands.push(line);
            return trial.answer(line) ?? (line.includes("--describe-config") ? DESCRIBED : "150");
        };
        super({ plan: "new", ...record }, toolsThat(run));
        this.trial = trial;
        this.sql = (statement) =>
            this.own(statement) ?? (statement.text.includes("hasUser") ? [this.application] : []);
        // A member whose pod is deleted stays closed.
        this.scene.api.before = ({ method, kind, name }) => {
            if (method === "DELETE" && kind === "pods") this.servers[name.slice(0, -2)] = undefined;
            return undefined;
        };
    }

    public get record() {
        return this.scene.api.record;
    }

    public get settings() {
        return JSON.parse(this.notes("config")["config"]!) as {
            postgresql?: { parameters: object };
        };
    }

    public run(
        plan: Partial<MembershipPlan<MembershipPart>> = {},
        own: Partial<MembershipPart> = {},
    ) {
        this.scene.lines.length = 0;
        const whole = membershipPlan({ patroni: {}, hasOrigin: false, ...own }, plan);
        const job = this.scene.job(whole, { field: "plan", value: "new" });
        return this.scene.ending(runMembership(job, membershipVerbs(job, this.network())));
    }

    public tune(values: ServerSettings) {
        return this.run(
            {},
            { settings: { values, ofMembers: { shared_buffers: "256MB" }, memory: 1024 } },
        );
    }
}

const fails = (message: string): never => {
    throw new Error(message);
};
const fatal = (message: string): never => {
    throw new CommandError(
        "failed",
        1,
        "",
        `LOG:  starting\n2026-12-01 [7] FATAL:  ${message}\nLOG:  shut down\n`,
    );
};

test("a cluster that is as planned is not changed", async () => {
    const cluster = new Cluster();
    cluster.hasPooler = true;
    cluster.scene.api.setRecord({ format: "1", epoch: EPOCH });
    const before = cluster.record;
    expect((await cluster.run()).output).toContain(`done: the members are ${A} ${B} ${C}`);
    expect([cluster.record, cluster.events, cluster.sent(/CREATE/)]).toEqual([before, [], []]);
});

test("the job's lines are for people, because updates and rehearsals show them", async () => {
    const { output } = await new Cluster().run({}, { patroni: { synchronous_mode: "quorum" } });
    expect(output).toContain("Patroni has its settings");
    expect(output).not.toMatch(/[{}]/);
});

test("the progress of the copy to a member is reported", async () => {
    const cluster = new Cluster();
    cluster.servers[C] = undefined;
    cluster.own = ({ text }) => (text.includes("basebackup") ? [{ percent: 40 }] : undefined);
    expect((await cluster.run({ timeout: 25 })).output).toContain(
        `still waiting: ${C} does not take part, 40 % of the data is copied\n`,
    );
});

describe("the application's user and database", () => {
    test("are created only after an answer, with quoted names and without the password", async () => {
        const cluster = new Cluster();
        cluster.application = { hasUser: false, hasDatabase: false };
        let refusals = 2;
        cluster.own = () => (refusals-- > 0 ? fails("too many clients") : undefined);
        expect((await cluster.run()).hasSucceeded).toBe(true);
        expect(
            cluster.sent(/^CREATE|log_min_error/).map((text) => text.replace(/\$.*/, "")),
        ).toEqual([
            "SET log_min_error_statement = panic",
            `CREATE ROLE "app" LOGIN PASSWORD 'SCRAM-SHA-256`,
            'CREATE DATABASE "app" OWNER "app"',
        ]);
        expect(cluster.sent(new RegExp(passwordOf("app")))).toEqual([]);
    });

    test("are not created if the query is never answered", async () => {
        const cluster = new Cluster();
        cluster.own = () => fails("too many clients");
        expect((await cluster.run({ timeout: 8 })).output).toContain(
            "REFUSED: the primary answers no SQL; its connections may all be taken within 8 seconds",
        );
        expect(cluster.sent(/CREATE/)).toEqual([]);
    });
});

describe("leadership", () => {
    test.each([
        [
            "without a name if all members know the preferred one, because a name makes the others pause",
            {},
            "",
        ],
        ["by name otherwise", { tags: {} }, `,"candidate":"${B}-0"`],
    ])("moves %s", async (_, says, candidate) => {
        const cluster = new Cluster();
        cluster.servers[B]!.says = says;
        expect((await cluster.run({ primary: B })).hasSucceeded).toBe(true);
        expect(cluster.events).toEqual([`${A} /switchover {"leader":"${A}-0"${candidate}}`]);
    });

    test("moves only when the member is a voter, because another one would win before", async () => {
        const cluster = new Cluster();
        const vote = (sync_standby: string) =>
            cluster.note("sync", { leader: `${A}-0`, sync_standby });
        vote(`${C}-0`);
        cluster.scene.clock.after(20, () => {
            cluster.events.push("voter");
            vote(`${B}-0,${C}-0`);
        });
        expect((await cluster.run({ primary: B })).hasSucceeded).toBe(true);
        expect(cluster.events).toEqual(["voter", `${A} /switchover {"leader":"${A}-0"}`]);
    });

    test("moves by name after another member has won", async () => {
        const cluster = Object.assign(new Cluster(), { refusedSwitchovers: 1 });
        cluster.beforeRequest = () => {
            if (cluster.events.length !== 1) return;
            cluster.servers[A]!.is = "streaming";
            cluster.servers[C]!.is = "primary";
        };
        expect((await cluster.run({ primary: B })).hasSucceeded).toBe(true);
        expect(cluster.events).toEqual([
            `${A} /switchover {"leader":"${A}-0"}`,
            `${C} /switchover {"leader":"${C}-0","candidate":"${B}-0"}`,
        ]);
    });

    test.each([
        [1, 2, `${B} leads, and the others follow it`],
        [9, 3, `REFUSED: ${B} has lost the leadership 3 times`],
    ])(
        "is moved again if another member takes over before the job ends: %i times",
        async (losses, moves, said) => {
            const cluster = new Cluster();
            let requests = 0;
            cluster.beforeRequest = () => {
                if (cluster.servers[B]!.is !== "primary" || cluster.events.length > losses) return;
                // The job first asks each of the three members, and sees that the move has succeeded.
                if (++requests % 4 !== 0) return;
                cluster.servers[B]!.is = "streaming";
                cluster.servers[C]!.is = "primary";
                cluster.scene.api.setRecord({ address: `address-of-${C}` });
            };
            expect((await cluster.run({ primary: B })).output).toContain(said);
            expect(cluster.events).toHaveLength(moves);
        },
    );

    test("does not move to a member that has received everything, and whose replay is paused", async () => {
        const cluster = new Cluster();
        cluster.servers[B]!.says = { xlog: { received_location: 2 ** 40, replayed_location: 1 } };
        expect((await cluster.run({ primary: B, timeout: 60 })).output).toContain(
            "its replay of the WAL is paused or far behind",
        );
        expect(cluster.events).toEqual([]);
    });

    test("moves while the pooler is paused, which resumes if Patroni refuses", async () => {
        const cluster = Object.assign(new Cluster(), { hasPooler: true, refusedSwitchovers: 1 });
        await cluster.run({ primary: B });
        const both = (command: string) => [`6433 ${command} app`, `6432 ${command} app`];
        const attempt = [...both("PAUSE"), `${A} /switchover {"leader":"${A}-0"}`];
        // The new primary resumes the writes.
        expect(cluster.events).toEqual([
            ...attempt,
            ...both("RESUME"),
            ...attempt,
            "6433 RESUME app",
        ]);
    });

    test.each<[string, RecordValues, number, string]>([
        ["lags", {}, 1, `REFUSED: ${B} could not take over the leadership`],
        ["has a full disk", { full: [B] }, 0, `REFUSED: the disk of ${B} is full: it cannot lead.`],
    ])("does not move to a member that %s", async (_, record, lag, refusal) => {
        const cluster = new Cluster({ ...FORMED, ...record });
        cluster.servers[B]!.lag = lag;
        expect((await cluster.run({ primary: B, timeout: 60 })).output).toContain(refusal);
        expect(cluster.events).toEqual([]);
    });
});

describe("settings", () => {
    /** Followers need a second restart after the leader's if `takesFewer`. */
    function needRestarts(cluster: Cluster, takesFewer = false) {
        for (const server of Object.values(cluster.servers))
            server!.says = { pending_restart: true };
        cluster.beforeRequest = (member, { path }) => {
            if (path !== "/restart") return;
            cluster.servers[member]!.says = {};
            if (!takesFewer || member !== A) return;
            for (const each of [B, C]) cluster.servers[each]!.says = { pending_restart: true };
        };
        return () => cluster.events.map((event) => event.split(" ")[0]);
    }

    test("restart the servers that need it, the leader last, and go back to the defaults when they are removed", async () => {
        const cluster = new Cluster();
        const restarted = needRestarts(cluster);
        const values = { work_mem: "8MB", max_connections: "300" };
        expect((await cluster.tune(values)).hasSucceeded).toBe(true);
        expect(cluster.settings.postgresql!.parameters).toEqual(values);
        expect(restarted()).toEqual([B, C, A]);
        // As `sha256sum <<<JSON` of the previous release, so that an update does not try the same settings again.
        expect(cluster.record.settings).toBe("4bd31b1ca9784106,max_connections,work_mem");
        await cluster.run();
        expect([cluster.settings.postgresql!.parameters, cluster.record.settings]).toEqual([
            {},
            "",
        ]);
    });

    test("restart each server while the pooler holds back what that server would get", async () => {
        const cluster = Object.assign(new Cluster(), { hasPooler: true });
        const events = needRestarts(cluster);
        await cluster.tune({ max_connections: "300" });
        const [reads, both] = [["6433"], ["6433", "6432"]];
        const around = (ports: string[], member: string) => [...ports, member, ...ports];
        expect(events()).toEqual([...around(reads, B), ...around(reads, C), ...around(both, A)]);
    });

    test("restart the followers a second time for fewer connections", async () => {
        const cluster = new Cluster({ ...FORMED, settings: "0123,max_connections" });
        const restarted = needRestarts(cluster, true);
        expect((await cluster.run()).hasSucceeded).toBe(true);
        expect(restarted()).toEqual([B, C, A, B, C]);
    });

    test("that only a replica does not take are refused, and are taken back by a job without them", async () => {
        const cluster = new Cluster();
        cluster.own = ({ to, text }) =>
            to === C && text.includes("given.name") ? [{ name: "work_mem" }] : undefined;
        expect((await cluster.tune({ work_mem: "8MB" })).output).toContain(
            `REFUSED: PostgreSQL does not take these settings: work_mem. The log of ${C}`,
        );
        expect(cluster.record.settings).toBe("-,work_mem");
        await cluster.run();
        expect([cluster.settings.postgresql!.parameters, cluster.record.settings]).toEqual([
            {},
            "",
        ]);
    });

    test.each<[string, (line: string) => string | undefined]>([
        [
            "bad work_mem; bad work_men",
            (line) => (line.includes("-C work") ? fatal(`bad ${line.split(" ")[4]!}`) : undefined),
        ],
        [
            'could not access file "x"',
            (line) =>
                line.includes("pg_ctl start") ? fatal('could not access file "x"') : undefined,
        ],
        [
            "they take 5053 MB of shared memory, and a member has only 1024 MB of memory",
            (line) =>
                /--shared_buffers=256MB .*-C shared_memory_size/.test(line) ? "5053\n" : undefined,
        ],
    ])("are refused before anything is changed: %s", async (words, answer) => {
        const cluster = new Cluster();
        const before = cluster.record;
        cluster.trial.answer = answer;
        const { output } = await cluster.tune({
            work_mem: "lots",
            random_page_cost: "1.5",
            work_men: "8MB",
        });
        expect(output).toContain(`REFUSED: PostgreSQL does not take these settings: ${words}`);
        expect([cluster.record, cluster.settings]).toEqual([before, {}]);
    });

    test("are tried without those that are merely large, and nothing of the trial is archived", async () => {
        const cluster = new Cluster();
        await cluster.tune({
            archive_mode: "on",
            max_connections: "5000",
            work_mem: "8MB",
            application_name: "it's",
        });
        expect(cluster.trial.commands.find((line) => line.includes("pg_ctl start"))).toContain(
            `--options=--archive_mode=off --work_mem=8MB "--application_name=it's" --ssl=off`,
        );
    });

    test("are given before the job waits for a server that does not start with the wrong ones", async () => {
        const cluster = new Cluster({ ...FORMED, settings: "-,shared_preload_libraries,work_men" });
        const wrong = { shared_preload_libraries: "pg_stat_statemens", work_men: "8MB" };
        cluster.note("config", { config: JSON.stringify({ postgresql: { parameters: wrong } }) });
        cluster.beforeRequest = (member) => {
            if (member === C && JSON.stringify(cluster.settings).includes("statemens"))
                fails("start failed");
        };
        const right = { shared_preload_libraries: "pg_stat_statements" };
        expect((await cluster.tune(right)).hasSucceeded).toBe(true);
        expect(cluster.settings.postgresql!.parameters).toEqual(right);
    });

    test("may not allow fewer prepared transactions than exist, because no server would start with them", async () => {
        const cluster = new Cluster({ ...FORMED, settings: "0123,max_prepared_transactions" });
        cluster.own = ({ text }) => (text.includes("pg_prepared_xacts") ? [{}, {}] : undefined);
        expect((await cluster.run()).output).toContain(
            "REFUSED: 2 transactions are prepared, and with max_prepared_transactions 0 no server",
        );
        expect(cluster.settings).toEqual({});
        expect((await cluster.tune({ max_prepared_transactions: "2" })).hasSucceeded).toBe(true);
    });

    test("do not take a primary without an answer for one without prepared transactions", async () => {
        const cluster = new Cluster();
        cluster.own = ({ text }) =>
            text.includes("pg_prepared_xacts") ? fails("no answer") : undefined;
        expect((await cluster.tune({ max_prepared_transactions: "0" })).output).toContain(
            `REFUSED: ${A} does not say how many transactions are prepared`,
        );
        expect(cluster.settings).toEqual({});
    });

    test("of Patroni are not given if a newer update began while the job waited", async () => {
        const cluster = new Cluster();
        cluster.scene.api.before = ({ method, name }) => {
            if (method !== "PATCH" || name !== "orders-config" || cluster.record.plan === "newer")
                return undefined;
            cluster.scene.api.setRecord({ plan: "newer" });
            return fails("no answer");
        };
        const { output } = await cluster.run({}, { patroni: { synchronous_node_count: 2 } });
        expect(output).toContain("REFUSED: a newer update has made another plan");
        expect(cluster.settings).toEqual({});
    });
});

test.each([
    ["one replica lags", [B], true],
    ["both replicas lag", [B, C], false],
])("quorum commit begins only if a majority has caught up: %s", async (_, lagging, begins) => {
    const cluster = new Cluster();
    for (const member of lagging) cluster.servers[member]!.lag = 1e8;
    const patroni = { synchronous_mode: "quorum" };
    const { output } = await cluster.run({ timeout: 20 }, { patroni });
    expect(output.includes("REFUSED: durability stays async")).toBe(!begins);
    expect(cluster.settings).toEqual(begins ? patroni : {});
});

describe("a member that leaves", () => {
    const WITHOUT_C = { members: [A, B], timeout: 20 };
    const LACKS_WRITES = "REFUSED: a majority of the members that stay lacks writes";

    test("is drained, stopped and retired", async () => {
        const cluster = new Cluster();
        expect((await cluster.run(WITHOUT_C)).hasSucceeded).toBe(true);
        expect(cluster.record).toMatchObject({ members: [A, B], retired: [C], draining: [] });
    });

    test.each<[string, string, Partial<Server>, string, string[]]>([
        [
            "only it has caught up",
            B,
            { lag: 1e8 },
            "REFUSED: a majority of orders-a-0, orders-b-0 has not caught up",
            [],
        ],
        ["a member that stays lacks a few bytes", B, { lag: 100 }, LACKS_WRITES, [C]],
        ["it still confirms writes", C, { ignoresTags: true }, LACKS_WRITES, [C]],
    ])("is not stopped while %s", async (_, member, change, refusal, draining) => {
        const cluster = new Cluster();
        Object.assign(cluster.servers[member]!, change);
        expect((await cluster.run(WITHOUT_C)).output).toContain(refusal);
        expect(cluster.record).toMatchObject({ members: [A, B, C], draining });
    });

    test("is not retired if it has confirmed writes while it stopped", async () => {
        const cluster = new Cluster();
        cluster.beforeRequest = () => (cluster.servers[B]!.lag = cluster.servers[C] ? 0 : 100);
        expect((await cluster.run(WITHOUT_C)).output).toContain(LACKS_WRITES);
        expect(cluster.record).toMatchObject({ leaving: [C], retired: [] });
    });

    test.each([
        ["still sends it WAL", () => [{ pid: 7 }]],
        ["does not say whether it does", () => fails("no answer")],
    ])("is not retired while the primary %s", async (_, answer) => {
        const cluster = new Cluster();
        cluster.own = ({ text }) => (text.includes("pg_stat_replication") ? answer() : undefined);
        expect((await cluster.run(WITHOUT_C)).output).toContain(`REFUSED: ${C} still takes part`);
    });

    test("is not stopped if it was elected while it was drained", async () => {
        const cluster = new Cluster();
        cluster.beforeRequest = () => {
            if (cluster.record.draining.length === 0) return;
            cluster.servers = {
                [A]: { is: "streaming" },
                [B]: { is: "streaming" },
                [C]: { is: "primary" },
            };
        };
        expect((await cluster.run(WITHOUT_C)).output).toContain(
            `REFUSED: ${C} leads: it cannot leave.`,
        );
    });

    test("confirms writes again when it is planned again", async () => {
        const cluster = new Cluster({ ...FORMED, draining: [C] });
        await cluster.run();
        expect(cluster.record.draining).toEqual([]);
    });
});

describe("a leader that is lost for good", () => {
    function lost(servers: Cluster["servers"]) {
        const cluster = Object.assign(new Cluster(), { servers });
        cluster.note("sync", { leader: `${B}-0` });
        return cluster;
    }

    test.each<[string, Cluster["servers"]]>([
        ["another member is away, too", { [A]: { is: "waiting" } }],
        [
            "the others have not voted for one of them",
            { [A]: { is: "waiting" }, [C]: { is: "waiting" } },
        ],
    ])("is waited for if %s, until its writes are given up", async (_, servers) => {
        const cluster = lost(servers);
        for (const givenUp of [[], [C]]) {
            expect((await cluster.run({ timeout: 60, givenUp })).output).toContain(
                `quorum:allowChanges ["failover:${B}"]`,
            );
            expect(cluster.notes("sync")).toEqual({ leader: `${B}-0` });
        }
        expect((await cluster.run({ timeout: 60, givenUp: [B] })).output).toContain(
            `give up writes that only ${B} may have`,
        );
        expect(cluster.notes("sync")).toEqual({});
        expect(cluster.record.epoch?.members[B]).toBeGreaterThan(0);
    });

    test.each([
        ["the note of quorum commit", { leader: `${B}-0` }, {}],
        ["the lock", {}, { leader: `${B}-0` }],
        ["the failsafe list", {}, {}],
    ])("is found in %s, and its position and list go with its writes", async (_, sync, lock) => {
        const cluster = Object.assign(new Cluster(), { servers: { [A]: { is: "waiting" } } });
        const notes = { ...lock, optime: "9", failsafe: `{"${A}-0":"","${B}-0":""}` };
        cluster.note("sync", sync);
        cluster.note("leader", notes);
        expect((await cluster.run({ timeout: 60 })).output).toContain(`["failover:${B}"]`);
        expect(cluster.notes("leader")).toEqual(notes);
        await cluster.run({ timeout: 60, givenUp: [B] });
        expect([cluster.notes("leader"), cluster.notes("sync")]).toEqual([
            { ...lock, optime: "0" },
            {},
        ]);
    });

    test("is the elected member after an election, although a replica holds the lock", async () => {
        const cluster = Object.assign(new Cluster(), { servers: { [A]: { is: "waiting" } } });
        cluster.note("sync", { sync_standby: `${B}-0`, quorum: "0" });
        cluster.note("leader", { leader: `${A}-0` });
        expect((await cluster.run({ timeout: 60 })).output).toContain(`["failover:${B}"]`);
        await cluster.run({ timeout: 60, givenUp: [B] });
        expect(cluster.notes("sync")).toEqual({});
    });

    const UNLOCKED = { is: "waiting", says: { role: "primary" } } as const;
    const CALLED = { is: "waiting", says: { failsafe_mode_is_active: true } } as const;
    test.each<[string, Cluster["servers"], string]>([
        ["it still runs", { [A]: { is: "waiting" }, [B]: UNLOCKED }, "a primary still runs"],
        ["it still calls a replica", { [A]: CALLED }, "a primary still runs"],
        [
            "another member starts",
            { [A]: { is: "waiting" }, [C]: { is: "waiting", says: { state: "starting" } } },
            `${C} may have the newest data`,
        ],
        [
            "a member with an older timeline is further in its WAL",
            {
                [A]: { is: "waiting", lag: 100, says: { timeline: 2 } },
                [C]: { is: "waiting", says: { timeline: 1 } },
            },
            `${C} could be promoted`,
        ],
        ["a replica still streams", { [A]: { is: "streaming" } }, "a primary still runs"],
        ["no other member runs", {}, "no member with data runs"],
    ])("is not given up while %s", async (_, servers, said) => {
        const cluster = lost(servers);
        expect((await cluster.run({ timeout: 60, givenUp: [B] })).output).toContain(said);
        expect(cluster.notes("sync")).toEqual({ leader: `${B}-0` });
    });

    test("keeps its notes if it leads again while the job waits", async () => {
        const cluster = lost({ [A]: { is: "waiting" }, [B]: UNLOCKED });
        cluster.scene.clock.after(45, () => (cluster.servers[B] = { is: "primary" }));
        const { output } = await cluster.run({ timeout: 60, givenUp: [B] });
        expect(output).toContain(`give up writes that only ${B} may have`);
        expect(cluster.notes("sync")).toEqual({ leader: `${B}-0` });
    });

    test("is given up while its Patroni answers and its server does not start", async () => {
        const cluster = lost({
            [A]: { is: "waiting" },
            [B]: { is: "waiting", says: { state: "start failed" } },
        });
        cluster.note("sync", {});
        cluster.note("leader", { failsafe: `{"${B}-0":""}` });
        await cluster.run({ timeout: 60, givenUp: [B] });
        expect(cluster.notes("leader")).toEqual({ optime: "0" });
        // It can still win, so its disk counts.
        expect(cluster.record.epoch?.members[B]).toBe(0);
    });

    test("is given up although it has left a member with an unfinished copy", async () => {
        const copying = {
            is: "waiting",
            says: { role: "uninitialized", state: "stopped" },
        } as const;
        const cluster = lost({ [A]: { is: "waiting" }, [C]: copying });
        await cluster.run({ timeout: 60, givenUp: [B] });
        expect(cluster.notes("sync")).toEqual({});
    });

    test("is given up although a member that lags has an older timeline", async () => {
        const cluster = lost({
            [A]: { is: "waiting", says: { timeline: 2 } },
            [C]: { is: "waiting", lag: 100, says: { timeline: 1 } },
        });
        await cluster.run({ timeout: 60, givenUp: [B] });
        expect(cluster.notes("sync")).toEqual({});
    });

    test("is given up for a majority that waits for an election", async () => {
        const cluster = lost({});
        cluster.scene.api.setRecord({ positions: { [A]: "00000001.0.1", [C]: "00000001.0.1" } });
        await cluster.run({ timeout: 60, givenUp: [B] });
        expect(cluster.notes("sync")).toEqual({});
    });

    test("is not given up by the entry of a completed update", async () => {
        const cluster = lost({ [A]: { is: "waiting" } });
        cluster.scene.api.setRecord({ usedUp: [B] });
        expect((await cluster.run({ timeout: 60, givenUp: [B] })).hasSucceeded).toBe(false);
        expect(cluster.notes("sync")).toEqual({ leader: `${B}-0` });
    });

    test("is still asked for if the API server does not name it at once", async () => {
        const cluster = lost({ [A]: { is: "waiting" } });
        let silent = 1;
        cluster.scene.api.before = ({ name }) =>
            name === "orders-sync" && silent-- > 0 ? fails("no answer") : undefined;
        await cluster.run({ timeout: 60, givenUp: [B] });
        expect(cluster.notes("sync")).toEqual({});
    });
});

test("Patroni resumes after the removal of the database has paused it, even if its ConfigMap appears late", async () => {
    const cluster = new Cluster();
    cluster.scene.api.remove("configmaps", "orders-config");
    cluster.scene.clock.after(45, () =>
        cluster.note("config", { config: '{"ttl":20,"pause":true}' }),
    );
    cluster.beforeRequest = () =>
        cluster.notes("config")["config"] === '{"ttl":20}' || fails("stopped");
    expect((await cluster.run()).hasSucceeded).toBe(true);
});

describe("a record without a cluster", () => {
    const EMPTY = { address: FORMED.address };

    test("is filled again from a healthy cluster, without adopt", async () => {
        const cluster = new Cluster(EMPTY);
        expect((await cluster.run()).output).toContain("exists already, but its record is empty");
        expect(cluster.record).toMatchObject(FORMED);
    });

    test("is filled again while one member is away and waits with its data", async () => {
        const cluster = new Cluster({ ...EMPTY, found: { [C]: IDENTITY } });
        cluster.servers[C] = undefined;
        await cluster.run({ timeout: 6 });
        expect(cluster.record).toMatchObject({ clusterId: IDENTITY, members: [A, B] });
        expect(cluster.record.found).toEqual({});
    });

    test("does not let half of the cluster leave", async () => {
        const { output } = await new Cluster(EMPTY).run({ members: [A] });
        expect(output).toContain("REFUSED: 2 of the cluster's 3 members are not in the plan");
    });

    test("is not filled from one member of three", async () => {
        const cluster = new Cluster(EMPTY);
        cluster.servers = {
            [A]: { is: "primary" },
            [B]: { is: "streaming", says: { database_system_identifier: "9" } },
        };
        expect((await cluster.run({ timeout: 50, forms: B })).output).toContain(
            `REFUSED: ${B} has not formed the cluster`,
        );
        expect(cluster.record.clusterId).toBe("");
    });

    test.each([
        [true, IDENTITY],
        [false, ""],
    ])(
        "takes the data on the first disk without adopt only if it is that of quorum:origin: %s",
        async (hasOrigin, clusterId) => {
            const cluster = Object.assign(new Cluster({ found: { [A]: IDENTITY } }), {
                servers: {},
            });
            await cluster.run({ timeout: 5 }, { hasOrigin });
            expect(cluster.record.clusterId).toBe(clusterId);
        },
    );
});
