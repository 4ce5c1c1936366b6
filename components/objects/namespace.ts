// The namespace of a database cluster: its own, or an existing one.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import type { CompleteSpec } from "../specification/spec";
import { PLATFORMS } from "../rules/platforms";
import type { Cluster } from "./cluster";

/** Registers the namespace, unless it exists. Other objects of the returned cluster wait for it. */
export const inNamespace = (cluster: Cluster): Cluster =>
    cluster.spec.createNamespace ? cluster.after([registerNamespace(cluster)]) : cluster;

function registerNamespace({ spec, named, labels, parent, keeper }: Cluster): pulumi.Resource {
    const name = named(`${spec.name}-namespace`);
    const level = spec.privileged ? "privileged" : "restricted";
    return new k8s.core.v1.Namespace(
        name,
        {
            metadata: {
                name: spec.namespace,
                labels: { ...labels(), "pod-security.kubernetes.io/enforce": level },
                // If two stacks create it at once, the second gets a conflict. Otherwise both would have it, and either could delete it.
                annotations: {
                    "quorum.dev/stack": `${pulumi.getProject()}/${pulumi.getStack()}`,
                    ...(spec.adopt && { "pulumi.com/patchForce": "true" }),
                },
            },
        },
        { parent, retainOnDelete: isKept(spec), provider: keeper },
    );
}

/** Whether data in Kubernetes outlives the stack. It cannot if the stack deletes the Kubernetes cluster itself. */
export const isKept = ({ storage, platform }: CompleteSpec): boolean =>
    storage.onDelete === "keep" && PLATFORMS[platform].outlivesStack;
