// A node: its configuration, its disk and its power.

import { existsSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { totalmem } from "node:os";
import { dirname, join } from "node:path";
import { stringify } from "yaml";
import type { ImageRecipe } from "../images/recipe.js";
import { binary } from "../tools.js";
import { makeNodeCertificates } from "./certificates.js";
import { makePodGroup, podGroupOf, removePodGroup, removePodGroups } from "./cgroups.js";
import { baseRuntimeSpec, containerdConfiguration, linkStore } from "./containerd.js";
import { kubeProxyConfiguration } from "./kube-proxy.js";
import { noteImages } from "./node-images.js";
import {
    buildNodeNetwork,
    forgetNode,
    removeNodeNetwork,
    unplugNode,
    routeToNode,
} from "./network.js";
import { attachmentsDirectory, POD_NETWORK_NAME, REGION, type SandboxNode } from "./plan.js";
import { isRunning, powerOffPart, powerOnPart } from "./processes.js";

/** The part of this machine's memory that all pods together may request. */
const MEMORY_FOR_PODS = 0.8;

/** The number of nodes that share this memory: those of `make up`. */
const NODES_AT_ONCE = 6;

const file = (node: SandboxNode, ...below: string[]): string => join(node.directory, ...below);

/** Each kubelet sees the memory of the whole machine, so everything except the node's share is reserved. */
function reservedMemory({ oneOf = NODES_AT_ONCE }: SandboxNode): string {
    const share = (totalmem() * MEMORY_FOR_PODS) / oneOf;
    return `${Math.floor((totalmem() - share) / (1 << 20))}Mi`;
}

function kubeletConfiguration(node: SandboxNode): object {
    return {
        apiVersion: "kubelet.config.k8s.io/v1beta1",
        kind: "KubeletConfiguration",
        authentication: {
            anonymous: { enabled: false },
            webhook: { enabled: true },
            x509: { clientCAFile: "/run/quorum/node/conf/ca.crt" },
        },
        authorization: { mode: "Webhook" },
        containerRuntimeEndpoint: "unix:///run/containerd/containerd.sock",
        clusterDomain: "cluster.local",
        clusterDNS: [node.sandbox.hub.address],
        // Pods cannot reach this machine's own name servers.
        resolvConf: "/run/quorum/node/conf/resolv.conf",
        cgroupDriver: "cgroupfs",
        cgroupRoot: podGroupOf(node),
        enforceNodeAllocatable: ["pods"],
        systemReserved: { memory: reservedMemory(node) },
        ...(node.taints === undefined ? {} : { registerWithTaints: node.taints }),
        ...(node.machine === undefined ? {} : { providerID: node.machine.providerId }),
        failSwapOn: false,
        failCgroupV1: false,
        oomScoreAdj: 0,
        maxOpenFiles: 20_000,
        // With the controller manager's grace period of 20 s, a dead node becomes NotReady in about 28 s.
        nodeStatusUpdateFrequency: "5s",
        nodeLeaseDurationSeconds: 20,
        // Kubelet grows the file system of a larger claim when it syncs the pod again, which is once a minute by default.
        syncFrequency: "10s",
        serializeImagePulls: false,
        // Images do not come from a registry, so a deleted image could not be pulled again.
        imageGCHighThresholdPercent: 100,
        evictionHard: {
            "memory.available": "50Mi",
            "nodefs.available": "1%",
            "imagefs.available": "1%",
        },
        shutdownGracePeriod: "0s",
    };
}

/**
 * Each pod has its own link to the node (`ptp`), and there is no bridge. So every packet passes the node's kube-proxy rules, also between
 * two pods of one node.
 */
function podNetworkConfiguration(node: SandboxNode): object {
    return {
        cniVersion: "1.0.0",
        name: POD_NETWORK_NAME,
        plugins: [
            {
                type: "ptp",
                ipMasq: false,
                ipam: {
                    type: "host-local",
                    // In /run, which is empty after a power cut, because no pod has an address then.
                    dataDir: "/run/pod-addresses",
                    ranges: [[{ subnet: node.podNetwork }]],
                    routes: [{ dst: "0.0.0.0/0" }],
                },
            },
            { type: "portmap", capabilities: { portMappings: true }, snat: true },
        ],
    };
}

/** Writes the node's configuration and creates the folders of its disk. */
function configureNode(node: SandboxNode): void {
    for (const name of ["conf/cni", "log", "pids"]) {
        mkdirSync(file(node, name), { recursive: true, mode: 0o700 });
    }
    const disk = [
        "lib/kubelet",
        "lib/cni/results",
        "lib/quorum/disks",
        "log/pods",
        "log/containers",
        "cache",
    ];
    for (const name of disk) mkdirSync(file(node, "var", name), { recursive: true });
    mkdirSync(file(node, "var", "tmp"), { recursive: true, mode: 0o1777 });
    if (!existsSync(file(node, "var", "run"))) symlinkSync("/run", file(node, "var", "run"));
    const conf = (name: string, text: string) => writeFileSync(file(node, "conf", name), text);
    conf("kubelet.yaml", stringify(kubeletConfiguration(node)));
    conf(
        "kube-proxy.yaml",
        stringify(
            kubeProxyConfiguration(
                node.sandbox,
                node.name,
                node.address,
                "/run/quorum/node/conf/kube-proxy.kubeconfig",
            ),
        ),
    );
    conf("resolv.conf", `nameserver ${node.sandbox.hub.address}\n`);
    conf("cni/sandbox.conflist", JSON.stringify(podNetworkConfiguration(node), undefined, 2));
    conf(
        "containerd.toml",
        containerdConfiguration({
            root: "/var/lib/containerd",
            state: "/run/containerd",
            runtimeSpec: "/run/quorum/node/conf/runtime.json",
        }),
    );
}

/** Creates a node without power: its disk, configuration, keys and images, and the routes to it. */
export async function makeNode(node: SandboxNode, recipes: readonly ImageRecipe[]): Promise<void> {
    configureNode(node);
    writeFileSync(file(node, "conf", "runtime.json"), await baseRuntimeSpec());
    await makeNodeCertificates(node);
    linkStore(recipes, node.directory);
    noteImages(node, recipes);
    makePodGroup(node);
    await routeToNode(node);
}

function offMark(node: SandboxNode): string {
    return file(node, "off");
}

/** True if the node was switched off on purpose. */
export function isSwitchedOff(node: SandboxNode): boolean {
    return existsSync(offMark(node));
}

export function nodeIsRunning(node: SandboxNode): boolean {
    return isRunning(node);
}

/**
 * Deletes the records of pods' addresses from a node's disk. After a power cut the node has no pods, and the addresses are assigned again.
 */
function forgetAttachments(node: SandboxNode): void {
    const directory = attachmentsDirectory(node);
    // File by file, because the directory itself is watched.
    for (const name of readdirSync(directory)) rmSync(join(directory, name));
}

/** The node's labels, in the form of kubelet's option. */
function labelsOf(node: SandboxNode): string {
    const labels = {
        ...(node.zone !== "" && { "topology.kubernetes.io/zone": node.zone }),
        "topology.kubernetes.io/region": REGION,
        ...node.labels,
    };
    return Object.entries(labels)
        .map(([key, value]) => `${key}=${value}`)
        .join(",");
}

/** Switches a node on, with its previous disk and addresses. */
export async function powerOnNode(node: SandboxNode): Promise<void> {
    rmSync(offMark(node), { force: true });
    if (isRunning(node)) return;
    // A node that was killed, and not switched off, leaves its process record, network, control groups and address records.
    await powerOffPart(node);
    await removeNodeNetwork(node);
    removePodGroups(node);
    forgetAttachments(node);
    await buildNodeNetwork(node);
    await powerOnPart({
        name: `node ${node.name}`,
        sandbox: node.sandbox,
        namespace: node.namespace,
        directory: node.directory,
        script: "node.sh",
        env: {
            NODE: node.name,
            NODE_ADDRESS: node.address,
            NODE_DIRECTORY: node.directory,
            NODE_LABELS: labelsOf(node),
            TOOLS_KUBERNETES: dirname(binary("kubernetes")),
            CONTAINERD: "containerd",
            // All nodes share few cores, on which the further threads of Go programs only spin.
            GOMAXPROCS: "1",
        },
    });
}

/** Cuts a node's power: no process on it can end cleanly, and no peer learns that its connections have ended. */
export async function powerOffNode(node: SandboxNode): Promise<void> {
    writeFileSync(offMark(node), "");
    // The kernel closes the connections of a killed process, which a machine without power cannot do.
    await unplugNode(node);
    await powerOffPart(node);
    await removeNodeNetwork(node);
}

/** Switches a node off and deletes everything of it on this machine. */
export async function unmakeNode(node: SandboxNode): Promise<void> {
    await powerOffPart(node);
    await removeNodeNetwork(node);
    await forgetNode(node);
    await removePodGroup(node);
    rmSync(node.directory, { recursive: true, force: true });
}
