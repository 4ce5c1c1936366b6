// The names of the members' replication slots and connections. They contain the term, so a replica reaches the primary of no other one.

/** PostgreSQL allows 63 characters. The names of members differ at their ends. */
export const nameIn = (term: number, member: string): string =>
    `quorum_${term}_${member.replaceAll("-", "_").slice(-48)}`;

/** Matches these names, in SQL too. */
export const OF_A_TERM = /^quorum_\d+_/;
