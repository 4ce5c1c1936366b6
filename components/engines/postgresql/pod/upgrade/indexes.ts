// The indexes that the new version computes in another way. Until such an index is rebuilt, it is marked invalid, so no query uses it. One
// that enforces a constraint could still let a duplicate in. So its database takes no clients until then.
//
// Hiding and closing change only the catalogue. A rebuild must wait for the commit: it truncates a file that the old data shares.

import { quoteString } from "../sql";
import { type AskNames, DATABASES } from "./databases";

const IS_ENFORCING = "(indisunique OR indisexclusion)";

/** The text types of extensions, such as citext, and all types that contain one. */
const TEXT_TYPES = `WITH RECURSIVE parts (whole, part) AS (
        SELECT oid, coalesce(nullif(typbasetype, 0), typelem) FROM pg_type WHERE oid >= 16384
        UNION ALL SELECT reltype, atttypid FROM pg_class c JOIN pg_attribute ON attrelid = c.oid WHERE reltype >= 16384 AND attnum > 0
        UNION ALL SELECT unnest(ARRAY[rngtypid, rngmultitypid]), rngsubtype FROM pg_range
    ), text_types (type) AS (
        SELECT oid FROM pg_type WHERE oid >= 16384 AND typtype = 'b' AND typcategory = 'S'
        UNION SELECT whole FROM parts JOIN text_types ON part = type
    ) SELECT type FROM text_types`;

/** The operator classes of extensions that do not look at the letters of a text. Their indexes can take hours to build. */
const CLASSES_WITHOUT_TEXT = `SELECT objid FROM pg_depend JOIN pg_extension e ON e.oid = refobjid WHERE classid = 'pg_opclass'::regclass AND deptype = 'e'
    AND extname IN ('bloom', 'btree_gin', 'btree_gist', 'cube', 'hstore', 'intarray', 'isn', 'postgis', 'seg', 'vector')`;

/**
 * Each major version has newer Unicode tables, and 18 splits text into words by another locale than 17. [Seen: a unique index on upper()
 * accepted a duplicate, and a full-text index missed a row.] A list of the functions that use them is never complete. So an index is rebuilt
 * if it calls any function on text, JSON or XML other than a comparison or the reading of a field, or any function that is not PostgreSQL's.
 * SQL/JSON and the casts to tsvector (3614) and tsquery (3615) count as such functions.
 * Also rebuilt is one with an operator class of an extension, as for trigrams and ltree, and one that may read a column of {@link TEXT_TYPES}.
 */
const STALE = String.raw`SELECT json_build_array(c.oid::bigint, ${IS_ENFORCING}, (SELECT json_build_array(oid::bigint, datconnlimit)
        FROM pg_database WHERE datname = current_database()))::text AS name
    FROM pg_index i JOIN pg_class c ON c.oid = indexrelid
    WHERE c.oid >= 16384 AND relkind = 'i' AND relpersistence <> 't' AND indisvalid AND (
        EXISTS (SELECT FROM regexp_matches(concat(indexprs, indpred), ':(?:op)?funcid (\d+)', 'g') AS called (id) JOIN pg_proc p ON p.oid = id[1]::oid
            WHERE p.oid >= 16384 OR proname !~ '^(text|bpchar|name)_?(eq|ne|lt|le|gt|ge|cat)$|^jsonb?_(object_field|array_element|extract_path)(_text)?$'
                AND proargtypes::oid[] && '{text,bpchar,name,json,jsonb,xml}'::regtype[]::oid[])
        OR concat(indexprs, indpred) ~ 'JSONEXPR|:resulttype 361[45] '
        OR EXISTS (SELECT FROM unnest(indclass) AS class WHERE class >= 16384 AND class NOT IN (${CLASSES_WITHOUT_TEXT}))
        OR EXISTS (SELECT FROM pg_attribute WHERE atttypid IN (${TEXT_TYPES})
            AND (attrelid = c.oid OR attrelid = indrelid AND (attnum = ANY (indkey) OR indexprs IS NOT NULL OR indpred IS NOT NULL))))`;

/** What is hidden and closed. It has OIDs, because owners can change names. */
export interface Hidden {
    readonly indexes: readonly number[];
    /** Each closed database, with the connection limit that it had. */
    readonly closed: readonly (readonly [database: number, limit: number])[];
}

export async function findStale(ask: AskNames): Promise<Hidden> {
    const [indexes, closed] = [[] as number[], new Map<number, number>()];
    for (const database of await ask("postgres", DATABASES)) {
        for (const row of await ask(database, STALE)) {
            const [index, isEnforcing, limit] = JSON.parse(row) as [
                number,
                boolean,
                [number, number],
            ];
            indexes.push(index);
            if (isEnforcing) closed.set(...limit);
        }
    }
    return { indexes, closed: [...closed] };
}

const isAmong = (indexes: readonly number[]): string =>
    `indexrelid = ANY (${quoteString(`{${indexes.join()}}`)}::oid[])`;

/** The limit does not apply to superusers. */
async function setLimit(ask: AskNames, database: number, limit: number): Promise<void> {
    const query = `SELECT format('ALTER DATABASE %I CONNECTION LIMIT ${limit}', datname) AS name FROM pg_database WHERE oid = ${database}`;
    for (const statement of await ask("postgres", query)) await ask("postgres", statement);
}

export async function hide(ask: AskNames, { indexes, closed }: Hidden): Promise<void> {
    for (const database of indexes.length > 0 ? await ask("postgres", DATABASES) : [])
        await ask(database, `UPDATE pg_index SET indisvalid = false WHERE ${isAmong(indexes)}`);
    for (const [database] of closed) await setLimit(ask, database, 0);
}

/** Selects the statements for the indexes that are still hidden. A rebuild makes an index valid, or replaces it. */
const rebuilding = (indexes: readonly number[], how: string, condition = "true"): string =>
    `SELECT format('REINDEX INDEX %s%s', ${how}, c.oid::regclass) AS name FROM pg_index JOIN pg_class c ON c.oid = indexrelid
        WHERE NOT indisvalid AND ${isAmong(indexes)} AND ${condition} ORDER BY NOT indisunique, relpages`;

/**
 * Rebuilds the indexes that keep a database closed, and opens it. It also opens if a rebuild fails, because only its clients can remove
 * a duplicate. {@link rebuildingRest} has that index again.
 */
export async function reopen(ask: AskNames, { indexes, closed }: Hidden): Promise<void> {
    for (const [id, limit] of closed) {
        for (const database of await ask("postgres", `${DATABASES} AND oid = ${id}`)) {
            for (const statement of await ask(database, rebuilding(indexes, "''", IS_ENFORCING))) {
                // If the server is gone, the next leader begins again.
                await ask(database, statement).catch(() => ask("postgres", DATABASES));
            }
        }
        await setLimit(ask, id, limit);
    }
}

/** What REINDEX CONCURRENTLY leaves when it fails or is killed. */
const LEFTOVERS = `SELECT format('DROP INDEX CONCURRENTLY IF EXISTS %s', c.oid::regclass) AS name FROM pg_index JOIN pg_class c ON c.oid = indexrelid
    WHERE NOT indisvalid AND relname ~ '_cc(new|old)[0-9]*$' AND relnamespace <> 'pg_toast'::regnamespace`;

/** Queries for the statements that rebuild the other indexes while clients write. A leftover may have the OID of a hidden index. */
export const rebuildingRest = ({ indexes }: Hidden): string[] => [
    LEFTOVERS,
    rebuilding(indexes, "CASE WHEN NOT indisexclusion THEN 'CONCURRENTLY ' END"),
    LEFTOVERS,
];
