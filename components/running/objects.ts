// Reads single objects of any kind.

import type { LoggedIn } from "./client";

export interface ObjectName {
    readonly apiVersion: string;
    readonly kind: string;
    readonly metadata: { readonly name: string; readonly namespace?: string };
}

interface Metadata {
    readonly uid: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
}

/** @internal */
export const readUid = async (config: LoggedIn, object: ObjectName): Promise<string | undefined> =>
    (await readMetadata(config, object))?.uid;

/**
 * The metadata of an object; `undefined` if it does not exist, or is being deleted.
 *
 * @throws Error if Kubernetes does not answer, or refuses; `code` is the HTTP status.
 * @internal
 */
export async function readMetadata(
    config: LoggedIn,
    object: ObjectName,
): Promise<Metadata | undefined> {
    const { HttpMethod, RequestContext } = await import("@kubernetes/client-node");
    const request = new RequestContext(
        config.getCurrentCluster()!.server + pathOf(object),
        HttpMethod.GET,
    );
    const { httpStatusCode, body } = await config.send(request);
    const text = await body.text();
    if (httpStatusCode === 404) return undefined;
    if (httpStatusCode !== 200)
        throw Object.assign(
            new Error(`HTTP status ${httpStatusCode} for ${object.kind} ${object.metadata.name}`),
            { code: httpStatusCode },
        );
    const { metadata } = JSON.parse(text) as { metadata: Metadata };
    return metadata.deletionTimestamp ? undefined : metadata;
}

function pathOf({ apiVersion, kind, metadata: { name, namespace } }: ObjectName): string {
    // NetworkPolicy, StorageClass, and Google's Rules.
    const plural = kind.toLowerCase().replace(/y$/, "ie").replace(/ss$/, "sse").replace(/s?$/, "s");
    const group = apiVersion.includes("/") ? "apis" : "api";
    return `/${group}/${apiVersion}${namespace ? `/namespaces/${namespace}` : ""}/${plural}/${name}`;
}
