// The workload's client for MySQL.
import mysql from "mysql2/promise";
import type { Namespace } from "./kubernetes.js";
import type { EngineClient, Session } from "./workload.js";

/** The member that the cluster record names as primary. In the tests a database cluster has the same name as its namespace. */
export async function primaryOfRecord(namespace: Namespace): Promise<string> {
    const record = await namespace.get<{ metadata: { annotations: Record<string, string> } }>(
        "endpointslice",
        `${namespace.name}-write`,
    );
    return record.metadata.annotations["quorum.dev/primary"]!;
}

/** Time limit of a request, in milliseconds. A slower write counts as failed. */
const TIMEOUT = 2000;

/** Connects as an application does. */
export const openConnection = (
    host: string,
    password: string,
    more: mysql.ConnectionOptions = {},
): Promise<mysql.Connection> =>
    mysql.createConnection({
        host,
        user: "app",
        password,
        database: "app",
        ssl: { rejectUnauthorized: false },
        ...more,
    });

/** Connects as the application's user. The column `id` is not unique, so that duplicated rows can be seen. */
export function mysqlClient(password: string, user = "app", database = "app"): EngineClient {
    const connect = async (host: string): Promise<Session> => {
        const connection = await openConnection(host, password, {
            user,
            database,
            connectTimeout: TIMEOUT,
        });
        // Errors of an idle connection appear at its next use.
        connection.on("error", () => undefined);
        return sessionOf(connection);
    };
    return {
        connect,
        prepare: async (host) => {
            const connection = await openConnection(host, password, { user, database });
            await connection.query(
                "CREATE TABLE IF NOT EXISTS writes (n BIGINT AUTO_INCREMENT PRIMARY KEY, id BIGINT NOT NULL)",
            );
            connection.destroy();
        },
    };
}

/** The workload's statements on an open connection. */
export function sessionOf(connection: mysql.Connection): Session {
    return {
        write: async (id) => {
            await connection.query({
                sql: "INSERT INTO writes (id) VALUES (?)",
                values: [id],
                timeout: TIMEOUT,
            });
        },
        read: async () => {
            await connection.query({ sql: "SELECT MAX(n) FROM writes", timeout: TIMEOUT });
        },
        ids: async () => {
            const [rows] = await connection.query({
                sql: "SELECT id FROM writes",
                timeout: 10 * TIMEOUT,
            });
            return (rows as { id: number }[]).map(({ id }) => id);
        },
        close: () => {
            connection.destroy();
            return Promise.resolve();
        },
    };
}
