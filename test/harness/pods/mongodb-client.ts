// The workload's client for MongoDB: the vendor's own driver, with real discovery of the replica set. The driver finds the members by their
// names in the set's configuration, which the cluster's DNS resolves. The client also runs in a pod, so this file imports nothing of the
// sandbox.
import { MongoClient, type Collection } from "mongodb";
import { Resolver } from "node:dns";
import { isIP, type LookupFunction } from "node:net";
import { checkServerIdentity } from "node:tls";
import { waitFor } from "../../../components/pod/wait.js";
import type { Namespace } from "./kubernetes.js";
import type { EngineClient, Session } from "./workload.js";

/** Time limit of a request, in milliseconds. A slower write counts as failed. */
const TIMEOUT = 2000;
const PORT = 27017;

interface Row {
    readonly id: number;
}

/** Like dns.lookup, but asks the name server of a Kubernetes cluster. */
export function lookupAt(server: string): LookupFunction {
    const resolver = new Resolver({ timeout: TIMEOUT, tries: 1 });
    resolver.setServers([server]);
    return (host, options, callback) => {
        resolver.resolve4(host, (error, addresses) => {
            if (error) {
                callback(error, "", 4);
            } else if (options.all) {
                callback(
                    null,
                    addresses.map((address) => ({ address, family: 4 })),
                );
            } else {
                callback(null, addresses[0]!, 4);
            }
        });
    };
}

/** A replica set, and the function that resolves the names of its members. Default: the DNS of this system. */
interface ReplicaSet {
    readonly replicaSet: string;
    readonly lookup?: LookupFunction;
    /** Resolves to further hosts at which the driver looks for the set, with their ports. */
    readonly seeds?: () => Promise<readonly string[]>;
}

/** Resolves to the certificate of a database cluster's CA. */
type Authority = () => Promise<string>;

export const authorityOf = async (namespace: Namespace, cluster: string): Promise<string> => {
    const name = `${cluster}-certificates`;
    const { data } = await namespace.get<{ data: Record<string, string> }>("configmap", name);
    return data["ca.crt"]!;
};

/** Connects to MongoDB. With `set`, the driver finds the primary through any member; without it, the client uses only this server. */
async function open(
    host: string,
    password: string,
    ca: string,
    set?: ReplicaSet,
): Promise<MongoClient> {
    const { seeds, ...options } = set ?? { seeds: undefined, directConnection: true };
    const hosts = [`${host}:${PORT}`, ...((await seeds?.()) ?? [])].join(",");
    const client = new MongoClient(`mongodb://app:${password}@${hosts}/app`, {
        authSource: "app",
        tls: true,
        ca,
        // No certificate contains the addresses of Services and pods.
        checkServerIdentity: (name, certificate) =>
            isIP(name) === 0 ? checkServerIdentity(name, certificate) : undefined,
        ...options,
        serverSelectionTimeoutMS: TIMEOUT,
        connectTimeoutMS: TIMEOUT,
        socketTimeoutMS: TIMEOUT,
        heartbeatFrequencyMS: 1000,
        // A retry would hide a failure.
        retryWrites: false,
        retryReads: false,
    });
    try {
        return await client.connect();
    } catch (error) {
        await client.close();
        throw error;
    }
}

const rowsOf = (client: MongoClient): Collection<Row> => client.db("app").collection<Row>("writes");

/** Connects as the application's user: to the replica set through a Service, or to one member by its own address. */
export function clientOf(
    password: string,
    authority: Authority,
    set: ReplicaSet,
    asksService: (host: string) => Promise<boolean>,
): EngineClient {
    return {
        connect: async (host): Promise<Session> => {
            const whole = (await asksService(host)) ? set : undefined;
            const client = await open(host, password, await authority(), whole);
            const rows = rowsOf(client);
            return {
                write: async (id) => {
                    await rows.insertOne({ id });
                },
                read: async () => {
                    await rows.estimatedDocumentCount();
                },
                ids: async () => (await rows.find().toArray()).map(({ id }) => id),
                close: () => client.close(),
            };
        },
        prepare: async (host) => {
            const client = await open(host, password, await authority(), set);
            await rowsOf(client).estimatedDocumentCount();
            await client.close();
        },
    };
}

/** Name of the member that reports itself as the writable primary. It waits for an election, and rejects if none ends. */
export async function leaderOf(namespace: Namespace): Promise<string> {
    const leader = await waitFor({ seconds: 30, every: 0.5 }, () => leaderNow(namespace));
    if (leader !== undefined) return leader;
    throw new Error(`No member in namespace ${namespace.name} has answered as the primary.`);
}

async function leaderNow(namespace: Namespace): Promise<string | undefined> {
    for (const [name, pod] of await namespace.members()) {
        if (pod.status.podIP === undefined) continue;
        const client = new MongoClient(`mongodb://${pod.status.podIP}:${PORT}`, {
            directConnection: true,
            serverSelectionTimeoutMS: TIMEOUT,
            // This query needs no login, so no server has to be verified.
            tls: true,
            tlsInsecure: true,
        });
        const hello = await client
            .db("admin")
            .command({ hello: 1 })
            .catch(() => undefined)
            .finally(() => client.close());
        if (hello?.["isWritablePrimary"] === true) return name;
    }
    return undefined;
}
