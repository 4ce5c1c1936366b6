// Indexes, generated columns and checks whose values depend on the writer's session: above all on its time zone.
//
// The log has these settings only for some transactions. So an applier computes other index entries, and no comparison of rows sees that.
// The server does not find such an entry again, and then calls the index corrupt.

import { about } from "../../../archive/migration/source";
import { quoted } from "../servers";
import type { Session } from "./session";

const UTC = "+00:00";

/** Setting -> its default, and the functions that use it. */
const SETTINGS = {
    time_zone: [UTC, /unixtime\(/],
    div_precision_increment: ["4", / \/ /],
    lc_time_names: ["en_US", /monthname\(|dayname\(|date_format\(/],
    default_week_format: ["0", /week\(/],
} as const;

/** The server encodes the names in an expression twice. */
const plain = (text: string): string => text.toLowerCase().replaceAll(/[^\0-\x7f]+/g, "?");

/** The tables with an expression that depends on a setting. */
export async function tablesUsing(
    session: Session,
    setting: keyof typeof SETTINGS,
): Promise<string[]> {
    const database = quoted(session.database);
    const columns = `FROM information_schema.columns WHERE table_schema = ${database}`;
    const times = await session.rows(
        `SELECT table_name, column_name, generation_expression ${columns} AND data_type = 'timestamp'`,
    );
    const expressions =
        await session.rows(`SELECT table_name, generation_expression ${columns} AND generation_expression <> ''
        UNION ALL SELECT table_name, expression FROM information_schema.statistics WHERE table_schema = ${database} AND expression <> ''
        UNION ALL SELECT table_name, check_clause FROM information_schema.check_constraints
            JOIN information_schema.table_constraints USING (constraint_schema, constraint_name) WHERE constraint_schema = ${database}`);
    const usesTime = (table: string, text: string) =>
        times.some(
            ([of, column, own]) =>
                of === table && (own !== "" || plain(text).includes(plain(`\`${column!}\``))),
        );
    const using = expressions.filter(
        ([table, text]) =>
            SETTINGS[setting][1].test(text!) ||
            (setting === "time_zone" && usesTime(table!, text!)),
    );
    return [...new Set(using.map(([table]) => table!))];
}

/** One time zone has many names, and SYSTEM is another one on each machine. So its offsets are compared. */
export const offsetIn = (month: string) => {
    const time = `CONCAT(YEAR(UTC_DATE()), '-${month}-15')`;
    return `TIME_FORMAT(TIMEDIFF(CONVERT_TZ(${time}, '+00:00', @@global.time_zone), TIMESTAMP(${time})), '%H:%i')`;
};

/** The zone of the server's clients. */
export async function zoneOf(session: Session): Promise<string> {
    const [row] = await session.rows(
        `SELECT @@global.time_zone, ${offsetIn("01")}, ${offsetIn("07")}`,
    );
    const [zone, ...offsets] = row!;
    return offsets.every((offset) => offset === "00:00") ? UTC : zone!;
}

/** Those of the tables that have an index on an expression or on a virtual column. */
async function withComputedIndex(session: Session, tables: readonly string[]): Promise<string[]> {
    if (tables.length === 0) return [];
    const database = quoted(session.database);
    const indexed =
        await session.list(`SELECT table_name FROM information_schema.statistics WHERE table_schema = ${database}
        AND (expression <> '' OR (table_name, column_name) IN (SELECT table_name, column_name FROM information_schema.columns
            WHERE table_schema = ${database} AND extra LIKE '%VIRTUAL GENERATED%'))`);
    return tables.filter((table) => indexed.includes(table));
}

export async function settingObstacles(old: Session): Promise<(string | undefined)[]> {
    const found = [];
    for (const setting of Object.keys(SETTINGS) as (keyof typeof SETTINGS)[]) {
        const value = await (setting === "time_zone"
            ? zoneOf(old)
            : old.value(`SELECT @@global.${setting}`));
        if (value === SETTINGS[setting][0]) continue;
        const tables = await tablesUsing(old, setting);
        found.push(
            about(
                await withComputedIndex(old, tables),
                (names) =>
                    `${names} have an index on an expression or a virtual column, which replication may compute without ${setting} ${value}: index a STORED column instead`,
            ),
            about(
                value === "SYSTEM" ? tables : [],
                (names) =>
                    `${names} compute a column or a check in the time zone of the server's machine: SET GLOBAL time_zone to its name or offset, and reconnect the clients`,
            ),
        );
    }
    return found;
}

export const zoneNote = async (old: Session): Promise<string | undefined> =>
    about(
        await withComputedIndex(old, await tablesUsing(old, "time_zone")),
        (names) =>
            `an index of ${names} may depend on the time zone: if any client sets another one than UTC, ALTER TABLE ... FORCE after the cutover, and index a STORED column instead`,
    );
