// How Quorum writes SQL for PostgreSQL, and its two ways to send it: the driver pg, and the client psql. The driver's sessions have their own
// settings and checks: session.ts for agents and jobs, backup/migration/session.ts for migrations.

import pg from "pg";
import { CommandError, type Runner, type RunOptions } from "../../../pod/runner";
import { sleep, SYSTEM_CLOCK } from "../../../pod/wait";
import { SESSION_OPTIONS } from "./session-options";

/** The code of a login that finds all connections in use. The server has accepted the password by then. */
export const TOO_MANY_CONNECTIONS = "53300";

/** The name of a role, a database or another object. */
export const quoteName = (name: string): string => pg.escapeIdentifier(name);

/** A string, with any value of `standard_conforming_strings`. */
export const quoteString = (text: string): string => pg.escapeLiteral(text);

/** The value of a parameter in a connection string. It is no SQL. */
export const quoteParameter = (value: string): string => `'${value.replaceAll(/['\\]/g, "\\$&")}'`;

/** An expression for a position in the WAL as a number of bytes, which is exact up to 8 PiB. */
export const inBytes = (lsn: string): string => `(${lsn} - '0/0')::float8`;

/** A client of the driver that has not connected yet, so that the caller can watch the login. */
export function newClient(config: pg.ClientConfig): pg.Client {
    const client = new pg.Client({ ...config, application_name: "quorum" });
    // The next statement reports a lost connection.
    client.on("error", () => undefined);
    return client;
}

export const logOut = (client: pg.Client): void => void client.end().catch(() => undefined);

/** Runs COPY ... TO STDOUT. The server sends each row in a message of its own. */
export const copyRows = (client: pg.Client, statement: string, use: (row: Buffer) => void) =>
    new Promise<void>((resolve, reject) => {
        const query = Object.assign(new pg.Query(statement), {
            handleCopyData: ({ chunk }: { chunk: Buffer }) => use(chunk),
        });
        client
            .query(query)
            .on("end", () => resolve())
            .on("error", reject);
    });

/** Whether the CONNECTION LIMIT of its role or its database refuses a login. The text would depend on `lc_messages`. */
const isOverOwnLimit = (error: unknown): boolean =>
    ["InitializeSessionUserId", "CheckMyDatabase"].includes((error as { routine: string }).routine);

/** How long a login is tried that finds no free connection, at most, and the pause between two attempts. In seconds. */
const CROWDED = { seconds: 30, pause: 0.01 };

/**
 * Repeats a login while no connection is free. A client takes a reserved one too, from the beginning of its login until it is refused. So a
 * pool that is too large and tries again at once uses up the reserve for most of the time.
 */
export async function whileCrowded<T>(logIn: () => Promise<T>, seconds = Infinity): Promise<T> {
    const isCrowded = (error: unknown) =>
        error instanceof CommandError
            ? /^psql: error: connection to server .*(too many clients|slots are reserved)/m.test(
                  error.errors,
              )
            : (error as { code?: string }).code === TOO_MANY_CONNECTIONS && !isOverOwnLimit(error);
    const end = SYSTEM_CLOCK.now() + Math.min(seconds, CROWDED.seconds);
    for (;;) {
        try {
            return await logIn();
        } catch (error) {
            if (SYSTEM_CLOCK.now() >= end || !isCrowded(error)) throw error;
        }
        await sleep(CROWDED.pause);
    }
}

const PSQL_OPTIONS = ["--no-psqlrc", "--quiet", "--tuples-only", "--no-align", "--no-password"];

/**
 * Runs statements, and resolves to the output: a line for each row, with `|` between values. Settings of a database's owner do not reach
 * the session. A login without privileges can have them by `options=''` in its connection string.
 */
export async function psql(runner: Runner, connection: string, input: string, limit?: RunOptions) {
    const strict = ["--set=ON_ERROR_STOP=1", "--set=VERBOSITY=terse"];
    const session = `options=${quoteParameter(SESSION_OPTIONS)} ${connection}`;
    const command = ["psql", ...PSQL_OPTIONS, ...strict, session];
    const run = () => runner.run(command, { input, ...limit });
    return (await whileCrowded(run, limit?.seconds)).trim();
}
