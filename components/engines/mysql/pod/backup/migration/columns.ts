// The parts of a column's definition that SHOW CREATE TABLE and information_schema do not show exactly.

import { quoteName, quoteString } from "../../sql";
import { onlyTable, qualified } from "./rows";
import { type Session, tolerating } from "./session";

const columnsOf = (session: Session, condition: string) =>
    session.rows(`SELECT table_name, column_name, column_type FROM information_schema.columns
        JOIN information_schema.tables USING (table_schema, table_name)
        WHERE table_schema = ${quoteString(session.database)} AND table_type = 'BASE TABLE' AND ${condition}`);

/** The defaults of FLOAT columns. The server shows six digits of them. */
export async function floatDefaultsOf(session: Session) {
    const columns = await columnsOf(
        session,
        "data_type = 'float' AND numeric_scale IS NULL AND column_default IS NOT NULL AND extra NOT LIKE '%DEFAULT_GENERATED%'",
    );
    const defaults = [];
    for (const [table, column] of columns) {
        // The derived table has the column's default, and has a row even if the table is empty.
        const value = await session.value(`SELECT CAST(DEFAULT(d.v) AS DOUBLE) FROM
            (SELECT t.${quoteName(column!)} AS v FROM (SELECT 1) AS one LEFT JOIN ${onlyTable(session, table!)} ON FALSE LIMIT 1) AS d`);
        defaults.push({ table: table!, column: column!, value });
    }
    return defaults;
}

/** The clauses that set these defaults, by table. Every ALTER TABLE needs them all, because it rounds the others to six digits. */
export async function exactDefaultsOf(session: Session): Promise<Map<string, string[]>> {
    const clauses = new Map<string, string[]>();
    for (const { table, column, value } of await floatDefaultsOf(session)) {
        clauses.set(table, [
            ...(clauses.get(table) ?? []),
            `ALTER ${quoteName(column)} SET DEFAULT ${quoteString(value)}`,
        ]);
    }
    return clauses;
}

const DENIED = 1044;

/**
 * The ENUM and SET columns with an emoji among their values. The server shows it as "?". A temporary table tells the two apart; without
 * the privilege for one, every "?" counts.
 */
export async function emojiColumnsOf(session: Session): Promise<string[]> {
    const columns = await columnsOf(
        session,
        "data_type IN ('enum', 'set') AND column_type LIKE '%?%' AND character_octet_length = 4 * character_maximum_length",
    );
    const probe = qualified(session, "quorum probe");
    const found = [];
    for (const [table, column, type] of columns) {
        const hasEmoji = async () => {
            // An ENUM's values are numbered, and a SET's are bits.
            const numbers = type!.startsWith("set")
                ? ["(1, ~0)"]
                : type!.split(",").map((_, at) => `(${at + 1}, ${at + 1})`);
            await session.run(`INSERT IGNORE INTO ${probe} (n, v) VALUES ${numbers.join()}`);
            const values = await session.list(`SELECT CONVERT(v USING utf8mb4) FROM ${probe}`);
            await session.run(`DROP TEMPORARY TABLE ${probe}`);
            return /[\u{10000}-\u{10ffff}]/u.test(values.join());
        };
        const isCreated = await session
            .run(
                `CREATE TEMPORARY TABLE ${probe} (n INT PRIMARY KEY) SELECT 0 AS n, t.${quoteName(column!)} AS v
                FROM ${onlyTable(session, table!)} WHERE FALSE`,
            )
            .then(() => true, tolerating(DENIED));
        if (!isCreated || (await hasEmoji())) found.push(`${table!}.${column!}`);
    }
    return found;
}
