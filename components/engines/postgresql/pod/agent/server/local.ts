// What the agent needs to run its member's server.

import type { Clock } from "../../../../../pod/wait";
import type { DataDirectory } from "../data-directory";
import type { OwnServer } from "../own-server";

export interface Local {
    readonly name: string;
    readonly clock: Clock;
    readonly log: (line: string) => void;
    readonly data: DataDirectory;
    readonly server: OwnServer;
    /** A folder in memory that the server's container has, too. */
    readonly home: string;
    /** The file with the server's settings that do not depend on its role. */
    readonly settings: string;
    /** The file to which the server appends its log. */
    readonly output: string;
    /** The members that may follow this one. */
    readonly members: () => readonly string[];
    /** libpq's parameters, without a password, by which an account reaches another member and verifies it. */
    readonly conninfo: (member: string, user: "replication" | "rewind") => string;
    /** The one row of a short query on another member, as a member of `pg_monitor`. */
    readonly ask: <Row extends object>(member: string, text: string) => Promise<Row>;
}

/** An expression of SQL for a position in the WAL as a number of bytes, which is exact up to 8 PiB. */
export const inBytes = (lsn: string): string => `(${lsn} - '0/0')::float8`;
