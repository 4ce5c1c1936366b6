// An imitation of MySQL servers behind the seam `Network`. It knows the few statements that change a server's role, and answers all other
// queries with no rows. It has no agents: no member joins or is copied. test/pods shows that real servers accept the statements.
import type {
    Destination,
    Login,
    Network,
    Session,
} from "../../../../components/engines/mysql/pod/connection.js";
import type { Sql } from "../../../../components/engines/mysql/pod/sql.js";
import type { GroupState } from "../../../../components/engines/mysql/pod/state.js";
import {
    includes,
    parseTransactions,
} from "../../../../components/engines/mysql/pod/transactions.js";
import { memberAt } from "../../../../components/pod/pod.js";
import { ID } from "./given.js";

export interface ImitatedServer {
    /** The error of every login. */
    failure?: Error | undefined;
    cluster: string;
    executed: string;
    /** The transactions in its relay log. */
    received: string;
    isReadOnly: boolean;
    state: GroupState;
    isPrimary: boolean;
    /** The member that it replicates from asynchronously. */
    source?: string | undefined;
    /** Whether it gets no new transactions, although it is connected. */
    isStuck?: boolean;
    secondsBehind?: number;
}

export const serverError = (errno: number, message: string): Error =>
    Object.assign(new Error(message), { errno });
export const AWAY = { failure: new Error("connect ECONNREFUSED") };
export const DENIES = { failure: serverError(1045, "Access denied for user 'quorum'") };
export const WITHOUT_DATA = { cluster: "", executed: "" };
/** As every server starts. */
export const STARTED = {
    isReadOnly: true,
    state: "OFFLINE",
    isPrimary: false,
    source: undefined,
} as const;

/** Rows, or an error. A function may also return nothing, and leave the statement to the server. */
type Answer = object[] | Error | ((statement: string) => object[] | undefined);

export class ServersImitation implements Network {
    /** Each statement that is no query, as "MEMBER: STATEMENT". */
    public readonly changes: string[] = [];
    public readonly logins: { to: Destination; first: string }[] = [];
    public hasNames = true;
    public accepts: (login: Login, member: string) => boolean = () => true;
    private readonly servers = new Map<string, ImitatedServer>();
    private readonly rules: { member: string; pattern: RegExp; answer: Answer }[] = [];

    /** `own` is the member behind the socket. */
    public constructor(private readonly own: string) {}

    /** Adds or changes a server. */
    public set(member: string, ...changes: Partial<ImitatedServer>[]): this {
        const usual = { ...STARTED, cluster: ID, executed: `${ID}:1-9`, received: "" };
        this.servers.set(
            member,
            Object.assign(this.servers.get(member) ?? usual, ...changes) as ImitatedServer,
        );
        return this;
    }

    public get(member: string): ImitatedServer {
        return this.servers.get(member)!;
    }

    /** Gives matching statements another answer. The member `*` is every one. */
    public on(member: string, pattern: RegExp, answer: Answer): this {
        this.rules.unshift({ member, pattern, answer });
        return this;
    }

    /** The members that got a matching change, in order. */
    public whoGot(pattern: RegExp): string[] {
        return this.changes.filter((line) => pattern.test(line)).map((line) => line.split(":")[0]!);
    }

    public addressOf(host: string): Promise<string> {
        return this.hasNames
            ? Promise.resolve(`address of ${memberAt(host)}`)
            : Promise.reject(new Error("getaddrinfo ENOTFOUND"));
    }

    public open(to: Destination, login: Login, first: string): Promise<Session> {
        this.logins.push({ to, first });
        const name = "host" in to ? memberAt(to.host) : this.own;
        const member = name === "orders" ? this.where((each) => !each.isReadOnly)[0]! : name;
        const { failure } = this.servers.get(member) ?? AWAY;
        if (failure) return Promise.reject(failure);
        if (!this.accepts(login, member)) return Promise.reject(DENIES.failure);
        const sql: Sql = (statement) =>
            new Promise((resolve) => resolve(this.answer(member, statement) as never[]));
        return Promise.resolve({ sql, isOpen: true, close: () => undefined });
    }

