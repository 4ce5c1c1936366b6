// Connections to MySQL servers: to the member's own by its socket, and to other members' by verified TLS.

import { type Connection as Driver, type ConnectionOptions, createConnection } from "mysql2";
import { readFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { addressOf, authorityOf, hostOf, now, passwordOf, type Pod, SQL_PORT } from "./pod";

/** Sends one statement, and resolves to its rows. Without `seconds` it waits as long as the server takes. */
export type Sql = <Row = never>(statement: string, seconds?: number) => Promise<Row[]>;

/** Time limits in seconds. A busy machine delays the own server, and a lost machine must not delay a survey for long. */
const LIMIT = { own: 8, connect: 3, other: 5 };

/** Session variables that quorum:settings may change for clients, as in scripts/sql.sh. The driver must not follow the character set. */
export const SESSION =
    "SET time_zone='SYSTEM', sql_mode='TRADITIONAL', lc_messages='en_US', autocommit=ON, completion_type=NO_CHAIN, " +
    "transaction_read_only=OFF, max_execution_time=0, sql_big_selects=ON, session_track_system_variables=''";
/** Without this, a new primary delays a session's queries until it has applied the backlog of the previous one. */
const AT_ONCE = ", group_replication_consistency='EVENTUAL'";

/** The number of an error that a server has sent; `undefined` for any other error. */
export function errorNumber(error: unknown): number | undefined {
    const { errno } = error as { errno?: number };
    return errno !== undefined && errno > 0 ? errno : undefined;
}

export class TimeLimitError extends Error {}

/** One connection. A statement that exceeds its time limit ends it. */
export class Connection {
    private readonly driver: Driver;
    private readonly waiting = new Set<(error: Error) => void>();
    private ended: Error | undefined;

    public constructor(
        private readonly socket: Socket,
        options: ConnectionOptions,
    ) {
        // The first statement waits for the login, so its time limit also covers that.
        this.driver = createConnection({ ...options, stream: socket, connectTimeout: 0 });
        this.driver.on("error", (error: Error) => this.end(error));
        // The driver would decode status messages in quorum:settings.character_set_server, and the bundle lacks East Asian ones.
        this.driver.on("connect", () => Object.assign(this.driver, { serverEncoding: "utf8" }));
        // The driver's own listeners were first, and may know a better reason.
        socket.on("close", () => setImmediate(() => this.end()));
    }

    public get isOpen(): boolean {
        return this.ended === undefined;
    }

    public readonly sql: Sql = <Row>(statement: string, seconds?: number) =>
        new Promise<Row[]>((resolve, reject) => {
            if (this.ended) throw this.ended;
            const late = () => this.end(new TimeLimitError(`no answer within ${seconds!} s`));
            const timer = seconds === undefined ? undefined : setTimeout(late, seconds * 1000);
            const settle = (error: Error | null, rows?: unknown) => {
                clearTimeout(timer);
                this.waiting.delete(settle);
                if (error) reject(error);
                else resolve(rows as Row[]);
            };
            this.waiting.add(settle);
            this.driver.query(statement, settle);
        });

    /** Logs out. A server logs a connection that just ends as aborted. */
    public close(): void {
        if (!this.isOpen) return;
        this.driver.end(() => undefined);
        setTimeout(() => this.end(), 1000).unref();
    }

    public end(reason = new Error("the connection to the server was closed")): void {
        this.ended ??= reason;
        this.socket.destroy();
        for (const settle of this.waiting) settle(this.ended);
    }
}

async function begun(connection: Connection, session: string, seconds: number) {
    try {
        await connection.sql(session, seconds);
        return connection;
    } catch (error) {
        connection.end();
        throw error;
    }
}

function openOwn(pod: Pod, session: string): Promise<Connection> {
    const socketPath = `${pod.folders.run}/mysqld.sock`;
    const login = { socketPath, user: "root", password: passwordOf(pod, "root") };
    return begun(new Connection(connect(socketPath), login), session, LIMIT.own);
}

/** Runs `work` on a connection of its own to the member's server, so that a long statement delays no probe. */
export async function withOwn<T>(pod: Pod, work: (sql: Sql) => Promise<T>): Promise<T> {
    const connection = await openOwn(pod, SESSION);
    return work(connection.sql).finally(() => connection.close());
}

/** Runs queries on another member. A client sends its password to the other end, so the server's certificate is verified first. */
export async function withOther<T>(
    pod: Pod,
    member: string,
    work: (sql: Sql) => Promise<T>,
    port = SQL_PORT,
): Promise<T> {
    const host = hostOf(pod, member);
    const ssl = {
        ca: readFileSync(authorityOf(pod)),
        rejectUnauthorized: true,
        verifyIdentity: true,
    };
    const login = { host, port, ssl, user: "quorum", password: passwordOf(pod, "admin") };
    const socket = connect({ host: await addressOf(pod, member), port, noDelay: true });
    const opening = new Connection(socket, login);
    const late = setTimeout(() => opening.end(), LIMIT.connect * 1000);
    for (const event of ["connect", "close"]) socket.once(event, () => clearTimeout(late));
    const connection = await begun(opening, SESSION + AT_ONCE, LIMIT.other);
    return work((statement) => connection.sql(statement, LIMIT.other)).finally(() =>
        connection.close(),
    );
}

/** The one connection that the agent holds to its server, for queries. It is opened again after it has ended. */
export class HeldConnection {
    /** When the server answered last, even if with an error. */
    public answeredAt = -Infinity;
    private opening: Promise<Connection> | undefined;

    public constructor(private readonly pod: Pod) {}

    /** Queries on the current connection. They fail once that has ended, so all their answers come from one process of the server. */
    public async open(): Promise<Sql> {
        const opening = (this.opening ??= this.noted(openOwn(this.pod, SESSION + AT_ONCE)));
        const connection = await opening.catch((error: unknown) => {
            if (this.opening === opening) this.opening = undefined;
            throw error;
        });
        if (connection.isOpen) {
            return (statement) => this.noted(connection.sql(statement, LIMIT.own));
        }
        if (this.opening === opening) this.opening = undefined;
        return this.open();
    }

    private async noted<T>(request: Promise<T>): Promise<T> {
        try {
            const answer = await request;
            this.answeredAt = now();
            return answer;
        } catch (error) {
            if (errorNumber(error) !== undefined) this.answeredAt = now();
            throw error;
        }
    }
}
