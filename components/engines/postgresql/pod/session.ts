// The one way in which agents and jobs open a session: with a member, with the pod's own server, and with PgBouncer's console.

import type pg from "pg";
import { SESSION_OPTIONS } from "./session-options";
import { SQL_PORT } from "./plans";
import { logOut, newClient } from "./sql";

const CONNECT_SECONDS = 5;

/** The code of a login whose password the server refuses. */
export const WRONG_PASSWORD = "28P01";

interface Target {
    /** A host name, an address, or the folder of a socket. */
    readonly host: string;
    readonly port?: number;
    readonly database: string;
    readonly user: string;
    /** The time limit of each statement; 0 for none. */
    readonly seconds: number;
}

export type Login = Target &
    (
        | { readonly to: "socket"; readonly options?: string; readonly replication?: "true" }
        | {
              readonly to: "member";
              readonly password: string;
              /** The certificate of the CA that has signed the server's. */
              readonly authority: string;
              /** The members' certificate and its key, without which the superuser cannot log in. */
              readonly identity?: { readonly cert: string; readonly key: string };
              /** The name in the server's certificate, if `host` is an address. */
              readonly certifiedAs?: string;
              readonly replication?: "true";
          }
        | {
              readonly to: "pooler";
              readonly password: string;
              /** The certificate of the pooler's own CA. */
              readonly authority: string;
              /** The name in the pooler's certificate, which has no address of an instance. Default: `host`. */
              readonly certifiedAs?: string;
          }
    );

export interface Session {
    /** Resolves to the rows of one statement. Several statements run in one transaction, and their rows are left out. */
    rows<Row extends object>(text: string, ...values: unknown[]): Promise<Row[]>;
    end(): void;
}

/** Resolves to the column `name` of a statement's rows. */
export const namesOf = async (session: Session, statement: string): Promise<string[]> =>
    (await session.rows<{ name: string }>(statement)).map(({ name }) => name);

export async function openSession(login: Login): Promise<Session> {
    const { host, port = SQL_PORT, database, user, seconds } = login;
    let hasProved = login.to === "socket";
    const client = newClient({
        ...{ host, port, database, user, ...transportOf(login) },
        password: () => (login.to === "socket" ? "" : login.password),
        connectionTimeoutMillis: Math.min(seconds || Infinity, CONNECT_SECONDS) * 1000,
        query_timeout: seconds * 1000,
    });
    // The driver only prefers SCRAM with channel binding, and accepts whatever the server asks for. These listeners require it, like
    // libpq's channel_binding=require: the server must know the password, and be the other end of the same TLS connection.
    const mechanism = login.to === "member" ? "SCRAM-SHA-256-PLUS" : "SCRAM-SHA-256";
    // They run before the driver's own, and close the connection: the driver asks for the password only once, and then keeps it.
    const refuse = () =>
        client.connection.stream.destroy(
            new Error(
                `${host} asks for the password in a way that does not protect it: check where that name leads, and that pg_hba.conf is unchanged`,
            ),
        );
    client.connection
        .on("authenticationSASL", ({ mechanisms }: { mechanisms: string[] }) => {
            if (!mechanisms.includes(mechanism)) refuse();
        })
        .on("authenticationCleartextPassword", refuse)
        .on("authenticationMD5Password", refuse)
        // The driver ends the login if this message has no valid proof.
        .on("authenticationSASLFinal", () => (hasProved = true));
    const end = () => logOut(client);
    try {
        await client.connect();
        if (!hasProved)
            throw new Error(
                `${host} has not proved that it knows the password: check where that name leads, and that pg_hba.conf is unchanged`,
            );
    } catch (error) {
        end();
        throw error;
    }
    return {
        rows: async <Row extends object>(text: string, ...values: unknown[]) => {
            const result = await client.query<Row>(text, values);
            return Array.isArray(result) ? [] : result.rows;
        },
        end,
    };
}

function transportOf(login: Login): pg.ClientConfig {
    switch (login.to) {
        case "socket":
            return {
                options: login.options ?? SESSION_OPTIONS,
                ...(login.replication && { replication: login.replication }),
            };
        case "member":
            return {
                // An event trigger may call a function of the database's owner. Only the superuser may switch them off.
                options: `${SESSION_OPTIONS}${login.identity ? " -c event_triggers=off" : ""}`,
                // Without `host`, Node.js would compare the certificate of an address with "localhost".
                ssl: {
                    host: login.certifiedAs ?? login.host,
                    ca: login.authority,
                    ...login.identity,
                },
                enableChannelBinding: true,
                ...(login.replication && { replication: login.replication }),
            };
        case "pooler":
            return { ssl: { host: login.certifiedAs ?? login.host, ca: login.authority } };
    }
}
