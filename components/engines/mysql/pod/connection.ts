// Connections to MySQL servers, for agents and jobs: to the member's own by its socket, and to other members' by verified TLS.

import { lookup } from "node:dns/promises";
import { connect } from "node:net";
import { within } from "../../../pod/wait";
import { DriverConnection, errorNumber, type Sql } from "./sql";

export interface Session {
    /** A statement without a time limit waits as long as the server takes. */
    readonly sql: Sql;
    readonly isOpen: boolean;
    close(): void;
}

export interface Login {
    readonly user: string;
    readonly password: string;
    /** The session's default database. */
    readonly database?: string;
}

/** `authority` is the certificate of the members' CA. With `address`, the host's name is only verified, and not looked up. */
export type Destination =
    | { readonly socketPath: string }
    | {
          readonly host: string;
          readonly port: number;
          readonly authority: string;
          readonly address?: string;
      };

/** The way to the servers. Tests have an imitation. */
export interface Network {
    /** Logs in and sends the session's first statement, within so many seconds. */
    open(to: Destination, login: Login, first: string, seconds: number): Promise<Session>;
    /** The IP address of a host. */
    addressOf(host: string): Promise<string>;
}

/** Time limits in seconds. A lost machine must not delay a survey for long. A resolver waits 5 s for each of its attempts. */
const LIMIT = { connect: 3, lookup: 15 };

/**
 * Session variables that quorum:settings may change for clients. Quorum's own sessions have the same values on every server: InnoDB's times
 * are in the system's time zone, statements have "text" and backslashes, and errors are read in English. The driver must not follow the
 * character set.
 */
export const SESSION =
    "SET time_zone='SYSTEM', sql_mode='TRADITIONAL', lc_messages='en_US', autocommit=ON, completion_type=NO_CHAIN, " +
    "transaction_read_only=OFF, max_execution_time=0, sql_big_selects=ON, session_track_system_variables=''";
/** For a session that only asks. Otherwise a new primary delays its queries until it has applied the backlog of the previous one. */
export const ASKING_SESSION = `${SESSION}, group_replication_consistency='EVENTUAL'`;

const TOO_MANY_CONNECTIONS = 1040;

/** Whether applications hold every connection of a server. Its reserved port still lets Quorum's accounts in. */
export const isCrowded = (error: unknown): boolean => errorNumber(error) === TOO_MANY_CONNECTIONS;

/** Runs `work` in a session, and logs out. `seconds` is the time limit of each statement that has none of its own. */
export async function using<T>(
    opening: Promise<Session>,
    seconds: number | undefined,
    work: (sql: Sql) => Promise<T>,
): Promise<T> {
    const session = await opening;
    try {
        return await work((statement, limit = seconds) => session.sql(statement, limit));
    } finally {
        session.close();
    }
}

class Connection extends DriverConnection implements Session {
    public readonly sql: Sql = <Row>(statement: string, seconds = Infinity) =>
        this.send<Row[]>(seconds, (driver, settle) =>
            driver.query(statement, (error, rows) => settle(error, rows as Row[])),
        );
}

/** A client sends its password to the other end, so the server's certificate is verified first. */
async function connectTo(to: Destination, login: Login): Promise<Connection> {
    if ("socketPath" in to) return new Connection(connect(to.socketPath), { ...to, ...login });
    const { host, port, authority } = to;
    const ssl = { ca: authority, rejectUnauthorized: true, verifyIdentity: true };
    const socket = connect({ host: to.address ?? (await addressOf(host)), port, noDelay: true });
    const connection = new Connection(socket, { host, port, ssl, ...login });
    const late = setTimeout(() => connection.end(), LIMIT.connect * 1000);
    for (const event of ["connect", "close"]) socket.once(event, () => clearTimeout(late));
    return connection;
}

const lookups = new Map<string, Promise<{ address: string }>>();

/** Callers share a running lookup, because Node.js runs two at a time and cannot cancel one. */
async function addressOf(host: string): Promise<string> {
    const running = lookups.get(host) ?? lookup(host, 4).finally(() => lookups.delete(host));
    lookups.set(host, running);
    return (await within(LIMIT.lookup, running)).address;
}

export const NETWORK: Network = {
    addressOf,
    async open(to, login, first, seconds) {
        const connection = await connectTo(to, login);
        try {
            await connection.sql(first, seconds);
            return connection;
        } catch (error) {
            connection.end();
            throw error;
        }
    },
};
