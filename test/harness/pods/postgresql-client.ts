// The workload's client for PostgreSQL.
import pg from "pg";
import type { EngineClient, Session } from "./workload.js";

/** Time limit of a request, in milliseconds. A slower write counts as failed. */
const TIMEOUT = 2000;

/** Query for the ids of all rows. It has a longer time limit, because after hours there are some hundred thousand rows. */
const ALL_IDS = { text: "SELECT id FROM writes", query_timeout: 10 * TIMEOUT };

/** Connects as the application's user. The column `id` is not unique, so that duplicated rows can be seen. */
export function postgresqlClient(
    password: string,
    user = "app",
    database = "app",
    timeout = TIMEOUT,
    port = 5432,
): EngineClient {
    const open = async (host: string): Promise<pg.Client> => {
        const client = new pg.Client({
            host,
            port,
            user,
            password,
            database,
            ssl: { rejectUnauthorized: false },
            connectionTimeoutMillis: timeout,
            query_timeout: timeout,
        });
        // Errors of an idle connection appear at its next use.
        client.on("error", () => undefined);
        await client.connect();
        return client;
    };
    return {
        connect: async (host): Promise<Session> => {
            const client = await open(host);
            return {
                write: async (id) => {
                    await client.query("INSERT INTO writes (id) VALUES ($1)", [id]);
                },
                read: async () => {
                    await client.query("SELECT max(n) FROM writes");
                },
                ids: async () => {
                    const { rows } = await client.query<{ id: string }>(ALL_IDS);
                    return rows.map(({ id }) => Number(id));
                },
                close: () => {
                    // Not awaited, because a server without power never answers.
                    void client.end().catch(() => undefined);
                    return Promise.resolve();
                },
            };
        },
        prepare: async (host) => {
            const client = await open(host);
            await client.query(
                "CREATE TABLE IF NOT EXISTS writes (n BIGSERIAL PRIMARY KEY, id BIGINT NOT NULL)",
            );
            await client.end();
        },
    };
}
