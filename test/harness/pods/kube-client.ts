// The workload's client for an API server: each write creates a ConfigMap. At the same time a watch, as every controller has one, must see
// each ConfigMap.
import { readFileSync } from "node:fs";
import https from "node:https";
import { parse } from "yaml";
import { sleep, type EngineClient } from "./workload.js";

/** Time limit of a request, in milliseconds. A slower write counts as failed. The clients of the databases have the same limit. */
const TIMEOUT = 2000;
/** Time limit for listing some thousand objects, in milliseconds. */
const LIST_TIMEOUT = 30_000;

interface Kubeconfig {
    clusters: { cluster: { server: string; "certificate-authority-data": string } }[];
    users: { user: { "client-certificate-data": string; "client-key-data": string } }[];
}

/** Sends plain requests to one API server. It never retries. */
export class ApiServer {
    private readonly server: string;
    private readonly agent: https.Agent;

    public constructor(kubeconfig: string) {
        const { clusters, users } = parse(readFileSync(kubeconfig, "utf8")) as Kubeconfig;
        const pem = (text: string) => Buffer.from(text, "base64");
        this.server = clusters[0]!.cluster.server;
        this.agent = new https.Agent({
            keepAlive: true,
            ca: pem(clusters[0]!.cluster["certificate-authority-data"]),
            cert: pem(users[0]!.user["client-certificate-data"]),
            key: pem(users[0]!.user["client-key-data"]),
        });
    }

    /** Resolves to the text of the answer. If the API server refuses, throws its message. */
    public async ask(
        method: string,
        path: string,
        body?: object,
        timeout = TIMEOUT,
    ): Promise<string> {
        const signal = AbortSignal.timeout(timeout);
        const response = await this.open(method, path, signal, body);
        let text = "";
        for await (const chunk of response) {
            text += String(chunk);
        }
        if (response.statusCode! >= 300) {
            throw new Error(`${method} ${path.split("?")[0]!}: ${response.statusCode} ${text}`);
        }
        return text;
    }

    public async get<T>(path: string, timeout?: number): Promise<T> {
        return JSON.parse(await this.ask("GET", path, undefined, timeout)) as T;
    }

    public async open(
        method: string,
        path: string,
        signal: AbortSignal,
        body?: object,
    ): Promise<import("node:http").IncomingMessage> {
        return new Promise((resolve, reject) => {
            const request = https.request(
                `${this.server}${path}`,
                {
                    method,
                    agent: this.agent,
                    signal,
                    headers: { "content-type": "application/json" },
                },
                resolve,
            );
            request.on("error", reject);
            request.end(body && JSON.stringify(body));
        });
    }
}

interface List {
    metadata: { resourceVersion: string };
    items: { metadata: { name: string } }[];
}

const configMaps = (namespace: string) => `/api/v1/namespaces/${namespace}/configmaps`;

/**
 * A client that writes ConfigMaps into a namespace. `storedNames` lists them from the datastore. The API server would list from its memory,
 * which also has the writes that a failover has lost.
 */
export function configMapClient(
    api: ApiServer,
    namespace: string,
    storedNames: () => Promise<string[]>,
): EngineClient {
    const path = configMaps(namespace);
    return {
        connect: () =>
            Promise.resolve({
                write: async (id) => {
                    const metadata = { name: `write-${id}` };
                    await api.ask("POST", path, { metadata, data: { id: `${id}` } });
                },
                read: async () => {
                    await api.ask("GET", `${path}?limit=1`);
                },
                ids: async () => (await storedNames()).map(idOf).filter(Number.isFinite),
                close: () => Promise.resolve(),
            }),
        prepare: async () => {
            await api.ask("POST", "/api/v1/namespaces", { metadata: { name: namespace } });
        },
    };
}

const idOf = (name: string): number => Number(/^write-(\d+)$/.exec(name)?.[1] ?? NaN);

/** A watch over the ConfigMaps of a namespace. If the API server ends it, it is opened again at the last seen revision. */
export class ConfigMapWatch {
    /** Ids of the writes that the watch has seen. */
    public readonly seen = new Set<number>();
    /** Number of events with a lower revision than the event before them. */
    public disorder = 0;
    /** How often the API server has said that the watch's revision is too old. It does so after it has filled its cache again. */
    public expirations = 0;
    private isExpired = false;
    private readonly stopping = new AbortController();
    private running: Promise<void> = Promise.resolve();

    private constructor(
        private readonly api: ApiServer,
        private readonly path: string,
        private revision: string,
    ) {}

    public static async start(api: ApiServer, namespace: string): Promise<ConfigMapWatch> {
        const path = configMaps(namespace);
        const { metadata } = await api.get<List>(path, LIST_TIMEOUT);
        const watch = new ConfigMapWatch(api, path, metadata.resourceVersion);
        watch.running = watch.follow();
        return watch;
    }

    public async stop(): Promise<void> {
        this.stopping.abort();
        await this.running;
    }

    private async follow(): Promise<void> {
        const { signal } = this.stopping;
        while (!signal.aborted) {
            try {
                if (this.isExpired) await this.listAgain();
                const query = `watch=1&resourceVersion=${this.revision}`;
                const stream = await this.api.open("GET", `${this.path}?${query}`, signal);
                let rest = "";
                for await (const chunk of stream) {
                    const lines = (rest + String(chunk)).split("\n");
                    rest = lines.pop()!;
                    lines.forEach((line) => this.note(line));
                }
            } catch {
                await sleep(100);
            }
        }
    }

    /** Kubernetes' own clients do the same. The list comes from the API server's cache, so a write that this lacks stays unseen. */
    private async listAgain(): Promise<void> {
        const { metadata, items } = await this.api.get<List>(
            `${this.path}?resourceVersion=0`,
            LIST_TIMEOUT,
        );
        for (const item of items) this.seen.add(idOf(item.metadata.name));
        [this.revision, this.isExpired] = [metadata.resourceVersion, false];
        this.expirations++;
    }

    private note(line: string): void {
        const { type, object } = JSON.parse(line) as {
            type: string;
            object: { reason?: string; metadata: { name: string; resourceVersion: string } };
        };
        if (type === "ERROR") {
            this.isExpired = object.reason === "Expired";
            throw new Error(line);
        }
        const { name, resourceVersion } = object.metadata;
        if (Number(resourceVersion) < Number(this.revision)) {
            this.disorder++;
        }
        this.revision = resourceVersion;
        this.seen.add(idOf(name));
    }
}
