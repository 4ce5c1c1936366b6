// Indexes, generated columns and checks whose values depend on the writer's session: above all on its time zone.
//
// The log has these settings only for some transactions. So an applier computes other index entries, and no comparison of rows sees that.
// The server does not find such an entry again, and then calls the index corrupt.

import { about } from "../../../../../pod/backup/migration/source";
import { quoteString } from "../../sql";
import type { Session } from "./session";

export const UTC = "+00:00";

/** The settings that expressions use, beside the time zone, with their defaults. */
const DEFAULTS = { div_precision_increment: "4", lc_time_names: "en_US", default_week_format: "0" };

/** Functions and operators that depend on no setting, unless they get or give a time. A list of the others would stay incomplete. */
const INDEPENDENT = new Set(
    `json_extract json_unquote json_value json_length json_valid cast convert char binary decimal lower upper concat concat_ws coalesce ifnull
    nullif if left right substr substring_index trim replace reverse length char_length hex unhex crc32 md5 sha sha2 abs greatest least in
    json_type json_contains ltrim rtrim lpad rpad bin_to_uuid uuid_to_bin regexp_like regexp_replace regexp_substr locate not`.split(
        /\s+/,
    ),
);
const TIMES = ["timestamp", "datetime", "date", "time"];
const TIME_OR_DIVISION = / \/ |\binterval |\b(as|returning) (date|time|year)/;

/** The server encodes the names in an expression twice. */
const plain = (text: string): string => text.replaceAll(/[^\0-\x7f]+/g, "?").toLowerCase();

/** What may depend on a setting: the tables with such an expression, and the indexes on one or on such a virtual column. */
export async function dependentsOf(
    session: Session,
): Promise<Record<"tables" | "indexes", string[]>> {
    const database = quoteString(session.database);
    const [tables, indexes] = [new Set<string>(), new Set<string>()];
    const nameOf = (table: string, quotedColumn: string) => table + plain(quotedColumn);
    const all = await session.rows(
        `SELECT table_name, column_name FROM information_schema.columns WHERE table_schema = ${database}`,
    );
    /** The columns that have no time, and depend on no setting. An expression that spells a name in another way is not exempt. */
    const harmless = new Set(all.map(([table, column]) => nameOf(table!, `\`${column!}\``)));
    const depends = (table: string, expression: string): boolean => {
        const text = plain(expression);
        const isDependent =
            TIME_OR_DIVISION.test(text) ||
            [...text.matchAll(/(\w+)\(/g)].some(([, name]) => !INDEPENDENT.has(name!)) ||
            [...text.matchAll(/(`[^`\\]+`)(?!`)( is (?:not )?null)?|`/g)].some(
                ([, name, isNull]) => !name || (!isNull && !harmless.has(nameOf(table, name))),
            );
        if (isDependent) tables.add(table);
        return isDependent;
    };
    // A generated column can use only those generated columns that precede it.
    const columns =
        await session.rows(`SELECT table_name, column_name, data_type IN (${TIMES.map(quoteString).join()}), generation_expression,
        extra LIKE '%VIRTUAL GENERATED%' FROM information_schema.columns WHERE table_schema = ${database}
        AND (generation_expression <> '' OR data_type IN (${TIMES.map(quoteString).join()})) ORDER BY generation_expression <> '', ordinal_position`);
    const virtual = new Set<string>();
    for (const [table, column, isTime, expression, isVirtual] of columns) {
        if (isTime === "0" && !depends(table!, expression!)) continue;
        harmless.delete(nameOf(table!, `\`${column!}\``));
        if (expression !== "") tables.add(table!);
        if (isVirtual === "1") virtual.add(`${table!}.${column!}`);
    }
    const parts =
        await session.rows(`SELECT table_name, index_name, column_name, expression FROM information_schema.statistics
        WHERE table_schema = ${database} ORDER BY 1, 2`);
    for (const [table, index, column, expression] of parts) {
        if (depends(table!, expression!) || virtual.has(`${table!}.${column!}`))
            indexes.add(`${table!}.${index!}`);
    }
    const checks =
        await session.rows(`SELECT table_name, check_clause FROM information_schema.check_constraints
        JOIN information_schema.table_constraints USING (constraint_schema, constraint_name) WHERE constraint_schema = ${database}`);
    for (const [table, clause] of checks) depends(table!, clause!);
    return { tables: [...tables], indexes: [...indexes] };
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
    const [name, ...offsets] = row!;
    return offsets.every((offset) => offset === "00:00") ? UTC : name!;
}

export async function settingObstacles(old: Session): Promise<(string | undefined)[]> {
    const zone = await zoneOf(old);
    const changed = zone === UTC ? [] : ["time_zone"];
    for (const [setting, value] of Object.entries(DEFAULTS)) {
        if ((await old.value(`SELECT @@global.${setting}`)) !== value) changed.push(setting);
    }
    if (changed.length === 0) return [];
    const { tables, indexes } = await dependentsOf(old);
    return [
        about(
            indexes,
            (names) =>
                `the indexes ${names} are on an expression or a virtual column, which replication may compute without the server's ${changed.join(" and ")}: index a STORED column instead, or create them after the cutover`,
        ),
        // The log names the zone SYSTEM, and a member would take its own for it.
        about(
            zone === "SYSTEM" ? tables : [],
            (names) =>
                `${names} may compute a column or a check in the time zone of the server's machine: SET GLOBAL time_zone to its name or offset, and reconnect the clients`,
        ),
    ];
}

export const zoneNote = async (old: Session): Promise<string | undefined> =>
    about(
        (await dependentsOf(old)).indexes,
        (names) =>
            `the indexes ${names} may depend on the time zone or another setting: if any client changes one, ALTER TABLE ... FORCE after the cutover, and index a STORED column instead`,
    );
