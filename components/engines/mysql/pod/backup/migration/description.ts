// Everything about a database except its rows, in texts that are equal for a faithful copy from MySQL 8.0 to 9.7.

import type { Description } from "../../../../../pod/backup/migration/link";
import { FULLTEXT } from "../../stored";
import { quoteString } from "../../sql";
import * as accounts from "./accounts";
import { floatDefaultsOf } from "./columns";
import { parsersOf } from "./fulltext";
import * as programs from "./programs";
import type { Session } from "./session";
import { offsetIn } from "./zone";

/** Releases before 8.0.30 call utf8mb3 "utf8". A table from before 8.0.19 shows the display width of an integer, which has no effect. */
const modern = (text: string): string =>
    text
        .replaceAll(/(?<![a-z\d])utf8(?![a-z\d])/g, "utf8mb3")
        .replace(
            /^(tinyint(?!\(1\)$)|smallint|mediumint|int|bigint|year)\(\d+\)(?!.*zerofill)/,
            "$1",
        );

/**
 * An expression shows each byte of a text in it as one character. SHOW CREATE TABLE may convert such a text from latin1 to UTF-8, so its
 * characters are compared, and not its bytes.
 */
const withCharacters = (expression: string): string =>
    expression.replaceAll(/_(latin1|utf8\w*)\\'(.*?)\\'/gs, (_, set: string, text: string) =>
        JSON.stringify(set === "latin1" ? text : Buffer.from(text, "latin1").toString()),
    );

/** MySQL 8.0 keeps the name of a column as an expression has spelled it. Where a quote is left, the ends of the texts are not known. */
const withoutCase = (expression: string): string =>
    expression.includes("\\'")
        ? expression
        : expression.replaceAll(
              /"(?:\\.|[^"\\])*"|(`[^`]+`)/g,
              (token, name?: string) =>
                  name?.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase()) ?? token,
          );
const WITH_EXPRESSION = ["expression", "columns", "condition", "method"];

/** The parts of the schema: the name for people, the properties, and where they are. `$` is the database. */
const PARTS: readonly (readonly [
    title: string,
    properties: Record<string, string>,
    from: string,
])[] = [
    ["'database'", { collation: "default_collation_name" }, "schemata WHERE schema_name = $"],
    [
        "'table ', table_name",
        { engine: "engine", collation: "table_collation", comment: "table_comment" },
        "tables WHERE table_schema = $ AND table_type = 'BASE TABLE'",
    ],
    [
        "'table ', table_name, ', column ', column_name",
        {
            ...{ position: "ordinal_position", type: "column_type", nullable: "is_nullable" },
            ...{ default: "QUOTE(column_default)", collation: "collation_name", SRID: "srs_id" },
            ...{
                attributes: "extra",
                expression: "generation_expression",
                comment: "column_comment",
            },
        },
        `columns JOIN information_schema.tables USING (table_schema, table_name) WHERE table_schema = $ AND table_type = 'BASE TABLE'`,
    ],
    [
        "'table ', table_name, ', index ', index_name",
        {
            columns:
                "GROUP_CONCAT(CONCAT_WS(' ', column_name, expression, sub_part, collation) ORDER BY seq_in_index)",
            ...{
                unique: "IF(MIN(non_unique), 'NO', 'YES')",
                type: "MIN(index_type)",
                visible: "MIN(is_visible)",
            },
        },
        "statistics WHERE table_schema = $ GROUP BY table_name, index_name",
    ],
    [
        "'table ', table_name, ', foreign key ', constraint_name",
        {
            columns:
                "GROUP_CONCAT(column_name, ' to ', referenced_table_name, '.', referenced_column_name ORDER BY ordinal_position)",
        },
        "key_column_usage WHERE table_schema = $ AND referenced_table_name IS NOT NULL GROUP BY table_name, constraint_name",
    ],
    [
        "'table ', table_name, ', foreign key ', constraint_name",
        // InnoDB treats the two alike, and SHOW CREATE TABLE leaves one out, by release.
        {
            "on update": "REPLACE(update_rule, 'NO ACTION', 'RESTRICT')",
            "on delete": "REPLACE(delete_rule, 'NO ACTION', 'RESTRICT')",
        },
        "referential_constraints WHERE constraint_schema = $",
    ],
    [
        "'table ', table_name, ', check ', constraint_name",
        { condition: "check_clause", enforced: "enforced" },
        `table_constraints JOIN information_schema.check_constraints USING (constraint_schema, constraint_name)
            WHERE constraint_schema = $ AND constraint_type = 'CHECK'`,
    ],
    [
        "'table ', table_name, ', partition ', CONCAT_WS('.', partition_name, subpartition_name)",
        {
            method: "CONCAT_WS(' ', partition_method, partition_expression, subpartition_method, subpartition_expression)",
            values: "partition_description",
        },
        "partitions WHERE table_schema = $ AND partition_name IS NOT NULL",
    ],
];

