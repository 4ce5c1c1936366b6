// The one Kubernetes client of pods: it reads, patches and deletes named objects. The official client has 1.5 MB, and a process that only
// loads it takes 22 MiB.

import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { text } from "node:stream/consumers";

interface Metadata {
    readonly uid?: string;
    readonly resourceVersion?: string;
    readonly creationTimestamp?: string;
    readonly deletionTimestamp?: string;
    readonly annotations?: Readonly<Record<string, string>>;
}

type Data = Readonly<Record<string, string>>;

interface Endpoint {
    readonly addresses: readonly string[];
    readonly nodeName?: string;
    readonly targetRef?: { readonly name?: string; readonly namespace?: string };
}

/** Kind -> the parts of such an object that pods read. */
interface Parts {
    readonly configmaps: { readonly data?: Data };
    readonly secrets: { readonly data?: Data };
    readonly pods: {
        readonly spec: {
            readonly nodeName?: string;
            readonly containers?: readonly {
                readonly ports?: readonly { readonly name?: string }[];
            }[];
        };
        readonly status?: {
            readonly podIP?: string;
            readonly conditions?: readonly { readonly type: string; readonly status: string }[];
        };
    };
    readonly persistentvolumeclaims: {
        readonly spec: { readonly resources: { readonly requests: { readonly storage: string } } };
        readonly status?: { readonly capacity?: { readonly storage?: string } };
    };
    readonly deployments: unknown;
    readonly statefulsets: {
        readonly spec: { readonly replicas?: number };
        readonly status?: { readonly currentRevision?: string; readonly updateRevision?: string };
    };
    readonly cronjobs: unknown;
    readonly endpointslices: {
        readonly endpoints?: readonly Endpoint[] | null;
    };
    readonly rolebindings: unknown;
}

export type Kind = keyof Parts;
export type KubernetesObject<K extends Kind> = Parts[K] & { readonly metadata: Metadata };

const APIS: Readonly<Record<Kind, string>> = {
    configmaps: "api/v1",
    secrets: "api/v1",
    pods: "api/v1",
    persistentvolumeclaims: "api/v1",
    deployments: "apis/apps/v1",
    statefulsets: "apis/apps/v1",
    cronjobs: "apis/batch/v1",
    endpointslices: "apis/discovery.k8s.io/v1",
    rolebindings: "apis/rbac.authorization.k8s.io/v1",
};

export interface Request {
    readonly method: "GET" | "PATCH" | "DELETE";
    readonly kind: Kind;
    readonly namespace: string;
    readonly name: string;
    /** A JSON merge patch. */
    readonly patch?: object;
    readonly isDryRun?: boolean;
}

export interface Response {
    readonly status: number;
    readonly body: unknown;
    /** The API server's time, in milliseconds since 1970. */
    readonly date?: number;
}

/** Sends a request. Rejects if the API server does not answer; the request may have been carried out all the same. */
export type Transport = (request: Request) => Promise<Response>;

/** The API server has refused a request. */
export class ApiError extends Error {
    public constructor(
        public readonly status: number,
        message: string,
    ) {
        super(message);
    }
}

export const isMissing = (error: unknown): boolean =>
    error instanceof ApiError && error.status === 404;

/** Whether another writer has changed the object since it was read. */
export const isConflict = (error: unknown): boolean =>
    error instanceof ApiError && error.status === 409;

/** One namespace of one Kubernetes cluster. Every method rejects if the API server refuses or does not answer. */
export class Kubernetes {
    private skew = 0;
    private readonly neighbours = new Map<string, Kubernetes>();
    /** KIND/NAME -> the last answer to {@link getOrLast}. */
    private readonly answers = new Map<string, unknown>();

    public constructor(
        private readonly transport: Transport,
        public readonly namespace: string,
    ) {}

    /** A namespace of the same Kubernetes cluster. */
    public in(namespace: string): Kubernetes {
        if (namespace === this.namespace) return this;
        const neighbour =
            this.neighbours.get(namespace) ?? new Kubernetes(this.transport, namespace);
        this.neighbours.set(namespace, neighbour);
        return neighbour;
    }

    public get<K extends Kind>(kind: K, name: string): Promise<KubernetesObject<K>> {
        return this.send({ method: "GET", kind, name });
    }

    /** While the API server fails, its last answer counts. So work that needs only a password goes on. A missing object still rejects. */
    public async getOrLast<K extends Kind>(kind: K, name: string): Promise<KubernetesObject<K>> {
        const key = `${kind}/${name}`;
        try {
            this.answers.set(key, await this.get(kind, name));
        } catch (error) {
            if (isMissing(error) || !this.answers.has(key)) throw error;
        }
        return this.answers.get(key) as KubernetesObject<K>;
    }

    /** Resolves to `undefined` only if the API server says that there is no such object. */
    public find<K extends Kind>(kind: K, name: string): Promise<KubernetesObject<K> | undefined> {
        return unlessMissing(this.get(kind, name));
    }

