// Reads everything that the status is made from. Kubernetes' role `view` is enough, and no member has to answer.

import { text } from "node:stream/consumers";
import { objectNames, selectorText } from "../../components/plan/names";
import { backupNames, followerStatus } from "../../components/pod/backup/task";
import type { Cluster } from "../clusters";
import { type Kubernetes, type Metadata, pathOf, type Resource, unless } from "../kubernetes";

export interface Snapshot extends Cluster {
    /** The API server's time, in milliseconds since 1970. */
    readonly now: number;
    readonly pods: readonly Resource<"pods">[];
    readonly statefulSets: readonly Resource<"statefulsets">[];
    readonly claims: readonly Resource<"persistentvolumeclaims">[];
    readonly jobs: readonly Resource<"jobs">[];
    /** The warnings of the whole namespace. */
    readonly events: readonly Resource<"events">[];
    /** The members' nodes. Empty if the login may not read nodes. */
    readonly nodes: readonly Resource<"nodes">[];
    readonly services: readonly Metadata[];
    readonly configMaps: readonly Metadata[];
    /** All Secrets of the namespace, because members also mount those of others. Left out if the login may not list them. */
    readonly secrets?: readonly Metadata[] | undefined;
    /** Left out if the login may not read it. */
    readonly namespaceObject?: Resource<"namespaces"> | undefined;
    /** Job of `pulumi up` -> the last line of its log. */
    readonly lastLines?: Readonly<Record<string, string>> | undefined;
    readonly record?: Resource<"endpointslices"> | undefined;
    readonly reports?: Resource<"configmaps"> | undefined;
    readonly reached?: Resource<"configmaps"> | undefined;
    readonly backup?: Resource<"configmaps"> | undefined;
    readonly follower?: Resource<"configmaps"> | undefined;
}

export interface Scope {
    /** Whether to read what only a judgement needs: the namespace, the logs of jobs, and the metadata of Secrets, whose listing audit logs flag. */
    readonly toJudge?: boolean;
}

export async function readSnapshot(
    kubernetes: Kubernetes,
    cluster: Cluster,
    { toJudge }: Scope = {},
): Promise<Snapshot> {
    const { namespace } = cluster;
    const names = objectNames(cluster);
    const ours = [{ namespace }, { labelSelector: selectorText(cluster) }] as const;
    const configMap = (name: string) => kubernetes.find("configmaps", { namespace, name });
    const pods = kubernetes.list("pods", ...ours);
    const nodes = pods.then((found) => readNodes(kubernetes, found));
    const lastLines = pods.then((found) => readLastLines(kubernetes, toJudge ? found : []));
    const objects = await allOf({
        pods,
        statefulSets: kubernetes.list("statefulsets", ...ours),
        claims: kubernetes.list("persistentvolumeclaims", ...ours),
        jobs: kubernetes.list("jobs", ...ours),
        events: kubernetes.list("events", { namespace }, { fieldSelector: "type=Warning" }),
        nodes,
        services: kubernetes.listMetadata("services", ...ours),
        configMaps: kubernetes.listMetadata("configmaps", ...ours),
        secrets: toJudge
            ? unless([403], kubernetes.listMetadata("secrets", { namespace }, {}))
            : Promise.resolve(undefined),
        namespaceObject: toJudge
            ? unless([403], kubernetes.find("namespaces", { name: namespace }))
            : Promise.resolve(undefined),
        lastLines,
        record: kubernetes.find("endpointslices", { namespace, name: names.record }),
        reports: readReports(kubernetes, cluster),
        reached: configMap(names.reached),
        backup: configMap(backupNames(cluster.name).status),
        follower: configMap(followerStatus(cluster).name),
    });
    return { namespace, name: cluster.name, now: kubernetes.now, ...objects };
}

const readReports = (kubernetes: Kubernetes, cluster: Cluster): Promise<Snapshot["reports"]> =>
    kubernetes.find("configmaps", {
        namespace: cluster.namespace,
        name: objectNames(cluster).reports,
    });

/** A log comes from the pod's node, which may be lost. The status does not wait longer than this for it, in seconds. */
const LOG_SECONDS = 2;

async function readLastLines(
    kubernetes: Kubernetes,
    pods: Snapshot["pods"],
): Promise<Record<string, string>> {
    const lines: Record<string, string> = {};
    const read = async (pod: Resource<"pods">) => {
        const { namespace, name, labels } = pod.metadata;
        const job = labels?.["job-name"];
        if (!job || !isOfUpdate(pod) || pod.status?.phase !== "Running") return;
        const query = { container: pod.spec?.containers[0]?.name, tailLines: 1 };
        const path = pathOf("pods", { namespace, name: `${name}/log` }, query);
        const signal = AbortSignal.timeout(LOG_SECONDS * 1000);
        // Lines without a time come from programs that the job runs.
        const log = await text(await kubernetes.stream(path, { signal }));
        const [, line] = /^[\d:]{8} (?:== )?(.{1,300})/.exec(log) ?? [];
        if (line) lines[job] = line;
    };
    await Promise.allSettled(pods.map(read));
    return lines;
}

async function readNodes(kubernetes: Kubernetes, pods: Snapshot["pods"]) {
    const members = pods.filter(({ metadata }) => metadata.labels?.["quorum.dev/member"]);
    const names = new Set(members.flatMap(({ spec }) => spec?.nodeName ?? []));
    const read = (name: string) => unless([403], kubernetes.find("nodes", { name }));
    return (await Promise.all([...names].map(read))).filter((node) => node !== undefined);
}

/** `Promise.all` for the values of an object. */
async function allOf<T extends Record<string, Promise<unknown>>>(promises: T) {
    const entries = Object.entries(promises).map(async ([key, value]) => [key, await value]);
    return Object.fromEntries(await Promise.all(entries)) as { [Key in keyof T]: Awaited<T[Key]> };
}

/** The seconds since a time in RFC 3339; 0 if there is none. */
export const secondsSince = ({ now }: Pick<Snapshot, "now">, time: string | undefined): number =>
    time ? (now - Date.parse(time)) / 1000 : 0;

/** One of the conditions in an object's status. */
export const conditionOf = <Condition extends { readonly type: string }>(
    object: { readonly status?: { readonly conditions?: readonly Condition[] } } | undefined,
    type: string,
): Condition | undefined => object?.status?.conditions?.find((each) => each.type === type);

/** The purpose of an object, for example `membership`. */
export const componentOf = ({ metadata }: { readonly metadata: Metadata }): string =>
    metadata.labels?.["app.kubernetes.io/component"] ?? "";

/** Whether a job, or its pod, is one of `pulumi up`. Backups have their own alarms, and clients are people's. */
export const isOfUpdate = (object: { readonly metadata: Metadata }): boolean =>
    !["backup", "client"].includes(componentOf(object));
