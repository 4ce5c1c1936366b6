// An imitation of the programs `cockroach` and `kwbase`, for tests of jobs. It answers by rules, with the answers of the real programs
// (sandbox/simulators/transcripts, where each file names its source). It moves no data.
import { COCKROACHDB } from "../../../../components/engines/cockroachdb/pod/jobs/cockroachdb.js";
import { Database } from "../../../../components/engines/cockroachdb/pod/jobs/database.js";
import { membershipVerbs } from "../../../../components/engines/cockroachdb/pod/jobs/membership.js";
import { upgradeCheckVerbs } from "../../../../components/engines/cockroachdb/pod/jobs/upgrade-check.js";
import type { MembershipSettings } from "../../../../components/engines/cockroachdb/pod/plans.js";
import { KAIWUDB } from "../../../../components/engines/kaiwudb/pod/jobs/kaiwudb.js";
import { runMembership } from "../../../../components/pod/jobs/procedure.js";
import { runUpgradeCheck } from "../../../../components/pod/jobs/upgrade-check.js";
import type { MembershipPlan, Update } from "../../../../components/pod/plans.js";
import type { Tools } from "../../../../components/pod/pod.js";
import { CommandError, type RunOptions } from "../../../../components/pod/runner.js";
import { transcript } from "../../../../sandbox/simulators/transcripts.js";
import type { RecordValues } from "../../pod/api.js";
import { membershipPlan, Scene } from "../../pod/scene.js";

export type Name = "cockroachdb" | "kaiwudb";
export const ENGINES = ["cockroachdb", "kaiwudb"] as const;

/** The members have the names that they have in the transcripts. */
export const [A, B, C, D, E] = [
    "orders-a",
    "orders-b",
    "orders-c",
    "orders-d",
    "orders-e",
] as const;
export const FORMED = { clusterId: "this-one", members: [A, B, C] };

