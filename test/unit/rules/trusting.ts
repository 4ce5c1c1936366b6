// For tests of the change rules, which use MySQL before 9.7 only as an older version.
import { acceptSpec as accept } from "../../../components/rules/accept.js";
import type { ClusterSpecInput } from "../../../components/specification/spec.js";

/** Accepts a specification as if it had the entry `trust:server`. The result lacks that entry. */
export function acceptSpec(input: object) {
    const { allowChanges = [] } = input as ClusterSpecInput;
    const accepted = accept({ ...input, allowChanges: [...allowChanges, "trust:server"] });
    return { ...accepted, spec: { ...accepted.spec, allowChanges } };
}
