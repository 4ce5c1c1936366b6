// The impersonation of a kubeconfig's user. The official client knows only the key `as`.
// https://kubernetes.io/docs/reference/access-authn-authz/authentication/#user-impersonation

import type { KubeConfig } from "@kubernetes/client-node";
import { load } from "js-yaml";
import { existsSync, readFileSync } from "node:fs";
import type { OutgoingHttpHeaders, RequestOptions } from "node:http";
import { type ClientSettings, sourcesOf } from "../components/running/client";

interface User {
    readonly "as-uid"?: string | null;
    readonly "as-groups"?: string[] | null;
    readonly "as-user-extra"?: Record<string, string[]> | null;
}

type File = { readonly users?: { name: string; user?: User | null }[] | null } | null | undefined;

/** Adds the headers for `as-uid`, `as-groups` and `as-user-extra` to all requests and WebSockets of this configuration. */
export function withImpersonation(config: KubeConfig, settings: ClientSettings): KubeConfig {
    const user = sourcesOf(settings)
        .map((source) => load(existsSync(source) ? readFileSync(source, "utf8") : source) as File)
        .flatMap((file) => file?.users ?? [])
        .find(({ name }) => name === config.getCurrentUser()?.name)?.user;
    // Node.js sends one line for each value of a list. The API server would take `a,b` for one group.
    const headers: OutgoingHttpHeaders = {
        ...(user?.["as-uid"] && { "Impersonate-Uid": user["as-uid"] }),
        ...(user?.["as-groups"] && { "Impersonate-Group": user["as-groups"] }),
    };
    for (const [key, values] of Object.entries(user?.["as-user-extra"] ?? {})) {
        headers[`Impersonate-Extra-${encodeURIComponent(key)}`] = values;
    }
    const apply = config.applyToHTTPSOptions.bind(config);
    config.applyToHTTPSOptions = async (options: RequestOptions) => {
        await apply(options);
        options.headers = { ...(options.headers as OutgoingHttpHeaders), ...headers };
    };
    return config;
}
