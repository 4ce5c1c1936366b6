// What a dump has beside its rows: the statements that create the databases, their objects and their privileges. They are read from the
// server's catalogue.

import { quoteName, quoteString } from "../../../cockroachdb/pod/sql";
import { changeOf, type Privileged, PRIVILEGES, VIRTUAL_SCHEMAS } from "../privileges";
import type { Session } from "../session";
import { functionsIn } from "./functions";

export interface Table {
    /** With its database and its schema, quoted. */
    readonly name: string;
    /** Quoted name -> type. Computed and hidden columns are left out. */
    readonly columns: readonly (readonly [name: string, type: string])[];
    /** For a table of the server's own: which rows are dumped. A load adds them to those that are there. */
    readonly condition?: string;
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
}

/** The accounts that every cluster has, with all privileges. */
const BUILT_IN = "'root', 'admin'";

/** The tables of the database `system` that have the users. The application's user keeps the new cluster's password. */
const systemRows = (application: string): Readonly<Record<string, string>> => ({
    users: `username NOT IN (${BUILT_IN}, ${application})`,
    role_options: `username NOT IN (${BUILT_IN}) AND (username != ${application} OR option = 'CREATEROLE')`,
});

const pathOf = (...names: readonly string[]): string => names.map(quoteName).join(".");

/** The server prints names as they are seen from the object's own schema. */
const within = (database: string, schema: string, statement: string): string =>
    `SET database = ${quoteName(database)}; SET search_path = ${quoteName(schema)}, public;\n${statement}`;

/** The columns of each table, by its path. */
async function columnsIn(session: Session, database: string) {
    const rows = await session.rows<
        "table_schema" | "table_name" | "column_name" | "kwdb_sql_type"
    >(
        `SELECT table_schema, table_name, column_name, kwdb_sql_type FROM ${quoteName(database)}.information_schema.columns
        WHERE table_schema NOT IN ${VIRTUAL_SCHEMAS} AND is_hidden = 'NO' AND coalesce(generation_expression, '') = '' ORDER BY ordinal_position`,
    );
    const tables = Map.groupBy(rows, (row) => pathOf(database, row.table_schema, row.table_name));
    return (path: string): Table["columns"] =>
        (tables.get(path) ?? []).map((row) => [quoteName(row.column_name), row.kwdb_sql_type]);
}

/** A table, a view or a sequence. */
type Relation = Record<"id" | "kind" | "db" | "namespace" | "name" | "text" | "later", string>;

const IS_OWN = `schema_name NOT IN ${VIRTUAL_SCHEMAS} AND schema_name NOT LIKE 'pg\\_temp\\_%'`;

/** An object's id is higher than that of each object that it needs. Objects may need those of other databases. */
const RELATIONS = `SELECT descriptor_id AS id, descriptor_type AS kind, database_name AS db, schema_name AS namespace, descriptor_name AS name,
    create_nofks AS text, to_json(alter_statements) AS later FROM "".kwdb_internal.create_statements
    WHERE ${IS_OWN} AND state = 'PUBLIC' AND database_name != 'system' ORDER BY id`;

const nameOf = ({ db, namespace, name }: Relation): string => pathOf(db, namespace, name);

/** A name as the server prints it. */
const NAME = String.raw`(?:"(?:[^"]|"")*"|[^\s"(),.]+)`;
/** The server prints the table of a foreign key without its schema. */
const REFERENCED = new RegExp(
    String.raw`^(FOREIGN KEY \((?:${NAME}, )*${NAME}\) REFERENCES )(?:${NAME}\.)*${NAME}`,
);
/** It prints a materialized view with a hidden last column, which the query lacks. */
const HIDDEN = new RegExp(
    String.raw`(?<=^CREATE MATERIALIZED VIEW ${NAME} \((?:${NAME}, )*${NAME}), ${NAME}(?=\) AS )`,
);

/** The statements for one database that its relations' own statements lack. */
async function partsOf(
    session: Session,
    database: string,
    relations: ReadonlyMap<string, Relation>,
) {
    const db = quoteName(database);
    const schemas = await session.rows<"schema_name">(
        `SELECT schema_name FROM ${db}.information_schema.schemata WHERE ${IS_OWN} AND schema_name != 'public'`,
    );
    // A check that is not validated is printed like any other, and old rows may violate it.
    const constraints = await session.rows<
        "conname" | "condef" | "id" | "target" | "convalidated" | "contype"
    >(
        `SELECT conname, condef, conrelid::INT8 AS id, confrelid::INT8 AS target, convalidated, contype FROM ${db}.pg_catalog.pg_constraint
        WHERE contype = 'f' OR (contype = 'c' AND NOT convalidated)`,
    );
    const known = constraints.filter(({ id }) => relations.has(id));
    const alter = ({ id, conname }: (typeof known)[number], verb: string) =>
        `ALTER TABLE ${nameOf(relations.get(id)!)} ${verb} CONSTRAINT ${quoteName(conname)}`;
    const routines = await session.rows<"schema_name" | "text">(
        `SELECT schema_name, procedure_body AS text, 1 AS turn, procedure_id AS id FROM ${db}.kwdb_internal.kwdb_procedures
        UNION ALL SELECT schema_name, create_statement, 2, trigger_id FROM ${db}.kwdb_internal.kwdb_triggers ORDER BY turn, id`,
    );
    return {
        schemas: schemas.map((row) =>
            within(database, "public", `CREATE SCHEMA ${quoteName(row.schema_name)}`),
        ),
        unchecked: known.filter(({ contype }) => contype === "c").map((row) => alter(row, "DROP")),
        constraints: known.map((row) => {
            const text = row.condef
                .replace(/^CHECK \((.*)\)$/s, "CHECK $1")
                .replace(
                    REFERENCED,
                    (_, start: string) => start + nameOf(relations.get(row.target)!),
                );
            return `${alter(row, "ADD")} ${text}${row.convalidated === "t" ? "" : " NOT VALID"}`;
        }),
        routines: routines.map((row) => within(database, row.schema_name, row.text)),
    };
}

