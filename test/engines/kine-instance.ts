// One process of Kine on a loopback port, with a client for its etcd API. The client sends the same requests as a kube-apiserver.

import grpc from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";
import { execa } from "execa";
import { join } from "node:path";
import { freePort } from "../../sandbox/cluster/bare-control-plane.js";

const START_SECONDS = 60;

interface Answer {
    readonly header: { readonly revision: number };
    readonly succeeded: boolean;
    readonly kvs: readonly { readonly key: string }[];
}

/**
 * The requests of a client. For `put` and `remove`, `revision` is the last revision of the key that the client knows, or 0 if there is
 * none.
 */
export interface KineInstance {
    readonly put: (key: string, revision: number) => Promise<Answer>;
    readonly remove: (key: string, revision: number) => Promise<Answer>;
    readonly keys: (prefix: string) => Promise<string[]>;
    readonly compact: (revision: number) => Promise<unknown>;
    readonly stop: () => Promise<void>;
}

type Call = (request: object, answered: (error: Error | null, answer: Answer) => void) => void;

const definition = loadSync(join(import.meta.dirname, "etcd.proto"), {
    keepCase: true,
    longs: Number,
    bytes: String,
    defaults: true,
});
const service = grpc.loadPackageDefinition(definition)["etcdserverpb"] as grpc.GrpcObject;

export async function startKine(program: string, endpoint: string): Promise<KineInstance> {
    const address = `127.0.0.1:${await freePort()}`;
    const options = [
        `--listen-address=${address}`,
        "--metrics-bind-address=0",
        // By default, a compaction retains the last 1000 revisions.
        "--compact-min-retain=0",
    ];
    const kine = execa(program, options, { env: { KINE_ENDPOINT: endpoint }, all: true });
    kine.catch(() => undefined);
    const client = new (service["KV"] as grpc.ServiceClientConstructor)(
        address,
        grpc.credentials.createInsecure(),
    );
    const ask = (method: string, request: object): Promise<Answer> =>
        new Promise((resolve, reject) => {
            const call = (client[method] as Call).bind(client);
            call(request, (error, answer) => (error ? reject(error) : resolve(answer)));
        });
    const change = (key: string, revision: number, success: object[]) =>
        ask("Txn", {
            compare: [{ target: "MOD", key: Buffer.from(key), mod_revision: revision }],
            success,
            failure: revision === 0 ? [] : [{ request_range: { key: Buffer.from(key) } }],
        });
    const stop = async () => {
        client.close();
        kine.kill("SIGKILL");
        await kine.catch(() => undefined);
    };
    try {
        await new Promise<void>((resolve, reject) => {
            void kine.then(undefined, reject);
            client.waitForReady(Date.now() + START_SECONDS * 1000, (error) =>
                error ? reject(error) : resolve(),
            );
        });
    } catch (error) {
        await stop();
        throw error;
    }
    return {
        put: (key, revision) =>
            change(key, revision, [
                { request_put: { key: Buffer.from(key), value: Buffer.from("value") } },
            ]),
        remove: (key, revision) =>
            change(key, revision, [{ request_delete_range: { key: Buffer.from(key) } }]),
        keys: async (prefix) => {
            // The first key after all keys with this prefix, which ends with "/".
            const end = `${prefix.slice(0, -1)}0`;
            const request = { key: Buffer.from(prefix), range_end: Buffer.from(end) };
            const { kvs } = await ask("Range", request);
            return kvs.map(({ key }) => Buffer.from(key, "base64").toString());
        },
        compact: (revision) => ask("Compact", { revision }),
        stop,
    };
}
