// The workload's client for the simulated YugabyteDB: its SQL port accepts HTTP with JSON.
import { kubectl } from "../../../sandbox/index.js";
import { ask, type Table } from "../../../sandbox/simulators/shared/index.js";
import type { EngineClient, Session } from "./workload.js";

/** Time limit of a request, in milliseconds. A slower write counts as failed. */
const TIMEOUT = 2000;
/**
 * Time limit for creating the table, in milliseconds. It is longer, because the simulator may still form the group that stores the rows.
 */
const PREPARE_TIMEOUT = 30_000;
const PORT = 5433;

/** Connects as the application's user. The tests use addresses, so the certificate is verified for the name of the cluster. */
export function yugabytedbClient(cluster: string): (password: string) => EngineClient {
    return (password) => {
        let authority: Promise<string> | undefined;
        const run = async (host: string, statement: string, timeout = TIMEOUT): Promise<Table> => {
            authority ??= authorityOf(cluster);
            const tls = {
                ca: await authority,
                servername: `${cluster}.${cluster}.svc.cluster.local`,
            };
            const request = { user: "app", password, statement };
            try {
                return await ask<Table>({ host, port: PORT, tls }, "/sql", request, timeout);
            } catch (error) {
                // A new stack has a new CA.
                authority = undefined;
                throw error;
            }
        };
        return {
            connect: (host): Promise<Session> =>
                Promise.resolve({
                    write: async (id) => {
                        await run(host, `INSERT INTO writes (id) VALUES (${id})`);
                    },
                    read: async () => {
                        await run(host, "SELECT count(*) FROM writes");
                    },
                    ids: async () =>
                        (await run(host, "SELECT id FROM writes")).rows.map(([id]) => Number(id)),
                    close: () => Promise.resolve(),
                }),
            prepare: async (host) => {
                await run(
                    host,
                    "CREATE TABLE IF NOT EXISTS writes (n bigserial, id bigint)",
                    PREPARE_TIMEOUT,
                );
            },
        };
    };
}

async function authorityOf(cluster: string): Promise<string> {
    const secret = ["-n", cluster, "get", "secret", `${cluster}-certificates`];
    const data = await kubectl([...secret, "-o", "jsonpath={.data.ca\\.crt}"]);
    return Buffer.from(data, "base64").toString();
}
