// What the agent needs to run its member's server.

import type { Clock } from "../../../../../pod/wait";
import type { ServerSettings } from "../../plans";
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
    /** The file that says who may log in. */
    readonly access: string;
    /** The server's settings that do not depend on its role. */
    readonly settings: () => ServerSettings;
    /** The members that may follow this one. */
    readonly members: () => readonly string[];
    /** libpq's parameters, without a password, by which an account reaches another member and verifies it. */
    readonly conninfo: (member: string, user: "replication" | "rewind") => string;
    /** The one row of a short query on another member, as a member of `pg_monitor`. */
    readonly ask: <Row extends object>(member: string, text: string) => Promise<Row>;
    /** Whether a member has answered as a primary since the last call. It does not wait long. */
    readonly hears: (member: string) => Promise<boolean>;
    /** Whether the record, as it was read last, has ended this term. */
    readonly hasEnded: (term: number) => boolean;
}

/** While this file exists, the member asks for a new copy of the data. */
export const copyRequestIn = (home: string): string => `${home}/copy-wanted`;
