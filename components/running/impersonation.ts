// The impersonation of a kubeconfig's user. The official client knows only the key `as`.
// https://kubernetes.io/docs/reference/access-authn-authz/authentication/#user-impersonation

import type { KubeConfig } from "@kubernetes/client-node";
import type { OutgoingHttpHeaders, RequestOptions } from "node:http";

interface User {
    readonly "as-uid"?: string | null;
    readonly "as-groups"?: string[] | null;
    readonly "as-user-extra"?: Record<string, string[]> | null;
}

type File = { readonly users?: { name: string; user?: User | null }[] | null };

/** Each value gets a header line of its own. The API server would take `a,b` for one group. */
type Impersonation = Readonly<Record<string, string[]>>;

/** The headers for `as-uid`, `as-groups` and `as-user-extra` of the current user. `contents` are the kubeconfigs that `config` was read from. */
export function impersonationOf(config: KubeConfig, contents: readonly unknown[]): Impersonation {
    const user = contents
        .flatMap((content) => (content as File).users ?? [])
        .find(({ name }) => name === config.getCurrentUser()?.name)?.user;
    const extras = Object.entries(user?.["as-user-extra"] ?? {}).map(
        ([key, values]) => [`Impersonate-Extra-${encodeURIComponent(key)}`, values] as const,
    );
    return {
        ...(user?.["as-uid"] && { "Impersonate-Uid": [user["as-uid"]] }),
        ...(user?.["as-groups"] && { "Impersonate-Group": user["as-groups"] }),
        ...Object.fromEntries(extras),
    };
}

/** Adds the headers to all requests and WebSockets of this configuration. */
export function addToOptions(config: KubeConfig, headers: Impersonation): void {
    const apply = config.applyToHTTPSOptions.bind(config);
    config.applyToHTTPSOptions = async (options: RequestOptions) => {
        await apply(options);
        options.headers = { ...(options.headers as OutgoingHttpHeaders), ...headers };
    };
}
