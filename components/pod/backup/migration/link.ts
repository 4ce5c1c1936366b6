// What an engine must know to bring a database along from another server (`origin.server`). The comparison, the order of the cutover and
// its messages are the same for all engines: comparison.ts, cutover.ts, follower.ts.

import type { Cluster } from "../cluster";
import type { Opened } from "../opened";
import type { Checksum } from "./checksum";
import type { Source } from "./source";

export interface Migration {
    /**
     * Copies the application's database and the accounts into a new data directory.
     *
     * @throws Refused before anything is copied.
     */
    readonly copy: (
        source: Source,
        data: string,
        passwordOf: (account: string) => string,
    ) => Promise<Opened>;
    /** Connects when a verb needs it. After an error the link is ended, and a new one is made. */
    readonly link: (source: Source, cluster: Cluster) => Link;
    /** The statement by which a person opens the old server after Quorum has closed it. */
    readonly reopening: (source: Source) => string;
}

/** Something that the old server and the new cluster both have. */
export interface Both<Value> {
    readonly old: Value;
    readonly new: Value;
}

/**
 * Everything about a database except its rows and the values of its sequences: schema, owners, rights, policies, accounts, and the settings
 * that change results. The key names one property for people, as in `table public.orders: owner`. Equal values are equal texts.
 */
export type Description = ReadonlyMap<string, string>;

export interface Descriptions extends Both<Description> {
    /** What does not come along and refuses no cutover, as clauses with their remedies. The status and the last message repeat them. */
    readonly notes: readonly string[];
}

/** A table that has rows of its own, and that both servers have with the same columns. */
export interface Table {
    readonly name: string;
    /** Its size on the old server, roughly. */
    readonly bytes: number;
    /** Another stamp means that the table may have changed, on either server, in a way that the replication does not carry. */
    readonly stamp: string;
    /** Whether the replication does more than store the values of a row that its key names. An ordinary write can then arrive differently. */
    readonly isDoubtful: boolean;
}

/** The sessions with the old server and with the new cluster's primary. Its verbs are called one at a time. */
export interface Link {
    /** Whether the new cluster's data still belongs to the replication. It is false from {@link finish} on. */
    readonly isFollowing: () => Promise<boolean>;
    /**
     * Keeps the replication running, and resolves to the lag with a unit; `undefined` for none. It is not called while the old server is
     * closed.
     *
     * @throws why the replication does not run, with the remedy.
     */
    readonly follow: () => Promise<string | undefined>;
    /** Waits until the new cluster has, for good, all that the old server has committed by now. False when the time is up. */
    readonly catchUp: (seconds: number) => Promise<boolean>;
    /** What stands in the way of a cutover now, as clauses with their remedies. */
    readonly obstacles: () => Promise<string[]>;
    readonly describe: () => Promise<Descriptions>;
    readonly tables: () => Promise<Table[]>;
    /**
     * Reads a table on both servers. With `pause`, the table's writers on the old server wait until both have a snapshot of the same
     * commit, for about a second at most; it resolves to `undefined` if that fails. Without `pause` nobody waits, and the new cluster's
     * snapshot may have later commits.
     */
    readonly checksums: (table: Table, pause: boolean) => Promise<Both<Checksum> | undefined>;
    /** Stops every writer of the new cluster but the replication, and sees that this holds. */
    readonly closeNew: () => Promise<void>;
    /**
     * Stops every writer of the old database, and sees that this holds: a write is refused, and no transaction is left that could commit.
     *
     * @throws why it cannot be closed, with the remedy.
     */
    readonly closeOld: () => Promise<void>;
    /** Gives the new cluster the next values of the old server's sequences, and resolves to what both have then. */
    readonly carrySequences: () => Promise<Both<Description>>;
    /** Stops the replication, and resolves to every sign of a write since {@link closeOld} or {@link closeNew}, as clauses. */
    readonly laterWrites: () => Promise<string[]>;
    /** Takes back {@link closeNew}, {@link closeOld} and {@link laterWrites}, as far as they were done, also by another link. */
    readonly reopen: () => Promise<void>;
    /** Ends the replication for good, and opens the new cluster. The old database stays closed. Another link may repeat it. */
    readonly finish: () => Promise<void>;
    /** Removes what Quorum has created on the old server. It may be repeated. */
    readonly withdraw: () => Promise<void>;
    /** Ends the sessions. */
    readonly end: () => void;
}
