// What YugabyteDB's definition and its programs in pods have in common.

export const BIN = "/home/yugabyte/bin";

export const YSQL_PORT = 5433;

/** The ports of the two processes. The console answers HTTP, without a certificate or a password. */
export const PORTS = {
    master: { rpc: 7100, console: 7000 },
    tserver: { rpc: 9100, console: 9000 },
} as const;

export type Process = keyof typeof PORTS;

/** The page of a console that every process answers, in any state. */
export const VERSION_PAGE = "/api/v1/version";

/** The number of copies of each tablet, and of masters: the vendor's default. The universe survives the loss of any one. */
export const REPLICATION_FACTOR = 3;

/** The number of copies, or of masters, that must take part. */
export const MAJORITY = 2;

export interface UniversePart {
    /** The members that are masters. They never change. All other members are tservers. */
    readonly masters: readonly string[];
}

export interface AgentPart extends UniversePart {
    /** The flags of the member's process, without those that the agent adds. */
    readonly flags: readonly string[];
    /** Whether each copy of a tablet is in another zone. */
    readonly hasZonePerCopy: boolean;
}

export interface MembershipPart extends UniversePart {
    /** The zones with their least number of copies, as `modify_placement_info` takes them. */
    readonly placement: string;
}

export interface UpgradeCheckPart extends UniversePart {
    /** The wanted version without its build. */
    readonly release: string;
}
