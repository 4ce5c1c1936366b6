// The query that compares a running server with quorum:settings. The server often starts with another value than its option file has, and
// at most logs a warning: because of another setting, the size of its buffer pool, or its limit of open files.

import { nameOfToday } from "./settings";

/** The units to which the server rounds a size down, in bytes (block sizes in the manual's list of variables). */
const BLOCKS = [128, 512, 1024, 4096, 8192, 1 << 20].map(BigInt);
const IS_SIZE = /_size$|_length$|^thread_stack$|^innodb_redo_log_capacity$/;

/** The server shows only this many characters of a value. */
const LONGEST = 1024;

/** The refusal of settings lets no quote and no backslash pass. */
const text = (value: string): string => `_utf8mb4"${value}"`;

function numberCondition(name: string, digits: string, unit: string): string {
    const factor = 1024n ** BigInt(unit === "" ? 0 : "kmgtpe".indexOf(unit) + 1);
    const wanted = BigInt(digits) * factor;
    const rounded = IS_SIZE.test(name) ? BLOCKS.map((block) => wanted - (wanted % block)) : [];
    const accepted = new Set([wanted, ...rounded.filter((size) => size > 0n)]);
    // The server takes more files if its other settings need them.
    const relation = name === "open_files_limit" ? `>= ${wanted}` : `IN (${[...accepted].join()})`;
    // A number can also be the position of a word in a list, which the server does not show.
    return `CASE WHEN v REGEXP '^[0-9.]+$' THEN CAST(v AS DECIMAL(30, 6)) ${relation}
        WHEN v IN ('on', 'off') THEN v = '${wanted === 0n ? "off" : "on"}' ELSE TRUE END`;
}

/** The server shows a list in its own order. It adds the other switches of optimizer_switch, and the parts of a combined SQL mode. */
function listCondition(value: string): string {
    const items = [...new Set(value.replaceAll(" ", "").split(","))].filter(Boolean);
    const isPart = items.some((item) => /=|^(ansi|traditional|default)$/.test(item));
    const conditions = items
        .filter((item) => !/(^|=)default$/.test(item))
        .map((item) => `FIND_IN_SET(${text(item)}, v)`);
    const length = `CHAR_LENGTH(v) = CHAR_LENGTH(${text(items.join())})`;
    return [...conditions, isPart ? "TRUE" : length].join(" AND ");
}

/** A condition that holds when `v`, the server's value in lower case and without spaces, is the wanted one. */
function conditionOf(name: string, written: string): string {
    const value = written
        .toLowerCase()
        .replace(/^utf8(?=_|$)/, "utf8mb3")
        .replace(/^([+-])(\d:\d\d)$/, "$10$2")
        .replace(/^-00:00$/, "+00:00");
    // The server chooses these values itself, or does not show them.
    const isAutomatic =
        value === "-1" || (value === "0" && /^(back_log|open_files_limit)$/.test(name));
    if (isAutomatic || name.startsWith("innodb_monitor_") || value.length >= LONGEST) return "TRUE";
    if (/^(on|true)$/.test(value)) return "v IN ('on', '1')";
    if (/^(off|false)$/.test(value)) return "v IN ('off', '0')";
    if (/^\d*\.\d+$/.test(value)) return `ABS(v - ${value}) < 0.000001`;
    const number = /^(\d+)([kmgtpe]?)$/.exec(value);
    return number ? numberCondition(name, number[1]!, number[2]!) : listCondition(value);
}

/**
 * Selects a clause for each setting that is not in force. The query ends with a condition, so that pod/settings.ts can add more. It does
 * not compare options that are no variables of the server.
 */
export function differencesQuery(settings: Readonly<Record<string, string>>): string {
    const rows = Object.entries(settings).map(([key, value]) => {
        const name = key === "default_time_zone" ? "time_zone" : nameOfToday(key);
        return `SELECT variable_name, CONCAT('${key} is ', QUOTE(variable_value), ' and not ', QUOTE(${text(value)})) AS clause
    FROM running WHERE variable_name = '${name}' AND NOT (${conditionOf(name, value)})`;
    });
    return `WITH running AS (SELECT variable_name, variable_value, LOWER(REPLACE(variable_value, ' ', '')) AS v
    FROM performance_schema.global_variables)
SELECT clause AS text FROM (${rows.join("\nUNION ALL ")}) AS differences
JOIN performance_schema.variables_info USING (variable_name) WHERE variable_source <> 'PERSISTED'
`;
}
