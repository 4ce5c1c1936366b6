// Refuses to replace a database whose disks were deleted by an empty one.

import { Refusal } from "../specification/refusal";
import type { CompleteSpec } from "../specification/spec";
import { selectorText } from "../plan/names";
import type { Running } from "../running/running";
import { STORAGE_DRIVERS } from "./storage";

/**
 * For a database that the stack's state has. With `--refresh`, Pulumi would create empty claims, and applications would write to them.
 *
 * @throws Refusal if an update has completed, and no claim is left.
 */
export function checkClaims({ reached, claims }: Running, spec: CompleteSpec): void {
    if (!reached || claims.length > 0 || STORAGE_DRIVERS[spec.storage.driver].bindsAtOnce) return;
    throw new Refusal(
        `${spec.name}: all its claims were deleted, so this update could only create an empty database. If their volumes were retained, create a claim for ` +
            `each, with its member's name and the labels ${selectorText(spec)}, run pulumi up --refresh, and let these disks count ` +
            '(docs/day-2.md, "Copies of disks"). Otherwise restore a backup into a new stack ' +
            "(docs/backup.md). To start empty, run pulumi destroy first.",
    );
}
