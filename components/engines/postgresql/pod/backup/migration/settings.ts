// The settings that clients of the database get: those of ALTER DATABASE and ALTER ROLE, and those of the server that change results.

import { createHash } from "node:crypto";
import { messageOf } from "../../../../../pod/log";
import type { Both } from "../../../../../pod/backup/migration/link";
import { about } from "../../../../../pod/backup/migration/source";
import { isOwn, newName } from "./roles";
import type { Property } from "./schema";
import type { Session } from "./session";
import { quoteName } from "../../sql";

/** The settings by which one statement gives different results on two servers. */
const BEHAVIOUR = [
    ...[
        "TimeZone",
        "DateStyle",
        "IntervalStyle",
        "timezone_abbreviations",
        "search_path",
        "default_text_search_config",
    ],
    ...[
        "lc_monetary",
        "lc_numeric",
        "lc_time",
        "default_transaction_isolation",
        "standard_conforming_strings",
        "backslash_quote",
    ],
    ...[
        "bytea_output",
        "extra_float_digits",
        "array_nulls",
        "transform_null_equals",
        "xmloption",
        "xmlbinary",
    ],
];

/** Values with the same effect. */
const normal = (value: string): string =>
    value
        .replace(/^(Etc\/)?(UTC|GMT|UCT|Universal|Zulu)$/, "UTC")
        .replace(/^(C\.UTF-?8|POSIX)$/i, "C");

/** One setting of ALTER DATABASE or ALTER ROLE. */
interface Stored {
    /** `null`: of all roles. */
    readonly role: string | null;
    /** False: in all databases. */
    readonly isOfDatabase: boolean;
    readonly name: string;
    readonly value: string;
}

export const storedSettings = (session: Session): Promise<Stored[]> =>
    session.rows(`SELECT rolname AS role, setdatabase <> 0 AS "isOfDatabase", split_part(one, '=', 1) AS name,
            substr(one, strpos(one, '=') + 1) AS value
        FROM pg_db_role_setting LEFT JOIN pg_roles r ON r.oid = setrole, unnest(setconfig) AS one
        WHERE setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())) ORDER BY 1, 2, 3`);

/** The values with which this session began. A setting of the session's own role hides the value that others get, and is left out. */
async function behaviourOf(session: Session): Promise<Map<string, string>> {
    const rows = await session.rows<{ name: string; value: string }>(
        `SELECT name, reset_val AS value FROM pg_settings WHERE name = ANY ($1) AND NOT EXISTS (SELECT FROM pg_db_role_setting,
            unnest(setconfig) AS one WHERE pg_get_userbyid(setrole) = session_user AND split_part(one, '=', 1) = name
            AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())))`,
        BEHAVIOUR,
    );
    return new Map(rows.map(({ name, value }) => [name, normal(value)]));
}

/** The settings whose value for other clients is not known. A server's own search_path is rare, and an administrator's is not. */
export async function hiddenSettings(old: Session): Promise<string[]> {
    const [known, stored] = [await behaviourOf(old), await storedSettings(old)];
    const isStored = (name: string) => stored.some((one) => one.role === null && one.name === name);
    return BEHAVIOUR.filter(
        (name) => name !== "search_path" && !known.has(name) && !isStored(name),
    );
}

/** Gives the new database the old server's behaviour. Resolves to the obstacles. */
export async function copyBehaviour(
    old: Session,
    target: Session,
    database: string,
): Promise<string[]> {
    const own = await behaviourOf(target);
    const obstacles: string[] = [];
    // The administrator's own setting may hide one of the database.
    const stored = (await storedSettings(old)).filter(
        ({ role, name }) => role === null && BEHAVIOUR.includes(name),
    );
    const wanted = new Map([
        ...stored.map(({ name, value }) => [name, normal(value)] as const),
        ...(await behaviourOf(old)),
    ]);
    for (const [name, value] of wanted) {
        if (own.get(name) === value) continue;
        await target
            .rows("SELECT set_config($1, $2, false)", name, value)
            .then(() =>
                target.run(`ALTER DATABASE ${quoteName(database)} SET ${name} FROM CURRENT`),
            )
            .catch((error: unknown) =>
                obstacles.push(
                    `quorum:image cannot have its ${name} (${messageOf(error)}): change it for the old database, or name another image`,
                ),
            );
    }
    return obstacles;
}

