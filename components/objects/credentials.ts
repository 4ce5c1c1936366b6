// The Secret with the cluster's passwords: how it is created and read, and how pods mount it.
//
// For engines whose passwords a job can change (`credentials.rotate`), the Secret has each password twice. People may edit KEY.
// `servers.KEY` is the password that the servers have, and pods and Pulumi use only this one. So an edited KEY locks no client out, and the
// command `quorum status` reports it (pod/agent/reports.ts). For other engines, people change a password by hand, in the servers and in the
// Secret, which has only KEY.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";
import { at } from "../specification/input";
import type { ClusterSpec } from "../specification/spec";
import { objectNames } from "../plan/names";
import type { Engine } from "../engines/engine";
import type { StoredResource } from "../running/state";
import type { Cluster } from "./cluster";
import { SERVERS } from "../pod/credentials";
import { keysOf } from "./credentials-volume";
import { isKept } from "./namespace";
import type { Vault } from "./platform";

interface Passwords {
    readonly vault?: Vault | undefined;
    /** Whether the Secret is known to exist. Default: false. */
    readonly exists?: boolean | undefined;
}

/**
 * Creates the passwords and their Secret. Pulumi never writes into an existing Secret. So members are not locked out if Pulumi recreates a
 * password, and passwords that a job has changed stay (rotation.ts).
 *
 * A Secret that exists is imported unchanged: it belongs to an earlier stack (`adopt`), or the stack's state has lost it. If the stack
 * deletes the Kubernetes cluster, kept passwords come from the platform's vault instead. If an engine needs one more password in a later release, that password needs another Secret.
 */
export function registerCredentials(
    cluster: Cluster,
    { vault, exists = false }: Passwords = {},
): { resource: pulumi.Resource; values: pulumi.Output<Record<string, string>> } {
    const { engine, spec, named, parent } = cluster;
    const name = objectNames(spec).credentials;
    const kept = spec.adopt ? vault?.recall() : undefined;
    const passwords = engine.credentials.map(({ key, length }) => {
        // Only letters and digits: the passwords are written into option files, URLs and SQL.
        const password = new random.RandomPassword(
            named(`${spec.name}-${key}`),
            { length, special: false },
            { parent },
        );
        return [key, password.result] as const;
    });
    const resource = new k8s.core.v1.Secret(
        named(name),
        {
            metadata: cluster.metadata(name),
            type: "Opaque",
            stringData:
                kept?.apply((values) => secretOf(engine, spec, values)) ??
                secretOf<pulumi.Input<string>>(engine, spec, {
                    ...Object.fromEntries(passwords),
                    // The new passwords count as those of the current number, so no job changes them.
                    ...(spec.credentials && { rotated: `${spec.credentials.rotate}` }),
                }),
        },
        {
            ...cluster.options,
            retainOnDelete: isKept(spec),
            // The provider stores `stringData` in `data`.
            ignoreChanges: ["data", "stringData"],
            // Without the Secret, an adoption fails here, before members start with other passwords than their data has.
            ...((exists || (spec.adopt && !vault)) && { import: `${spec.namespace}/${name}` }),
        },
    );
    return { resource, values: contentOf(resource) };
}

/** Copies the passwords into another Kubernetes cluster. The copy follows the Secret of the first one. */
export function copyCredentials(
    { spec, named, metadata, options }: Cluster,
    values: pulumi.Output<Record<string, string>>,
): pulumi.Resource {
    const name = objectNames(spec).credentials;
    return new k8s.core.v1.Secret(
        named(name),
        { metadata: metadata(name), type: "Opaque", stringData: values },
        options,
    );
}

/** Whether the stack's state has the Secret with other passwords than Pulumi has generated: after a rotation, an adoption or a change by hand. */
export function hasChangedPasswords(
    state: readonly StoredResource[],
    spec: ClusterSpec,
    engine: Engine,
): boolean {
    const generated = state.map(({ outputs }) => outputs["result"]);
    return state
        .filter(
            ({ type, outputs }) =>
                type === "kubernetes:core/v1:Secret" &&
                at(outputs, ["metadata", "name"]) === objectNames(spec).credentials &&
                at(outputs, ["metadata", "namespace"]) === spec.namespace,
        )
        .map(({ outputs }) => passwordsIn(decoded(outputs["data"] as Encoded)))
        .some((passwords) => keysOf(engine).some((key) => !generated.includes(passwords[key])));
}

/** Pulumi's mocks return the inputs, which have no `data`. */
type Encoded = Record<string, string> | undefined;

const decoded = (data: Encoded): Record<string, string> =>
    Object.fromEntries(
        Object.entries(data ?? {}).map(([key, value]) => [
            key,
            Buffer.from(value, "base64").toString(),
        ]),
    );

/** Reads the servers' passwords from the cluster's Secret. The output is a secret. */
export const contentOf = ({ data }: k8s.core.v1.Secret): pulumi.Output<Record<string, string>> =>
    pulumi.secret(data.apply((encoded: Encoded) => passwordsIn(decoded(encoded))));

/** The content of a new Secret with these passwords. */
export const secretOf = <T>(
    engine: Engine,
    { layout }: Pick<ClusterSpec, "layout">,
    passwords: Readonly<Record<string, T>>,
): Record<string, T> => ({
    ...passwords,
    ...(engine.choices.credentials &&
        layout !== "cluster-per-zone" &&
        Object.fromEntries(keysOf(engine).map((key) => [`${SERVERS}${key}`, passwords[key]!]))),
});

/** The content of a Secret, with the servers' passwords in place of those that people may have edited. */
export function passwordsIn(secret: Readonly<Record<string, string>>): Record<string, string> {
    const entries = Object.entries(secret);
    const isServers = ([key]: [string, string]) => key.startsWith(SERVERS);
    return Object.fromEntries([
        ...entries.filter((entry) => !isServers(entry)),
        ...entries
            .filter(isServers)
            .map(([key, value]): [string, string] => [key.slice(SERVERS.length), value]),
    ]);
}
