// The running state of a database cluster: its objects in Kubernetes, read once before anything is planned. Nothing is changed.

import type {
    KubeConfig,
    V1ConfigMap,
    V1EndpointSlice,
    V1Job,
    V1LimitRange,
    V1ManagedFieldsEntry,
    V1Namespace,
    V1Pod,
    V1ResourceQuota,
    V1StatefulSet,
} from "@kubernetes/client-node";
import { POD_ANNOTATION } from "../plan/description";
import { at } from "../specification/input";
import { parseQuantity } from "../specification/quantity";
import type { CompleteSpec } from "../specification/spec";
import {
    identifyingNamespace,
    objectNames,
    ON_DELETE_ANNOTATION,
    ownerIn,
    podOf,
    selectorText,
    SIZE_ANNOTATION,
    STACK_ANNOTATION,
    STACK_ID_ANNOTATION,
    SYSTEM_NAMESPACE,
    VERSION_ANNOTATION,
} from "../plan/names";
import { prometheusOf } from "../plan/monitoring";
import { foreignReadsOf, fullName } from "../plan/reads";
import { readStatus, type Status } from "../pod/backup/status";
import { backupNames, followerStatus } from "../pod/backup/task";
import { Refused } from "../pod/log";
import type { Reached } from "../pod/reached";
import { type ClusterRecord, recordOf } from "../pod/record";
import { missingBindings } from "./bindings";
import { type ClientSettings, connect, reasonOf, unlessRefused } from "./client";
import { type Consent, readConsent } from "./consent";
import { type Inventory, readInventory, readKinds } from "./inventory";
import { pulumisFields } from "./objects";
import { reachedIn } from "./reached";
import { readRehearsals, type Rehearsals } from "./rehearsals";
import { missingRights, refusedSecrets } from "./rights";
import { sharedInUpdate } from "./update";

/** The objects of a database cluster in Kubernetes. Of the other clusters of layout `cluster-per-zone`, it has only what belongs to members. */
export interface Running {
    /** The UID of the namespace that identifies the Kubernetes cluster; left out if it cannot be read. */
    readonly identity?: string;
    /** Whether the same update may still create the namespace. Only in a preview. */
    readonly isNamespaceExpected?: true;
    /** Labels of the cluster's namespace; left out if the namespace does not exist. */
    readonly namespace?: Readonly<Record<string, string>>;
    /** The ID of the stack that had the database last. It stays with kept data. */
    readonly lastHolder?: string | undefined;
    /** The stack that has the database: the one in the lock (objects/lock.ts), or else one whose `destroy` would delete the namespace. */
    readonly lock?: Lock | undefined;
    readonly hasLockObject?: boolean;
    /** UIDs of the objects that hold data: the database's own namespace, its claims and its passwords. */
    readonly uids?: readonly string[];
    /** Whether the namespace is being deleted, with everything in it. */
    readonly isEnding?: true;
    /** The cluster record; left out if there is none. */
    readonly record?: ClusterRecord;
    /** The result of the last update that completed. A destroyed stack that keeps the data keeps this too. */
    readonly reached?: Reached;
    /** The results of rehearsals; left out if there were none. */
    readonly rehearsals?: Rehearsals;
    readonly members: readonly RunningMember[];
    readonly claims: readonly RunningClaim[];
    /** Whether the Secret with the passwords exists. Left out if the login may not read Secrets. */
    readonly hasPasswords?: boolean;
    /** Whether a Secret has the name of that with the passwords, but not its labels. */
    readonly hasForeignSecret?: true;
    /** Names of its Services. */
    readonly services?: readonly string[];
    /** Purposes of the jobs that still run (their label `component`). Clients and backups are left out: they change nothing. */
    readonly jobs: readonly string[];
    /** The jobs that Pulumi has created, the oldest first. */
    readonly createdJobs?: readonly CreatedJob[];
    /** The status of the archive. Only read with the add-on backup, and left out before the add-on exists. */
    readonly backup?: Status;
    /** Whether the follower has ended the replication from `origin.server`. Left out if there is no follower. */
    readonly isCutOver?: boolean;
    /** `NAMESPACE/NAME` of each Secret that the specification names in another namespace -> whether it may be read. */
    readonly consents?: Readonly<Record<string, Consent>>;
    /** Namespace that is to get a user's Secret -> why Kubernetes would refuse that: `no namespace`, or its own words. */
    readonly refusedSecrets?: Readonly<Record<string, string>>;
    /** `NAMESPACE/NAME` of the Secrets for applications that do not exist. Only read with `users` or `credentials`. */
    readonly missingBindings?: readonly string[];
    /** Whether the login may create an admission policy. Default: false. */
    readonly takesPolicies?: boolean;
    /**
     * Kinds of objects that the database cluster needs and the login may not create, for example "namespaces". Only read while
     * there are no members.
     */
    readonly missingRights?: readonly string[];
    /** ConfigMaps of an earlier cluster with the same name. Only read in a namespace that Quorum did not create. */
    readonly leftovers?: readonly string[];
    /** The smallest requests that a LimitRange of the namespace accepts for a container. */
    readonly least?: Readonly<Partial<Record<"cpu" | "memory", string>>>;
    /** Whether a LimitRange of the namespace gives a CPU limit to containers without one. */
    readonly limitsCpu?: boolean;
    /** What the quotas of the namespace leave for pods. */
    readonly quotas?: readonly Quota[];
    /** The kinds of objects in the API of `monitoring.kind`. Only read with that add-on, and left out if the login may not read them. */
    readonly monitoringKinds?: readonly string[] | undefined;
    /** The inventory of the Kubernetes cluster. */
    readonly inventory?: Inventory;
}

