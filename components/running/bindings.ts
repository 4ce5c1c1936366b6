// The Secrets for applications that a database cluster should have, and that are missing.

import type { KubeConfig } from "@kubernetes/client-node";
import type { CompleteSpec } from "../specification/spec";
import { objectNames, selectorText } from "../plan/names";
import { receiversOf, userSecret, usersOf } from "../plan/users";
import { unlessRefused } from "./client";

/**
 * Each as `NAMESPACE/NAME`. A namespace in which the login may not list Secrets has no missing one.
 *
 * @internal
 */
export async function missingBindings(config: KubeConfig, spec: CompleteSpec): Promise<string[]> {
    const { CoreV1Api } = await import("@kubernetes/client-node");
    const api = config.makeApiClient(CoreV1Api);
    const wanted = [
        { namespace: spec.namespace, name: objectNames(spec).binding },
        ...usersOf(spec).flatMap((user) =>
            [spec.namespace, ...receiversOf(spec, user)].map((namespace) => ({
                namespace,
                name: userSecret(spec, user.name),
            })),
        ),
    ];
    const labelSelector = `${selectorText(spec)},app.kubernetes.io/component=client`;
    const missing = [...Map.groupBy(wanted, ({ namespace }) => namespace)].map(
        async ([namespace, secrets]) => {
            const list = await unlessRefused(
                api.listNamespacedSecret({ namespace, labelSelector }),
            );
            const found = new Set(list?.items.map(({ metadata }) => metadata?.name));
            return secrets
                .filter(({ name }) => list && !found.has(name))
                .map(({ name }) => `${namespace}/${name}`);
        },
    );
    return (await Promise.all(missing)).flat();
}
