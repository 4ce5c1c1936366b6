// Requests for objects of any kind.

import type { LoggedIn } from "./client";

export interface ObjectName {
    readonly apiVersion: string;
    readonly kind: string;
    readonly metadata: { readonly name: string; readonly namespace?: string | undefined };
}

interface Metadata {
    readonly uid: string;
    readonly creationTimestamp: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly managedFields?: readonly { readonly manager?: string; readonly operation?: string }[];
    readonly deletionTimestamp?: string;
    readonly finalizers?: readonly string[];
}

export interface FoundObject extends ObjectName {
    readonly metadata: ObjectName["metadata"] & Metadata;
    readonly data?: Readonly<Record<string, string>>;
    readonly status?: { readonly phase?: string };
}

/** The fields that Pulumi's provider has written last; `undefined` if the object does not come from Pulumi. */
export const pulumisFields = ({ metadata }: { metadata?: Pick<Metadata, "managedFields"> }) =>
    metadata?.managedFields?.findLast(({ manager }) => manager?.startsWith("pulumi-kubernetes"));

/** @internal */
export const readUid = async (config: LoggedIn, object: ObjectName): Promise<string | undefined> =>
    (await readMetadata(config, object))?.uid;

/** @internal */
export const readMetadata = async (config: LoggedIn, object: ObjectName) =>
    (await readObject(config, object))?.metadata;

/**
 * An object; `undefined` if it does not exist, or is being deleted.
 *
 * @internal
 */
export async function readObject(config: LoggedIn, object: ObjectName) {
    const found = (await send(config, "GET", object)) as FoundObject | undefined;
    return found?.metadata.deletionTimestamp ? undefined : found;
}

/**
 * The objects of one kind that match a label selector.
 *
 * @internal
 */
export async function listObjects(
    config: LoggedIn,
    {
        namespace,
        selector,
        ...kind
    }: Record<"apiVersion" | "kind" | "namespace" | "selector", string>,
): Promise<FoundObject[]> {
    const all = { ...kind, metadata: { name: "", namespace } };
    const query = `?labelSelector=${encodeURIComponent(selector)}`;
    const list = (await send(config, "GET", all, { query })) as
        { items: FoundObject[] } | undefined;
    // The items of a list do not repeat their kind.
    return list?.items.map((each) => ({ ...each, ...kind })) ?? [];
}

/**
 * Changes the metadata of this very object, and not of a later one with its name.
 *
 * @internal
 */
export const patchMetadata = (config: LoggedIn, object: FoundObject, change: Partial<Metadata>) =>
    send(config, "PATCH", object, { body: { metadata: { ...change, uid: object.metadata.uid } } });

/**
 * The same as a strategic merge patch, which leaves other entries of `finalizers` as they are.
 *
 * @internal
 */
export const mergeMetadata = (config: LoggedIn, object: FoundObject, change: object) =>
    send(config, "PATCH", object, {
        type: "strategic-merge-patch+json",
        body: { metadata: { ...change, uid: object.metadata.uid } },
    });

/**
 * Creates or changes an object by server-side apply. Resolves to `undefined` if Kubernetes does not have its kind.
 *
 * @internal
 */
export const applyObject = (config: LoggedIn, object: ObjectName) =>
    send(config, "PATCH", object, {
        type: "apply-patch+yaml",
        query: "?fieldManager=quorum&force=true",
        body: object,
    });

/** @internal */
export const deleteNamed = (config: LoggedIn, object: ObjectName) => send(config, "DELETE", object);

/**
 * Deletes this very object, and not a later one with its name.
 *
 * @internal
 */
export const deleteObject = (config: LoggedIn, object: FoundObject) =>
    send(config, "DELETE", object, { body: { preconditions: { uid: object.metadata.uid } } });

interface Sent {
    readonly query?: string;
    readonly body?: object;
    /** The body's media type, after `application/`. */
    readonly type?: string;
}

/**
 * Resolves to the answer; `undefined` if the object does not exist.
 *
 * @throws Error if Kubernetes does not answer, or refuses; `code` is the HTTP status.
 */
async function send(
    config: LoggedIn,
    method: "GET" | "PATCH" | "DELETE",
    object: ObjectName,
    { query = "", body, type = method === "PATCH" ? "merge-patch+json" : "json" }: Sent = {},
): Promise<unknown> {
    const { HttpMethod, RequestContext } = await import("@kubernetes/client-node");
    const url = config.getCurrentCluster()!.server + pathOf(object) + query;
    const request = new RequestContext(url, HttpMethod[method]);
    if (body) {
        request.setHeaderParam("Content-Type", `application/${type}`);
        request.setBody(JSON.stringify(body));
    }
    const { httpStatusCode, body: answer } = await config.send(request);
    const text = await answer.text();
    if (httpStatusCode === 404) return undefined;
    if (httpStatusCode >= 300)
        throw Object.assign(
            new Error(`HTTP status ${httpStatusCode} for ${object.kind} ${object.metadata.name}`),
            { code: httpStatusCode },
        );
    return JSON.parse(text);
}

function pathOf({ apiVersion, kind, metadata: { name, namespace } }: ObjectName): string {
    // NetworkPolicy, StorageClass, and Google's Rules.
    const plural = kind.toLowerCase().replace(/y$/, "ie").replace(/ss$/, "sse").replace(/s?$/, "s");
    const group = apiVersion.includes("/") ? "apis" : "api";
    return `/${group}/${apiVersion}${namespace ? `/namespaces/${namespace}` : ""}/${plural}${name && `/${name}`}`;
}