interface CreatedJob {
    readonly uid: string;
    /** Its label `component`. */
    readonly component: string;
    /** {@link AFTER_JOB_ANNOTATION} */
    readonly after: string | undefined;
}

/** Annotation of a job's pod: the UID of the last job with the same purpose that a killed update has left. */
export const AFTER_JOB_ANNOTATION = "quorum.dev/after-job";

export interface Lock {
    readonly id: string;
    /** `project/stack`; left out if only the namespace is left. */
    readonly stack?: string | undefined;
}

/** The resources of pods that a quota counts. */
export type Counted = "pods" | `${"requests" | "limits"}.${"cpu" | "memory"}`;

/** A ResourceQuota. */
export interface Quota {
    readonly name: string;
    /** What the quota leaves of the resources that it counts, in pods, cores and bytes. */
    readonly left: Readonly<Partial<Record<Counted, number>>>;
}

/** The StatefulSet of one member. */
export interface RunningMember {
    readonly name: string;
    /** Image of the database container; empty if there is a pod whose container has never started. */
    readonly image: string;
    /** 1, unless it was changed by hand. */
    readonly replicas: number;
    /** Whether the member is ready, which it is once it has caught up. */
    readonly isReady: boolean;
    /** The node of the pod; left out while it has none. */
    readonly node?: string;
    /** The pod that the last update wanted, as a hash ({@link POD_ANNOTATION}). */
    readonly pod?: string;
    /** The version that the last update wanted ({@link VERSION_ANNOTATION}); left out while the pod is an older one. */
    readonly version?: string;
    /** The command that has changed the pod by hand since then, for example `kubectl-edit`. */
    readonly editedBy?: string;
}

interface RunningClaim {
    readonly name: string;
    /** The member in its label; left out if a person has created the claim without that label. */
    readonly member?: string | undefined;
    readonly size: string;
    /**
     * Size of the disk itself. It is smaller than `size` while the disk grows, and stays smaller if the disk cannot grow. Left
     * out while there is no disk.
     */
    readonly capacity?: string;
    /** `storage.size` of the last update that has set the request. */
    readonly configured?: string;
    /** Whether the claim has a disk. A claim without a disk has never had data. */
    readonly isBound: boolean;
    /** Whether the claim will be deleted as soon as no pod uses it. */
    readonly isLeaving: boolean;
}

/**
 * Whether the database cluster has an admission policy. It gets one if this login may create policies. An existing policy stays in any case:
 * a login that may not create one could not delete it either.
 */
export const hasPolicy = ({ takesPolicies, record }: Running): boolean =>
    takesPolicies === true || record?.hasPolicy === true;

/**
 * Reads the running state of a cluster, with a second try. Looks of one update that name the same `moment` log in and read the inventory
 * only once.
 *
 * @throws Error with a short reason if Kubernetes does not answer, or refuses the login.
 * @throws Refused if this release cannot read the result of the last update.
 */
export async function lookAt(
    settings: ClientSettings,
    spec: CompleteSpec,
    moment?: string,
): Promise<Running> {
    const own = () => readKubernetes(settings);
    const first =
        moment === undefined ? own() : sharedInUpdate(JSON.stringify([settings, moment]), own);
    return readRunning(first, spec)
        .catch(() => readRunning(own(), spec))
        .catch((error: unknown) => {
            throw error instanceof Refused ? error : new Error(reasonOf(error));
        });
}

