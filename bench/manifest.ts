// The objects of a cluster without Quorum, for comparison: a namespace with one StatefulSet of three pods, one in each zone.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { kubectl } from "../sandbox/index.js";
import { MEMBERS } from "./cluster.js";

/** What the StatefulSet runs. */
export interface Template {
    /** Labels in addition to `app`, which is the name of the cluster. */
    readonly labels?: Readonly<Record<string, string>>;
    /** The pod. It is placed in a zone of its own, and the claim template provides its volume `data`. */
    readonly spec: object;
}

/** All objects of a cluster: its namespace, the files that its pods mount, a headless Service and the StatefulSet. */
export function manifestOf(
    name: string,
    files: readonly object[],
    { labels, spec }: Template,
): object[] {
    const metadata = { name, namespace: name };
    const selected = { app: name };
    return [
        { apiVersion: "v1", kind: "Namespace", metadata: { name } },
        ...files,
        {
            apiVersion: "v1",
            kind: "Service",
            metadata,
            spec: { clusterIP: "None", publishNotReadyAddresses: true, selector: selected },
        },
        {
            apiVersion: "apps/v1",
            kind: "StatefulSet",
            metadata,
            spec: {
                replicas: MEMBERS,
                podManagementPolicy: "Parallel",
                serviceName: name,
                selector: { matchLabels: selected },
                template: {
                    metadata: { labels: { ...selected, ...labels } },
                    spec: { ...spec, affinity: onePerZone(selected) },
                },
                volumeClaimTemplates: [
                    {
                        metadata: { name: "data" },
                        spec: {
                            accessModes: ["ReadWriteOnce"],
                            resources: { requests: { storage: "1Gi" } },
                        },
                    },
                ],
            },
        },
    ];
}

const onePerZone = (matchLabels: object): object => ({
    podAntiAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [
            { topologyKey: "topology.kubernetes.io/zone", labelSelector: { matchLabels } },
        ],
    },
});

/** Creates objects, or updates them. They come from a file that only this user can read, because some contain passwords. */
export async function apply(objects: readonly object[]): Promise<void> {
    const folder = mkdtempSync(join(tmpdir(), "quorum-bench-"));
    try {
        const file = join(folder, "manifest.json");
        const list = { apiVersion: "v1", kind: "List", items: objects };
        writeFileSync(file, JSON.stringify(list), { mode: 0o600 });
        // MySQL's scripts are too long for the annotation of client-side apply.
        await kubectl(["apply", "--server-side", "--filename", file]);
    } finally {
        rmSync(folder, { recursive: true, force: true });
    }
}
