// A session of the jobs for users and of the dumps, by PostgreSQL's driver. All values stay the text that the server has sent, so none is rounded.

import pg from "pg";
import { logOut, newClient } from "../../postgresql/pod/sql";

export type Values = readonly (string | null)[];

export interface Session {
    /** Resolves to the rows of one statement. Those of several statements are left out. */
    rows<Column extends string>(text: string): Promise<Record<Column, string>[]>;
    /** Passes each row of a query on as it arrives. */
    each(text: string, use: (row: Values) => void): Promise<void>;
}

/** Whether the server would refuse the statement again. These codes are those of a conflict, and of a member that is away. */
export const isRefusal = (error: unknown): boolean =>
    error instanceof pg.DatabaseError && !/^(40|08|5[378])/.test(error.code ?? "");

const AS_TEXT = { getTypeParser: () => (text: string) => text };

/** The user is root, unless `target` names another one. */
export async function inSession<T>(
    target: pg.ClientConfig,
    work: (session: Session) => Promise<T>,
): Promise<T> {
    const client = newClient({
        ...{ user: "root", database: "system", types: AS_TEXT, ...target },
        ...{
            connectionTimeoutMillis: 30_000,
            keepAlive: true,
            keepAliveInitialDelayMillis: 10_000,
        },
    });
    try {
        await client.connect();

        return await work({
            rows: async <Column extends string>(text: string) => {
                const result = await client.query<Record<Column, string>>(text);
                return Array.isArray(result) ? [] : result.rows;
            },
            each: (text, use) =>
                new Promise((resolve, reject) => {
                    const query = new pg.Query({ text, rowMode: "array" } as pg.QueryArrayConfig);
                    query.on("row", (row: Values) => {
                        try {
                            use(row);
                        } catch (error) {
                            client.connection.stream.destroy(error as Error);
                        }
                    });
                    client
                        .query(query)
                        .on("end", () => resolve())
                        .on("error", reject);
                }),
        });
    } finally {
        logOut(client);
    }
}