/** Logs in, and reads what is the same for all databases. */
async function readKubernetes(settings: ClientSettings) {
    const config = await connect(settings);
    const { CoreV1Api } = await import("@kubernetes/client-node");
    const [system, takesPolicies, inventory] = await Promise.all([
        unlessRefused(config.makeApiClient(CoreV1Api).readNamespace({ name: SYSTEM_NAMESPACE })),
        mayMakePolicy(config),
        readInventory(config),
    ]);
    return { config, system, takesPolicies, inventory };
}

async function readRunning(
    kubernetes: ReturnType<typeof readKubernetes>,
    spec: CompleteSpec,
): Promise<Running> {
    const { config, system, takesPolicies, inventory } = await kubernetes;
    const { AppsV1Api, BatchV1Api, CoreV1Api, DiscoveryV1Api } =
        await import("@kubernetes/client-node");
    const core = config.makeApiClient(CoreV1Api);
    const { record, reached, credentials } = objectNames(spec);
    const { namespace } = spec;
    const ours = { namespace, labelSelector: selectorText(spec) };
    const [home, ...answers] = await Promise.all([
        unlessRefused(core.readNamespace({ name: namespace })),
        ...foreignReadsOf(spec).map(
            async ({ secret }) =>
                [fullName(secret), await readConsent(config, secret, namespace)] as const,
        ),
    ]);
    const consents = answers.length > 0 && { consents: Object.fromEntries(answers) };
    const identity = (identifyingNamespace(spec) === namespace ? home : system)?.metadata?.uid;
    const refused = spec.users && { refusedSecrets: await refusedSecrets(config, spec) };
    const bindings = (spec.users ?? spec.credentials) && {
        missingBindings: await missingBindings(config, spec),
    };
    const monitoring = spec.monitoring && {
        monitoringKinds: await readKinds(config, prometheusOf(spec.monitoring).group),
    };
    const common = {
        identity,
        takesPolicies,
        inventory,
        ...consents,
        ...refused,
        ...bindings,
        ...monitoring,
    };
    if (home === undefined) {
        const rights = await missingRights(config, spec);
        return { members: [], claims: [], jobs: [], missingRights: rights, ...common };
    }
    const [slice, kept, secrets, statefulSets, claims, services, jobs, pods, ranges, quotas] =
        await Promise.all([
            unlessRefused(
                config
                    .makeApiClient(DiscoveryV1Api)
                    .readNamespacedEndpointSlice({ namespace, name: record }),
            ),
            unlessRefused(core.readNamespacedConfigMap({ namespace, name: reached })),
            unlessRefused(
                core.listNamespacedSecret({
                    namespace,
                    fieldSelector: `metadata.name=${credentials}`,
                }),
            ),
            config.makeApiClient(AppsV1Api).listNamespacedStatefulSet(ours),
            core.listNamespacedPersistentVolumeClaim(ours),
            core.listNamespacedService(ours),
            config.makeApiClient(BatchV1Api).listNamespacedJob(ours),
            core.listNamespacedPod(ours),
            unlessRefused(core.listNamespacedLimitRange({ namespace })),
            unlessRefused(core.listNamespacedResourceQuota({ namespace })),
        ]);
    const lock = await unlessRefused(
        core.readNamespacedConfigMap({ namespace, name: objectNames(spec).lock }),
    );
    const rehearsals =
        kept &&
        (await unlessRefused(
            core.readNamespacedConfigMap({ namespace, name: objectNames(spec).rehearsals }),
        ));
    const status =
        spec.backup &&
        (await unlessRefused(
            core.readNamespacedConfigMap({ namespace, name: backupNames(spec.name).status }),
        ));
    const isNew = statefulSets.items.length === 0;
    // An update that removes the origin does not name it any more.
    const follower = isNew
        ? undefined
        : await unlessRefused(core.readNamespacedConfigMap(followerStatus(spec)));
    const progress = JSON.parse(follower?.data?.["follower"] ?? "{}") as { done?: object };
    const left =
        isNew && !spec.createNamespace ? await core.listNamespacedConfigMap(ours) : undefined;
    return {
        namespace: home.metadata?.labels ?? {},
        ...holdersOf(spec, home, lock, kept),
        uids: [
            ...(spec.createNamespace ? [home] : []),
            ...claims.items,
            ...(secrets?.items ?? []),
        ].map(({ metadata }) => metadata!.uid!),
        ...(home.metadata?.deletionTimestamp !== undefined && { isEnding: true }),
        ...(slice && { record: recordIn(slice) }),
        ...(kept?.data && { reached: reachedIn(reached, kept.data) }),
        ...(rehearsals && { rehearsals: readRehearsals(rehearsals.data) }),
        ...(status && { backup: readStatus(status.data ?? {}) }),
        ...(follower && { isCutOver: progress.done !== undefined }),
        ...(secrets && { hasPasswords: secrets.items.length > 0 }),
        ...(secrets?.items.some(({ metadata }) => ownerIn(metadata?.labels) !== spec.name) && {
            hasForeignSecret: true,
        }),
        members: statefulSets.items.map((each) =>
            memberOf(
                each,
                pods.items.find(
                    ({ metadata }) => metadata?.name === podOf(each.metadata?.name ?? ""),
                ),
            ),
        ),
        claims: claims.items.map(({ metadata, spec: wanted, status }) => ({
            name: metadata?.name ?? "",
            member: metadata?.labels?.["quorum.dev/member"],
            size: wanted?.resources?.requests?.["storage"] ?? "",
            ...(status?.capacity?.["storage"] !== undefined && {
                capacity: status.capacity["storage"],
            }),
            ...(metadata?.annotations?.[SIZE_ANNOTATION] !== undefined && {
                configured: metadata.annotations[SIZE_ANNOTATION],
            }),
            isBound: status?.phase === "Bound",
            isLeaving: metadata?.deletionTimestamp !== undefined,
        })),
        services: services.items.map(({ metadata }) => metadata?.name ?? ""),
        jobs: jobs.items
            .filter(({ status }) => (status?.active ?? 0) > 0)
            .map(({ metadata }) => metadata?.labels?.["app.kubernetes.io/component"] ?? "")
            .filter((component) => !["client", "backup"].includes(component)),
        createdJobs: createdJobsIn(jobs.items),
        ...(isNew && { missingRights: await missingRights(config, spec) }),
        least: leastOf(ranges?.items ?? []),
        limitsCpu: (ranges?.items ?? []).some(({ spec }) =>
            spec?.limits.some(({ type, _default }) => type === "Container" && _default?.["cpu"]),
        ),
        quotas: (quotas?.items ?? []).flatMap(quotaOf),
        ...(left && { leftovers: left.items.map(({ metadata }) => metadata?.name ?? "") }),
        ...common,
    };
}

