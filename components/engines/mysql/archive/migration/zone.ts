// Indexes, generated columns and checks whose values depend on the writer's session: above all on its time zone.
//
// The log has these settings only for some transactions. So an applier computes other index entries, and no comparison of rows sees that.
// The server does not find such an entry again, and then calls the index corrupt.

import { about } from "../../../archive/migration/source";
import { quoted } from "../servers";
import type { Session } from "./session";

/** The settings that expressions use, beside the time zone, with their defaults. */
const DEFAULTS = { div_precision_increment: "4", lc_time_names: "en_US", default_week_format: "0" };

/** Functions and operators that depend on no setting, unless they get or give a time. A list of the others would stay incomplete. */
const INDEPENDENT = new Set(
    `json_extract json_unquote json_value json_length json_valid cast convert char binary decimal lower upper concat concat_ws coalesce ifnull
    nullif if left right substr substring_index trim replace reverse length char_length hex unhex crc32 md5 sha sha2 abs greatest least in`.split(
        /\s+/,
    ),
);
const TIMES = ["timestamp", "datetime", "date", "time"];
const TIME_OR_DIVISION = / \/ |\binterval |\b(as|returning) (date|time|year)/;

/** The server encodes the names in an expression twice. */
const plain = (text: string): string => text.toLowerCase().replaceAll(/[^\0-\x7f]+/g, "?");

/** The tables with an expression that may depend on a setting. */
export async function dependentTables(session: Session): Promise<string[]> {
    const database = quoted(session.database);
    const columns = `FROM information_schema.columns WHERE table_schema = ${database}`;
    const times = await session.rows(
        `SELECT table_name, column_name, generation_expression ${columns} AND data_type IN (${TIMES.map(quoted).join()})`,
    );
    const expressions =
        await session.rows(`SELECT table_name, generation_expression ${columns} AND generation_expression <> ''
        UNION ALL SELECT table_name, expression FROM information_schema.statistics WHERE table_schema = ${database} AND expression <> ''
        UNION ALL SELECT table_name, check_clause FROM information_schema.check_constraints
            JOIN information_schema.table_constraints USING (constraint_schema, constraint_name) WHERE constraint_schema = ${database}`);
    const depends = (table: string, text: string) =>
        TIME_OR_DIVISION.test(text) ||
        [...text.matchAll(/(\w+)\(/g)].some(([, name]) => !INDEPENDENT.has(name!)) ||
        times.some(
            ([of, column, own]) =>
                of === table && (own !== "" || text.includes(plain(`\`${column!}\``))),
        );
    return [
        ...new Set(
            expressions
                .filter(([table, text]) => depends(table!, plain(text!)))
                .map(([table]) => table!),
        ),
    ];
}

/** One time zone has many names, and SYSTEM is another one on each machine. So its offsets are compared. */
export const offsetIn = (month: string) => {
    const time = `CONCAT(YEAR(UTC_DATE()), '-${month}-15')`;
    return `TIME_FORMAT(TIMEDIFF(CONVERT_TZ(${time}, '+00:00', @@global.time_zone), TIMESTAMP(${time})), '%H:%i')`;
};

/** The zone of the server's clients. For that of its machine, it is the offset in January. */
export async function zoneOf(session: Session): Promise<{ zone: string; isUtc: boolean }> {
    const [row] = await session.rows(
        `SELECT @@global.time_zone, ${offsetIn("01")}, ${offsetIn("07")}`,
    );
    const [name, january, july] = row!;
    const isUtc = january === "00:00" && july === january;
    return { isUtc, zone: isUtc || name === "SYSTEM" ? january!.replace(/^\d/, "+$&") : name! };
}

/** Those of the dependent tables that have an index on an expression or on a virtual column. */
async function doubtfulTables(session: Session): Promise<string[]> {
    const database = quoted(session.database);
    const indexed =
        await session.list(`SELECT table_name FROM information_schema.statistics WHERE table_schema = ${database}
        AND (expression <> '' OR (table_name, column_name) IN (SELECT table_name, column_name FROM information_schema.columns
            WHERE table_schema = ${database} AND extra LIKE '%VIRTUAL GENERATED%'))`);
    return indexed.length === 0
        ? []
        : (await dependentTables(session)).filter((table) => indexed.includes(table));
}

export async function settingObstacle(old: Session): Promise<string | undefined> {
    const changed = (await zoneOf(old)).isUtc ? [] : ["time_zone"];
    for (const [setting, value] of Object.entries(DEFAULTS)) {
        if ((await old.value(`SELECT @@global.${setting}`)) !== value) changed.push(setting);
    }
    return about(
        changed.length > 0 ? await doubtfulTables(old) : [],
        (names) =>
            `${names} have an index on an expression or a virtual column, which replication may compute without the server's ${changed.join(" and ")}: index a STORED column instead, or create that index after the cutover`,
    );
}

export const zoneNote = async (old: Session): Promise<string | undefined> =>
    about(
        await doubtfulTables(old),
        (names) =>
            `an index of ${names} may depend on the time zone or another setting: if any client changes one, ALTER TABLE ... FORCE after the cutover, and index a STORED column instead`,
    );