type Entry = readonly [key: string, value: string];

/** One entry for each object, so that a missing object is one difference. */
const entryOf = (title: string, properties: Record<string, string>): Entry => [
    title,
    Object.entries(properties)
        .filter(([, value]) => value !== "")
        .map(([name, value]) => `${name} ${value}`)
        .join("; "),
];

async function tableEntries(session: Session): Promise<Entry[]> {
    const objects = new Map<string, Record<string, string>>();
    for (const [title, properties, from] of PARTS) {
        const query = `SELECT CONCAT(${title}), ${Object.values(properties).join()} FROM information_schema.${from}`;
        const names = Object.keys(properties);
        for (const [key, ...values] of await session.rows(
            query.replace("$", () => quoteString(session.database)),
        )) {
            const found = names.map((name, at) => {
                const value = modern(withCharacters(values[at]!));
                return [name, WITH_EXPRESSION.includes(name) ? withoutCase(value) : value] as const;
            });
            objects.set(key!, { ...objects.get(key!), ...Object.fromEntries(found) });
        }
    }
    for (const { table, column, value } of await floatDefaultsOf(session)) {
        const key = `table ${table}, column ${column}`;
        objects.set(key, { ...objects.get(key), default: `'${value}'` });
    }
    for (const { table, index, parser } of await parsersOf(session)) {
        const key = `table ${table}, index ${index}`;
        objects.set(key, { ...objects.get(key), parser });
    }
    return [...objects].map(([title, properties]) => entryOf(title, properties));
}

export const programEntry = (program: programs.Program): Entry =>
    entryOf(programs.titleOf(program), {
        ...programs.propertiesOf(program),
        ...Object.fromEntries(
            Object.entries(program.variables).map(([key, value]) => [key, modern(value)]),
        ),
    });

export const accountEntry = ([name, account]: readonly [string, accounts.Account]): Entry =>
    entryOf(`account ${name}`, accounts.propertiesOf(account));

/** The schema and the accounts. `application` is the new database's name, which is also that of the application's user. */
export async function describeSchema(session: Session, application: string, side: "old" | "new") {
    const found = await programs.programsOf(session);
    const stored =
        side === "old" ? found.map((each) => programs.broughtAlong(each, application)) : found;
    return new Map([
        ...(await tableEntries(session)),
        ...stored.map(programEntry),
        ...[...(await accounts.accountsOf(session, application))].map(accountEntry),
    ]) as Description;
}

/** The settings by which the same statement gives another result. */
const SETTINGS =
    `sql_mode character_set_server collation_server auto_increment_increment auto_increment_offset autocommit
    transaction_isolation explicit_defaults_for_timestamp div_precision_increment group_concat_max_len lc_time_names default_week_format
    block_encryption_mode cte_max_recursion_depth max_sp_recursion_depth event_scheduler activate_all_roles_on_login mandatory_roles
    ${Object.keys(FULLTEXT).join(" ")}`.split(/\s+/);

export async function describeSettings(session: Session): Promise<Description> {
    const zone = `CONCAT('UTC offset ', ${offsetIn("01")}, ' in January and ', ${offsetIn("07")}, ' in July')`;
    const [row] = await session.rows(
        `SELECT ${zone}, ${SETTINGS.map((name) => `@@global.${name}`).join()}`,
    );
    return new Map(
        ["default_time_zone", ...SETTINGS].map((name, at) => [
            `setting quorum:settings.${name}`,
            modern(row![at]!),
        ]),
    );
}

/** The next value of each AUTO_INCREMENT column, by table. */
export async function countersOf(session: Session): Promise<Map<string, string>> {
    const rows = await session.rows(`SELECT table_name, GREATEST(IFNULL(auto_increment, 1), 1)
        FROM information_schema.tables JOIN information_schema.columns USING (table_schema, table_name)
        WHERE table_schema = ${quoteString(session.database)} AND table_type = 'BASE TABLE' AND extra LIKE '%auto_increment%'`);
    return new Map(rows.map(([table, next]) => [table!, BigInt(next!).toString()]));
}
