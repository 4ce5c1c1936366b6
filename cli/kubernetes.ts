// Requests to the API server. The official client reads the kubeconfig and logs in. Its generated methods are not used: they hide the
// header `Date`, and cannot list only the names of objects.

import type * as k8s from "@kubernetes/client-node";
import * as http from "node:http";
import * as https from "node:https";
import { text } from "node:stream/consumers";
import { messageOf } from "../components/pod/log";
import {
    type ClientSettings,
    forgetLogin,
    hasKubeconfig,
    readKubeconfig,
    reasonOf,
} from "../components/running/client";
import { whileBusy } from "../components/running/transport";
import { Failure } from "./failure";

/** An object as it is sent: times are text. */
type Json<T> = T extends Date
    ? string
    : T extends object
      ? { readonly [Key in keyof T]: Json<T[Key]> }
      : T;

interface Objects {
    configmaps: k8s.V1ConfigMap;
    cronjobs: k8s.V1CronJob;
    endpointslices: k8s.V1EndpointSlice;
    events: k8s.CoreV1Event;
    jobs: k8s.V1Job;
    namespaces: k8s.V1Namespace;
    networkpolicies: k8s.V1NetworkPolicy;
    nodes: k8s.V1Node;
    persistentvolumeclaims: k8s.V1PersistentVolumeClaim;
    persistentvolumes: k8s.V1PersistentVolume;
    pods: k8s.V1Pod;
    rolebindings: k8s.V1RoleBinding;
    roles: k8s.V1Role;
    secrets: k8s.V1Secret;
    services: k8s.V1Service;
    statefulsets: k8s.V1StatefulSet;
    storageclasses: k8s.V1StorageClass;
    validatingadmissionpolicies: k8s.V1ValidatingAdmissionPolicy;
    validatingadmissionpolicybindings: k8s.V1ValidatingAdmissionPolicyBinding;
}

export type Kind = keyof Objects;
export type Metadata = Json<k8s.V1ObjectMeta> & { readonly name: string };
export type Resource<K extends Kind> = Json<Omit<Objects[K], "metadata">> & {
    readonly metadata: Metadata;
};

const GROUPS: Partial<Record<Kind, string>> = {
    cronjobs: "batch",
    endpointslices: "discovery.k8s.io",
    jobs: "batch",
    networkpolicies: "networking.k8s.io",
    rolebindings: "rbac.authorization.k8s.io",
    roles: "rbac.authorization.k8s.io",
    statefulsets: "apps",
    storageclasses: "storage.k8s.io",
    validatingadmissionpolicies: "admissionregistration.k8s.io",
    validatingadmissionpolicybindings: "admissionregistration.k8s.io",
};

export type Query = Readonly<Record<string, string | number | boolean | undefined>>;

/** Where an object is. Without a name it stands for all of a kind, and without a namespace for those of all namespaces. */
export interface Place {
    readonly namespace?: string | undefined;
    readonly name?: string;
}

export function pathOf(kind: Kind, { namespace, name }: Place, query: Query = {}): string {
    const api = GROUPS[kind] ? `apis/${GROUPS[kind]}/v1` : "api/v1";
    const parts = [api, namespace && `namespaces/${namespace}`, kind, name].filter(Boolean);
    const given = Object.entries(query).filter(([, value]) => value !== undefined);
    const search = given.map(([key, value]) => `${key}=${encodeURIComponent(value!)}`);
    return `/${parts.join("/")}?${search.join("&")}`;
}

/** The API server has refused a request. */
export class ApiError extends Failure {
    public constructor(
        public readonly status: number,
        message: string,
    ) {
        const remedy = {
            401: ". Log in again, or choose another login with --context",
            403: ". Reading needs Kubernetes' role view in that namespace, and everything else the role edit",
        }[status];
        super(`Kubernetes refuses: ${message}${remedy ?? ""}.`);
    }
}

/** The API server has not answered. */
class NoAnswer extends Failure {}

/** For a wait: resolves to false if the API server does not answer, or has an error of its own. */
export const falseIfAway = (attempt: Promise<boolean>): Promise<boolean> =>
    attempt.catch((error: unknown) => {
        if (error instanceof NoAnswer || (error instanceof ApiError && error.status >= 429))
            return false;
        throw error;
    });

/** Resolves to `undefined` if the API server answers with one of these statuses. */
export const unless = <T>(statuses: readonly number[], answer: Promise<T>) =>
    answer.catch((error: unknown) => {
        if (error instanceof ApiError && statuses.includes(error.status)) return undefined;
        throw error;
    });

interface Request {
    readonly method?: "POST" | "PATCH" | "DELETE";
    readonly body?: object;
    readonly accept?: string;
    /** Ends the request early. */
    readonly signal?: AbortSignal;
}

/** The time limit of an answer, in seconds. */
const ANSWER_SECONDS = 30;
/** How long a login is used again, in seconds. By itself, the client may run a login program for each request. */
const LOGIN_SECONDS = 30;

/** One Kubernetes cluster. Every method rejects with a {@link Failure} if the API server refuses or does not answer. */
export class Kubernetes {
    /** The API server's time at its last answer, in milliseconds since 1970. The clock of this machine may differ. */
    public now = 0;
    private login?: { readonly options: Promise<https.RequestOptions>; readonly at: number };

