// The rows of one table in a dump: a file with a JSON array of texts on each line.

import { closeSync, constants, createReadStream, writeFileSync } from "node:fs";
import { openShared } from "../../../../pod/shared-files";
import { quoteString } from "../../../cockroachdb/pod/sql";
import type { Table } from "./contents";
import type { Session, Values } from "../session";

/** The characters in one write to a file, and in one INSERT. */
const BATCH = 512 * 1024;

const rowsOf = ({ name, condition }: Table): string =>
    `FROM ${name}${condition ? ` WHERE ${condition}` : ""}`;

const columnsOf = ({ columns }: Table): string => columns.map(([name]) => name).join();

/** The server prints a FLOAT4 with six decimal places. */
const exactly = ([name, type]: Table["columns"][number]): string =>
    type.startsWith("FLOAT4") ? `${name}::${type.replace("4", "8")}` : name;

export async function countRows(session: Session, table: Table): Promise<number> {
    return Number((await session.rows<"count">(`SELECT count(*) ${rowsOf(table)}`))[0]!.count);
}

/** Resolves to the number of rows. The writes block, so the server waits for a slow disk. */
export async function saveRows(session: Session, table: Table, path: string): Promise<number> {
    const file = openShared(path, constants.O_WRONLY | constants.O_CREAT);
    let [count, lines] = [0, ""];
    try {
        await session.each(
            `SELECT ${table.columns.map(exactly).join()}  ${rowsOf(table)}`,
            (row) => {
                count++;
                lines += `${JSON.stringify(row)}\n`;
                if (lines.length < BATCH) return;
                writeFileSync(file, lines);
                lines = "";
            },
        );
        writeFileSync(file, lines);
        return count;
    } finally {
        closeSync(file);
    }
}

/** The character 0 would end the statement. */
const stringOf = (text: string): string =>
    `e'${text.replaceAll(/['\\]/g, "\\$&").replaceAll("\0", "\\x00")}'`;

/** A string does not become a collated one by itself, and in time series it does not become another type. */
function writerOf(type: string): (text: string) => string {
    const [plain = "", collation] = type.split(" COLLATE ");
    if (collation !== undefined) {
        return plain.endsWith("[]")
            ? (text) =>
                  `ARRAY(SELECT part COLLATE ${collation} FROM unnest(${stringOf(text)}::STRING[]) AS part)`
            : (text) => `${stringOf(text)} COLLATE ${collation}`;
    }
    if (type === "BOOL") return (text) => `${text === "t"}`;
    if (/^(VAR)?BYTES(\(\d+\))?$/.test(type)) return (text) => `x${quoteString(text.slice(2))}`;
    if (!/^(INT|FLOAT)\d$/.test(type)) return stringOf;
    return (text) => (/^(?!-0$)[\d.e+-]+$/.test(text) ? text : stringOf(text));
}

/** The time limit of a job that loads, in seconds. */
const LOAD_SECONDS = 24 * 3600;

/** Resolves to the number of rows that may expire before the load ends. */
export async function loadRows(
    session: Session,
    table: Table,
    path: string,
    now: number,
): Promise<number> {
    const { lifetime } = table;
    const mayExpire = ([time]: Values) =>
        lifetime !== undefined && Date.parse(time!) < now + (LOAD_SECONDS - lifetime) * 1000;
    const insert = `${table.condition ? "UPSERT" : "INSERT"} INTO ${table.name} (${columnsOf(table)}) VALUES `;
    const writers = table.columns.map(([, type]) => writerOf(type));
    const tupleOf = (row: Values) =>
        `(${row.map((text, at) => (text === null ? "NULL" : writers[at]!(text))).join()})`;
    const options = { fd: openShared(path), encoding: "utf8", highWaterMark: BATCH } as const;
    let [rest, expiring] = ["", 0];
    for await (const chunk of createReadStream("", options)) {
        const lines = (rest + (chunk as string)).split("\n");
        rest = lines.pop()!;
        const rows = lines.map((line) => JSON.parse(line) as Values);
        expiring += rows.filter(mayExpire).length;
        if (rows.length > 0) await session.rows(insert + rows.map(tupleOf).join());
    }
    return expiring;
}
