// What an update does to data that the cluster record does not describe: that of an earlier stack (`adopt`), or after the record was lost.
// The membership job asks the disks themselves (pod/jobs/adoption.ts). These rules say earlier what Kubernetes shows of them.

import { allowanceFor } from "../specification/allowances";
import { homeOf } from "../plan/topology";
import { memberNames } from "./accept";
import { findChanges } from "./changes";
import { failoverRule } from "./failover";
import type { Baseline, Circumstances, Compared, Finding } from "./rule";
import { STORAGE_DRIVERS } from "./storage";

/** All that an update from the earlier stack's last completed one would do. */
export function adoptionFindings(
    kept: Compared | undefined,
    wanted: Compared,
    { isSet, kind, isReached }: Circumstances,
): Finding[] {
    // No member runs, so the rules have no running state to look at.
    const circumstances = { isSet, kind, isReached, completed: kept !== undefined };
    if (!kept) return [NOT_COMPARED, ...failoverRule(wanted, wanted, circumstances)];
    const hasArchive = [kept, wanted].every(({ addons }) => addons.includes("backup"));
    return [...findChanges(kept, wanted, circumstances), ...(hasArchive ? [NEW_ARCHIVE] : [])].map(
        (finding) => ({
            ...finding,
            reason: `an earlier stack kept the data: ${finding.reason}`,
        }),
    );
}

/** An archive's path has the UID of the cluster record, and an adoption creates that record. */
const NEW_ARCHIVE: Finding = {
    severity: "announced",
    path: "adopt",
    old: undefined,
    new: true,
    reason:
        "a new archive begins, and with it a new recovery window. The earlier archive stays until you delete it. To restore from it, " +
        "quorum:origin.archive must be NAME/UID (docs/backup.md).",
};

/** Without this remark, a silent preview would be taken for a result. On platform gke, `destroy` deletes the earlier result. */
const NOT_COMPARED: Finding = {
    severity: "announced",
    path: "adopt",
    old: undefined,
    new: true,
    reason: "the earlier stack's configuration was not found, so nothing is compared with it. Make sure that this one has the same members and version. Disks of an earlier release or of an experimental engine cannot say that a member is missing: WRITES THAT ONLY IT HAS ARE LOST.",
};

/** Refuses to leave out members whose disks are there. The newest writes may be on them only. */
export function leftOutRule({ old, holders }: Baseline, wanted: Compared): Finding[] {
    const members = memberNames(wanted);
    const left = holders.filter((name) => !members.includes(name));
    if (left.length === 0) return [];
    // Where disks cannot be seen, the planned members may have some too. The remedy must not drop them.
    const mayHaveOthers =
        old && (STORAGE_DRIVERS[old.storage.driver].bindsAtOnce || homeOf(old) !== undefined);
    const needed = new Set([...holders, ...(mayHaveOthers ? members : [])]);
    const cause = wanted.adopt
        ? `an earlier stack also kept the data of ${left.join(", ")}, which may have the newest writes. Adopt all its members`
        : `the cluster record names no cluster, and ${left.join(", ")} may have the newest writes. First run an update with all members`;
    const reason =
        `${cause} (quorum:zones and quorum:replicas must include ${[...needed].join(", ")}; further members copy the data), and ` +
        "remove members afterwards. Otherwise WRITES THAT ONLY THEY HAVE ARE LOST.";
    return [
        {
            severity: "refused",
            path: "replicas",
            old: old?.replicas === wanted.replicas ? undefined : old?.replicas,
            new: wanted.replicas,
            reason,
            override: allowanceFor("failover", left, wanted.allowChanges),
        },
    ];
}