const createdJobsIn = (jobs: readonly V1Job[]): CreatedJob[] =>
    jobs
        .filter(pulumisFields)
        .sort(
            (one, other) => +one.metadata!.creationTimestamp! - +other.metadata!.creationTimestamp!,
        )
        .map(({ metadata, spec }) => ({
            uid: metadata!.uid!,
            component: metadata!.labels?.["app.kubernetes.io/component"] ?? "",
            after: spec?.template.metadata?.annotations?.[AFTER_JOB_ANNOTATION],
        }));

function holdersOf(
    { name, createNamespace }: CompleteSpec,
    namespace: V1Namespace,
    object: V1ConfigMap | undefined,
    reached: V1ConfigMap | undefined,
): Pick<Running, "lock" | "hasLockObject" | "lastHolder"> {
    const annotations = namespace.metadata?.annotations ?? {};
    const hasLockObject = ownerIn(object?.metadata?.labels) === name;
    // Pulumi creates the namespace before the lock, and deletes it after the lock.
    const id = hasLockObject
        ? object!.data?.["id"]
        : annotations[ON_DELETE_ANNOTATION] && annotations[STACK_ID_ANNOTATION];
    return {
        lock: id ? { id, stack: object?.metadata?.annotations?.[STACK_ANNOTATION] } : undefined,
        hasLockObject,
        lastHolder: (createNamespace ? namespace : reached)?.metadata?.annotations?.[
            STACK_ID_ANNOTATION
        ],
    };
}

function leastOf(ranges: readonly V1LimitRange[]): Running["least"] {
    const least = ranges
        .flatMap(({ spec }) => spec?.limits ?? [])
        .filter(({ type }) => type === "Container")
        .flatMap(({ min }) => (min ? [min] : []));
    const most = (resource: "cpu" | "memory") =>
        least
            .flatMap((each) => each[resource] ?? [])
            .sort((one, other) => parseQuantity(other) - parseQuantity(one))[0];
    const [cpu, memory] = [most("cpu"), most("memory")];
    return { ...(cpu && { cpu }), ...(memory && { memory }) };
}

