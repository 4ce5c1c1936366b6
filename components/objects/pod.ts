// Renders what a member's pod mounts, and the rest of its containers, from the engine's `ContainerPlan`s. Pods of jobs are rendered by the
// same functions. All comply with the restricted pod security profile, unless the specification asks for `privileged`.

import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import type { PodSpec } from "../specification/spec";
import type { PodFacts } from "../plan/facts";
import { objectNames, ZONE_LABEL } from "../plan/names";
import { PATHS } from "../pod/paths";
import { PLAN_ANNOTATION, PLAN_FILE } from "../pod/plans";
import type { ContainerPlan, Engine, Probe } from "../engines/engine";
import type { FileSet, FileSets } from "../engines/files";
import { certificateFiles } from "../engines/certificates";
import { resourcesOf } from "../engines/requests";
import type { Placement } from "../rules/platforms";
import { credentialsVolume } from "./credentials-volume";

type Container = k8s.types.input.core.v1.Container;
type Volume = k8s.types.input.core.v1.Volume;
type VolumeMount = k8s.types.input.core.v1.VolumeMount;

/** What a pod is made from: the part of a {@link Cluster} that stays the same when members, disks or the leader change. */
export interface PodSource {
    readonly engine: Engine;
    readonly facts: PodFacts;
    readonly files: { readonly sets: FileSets };
}

/** Size limit of a directory in memory whose plan names none. */
const SCRATCH_SIZE = "64Mi";

/** How long a pod without data stays on a lost node, in seconds. Kubernetes' default is 300. */
const LOST_NODE_SECONDS = 15;

/** Tolerations of pods without data, which soon leave a lost node. */
export const LOST_NODE = ["not-ready", "unreachable"].map((state) => ({
    key: `node.kubernetes.io/${state}`,
    operator: "Exists",
    effect: "NoExecute",
    tolerationSeconds: LOST_NODE_SECONDS,
}));

/**
 * The labels and annotations of a pod. They keep service meshes (Istio, Linkerd, Consul) from adding a container. With such a container, a
 * job's pod would never end. Members do not need it, because they encrypt their traffic themselves.
 */
export const podMetadata = <Value extends pulumi.Input<string> = string>(
    { pod }: Pick<PodSpec, "pod">,
    labels: Readonly<Record<string, string>>,
    annotations: Readonly<Record<string, Value>> = {},
) => ({
    labels: { ...pod.labels, ...labels, "sidecar.istio.io/inject": "false" },
    annotations: {
        ...pod.annotations,
        ...annotations,
        "linkerd.io/inject": "disabled",
        "consul.hashicorp.com/connect-inject": "false",
    },
});

/** Nodes, priority and registry logins of a pod, from its own needs (`own`) and from the specification's `pod`. */
export function placement(
    { pod }: Pick<PodSpec, "pod">,
    own: Placement = {},
): Partial<k8s.types.input.core.v1.PodSpec> {
    const nodeSelector = { ...pod.nodeSelector, ...own.nodeSelector };
    const tolerations = [...(own.tolerations ?? []), ...pod.tolerations];
    const imagePullSecrets = pod.imagePullSecrets.map((name) => ({ name }));
    return {
        ...(Object.keys(nodeSelector).length > 0 && { nodeSelector }),
        ...(tolerations.length > 0 && { tolerations }),
        ...(imagePullSecrets.length > 0 && { imagePullSecrets }),
        ...(pod.priorityClass !== undefined && { priorityClassName: pod.priorityClass }),
    };
}

/** The pod's security context: no root, the runtime's default seccomp profile, the disk's group. */
export function podSecurity(
    user: number,
    privileged = false,
): k8s.types.input.core.v1.PodSecurityContext {
    if (privileged) {
        return { runAsUser: 0, runAsGroup: 0, fsGroup: user };
    }
    return {
        runAsNonRoot: true,
        runAsUser: user,
        runAsGroup: user,
        fsGroup: user,
        // A recursive change of ownership at every start would take minutes on a large disk.
        fsGroupChangePolicy: "OnRootMismatch",
        seccompProfile: { type: "RuntimeDefault" },
    };
}

