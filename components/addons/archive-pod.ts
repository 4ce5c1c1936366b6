// The pods that back up and restore. Each has the program (pod/backup) in one container, and the database's own tools in another. Only
// the program may read Secrets, so the keys of the object store are in no container of the database's image.

import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import { parseQuantity, MIB } from "../specification/quantity";
import { objectNames } from "../plan/names";
import { partBytes } from "../pod/backup/rclone";
import { FOLDERS, readerRole, type Reference, type Role, type Task } from "../pod/backup/task";
import { METRICS, running } from "../engines/containers";
import { type AccessRule, type ContainerPlan, script } from "../engines/engine";
import { clusterEnvironment } from "../engines/shared";
import { resources, SMALL } from "../engines/requests";
import { consentHooks } from "../rules/consent";
import { type Account, registerRole } from "../objects/account";
import type { Cluster } from "../objects/cluster";
import {
    planAnnotation,
    container,
    LOGS_ON_ERROR,
    LOST_NODE,
    placement,
    podMetadata,
    podSecurity,
    volumes,
} from "../objects/pod";

type Container = k8s.types.input.core.v1.Container;
type PodSpec = k8s.types.input.core.v1.PodSpec;

/** The name of the program's container. */
const PROGRAM = "archive";
const PROGRAM_REQUESTS = { cpu: "10m", memory: "96Mi" };
/** The limit of the container that copies rclone. It has 76 MB, and the unwritten pages of a copy count as memory. */
const COPY_MEMORY = "256Mi";
/** The memory limit of Node.js and rclone together, without the parts of an upload. */
const PROGRAM_MEMORY = 512 * MIB;

/** The time limit of a job, in seconds. */
export const LONGEST_SECONDS = 24 * 3600;

/** What the pods of the add-on, or of the origin, have in common. */
export interface ArchivePods {
    readonly cluster: Cluster;
    /** Value of the label `app.kubernetes.io/component`. */
    readonly component: string;
    readonly task: Omit<Task, "cluster">;
    readonly account: Account;
    /** The UID of the cluster record. */
    readonly record: pulumi.Input<string>;
}

export const reading = (resource: string, names: readonly string[], apiGroup = ""): AccessRule => ({
    apiGroup,
    resource,
    names,
    verbs: ["get"],
});

/** What a pod reads to connect to a cluster (pod/backup/cluster.ts). */
export function clientAccess(cluster: Reference): AccessRule[] {
    const { credentials, certificates, reached, record } = objectNames(cluster);
    return [
        reading("secrets", [credentials]),
        reading("configmaps", [certificates, reached]),
        reading("endpointslices", [record], "discovery.k8s.io"),
    ];
}

/** Gives the pods' account rights in a namespace that may be another one than the cluster's. Secrets there must consent. */
export function registerReaderRole(
    { cluster, component, account }: Pick<ArchivePods, "cluster" | "component" | "account">,
    namespace: string,
    rules: (role: string) => readonly AccessRule[],
): pulumi.Resource {
    const own = `${cluster.spec.name}-${component}`;
    const name = readerRole({ namespace: cluster.spec.namespace, name: own });
    const reader = cluster.spec.namespace;
    const { labels, ...rest } = cluster.metadata(name, component);
    // By this label the namespace's owner finds all rights of one reader (docs/secrets.md).
    const metadata = { ...rest, namespace, labels: { ...labels, "quorum.dev/reader": reader } };
    const granted = rules(name);
    const secrets = granted
        .filter(({ resource }) => resource === "secrets")
        .flatMap(({ names }) => names!.map((secret) => ({ namespace, name: secret })));
    const hooks =
        namespace === reader
            ? undefined
            : consentHooks(cluster.named(`${own}-consent`), secrets, reader, cluster.connection);
    return registerRole(cluster, `${own}-guest`, metadata, account, granted, hooks);
}

/** Lets the pods' account read a Secret of the user. */
export const registerSecretAccess = (
    pods: Pick<ArchivePods, "cluster" | "component" | "account">,
    secret: Reference | undefined,
): pulumi.Resource[] =>
    secret
        ? [registerReaderRole(pods, secret.namespace, () => [reading("secrets", [secret.name])])]
        : [];

export interface ArchivePod {
    readonly role: Role;
    /** The volume for data and logs. Left out for a pod that needs none of the database's tools. */
    readonly work?: Omit<k8s.types.input.core.v1.Volume, "name">;
    /** The folder of that volume that is mounted. Default: all of it. */
    readonly subPath?: string;
    /** Default: the pod runs anywhere, and is not restarted. */
    readonly spec?: Partial<PodSpec>;
}

