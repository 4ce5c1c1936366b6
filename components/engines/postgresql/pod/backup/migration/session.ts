// The one way in which a migration opens a session: with the old server, with a private server, and with the new primary.
//
// The owner of a database is not trusted, and a privileged session must never run its code. So every session resolves names only in
// pg_catalog, and overrides what ALTER DATABASE ... SET can change. And no privileged session plans a query on a table of the owner: the
// planner calls the IMMUTABLE functions of its indexes. COPY reads a table without a plan.

import { pipeline } from "node:stream/promises";
import type pg from "pg";
import { from as copyFrom, to as copyTo } from "pg-copy-streams";
import type { Source } from "../../../../../pod/backup/migration/source";
import type { Runner } from "../../../../../pod/runner";
import { copyRows, logOut, newClient, quoteParameter } from "../../sql";

export interface Address extends Pick<
    Source,
    "host" | "database" | "username" | "tls" | "authority"
> {
    readonly port?: number;
    readonly password?: string;
    /** The members' certificate and its key, which a member requires of the superuser. That login also switches event triggers off. */
    readonly identity?: { readonly cert: string; readonly key: string };
    /** Whether the session keeps all settings of the server, as an application's does. Only for a login without privileges. */
    readonly isPlain?: true;
}

/** The time limit of a statement that reads the catalog, in seconds. */
const QUERY_SECONDS = 60;

/** These hold from the login on. */
const START_OPTIONS = [
    ...["role=none", "statement_timeout=0", "lock_timeout=0", "default_transaction_read_only=off"],
    ...[
        "idle_in_transaction_session_timeout=0",
        "idle_session_timeout=0",
        "local_preload_libraries=",
    ],
]
    .map((setting) => `-c ${setting}`)
    .join(" ");

/**
 * These are set by the first statement, so that `pg_settings.reset_val` still shows what other clients get. With them each value has one
 * text, which has all of its digits.
 */
const SETTINGS = `SET search_path = pg_catalog, pg_temp; SET standard_conforming_strings = on; SET quote_all_identifiers = off;
    SET row_security = off; SET exit_on_error = off; SET jit = off; SET default_transaction_isolation = 'read committed';
    SET DateStyle = 'ISO, MDY'; SET IntervalStyle = postgres; SET TimeZone = UTC; SET extra_float_digits = 3; SET bytea_output = hex;
    SET lc_monetary = 'C'; SET xmloption = content; SET array_nulls = on; SET transform_null_equals = off; SET synchronous_commit = on;
    SELECT set_config(name, '0', false) FROM pg_settings WHERE name = 'transaction_timeout';
    SELECT set_config('client_encoding', 'SQL_ASCII', false) WHERE getdatabaseencoding() = 'SQL_ASCII'`;

/** Lets a session compute as the database's clients do. A function may be marked IMMUTABLE, and still depend on these. */
export const AS_CLIENTS =
    "RESET TimeZone; RESET DateStyle; RESET IntervalStyle; RESET extra_float_digits; RESET bytea_output";

/** PostgreSQL's code of an error. */
export const codeOf = (error: unknown): string | undefined => (error as { code?: string }).code;

export class Session {
    private constructor(private readonly client: pg.Client) {}

    public static async open(address: Address, more: { replication?: "database" } = {}) {
        const { host, port, database, username, password, tls, authority, identity } = address;
        const ssl = tls !== "off" && {
            // Without it, Node.js would compare the certificate of an address with "localhost".
            host,
            ca: authority,
            ...identity,
            rejectUnauthorized: tls !== "required",
            ...(tls === "verify-ca" && { checkServerIdentity: () => undefined }),
        };
        const client = newClient({
            ...{ host, port, database, user: username, password, ssl, ...more },
            ...(!address.isPlain && {
                options: START_OPTIONS + (identity ? " -c event_triggers=off" : ""),
            }),
            enableChannelBinding: true,
            connectionTimeoutMillis: 10_000,
            keepAlive: true,
            keepAliveInitialDelayMillis: 10_000,
        });
        const session = new Session(client);
        if (authority === undefined) session.refuseClearText();
        try {
            await client.connect();
            if (!address.isPlain) await session.run(SETTINGS);
        } catch (error) {
            session.end();
            throw error;
        }
        return session;
    }

