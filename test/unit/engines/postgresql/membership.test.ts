// The decisions and the output of the membership job, with the real procedure.
import { describe, expect, test } from "vitest";
import { membershipVerbs } from "../../../../components/engines/postgresql/pod/jobs/membership.js";
import type {
    MembershipPart,
    ServerSettings,
} from "../../../../components/engines/postgresql/pod/plans.js";
import { nameIn } from "../../../../components/engines/postgresql/pod/leadership/names.js";
import {
    leadershipOf,
    parametersHash,
} from "../../../../components/engines/postgresql/pod/leadership/record.js";
import { podOf } from "../../../../components/plan/names.js";
import { without } from "../../../../components/pod/record.js";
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
    ledBy,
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

    /** What the agents and Kubernetes have done for the job. */
    public readonly done: string[] = [];
    /** The member that leads after a handover, if that is not the successor. */
    public winner: string | undefined;
    public drains = true;
    public afterRestart: (member: string) => unknown = () => undefined;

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
        this.scene.api.before = ({ method, kind, name }) => {
            if (method === "GET") this.actAsAgents();
            if (method !== "DELETE" || kind !== "pods") return undefined;
            // A member whose pod is deleted stays closed.
            this.servers[name.slice(0, -2)] = undefined;
            this.done.push(`deletion of ${name.slice(0, -2)}`);
            return undefined;
        };
    }

    /** An imitation: the agents do at once what the record asks for. */
    private actAsAgents(): void {
        const { successor, restart, draining, members, primary } = this.record;
        const { term, rules } = leadershipOf(this.record);
        const staying = without(members, ...draining);
        if (successor) {
            const next = this.winner ?? successor;
            this.done.push(`handover to ${next}`);
            this.servers[primary]!.is = "streaming";
            this.servers[next]!.is = "primary";
            this.scene.api.setRecord({ ...ledBy(next, staying, term + 1), successor: "" });
        } else if (restart) {
            this.done.push(`restart of ${restart}`);
            this.servers[restart]!.says = {};
            this.afterRestart(restart);
            this.scene.api.setRecord({ restart: "" });
        } else if (this.drains && rules[0]?.confirmers.some((each) => draining.includes(each))) {
            this.done.push(`rule without ${draining.join()}`);
            this.scene.api.setRecord(ledBy(primary, staying, term));
        }
    }

    public get record() {
        return this.scene.api.record;
    }

    public run(
        plan: Partial<MembershipPlan<MembershipPart>> = {},
        own: Partial<MembershipPart> = {},
    ) {
        this.scene.lines.length = 0;
        const usual = {
            durability: "quorum",
            parameters: {},
            isArchived: false,
            hasOrigin: false,
        } as const;
        const whole = membershipPlan({ ...usual, ...own }, plan);
        const job = this.scene.job(whole, { field: "plan", value: "new" });
        return this.scene.ending(runMembership(job, membershipVerbs(job, this.network())));
    }

    public tune(values: ServerSettings) {
        return this.run(
            {},
            {
                parameters: values,
                settings: { values, ofMembers: { shared_buffers: "256MB" }, memory: 1024 },
            },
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
    cluster.scene.api.setRecord({
        format: "1",
        epoch: EPOCH,
        settings: parametersHash(cluster.record),
    });
    const before = cluster.record;
    expect((await cluster.run()).output).toContain(`done: the members are ${A} ${B} ${C}`);
    expect([cluster.record, cluster.events, cluster.sent(/CREATE/)]).toEqual([before, [], []]);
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
    test("moves by one request, and the job ends when the write Service has followed", async () => {
        const cluster = new Cluster();
        expect((await cluster.run({ primary: B })).output).toContain(
            `${B} leads, and the others follow it`,
        );
        expect([cluster.done, cluster.record.address]).toEqual([
            [`handover to ${B}`],
            `address-of-${B}`,
        ]);
    });

    test.each<[Partial<Server>, string]>([
        [{ lag: 1e8 }, ""],
        [
            { says: { replayed: 0, slots: ["changes"] } },
            "its replay of the WAL is paused or far behind",
        ],
        [
            { says: { slots: [] } },
            "it gets the logical slot changes only when its reader has caught up",
        ],
    ])("does not move to a member with %j", async (server, cause) => {
        const cluster = new Cluster({ ...FORMED, slots: ["changes"] });
        cluster.servers[A]!.says = { slots: ["changes"] };
        Object.assign(cluster.servers[B]!, server);
        const { output } = await cluster.run({ primary: B, timeout: 20 });
        expect(output).toContain(`REFUSED: ${B} could not take over the leadership`);
        expect([output.includes(cause), cluster.done]).toEqual([true, []]);
    });

    test("is moved three times at most", async () => {
        const cluster = new Cluster();
        cluster.winner = C;
        expect((await cluster.run({ primary: B })).output).toContain(
            `REFUSED: ${B} has lost the leadership 3 times`,
        );
        expect(cluster.done).toHaveLength(3);
    });
});

