// Connections to the running members, as the user quorum.

import { MongoClient } from "mongodb";
import type { Cluster } from "../../../../pod/backup/cluster";
import type { Mark } from "../../../../pod/backup/database";
import type { Hello, Optime } from "../answers";
import { PORT } from "../plans";
import { positionOf } from "./oplog";

/** Time limits, in seconds. An election takes 10 s. A query of the oplog reads 16 MB at most before it answers. */
const CONNECT_SECONDS = 15;
const ANSWER_SECONDS = 60;

/** The Service for writes leads to any member, which names the primary. */
async function uriOf(cluster: Cluster, host: string): Promise<string> {
    const password = encodeURIComponent((await cluster.passwords())("admin"));
    const alone = "&directConnection=true&readPreference=secondaryPreferred";
    return `mongodb://quorum:${password}@${host}:${PORT}/?authSource=admin&tls=true${host === cluster.writeHost ? "" : alone}`;
}

/** Connects to a member, or to the primary, for the time of `work`. */
export async function connected<T>(
    cluster: Cluster,
    host: string,
    work: (client: MongoClient) => Promise<T>,
): Promise<T> {
    const client = new MongoClient(await uriOf(cluster, host), {
        ca: await cluster.authority(),
        connectTimeoutMS: CONNECT_SECONDS * 1000,
        serverSelectionTimeoutMS: CONNECT_SECONDS * 1000,
        socketTimeoutMS: ANSWER_SECONDS * 1000,
        serverMonitoringMode: "poll",
    });
    try {
        return await work(client);
    } finally {
        await client.close();
    }
}

type Clock = Hello & { readonly localTime: Date; readonly lastWrite: { readonly opTime: Optime } };

/** The position is read after the time, so it has every write until then. */
export async function markOf(client: MongoClient): Promise<Mark> {
    const hello = () => client.db("admin").command({ hello: 1 }) as Promise<Clock>;
    const { localTime } = await hello();
    const { isWritablePrimary, lastWrite } = await hello();
    return {
        time: localTime.getTime() * 1000,
        position: positionOf(lastWrite.opTime.ts),
        isPrimary: isWritablePrimary,
    };
}
