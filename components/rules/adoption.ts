// What a new stack does to the data that an earlier stack has kept (`adopt`).

import { homeOf } from "../plan/topology";
import type { Running } from "../running/running";
import { findChanges, planned } from "./changes";
import { failoverRule } from "./failover";
import { type Circumstances, type Compared, type Finding, found, type Side } from "./rule";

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
        ...losses.filter(({ severity }) => severity === "announced"),
    ];
}

/** Refuses to leave out members whose disks are there. The newest writes may be on them only. */
function leftOutRule(kept: Side | undefined, wanted: Side, { claims }: Running): Finding[] {
    const isLeftOut = (name: string) => !wanted.plan.members.some((each) => each.name === name);
    const disks = claims.filter(({ name, isBound }) => isBound && isLeftOut(name));
    const known = kept?.plan.members ?? [];
    const left = known
        .filter(
            ({ name, zone }) =>
                // The Kubernetes cluster of a zone that is left out was not read.
                (homeOf(kept!) !== undefined && !wanted.zones.includes(zone)) ||
                disks.some((disk) => disk.name === name),
        )
        .map(({ name }) => name);
    // An update that failed may have added members, and one of them may have become the primary.
    const added = disks
        .filter(({ name, isLeaving }) => !isLeaving && !known.some((each) => each.name === name))
        .map(({ name }) => name);
    const change = { severity: "refused", path: "replicas", new: wanted.replicas } as const;
    return found(
        left.length > 0 && {
            ...change,
            old: kept!.replicas,
            reason:
                `an earlier stack also kept the data of ${left.join(", ")}, which may have the newest writes. Adopt all its ` +
                `members (quorum:replicas ${kept!.replicas}, the same zones), and remove members afterwards.`,
        },
        added.length > 0 && {
            ...change,
            old: undefined,
            reason:
                `an update that did not complete has left the disks of ${added.join(", ")}, which may have the newest writes. Set ` +
                "quorum:replicas and quorum:zones as in that update, and remove members afterwards. Only if these members never ran, " +
                `delete their claims instead: kubectl --namespace ${wanted.namespace} delete pvc ${added.join(" ")}`,
        },
    );
}
