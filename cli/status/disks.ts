// Problems of a member's disk: it is full, it is near its limit, or its growth hangs. Pure.

import { formatBytes } from "../../components/pod/backup/catalogue";
import {
    GROWS_AT,
    NEARLY_FULL,
    type Report,
    SLOW_GROWTH_SECONDS,
} from "../../components/pod/report";
import type { Member, Situation } from "./members";
import { duration, kubectl, quorum } from "./remedies";
import { conditionOf } from "./snapshot";
import type { Problem } from "./status";

export const fullDisk = (situation: Situation, member: Member): Problem | undefined =>
    member.report?.disk?.isFull ? shortage(situation, member, "is full") : undefined;

/** A disk that still takes writes, and will not do so for long. */
export function fillingDisk(situation: Situation, member: Member): Problem | undefined {
    const { disk, growth } = member.report ?? {};
    if (!disk || disk.isFull) return undefined;
    const share = 1 - disk.free / disk.size;
    if (share >= NEARLY_FULL) return shortage(situation, member, "is nearly full");
    return isAtLimit(growth) && share >= GROWS_AT
        ? shortage(situation, member, "has reached its limit")
        : undefined;
}

export function hangingGrowth(situation: Situation, { name, report }: Member): Problem | undefined {
    const { pendingSince, capacity = 0, requested = 0 } = report?.growth ?? {};
    const seconds = situation.now / 1000 - (pendingSince ?? Infinity);
    if (seconds < SLOW_GROWTH_SECONDS) return undefined;
    const claim = situation.claims.find(({ metadata }) => metadata.name === name);
    const describe = kubectl(situation, `describe pvc ${name}`);
    return {
        what: `The disk of ${name} has not grown from ${formatBytes(capacity)} to ${formatBytes(requested)} in ${duration(seconds)}`,
        remedy:
            conditionOf(claim, "FileSystemResizePending")?.status === "True"
                ? `Its file system grows when the member starts again: ${quorum(situation, "restart", name)}`
                : `The claim's events name the cause, such as a quota of the cloud: ${describe}`,
    };
}

const isAtLimit = (growth: Report["growth"]): boolean =>
    growth !== undefined && growth.capacity >= growth.limit;

function shortage(situation: Situation, member: Member, state: string): Problem {
    const { free, size } = member.report!.disk!;
    return {
        what: `The disk of ${member.name} ${state}: ${formatBytes(free)} of ${formatBytes(size)} are free`,
        remedy: remedyOf(situation, member),
    };
}

function remedyOf(situation: Situation, { name, report }: Member): string {
    const { disk, growth } = report!;
    const setting = (key: string, bytes: number) =>
        `pulumi config set --path quorum:storage.${key} ${Math.ceil((1.5 * bytes) / 2 ** 30)}Gi; pulumi up`;
    if (!situation.description!.disks.canGrow)
        return "Delete data, or make room on the node's disk";
    if (!growth) return `Grow the disks: ${setting("size", disk!.size)}`;
    return isAtLimit(growth)
        ? `Raise the limit: ${setting("maxSize", growth.capacity)}`
        : `It grows by itself, up to ${formatBytes(growth.limit)}. To see how far it is: ${kubectl(situation, `describe pvc ${name}`)}`;
}
