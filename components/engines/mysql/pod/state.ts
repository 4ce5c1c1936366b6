// The state of a server as typed values, and what follows from it. queries.ts asks for it.

import { MAX_LAG_SECONDS } from "./plans";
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
    /** For example `9.7.4`. */
    readonly version: string;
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
    /** Whether it gives a copy now: to a member, or for a base backup. */
    readonly givesCopy?: boolean;
    readonly failure: Failure | undefined;
}

export const isIn = ({ state }: Pick<Server, "state">): boolean =>
    state !== "OFFLINE" && state !== "ERROR";
export const isOnline = ({ state }: Pick<Server, "state">): boolean => state === "ONLINE";

export const lacksMajority = (place: Place): boolean =>
    isIn(place) &&
    place.view.filter(({ state }) => state !== "UNREACHABLE").length * 2 <= place.view.length;

/** Whether the server is the primary of a majority. */
export const leadsGroup = (place: Place): boolean =>
    isOnline(place) && place.isPrimary && !lacksMajority(place);

/**
 * Why a server takes no part or is behind; `undefined` if it has caught up. Readiness, turns and the check before a restart use this rule.
 */
export function whyAway(server: Server, isGroup: boolean): string | undefined {
    if (server.cluster === "") return "not part of the cluster yet";
    if (server.copy.state === "running") return "its data is being replaced";
    if (isGroup) {
        if (!isOnline(server)) return `not online in the group: ${server.state}`;
    } else {
        if (!server.isReadOnly) return undefined;
        if (!server.channel?.applies) return "replication is not applying";
        const { receiver, hasHeard } = server.channel;
        const isConnected = receiver === "ON" || (receiver === "CONNECTING" && hasHeard);
        if (!isConnected) return "no connection to the primary";
    }
    const isBehind = server.secondsBehind > MAX_LAG_SECONDS;
    return isBehind ? `more than ${MAX_LAG_SECONDS} seconds behind` : undefined;
}
