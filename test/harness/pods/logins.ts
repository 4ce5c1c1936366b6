// Sessions of an application that has only its Secret, by the usual driver of each engine. Every session verifies its server.
import { MongoClient } from "mongodb";
import mysql from "mysql2/promise";
import { Resolver } from "node:dns/promises";
import { connect } from "node:net";
import pg from "pg";
import { DNS_ADDRESS } from "../../../sandbox/index.js";
import type { Namespace } from "./kubernetes.js";
import { lookupAt } from "./mongodb-client.js";

/** The content of a binding's Secret. */
export type Login = Readonly<
    Record<"type" | "host" | "port" | "username" | "password" | "connection" | "ca.crt", string>
> & {
    /** The address of a server outside of the sandbox. Default: what the sandbox's DNS answers. */
    readonly address?: string;
};

export async function loginIn(namespace: Namespace, secret: string): Promise<Login> {
    const { data } = await namespace.get<{ data: Record<string, string> }>("secret", secret);
    const entries = Object.entries(data).map(([key, value]) => [key, atob(value)]);
    return Object.fromEntries(entries) as Login;
}

/** SQL, or a command of MongoDB with its database as `$db`. */
export type Statement = string | Readonly<Record<string, unknown>>;

export interface Session {
    /** Resolves to the rows, or to the documents of a cursor. */
    readonly run: (statement: Statement) => Promise<Record<string, unknown>[]>;
    readonly close: () => Promise<void>;
}

/** Logs in to a database. With `host`, the session is with that server, and not with the primary. */
export async function logIn(login: Login, database: string, host = login.host): Promise<Session> {
    const { username: user, password, "ca.crt": ca } = login;
    if (login.type === "mongodb") return logInToMongodb(login, database, host);
    const resolver = new Resolver();
    resolver.setServers([DNS_ADDRESS]);
    const address = login.address ?? (await resolver.resolve4(host))[0];
    const port = Number(login.port);
    if (login.type === "mysql") {
        const connection = await mysql.createConnection({
            ...{ host, user, password, database },
            stream: connect({ host: address, port }),
            ssl: { ca, verifyIdentity: true },
        });
        connection.on("error", () => undefined);
        return {
            run: async (sql) => [(await connection.query(sql as string))[0]].flat() as never,
            close: () => {
                connection.destroy();
                return Promise.resolve();
            },
        };
    }
    const ssl = { ca, servername: host };
    const client = new pg.Client({ host: address, port, user, password, database, ssl });
    client.on("error", () => undefined);
    await client.connect();
    return {
        run: async (sql) => [await client.query(sql as string)].flat().at(-1)!.rows as never,
        close: () => client.end(),
    };
}

export function connectToMongodb(login: Login, host = login.host): Promise<MongoClient> {
    const url = new URL(login.connection);
    url.password = login.password;
    url.searchParams.delete("tlsCAFile");
    if (host !== login.host) {
        url.hostname = host;
        url.searchParams.set("directConnection", "true");
    }
    const options = { ca: login["ca.crt"], lookup: lookupAt(DNS_ADDRESS), maxPoolSize: 1 };
    if (login.address !== undefined) {
        url.hostname = login.address;
        Object.assign(options, { directConnection: true, servername: host });
    }
    return new MongoClient(url.href, options).connect();
}

async function logInToMongodb(login: Login, database: string, host: string): Promise<Session> {
    const client = await connectToMongodb(login, host);
    return {
        run: async (statement) => {
            const { $db = database, ...command } = statement as { $db?: string };
            const { cursor, writeErrors } = (await client.db($db).command(command)) as {
                cursor?: { firstBatch: never[] };
                writeErrors?: { errmsg: string }[];
            };
            if (writeErrors) throw new Error(writeErrors[0]!.errmsg);
            return cursor?.firstBatch ?? [];
        },
        close: () => client.close(),
    };
}

/** Runs statements in a new session, and resolves to the rows of the last one. */
export async function runAs(login: Login, database: string, ...statements: readonly Statement[]) {
    const session = await logIn(login, database);
    try {
        let rows: Record<string, unknown>[] = [];
        for (const statement of statements) rows = await session.run(statement);
        return rows;
    } finally {
        await session.close();
    }
}

/** A server's words for a missing right, and for a refused login. Any other error shows a mistake in a test. */
const DENIED =
    /permission denied|is not a .*role admin|password is expired|does not have \w+ privilege|only users with the admin role|too many connections for role|must be (owner|superuser|able to)|denied to|access denied|not authorized|authentication failed|not permitted to log in|account is locked|requires a valid client certificate/i;

/** Resolves to false if the server refuses the work for lack of a right. */
export const isAllowed = (work: Promise<unknown>): Promise<boolean> =>
    work.then(
        () => true,
        (error: unknown) => {
            if (DENIED.test(String(error))) return false;
            throw error;
        },
    );
