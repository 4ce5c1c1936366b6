// What KaiwuDB's definition and its programs both use. ../../cockroachdb/pod/plans.ts has the rest.

import { compareSeries, majorOf, seriesOf } from "../../../specification/series";
import { PATHS } from "../../../pod/paths";

/** The command line of KaiwuDB's program, before its arguments. */
export const KWBASE = ["bash", `${PATHS.scripts}/kwbase.sh`];

/**
 * Whether one release opens the data of another. Up to 3.2 a store has the cluster version 20.1-3. From 3.3 on the program calls its own
 * 3.2-2, which sorts lower, and it does not start on a store with a higher one (pkg/clusterversion; pkg/kv/kvserver/stores.go).
 */
export function haveSameFormat(one: string, other: string): boolean {
    const isNew = (version: string) => compareSeries(seriesOf(version), "3.3") >= 0;
    return majorOf(one) === majorOf(other) && isNew(one) === isNew(other);
}