/** The security context that the restricted profile requires of a container. */
export const RESTRICTED: k8s.types.input.core.v1.SecurityContext = {
    allowPrivilegeEscalation: false,
    readOnlyRootFilesystem: true,
    capabilities: { drop: ["ALL"] },
};

/**
 * Environment variables. The provider drops an empty value, but not in a preview that lacks another value of the object. The update would
 * then violate a saved plan.
 */
export const variables = (
    values: Readonly<Record<string, pulumi.Input<string>>> = {},
): k8s.types.input.core.v1.EnvVar[] =>
    Object.entries(values).map(([name, value]) => ({
        name,
        value: pulumi.Output.isInstance<string>(value)
            ? (value.apply((text) => text || undefined) as pulumi.Output<string>)
            : value || undefined,
    }));

export function container(source: PodSource, plan: ContainerPlan): Container {
    const {
        engine,
        facts: { spec, image },
    } = source;
    return {
        name: plan.name,
        image: plan.image ?? image,
        ...(plan.isSidecar && { restartPolicy: "Always" }),
        imagePullPolicy: spec.imagePullPolicy,
        command: [...plan.command],
        env: [
            ...variables(plan.env),
            { name: "QUORUM_POD_IP", valueFrom: { fieldRef: { fieldPath: "status.podIP" } } },
        ],
        ...(plan.ports && {
            ports: plan.ports.map(({ name, port }) => ({ name, containerPort: port })),
        }),
        resources: resourcesOf(spec, plan),
        securityContext:
            spec.privileged && plan.name === engine.container ? { privileged: true } : RESTRICTED,
        ...(plan.startup && { startupProbe: probe(plan.startup) }),
        ...(plan.readiness && { readinessProbe: probe(plan.readiness) }),
        ...(plan.liveness && { livenessProbe: probe(plan.liveness) }),
        ...(plan.preStop && { lifecycle: { preStop: { exec: { command: [...plan.preStop] } } } }),
        volumeMounts: mounts(source, plan),
    };
}

const borrowed = ({ borrows }: ContainerPlan) =>
    (borrows?.folders ?? []).map((mountPath, at) => ({ name: `borrowed-${at}`, mountPath }));

/** The init container that copies what a container borrows. The other image may lack a folder. */
function lender(source: PodSource, plan: ContainerPlan): Container[] {
    if (!plan.borrows) return [];
    const { image, folders } = plan.borrows;
    const copying =
        'for folder; do [[ ! -d $folder ]] || cp -R "$folder/." "$0$folder" || exit; done';
    const command = ["bash", "-c", copying, "/quorum/borrowed", ...folders];
    const volumeMounts = borrowed(plan).map(({ name, mountPath }) => ({
        name,
        mountPath: `/quorum/borrowed${mountPath}`,
    }));
    return [{ ...container(source, { name: "previous", image, command }), volumeMounts }];
}

/** The containers of a pod. Kubernetes has sidecars among the init containers. */
export function containersOf(
    source: PodSource,
    plans: readonly ContainerPlan[],
    completed = (each: Container): Container => each,
): Pick<k8s.types.input.core.v1.PodSpec, "containers" | "initContainers"> {
    const those = (areSidecars: boolean) =>
        plans
            .filter(({ isSidecar = false }) => isSidecar === areSidecars)
            .map((plan) => completed(container(source, plan)));
    const initContainers = [...plans.flatMap((plan) => lender(source, plan)), ...those(true)];
    // An empty list would violate a saved plan.
    return {
        ...(initContainers.length > 0 && { initContainers }),
        containers: those(false),
    };
}

/** The containers of a member whose Kubernetes cluster lacks the cluster record. Those that use the API also get access to the record. */
export const reachingRecord = (spec: PodSpec, plans: readonly ContainerPlan[]): ContainerPlan[] =>
    plans.map((plan) =>
        plan.api ? withSecret(plan, PATHS.recordAccess, objectNames(spec).recordAccess) : plan,
    );

