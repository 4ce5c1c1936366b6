// An imitation of the members' Patroni, their servers and PgBouncer, behind the programs' seam `Network`. The lists with pods show that the
// originals answer alike.
import type {
    Network,
    RestRequest,
} from "../../../../components/engines/postgresql/pod/network.js";
import type { Login } from "../../../../components/engines/postgresql/pod/session.js";
import { memberOf, type Status } from "../../../../components/engines/postgresql/pod/view.js";
import { podOf } from "../../../../components/plan/names.js";
import { memberAt } from "../../../../components/pod/pod.js";
import { A, B, C, Scene } from "../../pod/scene.js";
import type { RecordValues } from "../../pod/api.js";
import type { Tools } from "../../../../components/pod/pod.js";

export const IDENTITY = "7380000000000000001";
const END_OF_WAL = 200_000_000;
export const passwordOf = (account: string): string => `password-of-${account}`;

export interface Server {
    /** A replica that is `waiting` has no stream. */
    is: "primary" | "streaming" | "waiting";
    /** In bytes. */
    lag?: number;
    ignoresTags?: boolean;
    /** Replaces parts of the answer to GET /patroni. */
    says?: Partial<Status>;
}

export interface Statement {
    /** A member, the write Service `orders`, or `socket`. */
    readonly to: string;
    readonly login: Login;
    readonly text: string;
    readonly values: readonly unknown[];
}

type Rows = object[] | undefined;

export class ImitatedCluster {
    /** A member that is missing here does not answer. */
    public servers: Partial<Record<string, Server>> = {
        [A]: { is: "primary" },
        [B]: { is: "streaming" },
        [C]: { is: "streaming" },
    };
    public readonly statements: Statement[] = [];
    /** Requests that change something, as "MEMBER PATH BODY", and commands to the pooler, as "PORT COMMAND". */
    public readonly events: string[] = [];
    public hasPooler = false;
    public refusedSwitchovers = 0;
    /** Answers a statement, or throws. Without an answer, a statement has no rows. */
    public sql: (statement: Statement) => Rows = () => undefined;
    /** Runs before each request to Patroni. */
    public beforeRequest: (member: string, request: RestRequest) => void = () => undefined;
    public readonly scene: Scene;
    private readonly pausedPorts = new Set<number>();

    public constructor(record: RecordValues, tools?: Tools) {
        this.scene = new Scene(record, tools && { tools: () => Promise.resolve(tools) });
        const accounts = ["superuser", "replication", "rewind", "admin", "patroni", "app"];
        const passwords = accounts.map((each) => [`${each}-password`, passwordOf(each)] as const);
        this.scene.mount("credentials", Object.fromEntries(passwords));
        this.scene.mount("certificates", { "ca.crt": "the CA", "node.crt": "a certificate" });
        this.scene.api.put("configmaps", "orders-pooler-certificates", {
            data: { "ca.crt": "its CA" },
        });
        this.note("config", { initialize: IDENTITY, config: "{}" });
    }

    public get leader(): string | undefined {
        return Object.keys(this.servers).find((each) => this.servers[each]?.is === "primary");
    }

    /** The texts of the statements that match. */
    public sent(pattern: RegExp): string[] {
        return this.statements.map(({ text }) => text).filter((text) => pattern.test(text));
    }

    /** Changes the annotations of one of Patroni's ConfigMaps. */
    public note(key: string, annotations: Record<string, string | null>): void {
        this.scene.api.put("configmaps", `orders-${key}`, { metadata: { annotations } });
    }

    public notes(key: string): Partial<Record<string, string>> {
        const { metadata } = this.scene.api.get("configmaps", `orders-${key}`) ?? {};
        return (
            (metadata as { annotations?: Record<string, string> } | undefined)?.annotations ?? {}
        );
    }

    /** The network as a job sees it, or as the agent of `self`. */
    public network(self = ""): Network {
        return {
            rest: (request) =>
                new Promise((resolve) => {
                    const member = request.host === "127.0.0.1" ? self : memberAt(request.host);
                    resolve(this.answer(member, request));
                }),
            open: (login) => {
                const to = login.to === "socket" ? "socket" : memberAt(login.host);
                const member = { socket: self, orders: this.leader ?? "none" }[to] ?? to;
                const isThere = () =>
                    login.to === "pooler" || member === "" || this.servers[member];
                const rows = <Row>(text: string, ...values: unknown[]) =>
                    new Promise<Row[]>((resolve) => {
                        if (!isThere()) throw new Error("connection refused");
                        resolve(this.execute({ to, login, text, values }) as Row[]);
                    });
                return Promise.resolve({ rows, end: () => undefined });
            },
            addressesOf: (host) =>
                host.includes("pooler") && !this.hasPooler
                    ? Promise.reject(new Error("ENOTFOUND"))
                    : Promise.resolve([`address-of-${memberAt(host)}`]),
        };
    }

    private execute(statement: Statement): object[] {
        const { login, text } = statement;
        if (login.to !== "pooler") {
            this.statements.push(statement);
            return this.sql(statement) ?? [];
        }
        const port = login.port!;
        if (text.startsWith("SHOW")) return [{ name: "app", paused: +this.pausedPorts.has(port) }];
        this.pausedPorts[text.startsWith("PAUSE") ? "add" : "delete"](port);
        this.events.push(`${port} ${text}`);
        return [];
    }

    private answer(member: string, request: RestRequest): string {
        this.beforeRequest(member, request);
        if (!this.servers[member]) throw new Error("connection refused");
        if (request.method === "GET") return JSON.stringify(this.statusOf(member));
        this.events.push(`${member} ${request.path} ${JSON.stringify(request.body)}`);
        if (request.path === "/switchover") {
            if (this.refusedSwitchovers-- > 0) throw new Error("HTTP 412");
            const { candidate } = request.body as { candidate?: string };
            const next = candidate ? memberOf(candidate) : this.scene.api.record.preferred;
            this.servers[member].is = "streaming";
            this.servers[next]!.is = "primary";
            this.note("leader", { leader: podOf(next) });
            this.scene.api.setRecord({ address: `address-of-${next}` });
        }
        return "done";
    }

    private statusOf(member: string): Status {
        const { is, lag = 0, says } = this.servers[member]!;
        const { preferred, draining } = this.scene.api.record;
        const streams = Object.entries(this.servers).filter(([, each]) => each?.is === "streaming");
        const replication = streams.map(([name, each]) => ({
            application_name: podOf(name),
            sync_state: draining.includes(name) && !each!.ignoresTags ? "async" : "quorum",
        }));
        const at = END_OF_WAL - lag;
        return {
            ...{ patroni: { name: podOf(member) }, state: "running", timeline: 2 },
            database_system_identifier: IDENTITY,
            tags: { failover_priority: member === preferred ? 2 : 1 },
            ...(is === "primary"
                ? { role: "primary", xlog: { location: at }, replication }
                : { role: "replica", xlog: { received_location: at, replayed_location: at } }),
            ...(is === "streaming" && { replication_state: "streaming" }),
            ...(this.leader === undefined && { cluster_unlocked: true }),
            ...says,
        };
    }
}

/** The record of three members, of which the first one leads. */
export const FORMED = {
    clusterId: IDENTITY,
    members: [A, B, C],
    planned: [A, B, C],
    preferred: A,
    address: `address-of-${A}`,
} satisfies RecordValues;

/** An imitation of the container with the vendor's programs. `run` may throw. */
export const toolsThat = (run: (command: readonly string[]) => string): Tools =>
    ({
        run: (command: readonly string[]) => new Promise((resolve) => resolve(run(command))),
    }) as unknown as Tools;
