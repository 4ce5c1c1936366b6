// The differences between CockroachDB and KaiwuDB that matter to Quorum's orchestration.

/** One database of the family. docs/simulators.md has the evidence for its rules. */
export interface Dialect {
    /** `cockroach` or `kwbase`. */
    readonly program: string;
    readonly title: string;
    /** Version of the simulated binary, from the image's tag. */
    readonly version: string;
    /** `crdb_internal` or `kwdb_internal`. */
    readonly internal: string;
    /** Whether `node status` has a column membership, and decommissioning has pre-checks and `--dry-run`. */
    readonly isModern: boolean;
    /**
     * Access to the internal tables by the session variable `allow_unsafe_internals`. `on`: a session must set it. `off`: it exists, and
     * access is allowed without it. `unknown` or left out: it does not exist, and access is allowed.
     */
    readonly gate?: "on" | "off" | "unknown";
    /** The output of `SHOW CLUSTER SETTING version`, if that is not the active series. */
    readonly clusterVersion?: string;
    /** Whether the HTTP port has a page at `/`. */
    readonly hasConsole: boolean;
    /** How an empty string is printed. */
    readonly empty: string;
    /** Flags of `start` that the other database does not have. */
    readonly startFlags: Readonly<Record<string, "string" | "boolean">>;
    readonly requiredFlags: readonly string[];
    /** Cluster settings, with their defaults. */
    readonly settings: Readonly<Record<string, string>>;
    /** The release series of a version, for example `26.2` for `26.2.2`. */
    readonly series: (version: string) => string;
    /** Why a binary of the series `to` cannot open data of the series `from`, or `undefined` if it can. */
    readonly upgradeRefusal: (from: string, to: string) => string | undefined;
}

const twoNumbers = (version: string): string => version.split(".").slice(0, 2).join(".");

/** The messages for a refused store, as in SynthesizeClusterVersionFromEngines. `least` is the oldest accepted series. */
const tooNew = (program: string, from: string, to: string): string =>
    `${program} version v${to} is incompatible with data in store; use version v${from} or later`;
const tooOld = (program: string, from: string, to: string, least: string): string =>
    `store, last used with ${program} version v${from}, is too old for running version v${to} (which requires data from v${least} or later)`;

/**
 * Whether a series is a regular release, like 25.4 and 26.2: these may not be skipped. Series with an odd number are innovation releases,
 * which may be skipped. The last two of the list were not released when it was written.
 */
const REGULAR = (series: string): boolean => Number(series.split(".")[1]) % 2 === 0;
const SERIES = ["24.3", "25.1", "25.2", "25.3", "25.4", "26.1", "26.2", "26.3", "26.4"];

/** The variable exists since 25.4 (release notes of v25.4.0-alpha.1), and is off by default since 26.1. */
const gateOf = (series: string): "on" | "off" | "unknown" =>
    SERIES.indexOf(series) < SERIES.indexOf("25.4")
        ? "unknown"
        : SERIES.indexOf(series) < SERIES.indexOf("26.1")
          ? "off"
          : "on";

export const cockroach = (version: string): Dialect => ({
    program: "cockroach",
    title: "CockroachDB",
    version,
    internal: "crdb_internal",
    isModern: true,
    gate: gateOf(twoNumbers(version)),
    hasConsole: true,
    empty: "",
    startFlags: {},
    requiredFlags: [],
    settings: {
        "cluster.auto_upgrade.enabled": "true",
        "cluster.organization": "",
        "enterprise.license": "",
        "server.shutdown.initial_wait": "0s",
        "server.time_until_store_dead": "5m0s",
    },
    series: twoNumbers,
    upgradeRefusal: (from, to) => {
        const [old, wanted] = [SERIES.indexOf(from), SERIES.indexOf(to)];
        if (wanted < old) return tooNew("cockroach", from, to);
        const skipped = SERIES.slice(old + 1, wanted).find(REGULAR);
        return skipped && tooOld("cockroach", from, to, skipped);
    },
});

/** The releases from 3.3 on have one version, and those before another, which sorts higher (pkg/clusterversion). */
const kwbaseClusterVersion = (release: string): string =>
    /^3\.[0-2]\b/.test(release) ? "20.1-3" : "3.2-2";

export const kwbase = (version: string): Dialect => ({
    program: "kwbase",
    title: "KaiwuDB",
    version,
    internal: "kwdb_internal",
    isModern: false,
    clusterVersion: kwbaseClusterVersion(version),
    hasConsole: false,
    // KaiwuDB has a fork of the csv writer, which quotes an empty field (pkg/util/encoding/csv/writer.go).
    empty: '""',
    startFlags: {
        "brpc-addr": "string",
        "buffer-pool-size": "string",
    },
    requiredFlags: ["brpc-addr"],
    settings: {
        "cluster.preserve_downgrade_option": "",
        "server.shutdown.drain_wait": "0s",
        "server.time_until_store_dead": "30m0s",
        "ts.block.lru_cache.max_limit": "1.0 GiB",
        "ts.last_cache_size.max_limit": "1.0 GiB",
        "ts.mem_segment_size.max_limit": "512 MiB",
        "ts.raft_log.sync_period": "10s",
    },
    series: twoNumbers,
    // A binary opens the data of every release with its cluster version. Only Quorum refuses some changes, in its plan.
    upgradeRefusal: (from, to) => {
        const [old, wanted] = [from, to].map((series) => Number(series.split(".")[0]));
        const isLower = kwbaseClusterVersion(from) !== kwbaseClusterVersion(to);
        if (wanted! < old! || (wanted === old && isLower)) return tooNew("kwbase", from, to);
        return wanted! > old! ? tooOld("kwbase", from, to, `${wanted!}.0`) : undefined;
    },
});
