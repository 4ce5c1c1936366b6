// The status of a cluster: the output of `quorum status --json`, and the result of the Automation API's `health`.

export interface Status {
    readonly name: string;
    readonly namespace: string;
    readonly engine: string;
    /** The stack of the last completed update, as `project/stack`. */
    readonly stack?: string | undefined;
    /** The API server's time, in RFC 3339. */
    readonly at: string;
    readonly verdict: Verdict;
    readonly acceptsWrites: Answer;
    /** `isByDesign`: the cluster was not planned to survive that. This is no warning. */
    readonly survivesLoss: Answer & { readonly isByDesign?: true };
    /** What needs a person, the most urgent first. */
    readonly problems: readonly Problem[];
    /** Work that is under way and needs nobody, each with its progress: a copy, a schema change, a backup, a job of `pulumi up`. */
    readonly inProgress: readonly string[];
    readonly members: readonly MemberStatus[];
    /** The state of the archive, as rows of a label and a text. Left out if the engine has the add-on backup, and it is off. */
    readonly backup?: readonly (readonly [string, string])[] | undefined;
    /** The earliest ends of the certificates that members have, in RFC 3339. */
    readonly certificates?: { readonly member: string; readonly authority: string } | undefined;
    /** The progress of a migration from `origin.server`. */
    readonly migration?: string | undefined;
}

/** `critical`: no writes. `unknown`: nobody says whether there are writes. `warning`: a person is needed, or redundancy is missing. */
export type Verdict = "healthy" | "warning" | "critical" | "unknown";

export interface Answer {
    readonly answer: "yes" | "no" | "unknown";
    /** A clause that explains the answer. */
    readonly reason: string;
}

export interface Problem {
    readonly what: string;
    /** Left out for the alarms of backups, whose text ends with their remedy. */
    readonly remedy?: string;
}

export interface MemberStatus {
    readonly name: string;
    readonly zone: string;
    readonly node?: string | undefined;
    /** `primary`, `replica` or `peer`; or the kind of process, such as `master`. Left out while the member takes no part. */
    readonly role?: string | undefined;
    readonly state: MemberState;
    /** Why the member is not ready, as a clause. */
    readonly reason?: string | undefined;
    readonly lagSeconds?: number | undefined;
    readonly version?: string | undefined;
    /** In bytes. */
    readonly disk?: { readonly free: number; readonly size: number } | undefined;
    /** How often Kubernetes has restarted the pod's containers. */
    readonly restarts?: number | undefined;
}

/** `unready`: the server answers, but must get no clients. `unknown`: the server may run, but its agent does not report. */
export type MemberState =
    "ready" | "unready" | "starting" | "waiting" | "stopping" | "down" | "unknown";
