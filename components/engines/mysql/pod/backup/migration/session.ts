// Sessions with the old server, the new cluster and the private server of the copy. No other file of the migration uses the driver.

import type { Connection, ConnectionOptions } from "mysql2";
import { connect, type Socket } from "node:net";
import type { Cluster } from "../../../../../pod/backup/cluster";
import type { Source } from "../../../../../pod/backup/migration/source";
import { DriverConnection, errorNumber } from "../../sql";

/** A value as the server has it, without any conversion. */
export type Bytes = Buffer | null;

/** The time limit of a statement that reads no table of the application, in seconds. */
const STATEMENT_SECONDS = 30;
const LOGIN_SECONDS = 10;

/**
 * The same on every server, whatever its settings. Results are not converted to another character set. The SQL mode accepts every value
 * that a table can have, and lets a backslash escape in texts.
 */
export const SESSION = `SET NAMES utf8mb4, character_set_results=binary, session_track_system_variables='', time_zone='+00:00',
    sql_mode='NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES,NO_ENGINE_SUBSTITUTION', lc_messages='en_US', autocommit=ON,
    completion_type=NO_CHAIN, transaction_read_only=OFF, transaction_isolation='REPEATABLE-READ', max_execution_time=0, sql_big_selects=ON,
    sql_select_limit=18446744073709551615, sql_safe_updates=OFF, sql_quote_show_create=ON, group_concat_max_len=1073741824,
    information_schema_stats_expiry=0, lock_wait_timeout=10, wait_timeout=86400, net_write_timeout=3600
    /*!80030 , show_gipk_in_create_table_and_information_schema=ON */`;

/** The number of an error that a server has sent; 0 for any other error. */
export const numberOf = (error: unknown): number => errorNumber(error) ?? 0;

/** Handles the errors with these numbers, and passes all others on. */
export const tolerating =
    (...numbers: readonly number[]) =>
    (error: unknown): false => {
        if (numbers.includes(numberOf(error))) return false;
        throw error;
    };

/** The driver sends each character of its character set BINARY as one byte. So it needs no table of any other character set. */
const bytewise = (text: string | Buffer): string => Buffer.from(text).toString("latin1");

/** It sends one statement at a time, reads no local file, and never sends its password by the clear-text plugin. */
export class Session extends DriverConnection {
    private constructor(
        socket: Socket,
        options: ConnectionOptions,
        /** The application's database on this server. */
        public readonly database: string,
    ) {
        super(socket, {
            ...{ ...options, user: bytewise(options.user!) },
            ...{ charset: "BINARY", rowsAsArray: true, flags: ["-LOCAL_FILES"] },
        });
    }

    /** `first` is the session's first statement. */
    public static async open(
        options: ConnectionOptions,
        database: string,
        first = SESSION,
    ): Promise<Session> {
        const { socketPath, host = "", port = 3306 } = options;
        const socket = socketPath
            ? connect(socketPath)
            : connect({
                  host,
                  port,
                  noDelay: true,
                  keepAlive: true,
                  keepAliveInitialDelay: 30_000,
              });
        // For an IP address the driver gives TLS no name, and TLS would verify the name "localhost" in place of this one.
        const session = new Session(Object.assign(socket, { _host: host }), options, database);
        await session.run(first, LOGIN_SECONDS).catch((error: unknown) => {
            session.end();
            throw error;
        });
        return session;
    }

    /** Passes each row to `take`, and reads on when its promise is fulfilled. */
    public each(
        statement: string | Buffer,
        take: (row: Bytes[]) => unknown,
        seconds = Infinity,
    ): Promise<void> {
        return this.send(seconds, (driver, settle) => {
            driver
                .query({ sql: bytewise(statement), typeCast: false })
                .on("error", (error) => {
                    error.message = Buffer.from(error.message, "latin1").toString();
                    settle(error);
                })
                .on("result", (row: unknown) => Array.isArray(row) && this.pass(driver, row, take))
                .on("end", () => settle(null));
        });
    }

    private pass(driver: Connection, row: unknown[], take: (row: Bytes[]) => unknown): void {
        try {
            const taking = take(row as Bytes[]);
            if (!(taking instanceof Promise)) return;
            driver.pause();
            taking.then(
                () => driver.resume(),
                (error: unknown) => this.end(error as Error),
            );
        } catch (error) {
            this.end(error as Error);
        }
    }

    public run(statement: string | Buffer, seconds = STATEMENT_SECONDS): Promise<void> {
        return this.each(statement, () => undefined, seconds);
    }

    public async bytes(query: string, seconds = STATEMENT_SECONDS): Promise<Bytes[][]> {
        const rows: Bytes[][] = [];
        await this.each(query, (row) => rows.push(row), seconds);
        return rows;
    }

    /** The rows as texts. NULL is the empty text. */
    public async rows(query: string, seconds?: number): Promise<string[][]> {
        const rows = await this.bytes(query, seconds);
        return rows.map((row) => row.map((value) => value?.toString() ?? ""));
    }

    /** The first column. */
    public async list(query: string): Promise<string[]> {
        return (await this.rows(query)).map(([first]) => first!);
    }

    public async value(query: string, seconds?: number): Promise<string> {
        return (await this.rows(query, seconds))[0]?.[0] ?? "";
    }

    /** A logout would wait for the statement that runs. */
    public override close(): void {
        if (this.isBusy) this.end();
        else super.close();
    }
}

/** By the driver's code of an error. */
const REMEDIES: Partial<Record<string, string>> = {
    HANDSHAKE_SSL_ERROR:
        "Correct ca.crt in the Secret. If the certificate has another name, set quorum:origin.server.tls verify-ca",
    HANDSHAKE_NO_SSL_SUPPORT: "Turn TLS on there, or set quorum:origin.server.tls off",
    ER_ACCESS_DENIED_ERROR: "Correct username and password in the Secret",
    ER_UNKNOWN_SYSTEM_VARIABLE: "It must be MySQL 8.0.22 or newer",
};

export function openOld(source: Source): Promise<Session> {
    const { host, port, username, password, database, tls, authority } = source;
    const ssl = {
        rejectUnauthorized: tls !== "required",
        verifyIdentity: tls === "verify",
        ...(authority && { ca: authority }),
    };
    const login = { host, port, user: username, password };
    // Without TLS, a server that has not seen the password since its start takes it only encrypted with its own key.
    const protection = tls === "off" ? { allowPublicKeyRetrieval: true } : { ssl };
    const opening = Session.open({ ...login, ...protection }, database);
    return opening.catch((error: unknown) => {
        const { code = "", message } = error as NodeJS.ErrnoException;
        const remedy = REMEDIES[code];
        throw new Error(`no login to ${host}: ${message}${remedy ? `. ${remedy}` : ""}`);
    });
}

export interface Login {
    readonly user: string;
    readonly password: string;
}

/** A session with a member, or with the one behind the Service for writes. Default: as Quorum's administrator. */
export async function openMember(cluster: Cluster, host: string, database: string, login?: Login) {
    const ssl = { ca: await cluster.authority(), rejectUnauthorized: true, verifyIdentity: true };
    login ??= { user: "quorum", password: (await cluster.passwords())("admin") };
    return Session.open({ host, ssl, ...login }, database);
}
