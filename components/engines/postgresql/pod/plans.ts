// What PostgreSQL's definition tells its programs in pods, and the constants that both sides use.

import type { Durability } from "./leadership/leadership";

export const SQL_PORT = 5432;

/** PgBouncer cannot send reads and writes of one database to different hosts. So each has a process with a port of its own. */
export const POOLER_PORTS = { writes: 6432, reads: 6433 } as const;

/** Where a member's disk is mounted. */
export const DISK = "/quorum/data";
/** The data directory is below the disk's root, because PostgreSQL requires mode 0700, and a copy replaces the directory. */
export const dataDirectoryOn = (disk: string): string => `${disk}/pgdata`;

/** The programs of a major version in Debian's layout. An image may have several versions, and its PATH names only one. */
export const programsOf = (major: number | string): string => `/usr/lib/postgresql/${major}/bin`;

/** The most megabytes that a replica may lag and count as caught up, for the read Service and for the jobs: one WAL segment. */
export const MAX_LAG_MB = 16;
export const MAX_LAG_BYTES = MAX_LAG_MB * 1024 * 1024;

/** Name of one of PostgreSQL's settings -> its value. */
export type ServerSettings = Readonly<Record<string, string>>;

/** The mounted configuration: the servers' settings that only new pods change, as JSON, and who may log in. */
export const FILES = { settings: "settings.json", access: "pg_hba.conf" } as const;

/** In the data directories of earlier releases: Patroni's copy of its settings. */
export const PATRONI_FILE = "patroni.dynamic.json";

/** The ConfigMaps that Patroni has created in these releases. */
export const patroniObjects = (cluster: string): string[] =>
    ["config", "failover", "leader", "sync"].map((name) => `${cluster}-${name}`);

/** The settings that a cluster has unless `quorum:settings` changes them. */
export const DEFAULTS = {
    // PostgreSQL's defaults. Idle connections cost memory, too, so a pooler is the better way to serve more clients.
    ...{ max_connections: "100", max_worker_processes: "8" },
    ...{ max_prepared_transactions: "0", max_locks_per_transaction: "64" },
    // Enough for 50 members (spec.ts) and their base backups. Each costs a few kilobytes.
    ...{ max_wal_senders: "64", max_replication_slots: "64" },
    // A replica has no slots for other members. After its promotion, they find the WAL here that they lack.
    wal_keep_size: "128MB",
};

/** With the C library's collation, an image with another C library would silently corrupt every index on text. */
export const INITDB_OPTIONS = [
    ...["--data-checksums", "--encoding=UTF8", "--locale-provider=builtin", "--locale=C.UTF-8"],
    "--set=huge_pages=off",
];

export interface AgentPart {
    /** The folder in memory for the server's configuration and password file. */
    readonly home: string;
    /** The folder with the server's socket. */
    readonly sockets: string;
}

/** `quorum:settings`, and what their trial must know about a member. */
export interface UserSettings {
    readonly values: ServerSettings;
    /** The settings in a member's own configuration. */
    readonly ofMembers: ServerSettings;
    /** A member's memory, in MB. */
    readonly memory: number;
}

export interface MembershipPart {
    readonly durability: Durability;
    /** The settings that the members get from the record. */
    readonly parameters: ServerSettings;
    readonly isArchived: boolean;
    readonly settings?: UserSettings;
    /** Whether a job has put the data of `quorum:origin` on the first disk. That job refuses a disk with other data. */
    readonly hasOrigin: boolean;
}

export interface UsersPart {
    /** The logical slots by name. */
    readonly slots: Readonly<
        Record<string, { readonly database: string; readonly plugin: string }>
    >;
}

export interface UpgradeCheckPart {
    readonly major: number;
    /** Libraries that the image may lack (quorum:allowChanges). */
    readonly mayLack: readonly string[];
}
