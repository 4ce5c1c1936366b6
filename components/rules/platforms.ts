// The registry of platforms. It does not load Pulumi's package for any cloud.

import type * as k8s from "@pulumi/kubernetes";
import type { Problem } from "../specification/problems";
import type { ClusterSpec, CompleteSpec, PodSpec } from "../specification/spec";
import { MEMBERS_LABEL } from "../plan/names";
import type { Plan, SizedSpec } from "../plan/topology";
import type * as planCost from "./gke/plan-cost";
import { inputProblems, planProblems } from "./gke/problems";

/** The nodes on which a pod may run. */
export interface Placement {
    readonly nodeSelector?: Readonly<Record<string, string>>;
    readonly tolerations?: readonly k8s.types.input.core.v1.Toleration[];
}

/** The rules of one platform. They create no resources. */
export interface PlatformRules {
    /** The keys that only this platform has. Other platforms refuse them. */
    readonly keys: readonly ("gke" | "machines" | "prices")[];
    /** The problems of an unchecked input for this platform. */
    readonly problems: (input: unknown) => Problem[];
    /** The problems of a specification and its planned members. */
    readonly planProblems: (spec: CompleteSpec, plan: Plan) => Problem[];
    /** The nodes on which members may run, in addition to their zone. */
    readonly memberPlacement: (spec: PodSpec) => Placement;
    /** The change in costs between two specifications, as preview prints it; left out if costs are unknown. */
    readonly costChange?: (old: SizedSpec, wanted: SizedSpec) => string | undefined;
    /** Whether the Kubernetes cluster outlives the stack, and with it the data that `storage.onDelete: keep` keeps there. */
    readonly outlivesStack: boolean;
    /** Whether the tests have run only a stand-in for it. The preview of a new cluster says so. */
    readonly isExperimental?: true;
}

/** The rules of each platform. */
export const PLATFORMS: Readonly<Record<ClusterSpec["platform"], PlatformRules>> = {
    existing: {
        keys: [],
        problems: () => [],
        planProblems: () => [],
        memberPlacement: () => ({}),
        outlivesStack: true,
    },
    gke: {
        keys: ["gke", "machines", "prices"],
        problems: inputProblems,
        planProblems,
        memberPlacement: ({ name }) => ({
            nodeSelector: { [MEMBERS_LABEL]: name },
            tolerations: [
                { key: MEMBERS_LABEL, operator: "Equal", value: name, effect: "NoSchedule" },
            ],
        }),
        costChange: (old, wanted) => loadCosts().costChange(old, wanted),
        outlivesStack: false,
        isExperimental: true,
    },
};

/** Loads the list of prices only when it is needed. */
function loadCosts(): typeof planCost {
    // eslint-disable-next-line @typescript-eslint/no-require-imports -- an import would be loaded by every program
    return require("./gke/plan-cost") as typeof planCost;
}
