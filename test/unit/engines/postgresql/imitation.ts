// An imitation of the members' servers and of PgBouncer, behind the programs' seam `Network`. The lists with pods show that the originals
// answer alike.
import {
    type Leadership,
    NO_LEADERSHIP,
} from "../../../../components/engines/postgresql/pod/leadership/leadership.js";
import { nameIn } from "../../../../components/engines/postgresql/pod/leadership/names.js";
import {
    leadershipOf,
    parametersHash,
} from "../../../../components/engines/postgresql/pod/leadership/record.js";
import { neededAmong } from "../../../../components/engines/postgresql/pod/leadership/rules.js";
import type { Network } from "../../../../components/engines/postgresql/pod/network.js";
import type { Login } from "../../../../components/engines/postgresql/pod/session.js";
import { STATUS, type Status } from "../../../../components/engines/postgresql/pod/view.js";
import { memberAt } from "../../../../components/pod/pod.js";
import { without } from "../../../../components/pod/record.js";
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
    /** Replaces parts of its status. */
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
    /** Commands to the pooler, as "PORT COMMAND". */
    public readonly events: string[] = [];
    public hasPooler = false;

    /** Answers a statement, or throws. Without an answer, a statement has no rows. */
    public sql: (statement: Statement) => Rows = () => undefined;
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
    }

    public get leader(): string | undefined {
        return Object.keys(this.servers).find((each) => this.servers[each]?.is === "primary");
    }

    /** The texts of the statements that match. */
    public sent(pattern: RegExp): string[] {
        return this.statements.map(({ text }) => text).filter((text) => pattern.test(text));
    }

    /** The network as a job sees it, or as the agent of `self`. */
    public network(self = ""): Network {
        return {
            open: (login) => {
                const to =
                    login.to === "socket"
                        ? "socket"
                        : memberAt(login.host).replace("address-of-", "");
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
        if (text === STATUS) return [this.statusOf(statement.to)];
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

    private statusOf(member: string): Status {
        const { is, lag = 0, says } = this.servers[member]!;
        const { record } = this.scene.api;
        return {
            isPrimary: is === "primary",
            stream: is === "streaming" ? nameIn(leadershipOf(record).term, member) : null,
            ...{ received: END_OF_WAL - lag, replayed: END_OF_WAL - lag },
            ...{ slots: [], parameters: parametersHash(record), needsRestart: false },
            ...says,
        };
    }
}

/** A term in which all these members have confirmed the primary's writes. */
export function ledBy(primary: string, members: readonly string[], term = 2) {
    const rule = {
        primary,
        confirmers: without(members, primary),
        needed: neededAmong(members),
        isAsync: false,
    };
    const history = [{ number: term, start: 0 }];
    const leadership: Leadership = {
        ...NO_LEADERSHIP,
        term,
        primary,
        history,
        rules: [rule],
        isServing: true,
    };
    return { leadership, primary, address: `address-of-${primary}` };
}

/** The record of three members, of which the first one leads. */
export const FORMED = {
    clusterId: IDENTITY,
    members: [A, B, C],
    planned: [A, B, C],
    preferred: A,
    durability: "quorum",
    addresses: Object.fromEntries([A, B, C].map((member) => [member, `address-of-${member}`])),
    ...ledBy(A, [A, B, C]),
} satisfies RecordValues;

/** An imitation of the container with the vendor's programs. `run` may throw. */
export const toolsThat = (run: (command: readonly string[]) => string): Tools =>
    ({
        run: (command: readonly string[]) => new Promise((resolve) => resolve(run(command))),
    }) as unknown as Tools;
