// KaiwuDB's dialect. KaiwuDB was forked from CockroachDB 20.1, and lacks later features. Releases that open the same data have the same
// cluster version (../plans.ts), so there is nothing to finalize after an upgrade.

import { compareSeries, seriesOf } from "../../../../specification/series";
import type { Dialect, Questions } from "../../../cockroachdb/pod/jobs/dialect";
import { named } from "../../../cockroachdb/pod/jobs/nodes";
import { haveSameFormat, KWBASE } from "../plans";

/** The first series that writes the log of time series at once by default. */
const WRITES_AT_ONCE = "3.2";

export const KAIWUDB: Dialect = {
    program: KWBASE,
    internal: "kwdb_internal",
    // There is no dry run, so this would tell any other node to leave.
    counting: ["--wait=none"],
    drainWait: "server.shutdown.drain_wait",

    // KaiwuDB lists such a node as decommissioning, and as dead once its pod is gone. With a new record, a dead node without replicas
    // counts as out. A node that was recommissioned by hand is not decommissioning any more. So it is not out, whatever the record says.
    hasLeft: async (database, { id, state, isDecommissioning }, final) => {
        if (!isDecommissioning) return false;
        if (final.includes(id)) return true;
        return state === "dead" && (await database.replicasOf([id]).catch(() => undefined)) === 0;
    },

    upgradeRefusal: async (database, nodes, series) => {
        const writesAtOnce = (each: string) => compareSeries(seriesOf(each), WRITES_AT_ONCE) >= 0;
        for (const node of nodes) {
            const { version, state } = node;
            if (version === undefined || state === "left") continue;
            if (!haveSameFormat(version, series)) {
                return `${named(node)} runs ${version}, and there is no upgrade from there to ${series}. Set quorum:version back.`;
            }
            if (writesAtOnce(series) && !writesAtOnce(version) && !(await isLogWritten(database))) {
                return (
                    `${named(node)} runs ${version}, which writes the log of time series only every ten seconds, and the upgrade to ${series} ` +
                    "may fail without it. As root (quorum sql --admin): SET CLUSTER SETTING ts.raft_log.sync_period = '0s'; " +
                    "then wait five minutes, and run pulumi up again."
                );
            }
        }
        return undefined;
    },
};

/**
 * Whether the log has been written at once for five minutes. The vendor asks for that before an upgrade to 3.2 (docs, "Database Upgrade").
 */
async function isLogWritten(database: Questions): Promise<boolean> {
    const [count] = await database.sql(
        "SELECT count(*) FROM system.settings WHERE name = 'ts.raft_log.sync_period' AND value = '0s' " +
            `AND "lastUpdated" < now() - INTERVAL '5 minutes';`,
    );
    return count === "1";
}