describe("settings", () => {
    const needRestarts = (cluster: Cluster, members = [A, B, C]) => {
        for (const member of members) cluster.servers[member]!.says = { needsRestart: true };
    };

    test("restart the servers that need it, the leader last, and go back to the defaults when they are removed", async () => {
        const cluster = new Cluster();
        needRestarts(cluster);
        const values = { work_mem: "8MB", max_connections: "300" };
        expect((await cluster.tune(values)).hasSucceeded).toBe(true);
        expect([cluster.record.parameters, cluster.done]).toEqual([
            values,
            [B, C, A].map((each) => `restart of ${each}`),
        ]);
        await cluster.run();
        expect(cluster.record.parameters).toEqual({});
    });

    test("restart the replicas a second time for fewer connections", async () => {
        const cluster = new Cluster();
        needRestarts(cluster);
        cluster.afterRestart = (member) => member === A && needRestarts(cluster, [B, C]);
        await cluster.tune({ max_connections: "50" });
        expect(cluster.done).toEqual([B, C, A, B, C].map((each) => `restart of ${each}`));
    });

    test("never lower wal_level", async () => {
        const cluster = new Cluster({
            ...FORMED,
            parameters: { wal_level: "logical", work_mem: "8MB" },
        });
        await cluster.run();
        expect(cluster.record.parameters).toEqual({ wal_level: "logical" });
    });

    test("that only a replica does not take are refused, and a job with the previous ones puts those in force", async () => {
        const cluster = new Cluster();
        await cluster.run();
        cluster.own = ({ to, text }) =>
            to === C && text.includes("given.name") ? [{ name: "work_mem" }] : undefined;
        expect((await cluster.tune({ work_mem: "8MB" })).output).toContain(
            `REFUSED: PostgreSQL does not take these settings: work_mem. The log of ${C}`,
        );
        needRestarts(cluster, [B]);
        await cluster.run();
        expect([cluster.record.parameters, cluster.done]).toEqual([{}, [`restart of ${B}`]]);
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
        expect(cluster.record).toEqual(before);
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
        const cluster = new Cluster({
            ...FORMED,
            parameters: { shared_preload_libraries: "pg_stat_statemens" },
        });
        cluster.servers = {};
        const right = { shared_preload_libraries: "pg_stat_statements" };
        expect((await cluster.tune(right)).output).toContain("REFUSED: the cluster has no leader");
        expect(cluster.record.parameters).toEqual(right);
    });

    test("may not allow fewer prepared transactions than exist, because no server would start with them", async () => {
        const parameters = { max_prepared_transactions: "5" };
        const cluster = new Cluster({ ...FORMED, parameters });
        cluster.own = ({ text }) => (text.includes("pg_prepared_xacts") ? [{}, {}] : undefined);
        expect((await cluster.run()).output).toContain(
            "REFUSED: 2 transactions are prepared, and with max_prepared_transactions 0 no server",
        );
        expect(cluster.record.parameters).toEqual(parameters);
        expect((await cluster.tune({ max_prepared_transactions: "2" })).hasSucceeded).toBe(true);
    });

    test("do not take a primary without an answer for one without prepared transactions", async () => {
        const cluster = new Cluster();
        cluster.own = ({ text }) =>
            text.includes("pg_prepared_xacts") ? fails("no answer") : undefined;
        expect((await cluster.tune({ max_prepared_transactions: "0" })).output).toContain(
            `REFUSED: ${A} does not say how many transactions are prepared`,
        );
        expect(cluster.record.parameters).toEqual({});
    });
});

