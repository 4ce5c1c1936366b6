// Missing rights of the login. They are found before anything is planned, because an update that stops at a missing right leaves
// an incomplete database cluster.

import type { KubeConfig } from "@kubernetes/client-node";
import type { CompleteSpec } from "../specification/spec";
import { receiversOf, usersOf } from "../plan/users";
import { unlessRefused } from "./client";

/** Group and resource of everything that a cluster has in its namespace (docs/namespace.md has the Role). */
const IN_NAMESPACE: readonly (readonly [group: string, resource: string])[] = [
    ["", "configmaps"],
    ["", "persistentvolumeclaims"],
    ["", "secrets"],
    ["", "serviceaccounts"],
    ["", "services"],
    ["apps", "statefulsets"],
    ["batch", "jobs"],
    ["discovery.k8s.io", "endpointslices"],
    ["networking.k8s.io", "networkpolicies"],
    ["policy", "poddisruptionbudgets"],
    ["rbac.authorization.k8s.io", "rolebindings"],
    ["rbac.authorization.k8s.io", "roles"],
];

/**
 * The kinds of objects that a cluster needs and the login may not create.
 *
 * @internal
 */
export async function missingRights(
    config: KubeConfig,
    { namespace, createNamespace }: Pick<CompleteSpec, "namespace" | "createNamespace">,
): Promise<string[]> {
    const { AuthorizationV1Api, V1SelfSubjectAccessReview } =
        await import("@kubernetes/client-node");
    const api = config.makeApiClient(AuthorizationV1Api);
    const needed = createNamespace ? ([["", "namespaces"]] as const) : IN_NAMESPACE;
    const answers = await Promise.all(
        needed.map(async ([group, resource]) => {
            const attributes = { verb: "create", group, resource };
            const resourceAttributes = createNamespace ? attributes : { ...attributes, namespace };
            const body = Object.assign(new V1SelfSubjectAccessReview(), {
                spec: { resourceAttributes },
            });
            const answer = await unlessRefused(api.createSelfSubjectAccessReview({ body }));
            return { resource, isAllowed: answer?.status?.allowed !== false };
        }),
    );
    return answers.filter(({ isAllowed }) => !isAllowed).map(({ resource }) => resource);
}

/**
 * The namespaces that would refuse a user's Secret, with the reason. A dry run shows it, and creates nothing. A full quota is no reason,
 * because it may count that Secret already.
 *
 * @internal
 */
export async function refusedSecrets(
    config: KubeConfig,
    spec: CompleteSpec,
): Promise<Record<string, string>> {
    const { CoreV1Api, V1Secret } = await import("@kubernetes/client-node");
    const api = config.makeApiClient(CoreV1Api);
    const body = Object.assign(new V1Secret(), { metadata: { generateName: "quorum-" } });
    const ask = (namespace: string) =>
        api.createNamespacedSecret({ namespace, body, dryRun: "All" }).then(
            () => [],
            (error: unknown) => {
                const { code, body: answer } = error as { code?: number; body?: string };
                if (code === 404) return [[namespace, "no namespace"] as const];
                // A policy may refuse this empty Secret, and accept the real one.
                if (code === 400 || code === 422) return [];
                if (code !== 403) throw error;
                const { message } = JSON.parse(answer!) as { message: string };
                const isLasting = /cannot create resource|being terminated/.test(message);
                return isLasting ? [[namespace, message] as const] : [];
            },
        );
    const namespaces = new Set(usersOf(spec).flatMap((user) => receiversOf(spec, user)));
    return Object.fromEntries((await Promise.all([...namespaces].map(ask))).flat());
}