/** The indexes on tags, which the statement of a table of time series lacks. */
async function tagIndexesOf(session: Session, database: string): Promise<string[]> {
    const rows = await session.rows<"indexdef">(
        `SELECT indexdef FROM ${quoteName(database)}.pg_catalog.pg_indexes WHERE indexname != 'primary'`,
    );
    return rows.map(({ indexdef }) => indexdef);
}

async function positionOf(session: Session, sequence: string): Promise<string> {
    const [row] = await session.rows<"last_value">(`SELECT last_value FROM ${sequence}`);
    return `SELECT setval(${quoteString(sequence)}, ${row!.last_value})`;
}

async function rightsIn(session: Session): Promise<string[]> {
    const memberships = await session.rows<"role" | "member" | "isAdmin">(
        `SELECT role, member, "isAdmin" FROM system.role_members WHERE member NOT IN (${BUILT_IN})`,
    );
    const privileges = await session.rows<keyof Privileged | "grantee" | "privileges">(
        `SELECT kind, db, namespace, name, grantee, string_agg(privilege_type, ', ') AS privileges FROM ${PRIVILEGES}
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
    const databases = await session.rows<"name" | "text">(
        "SELECT datname AS name, datstatement AS text FROM pg_catalog.pg_database WHERE datname != 'system' ORDER BY 1",
    );
    const relations = await session.rows<keyof Relation>(RELATIONS);
    const byId = new Map(relations.map((each) => [each.id, each]));
    const ofKind = (wanted: string) => relations.filter(({ kind }) => kind === wanted);
    const created = ({ db, namespace, text }: Relation) =>
        within(db, namespace, text.replace(HIDDEN, ""));

    const systemColumns = await columnsIn(session, "system");
    const tables = Object.entries(systemRows(quoteString(application))).map(
        ([table, condition]): Table => {
            const name = pathOf("system", "public", table);
            return { name, columns: systemColumns(name), condition };
        },
    );
    const parts: Awaited<ReturnType<typeof partsOf>>[] = [];
    const indexes = ofKind("table").flatMap(({ db, namespace, later }) =>
        (JSON.parse(later) as string[])
            .filter((text) => text.startsWith("CREATE "))
            .map((text) => within(db, namespace, text)),
    );
    for (const { name: database, text } of databases) {
        const isSeries = text.startsWith("CREATE TS ");
        const columnsOf = await columnsIn(session, database);
        const lifetimes = isSeries
            ? await session.rows<"table_id" | "lifetime">(
                  `SELECT table_id, lifetime FROM ${quoteName(database)}.kwdb_internal.kwdb_retention WHERE lifetime > 0`,
              )
            : [];
        const lifetimeOf = new Map(lifetimes.map((row) => [row.table_id, Number(row.lifetime)]));
        for (const table of ofKind("table").filter(({ db }) => db === database))
            tables.push({
                name: nameOf(table),
                columns: columnsOf(nameOf(table)),
                lifetime: lifetimeOf.get(table.id),
            });
        parts.push(await partsOf(session, database, byId));
        if (isSeries) indexes.push(...(await tagIndexesOf(session, database)));
    }
    const positions: string[] = [];
    for (const sequence of ofKind("sequence"))
        positions.push(await positionOf(session, nameOf(sequence)));
    // This one decides whether a series keeps two rows with the same time.
    const settings = await session.rows<"name" | "value">(
        "SELECT name, value FROM system.settings WHERE name = 'ts.dedup.rule'",
    );
    const all = (part: keyof (typeof parts)[number]) => parts.flatMap((each) => each[part]);
    return {
        databases: databases.map(({ name }) => name),
        functions: await functionsIn(session),
        before: [
            ...settings.map(
                ({ name, value }) => `SET CLUSTER SETTING ${name} = ${quoteString(value)}`,
            ),

            ...databases.map(({ text }) => text),
            ...all("schemas"),
            ...[...ofKind("sequence"), ...ofKind("table")].map(created),
            ...positions,
            ...all("unchecked"),
        ],
        tables,
        // Privileges come last, because new objects would inherit those of their database.
        after: [
            ...indexes,
            ...all("constraints"),
            ...ofKind("view").map(created),
            ...all("routines"),
            ...(await rightsIn(session)),
        ],
    };
}