    /** Opens a session for one piece of work. */
    public static async with<T>(
        address: Address,
        work: (session: Session) => Promise<T>,
    ): Promise<T> {
        const session = await Session.open(address);
        return work(session).finally(() => session.end());
    }

    public async rows<Row extends object>(text: string, ...values: unknown[]): Promise<Row[]> {
        return (await this.client.query<Row>(limited(text, QUERY_SECONDS), values)).rows;
    }

    /** The first value of each row. */
    public async column<Value = string>(text: string, ...values: unknown[]): Promise<Value[]> {
        return (await this.rows(text, ...values)).map((row) => Object.values(row)[0] as Value);
    }

    public async value<Value = string>(text: string, ...values: unknown[]): Promise<Value> {
        return (await this.column<Value>(text, ...values))[0]!;
    }

    /** Runs several statements. */
    public async run(text: string, seconds = QUERY_SECONDS): Promise<void> {
        await this.client.query(limited(text, seconds));
    }

    /** Runs a command of the replication protocol without a time limit, and resolves to its row. */
    public async command<Row extends object>(text: string): Promise<Row> {
        return (await this.client.query<Row>(text)).rows[0]!;
    }

    /** Runs COPY ... TO STDOUT. */
    public eachRow(statement: string, use: (row: Buffer) => void): Promise<void> {
        return copyRows(this.client, statement, use);
    }

    /** Copies a table, with its list of columns, into the same table of another session. `check` ends before that one gets a row. */
    public async copyInto(
        target: Session,
        table: string,
        check: () => Promise<void>,
    ): Promise<void> {
        await pipeline(
            this.client.query(copyTo(`COPY ${table} TO STDOUT`)),
            async function* (chunks: AsyncIterable<Buffer>) {
                let checked: Promise<void> | undefined;
                for await (const chunk of chunks) {
                    await (checked ??= check());
                    yield chunk;
                }
            },
            target.client.query(copyFrom(`COPY ${table} FROM STDIN`)),
        );
    }

    public end(): void {
        logOut(this.client);
    }

    /** A server that was not verified must not get the password itself. */
    private refuseClearText(): void {
        const { connection } = this.client;
        connection.prependListener("authenticationCleartextPassword", () =>
            connection.stream.destroy(
                new Error(
                    "the server asks for the password in clear text, which needs quorum:origin.server.tls verify. Set that, or let the server ask for SCRAM",
                ),
            ),
        );
    }
}

/** 0: no limit. */
const limited = (text: string, seconds: number): pg.QueryConfig =>
    ({ text, query_timeout: seconds * 1000 }) as pg.QueryConfig;

const SSL_MODES = {
    verify: "verify-full",
    "verify-ca": "verify-ca",
    required: "require",
    off: "disable",
};

/** The connection string by which PostgreSQL's own programs log in as a {@link Session} does. */
export function connectionString(
    address: Address,
    more: Readonly<Record<string, string | undefined>>,
): string {
    const { host, port = 5432, database, username, tls, authority } = address;
    const parameters = {
        ...{ host, port: `${port}`, dbname: database, user: username, sslmode: SSL_MODES[tls] },
        ...{ connect_timeout: "10", options: START_OPTIONS, ...more },
        require_auth: authority === undefined ? "!password" : undefined,
    };
    return Object.entries(parameters)
        .flatMap(([name, value]) => (value === undefined ? [] : `${name}=${quoteParameter(value)}`))
        .join(" ");
}

/** A dump does not set these, and the database's own values would change the meaning of its texts. */
const DUMP_OPTIONS = `${START_OPTIONS} -c array_nulls=on -c transform_null_equals=off -c IntervalStyle=postgres`;

/** The options of pg_dump or pg_restore for a login. The password and the CA are in files, whose names begin with `name`. */
export function loginOptions(runner: Runner, name: string, address: Address): string[] {
    const { password, authority } = address;
    const files = {
        passfile:
            password &&
            runner.file(`${name}-password`, `*:*:*:*:${password.replaceAll(/[:\\]/g, "\\$&")}\n`),
        sslrootcert: authority && runner.file(`${name}-ca.crt`, authority),
    };
    return [
        "--no-password",
        `--dbname=${connectionString(address, { ...files, application_name: "quorum", options: DUMP_OPTIONS })}`,
    ];
}