/** The container of a job that also needs access to the other Kubernetes clusters. */
export const reachingRemotes = (spec: PodSpec, plan: ContainerPlan): ContainerPlan =>
    withSecret(plan, PATHS.remotes, objectNames(spec).remotes);

const withSecret = (plan: ContainerPlan, path: string, name: string): ContainerPlan => ({
    ...plan,
    secrets: { ...plan.secrets, [path]: name },
});

export function probe(plan: Probe): k8s.types.input.core.v1.Probe {
    return {
        ...(plan.http && { httpGet: { ...plan.http } }),
        ...(plan.tcp !== undefined && { tcpSocket: { port: plan.tcp } }),
        periodSeconds: plan.periodSeconds,
        timeoutSeconds: plan.timeoutSeconds,
        failureThreshold: plan.failureThreshold,
        ...(plan.graceSeconds !== undefined && {
            terminationGracePeriodSeconds: plan.graceSeconds,
        }),
    };
}

/** The sets of files that a container mounts, each with the name of its volume and of its path. */
function setsOf(
    { files: { sets } }: PodSource,
    { image, program, configuration, planIn }: ContainerPlan,
) {
    const mounted = {
        scripts: image === undefined && sets.scripts,
        configuration: configuration && sets.configuration,
        program: program && sets[program],
        driver: program && program !== "certificates" && sets.driver,
        plan: planIn && sets[planIn],
    };
    return Object.entries(mounted).filter(([, set]) => set) as [keyof typeof mounted, FileSet][];
}

const isAnnotated = ({ plan, planIn }: ContainerPlan): boolean => plan !== undefined && !planIn;

/** The annotation with the plan of a pod's program, if the pod needs one. */
export const planAnnotation = (plans: readonly ContainerPlan[]): Record<string, string> =>
    Object.fromEntries(plans.filter(isAnnotated).map(({ plan }) => [PLAN_ANNOTATION, plan!]));

function mounts(source: PodSource, plan: ContainerPlan): VolumeMount[] {
    return [
        ...setsOf(source, plan).map(([name]) => ({ name, mountPath: PATHS[name], readOnly: true })),
        ...(isAnnotated(plan) ? [{ name: "plan", mountPath: PATHS.plan, readOnly: true }] : []),
        ...(plan.credentials
            ? [{ name: "credentials", mountPath: PATHS.credentials, readOnly: true }]
            : []),
        ...(plan.certificates
            ? [{ name: "certificates", mountPath: PATHS.certificates, readOnly: true }]
            : []),
        ...Object.entries(plan.secrets ?? {}).map(([mountPath, name]) => ({
            name: `secret-${name}`,
            mountPath,
            readOnly: true,
        })),
        ...(plan.api ? [{ name: "api", mountPath: PATHS.api, readOnly: true }] : []),
        // Not the root of the disk: in an ext4 file system it contains lost+found.
        ...(plan.data ? [{ name: "data", mountPath: plan.data, subPath: "member" }] : []),
        ...(plan.temporary
            ? [{ name: "data", mountPath: plan.temporary, subPath: "temporary" }]
            : []),
        ...Object.entries(plan.scratch ?? {}).map(([name, directory]) => ({
            name: `scratch-${name}`,
            mountPath: typeof directory === "string" ? directory : directory.path,
        })),
        ...borrowed(plan).map((mount) => ({ ...mount, readOnly: true })),
        ...Object.entries(plan.files ?? {}).map(([mountPath, key]) => ({
            name: "scripts",
            mountPath,
            subPath: key,
            readOnly: true,
        })),
    ];
}

