// What the command `quorum` must know about a cluster's plan and engine, because it loads neither. Each update writes this as JSON into an
// annotation of the ConfigMap with the members' reports.

export const DESCRIPTION_ANNOTATION = "quorum.dev/description";
/** Annotation of a member's StatefulSet: a hash of the pod that Pulumi wants. */
export const POD_ANNOTATION = "quorum.dev/pod";

/** Annotation of the result of the last completed update: {@link updateIn} of the cluster record that this update has written. */
export const COMPLETED_ANNOTATION = "quorum.dev/completed";

const UPDATE_FIELDS = ["plan", "pods", "wantedMajor", "rotate", "users", "userPasswords"] as const;

/** The fields of the cluster record that an update writes at its start, as one text. */
export const updateIn = (record: Partial<Record<(typeof UPDATE_FIELDS)[number], string>>): string =>
    UPDATE_FIELDS.map((field) => record[field] ?? "").join();

export interface Description {
    /** The engine's name for people. */
    readonly title: string;
    /** The database's container in a member's pod. */
    readonly container: string;
    /** The port of the Service for writes. */
    readonly port: number;
    readonly consolePort?: number | undefined;
    /** Whether the Service for writes leads to the address in the cluster record. Otherwise it leads to all ready members. */
    readonly followsRecord: boolean;
    /** The Services of the database and of its add-ons, without those of single members. */
    readonly services: readonly string[];
    /** The planned members, in the order in which an update restarts them. */
    readonly members: readonly DescribedMember[];
    /** `isBoundAtOnce`: Quorum creates each volume for its claim. */
    readonly disks: { readonly canGrow: boolean; readonly isBoundAtOnce: boolean };
    /** With the add-on backup. `periods`: the longest times between two of its scheduled jobs, in seconds. */
    readonly backup?:
        | {
              readonly hasDumps: boolean;
              readonly periods: { readonly base: number; readonly verification: number };
          }
        | undefined;
    /** With `origin.server`. */
    readonly migration?:
        | { readonly host: string; readonly database: string; readonly clusterDomain: string }
        | undefined;
}

export interface DescribedMember {
    readonly name: string;
    /** The kind of process. */
    readonly role: string;
    readonly zone: string;
    /** Whether its pod is in another Kubernetes cluster (layout `cluster-per-zone`). */
    readonly isRemote: boolean;
    /** The value of {@link POD_ANNOTATION} when the newest update has reached the member. */
    readonly podHash?: string | undefined;
}
