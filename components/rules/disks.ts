// Change rules for the disks of all storage drivers. Rules for a single driver are in the driver's own file.

import { allowance, type Allowance } from "../specification/allowances";
import { parseQuantity } from "../specification/quantity";
import { compareSeries } from "../specification/series";
import type { Running } from "../running/running";
import { announced, changeOf, type Finding, found, type Rule, type RulesOf } from "./rule";
import { EMPTY_DISKS, unboundClaims } from "./storage/driver";

const SHRINKS = "a disk cannot shrink.";
const GROWS =
    "every member's disk grows in place; nothing is restarted, and it cannot shrink again.";

/**
 * The first Kubernetes release that accepts a smaller size again, as long as no disk is larger (RecoverVolumeExpansionFailure).
 */
const TAKES_BACK = "1.32";

/**
 * Whether all disks are still smaller than a size, and can go back to it. With several Kubernetes clusters this is unknown, because only the release
 * of the first one is known.
 */
const hasNotGrown = (running: Running | undefined, size: number, layout: string): boolean =>
    running !== undefined &&
    layout !== "cluster-per-zone" &&
    compareSeries(running.inventory?.release ?? "1.0", TAKES_BACK) >= 0 &&
    running.claims.length > 0 &&
    running.claims.every(
        ({ capacity }) => capacity !== undefined && parseQuantity(capacity) < size,
    );

const sizeRule: Rule = (old, wanted, { isReached, running }) => {
    const [before, after] = [parseQuantity(old.storage.size), parseQuantity(wanted.storage.size)];
    const finding = (
        severity: Finding["severity"],
        reason: string,
        override?: Allowance,
    ): Finding => ({
        severity,
        path: "storage.size",
        old: old.storage.size,
        new: wanted.storage.size,
        reason,
        ...(override && { override }),
    });
    if (before === after) {
        return [];
    }
    if (after < before && hasNotGrown(running, after, wanted.layout)) {
        return [finding("announced", "no disk is that large yet: all of them grow to this size.")];
    }
    if (after < before) {
        const reason = unboundClaims(SHRINKS)(old, isReached);
        const override = isReached ? undefined : allowance("unfinished", "storage.size");
        return [finding("refused", reason, override)];
    }
    const { cannotGrow } = wanted.disks;
    return cannotGrow === undefined
        ? [finding("announced", unboundClaims(GROWS)(old, isReached))]
        : [finding("refused", cannotGrow)];
};

const onDeleteRule = announced("storage.onDelete", (_, { storage, name, disks }) => {
    if (storage.onDelete === "keep") {
        return "from the end of this update on, and not before, a destroy keeps claims, passwords and namespace.";
    }
    const { leftBehind } = disks;
    const gone = leftBehind === undefined ? "claims with their disks" : "claims";
    const text = `FROM NOW ON "pulumi destroy" DELETES ALL DATA of ${name}: ${gone}, passwords and the namespace. That cannot be undone.`;
    return leftBehind === undefined ? text : `${text} ${leftBehind}`;
});

const driverRule: Rule = (old, wanted) =>
    found(changeOf("storage.driver", [old, wanted], { severity: "refused", reason: EMPTY_DISKS }));

/** The change rules of the keys that all drivers share. */
export const DISK_RULES: RulesOf<"storage.driver" | "storage.size" | "storage.onDelete"> = {
    // Another driver would remove volumes and disks from the program. No override allows that.
    "storage.driver": ["refused", driverRule],
    "storage.size": ["grows in place (not `local`); shrinking is refused", sizeRule],
    "storage.onDelete": [
        "applies to the next `pulumi destroy`; `delete` is announced",
        onDeleteRule,
    ],
};
