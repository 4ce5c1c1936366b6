// Change rules for the disks of all storage drivers. Rules for a single driver are in the driver's own file.

import { allowance, type Allowance } from "../specification/allowances";
import type { Problem } from "../specification/problems";
import { binaryQuantity, GIB, parseQuantity } from "../specification/quantity";
import type { ClusterSpec } from "../specification/spec";
import { MOVE_DATA } from "../specification/wording";
import { requestSize } from "../plan/commands";
import { bySize, canGoBack, diskSizesOf, isConfigured } from "../plan/disks";
import type { Running } from "../running/running";
import {
    announced,
    changeOf,
    type Finding,
    found,
    type Rule,
    type RulesOf,
    type Side,
} from "./rule";
import { STORAGE_DRIVERS } from "./storage";
import { EMPTY_DISKS, unboundClaims } from "./storage/driver";

const SHRINKS = `a disk cannot shrink. ${MOVE_DATA}`;
const GROWS =
    "every member's disk grows in place; nothing is restarted, and it cannot shrink again.";

/** The command that removes `storage.maxSize`. */
export const NO_LIMIT = "pulumi config rm --path quorum:storage.maxSize";

/** Why `storage.maxSize` cannot work with a specification. room.ts has the reasons that depend on the Kubernetes cluster. */
export function maxSizeProblems({ storage, layout }: ClusterSpec): Problem[] {
    const { driver, size, maxSize } = storage;
    if (maxSize === undefined) return [];
    const refuse = (reason: string) => [{ path: "storage.maxSize", value: maxSize, reason }];
    const { cannotGrow } = STORAGE_DRIVERS[driver];
    if (cannotGrow !== undefined) return refuse(`${cannotGrow} Remove the key (${NO_LIMIT})`);
    if (layout === "cluster-per-zone") {
        return refuse(
            `needs the admission policy, and layout cluster-per-zone has it in only one Kubernetes cluster: remove the key (${NO_LIMIT}), and raise quorum:storage.size when a disk fills`,
        );
    }
    return parseQuantity(maxSize) < parseQuantity(size)
        ? refuse(`is less than quorum:storage.size ${size}: raise it`)
        : [];
}

/**
 * Whether all disks are still smaller than a size, and can go back to it. With several Kubernetes clusters this is unknown, because only the
 * release of the first one is known.
 */
const haveNotGrown = (running: Running | undefined, { layout }: Side, size: string) =>
    running !== undefined &&
    layout !== "cluster-per-zone" &&
    running.claims.length > 0 &&
    running.claims.every((claim) => canGoBack(running, claim, size));

/** How a request that still waits for its growth can be lowered, if at all. */
export function waysBack(
    running: Running,
    claim: Running["claims"][number],
    wanted: Side,
): string[] {
    const { size } = wanted.storage;
    if (isConfigured(claim)) {
        if (!haveNotGrown(running, wanted, claim.size)) return [];
        const largest = bySize(running.claims.map(({ capacity }) => capacity!)).at(-1)!;
        return [
            `To ask for less, set quorum:storage.size to anything above ${largest} before a disk has grown.`,
        ];
    }
    // Kubernetes accepts only a request above the disk's size.
    const above = binaryQuantity(parseQuantity(claim.capacity!) + GIB);
    const least = canGoBack(running, claim, size) ? size : above;
    return parseQuantity(least) < parseQuantity(claim.size) && canGoBack(running, claim, least)
        ? [`If that size is a mistake, ask for less: ${requestSize(wanted, claim.name, least)}`]
        : [];
}

const namesOf = (claims: Running["claims"]): string => claims.map(({ name }) => name).join(", ");

/** The claims that ask for more than `storage.size` after the update. */
function largerClaims(wanted: Side, running: Running | undefined): Running["claims"] {
    const { requestOf } = diskSizesOf(wanted, wanted.plan, running);
    const size = parseQuantity(wanted.storage.size);
    return (running?.claims ?? []).filter(({ name }) => parseQuantity(requestOf(name)!) > size);
}

/** What another `storage.size` does to disks that may have grown already. */
function growthText(wanted: Side, running: Running | undefined, ofAll = GROWS): string {
    const large = largerClaims(wanted, running);
    if (large.length === 0) return ofAll;
    return large.length === running?.claims.length
        ? "no claim changes: all of them ask for more already."
        : `disks grow in place, except for those of ${namesOf(large)}, whose claims ask for more already; nothing is restarted, and they cannot shrink again.`;
}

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
    if (after < before && haveNotGrown(running, wanted, wanted.storage.size)) {
        const ofAll = "no disk is that large yet: all of them grow to this size.";
        return [finding("announced", growthText(wanted, running, ofAll))];
    }
    if (after < before) {
        const reason = unboundClaims(SHRINKS)(old, isReached);
        const override = isReached ? undefined : allowance("unfinished", "storage.size");
        return [finding("refused", reason, override)];
    }
    const { cannotGrow } = wanted.disks;
    return cannotGrow === undefined
        ? [finding("announced", unboundClaims(growthText(wanted, running))(old, isReached))]
        : [finding("refused", `${cannotGrow} Set the size back, and make room there.`)];
};

const maxSizeRule: Rule = (old, wanted, { running }) => {
    const { maxSize } = wanted.storage;
    const larger = largerClaims(wanted, running).filter(
        ({ size }) => maxSize !== undefined && parseQuantity(size) > parseQuantity(maxSize),
    );
    const reason =
        maxSize === undefined
            ? "disks no longer grow by themselves. They keep their sizes, and no member is restarted."
            : [
                  ...growthOf(wanted),
                  "No member is restarted.",
                  ...(larger.length > 0
                      ? [`The larger disks of ${namesOf(larger)} keep their sizes.`]
                      : []),
              ].join(" ");
    return found(changeOf("storage.maxSize", [old, wanted], { severity: "announced", reason }));
};

/** What `storage.maxSize` does, for preview. */
export function growthOf({ storage: { maxSize }, backup }: ClusterSpec): string[] {
    if (maxSize === undefined) return [];
    const scratch =
        backup && backup.scratch?.size === undefined
            ? ` A backup's scratch disk has ${maxSize} while it runs (quorum:backup.scratch.size).`
            : "";
    return [
        `each disk grows by itself when it is 80 % full, up to ${maxSize}. It then costs more, and cannot shrink again.${scratch}`,
    ];
}

/** New members get more than `storage.size` if other disks have grown. */
export const newDisksRule: Rule = (_, wanted, { running }) => {
    const { largest, requestOf } = diskSizesOf(wanted, wanted.plan, running);
    const names = wanted.plan.members.map(({ name }) => name).filter((name) => !requestOf(name));
    const { size } = wanted.storage;
    return found(
        names.length > 0 &&
            largest !== size && {
                severity: "announced",
                path: "storage.size",
                old: size,
                new: size,
                reason: `the new disk of ${names.join(", ")} gets ${largest}, because another member's disk has grown to that size.`,
            },
    );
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
export const DISK_RULES: RulesOf<
    "storage.driver" | "storage.size" | "storage.maxSize" | "storage.onDelete"
> = {
    // Another driver would remove volumes and disks from the program. No override allows that.
    "storage.driver": ["refused", driverRule],
    "storage.size": ["grows in place (not `local`); shrinking is refused", sizeRule],
    "storage.maxSize": [
        "restarts no member; a disk above a lower limit keeps its size",
        maxSizeRule,
    ],
    "storage.onDelete": [
        "applies to the next `pulumi destroy`; `delete` is announced",
        onDeleteRule,
    ],
};
