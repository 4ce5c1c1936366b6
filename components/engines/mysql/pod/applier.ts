// The applier: the account with whose privileges members replicate, and restores replay their log. A replica reads each statement anew, so
// only this account limits what a user's statement can do there (SECURITY.md).
//
// `quorum sql --admin` logs in as the same account. So a statement that a replica would refuse fails on the primary already.
// object-grants.ts handles the one exception.
//
// Global privileges with exceptions (partial_revokes) would be simpler. But with that setting no grant can have a pattern, and the
// application's user would lose the databases whose names begin with its own.

import { ADMIN_USER } from "./accounts";
import { quoteString, type Sql } from "./sql";

export const APPLIER_ACCOUNT = `${ADMIN_USER}@'%'`;

/**
 * The options of a group's channel. The primary has checked the tables' keys. To repeat that setting, the applier would need
 * SESSION_VARIABLES_ADMIN, with which a session can leave the log out.
 */
export const AS_GROUP_APPLIER = `PRIVILEGE_CHECKS_USER=${APPLIER_ACCOUNT}, REQUIRE_TABLE_PRIMARY_KEY_CHECK=OFF`;
/** The options of any other channel. Without the last one, CREATE TABLE needs that privilege too [seen: 9.7.4]. */
export const AS_APPLIER = `${AS_GROUP_APPLIER}, REQUIRE_ROW_FORMAT=1`;

/**
 * A condition: whether the server's applier can work with privileges on databases. That of 8.4.2 ignores them for a statement's default
 * database, and so refuses every schema change.
 */
export const USES_DATABASE_PRIVILEGES =
    "(SUBSTRING_INDEX(@@version, '.', 1) + 0, SUBSTRING_INDEX(SUBSTRING_INDEX(@@version, '.', 2), '.', -1) + 0) >= (9, 7)";

/** Any other applier needs privileges on all databases. Only with partial_revokes can they leave out `mysql`. */
export const CAN_LIMIT_APPLIER = `(@@partial_revokes OR ${USES_DATABASE_PRIVILEGES})`;

export const canLimitApplier = async (sql: Sql): Promise<boolean> =>
    (await sql(`SELECT 1 FROM DUAL WHERE ${CAN_LIMIT_APPLIER}`)).length > 0;

/** The errors by which a server refuses a statement for lack of a privilege. */
export const REFUSALS = [1044, 1045, 1142, 1143, 1227, 1370, 1410, 1698, 3836, 3879, 6427];

/** The privileges on a database, by their columns in mysql.db. */
export const PRIVILEGES = {
    ...{ select: "SELECT", insert: "INSERT", update: "UPDATE", delete: "DELETE" },
    ...{ create: "CREATE", drop: "DROP", grant: "GRANT OPTION", references: "REFERENCES" },
    ...{ index: "INDEX", alter: "ALTER", create_tmp_table: "CREATE TEMPORARY TABLES" },
    ...{ lock_tables: "LOCK TABLES", create_view: "CREATE VIEW", show_view: "SHOW VIEW" },
    ...{ create_routine: "CREATE ROUTINE", alter_routine: "ALTER ROUTINE", execute: "EXECUTE" },
    ...{ event: "EVENT", trigger: "TRIGGER" },
};

/** Privileged sessions use the objects of these databases. */
export const PROTECTED = ["mysql", "sys", "quorum"];

// eslint-disable-next-line @typescript-eslint/no-misused-spread -- It is ASCII.
const LETTERS = [..."abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-", "\\_"];

/**
 * Patterns for the names of all other databases: those with another length, or with another letter in some place. They never change, so a
 * new database needs no step on each member, and a restore needs no list. `%` with exceptions would not do: a privilege that is granted on
 * a pattern passes them.
 */
export function databasePatterns(): string[] {
    const any = (count: number) => "_".repeat(count);
    const longest = Math.max(...PROTECTED.map(({ length }) => length));
    const lengths = Array.from({ length: longest }, (_, at) => any(at + 1)).filter((pattern) =>
        PROTECTED.every(({ length }) => length !== pattern.length),
    );
    const places = PROTECTED.flatMap((name) =>
        Array.from(name).flatMap((own, at) =>
            LETTERS.filter((letter) => letter.toLowerCase() !== own).map((letter) => {
                const isOfAnother = PROTECTED.some((other) => other[at] === letter.toLowerCase());
                return any(at) + letter + (isOfAnother ? any(name.length - at - 1) : "%");
            }),
        ),
    );
    return [...new Set([`${any(longest + 1)}%`, ...lengths, ...places])];
}

