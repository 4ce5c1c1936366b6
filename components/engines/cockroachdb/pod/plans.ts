// What the definitions of CockroachDB and KaiwuDB tell their programs in pods, and the constants that both sides use.

/** The port for SQL, and for traffic between the nodes. */
export const SQL_PORT = 26257;
/** The port for health and metrics. CockroachDB's console is there, too, and KaiwuDB's REST API. */
export const HTTP_PORT = 8080;

/** The command line of CockroachDB's program, before its arguments. */
export const COCKROACH = ["/cockroach/cockroach"];

/** A directory in memory, for copies of the certificates with the file mode that the vendor's program requires. */
export const PRIVATE_CERTIFICATES = "/run/quorum/certificates";

export interface AgentSettings {
    /** The server's command line. */
    readonly command: readonly string[];
    /** The folder with the database's data. */
    readonly store: string;
    /** The time after which the replicas of a dead node are replaced (server.time_until_store_dead). */
    readonly deadSeconds: number;
}

export interface MembershipSettings {
    readonly timeSeriesDatabase?: string | undefined;
    /** `file` has the licence's key. */
    readonly licence?: { readonly organization: string; readonly file: string } | undefined;
    /** The cluster settings that limit caches: name -> size. */
    readonly caches: Readonly<Record<string, string>>;
}

export interface UpgradeCheckSettings {
    /** The release series of the wanted version. */
    readonly series: string;
}
