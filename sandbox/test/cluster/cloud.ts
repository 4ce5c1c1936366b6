// Steps for tests of the stand-in for Google Cloud. They write its files and wait for its answers, as the provider does.

import { Cloud, type JsonObject } from "../../cloud/store.js";
import { clusterPath, nodePoolPath } from "../../cloud/paths.js";
import type { ClusterStatus, NodePoolStatus } from "../../cloud/status.js";
import { cloudDirectory } from "../../places.js";
import { eventually } from "./world.js";

export const PROJECT = "quorum-sandbox";
const CLUSTER = clusterPath(PROJECT, "sandbox", "trial");

const PATIENCE_SECONDS = 120;

export const cloud = new Cloud(cloudDirectory());

export function poolPath(name: string): string {
    return nodePoolPath(PROJECT, "sandbox", "trial", name);
}

/** Waits until a resource has one of these states. `undefined` means that it is deleted. */
export async function state(path: string, ...wanted: (string | undefined)[]): Promise<void> {
    const ask = () =>
        Promise.resolve(cloud.read<{ state: string; message?: string }>(path)?.status);
    const last = await eventually(
        ask,
        (status) => wanted.includes(status?.state),
        PATIENCE_SECONDS,
    );
    if (!wanted.includes(last?.state)) {
        throw new Error(`${path} is ${JSON.stringify(last)}, not ${wanted.join(" or ")}`);
    }
}

/** Creates the cluster `trial` on the first control plane. */
export async function makeCluster(): Promise<void> {
    const status: ClusterStatus = { state: "PROVISIONING", controlPlane: "sandbox" };
    await cloud.change((writer) =>
        writer.write(CLUSTER, {
            type: "gcp:container/cluster:Cluster",
            id: CLUSTER,
            properties: { name: "trial", location: "sandbox", project: PROJECT },
            status,
        }),
    );
    await state(CLUSTER, "RUNNING");
}

/** Deletes the cluster with everything in it. */
export async function deleteCluster(): Promise<void> {
    await cloud.update<ClusterStatus>(CLUSTER, (now) => ({
        ...now,
        status: { ...now.status, state: "STOPPING" },
    }));
    await state(CLUSTER, undefined);
}

/** Creates or changes a pool. Does not wait. */
export async function writePool(name: string, properties: JsonObject): Promise<void> {
    const path = poolPath(name);
    const revision = (cloud.read<NodePoolStatus>(path)?.status.revision ?? 0) + 1;
    const status: NodePoolStatus = {
        state: revision === 1 ? "PROVISIONING" : "RECONCILING",
        revision,
    };
    await cloud.change((writer) =>
        writer.write(path, {
            type: "gcp:container/nodePool:NodePool",
            id: path,
            properties: { name, cluster: "trial", location: "sandbox", ...properties },
            status,
        }),
    );
}

/** Requests the deletion of a pool. Does not wait. */
export async function stopPool(name: string): Promise<void> {
    await cloud.update<NodePoolStatus>(poolPath(name), (now) => ({
        ...now,
        status: { ...now.status, state: "STOPPING", revision: now.status.revision + 1 },
    }));
}

/** Waits until a pool has its desired state, and returns the names of its nodes. */
export async function nodesOfPool(name: string): Promise<readonly string[]> {
    await state(poolPath(name), "RUNNING");
    return cloud.read<NodePoolStatus>(poolPath(name))!.status.nodes!;
}
