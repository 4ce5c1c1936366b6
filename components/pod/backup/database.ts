// What the program needs of a database. Each engine has it in its own folder `pod/backup`.

import type { Cluster } from "./cluster";
import type { Allowed } from "../plans";
import type { Runner } from "../runner";
import type { Migration } from "./migration/link";
import type { Opened } from "./opened";
import type { DataKind } from "./task";
import type { Time } from "./time";
import type { Clock } from "../wait";

/** A point in a database's log, as text that only the engine reads. */
export type Position = string;

/** How far a server is. */
export interface Mark {
    /** The server's clock. */
    readonly time: Time;
    /** On the primary, it includes every write that was acknowledged by then. */
    readonly position: Position;
    readonly isPrimary: boolean;
}

/** Bytes of a local file, or in memory. */
export type Bytes =
    Buffer | { readonly path: string; readonly start: number; readonly length: number };

/** A part of a file of the log. A restore writes it into the file `name`, at the offset `at`. */
export interface Part {
    readonly name: string;
    readonly at: number;
    readonly content: readonly Bytes[];
}

/** The log between two positions. */
export interface Cut {
    readonly parts: readonly Part[];
    readonly to: Position;
    /** Call it when the store has the parts. Then the local files, and the members, need not keep them. */
    readonly release: () => Promise<void>;
}

/** Thrown when the log does not continue at a position. The message is a clause that says why. */
export class Gap extends Error {}

/** The log as it arrives from the primary. After an error it is closed, and a new stream begins where the archive ends. */
export interface LogStream {
    /** Resolves to what has arrived since the previous cut. It has no write that a failover may take back, where the engine can tell. */
    readonly cut: (mark: Mark) => Promise<Cut>;
    readonly close: () => Promise<void>;
}

/** The log that is replayed on a copy. */
export interface Replay {
    readonly folder: string;
    /** The names of the parts in it, in their order. */
    readonly files: readonly string[];
    /** Where the copy ends, or an earlier position for a copy of format 1; and where the log ends. */
    readonly from: Position;
    readonly position: Position;
    /** No later commit is replayed. Default: all are. */
    readonly until?: Time | undefined;
    /** Whether the log is applied with all privileges, and without a check (quorum:origin.trustOwners). */
    readonly isTrusted?: boolean | undefined;
}

export interface Database {
    /** The name of the data directory on a member's disk. */
    readonly dataFolder: string;
    /** The settings that the stored data depends on, with their defaults. */
    readonly storedSettings: Readonly<Record<string, string>>;
    /** Why this release cannot open data of that version, as a clause; `undefined` if it can. */
    readonly cannotOpen: (version: string) => string | undefined;
    /** Whether {@link open} upgrades data of that version, although this release cannot open it as it is. Default: no. */
    readonly upgrades?: (version: string) => boolean;
    /** Whether a server at the position `all` has everything up to `part`. */
    readonly includes: (all: Position, part: Position) => boolean;
    readonly mark: (cluster: Cluster, host: string) => Promise<Mark>;
    /**
     * Receives the log after a position into an empty folder.
     *
     * @throws Gap, also from {@link LogStream.cut}.
     */
    readonly receive: (cluster: Cluster, from: Position, folder: string) => Promise<LogStream>;
    /** Copies a member's data into a new directory that opens without any other log. Resolves to its position. */
    readonly copy: (cluster: Cluster, host: string, data: string) => Promise<Position>;
    /** Starts a server on a copy, and replays the log. An upgrade may run the code of `owners` as the superuser. Default: of none. */
    readonly open: (data: string, replay?: Replay, owners?: Allowed) => Promise<Opened>;
    /** Left out for an engine that refuses `origin.server`. */
    readonly migration?: Migration;
}

export type OpenDatabase = (context: BackupContext) => Database;

/** What an engine's part of the program works with. */
export interface BackupContext {
    /** The pod's clock. */
    readonly clock: Clock;
    readonly runner: Runner;
    readonly kind: DataKind;
    /** A folder on a disk, for the engine's own files. */
    readonly folder: string;
}
