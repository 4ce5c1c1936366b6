// What MySQL's definition tells its agents and jobs, and the constants that both sides use.

export const SQL_PORT = 3306;
/** The port of the administrative interface. Only Quorum's accounts may use it, and max_connections does not apply. scripts/client.sh has it too. */
export const RESERVED_PORT = 33062;

/** A member that is more than this many seconds behind leaves the Service for reads. */
export const MAX_LAG_SECONDS = 30;
/** A member that is less than so many seconds behind can take over. */
export const CAUGHT_UP_SECONDS = 5;

/** The time between two reads of the record with asynchronous replication, in seconds. */
export const ROUND_SECONDS = 1;
/** An agent opens its server for writes only by a record that is at most so many seconds old. */
export const RECORD_SECONDS = 2 * ROUND_SECONDS;
/** So many seconds after a change of the record, no agent opens its server by the previous version. */
export const SETTLING_SECONDS = RECORD_SECONDS + 1;

/** So many seconds after a change of the write Service's address, kube-proxy on every node has learned it. */
export const ROUTING_SECONDS = 1;

/** The folder in memory with the server's socket, and with the files of scripts/serve.sh. */
export const RUN = "/run/mysqld";

/** `quorum:settings`. */
export interface Settings {
    readonly values: Readonly<Record<string, string>>;
    /** The name of the option file of a server with these settings. It has their hash, so a job can tell which members have them. */
    readonly optionFile: string;
    /** The query for the settings that are not in force (../in-force.ts). Left out if there are no settings. */
    readonly differences?: string;
}

export interface MysqlJobPlan {
    readonly isGroup: boolean;
    readonly settings: Settings;
}

export interface MysqlAgentPlan extends MysqlJobPlan {
    readonly serverId: number;
    /** Where {@link RUN} is mounted. */
    readonly run: string;
}
