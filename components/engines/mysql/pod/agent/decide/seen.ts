// The input of a decision: what an agent has seen in this round, and what it remembers from earlier rounds.

import type { Space } from "../../../../../pod/agent/disk";
import type { ClusterRecord } from "../../../../../pod/record";
import type { Failure, Server } from "../../state";

/** The answers of all servers. The own server was asked first, so it has no transaction that is newer than the other answers. */
export interface Survey {
    readonly own: Server;
    /** A member that did not answer is missing. */
    readonly others: ReadonlyMap<string, Server>;
}

/** A note on the member's disk about its data. It exists until the member is in the record. */
export type Marker =
    | { readonly is: "none" }
    /** The data is wrong, and must be replaced. `previous` is the start of the copy before that, which does not count. */
    | { readonly is: "discarded"; readonly previous: string }
    /** The member's first copy was begun, from this donor. */
    | { readonly is: "seeding"; readonly previous: string; readonly donor: string }
    | { readonly is: "seeded"; readonly for: string };

/** What an agent sees with both kinds of replication. It reads the record first, and asks servers after that. */
export interface Seen {
    /** In seconds, by a clock that is never set back. */
    readonly now: number;
    /** The name of the agent's member. */
    readonly self: string;
    /** The address by which the write Service reaches the member; empty if it is unknown now. */
    readonly address: string;
    readonly record: ClusterRecord;
    readonly space: Space;
    readonly marker: Marker;
    /** Whether the mounted password for replication differs from the one that this agent gave its server. */
    readonly hasNewPassword: boolean;
    /** Whether the pod was told to stop. */
    readonly isStopping: boolean;
    /** Whether it stops because an update has changed its pod. */
    readonly isReplaced: boolean;
    /** Present only after a decision has asked for it, because it costs a connection to every member. */
    readonly survey?: Survey;
}

/** What an agent remembers between rounds. No promise depends on it: a restarted agent only waits longer. */
export interface Memory {
    readonly withoutMajoritySince?: number | undefined;
    readonly aloneSince?: number;
    /** The number of members that were asked to take over from this primary. */
    readonly handOvers?: number;
    /** When the last of them was asked, with asynchronous replication. */
    readonly handedOverAt?: number;
    /** The first failure of the transaction that failed last. */
    readonly failure?: Failure | undefined;
}
