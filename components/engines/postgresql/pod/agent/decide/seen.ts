// The input of a decision: what an agent has read in one round. It reads the record first, and then asks the servers.

import { type History, type Position, positionIn } from "../../leadership/history";
import type { ClusterState } from "../../leadership/leadership";
import type { CommitRule } from "../../leadership/rules";

/** What a member's disk says about its data. */
export interface Marker {
    /** The WAL on the disk is a beginning of the log with this history. */
    readonly history: History;
    /** Whether the server may start as the primary of the last term. */
    readonly isPrimary: boolean;
}

/** A server that does not run, and does not start before the agent says how. Each server that has ended is in this state. */
interface Stopped {
    readonly is: "stopped";
    /** Where the last record of its WAL begins, after the clean shutdown of a primary. */
    readonly lastRecord: number | undefined;
}

/** A server that was started in recovery. It may not answer yet. */
interface Replica {
    readonly is: "replica";
    /** The term whose primary it was told to follow. */
    readonly follows: number | undefined;
    /** False only if it has no WAL receiver, and can start none. */
    readonly mayReceive: boolean;
    /** Whether it has replayed all WAL on its disk. */
    readonly hasReplayedAll: boolean;
    readonly replayed: number;
    /** Whether it asks for WAL that the primary has removed. */
    readonly isStuck: boolean;
}

/** A server that was started as a primary, or was told to become one. */
export interface Primary {
    readonly is: "primary";
    readonly term: number;
    /** The rule that it was given last. */
    readonly rule: CommitRule;
    /** The replicas that follow it in this term and have caught up; `undefined` while it does not answer as a primary. */
    readonly followers: readonly string[] | undefined;
}

export type Server = Stopped | Replica | Primary;

export interface Seen {
    readonly self: string;
    /** In seconds, by a clock of this process. Only the speed of a decision depends on it. */
    readonly now: number;
    /** `undefined` if the API server does not answer. */
    readonly state: ClusterState | undefined;
    /** `undefined` for a disk without complete data. */
    readonly marker: Marker | undefined;
    /** Whether the disk says that its data was given up when no election depended on it. A disk that was lost cannot say that. */
    readonly isReleased: boolean;
    /** Whether a person or the agent has found the data broken. */
    readonly wantsCopy: boolean;
    readonly server: Server;
    /** Whether the record's primary answers as a primary. */
    readonly hearsPrimary: boolean;
    /** How far the successor has replayed the WAL, if it follows the record's term. */
    readonly successorEnd: number | undefined;
}

/** What an agent remembers between two rounds: condition -> since when it holds. */
export type Memory = ReadonlyMap<string, number>;

/** A round in which the record was read. */
export interface Round extends Seen {
    readonly state: ClusterState;
    /** Whether each round has asked this for so many seconds. */
    readonly hasLasted: (condition: string, seconds: number) => boolean;
}

/** Where the member's WAL ends, if that cannot change any more. */
export function finalPosition({ marker, isReleased, server }: Seen): Position | undefined {
    if (!marker) return isReleased ? positionIn([], 0) : undefined;
    if (server.is !== "replica") return undefined;
    if (server.mayReceive || !server.hasReplayedAll) return undefined;
    return positionIn(marker.history, server.replayed);
}