/**
 * The names in quotas -> what they count. Some resources have two names.
 * https://kubernetes.io/docs/concepts/policy/resource-quotas/
 */
const COUNTED: Readonly<Record<string, Counted>> = {
    pods: "pods",
    cpu: "requests.cpu",
    "requests.cpu": "requests.cpu",
    memory: "requests.memory",
    "requests.memory": "requests.memory",
    "limits.cpu": "limits.cpu",
    "limits.memory": "limits.memory",
};

function quotaOf({ metadata, spec, status }: V1ResourceQuota): Quota[] {
    // A quota with a scope counts only some of the pods.
    if (spec?.scopes || spec?.scopeSelector) {
        return [];
    }
    const left = Object.entries(status?.hard ?? {}).flatMap(([name, hard]) =>
        COUNTED[name]
            ? [[COUNTED[name], parseQuantity(hard) - parseQuantity(status?.used?.[name] ?? "0")]]
            : [],
    );
    return [{ name: metadata?.name ?? "", left: Object.fromEntries(left) as Quota["left"] }];
}

/**
 * Whether the login may create an admission policy. One dry run, which creates nothing, shows whether the API has such policies
 * and whether anything refuses Quorum's.
 */
async function mayMakePolicy(config: KubeConfig): Promise<boolean> {
    const { AdmissionregistrationV1Api, V1ValidatingAdmissionPolicy } =
        await import("@kubernetes/client-node");
    const rule = {
        apiGroups: [""],
        apiVersions: ["v1"],
        resources: ["pods"],
        operations: ["UPDATE"],
    };
    const body = Object.assign(new V1ValidatingAdmissionPolicy(), {
        metadata: { generateName: "quorum-" },
        spec: {
            matchConstraints: { resourceRules: [rule] },
            validations: [{ expression: "true" }],
        },
    });
    return config
        .makeApiClient(AdmissionregistrationV1Api)
        .createValidatingAdmissionPolicy({ body, dryRun: "All" })
        .then(
            () => true,
            (error: unknown) => {
                // Only an answer means "no".
                if (((error as { code?: number }).code ?? 500) < 429) return false;
                throw error;
            },
        );
}

/** @internal */
export function memberOf(
    { metadata, spec, status }: V1StatefulSet,
    process?: V1Pod,
): RunningMember {
    const { [POD_ANNOTATION]: pod, [VERSION_ANNOTATION]: version } = metadata?.annotations ?? {};
    const [container] = (process?.spec ?? spec?.template.spec)?.containers ?? [];
    const started = process?.status?.containerStatuses?.find(
        ({ name }) => name === container?.name,
    );
    const revision = process?.metadata?.labels?.["controller-revision-hash"];
    // After the first one, a revision becomes the current one only when its pod is ready.
    const wasReady = metadata?.generation !== 1 && revision === status?.currentRevision;
    const isUpdated = !process || revision === status?.updateRevision;
    return {
        name: metadata?.name ?? "",
        image: !process || started?.imageID || wasReady ? (container?.image ?? "") : "",
        replicas: spec?.replicas ?? 1,
        isReady: (status?.readyReplicas ?? 0) > 0,
        ...(process?.spec?.nodeName !== undefined && { node: process.spec.nodeName }),
        ...(pod !== undefined && { pod }),
        ...(version !== undefined && isUpdated && { version }),
        ...editedBy(metadata?.managedFields ?? []),
    };
}

/**
 * The command of kubectl that has changed the containers of a pod template. Pulumi is another field manager, and takes the
 * fields back when it applies them. `kubectl rollout restart` changes no container, and `kubectl create` restores an object.
 */
function editedBy(
    fields: readonly Pick<V1ManagedFieldsEntry, "manager" | "fieldsV1">[],
): Pick<RunningMember, "editedBy"> {
    const entry = fields.find(
        ({ manager, fieldsV1 }) =>
            manager?.startsWith("kubectl") &&
            manager !== "kubectl-create" &&
            at(fieldsV1, ["f:spec", "f:template", "f:spec"]) !== undefined,
    );
    return entry?.manager === undefined ? {} : { editedBy: entry.manager };
}

/** The official client reads a time as a date, and pods read it as text. */
function recordIn({ metadata, endpoints }: V1EndpointSlice): ClusterRecord {
    const { uid, resourceVersion, annotations, creationTimestamp: created } = metadata!;
    const creationTimestamp = created?.toISOString();
    return recordOf({
        metadata: { uid, resourceVersion, annotations, creationTimestamp },
        endpoints,
    });
}
