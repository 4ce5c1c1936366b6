// What a new stack does to the data that an earlier stack has kept (`adopt`).

import { homeOf } from "../plan/topology";
import type { Running } from "../running/running";
import { findChanges, planned } from "./changes";
import { failoverRule } from "./failover";
import type { Circumstances, Compared, Finding, Side } from "./rule";

/**
 * The effects of an adoption: all that an update from `kept` would have. `kept` is the specification of the earlier stack's last
 * completed update, if there was one.
 */
export function adoptionFindings(
    kept: Compared | undefined,
    wanted: Compared,
    { isSet, running }: Pick<Circumstances, "isSet" | "running">,
): Finding[] {
    const reached = { completed: true, isReached: true, isFormed: true };
    const changes = kept ? findChanges(kept, wanted, { isSet, ...reached, isAdoption: true }) : [];
    // Every entry is live, because an adoption creates the cluster record that lists the used ones.
    const losses = wanted.adopt ? failoverRule(wanted, wanted, { completed: false, running }) : [];
    return [
        ...(running ? leftOutRule(kept && planned(kept), planned(wanted), running) : []),
        ...changes
            .filter(({ reason }) => !losses.some((loss) => loss.reason === reason))
            .map((finding) => ({
                ...finding,
                reason: `an earlier stack kept the data: ${finding.reason}`,
            })),
        ...(wanted.adopt && !kept ? [NOT_COMPARED] : []),
        ...losses.filter(({ severity }) => severity === "announced"),
    ];
}

/** Says that preview is blind, so that its silence is not taken for a result. On platform gke, `destroy` deletes the earlier result. */
const NOT_COMPARED: Finding = {
    severity: "announced",
    path: "adopt",
    old: undefined,
    new: true,
    reason:
        "the earlier stack's configuration was not found, so nothing is compared with it. Make sure that this one has the same members " +
        "and version: WRITES THAT ONLY A MISSING MEMBER HAS ARE LOST.",
};

/** The members of the last completed update whose data may still exist. */
function keptMembers(kept: Side, wanted: Side, bound: readonly string[]): string[] {
    return kept.plan.members
        .filter(
            ({ name, zone }) =>
                bound.includes(name) ||
                // Quorum's own disks outlive their claims.
                kept.disks.bindsAtOnce ||
                // The Kubernetes cluster of a zone that is left out was not read.
                (homeOf(kept) !== undefined && !wanted.zones.includes(zone)),
        )
        .map(({ name }) => name);
}

/** Refuses to leave out members whose disks are there. The newest writes may be on them only. */
function leftOutRule(kept: Side | undefined, wanted: Side, { claims }: Running): Finding[] {
    const bound = claims.filter(({ isBound }) => isBound).map(({ name }) => name);
    const known = kept ? keptMembers(kept, wanted, bound) : [];
    // An update that failed may have added members, and one of them may have become the primary.
    const added = claims
        .filter(({ name, isBound, isLeaving }) => isBound && !isLeaving && !known.includes(name))
        .map(({ name }) => name);
    const all = [...known, ...added];
    const left = all.filter((name) => !wanted.plan.members.some((each) => each.name === name));
    if (left.length === 0) return [];
    const keys =
        kept && added.length === 0
            ? `quorum:replicas ${kept.replicas}, the same zones`
            : `quorum:zones and quorum:replicas must include ${all.join(", ")}; further members copy the data`;
    const unused = left.filter((name) => added.includes(name));
    const ifUnused =
        kept && unused.length > 0
            ? ` A failed update has added ${unused.join(", ")}. Only if they never ran, you can delete their claims instead: ` +
              `kubectl --namespace ${wanted.namespace} delete pvc ${unused.join(" ")}`
            : "";
    const reason =
        `an earlier stack also kept the data of ${left.join(", ")}, which may have the newest writes. Adopt all its members ` +
        `(${keys}), and remove members afterwards.${ifUnused}`;
    const old = kept?.replicas === wanted.replicas ? undefined : kept?.replicas;
    return [{ severity: "refused", path: "replicas", old, new: wanted.replicas, reason }];
}
