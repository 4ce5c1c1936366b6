// What each server runs before it accepts connections. So it also applies to the accounts of a copy, of a restore and of an earlier release.

import { ADMIN_USER, FOR_MACHINES } from "./accounts";
import { applierStatements, CAN_LIMIT_APPLIER } from "./applier";
import { onKnownObjects } from "./object-grants";

/** The applier cannot change an account with SYSTEM_USER, grant it as a role, or name it as a definer (manual, "Account Categories"). */
export const startStatements = (application: string): string =>
    [
        "SET sql_log_bin=0, sql_mode=''",
        ...applierStatements(),
        ...onKnownObjects(),
        "FLUSH PRIVILEGES",
        `ALTER USER IF EXISTS root@localhost, quorum@'%', replication@'%', clone@'%', ${ADMIN_USER}@'%' WITH MAX_USER_CONNECTIONS 100000 ${FOR_MACHINES}`,
        `ALTER USER IF EXISTS '${application}'@'%' ${FOR_MACHINES}`,
        // Earlier releases gave it for the time of a migration.
        "REVOKE IF EXISTS SYSTEM_USER ON *.* FROM kine@'%' IGNORE UNKNOWN USER",
        "CREATE USER IF NOT EXISTS replication@'%' IDENTIFIED BY RANDOM PASSWORD, clone@'%' IDENTIFIED BY RANDOM PASSWORD",
        "GRANT SYSTEM_USER, SERVICE_CONNECTION_ADMIN ON *.* TO replication@'%', clone@'%'",
    ]
        .map((statement) => `${statement};\n`)
        .join("");

/** A query that has a row if a server has run these statements on the data, and can use that account. The applier cannot change its answer. */
export const HAS_APPLIER = `SELECT 1 FROM mysql.global_grants WHERE (user, host, priv) = ('clone', '%', 'SERVICE_CONNECTION_ADMIN')
    AND ${CAN_LIMIT_APPLIER}`;
