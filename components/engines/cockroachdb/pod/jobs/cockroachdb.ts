// CockroachDB's dialect.

import { compareSeries } from "../../../../specification/series";
import { COCKROACH } from "../plans";
import { nextRegular } from "../releases";
import type { Dialect, Questions } from "./dialect";

export const COCKROACHDB: Dialect = {
    program: COCKROACH,
    internal: "crdb_internal",
    // This variable is new in 25.4, and off by default since 26.1, also for root.
    unlock: "SET allow_unsafe_internals = on;",
    counting: ["--dry-run", "--checks=skip"],
    checking: ["--dry-run", "--checks=enabled"],
    drainWait: "server.shutdown.initial_wait",
    // Without this setting, which is new in 23.2, the restart of the last node would finalize the upgrade.
    holdUpgrade: "SET CLUSTER SETTING cluster.auto_upgrade.enabled = false;",

    // All releases from the active one to the next regular one can open the data.
    upgradeRefusal: async (database, _, series) => {
        const active = await activeSeries(database);
        if (compareSeries(series, active) < 0) {
            return `the cluster is finalized at ${active} and cannot go back to ${series}. Set quorum:version back.`;
        }
        return compareSeries(series, nextRegular(active)) > 0
            ? `an upgrade from ${active} to ${series} skips a regular release. Upgrade to the one between, finalize it, and then go on.`
            : undefined;
    },
};

/**
 * The series whose features are switched on. While the next one is being finalized, the setting is like `25.4-upgrading-to-26.2-step-004`.
 */
export async function activeSeries(database: Questions): Promise<string> {
    const [version = ""] = await database.sql("SHOW CLUSTER SETTING version;");
    const series = /^\d+\.\d+/.exec(version)?.[0];
    if (series === undefined) throw new Error(`"${version}" is not a version`);
    return series;
}