/** The program's standard output: without the head of the transcript and without standard error. */
export const outputOf = (engine: Name, name: string): string =>
    transcript(`${engine}/${name}`)
        .split("\n")
        .filter((line) => !/^(.* )?# (stderr|exit code|took)|^#/.test(line))
        .join("\n");

/** The program's standard error. */
export const errorsOf = (engine: Name, name: string): string =>
    transcript(`${engine}/${name}`)
        .split("\n")
        .flatMap((line) => /^# stderr: (.*)/.exec(line)?.[1] ?? [])
        .join("\n");

export const failure = (errors: string, output = ""): Error =>
    new CommandError(errors, 1, output, errors);

export const RESTRICTED = failure(outputOf("cockroachdb", "sql-cluster-id--refused"));

export const address = (member: string): string => `${member}.shop.svc.cluster.local:26257`;

export interface Listed {
    readonly id: number;
    /** Left out for a node whose address gossip has forgotten. */
    readonly member?: string;
    readonly live?: boolean;
    readonly membership?: "active" | "decommissioning" | "decommissioned";
    readonly build?: string;
}

/** The output of `node status --decommission`, with the columns of the transcripts. */
function statusOf(engine: Name, nodes: readonly Listed[]): string {
    const sample = engine === "kaiwudb" ? "all-live" : "decommissioned-null";
    const [head] = outputOf(engine, `node-status-decommission-csv--${sample}`).split("\n");
    const rows = nodes.map(({ id, member, live = true, membership = "active", build }) => {
        const gossiped = member && {
            address: address(member),
            build: build ?? (engine === "kaiwudb" ? "3.2.1" : "v26.2.2"),
            started_at: "2026-03-01 08:07:54.76191",
        };
        const cells: Partial<Record<string, string | number | boolean>> = {
            ...{ id, ...gossiped, is_available: live, is_live: live, membership },
            is_decommissioning: membership !== "active",
        };
        return head!.split(",").map((name) => cells[name] ?? "NULL");
    });
    return [head, ...rows, ""].join("\n");
}

type Answer = string | Error;
type Rule = readonly [text: string | RegExp, answer: Answer | (() => Answer)];

/** Gives one answer at each call, in order. After the last one, it repeats that. */
export const inTurn =
    (...answers: Answer[]) =>
    (): Answer =>
        answers.length > 1 ? answers.shift()! : answers[0]!;

/** A cluster of three live nodes, and a job's pod. */
export class Imitation {
    public readonly scene: Scene;
    public nodes: Listed[] = [A, B, C].map((member, at) => ({ id: at + 1, member }));
    /** Each command with its statements. */
    public readonly asked: string[] = [];
    /** The deleted pods. */
    public readonly deleted: string[] = [];
    /** Runs when the pod of a member is deleted. */
    public onRestart: (member: string) => void = () => undefined;
    private readonly rules: Rule[];

    public constructor(
        private readonly engine: Name,
        record: RecordValues = FORMED,
    ) {
        const run = (command: readonly string[], { input = "", seconds }: RunOptions = {}) =>
            new Promise<string>((resolve) => {
                if (seconds === undefined) throw new Error("a command has no time limit");
                resolve(this.answer(`${command.join(" ")} ${input}`));
            });
        this.scene = new Scene(record, { tools: () => Promise.resolve({ run } as Tools) });
        this.scene.mount("credentials", { "app-password": "the-password-of-the-app" });
        this.scene.api.before = ({ method, kind, name, isDryRun }) => {
            if (method !== "DELETE" || kind !== "pods" || isDryRun) return undefined;
            this.deleted.push(name);
            this.onRestart(name.replace(/-0$/, ""));
            return undefined;
        };
        this.rules = [
            [/^install /, ""],
            ["node status", () => statusOf(engine, this.nodes)],
            ["SELECT 1;", outputOf("cockroachdb", "sql-select-1-tsv--answer")],
            ["SHOW ZONE", "target\traw_config_sql\nRANGE default\tnum_replicas = 3\n"],
            ["SHOW CLUSTER SETTING version", "version\n26.2\n"],
            ["cluster_id()", "cluster_id\nthis-one\n"],
            ["kv_store_status", "sum\n0\n"],
            ["kv_node_status", "node_id\taddress\n"],
            [/SET CLUSTER SETTING (?!version)/, "SET CLUSTER SETTING\n"],
        ];
    }

    public get record() {
        return this.scene.api.record;
    }

    /** Adds a rule, which comes before all others. */
    public on(...rule: Rule): this {
        this.rules.unshift(rule);
        return this;
    }

    /** Changes nodes, or adds them. Returns the empty output of a command that has done so. */
    public set(...changed: readonly Listed[]): string {
        for (const node of changed) {
            const at = this.nodes.findIndex(({ id }) => id === node.id);
            if (at === -1) this.nodes.push(node);
            else this.nodes[at] = { ...this.nodes[at], ...node };
        }
        return "";
    }

    public job(plan: Partial<MembershipPlan<MembershipSettings>> = {}, update?: Update) {
        const usual = { members: [A, B, C], forms: A, primary: "" };
        const whole = membershipPlan<MembershipSettings>({ caches: {} }, { ...usual, ...plan });
        const job = this.scene.job(whole, update);
        return {
            job,
            verbs: membershipVerbs(job, this.dialect),
            database: new Database(job, this.dialect, () => whole.members),
        };
    }

    public membership(plan: Partial<MembershipPlan<MembershipSettings>> = {}) {
        const { job, verbs } = this.job(plan);
        return this.scene.ending(runMembership(job, verbs));
    }

    /** The check before a restart that begins with the first member. */
    public upgradeCheck(mayBeAway: readonly string[] = [], series?: string) {
        this.scene.api.setRecord({ first: A });
        const own = { series: series ?? (this.engine === "kaiwudb" ? "3.2" : "26.2") };
        const job = this.scene.job({ timeout: 300, mayBeAway, own });
        return this.scene.ending(runUpgradeCheck(job, upgradeCheckVerbs(job, this.dialect)));
    }

    private get dialect() {
        return this.engine === "kaiwudb" ? KAIWUDB : COCKROACHDB;
    }

    /** As the real client does, it prints the tag of the statement that opens CockroachDB's internals, and refuses them without it. */
    private answer(asked: string): string {
        this.asked.push(asked);
        const isUnlocked = asked.includes("SET allow_unsafe_internals = on;");
        if (asked.includes("crdb_internal") && !isUnlocked) throw RESTRICTED;
        if (isUnlocked && this.engine === "kaiwudb") throw failure("ERROR: unknown variable");
        const [, rule = failure(`ERROR: not expected: ${asked}`)] =
            this.rules.find(([text]) =>
                typeof text === "string" ? asked.includes(text) : text.test(asked),
            ) ?? [];
        const answer = typeof rule === "function" ? rule() : rule;
        if (answer instanceof Error) throw answer;
        return isUnlocked ? `SET\n${answer}` : answer;
    }
}
