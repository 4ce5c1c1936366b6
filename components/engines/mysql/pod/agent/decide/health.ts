// Whether a member is ready for clients, and whether its server hangs.

import { leastRoom, type Space } from "../../../../../pod/agent/disk";
import { type ClusterRecord, isFormed } from "../../../../../pod/record";
import { type Server, whyAway } from "../../state";

export interface Checkup {
    readonly isGroup: boolean;
    /** As it was read last; `undefined` before that. A member stays ready while the API server is away. */
    readonly record: ClusterRecord | undefined;
    readonly own: Server;
    readonly space: Space;
}

/** Why a member is not ready; `undefined` if it is. */
export function unreadiness({ isGroup, record, own, space }: Checkup): string | undefined {
    if (own.cluster !== "") {
        // The data is an earlier stack's. Pulumi creates the next members only after this one is ready, and the membership job needs all
        // of them to choose the leader.
        if (record && !isFormed(record)) return undefined;
        if (space.free < leastRoom(space)) return "its disk is full";
    }
    return whyAway(own, isGroup);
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
