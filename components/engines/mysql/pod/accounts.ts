// Quorum's own accounts. Each server creates them outside of its binary log, so a new member has executed no transaction of its own.

import { onCode } from "../../../pod/log";
import type { Tools } from "../../../pod/pod";
import { quoteString } from "./sql";

/**
 * Options of accounts whose passwords no person renews. Policies for people (quorum:settings.default_password_lifetime, password_history)
 * would otherwise expire all of these passwords on one day, or refuse the password that an account has.
 */
export const FOR_MACHINES =
    "PASSWORD EXPIRE NEVER PASSWORD HISTORY 0 PASSWORD REUSE INTERVAL 0 DAY";

/** The account of the members' applier, and of `quorum sql --admin` (applier.ts). */
export const ADMIN_USER = "quorum_admin";

/** The role through which that account has privileges on single tables and routines (object-grants.ts). */
export const OBJECTS_ROLE = "quorum_objects";

/** For a remedy that the administrator's account may not run. */
export const AS_ROOT = "with all privileges (docs/engines/mysql-accounts.md)";

/** The account that applies the changes of a migration (backup/migration/applier.ts). */
export const APPLIER_USER = "quorum_origin";

/** The name of a database in a GRANT, where an unescaped underscore matches any character. */
export const exactly = (database: string): string => database.replaceAll("_", "\\_");

/** Appends the named time zones to a file of statements, as the vendor's entry point loads them. An image may have none. */
const APPEND_ZONES = `command -v mysql_tzinfo_to_sql && [[ -d /usr/share/zoneinfo ]] || exit 0
{ echo 'USE mysql; SET autocommit=0;'; mysql_tzinfo_to_sql /usr/share/zoneinfo 2>/dev/null; echo 'COMMIT;'; } >>"$1"`;
const ZONES_SECONDS = 120;

/** Calls `use` with a file that has the first statements of a new server. The file has passwords, and is emptied afterwards. */
export async function withFirstStatements(
    tools: Tools,
    passwordOf: (account: string) => string,
    use: (file: string) => Promise<unknown>,
): Promise<void> {
    const by = (account: string) => `IDENTIFIED BY ${quoteString(passwordOf(account))}`;
    const write = (text: string) => tools.file("first-statements.sql", text);
    const file = write(`SET sql_log_bin=0;
ALTER USER root@localhost ${by("root")};
CREATE USER quorum@'%' ${by("admin")} REQUIRE SSL;
GRANT ALL ON *.* TO quorum@'%' WITH GRANT OPTION;
CREATE USER replication@'%' ${by("replication")} REQUIRE SSL;
GRANT REPLICATION SLAVE, BACKUP_ADMIN, CONNECTION_ADMIN, GROUP_REPLICATION_STREAM ON *.* TO replication@'%';
CREATE USER clone@'%' ${by("clone")} REQUIRE SSL;
GRANT BACKUP_ADMIN, CONNECTION_ADMIN, REPLICATION CLIENT ON *.* TO clone@'%';
GRANT SELECT ON performance_schema.* TO clone@'%';
`);
    try {
        await tools.run(["bash", "-c", APPEND_ZONES, "zones", file], { seconds: ZONES_SECONDS });
        await use(file);
    } finally {
        write("");
    }
}

/** Handles the error of RETAIN CURRENT PASSWORD for an empty password. Every user can give itself one. */
export const ifPasswordIsEmpty = (instead: () => Promise<unknown>) =>
    onCode("ER_SECOND_PASSWORD_CANNOT_BE_EMPTY", instead);
