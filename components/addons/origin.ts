// The origin of a new cluster: a job that fills the disk of the member on which the cluster is formed, before any member starts. Nothing
// of it is in a member's pod. The first update after the cluster was formed removes the job, and its rights.

import * as pulumi from "@pulumi/pulumi";
import { originOf } from "../plan/backup";
import { HOST_LABEL, oneMemberSelector } from "../plan/names";
import { ANY_ZONE } from "../plan/topology";
import type { OriginTask } from "../engines/archive/task";
import type { Running } from "../running/running";
import { PLATFORMS } from "../rules/platforms";
import { registerAccount } from "../objects/account";
import type { Cluster } from "../objects/cluster";
import { inZones, placement } from "../objects/pod";
import { registerArchiveJob } from "./archive-workloads";
import {
    type ArchivePod,
    clientAccess,
    registerGuest,
    registerProgram,
    registerSecretAccess,
} from "./archive-pod";
import type { Served } from "./instances";

const COMPONENT = "origin";

type OriginArgs = Omit<Served, "database">;

/** Registers the origin, unless the cluster has none or has its data. Returns what the members and their job must wait for. */
export function registerOrigin(
    cluster: Cluster,
    found: Running | undefined,
    args: OriginArgs,
): pulumi.Resource[] {
    const origin = originOf(cluster.spec, cluster.facts.members);
    const hasData = found?.reached !== undefined || found?.record?.["cluster-id"] !== undefined;
    return origin && !hasData ? [new Origin(cluster, origin, args)] : [];
}

class Origin extends pulumi.ComponentResource {
    public constructor(database: Cluster, origin: OriginTask, { record, connection }: OriginArgs) {
        const name = `${database.spec.name}-${COMPONENT}`;
        super("quorum:index:Origin", database.named(name), {}, { parent: database.parent });
        const cluster = database.below(this);
        const account = registerAccount(
            cluster,
            cluster.metadata(name, COMPONENT),
            clientAccess(cluster.spec),
        );
        const guest = { cluster, component: COMPONENT, account };
        const access =
            origin.from !== "cluster"
                ? registerSecretAccess(
                      guest,
                      origin.from === "archive" ? origin.store.secret : origin.secret,
                  )
                : [
                      registerGuest(guest, origin.cluster.namespace, (role) => [
                          ...clientAccess(origin.cluster),
                          // The job ends its own access when it has the copy.
                          {
                              apiGroup: "rbac.authorization.k8s.io",
                              resource: "rolebindings",
                              names: [role],
                              verbs: ["delete"],
                          },
                      ]),
                  ];
        const crew = {
            ...guest,
            cluster: cluster.after([...account.dependencies, ...access]),
            task: { origin },
            record,
            program: registerProgram(cluster, COMPONENT),
        };
        registerArchiveJob(crew, name, onFirstDisk(cluster), connection);
        this.registerOutputs();
    }
}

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
