// What each agent reports about its member. The reports are in the ConfigMap `<cluster>-reports`, with one key for each member. So
// `quorum status` needs only the right to read, and no member has to answer it.

/** Something that a person should put right. */
export interface Problem {
    /** What is wrong, as a sentence without its full stop. */
    readonly what: string;
    /** What to do, as a sentence without its full stop, or as a command. */
    readonly remedy: string;
    /** Set if a member that stops now may not come back, or may not be replaced. `quorum restart` then refuses. */
    readonly forbidsRestart?: true | undefined;
}

/** What a member's server says about itself. */
export interface Observation {
    /** `peer` where no member leads. Left out while the member takes no part. */
    readonly role?: "primary" | "replica" | "peer" | undefined;
    /** Why the member must get no clients, as a clause: "it is 45 s behind". Left out if it is ready. */
    readonly unready?: string | undefined;
    /** Whether this member would acknowledge a write now. */
    readonly acceptsWrites: boolean;
    /** Whether the member counts towards {@link quorum}: it takes part, has the data, and votes where members vote. */
    readonly counts: boolean;
    /** How many members of this role must count, so that the cluster accepts writes with its present configuration. */
    readonly quorum: number;
    /** Set where only a person replaces a lost primary. */
    readonly needsManualFailover?: true | undefined;
    /** How far the member is behind the primary, in seconds. Left out if that is unknown or has no meaning. */
    readonly lagSeconds?: number | undefined;
    /** The version of the running server, for example `18.6`. */
    readonly version?: string | undefined;
    /** What only the engine can know. The agent and `quorum status` notice full disks, pods that do not run, and the like. */
    readonly problems?: readonly Problem[] | undefined;
}

/** Work that a stop would throw away, or that writes would wait for after a handover. */
export interface Work {
    /** A schema change includes an index build. A copy is for another member, or for a base backup. */
    readonly kind: "schema change" | "gives a copy" | "gets a copy";
    /** A clause that follows the member's name: "repeats a schema change of app.orders". It has no text of a statement. */
    readonly what: string;
    /** How long it has been running. Left out if the server does not say. */
    readonly seconds?: number | undefined;
    /** How much of it, or of its present phase, is done. Left out if the server does not say. */
    readonly percent?: number | undefined;
}

/** What a planned stop must know about one member. */
export interface Standing {
    /** Left out while the member takes no part, and for one that can never lead. */
    readonly role?: "primary" | "replica" | undefined;
    readonly work: readonly Work[];
    /** Why a replica could not accept writes within seconds, as a clause that follows its name: "is 40 s behind". */
    readonly delay?: string | undefined;
    /** Set if the database may choose this replica as the next primary, although it has a delay. */
    readonly mayBeChosen?: boolean | undefined;
}

/** A login of the application's user that keeps failing. */
export interface FailedLogin {
    readonly service: string;
    /** `network`: no verified server has answered. `server`: one has answered with another error than that of a wrong password. */
    readonly cause: "password" | "server" | "network";
    readonly message: string;
}

/** Why a member's database is not started yet. */
export interface Waiting {
    /** A clause that follows the member's name: "waits for the cluster to be formed". */
    readonly reason: string;
    /** What a person must do. Left out if the wait ends by itself. */
    readonly remedy?: string | undefined;
}

/** The member's claim, in bytes. */
export interface Growth {
    /** `storage.maxSize`. */
    readonly limit: number;
    readonly requested: number;
    readonly capacity: number;
    /** Since when the agent has seen a capacity below the request, in Unix seconds. Left out if the disk has its size. */
    readonly pendingSince?: number;
}

/** The used share from which a disk grows. Percona's operators have the same. */
export const GROWS_AT = 0.8;

/** The used share from which a disk is nearly full. CloudNativePG's chart also pages there. */
export const NEARLY_FULL = 0.9;

/** The share of `storage.maxSize` from which the data is near that limit. It is below {@link GROWS_AT}, so people hear of it first. */
export const NEAR_LIMIT = 0.7;

/** A growth that takes longer, in seconds, hangs. The kubelet notices a larger disk within 90 s (`syncFrequency`, and up to half of it). */
export const SLOW_GROWTH_SECONDS = 600;

export interface Report {
    /** When the agent looked, by the API server's clock, in RFC 3339. */
    readonly at: string;
    /** Left out if the server does not answer. */
    readonly server?: Observation | undefined;
    /** The error of a server that does not answer. */
    readonly silence?: string | undefined;
    readonly waiting?: Waiting | undefined;
    /** The member's long work, and whether it could take over. Left out if the server does not answer. */
    readonly standing?: Standing | undefined;
    /** The Services through which the application's login keeps failing. Left out while the member tries none. */
    readonly failedLogins?: readonly FailedLogin[] | undefined;
    /** In bytes. `isFull`: too little is free for writes. */
    readonly disk?: { readonly free: number; readonly size: number; readonly isFull: boolean };
    /** Only with `storage.maxSize`. */
    readonly growth?: Growth | undefined;
    /** The ends of the mounted certificates, in RFC 3339. */
    readonly certificates?: { readonly member: string; readonly authority: string };
    /** Those of the server, and those that the agent has noticed. */
    readonly problems: readonly Problem[];
}

/** An agent writes its report at least this often, in seconds, and as soon as it sees another state. */
export const REPORT_SECONDS = 10;

/** A report that is older than this, in seconds, says nothing: the agent has missed two of them. */
export const STALE_SECONDS = 3 * REPORT_SECONDS;

/** Certificates are renewed months before this many days are left, so fewer mean that the renewal does not happen. */
export const CERTIFICATE_DAYS = 30;
