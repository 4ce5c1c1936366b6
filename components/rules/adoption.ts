// What a new stack does to the data that an earlier stack has kept (`adopt`).

import { allowanceFor } from "../specification/allowances";
import { homeOf } from "../plan/topology";
import type { Running } from "../running/running";
import { findChanges, planned } from "./changes";
import { failoverRule } from "./failover";
import { carriedOver } from "./reality";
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

/**
 * Applies the rule for members that are left out to an update whose job takes the data over: the retry of an adoption, or the first
 * update after the cluster record was lost. Such a job asks only the planned members, and it needs no `adopt`.
 */
export function takeOverFindings(
    kept: Compared | undefined,
    wanted: Compared,
    { running, isInterrupted }: Pick<Circumstances, "running"> & { isInterrupted: boolean },
): Finding[] {
    if (!running || running.record?.clusterId) return [];
    return wanted.adopt || isInterrupted || carriedOver(running, wanted).wasFormed
        ? leftOutRule(kept && planned(kept), planned(wanted), running)
        : [];
}

/** Without this remark, a silent preview would be taken for a result. On platform gke, `destroy` deletes the earlier result. */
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
function keptMembers(kept: Side, wanted: Side, { claims }: Running): string[] {
    return kept.plan.members
        .filter(
            ({ name, zone }) =>
                claims.some((claim) => claim.name === name && claim.isBound) ||
                // Quorum's own disks outlive their claims.
                kept.disks.bindsAtOnce ||
                // The Kubernetes cluster of a zone that is left out was not read.
                (homeOf(kept) !== undefined && !wanted.zones.includes(zone)),
        )
        .map(({ name }) => name);
}

/** The other members that have disks. An update that failed has added them, and one of them may have become the primary. */
const addedMembers = ({ claims }: Running, known: readonly string[]): string[] =>
    claims
        // A person's copy of a claim has the label of the original, or none. A member's name ends with its index.
        .filter(({ name, member }) => (member ? member === name : /-\d+$/.test(name)))
        .filter(({ name, isBound, isLeaving }) => isBound && !isLeaving && !known.includes(name))
        .map(({ name }) => name);

/** Refuses to leave out members whose disks are there. The newest writes may be on them only. */
function leftOutRule(kept: Side | undefined, wanted: Side, running: Running): Finding[] {
    const known = kept ? keptMembers(kept, wanted, running) : [];
    const added = addedMembers(running, known);
    const adopted = wanted.plan.members.map(({ name }) => name);
    const left = [...known, ...added].filter((name) => !adopted.includes(name));
    if (left.length === 0) return [];
    // Where disks cannot be seen, the members of the new configuration may have some too. The remedy must not drop them.
    const mayHaveOthers = kept && (kept.disks.bindsAtOnce || homeOf(kept) !== undefined);
    const needed = [...new Set([...known, ...added, ...(mayHaveOthers ? adopted : [])])];
    const keys = needed.every((name) => kept?.plan.members.some((each) => each.name === name))
        ? `quorum:replicas ${kept!.replicas}, the same zones`
        : `quorum:zones and quorum:replicas must include ${needed.join(", ")}; further members copy the data`;
    const cause = wanted.adopt
        ? `an earlier stack also kept the data of ${left.join(", ")}, which may have the newest writes. Adopt all its members`
        : `the cluster record names no cluster, and ${left.join(", ")} may have the newest writes. First run an update with all members`;
    const reason =
        `${cause} (${keys}), and remove members afterwards. Otherwise WRITES THAT ONLY THEY HAVE ARE LOST, and you must delete ` +
        "what is left of their disks, or a later adoption can take their old data.";
    const old = kept?.replicas === wanted.replicas ? undefined : kept?.replicas;
    const override = allowanceFor("leftOut", left, wanted.allowChanges);
    return [{ severity: "refused", path: "replicas", old, new: wanted.replicas, reason, override }];
}
