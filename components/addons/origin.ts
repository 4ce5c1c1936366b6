// The origin of a new cluster: a job that fills the disk of the member on which the cluster is formed, before any member starts. For an
// engine with dumps, that job only checks the origin, and a second one loads the dump into the running cluster. Nothing of this is in a
// member's pod. The first update after the cluster has its data removes the jobs, and their rights.

import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { originOf } from "../plan/backup";
import { HOST_LABEL, objectNames, oneMemberSelector } from "../plan/names";
import { ANY_ZONE } from "../plan/topology";
import { originStatus, type OriginTask, type Reference } from "../pod/backup/task";
import { growthAccess } from "../engines/shared";
import type { Running } from "../running/running";
import { PLATFORMS } from "../rules/platforms";
import { registerAccount } from "../objects/account";
import type { Cluster } from "../objects/cluster";
import { inZones, placement } from "../objects/pod";
import { registerArchiveJob, registerStatus, scratchOf } from "./archive-workloads";
import {
    type ArchivePod,
    clientAccess,
    type ArchivePods,
    reading,
    registerReaderRole,
    registerSecretAccess,
} from "./archive-pod";
import type { AddOnArgs } from "./instances";

const COMPONENT = "origin";

type OriginArgs = Omit<AddOnArgs, "database">;

/** Registers the origin, unless the cluster has none or has its data. */
export function registerOrigin(
    cluster: Cluster,
    found: Running | undefined,
    args: OriginArgs,
): Origin | undefined {
    const origin = originOf(cluster.spec, cluster.facts.members);
    const isFormed = Boolean(found?.record?.clusterId);
    const hasData = found?.reached !== undefined || (isFormed && !cluster.engine.backup.dumps);
    return origin && !hasData ? new Origin(cluster, origin, args) : undefined;
}

class Origin extends pulumi.ComponentResource {
    /** The job that the members and their job wait for. */
    public readonly first: k8s.batch.v1.Job;
    /** Whether that job may enlarge the first member's disk. */
    public readonly enlargesDisk: boolean;
    /** Registers what follows when the cluster is formed. Returns what its clients must wait for. */
    public readonly registerLoad: (formed: readonly pulumi.Resource[]) => pulumi.CustomResource[];

    public constructor(database: Cluster, origin: OriginTask, { record, connection }: OriginArgs) {
        const name = `${database.spec.name}-${COMPONENT}`;
        super("quorum:index:Origin", database.named(name), {}, { parent: database.parent });
        const cluster = database.below(this);
        const { dumps } = cluster.engine.backup;
        const pods = registerPods(cluster, origin, record);
        const pod: ArchivePod = dumps ? { role: "find" } : onFirstDisk(cluster);
        this.first = registerArchiveJob(pods, name, pod, connection);
        this.enlargesDisk = pods.task.claim !== undefined;
        this.registerLoad = (formed) => {
            const late = { ...pods, cluster: pods.cluster.after([this.first, ...formed]) };
            const loading: ArchivePod = { role: "load", work: scratchOf(cluster) };
            return dumps ? [registerArchiveJob(late, `${name}-load`, loading, connection)] : [];
        };
        this.registerOutputs();
    }
}

function registerPods(
    cluster: Cluster,
    origin: OriginTask,
    record: ArchivePods["record"],
): ArchivePods {
    const metadata = cluster.metadata(originStatus(cluster.spec).name, COMPONENT);
    const status = cluster.engine.backup.dumps ? [registerStatus(cluster, metadata)] : [];
    const { primary } = cluster.facts;
    // While a dump is loaded, the members' agents enlarge the disks.
    const grows = cluster.spec.storage.maxSize !== undefined && !cluster.engine.backup.dumps;
    const account = registerAccount(cluster, metadata, [
        ...(grows ? [growthAccess(primary)] : []),
        ...clientAccess(cluster.spec),
        ...status.map(({ access }) => access),
    ]);
    const reader = { cluster, component: COMPONENT, account };
    const access =
        origin.from === "cluster"
            ? [registerCopyAccess(reader, origin.cluster, grows)]
            : registerSecretAccess(
                  reader,
                  origin.from === "archive" ? origin.store.secret : origin.secret,
              );
    const needed = [...account.dependencies, ...access, ...status.map(({ resource }) => resource)];
    return {
        ...reader,
        cluster: cluster.after(needed),
        task: { origin, ...(grows && { claim: primary.name }) },
        record,
    };
}

/** Lets the job connect to the original. The job ends its own access when it has the copy. */
const registerCopyAccess = (
    reader: Parameters<typeof registerReaderRole>[0],
    original: Reference,
    readsSizes: boolean,
) =>
    registerReaderRole(reader, original.namespace, (role) => [
        ...clientAccess(original),
        ...(readsSizes ? [reading("configmaps", [objectNames(original).reports])] : []),
        {
            apiGroup: "rbac.authorization.k8s.io",
            resource: "rolebindings",
            names: [role],
            verbs: ["delete"],
        },
    ]);

/** The pod runs where the member will run, because a disk is created for its first pod. It waits until the member's claim exists. */
function onFirstDisk({ spec, facts: { primary } }: Cluster): ArchivePod {
    // If the job runs again, only the member's own node can mount the disk.
    const podAffinityTerm = {
        topologyKey: HOST_LABEL,
        labelSelector: { matchLabels: oneMemberSelector(spec, primary) },
    };
    return {
        role: "origin",
        work: { persistentVolumeClaim: { claimName: primary.name } },
        subPath: "member",
        spec: {
            ...placement(spec, PLATFORMS[spec.platform].memberPlacement(spec)),
            affinity: {
                ...inZones(primary.zone === ANY_ZONE ? [] : [primary.zone]),
                podAffinity: {
                    preferredDuringSchedulingIgnoredDuringExecution: [
                        { weight: 100, podAffinityTerm },
                    ],
                },
            },
        },
    };
}
