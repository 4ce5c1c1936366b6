// What users may do. The programs in pods use this file too, so it imports nothing.

/** What a user may do in a database. Each level includes those before it. */
export const ACCESS_LEVELS = ["read", "write", "owner"] as const;
export type AccessLevel = (typeof ACCESS_LEVELS)[number];

/** Rights on the whole server. */
export const RIGHTS = ["monitor", "replication"] as const;
export type Right = (typeof RIGHTS)[number];

/** The beginning of the names of Quorum's own accounts and roles. A configuration cannot use it. */
export const OWN_PREFIX = "quorum_";
