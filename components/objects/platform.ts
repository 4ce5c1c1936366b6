// The interface of the platforms, which provide the Kubernetes clusters.

import type * as pulumi from "@pulumi/pulumi";
import type { CompleteSpec } from "../specification/spec";
import type { Surroundings } from "../plan/outside";
import type { Owner } from "../plan/site";
import type { ClientSettings } from "../running/client";
import type { CostOutput } from "../rules/gke/cost-table";
import { PLATFORMS } from "../rules/platforms";

/**
 * Settings of every provider, which the SDK would otherwise take from environment variables.
 */
export const FIXED_SETTINGS = {
    // With these, two stacks could both create one namespace, and the `destroy` of each would delete it. Objects ask for force by an
    // annotation (children.ts).
    enablePatchForce: false,
    upsertExistingObjects: false,
    // With this, an update would succeed without reaching Kubernetes.
    skipUpdateUnreachable: false,
};

/** The providers with which Pulumi creates objects in a Kubernetes cluster. */
export interface OnKubernetes {
    /** Options of a component whose objects belong there. */
    readonly options: pulumi.ComponentResourceOptions;
    /** Returns the provider that takes over existing objects: only for those that an earlier stack kept (`adopt`), or that a killed update has left. */
    readonly adoptingProvider?: () => pulumi.ProviderResource;
}

/** With `adopt`: the provider for kept objects. A Kubernetes cluster that was deleted with the earlier stack has none. */
export const adoptingProviderOf = (
    { adopt, platform }: CompleteSpec,
    place: OnKubernetes | undefined,
) => (adopt && PLATFORMS[platform].outlivesStack ? place?.adoptingProvider?.() : undefined);

/** One of several Kubernetes clusters of a database (layout `cluster-per-zone`). */
export interface ZoneCluster extends OnKubernetes {
    /** URL of the API server, for pods in the other Kubernetes clusters. */
    readonly server: pulumi.Input<string>;
}

/**
 * A Kubernetes cluster for databases, or one for each zone. In the second case, the fields for a single one describe the Kubernetes cluster
 * of the first zone by name, which has the cluster record.
 */
export interface Platform extends OnKubernetes {
    /** Whether the platform creates the Kubernetes cluster. Otherwise an update that leads to another one is refused. */
    readonly isCreated?: boolean;
    /** Layout `cluster-per-zone`: zone -> its Kubernetes cluster. */
    readonly clusters?: Readonly<Record<string, ZoneCluster>>;
    /** The machines for members of a zone. They are created before the members and deleted after them. */
    readonly machinesOf: (zone: string) => readonly pulumi.Resource[];
    /** How members are reached from outside of Kubernetes. Default: as the specification says. */
    readonly surroundings?: Surroundings;
    /** How the program itself reads from Kubernetes: the running state, and the progress of an update.  */
    readonly client: pulumi.Output<ClientSettings>;
    /** In a preview that may change {@link clusters}: how the program reads each as it is now; `undefined` for one that is new. */
    readonly foundClusters?: Readonly<Record<string, ClientSettings | undefined>>;
    /** For kubectl, where the platform creates the cluster. It contains no secret. */
    readonly kubeconfig?: pulumi.Output<string>;
    /** Monthly cost, where it is known before anything is created. */
    readonly cost?: CostOutput;
    /** Keeps the passwords if the Kubernetes cluster is deleted with the stack. */
    readonly vault?: Vault;
}

/** A store for a cluster's passwords outside of Kubernetes (`storage.onDelete: keep`). */
export interface Vault {
    /** The passwords that an earlier stack kept. Fails if there are none. */
    readonly recall: () => pulumi.Output<Record<string, string>>;
    /** Stores the passwords. They are replaced only with another number (`credentials.rotate`). */
    readonly keep: (values: pulumi.Output<Record<string, string>>, owner: Owner) => pulumi.Resource;
}