/** The obstacles from time zones and locales that the image lacks. A role would get the default in silence, and a view would fail. */
export async function missingValues(
    old: Session,
    target: Session,
    definitions: readonly Property[],
) {
    const roles: string[] = [];
    for (const { role, name, value } of await storedSettings(old)) {
        if (role === null || !/^(TimeZone|timezone_abbreviations|lc_)/.test(name)) continue;
        await target
            .rows("SELECT set_config($1, $2, true)", name, value)
            .catch(() => roles.push(`${name} ${value} of role ${role}`));
    }
    const zones = "SELECT lower(name) FROM pg_timezone_names";
    const known = new Set(await target.column(zones));
    const missing = (await old.column(zones)).filter((zone) => !known.has(zone));
    const using = definitions.filter(({ value }) =>
        [...value.toLowerCase().matchAll(/'([a-z]+\/[\w/+-]+)'/g)].some(([, zone]) =>
            missing.includes(zone!),
        ),
    );
    return [
        about(
            roles,
            (names) =>
                `quorum:image lacks the ${names}: change that setting, or name another image`,
        ),
        about(
            [...new Set(using.map(({ key }) => key.split(":")[0]!))],
            (names) =>
                `${names} name a time zone that quorum:image lacks: use its current name, such as America/New_York for US/Eastern`,
        ),
    ];
}

/**
 * Copies the stored settings, after the roles have their new names. It writes the catalog, because ALTER ... SET would
 * need each value in the syntax of its type.
 */
export async function copyStored(old: Session, target: Session, database: string): Promise<void> {
    const settings = (await storedSettings(old)).map((one) => ({
        ...one,
        role: one.role && newName(one.role),
    }));
    for (const { role, isOfDatabase, name, value } of settings) {
        await target.rows(
            `WITH place AS (SELECT coalesce((SELECT oid FROM pg_database WHERE datname = $1), 0) AS database,
                    CASE WHEN $2::text IS NULL THEN 0 ELSE (SELECT oid FROM pg_roles WHERE rolname = $2) END AS role),
                earlier AS (DELETE FROM pg_db_role_setting USING place WHERE (setdatabase, setrole) = (database, role) RETURNING setconfig)
            INSERT INTO pg_db_role_setting SELECT database, role,
                ARRAY(SELECT one FROM earlier, unnest(setconfig) AS one WHERE split_part(one, '=', 1) <> $3) || ($3::text || '=' || $4) FROM place`,
            ...[isOfDatabase ? database : null, role, name, value],
        );
    }
}

/** Applications keep secrets in settings of their own, and a difference is printed. */
const shown = (name: string, value: string): string =>
    name.includes(".") ? createHash("sha512").update(value).digest("hex") : value;

export async function describeSettings(sessions: Both<Session>): Promise<Both<[string, string][]>> {
    const behaviour = {
        old: await behaviourOf(sessions.old),
        new: await behaviourOf(sessions.new),
    };
    const known = [...behaviour.old.keys()].filter((name) => behaviour.new.has(name));
    const describe = async (side: "old" | "new", rename: (name: string) => string) => [
        ...known.map((name): [string, string] => [`setting ${name}`, behaviour[side].get(name)!]),
        ...(await storedSettings(sessions[side]))
            .filter(({ role, name }) =>
                role === null ? !known.includes(name) : !isOwn(rename(role)),
            )
            .map(({ role, isOfDatabase, name, value }): [string, string] => [
                `${role === null ? "" : `role ${rename(role)}: `}setting ${name} ${isOfDatabase ? "of the database" : "of all databases"}`,
                shown(name, value),
            ]),
    ];
    return { old: await describe("old", newName), new: await describe("new", (name) => name) };
}
