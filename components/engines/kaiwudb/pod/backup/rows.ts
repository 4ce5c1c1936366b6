// The rows of one table in a dump: a file with a JSON array of texts on each line.

import { closeSync, constants, createReadStream, writeFileSync } from "node:fs";
import { crc32 } from "node:zlib";
import { openShared } from "../../../../pod/shared-files";
import { quoteString } from "../../../cockroachdb/pod/sql";
import type { Session, Values } from "../session";
import type { Column, Table } from "./contents";

/** The characters in one write to a file, and in one INSERT. */
const BATCH = 512 * 1024;
/** The time limit of a job that loads, in seconds. */
const LOAD_SECONDS = 24 * 3600;

/** The number of rows, and sums of their checksums: of the stored values, and of all. The order of the rows does not matter. */
export type Summary = Record<"count" | "stored" | "all", number>;

/** The server prints a FLOAT4 with six decimal places. */
const exactly = ({ name, type }: Column): string =>
    type.startsWith("FLOAT4") ? `${name}::${type.replace("4", "8")}` : name;

export async function readRows(
    session: Session,
    { columns, source }: Table,
    use?: (line: string) => void,
): Promise<Summary> {
    const summary = { count: 0, stored: 0, all: 0 };
    const isPlain = columns.every(({ kind }) => kind === "stored");
    await session.each(`SELECT ${columns.map(exactly).join()} FROM ${source}`, (row) => {
        const line = JSON.stringify(row);
        const stored = isPlain
            ? line
            : JSON.stringify(row.filter((_, at) => columns[at]!.kind === "stored"));
        summary.count++;
        summary.stored = (summary.stored + crc32(stored)) % 2 ** 48;
        summary.all = (summary.all + crc32(line)) % 2 ** 48;
        use?.(line);
    });
    return summary;
}

/** The writes block, so the server waits for a slow disk. */
export async function saveRows(session: Session, table: Table, path: string): Promise<Summary> {
    const file = openShared(path, constants.O_WRONLY | constants.O_CREAT);
    let lines = "";
    try {
        const summary = await readRows(session, table, (line) => {
            lines += `${line}\n`;
            if (lines.length < BATCH) return;
            writeFileSync(file, lines);
            lines = "";
        });
        writeFileSync(file, lines);
        return summary;
    } finally {
        closeSync(file);
    }
}

/** The character 0 would end the statement. */
const stringOf = (text: string): string =>
    `e'${text.replaceAll(/['\\]/g, "\\$&").replaceAll("\0", "\\x00")}'`;

type Writer = (text: string) => string;

function relationalWriter(type: string): Writer {
    const [plain = "", collation] = type.split(" COLLATE ");
    if (collation === undefined) return (text) => `${stringOf(text)}::${type}`;
    return plain.endsWith("[]")
        ? (text) =>
              `ARRAY(SELECT part COLLATE ${collation} FROM unnest(${stringOf(text)}::STRING[]) AS part)`
        : (text) => `${stringOf(text)} COLLATE ${collation}`;
}

/** Time series take only literals. */
function seriesWriter(type: string): Writer {
    if (type === "BOOL") return (text) => `${text === "t"}`;
    if (/^(VAR)?BYTES/.test(type)) return (text) => `x${quoteString(text.slice(2))}`;
    if (!/^(INT|FLOAT)\d$/.test(type)) return stringOf;
    return (text) => (text === "-0" ? "-0.0" : /^[\d.e+-]+$/.test(text) ? text : stringOf(text));
}

/** Resolves to the number of rows that may expire before the load ends. */
export async function loadRows(
    session: Session,
    table: Table,
    path: string,
    now: number,
): Promise<number> {
    const { name, kind, columns, lifetime } = table;
    const mayExpire = ([time]: Values) =>
        lifetime !== undefined && Date.parse(time!) < now + (LOAD_SECONDS - lifetime) * 1000;
    const writerOf = kind === "series" || kind === "devices" ? seriesWriter : relationalWriter;
    const written = columns
        .map((column, at) => ({ ...column, at, write: writerOf(column.type) }))
        .filter((column) => column.kind !== "computed");
    const insert = `${kind === "system" ? "UPSERT" : "INSERT"} INTO ${name} (${written.map((column) => column.name).join()}) VALUES `;
    const tupleOf = (row: Values) =>
        `(${written.map(({ at, write }) => (row[at] === null ? "NULL" : write(row[at]!))).join()})`;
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
