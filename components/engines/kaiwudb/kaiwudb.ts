// KaiwuDB (KWDB): what differs from CockroachDB, of which it is a fork. ../cockroachdb/family.ts has the common part.

import * as path from "path";
import type { Problem } from "../../specification/problems";
import { GIB, MIB, parseQuantity } from "../../specification/quantity";
import { compareSeries, majorOf, seriesOf } from "../../specification/series";
import type { CompleteSpec } from "../../specification/spec";
import { familyEngine, memoryFlags } from "../cockroachdb/family";
import type { Port } from "../engine";
import { haveSameFormat, KWBASE } from "./pod/plans";

const DEFAULT_VERSION = "3.4.0"; // renovate: kwdb/kwdb
/** This series is refused: it cannot limit the cache of last rows (`ts.last_cache_size.max_limit` is new in 3.1.0). */
const TOO_OLD = "3.0";

/** The port on which nodes exchange time series. It has no TLS. A node checks only whether the sender has the same cluster id. */
const BRPC: Port = { name: "brpc", port: 27257, scope: "peer" };

/** A member's memory by default: the vendor's minimum is 8 GB, and 4 cores (documentation, "Cluster planning"). */
const DEFAULT_MEMORY = "8Gi";
/**
 * The least memory of a member, enough for a trial. Measured on 3.2.1: a node takes about 240 MiB with a small pool and empty caches, and
 * 200 MiB more after a million rows of time series. With less memory, a node starts and is killed as soon as it gets data.
 */
const LEAST_MEMORY = "1Gi";
/**
 * Share of the memory for the cache, and the same share for SQL. CockroachDB gets a quarter for each; KaiwuDB also needs memory for time
 * series.
 */
const MEMORY_SHARE = 1 / 8;
/** The memory pool, allocated at the start in blocks of 64 KiB: a sixteenth of the memory, at most the program's own default. */
const POOL = { share: 1 / 16, block: MIB / 16, most: 4096 };
/**
 * Cluster settings that limit the caches of time series. By default these caches take up to 11 GiB, whatever the container's limit is.
 * `share` is a setting's share of the memory, and `most` the program's own default (pkg/server/server.go). A node has `times` such caches:
 * some exist once or more in each of its four VGroups. All caches, the pool and SQL together take three fifths of the memory.
 */
export const CACHES = {
    /** Blocks that have been read. */
    "ts.block.lru_cache.max_limit": { share: 1 / 8, times: 1, most: GIB },
    /** The last row of each device, per VGroup (ts_vgroup.h, cur_mem_size_). */
    "ts.last_cache_size.max_limit": { share: 1 / 64, times: 4, most: GIB },
    /** Rows that are not on disk yet: up to three segments per VGroup, then writes wait (ts_mem_segment_mgr.h). */
    "ts.mem_segment_size.max_limit": { share: 1 / 128, times: 12, most: GIB / 2 },
} as const;

/** The flags for a memory limit. The time-series engine has an address of its own, and allocates its pool at the start (ee_mempool.cpp). */
function flags(limit: string): string[] {
    const blocks = Math.floor((parseQuantity(limit) * POOL.share) / POOL.block);
    return [
        ...memoryFlags(limit, MEMORY_SHARE),
        `--brpc-addr=0.0.0.0:${BRPC.port}`,
        `--buffer-pool-size=${Math.min(POOL.most, blocks)}`,
    ];
}

/** The cluster settings for a memory limit. */
export const kaiwudbCaches = (limit: string): Readonly<Record<string, string>> =>
    Object.fromEntries(
        Object.entries(CACHES).map(([name, { share, most }]) => {
            const size = Math.min(most, parseQuantity(limit) * share);
            return [name, `${Math.floor(size / MIB)}MiB`];
        }),
    );

/** Time for a member to stop: up to 180 s until no other member is stopping, and the rest for the drain (pod/scripts/kwbase.sh). */
const GRACE_SECONDS = 270;

/** Upgrades go node by node. There are no downgrades. */
function upgradeRefusal(from: string, to: string): string | undefined {
    if (!haveSameFormat(from, to)) {
        return `KaiwuDB ${to} cannot open the data of ${from}: make a second cluster and move the data by EXPORT and IMPORT`;
    }
    // The program does not refuse data of a newer 3.x, patch releases included. So the plan must.
    return compareSeries(to, from) < 0 ? `KaiwuDB cannot go back from ${from} to ${to}` : undefined;
}

function validate({ version, resources }: CompleteSpec): Problem[] {
    const problems: Problem[] = [];
    if (parseQuantity(resources.memory) < parseQuantity(LEAST_MEMORY)) {
        const reason = `must be at least ${LEAST_MEMORY}: with less, KaiwuDB is killed as soon as it has data. The vendor asks for 8 GB`;
        problems.push({ path: "resources.memory", value: resources.memory, reason });
    }
    if (majorOf(version) !== majorOf(DEFAULT_VERSION) || seriesOf(version) === TOO_OLD) {
        const reason = `must be KaiwuDB 3.1 or a newer 3.x, for example ${DEFAULT_VERSION}`;
        problems.push({ path: "version", value: version, reason });
    }
    return problems;
}

/** KaiwuDB. */
export const kaiwudb = familyEngine({
    name: "kaiwudb",
    title: "KaiwuDB",
    defaultVersion: DEFAULT_VERSION,
    image: (version) => `kwdb/kwdb:${version}`,
    defaultMemory: DEFAULT_MEMORY,
    container: "kwbase",
    hasConsole: false,
    // Sorts and joins above 256 MiB write there (kwdbts2: ee_base_op.h, mmap_file.cpp).
    spillsToTmp: true,
    graceSeconds: GRACE_SECONDS,
    ports: [BRPC],
    program: KWBASE,
    deadSeconds: 30 * 60,
    flags,
    folder: path.join(__dirname, "pod"),
    caches: kaiwudbCaches,
    choices: {
        timeSeriesDatabase: true,
        privileged: "the vendor runs its image as root and privileged",
        users: { rights: [], emptyDatabase: "defaultdb", job: () => ({ own: {} }) },
        databases: { hasExtensions: false },
        credentials: {
            job: () => ({ own: {} }),
            effect: "connections go on, and new ones need the new password at once",
        },
    },
    driver: "pg",
    backup: {
        tools: () => ({ certificates: true, scratch: { tmp: "/tmp" } }),
        requests: { cpu: "10m", memory: "64Mi" },
        dumps: {
            means: "a copy of all databases by SQL",
            loadWarning:
                'The queries of materialized views run as root. So a dump that has some is refused until quorum:allowChanges names their databases, as in ["owner:app"].',
        },
    },
    upgradeRefusal,
    validate,
});
