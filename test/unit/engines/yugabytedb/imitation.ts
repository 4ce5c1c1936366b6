// An imitation of YugabyteDB's tools and consoles, and of DNS. It answers with the vendor's output (sandbox/simulators/transcripts). No
// process of YugabyteDB or of its simulator runs.
import { basename } from "node:path";
import type { Network } from "../../../../components/engines/yugabytedb/pod/network.js";
import { memberAt, type Tools } from "../../../../components/pod/pod.js";
import { CommandError } from "../../../../components/pod/runner.js";
import { transcript } from "../../../../sandbox/simulators/transcripts.js";
import type { RecordValues } from "../../pod/api.js";
import { A, B, C, Scene } from "../../pod/scene.js";

export const MASTERS = ["orders-master-a-0", "orders-master-b-0", "orders-master-c-0"] as const;
/** The master whose console says that it leads. */
export const LEADER = MASTERS[2];
export const TSERVERS = [A, B, C] as const;
export const RELEASE = "2026.1.0.1";
export const CLUSTER_ID = "c2ff4bc4-7b9c-4ce4-b68e-fb64b5f2027b";

/** The record of a formed cluster. */
export const RECORD: RecordValues = {
    token: "1111",
    clusterId: CLUSTER_ID,
    members: TSERVERS,
    series: RELEASE,
    finalized: RELEASE,
};

export const hostOf = (member: string): string => `${member}.shop.svc.cluster.local`;

/** The output in a transcript. The host names of the members replace its own. */
export function printed(
    name: string,
    hosts: readonly string[] = [],
    members: readonly string[] = [],
): string {
    const body = transcript(`yugabytedb/${name}`).split("\n").slice(4).join("\n");
    return hosts.reduce((text, host, at) => text.replaceAll(host, hostOf(members[at]!)), body);
}

/** A tool's failure with the output in a transcript. */
export const failure = (name: string): Error =>
    new CommandError(printed(name), 1, "", printed(name));

const HOSTS = ["yb1", "yb2", "yb3"];
export const ALL_MASTERS = printed("list-all-masters--all-alive", HOSTS, MASTERS);
/** The last tserver is dead. */
export const ONE_DEAD = printed("list-all-tablet-servers--one-dead", HOSTS, TSERVERS);
export const ALL_TSERVERS = ONE_DEAD.replace("60.54s          DEAD ", "0.54s           ALIVE");

/** An error is thrown. A function gets the arguments of a command, the member that has a page, or the statements for ysqlsh. */
type Answer = string | Error | ((...args: string[]) => string | Error);
/** By the command of yb-admin or yb-ts-cli, by the last word of a page, and `sql`, `dd` and `bash`. */
export type Answers = Record<string, Answer>;

const HEALTHY: Answers = {
    list_all_masters: ALL_MASTERS,
    list_all_tablet_servers: ALL_TSERVERS,
    list_tablets_for_tablet_server: printed("list-tablets-for-tablet-server--none"),
    get_universe_config: printed("get-universe-config--plain"),
    get_load_move_completion: printed("get-load-move-completion--nothing-to-move"),
    change_blacklist: printed("change-blacklist--done"),
    modify_placement_info: printed("modify-placement-info--done"),
    promote_auto_flags: printed("promote-auto-flags--nothing-new"),
    upgrade_ysql: printed("upgrade-ysql--done"),
    remove_tablet_server: "",
    are_nodes_safe_to_take_down: "",
    is_server_ready: printed("yb-ts-cli-is-server-ready--ready"),
    "health-check": printed("http-health-check--healthy"),
    version: version(RELEASE),
    "is-leader": (member) =>
        member === LEADER ? printed("http-is-leader--leader") : new Error("status 503"),
    sql: (statements) => (statements.startsWith("SELECT") ? "1\n" : ""),
};

export function version(release: string): string {
    return printed("http-version").replace("2.11.2.0", release);
}

/** Every command of yb-admin fails with this transcript. */
export const failingAdmin = (name: string): Answers =>
    Object.fromEntries(
        Object.keys(HEALTHY)
            .filter((key) => key.includes("_"))
            .map((key) => [key, failure(name)]),
    );

export interface SqlCall {
    readonly command: readonly string[];
    readonly statements: string;
    readonly password: string;
}

export class Imitation {
    public readonly scene: Scene;
    public readonly answers: Answers;
    /** Members whose console does not answer. */
    public readonly silent = new Set<string>();
    /** The commands of yb-admin and yb-ts-cli, without their options. */
    public readonly commands: string[] = [];
    public readonly sql: SqlCall[] = [];
    public addresses: Network["addresses"] = () => Promise.resolve(["10.0.0.1"]);
    private readonly files = new Map<string, string>();

    public constructor(record: RecordValues = RECORD, answers: Answers = {}) {
        this.answers = { ...HEALTHY, ...answers };
        const tools: Tools = {
            run: (command, options) =>
                new Promise((resolve) => resolve(this.run(command, options?.input ?? ""))),
            file: (name, content) => {
                this.files.set(name, content);
                return name;
            },
            start: () => {
                throw new Error("no tool of YugabyteDB runs in the background");
            },
        };
        this.scene = new Scene(record, { tools: () => Promise.resolve(tools) })
            .mount("credentials", {
                "superuser-password": "secret-of-the-superuser",
                "app-password": "secret-of-the-application",
            })
            .mount("certificates", {
                "ca.crt": "CA",
                "node.crt": "certificate",
                "node.key": "key",
            });
    }

    /** The commands that change something. */
    public get changes(): string[] {
        return this.commands.filter((command) => !/^(list|get|is|are)_/.test(command));
    }

    public readonly network: Network = {
        page: (url) =>
            new Promise((resolve) => {
                const { hostname, port, pathname } = new URL(url);
                const member = hostname === "127.0.0.1" ? hostname : memberAt(hostname);
                const isOpen =
                    member === hostname || (port === "7000") === member.includes("master");
                if (!isOpen || this.silent.has(member)) throw new Error("connect ECONNREFUSED");
                resolve(this.answer(basename(pathname), member));
            }),
        addresses: (host) => this.addresses(host),
    };

    private run(command: readonly string[], statements: string): string {
        if (command[0] === "env") {
            const file = command.find((word) => word.startsWith("PGPASSFILE="))!.split("=")[1]!;
            const password = this.files.get(file)!.trimEnd().split(":")[4]!;
            this.sql.push({ command, statements, password });
            return this.answer("sql", statements, password);
        }
        if (command[0] === "dd" || command[0] === "bash")
            return this.answer(command[0], ...command.slice(1));
        const words = command.slice(1).filter((word) => !word.startsWith("--"));
        this.commands.push(words.join(" "));
        return this.answer(words[0]!, ...words.slice(1));
    }

    private answer(name: string, ...args: string[]): string {
        const given = this.answers[name] ?? new Error(`${name} is not imitated`);
        const answer = typeof given === "function" ? given(...args) : given;
        if (answer instanceof Error) throw answer;
        return answer;
    }
}
