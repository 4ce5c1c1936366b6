// Node pools: one for each zone and purpose. An update changes them zone after zone.

import type { Cluster } from "@pulumi/gcp/container/cluster";
import { NodePool, type NodePoolArgs } from "@pulumi/gcp/container/nodePool";
import * as pulumi from "@pulumi/pulumi";
import type { PoolPlan } from "../../plan/gke";
import { MEMBERS_LABEL } from "../../plan/names";
import type { GkeClusterArgs } from "./cluster-args";
import { NODE_SCOPES } from "./node-account";

interface NodePoolsArgs extends GkeClusterArgs {
    readonly cluster: Cluster;
}

/**
 * Inputs that keep the value with which the pool was created: those whose change would replace it (terraform-provider-google-beta 93c65b2,
 * node_config.go and resource_container_node_pool.go), and those that Google changes by itself. A change that needs another pool also
 * changes the pool's name, so the new pool is created first, and the old one is deleted last.
 */
const FOR_EVER = [
    ...["name", "project", "cluster", "location", "initialNodeCount", "version"],
    ...[
        "maxPodsPerNode",
        "networkConfig",
        "nodeLocations",
        "placementPolicy",
        "queuedProvisioning",
    ],
    ...["metadata", "oauthScopes", "serviceAccount", "spot", "preemptible", "minCpuPlatform"].map(
        (key) => `nodeConfig.${key}`,
    ),
    ...["shieldedInstanceConfig", "bootDiskKmsKey", "localSsdCount", "advancedMachineFeatures"].map(
        (key) => `nodeConfig.${key}`,
    ),
];

/** Time limit for each node of a pool: Google drains a node for at most an hour. The whole pool gets one hour more. */
const HOURS_OF_A_NODE = 1;

/** The node pools of one Kubernetes cluster. */
export class NodePools extends pulumi.ComponentResource {
    public readonly all: readonly NodePool[];
    readonly #byZone = new Map<string, NodePool[]>();

    public constructor(args: NodePoolsArgs) {
        const { kubernetes, plan, named, parent } = args;
        super("quorum:index:NodePools", named(`${kubernetes.name}-pools`), {}, { parent });
        let before: readonly pulumi.Resource[] = [...args.account.rights, ...args.after];
        for (const zone of kubernetes.zones) {
            const pools = plan.pools
                .filter((pool) => pool.cluster === kubernetes.name && pool.zone === zone)
                .map((pool) => this.#register(args, pool, before));
            this.#byZone.set(zone, pools);
            // Only one zone at a time: while its nodes are recreated, the members in the other zones are a majority.
            before = pools;
        }
        this.all = [...this.#byZone.values()].flat();
        this.registerOutputs();
    }

    /** The pools of a zone. */
    public of(zone: string): readonly NodePool[] {
        return this.#byZone.get(zone) ?? [];
    }

    #register(args: NodePoolsArgs, pool: PoolPlan, before: readonly pulumi.Resource[]): NodePool {
        const timeout = `${(pool.count + 1) * HOURS_OF_A_NODE}h`;
        return new NodePool(args.named(pool.resource), poolArgs(args, pool), {
            parent: this,
            dependsOn: [...before],
            ignoreChanges: FOR_EVER,
            customTimeouts: { create: timeout, update: timeout, delete: timeout },
        });
    }
}

function poolArgs(
    { spec, plan, kubernetes, cluster, account }: NodePoolsArgs,
    pool: PoolPlan,
): NodePoolArgs {
    const isMembers = pool.purpose === "member";
    return {
        name: pool.name,
        project: plan.project,
        cluster: cluster.name,
        location: kubernetes.location,
        // The zone never changes: the disks of a zone cannot follow a pool to another one.
        nodeLocations: [pool.zone],
        nodeCount: pool.count,
        management: { autoRepair: true, autoUpgrade: true },
        upgradeSettings: { strategy: "SURGE", maxSurge: 1, maxUnavailable: 0 },
        // Without this, Google evicts all pods of a deleted pool at once, regardless of the disruption budget.
        nodeDrainConfigs: [{ respectPdbDuringNodePoolDeletion: true }],
        nodeConfig: {
            machineType: pool.machineType,
            diskType: pool.bootDisk.type,
            diskSizeGb: pool.bootDisk.gib,
            imageType: "COS_CONTAINERD",
            serviceAccount: account.email,
            oauthScopes: NODE_SCOPES,
            metadata: { "disable-legacy-endpoints": "true" },
            workloadMetadataConfig: { mode: "GKE_METADATA" },
            labels: { [MEMBERS_LABEL]: isMembers ? spec.name : "none" },
            ...(isMembers && {
                taints: [{ key: MEMBERS_LABEL, value: spec.name, effect: "NO_SCHEDULE" }],
            }),
        },
    };
}
