// What one Kubernetes cluster on Google Cloud and its node pools are made from.

import type * as pulumi from "@pulumi/pulumi";
import type { KubernetesPlan } from "../../plan/gke";
import type { GkeParts, Placed } from "./network";
import type { NodeAccount } from "./node-account";

export interface GkeClusterArgs extends GkeParts {
    readonly kubernetes: KubernetesPlan;
    readonly placed: Placed;
    readonly account: NodeAccount;
    /** Node pools in the previous zones, which are changed first. */
    readonly after: readonly pulumi.Resource[];
}
