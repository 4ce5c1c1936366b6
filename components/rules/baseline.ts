// What was there before an update, as one value. It comes from the stack's state and from Kubernetes, and judge.ts reads nothing else.

import { homeOf } from "../plan/topology";
import type { Running } from "../running/running";
import { memberNames, reviveSpec } from "./accept";
import { planned } from "./changes";
import { carriedOver } from "./reality";
import type { Baseline, Compared } from "./rule";
import { startOf } from "./start";

/** What the stack's state has of the last attempted update. */
export interface Attempt {
    readonly attempted: Compared;
    readonly completed: boolean;
}

/** `attempt` is left out if the state does not have the database. */
export function baselineOf(
    attempt: Attempt | undefined,
    wanted: Compared,
    running: Running | undefined,
): Baseline {
    const reached = running?.reached && reviveSpec(running.reached.specification);
    const holders = running ? holdersOf(reached, wanted, running) : [];
    if (!attempt) {
        const known = { completed: true, isReached: true, running };
        return wanted.adopt || reached
            ? { ...known, kind: "kept", old: reached, holders }
            : { ...known, kind: "none", holders: [] };
    }
    const { attempted, completed } = attempt;
    const isReached = completed || reached !== undefined;
    const known = { ...attempt, old: startOf(attempted, running), isReached, running };
    if (!running || running.record?.clusterId) return { ...known, kind: "running", holders: [] };
    // The job then asks the disks, also without `adopt`.
    const isAdopting = wanted.adopt || (attempted.adopt && !completed);
    return isAdopting || carriedOver(running, wanted).wasFormed
        ? { ...known, kind: "recordLost", holders }
        : { ...known, kind: isReached ? "running" : "unformed", holders: [] };
}

/** The members whose data may still exist: those of the last completed update, and those that a failed one has added. */
function holdersOf(reached: Compared | undefined, wanted: Compared, { claims }: Running): string[] {
    const known = reached ? memberNames(reached) : [];
    const withClaims = claims
        // A person's copy of a claim has the label of the original, or none. A member's name ends with its index.
        .filter(({ name, member }) => (member ? member === name : /-\d+$/.test(name)))
        .filter(({ name, isBound, isLeaving }) => isBound && (!isLeaving || known.includes(name)))
        .map(({ name }) => name);
    const side = reached && planned(reached);
    const unseen = side?.plan.members.filter(
        ({ zone }) =>
            // Quorum's own disks outlive their claims.
            side.disks.bindsAtOnce ||
            // The Kubernetes cluster of a zone that is left out was not read.
            (homeOf(side) !== undefined && !wanted.zones.includes(zone)),
    );
    const all = new Set([...withClaims, ...(unseen ?? []).map(({ name }) => name)]);
    return [...new Set([...known, ...all])].filter((name) => all.has(name));
}
