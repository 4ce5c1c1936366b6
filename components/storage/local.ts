// The driver `local`: each disk is a directory on a named node, with a local PersistentVolume that is bound to its claim from the start.
// Kubernetes never deletes the content of a local volume. A directory stays until it is removed by hand.

import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import { HOST_LABEL, objectNames } from "../plan/names";
import type { Member } from "../plan/topology";
import { resources, SMALL } from "../engines/requests";
import type { Cluster } from "../objects/cluster";
import { claimOf, classForEver, type Storage } from "../objects/disk";
import {
    LOGS_ON_ERROR,
    placement,
    podMetadata,
    REPLACED_WHEN_FAILED,
    waiting,
    withPulls,
} from "../objects/pod";
import { registerBoundVolume } from "./bound-volume";

export function openLocal(cluster: Cluster): Storage {
    const { spec, named, labels, parent } = cluster;
    const { storage } = spec;
    const names = objectNames(spec);
    const storageClass = new k8s.storage.v1.StorageClass(
        named(`${spec.name}-disks`),
        {
            metadata: { name: names.storageClass, labels: labels() },
            provisioner: "kubernetes.io/no-provisioner",
            volumeBindingMode: "WaitForFirstConsumer",
            reclaimPolicy: "Retain",
        },
        { parent, ignoreChanges: classForEver(spec) },
    );
    // The pods that prepare directories mount paths of their node, which the restricted profile of the cluster's own namespace forbids.
    // No pod keeps running in this namespace.
    const namespace = new k8s.core.v1.Namespace(
        named(`${spec.name}-storage`),
        {
            metadata: {
                name: names.storageNamespace,
                labels: { ...labels(), "pod-security.kubernetes.io/enforce": "privileged" },
            },
        },
        { parent },
    );
    return {
        diskOf: (member, component) => {
            const own = cluster.ofMember(member).below(component);
            const node = storage.nodes![member.zone]![member.index]!;
            const directory = `${storage.path}/${spec.namespace}/${member.name}`;
            const prepared = registerDirectory(own, member, { node, directory, namespace });
            return registerBoundVolume(own, member, {
                source: { local: { path: directory } },
                dependsOn: [storageClass, prepared],
                nodes: { key: HOST_LABEL, values: [node] },
                grows: false,
                claim: claimOf(own.facts, member),
                identity: `${node}:${directory}`,
                place: `${node}:${directory}`,
            });
        },
    };
}

/** Registers the job that creates a member's directory on its node. */
function registerDirectory(
    { engine, spec, named, labels, parent }: Cluster,
    member: Member,
    {
        node,
        directory,
        namespace,
    }: { readonly node: string; readonly directory: string; readonly namespace: pulumi.Resource },
): pulumi.Resource {
    const deadline = withPulls(spec, 300);
    const container = {
        name: "directory",
        ...LOGS_ON_ERROR,
        image: spec.image,
        imagePullPolicy: spec.imagePullPolicy,
        // The mount creates the directory, and this command sets the owner.
        command: ["chown", `${engine.user}:${engine.user}`, "/disk"],
        securityContext: { runAsUser: 0 },
        resources: resources(spec, SMALL),
        volumeMounts: [{ name: "disk", mountPath: "/disk" }],
    };
    return new k8s.batch.v1.Job(
        named(`${member.name}-directory`),
        {
            metadata: {
                namespace: objectNames(spec).storageNamespace,
                labels: labels(),
                annotations: REPLACED_WHEN_FAILED,
            },
            spec: {
                backoffLimit: 3,
                activeDeadlineSeconds: deadline,
                template: {
                    metadata: podMetadata(spec, labels()),
                    spec: {
                        restartPolicy: "Never",
                        ...placement(spec, { nodeSelector: { [HOST_LABEL]: node } }),
                        automountServiceAccountToken: false,
                        enableServiceLinks: false,
                        terminationGracePeriodSeconds: 0,
                        containers: [container],
                        volumes: [
                            {
                                name: "disk",
                                hostPath: { path: directory, type: "DirectoryOrCreate" },
                            },
                        ],
                    },
                },
            },
        },
        {
            parent,
            dependsOn: [namespace],
            ...waiting(deadline),
            // A new image or release does not run the job again.
            ignoreChanges: ["image", "terminationMessagePolicy"].map(
                (field) => `spec.template.spec.containers[0].${field}`,
            ),
        },
    );
}
