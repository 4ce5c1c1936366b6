// What a dump has beside its rows: the statements that create the databases, their objects and their privileges. They are read from the
// server's catalogue.

import type { Code } from "../../../../pod/owners";
import { quoteName, quoteString } from "../../../cockroachdb/pod/sql";
import { changeOf, type Privileged, privilegesIn, VIRTUAL_SCHEMAS } from "../privileges";
import type { Session } from "../session";
import { functionsIn } from "./functions";
import { hasRowId, IS_OWN, nameOf, pathOf, Relations, within } from "./relations";

export interface Column {
    /** Quoted. */
    readonly name: string;
    readonly type: string;
    /** A load does not write a computed column. A device's tags may change during a dump. */
    readonly kind: "stored" | "computed" | "tag";
}

/** Rows of a dump. */
export interface Table {
    /** With its database and its schema, quoted. */
    readonly name: string;
    /** `devices` are the tags of a table of time series. `system` rows are added to those of the new cluster. */
    readonly kind: "relational" | "series" | "devices" | "system";
    /** What follows FROM in the query for them. */
    readonly source: string;
    readonly columns: readonly Column[];
    /** For time series with a retention: the seconds after the time in its first column at which a row expires. */
    readonly lifetime?: number | undefined;
}

/** A load runs `before`, fills the tables, and runs `after`. Backups have this, so a change needs a migration. */
export interface Contents {
    readonly databases: readonly string[];
    /** Name -> statement. A function belongs to no database. */
    readonly functions: Readonly<Record<string, string>>;
    readonly before: readonly string[];
    readonly tables: readonly Table[];
    readonly after: readonly string[];
    /** The materialized views, by their databases. Their queries run as root, who sees the definitions of all databases. */
    readonly code: readonly Code[];
}

/** The accounts that every cluster has, with all privileges. */
const BUILT_IN = "'root', 'admin'";

const DATABASES = `SELECT datname AS name, datstatement AS text, coalesce(shobj_description(oid, 'pg_database'), '') AS remark
    FROM pg_catalog.pg_database WHERE datname != 'system' ORDER BY 1`;

/** This setting decides what a series does with two rows of the same time. */
const SETTINGS = "SELECT name, value FROM system.settings WHERE name = 'ts.dedup.rule'";

/** Returns the columns of a table, by its path. */
async function columnsIn(session: Session, database: string) {
    const rows = await session.rows<
        "namespace" | "relation" | "name" | "type" | "kind" | "is_hidden"
    >(
        `SELECT table_schema AS namespace, table_name AS relation, column_name AS name, kwdb_sql_type AS type, is_hidden,
        CASE WHEN is_tag = 'YES' THEN 'tag' WHEN generation_expression != '' THEN 'computed' ELSE 'stored' END AS kind
        FROM ${quoteName(database)}.information_schema.columns WHERE table_schema NOT IN ${VIRTUAL_SCHEMAS} ORDER BY ordinal_position`,
    );
    const tables = Map.groupBy(rows, (row) => pathOf(database, row.namespace, row.relation));
    return (path: string, withHidden = false): Column[] =>
        tables
            .get(path)!
            .filter((row) => row.is_hidden === "NO" || (withHidden && row.kind === "stored"))
            .map(({ name, type, kind }) => ({ name: quoteName(name), type, kind }) as Column);
}

/** The application's user keeps the new cluster's password. */
async function usersIn(session: Session, application: string): Promise<Table[]> {
    const columnsOf = await columnsIn(session, "system");
    const isOther = `username != ${quoteString(application)}`;
    return Object.entries({
        users: isOther,
        role_options: `${isOther} OR option = 'CREATEROLE'`,
    }).map(([table, condition]) => {
        const name = pathOf("system", "public", table);
        const source = `${name} WHERE username NOT IN (${BUILT_IN}) AND (${condition})`;
        return { name, kind: "system", source, columns: columnsOf(name) };
    });
}

