// The answers and errors of MongoDB's servers, as far as Quorum reads them, and what they mean.

import { memberAt } from "../../../pod/pod";

/** The answer to `hello`, which needs no login. */
export interface Hello {
    readonly isWritablePrimary: boolean;
    readonly secondary?: boolean;
    /** Set while the server is in no replica set: it was never added, or it does not find itself in its configuration (REMOVED). */
    readonly isreplicaset?: boolean;
    readonly setName?: string;
    readonly setVersion?: number;
    /** The members that can be elected. In Quorum's sets these are the voters. */
    readonly hosts?: readonly string[];
    /** Set if this member cannot be elected. */
    readonly passive?: boolean;
    readonly tags?: Readonly<Partial<Record<string, string>>>;
}

/** The time of an operation: its second, and its number within that second. */
export interface Optime {
    readonly ts: { readonly t: number; readonly i: number };
}

export interface MemberStatus {
    /** The host and port. */
    readonly name: string;
    readonly health: number;
    readonly stateStr: string;
    /** The last operation that the member has applied. */
    readonly optime: Optime;
    /** When the server that was asked has last heard from this member. */
    readonly lastHeartbeat?: Date;
}

/** The answer to `replSetGetStatus`: the set as one server sees it. */
export interface Status {
    readonly date: Date;
    readonly members: readonly MemberStatus[];
    /** Set if this server was away for longer than the oplog of the others reaches. */
    readonly tooStale?: boolean;
}

export const takesPart = (hello: Hello | undefined): boolean =>
    hello?.isWritablePrimary === true || hello?.secondary === true;

export const entryOf = ({ members }: Status, member: string): MemberStatus | undefined =>
    members.find(({ name }) => memberAt(name) === member);

export const primaryIn = ({ members }: Status): MemberStatus | undefined =>
    members.find(({ stateStr }) => stateStr === "PRIMARY");

/** The members that are PRIMARY or SECONDARY. The others are away, copy their data, recover or roll back. */
export const healthyIn = ({ members }: Status): string[] =>
    members
        .filter(({ health, stateStr }) => health === 1 && /^(PRIMARY|SECONDARY)$/.test(stateStr))
        .map(({ name }) => memberAt(name));

/**
 * How many seconds a member is behind the primary's last write. In an idle set that is 0, however old the write is. It is `undefined`
 * without a primary, and for a member that is not healthy.
 */
export function lagOf(status: Status, member: string): number | undefined {
    const primary = primaryIn(status);
    if (!primary || !healthyIn(status).includes(member)) return undefined;
    return Math.max(0, primary.optime.ts.t - entryOf(status, member)!.optime.ts.t);
}

export const isBefore = ({ ts: one }: Optime, { ts: other }: Optime): boolean =>
    one.t < other.t || (one.t === other.t && one.i < other.i);

export const CODES = {
    UserNotFound: 11,
    Unauthorized: 13,
    AuthenticationFailed: 18,
    AlreadyInitialized: 23,
    NewReplicaSetConfigurationIncompatible: 103,
    RoleExists: 51002,
    UserExists: 51003,
} as const;

/**
 * Codes of temporary errors: those on which MongoDB's driver retries (mongodb/lib/error.js, RETRYABLE_WRITE_ERROR_CODES), and those of a
 * reconfiguration or setFeatureCompatibilityVersion that meets another one, a voter that restarts, or its time limit.
 */
const TEMPORARY = {
    HostUnreachable: 6,
    HostNotFound: 7,
    MaxTimeMSExpired: 50,
    NodeNotFound: 74,
    NetworkTimeout: 89,
    ShutdownInProgress: 91,
    ConfigurationInProgress: 109,
    ConflictingOperationInProgress: 117,
    ReadConcernMajorityNotAvailableYet: 134,
    PrimarySteppedDown: 189,
    ExceededTimeLimit: 262,
    CurrentConfigNotCommittedYet: 308,
    SocketException: 9001,
    NotWritablePrimary: 10107,
    InterruptedAtShutdown: 11600,
    InterruptedDueToReplStateChange: 11602,
    NotPrimaryNoSecondaryOk: 13435,
    NotPrimaryOrSecondary: 13436,
};

/** Whether a server has answered with this error. All others come from the driver, which has not reached a server or has lost it. */
export const isServerError = (error: unknown): error is Error & { readonly code?: number } =>
    error instanceof Error && error.name === "MongoServerError";

export const hasCode = (error: unknown, ...codes: readonly number[]): boolean =>
    isServerError(error) && codes.includes(error.code ?? NaN);

/** Whether a server has refused a command, and would refuse it again. */
export function isPermanent(error: unknown): boolean {
    if (!isServerError(error) || hasCode(error, ...Object.values(TEMPORARY))) return false;
    // The reconfiguration was requested again because its first answer was lost, or another one was faster.
    const isOutdated =
        hasCode(error, CODES.NewReplicaSetConfigurationIncompatible) &&
        error.message.includes("must be greater than old");
    // The reconfiguration is in force all the same. The next one waits until a majority has it.
    return !isOutdated && !error.message.startsWith("Reconfig finished but failed to propagate");
}