    private constructor(public readonly config: k8s.KubeConfig) {}

    public static async open(settings: ClientSettings): Promise<Kubernetes> {
        if (!hasKubeconfig(settings)) {
            const tried = process.env["KUBECONFIG"] || "~/.kube/config";
            throw new Failure(
                `There is no kubeconfig at ${tried}. Name one with --kubeconfig or KUBECONFIG.`,
            );
        }
        try {
            return new Kubernetes(await readKubeconfig(settings));
        } catch (error) {
            throw new Failure(
                `Cannot use the kubeconfig: ${reasonOf(error)}. Check --kubeconfig and --context.`,
            );
        }
    }

    public get context(): string {
        return this.config.getCurrentContext();
    }

    /** The namespace that the context names. */
    public get namespace(): string | undefined {
        return this.config.getContextObject(this.context)?.namespace;
    }

    /** Resolves to `undefined` if there is no such object. */
    public find<K extends Kind>(kind: K, place: Place): Promise<Resource<K> | undefined> {
        return unless([404], this.json<Resource<K>>(pathOf(kind, place)));
    }

    public async list<K extends Kind>(kind: K, place: Place, query: Query): Promise<Resource<K>[]> {
        return (await this.json<{ items: Resource<K>[] }>(pathOf(kind, place, query))).items;
    }

    /** Lists objects without their content. The ConfigMaps with programs have hundreds of kilobytes. */
    public async listMetadata(kind: Kind, place: Place, query: Query): Promise<Metadata[]> {
        const accept = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1";
        const path = pathOf(kind, place, query);
        const { items } = await this.json<{ items: Resource<Kind>[] | null }>(path, { accept });
        return (items ?? []).map(({ metadata }) => metadata);
    }

    public create<K extends Kind>(kind: K, place: Place, body: object): Promise<Resource<K>> {
        return this.json(pathOf(kind, place), { method: "POST", body });
    }

    /** Sends a JSON merge patch, in which `null` removes a key. */
    public patch<K extends Kind>(kind: K, place: Place, body: object): Promise<Resource<K>> {
        return this.json(pathOf(kind, place), { method: "PATCH", body });
    }

    /** Deletes this object and what it owns, but not a newer one with the same name. */
    public async delete(
        kind: Kind,
        { namespace, name, uid }: Metadata,
        gracePeriodSeconds?: number,
    ): Promise<void> {
        const body = {
            propagationPolicy: "Background",
            preconditions: { uid },
            gracePeriodSeconds,
        };
        const path = pathOf(kind, { namespace, name });
        await unless([404, 409], this.json(path, { method: "DELETE", body }));
    }

    /** Resolves when the answer begins. Its body has no time limit. */
    public async stream(path: string, request: Request = {}): Promise<http.IncomingMessage> {
        const response = await whileBusy(() => this.send(path, request)).catch(this.noAnswer);
        this.now = Date.parse(response.headers.date ?? "") || Date.now();
        if (response.statusCode! < 300) return response;
        const answer = await text(response);
        if (!answer.startsWith("{")) this.noAnswer(`HTTP ${response.statusCode!}`);
        const { message = answer } = JSON.parse(answer) as { message?: string };
        throw new ApiError(response.statusCode!, message);
    }

    private async json<T>(path: string, request?: Request): Promise<T> {
        const response = await this.stream(path, request);
        response.setTimeout(ANSWER_SECONDS * 1000, () => response.destroy());
        return text(response)
            .then((answer) => JSON.parse(answer) as T)
            .catch(this.noAnswer);
    }

    private async send(path: string, request: Request) {
        const { method, body, accept = "application/json, */*", signal } = request;
        const login = await this.logIn();
        const url = this.server.replace(/\/$/, "") + path;
        const content = body ? JSON.stringify(body) : "";
        const headers = {
            ...(login.headers as object),
            accept,
            // Without its length, the API server would not see the body of a DELETE.
            ...(body && {
                "content-type": `application/${method === "PATCH" ? "merge-patch+" : ""}json`,
                "content-length": Buffer.byteLength(content),
            }),
        };
        const sent = (url.startsWith("https:") ? https : http).request(url, {
            ...login,
            method,
            headers,
            signal,
        });
        const giveUp = () => sent.destroy(new Error(`no answer within ${ANSWER_SECONDS} s`));
        const timer = setTimeout(giveUp, ANSWER_SECONDS * 1000);
        return new Promise<http.IncomingMessage>((resolve, reject) => {
            sent.on("response", resolve).on("error", reject).end(content);
        }).finally(() => clearTimeout(timer));
    }

    private logIn(): Promise<https.RequestOptions> {
        if (!this.login || Date.now() - this.login.at > LOGIN_SECONDS * 1000) {
            forgetLogin(this.config);
            const empty: https.RequestOptions = {};
            const options = this.config.applyToHTTPSOptions(empty).then(() => empty);
            this.login = { options, at: Date.now() };
        }
        return this.login.options;
    }

    private get server(): string {
        return this.config.getCurrentCluster()!.server;
    }

    private readonly noAnswer = (error: unknown): never => {
        throw new NoAnswer(
            `Cannot reach Kubernetes at ${this.server}: ${messageOf(error)}. Check the network, and the login of the context ${this.context}.`,
        );
    };
}