async function tablesIn(
    session: Session,
    relations: Relations,
    database: string,
    isSeries: boolean,
): Promise<Table[]> {
    const columnsOf = await columnsIn(session, database);
    const tables = relations.of("table").filter(({ db }) => db === database);
    if (!isSeries) {
        return tables.map((table) => {
            const name = nameOf(table);
            return {
                name,
                kind: "relational",
                source: name,
                columns: columnsOf(name, hasRowId(table)),
            };
        });
    }
    const lifetimes = await session.rows<"table_id" | "lifetime">(
        `SELECT table_id, lifetime FROM ${quoteName(database)}.kwdb_internal.kwdb_retention WHERE lifetime > 0`,
    );
    const lifetimeOf = new Map(lifetimes.map((row) => [row.table_id, Number(row.lifetime)]));
    // A device may have no rows.
    return tables.flatMap((table) => {
        const name = nameOf(table);
        const columns = columnsOf(name);
        return [
            {
                name,
                kind: "devices",
                source: `[SHOW TAG VALUES FROM ${name}]`,
                columns: columns.filter(({ kind }) => kind === "tag"),
            },
            { name, kind: "series", source: name, columns, lifetime: lifetimeOf.get(table.id) },
        ];
    });
}

async function rightsIn(session: Session): Promise<string[]> {
    const memberships = await session.rows<"role" | "member" | "isAdmin">(
        `SELECT role, member, "isAdmin" FROM system.role_members WHERE member NOT IN (${BUILT_IN})`,
    );
    const privileges = await session.rows<keyof Privileged | "grantee" | "privileges">(
        `SELECT kind, db, namespace, name, grantee, string_agg(privilege_type, ', ') AS privileges FROM ${privilegesIn("")}
        WHERE db != 'system' AND grantee NOT IN (${BUILT_IN}) GROUP BY 1, 2, 3, 4, 5`,
    );
    const objects = Map.groupBy(privileges, (row) =>
        changeOf(`GRANT ${row.privileges}`, row as Privileged, "TO"),
    );
    return [
        ...memberships.map(
            ({ role, member, isAdmin }) =>
                `GRANT ${quoteName(role)} TO ${quoteName(member)}${isAdmin === "t" ? " WITH ADMIN OPTION" : ""}`,
        ),
        ...objects
            .entries()
            .map(([grant, rows]) => `${grant} ${rows.map((row) => quoteName(row.grantee)).join()}`),
    ];
}

export async function readContents(session: Session, application: string): Promise<Contents> {
    const databases = await session.rows<"name" | "text" | "remark">(DATABASES);
    const relations = await Relations.read(session);
    const created = (kind: Parameters<Relations["of"]>[0]) =>
        relations.of(kind).map((each) => relations.creationOf(each));
    const tables = await usersIn(session, application);
    const before = (await session.rows<"name" | "value">(SETTINGS)).map(
        ({ name, value }) => `SET CLUSTER SETTING ${name} = ${quoteString(value)}`,
    );
    const [unchecked, constraints, rest]: [string[][], string[][], string[][]] = [[], [], []];
    for (const { name, text, remark } of databases) {
        const isSeries = text.startsWith("CREATE TS ");
        before.push(text);
        if (remark) before.push(`COMMENT ON DATABASE ${quoteName(name)} IS ${quoteString(remark)}`);
        for (const { schema_name: schema } of await session.rows<"schema_name">(
            `SELECT schema_name FROM ${quoteName(name)}.information_schema.schemata WHERE ${IS_OWN} AND schema_name != 'public'`,
        ))
            before.push(within(name, "public", `CREATE SCHEMA ${quoteName(schema)}`));
        tables.push(...(await tablesIn(session, relations, name, isSeries)));
        const { dropped, added } = await relations.constraintsIn(name);
        unchecked.push(dropped);
        constraints.push(added);
        rest.push(await relations.restOf(name, isSeries));
    }
    const positions: string[] = [];
    for (const sequence of relations.of("sequence"))
        positions.push(await relations.positionOf(sequence));
    return {
        databases: databases.map(({ name }) => name),
        functions: await functionsIn(session),
        code: relations
            .of("view")
            .filter(({ text }) => text.startsWith("CREATE MATERIALIZED "))
            .map((view) => ({ owner: view.db, what: `materialized view ${nameOf(view)}` })),

        before: [before, created("sequence"), created("table"), ...unchecked].flat(),
        tables,
        // Privileges come last, because new objects would inherit those of their database.
        after: [
            relations.laterIndexes(),
            ...constraints,
            created("view"),
            ...rest,
            // A check may have changed a sequence of another database.
            positions,
            await rightsIn(session),
        ].flat(),
    };
}
