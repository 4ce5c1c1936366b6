// CockroachDB: what differs from its fork KaiwuDB. family.ts has the common part.

import * as path from "path";
import type { Problem } from "../../specification/problems";
import { GIB, parseQuantity } from "../../specification/quantity";
import { compareSeries, seriesOf } from "../../specification/series";
import type { CompleteSpec } from "../../specification/spec";
import { familyEngine, memoryFlags, ROOT_CLIENT } from "./family";
import { COCKROACH } from "./pod/plans";
import { nextRegular } from "./pod/releases";

/** The newest regular release in the documentation of 2026-06-12. */
const DEFAULT_VERSION = "26.2.2"; // renovate: cockroachdb/cockroach
/**
 * The oldest supported series. It is the first in which a session can open the internal tables that jobs read (pod/jobs/cockroachdb.ts).
 * The vendor no longer supports older ones.
 */
const OLDEST = "25.4";
/** Share of the memory for the cache, and the same share for SQL, as the documentation asks. */
const MEMORY_SHARE = 0.25;
/**
 * GiB of memory for each core. The vendor recommends 4. 2 are enough for tests only, and with less CockroachDB runs out of memory
 * (https://www.cockroachlabs.com/docs/stable/recommended-production-settings#memory).
 */
const MEMORY_PER_CORE = { default: 4, least: 2 } as const;

/**
 * Time for a member to stop, as in the vendor's chart and manual. A member waits until no other one is stopping. Then it drains:
 * it moves leases to other members, and waits for clients.
 */
const GRACE_SECONDS = 300;

/** https://www.cockroachlabs.com/docs/stable/upgrade-cockroach-version */
function upgradeRefusal(from: string, to: string): string | undefined {
    const [old, wanted] = [seriesOf(from), seriesOf(to)];
    if (compareSeries(wanted, old) < 0) {
        return `CockroachDB goes back from ${from} to ${to} only while the upgrade to ${old} is not finalized, which the plan cannot know`;
    }
    const next = nextRegular(old);
    return compareSeries(wanted, next) > 0
        ? `an upgrade from ${from} to ${to} skips the regular release ${next}: upgrade to that first, and finalize it`
        : undefined;
}

/** CockroachDB counts the cores of the container's limit (pkg/util/cgroups, AdjustMaxProcs). Without a limit, this uses the request. */
function memoryProblems({ pod, resources }: CompleteSpec): Problem[] {
    const { memory, cpu } = resources;
    const cores = pod.cpuLimit ?? cpu;
    const least = Math.ceil(parseQuantity(cores) * MEMORY_PER_CORE.least);
    const reason =
        `must be at least ${least}Gi: CockroachDB needs ${MEMORY_PER_CORE.least} GiB for each core (here ${cores}), ` +
        `and ${MEMORY_PER_CORE.default} in production`;
    return parseQuantity(memory) < least * GIB
        ? [{ path: "resources.memory", value: memory, reason }]
        : [];
}

function versionProblems({ version }: CompleteSpec): Problem[] {
    if (compareSeries(seriesOf(version), OLDEST) < 0) {
        const reason = `must be CockroachDB ${OLDEST} or newer`;
        return [{ path: "version", value: version, reason }];
    }
    const number = Number(version.split(".")[1]);
    const reason = "is no release: a year has four series, .1 to .4, as in 26.2.1";
    return number < 1 || number > 4 ? [{ path: "version", value: version, reason }] : [];
}

/** CockroachDB. */
export const cockroachdb = familyEngine({
    name: "cockroachdb",
    title: "CockroachDB",
    defaultVersion: DEFAULT_VERSION,
    image: (version) => `cockroachdb/cockroach:v${version}`,
    defaultMemory: `${MEMORY_PER_CORE.default}Gi`,
    container: "cockroach",
    hasConsole: true,
    spillsToTmp: false,
    graceSeconds: GRACE_SECONDS,
    ports: [],
    program: COCKROACH,
    deadSeconds: 5 * 60,
    flags: (limit) => memoryFlags(limit, MEMORY_SHARE),
    folder: path.join(__dirname, "pod"),
    choices: {
        licence: true,
        finalizeUpgrade: { series: seriesOf, effect: "its features are switched on" },
    },
    backup: {
        tools: () => ROOT_CLIENT,
        requests: { cpu: "10m", memory: "128Mi" },
        dumps: { means: "a full backup by CockroachDB's BACKUP", isDirect: true },
    },
    upgradeRefusal,
    validate: (spec) => [...versionProblems(spec), ...memoryProblems(spec)],
});