test.each([
    ["quorum", "async", "async"],
    ["preferred", "quorum", "preferred"],
] as const)(
    "while a member is away, the durability %s and the plan %s give %s",
    async (durability, planned, result) => {
        const cluster = new Cluster({ ...FORMED, durability });
        cluster.servers[C] = undefined;
        await cluster.run({ timeout: 20 }, { durability: planned });
        expect(cluster.record.durability).toBe(result);
    },
);

describe("a member that leaves", () => {
    const STAYING = { members: [A, B], timeout: 20 };

    test("is drained, stopped and retired", async () => {
        const cluster = new Cluster();
        expect((await cluster.run(STAYING)).hasSucceeded).toBe(true);
        expect(cluster.done).toEqual([`rule without ${C}`, `deletion of ${C}`]);
        expect(cluster.record).toMatchObject({ members: [A, B], retired: [C], draining: [] });
    });

    test("is not stopped while an election may depend on it, and confirms again when it is planned again", async () => {
        const cluster = new Cluster();
        cluster.drains = false;
        expect((await cluster.run(STAYING)).output).toContain(
            `REFUSED: not all of ${A}, ${B} confirm the primary's writes`,
        );
        expect([cluster.done, cluster.record.members]).toEqual([[], [A, B, C]]);
        await cluster.run();
        expect(cluster.record.draining).toEqual([]);
    });

    test("is not stopped if it was elected just before it was marked", async () => {
        const cluster = new Cluster();
        const { api } = cluster.scene;
        const usual = api.before;
        api.before = (request) => {
            if (api.record.leaving.includes(C)) api.setRecord(ledBy(C, [A, B], 3));
            return usual(request);
        };
        cluster.servers[A]!.says = { stream: nameIn(3, A) };
        expect((await cluster.run(STAYING)).output).toContain(
            `REFUSED: ${C} leads: it cannot leave`,
        );
        expect(cluster.done).not.toContain(`deletion of ${C}`);
    });
});

describe("members that are lost for good", () => {
    async function run(givenUp: string[], servers: Cluster["servers"], record: RecordValues = {}) {
        const cluster = new Cluster({ ...FORMED, epoch: EPOCH, ...record });
        cluster.servers = servers;
        const { output } = await cluster.run({ timeout: 60, givenUp });
        const { votes, rules } = leadershipOf(cluster.record);
        return {
            output,
            voters: votes && rules.map(({ primary }) => primary),
            record: cluster.record,
        };
    }
    const LEFT = { [C]: { is: "waiting" } } as const;

    test.each([[[]], [[A]]])(
        "are all named, and the entries %j give nothing up",
        async (givenUp) => {
            const { output, voters } = await run(givenUp, LEFT);
            expect(output).toContain(
                `give these writes up with quorum:allowChanges ["failover:${A},${B}"]`,
            );
            expect(voters).toBeUndefined();
        },
    );

    test("lose their disks' right to count, and all others must vote", async () => {
        const { voters, record } = await run([A, B], LEFT);
        expect([voters, record.address]).toEqual([[C], ""]);
        expect(
            [A, B, C].map((each) => record.epoch!.members[each] === EPOCH.members[each]),
        ).toEqual([false, false, true]);
    });

    test("do not include a named member that answers, because it may have the newest data", async () => {
        expect((await run([A, B], { ...LEFT, [B]: { is: "waiting" } })).voters).toEqual([B, C]);
    });

    test.each<[string, Cluster["servers"], RecordValues]>([
        ["while the primary runs", { [A]: { is: "primary" } }, {}],
        ["if no member is left", {}, {}],
        ["by the entries of a completed update", LEFT, { usedUp: [A, B, C] }],
    ])("are not given up %s", async (_, servers, record) => {
        expect((await run([A, B, C], servers, record)).voters).toBeUndefined();
    });
});

