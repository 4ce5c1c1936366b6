// What PostgreSQL's definition tells its programs in pods, and the constants that both sides use.

export const SQL_PORT = 5432;
/** Patroni's REST API. */
export const REST_PORT = 8008;
/** PgBouncer cannot send reads and writes of one database to different hosts. So each has a process with a port of its own. */
export const POOLER_PORTS = { writes: 6432, reads: 6433 } as const;

/** Where a member's disk is mounted. */
export const DISK = "/quorum/data";
/** The data directory is below the disk's root, because PostgreSQL requires mode 0700 and Patroni may rename the directory. */
export const dataDirectoryOn = (disk: string): string => `${disk}/pgdata`;

/** The programs of a major version in Debian's layout. An image may have several versions, and its PATH names only one. */
export const programsOf = (major: number | string): string => `/usr/lib/postgresql/${major}/bin`;

/** The most megabytes that a replica may lag and count as caught up, for the read Service and for the jobs: one WAL segment. */
export const MAX_LAG_MB = 16;
export const MAX_LAG_BYTES = MAX_LAG_MB * 1024 * 1024;

/** Name of one of PostgreSQL's settings -> its value. */
export type ServerSettings = Readonly<Record<string, string>>;

/** Patroni's settings for the whole cluster (docs/dynamic_configuration.rst). In a change, `null` removes a value. */
export interface PatroniSettings {
    readonly [name: string]: unknown;
    readonly pause?: boolean | null;
    /** `patronictl edit-config` stores `off` as false. */
    readonly synchronous_mode?: string | boolean;
    readonly synchronous_mode_strict?: boolean;
    readonly synchronous_node_count?: number;
    readonly postgresql?: { readonly parameters?: Readonly<Record<string, unknown>> };
    /** A copy of the settings that `quorum:durability` depends on. Patroni ignores it. Agents report a setting that differs from its copy. */
    readonly quorum_durability?: Readonly<Record<string, string | number | boolean>>;
    /** The names of the slots of `quorum:logicalDecoding`. Patroni ignores them. Slots that people have added are not among them. */
    readonly quorum_slots?: readonly string[] | null;
}

export interface AgentPart {
    /** The folder in memory for Patroni's configuration and password files. */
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
    readonly patroni: PatroniSettings;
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
