// The input of a decision: what an agent has seen in this round, and what it remembers from earlier rounds.

import type { ClusterRecord } from "./record";
import type { Transactions } from "./transactions";

export type GroupState = "ONLINE" | "RECOVERING" | "OFFLINE" | "ERROR" | "UNREACHABLE";

/** A server's place in its group, as that server sees it. The query is cheap, and no transaction can block it. */
export interface Place {
    readonly state: GroupState;
    readonly isPrimary: boolean;
    readonly isReadOnly: boolean;
    /** The members of the group, including this one. `id` is the server's UUID. */
    readonly view: readonly { readonly name: string; readonly id: string; state: GroupState }[];
}

/** The channel by which an asynchronous replica follows its primary. */
export interface Channel {
    /** The member that it replicates from. */
    readonly source: string;
    readonly receiver: "ON" | "CONNECTING" | "OFF";
    /** Whether the receiver has an error. */
    readonly hasFailed: boolean;
    readonly applies: boolean;
    /** Whether a heartbeat of the source has arrived within the longest lag of a ready member. */
    readonly hasHeard: boolean;
}

/** A transaction that failed because the server lacks a database, a table, a column or a row; and the time of the failure. */
export interface Failure {
    readonly transaction: string;
    readonly at: string;
}

/** The state of one server. */
export interface Server {
    /** Always OFFLINE with asynchronous replication. */
    readonly state: GroupState;
    /** The members of its group, as it sees them. */
    readonly view: readonly string[];
    readonly isReadOnly: boolean;
    /** The cluster whose data the server holds; empty for none. */
    readonly cluster: string;
    readonly executed: Transactions;
    /** The executed transactions, and the received ones that are not applied yet. */
    readonly held: Transactions;
    /** The executed transactions that are no longer in the binary logs. */
    readonly purged: Transactions;
    /** The size of all binary logs. Only a member without data asks for it. */
    readonly logBytes?: number;
    readonly channel: Channel | undefined;
    readonly secondsBehind: number;
    /** The last copy that this server received (CLONE). `began` is `-` if there was none. */
    readonly copy: { readonly state: "none" | "running" | "complete"; readonly began: string };
    readonly failure: Failure | undefined;
}

/** The answers of all servers. The own server was asked first, so it has no transaction that is newer than the other answers. */
export interface Survey {
    readonly own: Server;
    /** A member that did not answer is missing. */
    readonly others: ReadonlyMap<string, Server>;
}

/** A note on the member's disk about its data. It exists until the member is in the record. */
export type Marker =
    | { readonly is: "none" }
    /** The data must be replaced. `previous` is the start of the copy before that, which does not count. */
    | { readonly is: "copying"; readonly previous: string }
    | { readonly is: "seeded"; readonly for: string };

/** Bytes of the member's disk. */
export interface Space {
    readonly free: number;
    readonly size: number;
}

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
    /** Present only after a decision has asked for it, because it costs a connection to every member. */
    readonly survey?: Survey;
}

/** What an agent remembers between rounds. No promise depends on it: a restarted agent only waits longer. */
export interface Memory {
    readonly withoutMajoritySince?: number | undefined;
    readonly aloneSince?: number;
    /** The number of members that were asked to take over from a primary with a full disk. */
    readonly handOvers?: number;
    /** The first failure of the transaction that failed last. */
    readonly failure?: Failure;
}
