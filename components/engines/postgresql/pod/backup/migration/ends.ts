// The two ends of a replication from an old server, and the sessions on them.

import type { BackupContext } from "../../../../../pod/backup/database";
import type { Both } from "../../../../../pod/backup/migration/link";
import type { Source } from "../../../../../pod/backup/migration/source";
import type { Address, Session } from "./session";

export interface Ends {
    readonly context: BackupContext;
    readonly source: Source;
    readonly primary: Address;
    readonly sessions: Both<Session>;
    /** A session in the new cluster's database `postgres`. */
    readonly outside: Session;
    /** Opens a second session in the old database. */
    readonly locker: () => Promise<Session>;
}