    private where(condition: (server: ImitatedServer) => boolean): string[] {
        return [...this.servers]
            .filter(([, each]) => !each.failure && condition(each))
            .map(([name]) => name);
    }

    private answer(member: string, statement: string): object[] {
        const isQuery = /^(SELECT|SHOW|WITH|XA) (?!group_replication)/.test(statement);
        if (!isQuery) this.changes.push(`${member}: ${statement.replaceAll(/\s+/g, " ")}`);
        for (const { member: at, pattern, answer } of this.rules) {
            if (![member, "*"].includes(at) || !pattern.test(statement)) continue;
            if (answer instanceof Error) throw answer;
            const rows = Array.isArray(answer) ? answer : answer(statement);
            if (rows) return rows;
        }
        if (isQuery) return this.query(member, statement);
        this.change(member, statement);
        return [];
    }

    private query(member: string, query: string): object[] {
        const own = this.get(member);
        const view = own.state === "OFFLINE" ? [] : this.where(({ state }) => state !== "OFFLINE");
        const isReadOnly = Number(own.isReadOnly);
        if (query.includes("AS executed")) {
            const channel = { receiver: "ON", applier: "ON", lastError: 0, hasHeard: 1 };
            return [
                {
                    ...own,
                    ...channel,
                    isReadOnly,
                    version: "9.7.4-2",
                    purged: "",
                    ofSource: own.received,
                },
            ];
        }
        if (query.includes("AS isOwn")) {
            return view.map((host) => {
                const { state, isPrimary } = this.get(host);
                return {
                    id: host,
                    host,
                    state,
                    role: isPrimary ? "PRIMARY" : "SECONDARY",
                    isOwn: Number(host === member),
                    isReadOnly,
                };
            });
        }
        const [, awaited] = /WAIT_FOR_EXECUTED_GTID_SET\('(.*)'/.exec(query) ?? [];
        if (awaited !== undefined) {
            return [
                {
                    isLate: Number(
                        !includes(parseTransactions(own.executed), parseTransactions(awaited)),
                    ),
                },
            ];
        }
        if (query === "SHOW REPLICAS")
            return this.where(({ source }) => source === member).map((name) => ({
                Host: `${name}.shop`,
            }));
        if (query.includes("@@server_uuid AS")) return [{ text: member }];
        return query.includes("FROM mysql.user") ? [{ 1: 1 }] : [];
    }

    private change(member: string, statement: string): void {
        const own = this.get(member);
        const [, mark] = /^SET gtid_next='(.*:\d+)'/.exec(statement) ?? [];
        const [, next] = /set_as_primary\('(.*)'/.exec(statement) ?? [];
        const [, cluster] = /COMMENT='(.*)'/.exec(statement) ?? [];
        if (mark !== undefined) {
            const follows = (other: ImitatedServer) =>
                other === own ||
                (!other.isStuck &&
                    (other.source === member || (own.isPrimary && other.state === "ONLINE")));
            for (const name of this.where(follows)) this.get(name).executed += `,${mark}`;
        }
        if (next !== undefined) {
            for (const [name, each] of this.servers)
                Object.assign(each, { isPrimary: name === next, isReadOnly: name !== next });
        }
        if (cluster !== undefined) own.cluster = cluster;
        if (statement.includes("SQL_THREAD")) own.executed += `,${own.received}`;
        Object.assign(own, EFFECTS[statement]);
    }
}

const EFFECTS: Readonly<Record<string, Partial<ImitatedServer>>> = {
    "SET GLOBAL super_read_only=ON": { isReadOnly: true },
    "SET GLOBAL read_only=OFF": { isReadOnly: false },
    "RESET REPLICA ALL": { source: undefined, received: "" },
    "START GROUP_REPLICATION": { state: "ONLINE", isPrimary: true, isReadOnly: false },
    "STOP GROUP_REPLICATION": STARTED,
};
