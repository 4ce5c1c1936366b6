// The costs of a plan on Google Cloud: its items with a price.

import type { ClusterSpec } from "../../specification/spec";
import { type GkePlan, gkePlanOf, type PoolPlan } from "../../plan/gke";
import { type ExposureName, EXPOSURES } from "../../plan/outside";
import { MAIN_ROLE, type SizedSpec } from "../../plan/topology";
import { engineOf } from "../../engines";
import { type CostItem, costOf, type CostReport, differenceOf } from "./cost";
import { differenceTable } from "./cost-table";
import { pricesWith } from "./prices";

const PURPOSES: Readonly<Record<PoolPlan["purpose"], string>> = {
    member: "members",
    system: "system",
};

/** All items of a plan with monthly costs. */
export function costItemsOf(spec: ClusterSpec, plan: GkePlan): CostItem[] {
    const { region } = plan;
    const { storage } = spec;
    const machines = plan.pools.reduce((sum, { count }) => sum + count, 0);
    const { disk } = storage;
    return [
        ...plan.pools.flatMap(({ zone, purpose, machineType, count, bootDisk }): CostItem[] => {
            const each = { region, zone, count, purpose: PURPOSES[purpose] };
            return [
                { ...each, kind: "node", machine: machineType },
                { ...each, kind: "bootDisk", ...bootDisk },
            ];
        }),
        ...plan.disks.map(({ zone, type, gib, replicaZone }): CostItem => {
            const each = { kind: "disk", region, zone, count: 1, purpose: "members", gib } as const;
            return replicaZone === undefined || type === "hyperdisk-balanced"
                ? { ...each, type, iops: disk?.iops, throughput: disk?.throughput }
                : { ...each, type, regional: true };
        }),
        ...balancerItems(spec, region),
        { kind: "managementFee", region, count: plan.clusters.length },
        {
            kind: "dnsZone",
            count: spec.names.domain !== undefined && plan.named.length > 0 ? 1 : 0,
        },
        // An existing network has its own way to the Internet, which is not part of this plan.
        ...(plan.network
            ? ([
                  { kind: "nat", region, count: 1, machines },
                  // Google uses more addresses for a very large number of connections.
                  { kind: "address", region, count: 1, use: "nat" },
              ] as const)
            : []),
        { kind: "secret", count: 1 },
    ];
}

/**
 * One load balancer for each member that serves clients, and for each of the clients' Services. Those on the Internet also have
 * an address.
 */
function balancerItems(spec: ClusterSpec, region: string): CostItem[] {
    const { roles, services } = engineOf(spec.engine);
    const counts: Readonly<Record<ExposureName, number>> = {
        members: roles.find(({ name }) => name === MAIN_ROLE)!.count(spec),
        clients: services.length,
    };
    return EXPOSURES.filter((name) => spec.access[name].type === "LoadBalancer").flatMap(
        (purpose) => {
            const each = { region, count: counts[purpose], purpose };
            return [
                { ...each, kind: "loadBalancer" },
                ...(spec.access[purpose].internal
                    ? []
                    : [{ ...each, kind: "address", use: "loadBalancer" } as const]),
            ];
        },
    );
}

/** The monthly costs of a plan. */
export const costOfPlan = (spec: ClusterSpec, plan: GkePlan, prices = spec.prices): CostReport =>
    costOf(costItemsOf(spec, plan), pricesWith(prices));

/** The change in costs by an update, with today's prices for both sides. */
export function costChange(old: SizedSpec, wanted: SizedSpec): string | undefined {
    if (old.platform !== "gke" || wanted.platform !== "gke") {
        return undefined;
    }
    const [before, after] = [old, wanted].map((spec) =>
        costOfPlan(spec, gkePlanOf(spec, spec.plan), wanted.prices),
    );
    const difference = differenceOf(before!, after!);
    return difference.changes.length === 0 ? undefined : differenceTable(difference);
}
