// GRANT and REVOKE on a table or routine of the session's default database. For these statements an applier's privileges on databases do
// not count [seen: 9.7.4], and no privilege lets the primary refuse only them. So the applier also gets privileges on the objects
// themselves, outside of the log. It gains nothing by that: it has the same privileges on their databases.
//
// They belong to a role. If the account itself has privileges on a table, and `binlog_row_image` is not FULL, the applier asks for
// privileges on each column, and refuses every row (sql/auth/sql_security_ctx.cc, has_column_access) [seen: 9.7.4].

import { OBJECTS_ROLE } from "./accounts";
import { APPLIER_ACCOUNT, PROTECTED } from "./applier";
import { type Servers, WRITE_SERVICE } from "./servers";
import { hexString, type Sql } from "./sql";
import { onThisServer } from "./statements";

/** A table, a view or a routine. It need not exist. */
export interface DatabaseObject {
    readonly db: string;
    readonly name: string;
    /** TABLE, or the type of a routine. */
    readonly kind: string;
}

/** The collation ignores case and trailing spaces. */
const IS_OPEN = `CONVERT(db USING utf8mb3) COLLATE utf8mb3_general_ci
    NOT IN (${[...PROTECTED, "performance_schema", "information_schema"].map((name) => `'${name}'`).join()})`;

/** Queries for the objects on which the applier has privileges, or another account. */
const granted = (relation: "=" | "<>"): string[] => [
    `SELECT db, table_name AS name, 'TABLE' AS kind FROM mysql.tables_priv WHERE user ${relation} '${OBJECTS_ROLE}'`,
    `SELECT db, routine_name AS name, routine_type AS kind FROM mysql.procs_priv WHERE user ${relation} '${OBJECTS_ROLE}'`,
];
const EXISTING = [
    "SELECT table_schema AS db, table_name AS name, 'TABLE' AS kind FROM information_schema.tables",
    "SELECT routine_schema AS db, routine_name AS name, routine_type AS kind FROM information_schema.routines",
];

const ON_TABLES =
    "Select,Insert,Update,Delete,Create,Drop,Grant,References,Index,Alter,Create View,Show view,Trigger";

/** Gives the applier its privileges on the objects of a query. They count after FLUSH PRIVILEGES. */
const grantsOn = (query: string): string[] => [
    `INSERT IGNORE INTO mysql.tables_priv (host, user, db, table_name, table_priv)
        SELECT '%', '${OBJECTS_ROLE}', db, name, '${ON_TABLES}' FROM (${query}) objects WHERE kind = 'TABLE' AND ${IS_OPEN}`,
    `INSERT IGNORE INTO mysql.procs_priv (host, user, db, routine_name, routine_type, proc_priv)
        SELECT '%', '${OBJECTS_ROLE}', db, name, kind, 'Execute,Alter Routine,Grant' FROM (${query}) objects
        WHERE kind IN ('PROCEDURE', 'FUNCTION') AND ${IS_OPEN}`,
];

const WITH_ROLE = [
    `CREATE ROLE IF NOT EXISTS ${OBJECTS_ROLE}`,
    `GRANT ${OBJECTS_ROLE} TO ${APPLIER_ACCOUNT}`,
    `SET DEFAULT ROLE ${OBJECTS_ROLE} TO ${APPLIER_ACCOUNT}`,
];

/** For the start of a server: all objects that it knows. Only a statement about a newer one can stop its applier. */
export const onKnownObjects = (): string[] => [
    ...WITH_ROLE,
    `REVOKE ALL PRIVILEGES, GRANT OPTION FROM ${OBJECTS_ROLE}`,
    ...[...granted("<>"), ...EXISTING].flatMap(grantsOn),
];

/** The statements for a running server. */
export function onObjects(objects: readonly DatabaseObject[]): string[] {
    const columns = ["db", "name", "kind"].map(
        (key) => `${key} CHAR(64) CHARACTER SET utf8mb4 PATH '$.${key}'`,
    );
    const list = `JSON_TABLE(${hexString(JSON.stringify(objects))}, '$[*]' COLUMNS (${columns.join()}))`;
    return [...WITH_ROLE, ...grantsOn(`SELECT * FROM ${list} list`), "FLUSH LOCAL PRIVILEGES"];
}

async function objectsOf(sql: Sql, queries: readonly string[]): Promise<DatabaseObject[]> {
    const objects: DatabaseObject[][] = [];
    for (const query of queries)
        objects.push(await sql(`SELECT * FROM (${query}) objects WHERE ${IS_OPEN}`));
    return objects.flat();
}

/** The errors for a table, a column and a routine. */
const HAS_REFUSED = `SELECT 1 FROM performance_schema.replication_applier_status_by_worker WHERE last_error_number IN (1142, 1143, 1370)`;
const PRIMARY_SECONDS = 2;

/**
 * Runs before an applier starts. It also asks the primary for its objects, so a replica stops only once for a series of new tables with
 * their grants.
 */
export async function extendApplier(sql: Sql, servers: Servers): Promise<void> {
    const queries = [...granted("<>"), ...((await sql(HAS_REFUSED)).length > 0 ? EXISTING : [])];
    const ofPrimary = await servers
        .ask(WRITE_SERVICE, (primary) => objectsOf(primary, queries), PRIMARY_SECONDS)
        .catch(() => []);
    const wanted = [...ofPrimary, ...(await objectsOf(sql, queries))];
    const keyOf = ({ db, name, kind }: DatabaseObject) => JSON.stringify([db, name, kind]);
    const held = new Set((await objectsOf(sql, granted("="))).map(keyOf));
    const missing = wanted.filter((object) => !held.has(keyOf(object)));
    if (missing.length > 0) await onThisServer(sql, onObjects(missing));
}

const NAME = '`(?:[^`]|``)+`|"(?:[^"]|"")+"|[\\w$\\x80-\\xff]+';
const OBJECT = new RegExp(
    String.raw`\bON\b\s*(?:(TABLE|PROCEDURE|FUNCTION)\b\s*)?(?:(?:${NAME})\s*\.\s*)?(${NAME})`,
    "gi",
);

/** The objects of its default database that a logged statement may grant or revoke. Each character of the statement is one byte. */
export function objectsIn(statement: string, db: string): DatabaseObject[] {
    if (db === "" || !/\b(GRANT|REVOKE)\b/i.test(statement)) return [];
    return Array.from(statement.matchAll(OBJECT), ([, kind = "TABLE", written]) => {
        const [quote] = /^[`"]/.exec(written!) ?? [];
        const name = quote ? written!.slice(1, -1).replaceAll(quote + quote, quote) : written!;
        return { db, name: Buffer.from(name, "latin1").toString(), kind: kind.toUpperCase() };
    });
}
