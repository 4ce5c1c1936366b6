// What KaiwuDB's definition and its programs both use. ../../cockroachdb/pod/plans.ts has the rest.

import { PATHS } from "../../../pod/paths";

/** The command line of KaiwuDB's program, before its arguments. */
export const KWBASE = ["bash", `${PATHS.scripts}/kwbase.sh`];
