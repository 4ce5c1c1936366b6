// How Quorum writes SQL for MySQL, and its two ways to send it: the driver mysql2, and the client `mysql`. The settings of a session are not
// here, because each kind needs its own: connection.ts for agents and jobs, backup/migration/session.ts for migrations.

import { type Connection, type ConnectionOptions, createConnection, escape } from "mysql2";
import type { Socket } from "node:net";
import type { Runner } from "../../../pod/runner";
import { TimeLimitError } from "../../../pod/wait";

/** The name of a database, a table or another object. */
export const quoteName = (name: string): string => `\`${name.replaceAll("`", "``")}\``;

/** A string, for a session without the SQL mode NO_BACKSLASH_ESCAPES. */
export const quoteString = (text: string): string => escape(text);

/** A string that means the same in every SQL mode and character set. Only an expression can have it. */
export const hexString = (text: string): string =>
    `_utf8mb4 x'${Buffer.from(text).toString("hex")}'`;

/** Sends one statement, and resolves to its rows. `seconds` is its time limit. */
export type Sql = <Row = never>(statement: string, seconds?: number) => Promise<Row[]>;

/** Runs statements in order, until one fails. */
export async function runAll(sql: Sql, statements: readonly string[]): Promise<void> {
    for (const statement of statements) await sql(statement);
}

/** The number of an error that a server has sent; `undefined` for any other error. */
export function errorNumber(error: unknown): number | undefined {
    const { errno } = error as { errno?: number };
    return errno !== undefined && errno > 0 ? errno : undefined;
}

export const ACCOUNT_LOCKED = 3118;

/** Whether the account is locked, or its password has expired. The server finds both only after it has accepted the password. */
export const isShutOut = (error: unknown): boolean =>
    [ACCOUNT_LOCKED, 1820, 1862].includes(errorNumber(error)!);

/** One connection of the driver. A statement that exceeds its time limit ends it. */
export abstract class DriverConnection {
    private readonly driver: Connection;
    private readonly waiting = new Set<(error: Error) => void>();
    private ended: Error | undefined;

    /** Logs in over a socket. The first statement waits for the login, so its time limit also covers that. */
    public constructor(
        private readonly socket: Socket,
        options: ConnectionOptions,
    ) {
        this.driver = driverOn(socket, options);
        this.driver.on("error", (error: Error) => this.end(error));
        // The driver's own listeners were first, and may know a better reason.
        socket.on("close", () => setImmediate(() => this.end()));
    }

    public get isOpen(): boolean {
        return this.ended === undefined;
    }

    protected get isBusy(): boolean {
        return this.waiting.size > 0;
    }

    /** `query` gives one statement to the driver, and calls `settle` at its end. */
    protected send<Result>(
        seconds: number,
        query: (driver: Connection, settle: (error: Error | null, result?: Result) => void) => void,
    ): Promise<Result> {
        return new Promise((resolve, reject) => {
            if (this.ended) throw this.ended;
            const late = () => this.end(new TimeLimitError(`no answer within ${seconds} s`));
            const timer = seconds === Infinity ? undefined : setTimeout(late, seconds * 1000);
            const settle = (error: Error | null, result?: Result) => {
                clearTimeout(timer);
                this.waiting.delete(settle);
                if (error) reject(error);
                else resolve(result as Result);
            };
            this.waiting.add(settle);
            query(this.driver, settle);
        });
    }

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

/**
 * The driver encodes statements in the character set of its options, whatever a statement sets on the server: Quorum sends names and
 * programs as the bytes that the server stores. test/servers/mysql/sessions.test.ts checks that.
 */
function driverOn(socket: Socket, options: ConnectionOptions): Connection {
    const driver = createConnection({ ...options, stream: socket, connectTimeout: 0 });
    // After `SET NAMES`, the driver would ask for the session's character set and encode in it. It has no option against that.
    keep(driver, "_clientCharsetUnknown", false);
    keep(driver.config, "charsetNumber", driver.config.charsetNumber);
    // The driver would decode status messages in the server's character set, and the bundle lacks East Asian ones.
    driver.on("connect", () => Object.assign(driver, { serverEncoding: "utf8" }));
    return driver;
}

/** Makes a property ignore assignments. */
function keep(object: object, property: string, value: unknown): void {
    Object.defineProperty(object, property, { get: () => value, set: () => undefined });
}

/** Runs statements, and resolves to the rows as text. Without `seconds` it waits as long as the server takes. */
export type ClientSql = (statements: string, seconds?: number) => Promise<string[][]>;

/** Writes an option file for clients, and returns the option that names it. */
export function optionFile(
    runner: Runner,
    name: string,
    options: Readonly<Record<string, string | number>>,
): string {
    const lines = Object.entries(options).map(
        ([key, value]) => `${key}="${`${value}`.replaceAll(/["\\]/g, "\\$&")}"\n`,
    );
    return `--defaults-file=${runner.file(`${name}.cnf`, `[client]\n${lines.join("")}`)}`;
}

/** The client escapes tabs and line breaks, so a name with one stays one value. */
const ESCAPES: Record<string, string> = { t: "\t", n: "\n", 0: "\0", "\\": "\\" };
const unescaped = (value: string): string =>
    value.replaceAll(/\\([tn0\\])/g, (_, letter: string) => ESCAPES[letter]!);

/** The program `mysql` in the database's container. `login` is an {@link optionFile}, because no password is ever an argument. */
export const clientOf =
    (runner: Runner, login: string, ...options: readonly string[]): ClientSql =>
    async (input, seconds) => {
        const command = [
            "mysql",
            login,
            "--batch",
            // No line of a name or a query is a command of the client.
            "--binary-mode",
            "--skip-column-names",
            "--connect-timeout=5",
            "--default-character-set=utf8mb4",
        ];
        const output = await runner.run([...command, ...options], {
            input,
            ...(seconds && { seconds }),
        });
        return output
            .split("\n")
            .slice(0, -1)
            .map((line) => line.split("\t").map(unescaped));
    };