export function archivePod(
    pods: ArchivePods,
    pod: ArchivePod,
): k8s.types.input.core.v1.PodTemplateSpec {
    const { cluster, component, account, task } = pods;
    const { engine, spec } = cluster;
    const { own, tools } = archiveContainers(cluster, pod.role, task);
    const shared = pod.work
        ? [{ name: "work", mountPath: FOLDERS.work, subPath: pod.subPath }]
        : [];
    const rclone = { name: "rclone", mountPath: FOLDERS.rclone };
    const hasStore = task.backup !== undefined || task.origin?.from === "archive";
    const usesStore = hasStore && !["check", "first-check"].includes(pod.role);
    const limit = PROGRAM_MEMORY + 3 * partBytes(parseQuantity(cluster.facts.diskSizes.ceiling));
    const main = mounting(container(cluster, own), [...shared, rclone]);
    const initContainers = [
        ...(usesStore
            ? [
                  {
                      ...mounting(container(cluster, { ...COPY_RCLONE, image: spec.rcloneImage }), [
                          rclone,
                      ]),
                      resources: resources(spec, SMALL, COPY_MEMORY),
                  },
              ]
            : []),
        ...(pod.work ? [toolsContainer(cluster, tools, shared)] : []),
    ];
    return {
        metadata: podMetadata(
            spec,
            { ...cluster.labels(component), "quorum.dev/task": pod.role },
            {
                "kubectl.kubernetes.io/default-container": PROGRAM,
                // Amazon's webhook gives the token of the account's role to all other containers (aws/amazon-eks-pod-identity-webhook).
                "eks.amazonaws.com/skip-containers": `${COPY_RCLONE.name},${tools.name}`,
                ...planAnnotation([own]),
            },
        ),
        spec: {
            restartPolicy: "Never",
            serviceAccountName: account.name,
            automountServiceAccountToken: false,
            enableServiceLinks: false,
            ...placement(spec, { tolerations: LOST_NODE }),
            securityContext: podSecurity(engine.user),
            // An empty list would violate a saved plan.
            ...(initContainers.length > 0 && { initContainers }),
            containers: [
                {
                    ...main,
                    ...LOGS_ON_ERROR,
                    resources: resources(spec, PROGRAM_REQUESTS, `${Math.ceil(limit / MIB)}Mi`),
                    env: [...(main.env as []), { name: "QUORUM_ARCHIVE", value: pods.record }],
                },
            ],
            volumes: [
                ...volumes(cluster, pod.work ? [own, tools] : [own]),
                { name: "rclone", emptyDir: {} },
                ...(pod.work ? [{ name: "work", ...pod.work }] : []),
            ],
            ...pod.spec,
        },
    };
}

/** The official image of Node.js has no certificates of public CAs, so they come along. */
const COPY_RCLONE: ContainerPlan = {
    name: "rclone",
    command: [
        "sh",
        "-c",
        `cp "$(command -v rclone)" /etc/ssl/certs/ca-certificates.crt ${FOLDERS.rclone}`,
    ],
};

/** The container of the program, and that of the database's tools. */
export function archiveContainers(
    { engine, facts }: Pick<Cluster, "engine" | "facts">,
    role: Role,
    task: Omit<Task, "cluster">,
): Record<"own" | "tools", ContainerPlan> {
    const { dumps } = engine.backup;
    // A verification opens data that nobody has checked, so it gets no key of the members. CockroachDB's only asks the running cluster.
    const isApart = role === "verify" && !dumps?.isDirect;
    const tools = { ...engine.backup.tools(facts), ...(isApart && { certificates: false }) };
    const scratch = { run: FOLDERS.run };
    return {
        own: {
            name: PROGRAM,
            ...running(facts, "backup", role),
            env: {
                ...clusterEnvironment(facts),
                HOME: FOLDERS.rclone,
                SSL_CERT_FILE: `${FOLDERS.rclone}/ca-certificates.crt`,
            },
            plan: JSON.stringify({ cluster: describe({ engine, facts }), ...task } satisfies Task),
            api: true,
            ...(["receive", "watch"].includes(role) && { ports: [METRICS] }),
            // The origin job prepares the first member's disk with the members' settings.
            configuration: role === "origin",
            scratch,
        },
        tools: {
            ...tools,
            name: engine.container,
            command: script("runner.sh"),
            isSidecar: true,
            env: { ...tools.env, HOME: FOLDERS.run, TMPDIR: FOLDERS.run },
            scratch: { ...tools.scratch, ...scratch },
        },
    };
}

/** A sidecar: it ends with the program. A large transaction, or the user's query, may need as much memory as on a member. */
const toolsContainer = (
    cluster: Cluster,
    plan: ContainerPlan,
    mounts: readonly k8s.types.input.core.v1.VolumeMount[],
): Container => ({
    ...mounting(container(cluster, plan), mounts),
    resources: resources(
        cluster.spec,
        cluster.engine.backup.requests,
        cluster.spec.resources.memory,
    ),
});

const mounting = (
    plain: Container,
    mounts: readonly k8s.types.input.core.v1.VolumeMount[],
): Container => ({
    ...plain,
    volumeMounts: [...(plain.volumeMounts as []), ...mounts],
});

function describe({ engine, facts }: Pick<Cluster, "engine" | "facts">): Task["cluster"] {
    const { name, namespace, clusterDomain, version, database, settings = {} } = facts.spec;
    const stored = engine.choices.settings?.stored ?? {};
    return {
        name,
        namespace,
        clusterDomain,
        engine: engine.name,
        version,
        database,
        settings: Object.fromEntries(Object.entries(settings).filter(([key]) => key in stored)),
    };
}