    /** In a merge patch, `null` removes a value. With `metadata.resourceVersion`, the patch applies only to that version. */
    public patch<K extends Kind>(
        kind: K,
        name: string,
        patch: object,
    ): Promise<KubernetesObject<K>> {
        return this.send({ method: "PATCH", kind, name, patch });
    }

    /** Resolves to the object, or to `undefined` if there was none. */
    public delete<K extends Kind>(
        kind: K,
        name: string,
        options: Pick<Request, "isDryRun"> = {},
    ): Promise<KubernetesObject<K> | undefined> {
        return unlessMissing(this.send<K>({ method: "DELETE", kind, name, ...options }));
    }

    /** The API server's time, by its last answer. The clocks of nodes and of people's machines may differ. */
    public date(): Date {
        return new Date(Date.now() + this.skew);
    }

    private async send<K extends Kind>(sent: Omit<Request, "namespace">) {
        const { namespace } = this;
        const { status, body, date } = await this.transport({ ...sent, namespace });
        if (date) this.skew = date - Date.now();
        if (status >= 200 && status < 300) return body as KubernetesObject<K>;
        const { message = `HTTP ${status} for ${sent.name}` } = body as { message?: string };
        throw new ApiError(status, `${message} in namespace ${namespace}`);
    }
}

const unlessMissing = <T>(request: Promise<T>): Promise<T | undefined> =>
    request.catch((error: unknown) => {
        if (isMissing(error)) return undefined;
        throw error;
    });

/** The values of a Secret as text. */
export const decoded = ({ data = {} }: KubernetesObject<"secrets">): Partial<Data> =>
    Object.fromEntries(
        Object.entries(data).map(([key, value]) => [key, Buffer.from(value, "base64").toString()]),
    );

/** Values for the patch of a Secret. `undefined` removes a key. */
export const encoded = (values: Partial<Data>): Record<string, string | null> =>
    Object.fromEntries(
        Object.entries(values).map(([key, value]) => [
            key,
            value === undefined ? null : Buffer.from(value).toString("base64"),
        ]),
    );

export interface Login {
    /** The path of the files up to their names `token`, `ca.crt` and `server`. They may change while the pod runs. */
    readonly files: string;
    /** The URL of the API server. Default: the content of the file `server`. */
    readonly server?: string;
    /** The time limit of a request, in seconds. Default: 5. */
    readonly seconds?: number;
    /** Whether each request has its own connection. Default: they share one, because a handshake costs more than a request. */
    readonly isRare?: boolean;
}

/** The share of a request's time limit that opening its connection may take. */
const CONNECT_SHARE = 0.4;

/** The URL of the API server of the pod's own Kubernetes cluster. */
export function ownServer({
    KUBERNETES_SERVICE_HOST: host = "kubernetes.default.svc",
    KUBERNETES_SERVICE_PORT: port = "443",
}: NodeJS.ProcessEnv): string {
    return `https://${host.includes(":") ? `[${host}]` : host}:${port}`;
}

export function overHttps({ files, server, seconds = 5, isRare = false }: Login): Transport {
    const agent = new Agent({ keepAlive: !isRare });
    const file = (name: string) => readFileSync(files + name, "utf8").trim();
    const send: Transport = async (asked) => {
        const { method, kind, namespace, name, patch, isDryRun } = asked;
        const query = patch ? "?fieldManager=quorum" : isDryRun ? "?dryRun=All" : "";
        const path = `${APIS[kind]}/namespaces/${namespace}/${kind}/${name}${query}`;
        const sent = request(`${server ?? file("server")}/${path}`, {
            method,
            headers: {
                authorization: `Bearer ${file("token")}`,
                ...(patch && { "content-type": "application/merge-patch+json" }),
            },
            ca: file("ca.crt"),
            agent,
        });
        const giveUp = () => sent.destroy(new Error("the API server does not answer"));
        const timers = [
            setTimeout(giveUp, seconds * 1000),
            setTimeout(() => sent.socket?.connecting && giveUp(), seconds * CONNECT_SHARE * 1000),
        ];
        try {
            const response = await new Promise<IncomingMessage>((resolve, reject) => {
                sent.on("response", resolve).on("error", reject).end(JSON.stringify(patch));
            });
            return await responseOf(response);
        } catch (error) {
            // The server, or a load balancer before it, has closed an idle connection. Every request of pods may be sent twice.
            const isReset = (error as NodeJS.ErrnoException).code === "ECONNRESET";
            if (isReset && sent.reusedSocket) return await send(asked);
            throw error;
        } finally {
            timers.forEach(clearTimeout);
        }
    };
    return send;
}

async function responseOf(response: IncomingMessage): Promise<Response> {
    const [status, answer] = [response.statusCode!, await text(response)];
    try {
        const body = JSON.parse(answer) as { readonly kind?: string };
        const date = Date.parse(response.headers.date ?? "");
        if (status < 300 || body.kind === "Status") return { status, body, date };
    } catch {
        // It is not JSON.
    }
    // A proxy's 404 does not say that the object is missing.
    throw new Error(`HTTP ${status} is no answer of an API server`);
}
