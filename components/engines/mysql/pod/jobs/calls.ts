// The functions that a database's stored code calls. The code is only read as text: nothing of an owner's runs.

import { errorNumber, quoteName, quoteString, type Sql } from "../sql";

/** The tables of information_schema with expressions: the kind of object, the table, the columns of the name, and the code. */
const EXPRESSIONS = [
    ["view", "views", "table_schema, table_name", "view_definition"],
    [
        "column",
        "columns",
        "table_schema, table_name, column_name",
        printed("generation_expression"),
    ],
    [
        "default of",
        "columns",
        "table_schema, table_name, column_name",
        `IF(extra LIKE '%DEFAULT_GENERATED%', ${printed("column_default")}, '')`,
    ],
    ["check", "check_constraints", "constraint_schema, constraint_name", printed("check_clause")],
    ["index", "statistics", "table_schema, table_name, index_name", printed("expression")],
] as const;

/** The dictionary has the expressions of tables with one more level of backslashes. */
function printed(column: string): string {
    return String.raw`REGEXP_REPLACE(CONVERT(${column} USING utf8mb4), '\\\\(.)', '$1')`;
}

/** The time limit of a query of the dictionary, in seconds. A database may have very many tables. */
const DICTIONARY_SECONDS = 60;

/** A string, a comment, or a name with the dot before it and the parenthesis after it. The server runs comments that begin with `/*!`. */
const TOKEN =
    /'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|(?:--\s|#)[^\n]*|\/\*(?!!).*?\*\/|(\.\s*)?(?:`([^`]*)`|([\p{L}\p{N}_$]+))(\s*\()?/gsu;

/** The names before a parenthesis, in capitals. A name with a database is that of a stored function, and is left out. */
const callsIn = (code: string): string[] =>
    [...code.matchAll(TOKEN)]
        .flatMap(([, dot, inQuotes, bare, call]) => (call && !dot ? (inQuotes ?? bare!) : []))
        .filter((name) => /^\w+$/.test(name))
        .map((name) => name.toUpperCase());

interface Code {
    /** For example `view shop.totals`. */
    readonly name: string;
    readonly code: string;
}

/** Name of a function -> the objects that may call it. */
export async function callersOf(sql: Sql): Promise<Map<string, Set<string>>> {
    const callers = new Map<string, Set<string>>();
    for (const { name, code } of [...(await expressionsOf(sql)), ...(await programsOf(sql))]) {
        for (const call of callsIn(code)) {
            callers.set(call, (callers.get(call) ?? new Set<string>()).add(name));
        }
    }
    return callers;
}

/** The schema `sys` is left out here and below: the server upgrades it. */
async function expressionsOf(sql: Sql): Promise<Code[]> {
    const found: Code[][] = [];
    for (const [kind, table, name, code] of EXPRESSIONS) {
        const query = `SELECT CONCAT('${kind} ', CONCAT_WS('.', ${name})) AS name, CONVERT(${code} USING utf8mb4) AS code
            FROM information_schema.${table} WHERE ${name.split(",")[0]!} <> 'sys' HAVING code <> ''`;
        found.push(await sql<Code>(query, DICTIONARY_SECONDS));
    }
    return found.flat();
}

const PROGRAMS = `SELECT * FROM (
    SELECT LOWER(routine_type) AS kind, routine_schema AS db, routine_name AS name FROM information_schema.routines
    UNION ALL SELECT 'trigger', trigger_schema, trigger_name FROM information_schema.triggers
    UNION ALL SELECT 'event', event_schema, event_name FROM information_schema.events
) programs WHERE db <> 'sys'`;

/** information_schema has a program's strings without their escapes, so nobody could tell where one ends [measured: 8.4.2]. */
async function programsOf(sql: Sql): Promise<Code[]> {
    const programs = await sql<Record<"kind" | "db" | "name", string>>(
        PROGRAMS,
        DICTIONARY_SECONDS,
    );
    const found: Code[] = [];
    for (const { kind, db, name } of programs) {
        const [row] = await sql<Record<string, string>>(
            `SHOW CREATE ${kind} ${quoteName(db)}.${quoteName(name)}`,
        );
        const [, code] = Object.entries(row!).find(([column]) =>
            /^(Create |SQL Original)/.test(column),
        )!;
        found.push({ name: `${kind} ${db}.${name}`, code });
    }
    return found;
}

/** The server takes a name that it does not know for a stored function, and the session has no database in which it could look. */
const NO_DATABASE = 1046;

/** Whether the server itself knows this name before a parenthesis. Any other error, such as a missing argument, says that it does. */
export const isBuiltIn = (sql: Sql, name: string): Promise<boolean> =>
    sql(`PREPARE probe FROM ${quoteString(`SELECT ${name}()`)}`).then(
        () => true,
        (error: unknown) => {
            if (errorNumber(error) === undefined) throw error;
            return errorNumber(error) !== NO_DATABASE;
        },
    );
