// Facts about a cluster, which are read before everything in it is removed. After a failure they include the logs of its pods.
import type { Kubectl } from "../harness/pods/kubernetes.js";

/** A node, as the page shows it. */
interface NodeFacts {
    readonly name: string;
    readonly zone: string;
    readonly cpu: string;
    readonly memory: string;
    /** Versions of the kubelet and the operating system, the processor's architecture, and the container runtime. */
    readonly runs: readonly string[];
}

export interface Evidence {
    /** Version of the API server. */
    readonly kubernetes: string;
    readonly nodes: readonly NodeFacts[];
    /** The StorageClass of the members' disks, with its provisioner. */
    readonly storage: readonly string[];
    /** The images that ran, with their digests. */
    readonly images: readonly string[];
    /** Logs, each with its heading. */
    readonly logs: readonly { readonly title: string; readonly text: string }[];
    /** Passwords and other texts that the page must not contain. */
    readonly secrets: readonly string[];
}

/** Number of lines from each pod's log. They are the last ones, where the reason is. */
const LOG_LINES = 150;
const EVENTS = 80;

interface Listed<T> {
    readonly items: readonly T[];
}

interface Node {
    readonly metadata: {
        readonly name: string;
        readonly labels?: Readonly<Record<string, string>>;
    };
    readonly status: {
        readonly allocatable: { readonly cpu: string; readonly memory: string };
        readonly nodeInfo: Readonly<
            Record<
                "kubeletVersion" | "osImage" | "architecture" | "containerRuntimeVersion",
                string
            >
        >;
    };
}

interface Claim {
    readonly spec: { readonly storageClassName?: string };
}

interface StorageClass {
    readonly metadata: { readonly name: string };
    readonly provisioner: string;
    readonly volumeBindingMode?: string;
}

interface Pod {
    readonly metadata: { readonly name: string };
    readonly status: {
        readonly containerStatuses?: readonly {
            readonly image: string;
            readonly imageID: string;
            readonly restartCount: number;
        }[];
    };
}

interface Secret {
    readonly metadata: { readonly name: string };
    readonly data?: Readonly<Record<string, string>>;
}

const factsOf = ({ metadata, status }: Node): NodeFacts => {
    const { kubeletVersion, osImage, architecture, containerRuntimeVersion } = status.nodeInfo;
    return {
        name: metadata.name,
        zone: metadata.labels?.["topology.kubernetes.io/zone"] ?? "",
        cpu: status.allocatable.cpu,
        memory: status.allocatable.memory,
        runs: [kubeletVersion, osImage, architecture, containerRuntimeVersion],
    };
};

/**
 * Reads the facts. What cannot be read is left out, because a Kubernetes that does not answer may be the failure itself.
 *
 * @param namespace - The namespace of the database.
 * @param wantsLogs - Whether something failed.
 */
export async function gather(
    kubectl: Kubectl,
    namespace: string,
    wantsLogs: boolean,
): Promise<Evidence> {
    const ask = async (...args: readonly string[]): Promise<string> =>
        kubectl([...args, "--request-timeout=30s"]).catch(() => "");
    const list = async <T>(...args: readonly string[]): Promise<readonly T[]> => {
        const text = await ask("get", ...args, "-o", "json");
        return text === "" ? [] : (JSON.parse(text) as Listed<T>).items;
    };
    const here = ["-n", namespace] as const;
    const version = await ask("version", "-o", "json");
    const claims = await list<Claim>("persistentvolumeclaims", ...here);
    const used = new Set(claims.map(({ spec }) => spec.storageClassName));
    const classes = await list<StorageClass>("storageclasses");
    const pods = await list<Pod>("pods", ...here);
    const statuses = pods.flatMap(({ status }) => status.containerStatuses ?? []);
    const evidence = {
        kubernetes:
            version === ""
                ? "did not answer"
                : (JSON.parse(version) as { serverVersion: { gitVersion: string } }).serverVersion
                      .gitVersion,
        nodes: (await list<Node>("nodes")).map(factsOf),
        storage: classes
            .filter(({ metadata }) => used.has(metadata.name))
            .map(({ metadata, provisioner, volumeBindingMode = "Immediate" }) =>
                [metadata.name, provisioner, volumeBindingMode].join(", "),
            ),
        images: [
            ...new Set(
                statuses
                    .filter(({ imageID }) => imageID !== "")
                    .map(({ image, imageID }) => `${image} (${imageID.replace(/^.*@/, "")})`),
            ),
        ].sort(),
        secrets: secretsOf(await list<Secret>("secrets", ...here)),
    };
    if (!wantsLogs) return { ...evidence, logs: [] };
    const said = pods.map(async ({ metadata: { name }, status }) => {
        const log = [...here, "logs", name, "--all-containers", "--prefix", `--tail=${LOG_LINES}`];
        const hasRestarted = status.containerStatuses?.some(({ restartCount }) => restartCount > 0);
        return [
            { title: `Pod ${name}`, text: await ask(...log) },
            ...(hasRestarted === true
                ? [
                      {
                          title: `Pod ${name}, before its restart`,
                          text: await ask(...log, "--previous"),
                      },
                  ]
                : []),
        ];
    });
    const events = await ask(...here, "get", "events", "--sort-by=.lastTimestamp");
    const logs = [
        { title: "Pods", text: await ask(...here, "get", "pods", "-o", "wide") },
        { title: "Events", text: events.trimEnd().split("\n").slice(-EVENTS).join("\n") },
        ...(await Promise.all(said)).flat(),
    ];
    return { ...evidence, logs: logs.filter(({ text }) => text.trim() !== "") };
}

/** Passwords, and the texts that contain them. The other keys of a binding are names that appear everywhere. */
const secretsOf = (secrets: readonly Secret[]): string[] =>
    secrets.flatMap(({ metadata, data = {} }) =>
        Object.entries(data)
            .filter(
                ([key]) => metadata.name.endsWith("-credentials") || /^(password|uri)$/.test(key),
            )
            .map(([, value]) => Buffer.from(value, "base64").toString()),
    );
