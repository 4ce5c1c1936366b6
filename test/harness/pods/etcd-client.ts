// A client of etcd's API, which Kine has too. It sends the same requests as a kube-apiserver.
import grpc from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";
import { once } from "node:events";
import { join } from "node:path";
import type { Datastore } from "../../../sandbox/cluster/datastore.js";

interface Answer {
    readonly header: { readonly revision: number };
    readonly succeeded: boolean;
    readonly dbSize: number;
    readonly kvs: readonly { readonly key: Buffer }[];
}

interface Events {
    readonly events: readonly { readonly kv: { readonly key: Buffer } }[];
}

type Call = (request: object, answered: (error: Error | null, answer: Answer) => void) => void;

const definition = loadSync(join(import.meta.dirname, "etcd.proto"), {
    keepCase: true,
    longs: Number,
    defaults: true,
});
const SERVICES = grpc.loadPackageDefinition(definition)["etcdserverpb"] as unknown as Record<
    "KV" | "Watch" | "Maintenance",
    grpc.ServiceClientConstructor
>;

/** All keys with this prefix, which ends with "/". */
const below = (prefix: string) => ({
    key: Buffer.from(prefix),
    range_end: Buffer.from(`${prefix.slice(0, -1)}0`),
});

/** For `put` and `remove`, `revision` is the last revision of the key that the client knows, or 0 if there is none. */
export class EtcdClient {
    private readonly client: InstanceType<grpc.ServiceClientConstructor>;

    /** @param tls the certificates, and a name that the server's certificate has */
    public constructor(
        private readonly address: string,
        tls?: { readonly datastore: Datastore; readonly name: string },
    ) {
        const { cafile = "", keyfile = "", certfile = "" } = tls?.datastore ?? {};
        const credentials = tls
            ? grpc.credentials.createSsl(
                  Buffer.from(cafile),
                  Buffer.from(keyfile),
                  Buffer.from(certfile),
              )
            : grpc.credentials.createInsecure();
        this.client = new SERVICES.KV(address, credentials, {
            "grpc.max_receive_message_length": -1,
            "grpc.enable_http_proxy": 0,
            "grpc.max_reconnect_backoff_ms": 1000,

            ...(tls && { "grpc.ssl_target_name_override": tls.name }),
        });
    }

    public connected(seconds: number): Promise<void> {
        return new Promise((resolve, reject) =>
            this.client.waitForReady(Date.now() + seconds * 1000, (error) =>
                error ? reject(error) : resolve(),
            ),
        );
    }

    public put(key: string, revision: number, value = Buffer.from("value")): Promise<Answer> {
        return this.change(key, revision, { request_put: { key: Buffer.from(key), value } });
    }

    public remove(key: string, revision: number): Promise<Answer> {
        return this.change(key, revision, { request_delete_range: { key: Buffer.from(key) } });
    }

    /** Reads the objects with their values, and resolves to their keys. */
    public async keys(prefix: string): Promise<string[]> {
        const { kvs } = await this.ask("Range", below(prefix));
        return kvs.map(({ key }) => key.toString());
    }

    /** The newest revision. */
    public async revision(): Promise<number> {
        return (await this.ask("Range", { key: Buffer.from("/none") })).header.revision;
    }

    public async has(key: string): Promise<boolean> {
        return (await this.ask("Range", { key: Buffer.from(key) })).kvs.length > 0;
    }

    public compact(revision: number): Promise<unknown> {
        return this.ask("Compact", { revision, physical: true });
    }

    /** Whether a read at this revision is refused as too old. Kine also answers a compaction that has failed with success. */
    public isCompacted(revision: number): Promise<boolean> {
        return this.ask("Range", { ...below("/none/"), revision }).then(
            () => false,
            (error: unknown) => {
                if (String(error).includes("has been compacted")) return true;
                throw error;
            },
        );
    }

    /** Calls `changed` with the key of each later change. Resolves to a function that ends the watch. */
    public async watch(prefix: string, changed: (key: string) => void): Promise<() => void> {
        const watcher = this.clientOf("Watch");
        const stream = (watcher["Watch"] as () => grpc.ClientDuplexStream<object, Events>)();
        stream.on("data", ({ events }: Events) =>
            events.forEach(({ kv }) => changed(kv.key.toString())),
        );
        // A watch that has ended gets no more keys, and its test notices that.
        stream.on("error", () => undefined);
        stream.write({ create_request: below(prefix) });
        await once(stream, "data");
        return () => stream.cancel();
    }

    /** The size of the datastore on its disk, in bytes. */
    public async size(): Promise<number> {
        return (await this.ask("Status", {}, this.clientOf("Maintenance"))).dbSize;
    }

    public close(): void {
        this.client.close();
    }

    private change(key: string, revision: number, operation: object): Promise<Answer> {
        return this.ask("Txn", {
            compare: [{ target: "MOD", key: Buffer.from(key), mod_revision: revision }],
            success: [operation],
            failure: revision === 0 ? [] : [{ request_range: { key: Buffer.from(key) } }],
        });
    }

    /** A client of another service, on the same connection. */
    private clientOf(service: keyof typeof SERVICES) {
        const channelOverride = this.client.getChannel();
        return new SERVICES[service](this.address, grpc.credentials.createInsecure(), {
            channelOverride,
        });
    }

    private ask(method: string, request: object, client = this.client): Promise<Answer> {
        return new Promise((resolve, reject) => {
            const call = (client[method] as Call).bind(client);
            call(request, (error, answer) => (error ? reject(error) : resolve(answer)));
        });
    }
}
