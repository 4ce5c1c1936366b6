// What MongoDB's definition tells its programs in pods, and the constants that both sides use.

import type { Settings } from "./settings";

export const PORT = 27017;

/** Where the member's disk is mounted, and the data directory on it. */
export const DISK = "/quorum/data";
export const DATA = "db";
/** This file is in a data directory that the origin job has made, until a replica set is formed on it. */
export const RESTORED = "quorum-restored";

/** The roles of a database's owner. With `dbOwner` it could create users, and lock every other user out by a role with restrictions. */
export const OWNER_ROLES = ["readWrite", "dbAdmin"] as const;

/** The setting by which new collections are compressed, and its default. */
export const COMPRESSOR = {
    name: "storage.wiredTiger.collectionConfig.blockCompressor",
    standard: "snappy",
} as const;

/** A directory in memory with copies of mounted files. mongod refuses a keyfile that its group may read, as it may in a mounted Secret. */
export const PRIVATE = "/run/quorum";
export const PRIVATE_FILES = {
    keyfile: "keyfile",
    pair: "member.pem",
    authority: "ca.crt",
} as const;

/** Where the accounts of quorum:users are defined. In the application's database, the application's user could change their passwords. */
export const USERS_DATABASE = "admin";

/** The most voting members: "only 7 voting members" (https://www.mongodb.com/docs/v8.0/replica-set-configuration/). */
export const MAX_VOTERS = 7;

/** How long a server may be REMOVED after its start, in seconds. Then its agent restarts it. */
export const REMOVED_SECONDS = 60;

export interface PlannedMember {
    readonly name: string;
    readonly zone: string;
    readonly votes: 0 | 1;
}

/** The replica set that the membership job makes. */
export interface PlannedSet {
    readonly members: readonly PlannedMember[];
    /** The domain of the names by which drivers outside of Kubernetes reach the members. Left out if they need no other names. */
    readonly outsideDomain?: string | undefined;
}

/** The release that the members are restarted with. */
export interface NextRelease {
    readonly series: string;
    /** The feature compatibility versions on which its servers start. */
    readonly sources: readonly string[];
    /** Left out if there are none. The job has no mongod then. */
    readonly settings?: Settings;
}
