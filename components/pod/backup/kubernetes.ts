// The program's requests to Kubernetes. The official client would not fit into the ConfigMap.
//
// Secrets are read here and not mounted. So a Secret may be in another namespace, a changed one is used at once, and a missing one gives a
// message and not a pod that never starts.

import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { text } from "node:stream/consumers";
import { Refused } from "../log";
import type { Reference } from "./task";

const ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";
/** The time limit of a request, in milliseconds. */
const LIMIT = 10_000;

/** Kind -> its API. */
const APIS = {
    secrets: "api/v1",
    configmaps: "api/v1",
    deployments: "apis/apps/v1",
    endpointslices: "apis/discovery.k8s.io/v1",
    rolebindings: "apis/rbac.authorization.k8s.io/v1",
} as const;
type Kind = keyof typeof APIS;

interface Found {
    readonly metadata: {
        readonly annotations?: Readonly<Record<string, string>>;
        readonly resourceVersion?: string;
    };
    readonly data?: Readonly<Record<string, string>>;
}

export async function send(
    method: "GET" | "PATCH" | "DELETE",
    kind: Kind,
    { namespace, name }: Reference,
    body?: object,
): Promise<Found> {
    const sent = request({
        host: process.env["KUBERNETES_SERVICE_HOST"],
        port: process.env["KUBERNETES_SERVICE_PORT"],
        path: `/${APIS[kind]}/namespaces/${namespace}/${kind}/${name}`,
        method,
        headers: {
            authorization: `Bearer ${readFileSync(`${ACCOUNT}/token`, "utf8").trim()}`,
            ...(body && { "content-type": "application/merge-patch+json" }),
        },
        ca: readFileSync(`${ACCOUNT}/ca.crt`),
        signal: AbortSignal.timeout(LIMIT),
    });
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
        sent.on("response", resolve).on("error", reject).end(JSON.stringify(body));
    });
    const answer = JSON.parse(await text(response)) as Found & { message?: string };
    if (response.statusCode === 200) return answer;
    const Failure = response.statusCode === 404 ? Refused : Error;
    throw new Failure(`${answer.message ?? "Kubernetes refuses"} in namespace ${namespace}`);
}

const remembered = new Map<string, Found>();

/** Reads an object. While the API server does not answer, its last answer counts, so that the log is still archived. */
export async function read(kind: Kind, reference: Reference): Promise<Found> {
    const key = JSON.stringify([kind, reference]);
    try {
        remembered.set(key, await send("GET", kind, reference));
    } catch (error) {
        if (error instanceof Refused || !remembered.has(key)) throw error;
    }
    return remembered.get(key)!;
}

export async function readSecret(reference: Reference): Promise<Partial<Record<string, string>>> {
    const { data = {} } = await read("secrets", reference);
    return Object.fromEntries(
        Object.entries(data).map(([key, value]) => [key, Buffer.from(value, "base64").toString()]),
    );
}