describe("a cluster of Patroni's", () => {
    type State = "old" | "told to stop" | "new" | "without an agent";

    async function withPods(states: readonly State[], plan = {}, record: RecordValues = FORMED) {
        const cluster = new Cluster({
            ...record,
            durability: "",
            leadership: undefined,
            addresses: {},
        });
        const { api } = cluster.scene;
        for (const [at, member] of [A, B, C].entries()) {
            const state = states[at]!;
            const ports = ["old", "told to stop"].includes(state) ? [{ name: "patroni" }] : [];
            const metadata = state === "told to stop" ? { deletionTimestamp: "now" } : {};
            api.put("pods", podOf(member), {
                metadata,
                spec: { containers: [{ ports }] },
                status: { podIP: member },
            });
            // An address may also be left from an attempt that was taken back.
            if (state !== "without an agent")
                api.setRecord({ addresses: { ...api.record.addresses, [member]: member } });
        }
        const { output } = await cluster.run({ timeout: 20, ...plan });
        return {
            output,
            isClosed: api.record.closing !== "",
            isCommitted: api.record.durability !== "",
        };
    }

    test.each<[State[], boolean, boolean]>([
        [["old", "old", "old"], false, false],
        [["new", "told to stop", "old"], false, false],
        [["without an agent", "told to stop", "told to stop"], false, false],
        [["new", "told to stop", "told to stop"], true, false],
        [["new", "new", "without an agent"], true, false],
        [["new", "new", "new"], false, true],
    ])(
        "with the pods %j is closed: %s, and carried over: %s",
        async (states, isClosed, isCommitted) => {
            expect(await withPods(states)).toMatchObject({ isClosed, isCommitted });
        },
    );

    test("is not carried over while Patroni runs, whoever is given up, or if the record is lost", async () => {
        const old: State[] = ["old", "old", "old"];
        const [forced, lost] = [
            await withPods(old, { givenUp: [A, B, C] }),
            await withPods(old, { wasFormed: true }, {}),
        ];
        expect([forced.isCommitted, lost.isCommitted]).toEqual([false, false]);
        expect(forced.output).toContain("the update has not replaced the pods of");
        expect(lost.output).toContain("REFUSED: the cluster record is lost");
    });

    test("is not carried over while a member is to leave", async () => {
        expect(await withPods(["new", "new", "old"], { members: [A, B] })).toMatchObject({
            output: expect.stringContaining("REFUSED: a change of members") as string,
            isCommitted: false,
        });
    });
});

describe("a record without a cluster", () => {
    const FOUND = { [A]: IDENTITY, [B]: IDENTITY, [C]: IDENTITY };

    test("is filled again from what the members report, if Pulumi knows that there was one", async () => {
        const cluster = new Cluster({ wasFormed: true, found: FOUND });
        await cluster.run({ timeout: 40 });
        expect(cluster.record).toMatchObject({ clusterId: IDENTITY, members: [A, B, C] });
    });

    test("lets no member form a second cluster beside one that another member reports", async () => {
        const cluster = new Cluster({ found: { [B]: IDENTITY } });
        expect((await cluster.run()).output).toContain(
            `REFUSED: ${B} holds data of cluster ${IDENTITY}`,
        );
        expect(cluster.record.forming).toBe("");
    });
});
