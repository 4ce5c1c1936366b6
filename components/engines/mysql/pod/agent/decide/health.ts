// Whether a member is ready for clients, and whether its server hangs.

import { leastRoom } from "./member";
import type { ClusterRecord } from "./record";
import type { Server, Space } from "./seen";

export interface Checkup {
    readonly isGroup: boolean;
    /** The most seconds that a member in the Service for reads may be behind. */
    readonly maxLag: number;
    /** As it was read last; `undefined` before that. A member stays ready while the API server is away. */
    readonly record: ClusterRecord | undefined;
    readonly own: Server;
    readonly space: Space;
}

/** Why a member is not ready; `undefined` if it is. */
export function unreadiness({ isGroup, maxLag, record, own, space }: Checkup): string | undefined {
    if (own.cluster === "") return "not part of the cluster yet";
    // The data is an earlier stack's. Pulumi creates the next members only after this one is ready, and the membership job needs all of
    // them to choose the leader.
    if (record?.cluster === "") return undefined;
    if (space.free < leastRoom(space)) return "its disk is full";
    if (own.copy.state === "running") return "its data is being replaced";
    if (isGroup) {
        if (own.state !== "ONLINE") return `not online in the group: ${own.state}`;
    } else {
        if (!own.isReadOnly) return undefined;
        if (!own.channel?.applies) return "replication is not applying";
        const { receiver, hasHeard } = own.channel;
        const isConnected = receiver === "ON" || (receiver === "CONNECTING" && hasHeard);
        if (!isConnected) return "no connection to the primary";
    }
    return own.secondsBehind > maxLag ? `more than ${maxLag} seconds behind` : undefined;
}

/** The seconds between two checks of a server that does not answer. */
export const CHECK_SECONDS = 5;
/** A running server hangs after this many failed checks in a row, which take a minute or more. */
const SILENT_CHECKS = 12;
/**
 * A starting server hangs after this many checks without progress, which take ten minutes or more. At its start a server recovers, upgrades
 * the dictionary and opens every table. That may take any time while it uses the processor.
 */
const STALLED_CHECKS = 120;

/** The failed checks in a row. Checks are counted, and not seconds, so that an agent that was paused does not blame its server. */
export interface Silence {
    readonly checks: number;
    /** The processor time of a starting server, as text; `undefined` for a server that has answered before. */
    readonly progress: string | undefined;
}

/** The silence after one more failed check. */
export const longer = (silence: Silence | undefined, progress: string | undefined): Silence => ({
    checks: silence && silence.progress === progress ? silence.checks + 1 : 1,
    progress,
});

export const hangs = ({ checks, progress }: Silence): boolean =>
    checks >= (progress === undefined ? SILENT_CHECKS : STALLED_CHECKS);