/** The volumes that the containers of a pod mount, except the disk. */
export function volumes(source: PodSource, plans: readonly ContainerPlan[]): Volume[] {
    const { engine, facts } = source;
    const sets = new Map(plans.flatMap((plan) => setsOf(source, plan)));
    const names = objectNames(facts.spec);
    const scratch = new Map(
        plans
            .flatMap((plan) => Object.entries(plan.scratch ?? {}))
            .map(([name, directory]) => [
                name,
                typeof directory === "string" ? SCRATCH_SIZE : directory.size,
            ]),
    );
    return [
        ...[...sets].map(([name, set]) => ({ name, configMap: { name: set.name } })),
        ...(plans.some(isAnnotated) ? [{ name: "plan", downwardAPI: { items: [PLAN_ITEM] } }] : []),
        ...(plans.some((plan) => plan.credentials)
            ? [{ name: "credentials", ...credentialsVolume(names.credentials, engine) }]
            : []),
        ...(plans.some((plan) => plan.certificates)
            ? [
                  {
                      name: "certificates",
                      secret: {
                          secretName: names.certificates,
                          items: certificateFiles(engine).map((key) => ({ key, path: key })),
                          defaultMode: 0o440,
                      },
                  },
              ]
            : []),
        ...[...new Set(plans.flatMap((plan) => Object.values(plan.secrets ?? {})))].map(
            (secretName) => ({
                name: `secret-${secretName}`,
                secret: { secretName, defaultMode: 0o440 },
            }),
        ),
        ...(plans.some((plan) => plan.api)
            ? [{ name: "api", projected: { sources: API_SOURCES } }]
            : []),
        ...plans.flatMap(borrowed).map(({ name }) => ({ name, emptyDir: {} })),
        ...[...scratch].map(([name, sizeLimit]) => ({
            name: `scratch-${name}`,
            emptyDir: { medium: "Memory", sizeLimit },
        })),
    ];
}

const PLAN_ITEM = {
    path: PLAN_FILE,
    fieldRef: { fieldPath: `metadata.annotations['${PLAN_ANNOTATION}']` },
};

/** Files for a client of the API server. Only containers that use the API mount them. */
const API_SOURCES: k8s.types.input.core.v1.VolumeProjection[] = [
    { serviceAccountToken: { path: "token", expirationSeconds: 3600 } },
    { configMap: { name: "kube-root-ca.crt", items: [{ key: "ca.crt", path: "ca.crt" }] } },
    {
        downwardAPI: {
            items: [{ path: "namespace", fieldRef: { fieldPath: "metadata.namespace" } }],
        },
    },
];

/** Annotations of a Job that the next update runs again if it failed (Kubernetes provider 4.x). */
export const REPLACED_WHEN_FAILED = { "pulumi.com/replaceUnready": "true" };

/**
 * Field of a job's containers. Pulumi's error about a failed job contains only Kubernetes' termination message. With this field the
 * message is the end of the log, at most 80 lines and 2048 bytes.
 */
export const LOGS_ON_ERROR = { terminationMessagePolicy: "FallbackToLogsOnError" };

/** The part of a pod's affinity that keeps it in these zones; empty without zones. */
export function inZones(
    zones: readonly string[],
): Pick<k8s.types.input.core.v1.Affinity, "nodeAffinity"> {
    if (zones.length === 0) {
        return {};
    }
    const expression = {
        key: ZONE_LABEL,
        operator: "In",
        values: [...zones],
    };
    return {
        nodeAffinity: {
            requiredDuringSchedulingIgnoredDuringExecution: {
                nodeSelectorTerms: [{ matchExpressions: [expression] }],
            },
        },
    };
}

/** A time limit in seconds that includes the download of images. One of 600 MB takes 16 minutes at 5 Mbit/s. */
export const withPulls = (
    { membershipTimeout }: { readonly membershipTimeout: number },
    seconds: number,
): number => Math.max(seconds, membershipTimeout);

/** How long a Deployment may take, in seconds. The default of Kubernetes and of the provider is 600. */
export const rolloutSeconds = (spec: Parameters<typeof withPulls>[0]): number =>
    withPulls(spec, 600);

/** The option by which Pulumi waits so long for an object. */
export const waiting = (seconds: number) => ({
    customTimeouts: { create: `${seconds}s`, update: `${seconds}s` },
});
