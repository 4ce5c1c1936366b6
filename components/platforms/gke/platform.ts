// The platform `gke`: network, node account, Kubernetes clusters and their node pools on Google Cloud. The files of this folder import
// Google Cloud's package, so they are loaded only for this platform.

import * as pulumi from "@pulumi/pulumi";
import { type GkePlan, gkePlanOf } from "../../plan/gke";
import type { Surroundings } from "../../plan/outside";
import { namedAfter } from "../../plan/site";
import type { AcceptedSpec } from "../../rules/accept";
import { costOutput, costTable } from "../../rules/gke/cost-table";
import { costOfPlan } from "../../rules/gke/plan-cost";
import { guardPlatform } from "../../rules/guard";
import type { Platform, ZoneCluster } from "../../objects/platform";
import { registerAddresses } from "./addresses";
import { mergedKubeconfig, requirePlugin } from "./kubeconfig";
import { GkeCluster } from "./kubernetes";
import { registerNetwork } from "./network";
import { registerNodeAccount } from "./node-account";
import { openVault } from "./vault";

export { findKubernetes } from "./kubeconfig";

/** The platform in Pulumi's tree. */
export class GkePlatform extends pulumi.ComponentResource {
    public readonly plan: GkePlan;
    /** Zone -> its Kubernetes cluster: the same one for all zones, or one for each. */
    public readonly clusters: ReadonlyMap<string, GkeCluster>;
    /** How members are reached from outside of Kubernetes. */
    public readonly surroundings: Surroundings;

    public constructor(
        name: string,
        accepted: AcceptedSpec,
        opts: pulumi.ComponentResourceOptions = {},
    ) {
        const { spec, plan } = accepted;
        const hooks = guardPlatform(name, accepted);
        super("quorum:index:GkePlatform", name, spec, { ...opts, ...(hooks && { hooks }) });
        this.plan = gkePlanOf(spec, plan);
        const parts = { spec, plan: this.plan, named: namedAfter(name, spec), parent: this };
        const placed = registerNetwork(parts);
        this.surroundings = {
            ...registerAddresses(parts, placed),
            peerRanges: this.plan.peerRanges,
        };
        const account = registerNodeAccount(parts);
        const clusters = new Map<string, GkeCluster>();
        let after: readonly pulumi.Resource[] = [];
        for (const kubernetes of this.plan.clusters) {
            const cluster = new GkeCluster({ ...parts, kubernetes, placed, account, after });
            kubernetes.zones.forEach((zone) => clusters.set(zone, cluster));
            after = cluster.pools.all;
        }
        this.clusters = clusters;
        // The state has this output only if the last update has completed. The change rules rely on that.
        this.registerOutputs({ endpoints: [...clusters.values()].map(({ server }) => server) });
    }

    /** The Kubernetes cluster of the first zone by name. */
    public get first(): GkeCluster {
        return [...this.clusters.values()][0]!;
    }
}

/**
 * Creates the platform of an accepted specification.
 *
 * @throws Refusal if the plugin for access to its Kubernetes clusters is missing.
 */
export function gkePlatform(name: string, accepted: AcceptedSpec): Platform {
    requirePlugin();
    const made = new GkePlatform(name, accepted);
    const cost = costOfPlan(accepted.spec, made.plan);
    if (pulumi.runtime.isDryRun()) {
        void pulumi.log.info(accepted.wording.say(costTable(cost, { today: new Date() })), made);
    }
    const several = [...new Set(made.clusters.values())];
    const kubeconfig = mergedKubeconfig(several.map((each) => each.kubeconfig));
    return {
        options: { provider: made.first.provider },
        adoptingProvider: made.first.adoptingProvider,
        isCreated: true,
        ...(several.length > 1 && { clusters: zoneClusters(made) }),
        machinesOf: (zone) => made.clusters.get(zone)?.pools.of(zone) ?? [],
        surroundings: made.surroundings,
        cost: costOutput(cost),
        kubeconfig,
        client: kubeconfig.apply((text) => ({ kubeconfig: text })),
        vault: openVault(accepted.spec, made.plan),
    };
}

const zoneClusters = ({ clusters }: GkePlatform): Record<string, ZoneCluster> =>
    Object.fromEntries(
        [...clusters].map(([zone, { provider, adoptingProvider, server }]) => [
            zone,
            { options: { provider }, adoptingProvider, server },
        ]),
    );
