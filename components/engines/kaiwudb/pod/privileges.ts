// The privileges of all databases, as the jobs for users and the dumps read them.

import { quoteName } from "../../cockroachdb/pod/sql";

/** An object on which privileges can be granted. */
export interface Privileged {
    readonly kind: "DATABASE" | "SCHEMA" | "TABLE" | "PROCEDURE";
    readonly db: string;
    /** Empty or left out where the kind has none. */
    readonly namespace?: string;
    readonly name?: string;
}

/** A list of schemas that the server has made. They show the privileges of their database. */
export const VIRTUAL_SCHEMAS = "('information_schema', 'pg_catalog', 'kwdb_internal')";

/** Has the fields of {@link Privileged}, `grantee` and `privilege_type`. The database "" stands for all. Each object has a row for root. */
export const privilegesIn = (database: string): string => `(SELECT * FROM (
    SELECT IF(table_schema = 'public', 'DATABASE', 'SCHEMA') AS kind, table_catalog AS db, table_schema AS namespace, '' AS name, grantee, privilege_type
        FROM ${quoteName(database)}.information_schema.schema_privileges
    UNION ALL SELECT 'TABLE', table_catalog, table_schema, table_name, grantee, privilege_type FROM ${quoteName(database)}.information_schema.table_privileges
    UNION ALL SELECT 'PROCEDURE', procedure_catalog, procedure_schema, procedure_name, grantee, privilege_type FROM ${quoteName(database)}.information_schema.procedure_privileges
    ) WHERE namespace NOT IN ${VIRTUAL_SCHEMAS} AND namespace NOT LIKE 'pg\\_temp\\_%')`;

/** A query for the objects that have a privilege with this condition. A database comes before its content. */
export const privilegedObjects = (condition: string, database = ""): string =>
    `SELECT DISTINCT kind, db, namespace, name FROM ${privilegesIn(database)} WHERE ${condition} ORDER BY kind`;

/** A GRANT or a REVOKE. A schema can be named only in its own database. */
export function changeOf(
    verb: string,
    { kind, db, namespace = "", name = "" }: Privileged,
    whom: string,
): string {
    const path = { DATABASE: [db], SCHEMA: [namespace] }[kind as string] ?? [db, namespace, name];
    const statement = `${verb} ON ${kind} ${path.map(quoteName).join(".")} ${whom}`;
    return kind === "SCHEMA" ? `SET database = ${quoteName(db)}; ${statement}` : statement;
}
