// The rows of a table as exact values: their copy, and their checksum. The queries give the same answers on MySQL 8.0 to 9.7.

import { Checksum } from "../../../../../pod/backup/migration/checksum";
import { quoteName, quoteString } from "../../sql";
import { jsonExpression, typesIn } from "./json";
import type { Bytes, Session } from "./session";

export interface Column {
    readonly name: string;
    /** Without its length, as in `varchar`. */
    readonly type: string;
    readonly isGenerated: boolean;
}

/** The tables of the database, with their columns. */
export async function tablesOf(session: Session): Promise<Map<string, Column[]>> {
    const rows =
        await session.rows(`SELECT table_name, column_name, data_type, generation_expression
        FROM information_schema.columns JOIN information_schema.tables USING (table_schema, table_name)
        WHERE table_schema = ${quoteString(session.database)} AND table_type = 'BASE TABLE' ORDER BY table_name, ordinal_position`);
    const tables = new Map<string, Column[]>();
    for (const [table, name, type, generation] of rows) {
        if (!tables.has(table!)) tables.set(table!, []);
        tables.get(table!)!.push({
            name: name!,
            type: type!,
            isGenerated: generation !== "",
        });
    }
    return tables;
}

export const qualified = ({ database }: Session, name: string): string =>
    `${quoteName(database)}.${quoteName(name)}`;

/**
 * Names a table in a query. The server refuses an index hint for a view. So the owner cannot put a view in the table's place, whose
 * functions would run with the session's rights.
 */
export const onlyTable = (session: Session, table: string): string =>
    `${qualified(session, table)} AS t USE INDEX ()`;

/** The text of a FLOAT has six digits. That of a DOUBLE is exact, but only as a result: inside of an expression it has 22 characters. */
const isFloating = ({ type }: Column) => type === "float" || type === "double";
const isNumbered = ({ type }: Column) => ["bit", "enum", "set"].includes(type);

/** The expressions that together give the value of a column. */
function partsOf(column: Column): string[] {
    const name = `t.${quoteName(column.name)}`;
    if (isFloating(column)) return [`CAST(${name} AS DOUBLE)`];
    if (isNumbered(column)) return [`CAST(${name} AS UNSIGNED)`];
    return column.type === "json" ? [name, typesIn(name)] : [name];
}

function literalOf(column: Column, value: Bytes, types: Bytes): string {
    if (value === null) return "NULL";
    if (column.type === "json") return jsonExpression(value.toString(), types?.toString() ?? "");
    // The writing session may have another time zone. A zero value takes no offset.
    if (column.type === "timestamp" && !value.toString().startsWith("0000"))
        return `'${value.toString()}+00:00'`;
    return isNumbered(column)
        ? BigInt(value.toString()).toString()
        : `_binary x'${value.toString("hex")}'`;
}

/** The length of one INSERT, in characters. */
const BATCH = 1 << 20;

export async function copyRows(from: Session, to: Session, table: string, all: readonly Column[]) {
    const columns = all.filter(({ isGenerated }) => !isGenerated);
    const insert = `INSERT INTO ${qualified(to, table)} (${columns.map(({ name }) => quoteName(name)).join()}) VALUES `;
    let [batch, length, writing] = [[] as string[], 0, Promise.resolve()];
    // The next rows are read while these are written.
    const flush = async () => {
        const statement = batch.length > 0 ? insert + batch.join() : "DO 0";
        [batch, length] = [[], 0];
        await writing;
        writing = to.run(statement, Infinity);
        writing.catch(() => undefined);
    };
    const parts = [...columns.flatMap(partsOf), "0"];
    await from.each(`SELECT ${parts.join()} FROM ${onlyTable(from, table)}`, (row) => {
        let at = 0;
        const values = columns.map((column) =>
            literalOf(column, row[at++]!, column.type === "json" ? row[at++]! : null),
        );
        batch.push(`(${values.join()})`);
        length += batch.at(-1)!.length;
        return length > BATCH ? flush() : undefined;
    });
    await flush();
    await writing;
}

/** Values of these types may exceed max_allowed_packet, and CONCAT would give NULL. All others together have 64 KiB at most. */
const isLarge = ({ type }: Column) => /blob|text|json|geom|point|line|polygon/.test(type);

/** Texts of a column that no other value has: NULL is not '', and the length ends a value. */
function encodingsOf(column: Column): string[] {
    const name = `t.${quoteName(column.name)}`;
    // A checksum has the name of an ENUM's value too, because the schema shows some characters as "?".
    const parts = ["enum", "set"].includes(column.type) ? [name] : [];
    return [...parts, ...partsOf(column)].map((part) => {
        // A TIMESTAMP in JSON is the DATETIME that it was shown as, and compares equal to it.
        const value = part === name ? part : `REPLACE(${part}, 'TIMESTAMP', 'DATETIME')`;
        const bytes = `CAST(${value} AS BINARY)`;
        return isLarge(column)
            ? `IFNULL(CAST(SHA2(${value}, 256) AS BINARY), 'N')`
            : `IFNULL(CONCAT(LENGTH(${bytes}), ':', ${bytes}), 'N')`;
    });
}

interface Summary {
    readonly checksum: Checksum;
    /** The size of the large values of the largest row. */
    readonly largestRow: number;
}

/** Reads a table in the session's snapshot. The server sends a hash of each row, and its floating-point numbers. */
export async function summaryOf(session: Session, table: string, columns: readonly Column[]) {
    const hashed = columns.filter((column) => !isFloating(column)).flatMap(encodingsOf);
    const sizes = columns.filter(isLarge).map(({ name, type }) => {
        const size = type === "json" ? "JSON_STORAGE_SIZE" : "LENGTH";
        return `IFNULL(${size}(t.${quoteName(name)}), 0)`;
    });
    const parts = [
        ["0", ...sizes].join("+"),
        `UNHEX(SHA2(CONCAT(${["_binary''", ...hashed].join()}), 256))`,
        ...columns.filter(isFloating).flatMap(partsOf),
    ];
    const summary = { checksum: new Checksum(), largestRow: 0 };
    const query = `SELECT ${parts.join()} FROM ${onlyTable(session, table)}`;
    await session.each(query, ([size, hash, ...numbers]) => {
        if (!hash) throw new Error(`a row of ${table} cannot be read: raise max_allowed_packet`);
        const exact = Float64Array.from(numbers, (text) => (text ? Number(text.toString()) : NaN));
        summary.checksum.add(Buffer.concat([hash, Buffer.from(exact.buffer)]));
        summary.largestRow = Math.max(summary.largestRow, Number(size!.toString()));
    });
    return summary satisfies Summary;
}
