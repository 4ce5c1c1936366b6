// The clusters without Quorum for the write gaps: a namespace with a StatefulSet of three pods over three zones, in the simplest setup that
// works.
import { kubectl } from "../sandbox/index.js";
import { KILL_ALL, Namespace, type Pod } from "../test/harness/pods/kubernetes.js";
import { volumesGone } from "./cluster.js";
import { manifestOf } from "./manifest.js";

/** Name of the cluster, its namespace and its headless Service. */
export const RAW = "bench-raw";
/** The label of all pods of the cluster. */
export const LABELS = { app: RAW };
/** User id in the sandbox's images. It owns the disks. */
const USER = 999;
/** The resources that Quorum's members have in the benchmarks. */
const RESOURCES = { requests: { cpu: "100m", memory: "1Gi" }, limits: { memory: "1Gi" } };

/** The parts of a pod that differ between the two databases. */
export interface RawPod {
    readonly image: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly serviceAccount?: string;
    /** Content of the Secret that is mounted at /bench. */
    readonly files: Readonly<Record<string, string>>;
    /** Bash script that runs before the database. The data must be below /data. */
    readonly init?: string;
    readonly run: string;
    readonly preStop?: string;
    readonly readiness?: object;
    /** Writable folders, which are in memory. */
    readonly scratch: readonly string[];
}

/** The namespace, the Secret, the headless Service and the StatefulSet. */
export function rawObjects(pod: RawPod): object[] {
    const metadata = { name: RAW, namespace: RAW };
    const volumeMounts = [
        { name: "data", mountPath: "/data" },
        { name: "files", mountPath: "/bench" },
        ...pod.scratch.map((mountPath, index) => ({ name: `scratch-${index}`, mountPath })),
    ];
    const container = (name: string, script: string) => ({
        name,
        image: pod.image,
        command: ["bash", "-c", script],
        env: [
            { name: "POD", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
            { name: "POD_IP", valueFrom: { fieldRef: { fieldPath: "status.podIP" } } },
        ],
        resources: RESOURCES,
        volumeMounts,
    });
    const secret = { apiVersion: "v1", kind: "Secret", metadata, stringData: pod.files };
    return manifestOf(RAW, [secret], {
        ...(pod.labels && { labels: pod.labels }),
        spec: {
            ...(pod.serviceAccount && { serviceAccountName: pod.serviceAccount }),
            terminationGracePeriodSeconds: 60,
            securityContext: {
                runAsUser: USER,
                runAsGroup: USER,
                fsGroup: USER,
                // The default policy gives the group access to all files whenever a pod starts, and PostgreSQL refuses such files.
                fsGroupChangePolicy: "OnRootMismatch",
            },
            ...(pod.init && { initContainers: [container("init", pod.init)] }),
            containers: [
                {
                    ...container("database", pod.run),
                    ...(pod.preStop && {
                        lifecycle: { preStop: { exec: { command: ["bash", "-c", pod.preStop] } } },
                    }),
                    ...(pod.readiness && { readinessProbe: pod.readiness }),
                },
            ],
            volumes: [
                { name: "files", secret: { secretName: RAW, defaultMode: 0o440 } },
                ...pod.scratch.map((_, index) => ({
                    name: `scratch-${index}`,
                    emptyDir: { medium: "Memory" },
                })),
            ],
        },
    });
}

/** The pods of the cluster, sorted by name. */
export async function rawPods(selector = `app=${RAW}`): Promise<Pod[]> {
    const output = await kubectl([
        ...["get", "pods", "--namespace", RAW, "--selector", selector],
        ...["--output", "json"],
    ]);
    return (JSON.parse(output) as { items: Pod[] }).items;
}

/** Runs a shell script in the database container of a pod. Resolves to its standard output. */
export async function inPod(pod: string, script: string): Promise<string> {
    const command = ["bash", "-c", script];
    return kubectl(["exec", "--namespace", RAW, pod, "-c", "database", "--", ...command]);
}

/** Kills the processes of a database container in the same way as those of Quorum's members. */
export async function killRawPod(pod: string): Promise<void> {
    await inPod(pod, KILL_ALL).catch(() => undefined);
}

/** Removes the raw cluster and its disks. */
export async function removeRaw(): Promise<void> {
    await new Namespace(RAW).remove();
    await volumesGone(RAW);
}