/** One statement writes all of them: hundreds of GRANT would delay each start. The patterns miss a short name without any ASCII letter. */
function onDatabases(): string {
    const columns = Object.keys(PRIVILEGES).map((name) => `${name}_priv`);
    const patterns = quoteString(JSON.stringify(databasePatterns()));
    return String.raw`INSERT IGNORE INTO mysql.db (host, user, db, ${columns.join()})
    SELECT '%', '${ADMIN_USER}', db, ${columns.map(() => "'Y'").join()} FROM (
        SELECT CAST(db AS BINARY) AS db FROM JSON_TABLE(${patterns}, '$[*]' COLUMNS (db CHAR(64) PATH '$')) patterns
        UNION SELECT CAST(schema_name AS BINARY) FROM information_schema.schemata WHERE LENGTH(schema_name) < 7 AND schema_name NOT REGEXP '[a-zA-Z0-9_%]'
    ) names WHERE NOT @@partial_revokes`;
}

/** With this setting a server has no patterns, and a global privilege can have exceptions. */
const withPartialRevokes = (statement: string): string[] => [
    `SET @statement = IF(@@partial_revokes, ${quoteString(statement)}, 'DO 0')`,
    "PREPARE statement FROM @statement",
    "EXECUTE statement",
];

const ALL = Object.values(PRIVILEGES).join();

/** Gives the account exactly its privileges, and root's passwords, from the next FLUSH PRIVILEGES on. */
export const applierStatements = (): string[] => [
    `CREATE USER IF NOT EXISTS ${APPLIER_ACCOUNT} IDENTIFIED BY RANDOM PASSWORD`,
    `REVOKE ALL PRIVILEGES, GRANT OPTION FROM ${APPLIER_ACCOUNT}`,
    // What `users` and the application's user get on the server, and what the management of accounts needs.
    `GRANT CREATE USER, PROCESS, REPLICATION CLIENT, REPLICATION SLAVE, FLUSH_TABLES, XA_RECOVER_ADMIN ON *.* TO ${APPLIER_ACCOUNT} WITH GRANT OPTION`,
    ...withPartialRevokes(`GRANT ${ALL} ON *.* TO ${APPLIER_ACCOUNT}`),
    ...PROTECTED.flatMap((name) =>
        withPartialRevokes(`REVOKE ${ALL} ON ${name}.* FROM ${APPLIER_ACCOUNT}`),
    ),
    // The server refuses to name other privileges on this database.
    ...withPartialRevokes(
        `REVOKE INSERT, UPDATE, DELETE, DROP, LOCK TABLES ON performance_schema.* FROM ${APPLIER_ACCOUNT}`,
    ),
    // A later GRANT OPTION would extend to these.
    `GRANT REPLICATION_APPLIER, TRANSACTION_GTID_TAG, SET_ANY_DEFINER, ALLOW_NONEXISTENT_DEFINER, ROLE_ADMIN, FLUSH_PRIVILEGES,
        CONNECTION_ADMIN, SERVICE_CONNECTION_ADMIN ON *.* TO ${APPLIER_ACCOUNT}`,
    // No view, trigger or routine: Quorum's sessions would run it.
    `GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, DROP ON quorum.* TO ${APPLIER_ACCOUNT}`,
    // A name takes precedence over a pattern.
    `GRANT SELECT ON performance_schema.* TO ${APPLIER_ACCOUNT} WITH GRANT OPTION`,
    onDatabases(),
    `UPDATE mysql.user admin, mysql.user root SET admin.plugin = root.plugin, admin.authentication_string = root.authentication_string,
        admin.user_attributes = NULLIF(JSON_MERGE_PATCH(IFNULL(admin.user_attributes, '{}'),
            JSON_OBJECT('additional_password', root.user_attributes -> '$.additional_password')), JSON_OBJECT()),
        admin.account_locked = 'N', admin.password_expired = 'N'
    WHERE (admin.user, admin.host, root.user, root.host) = ('${ADMIN_USER}', '%', 'root', 'localhost')`,
];
