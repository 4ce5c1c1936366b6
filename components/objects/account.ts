// Service accounts: each pod has only the rights in Kubernetes that its scripts need.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import type { AccessRule } from "../engines/engine";
import { type Cluster, clusterOf, type Metadata } from "./cluster";

export interface Account {
    readonly name: pulumi.Output<string>;
    /** What must exist before the pod starts, so that Kubernetes does not refuse its first request. */
    readonly dependencies: readonly pulumi.Resource[];
}

/** Registers a service account, and its role if it has any rights. `role` is the name of that. */
export function registerAccount(
    owner: Cluster,
    metadata: Metadata,
    rules: readonly AccessRule[],
    role = metadata.name,
): Account {
    // An account does not wait for what its pod waits for. After a refused deletion, Pulumi walks every path of dependencies
    // (`TransitiveDependenciesOf`, CLI 3.260). With the paths through accounts, that took minutes.
    const cluster = clusterOf({ ...owner, dependsOn: owner.locked });
    const { spec, named, options } = cluster;
    const annotations = spec.pod.serviceAccountAnnotations;
    const account = new k8s.core.v1.ServiceAccount(
        named(`${metadata.name}-account`),
        {
            metadata: { ...metadata, ...(Object.keys(annotations).length > 0 && { annotations }) },
            automountServiceAccountToken: false,
        },
        options,
    );
    const name = account.metadata.name;
    if (rules.length === 0) {
        return { name, dependencies: [account] };
    }
    const binding = registerRole(cluster, role, { ...metadata, name: role }, { name }, rules);
    return { name, dependencies: [account, binding] };
}

/** Gives an account of the cluster rights in the namespace of `metadata`. Returns the binding. */
export function registerRole(
    { spec, named, options: common }: Cluster,
    resource: string,
    metadata: Metadata,
    { name }: Pick<Account, "name">,
    rules: readonly AccessRule[],
    hooks?: pulumi.ResourceHookBinding,
): pulumi.Resource {
    const options = { ...common, ...(hooks && { hooks }) };
    const role = new k8s.rbac.v1.Role(
        named(`${resource}-role`),
        { metadata, rules: rules.map(policyRule) },
        options,
    );
    return new k8s.rbac.v1.RoleBinding(
        named(`${resource}-role`),
        {
            metadata,
            roleRef: {
                apiGroup: "rbac.authorization.k8s.io",
                kind: "Role",
                name: role.metadata.name,
            },
            subjects: [{ kind: "ServiceAccount", name, namespace: spec.namespace }],
        },
        options,
    );
}

/** What a pod in another Kubernetes cluster needs to use a service account of this one. */
export interface AccountToken {
    readonly token: pulumi.Output<string>;
    /** Certificate of the API server's CA, PEM. */
    readonly authority: pulumi.Output<string>;
}

/**
 * Registers a service account with a token that is valid until its Secret is deleted. A token that expires could be renewed only from
 * within this Kubernetes cluster.
 */
export function registerToken(
    cluster: Cluster,
    metadata: Metadata,
    rules: readonly AccessRule[],
): AccountToken {
    const account = registerAccount(cluster, metadata, rules);
    const secret = new k8s.core.v1.Secret(
        cluster.named(`${metadata.name}-token`),
        {
            metadata: {
                ...metadata,
                annotations: {
                    "kubernetes.io/service-account.name": account.name,
                    // Kubernetes fills in the token. Without this the provider waits only 5 s for it, and fails on a busy API server.
                    "pulumi.com/waitFor": "jsonpath={.data.namespace}",
                },
            },
            type: "kubernetes.io/service-account-token",
        },
        { ...cluster.after(account.dependencies).options, ignoreChanges: ["data"] },
    );
    const valueOf = (key: string): pulumi.Output<string> =>
        pulumi.secret(
            secret.data.apply((data) => Buffer.from(data[key] ?? "", "base64").toString()),
        );
    return { token: valueOf("token"), authority: valueOf("ca.crt") };
}

function policyRule(rule: AccessRule): k8s.types.input.rbac.v1.PolicyRule {
    const { apiGroup, resource, names, verbs } = rule;
    return {
        apiGroups: [apiGroup],
        resources: [resource],
        ...(names && { resourceNames: [...names] }),
        verbs: [...verbs],
    };
}
