// What pg_upgrade leaves to the administrator: the versions of extensions, statistics that it does not carry over, and indexes on text.

import { messageOf } from "../../../../pod/log";
import type { Tools } from "../../../../pod/pod";
import { commandOf } from "./pg-upgrade";

/** Resolves to the column `name` of a statement's rows. */
export type AskNames = (database: string, statement: string) => Promise<string[]>;

export const DATABASES =
    "SELECT datname AS name FROM pg_database WHERE datallowconn AND datconnlimit <> -2";

/**
 * An empty schema in the database `postgres` says that these steps are still to do. It is part of the data, so it also reaches a cluster that
 * is restored or adopted before they are done.
 */
export const MARK = {
    create: "CREATE SCHEMA IF NOT EXISTS quorum_upgrade",
    find: "SELECT nspname AS name FROM pg_namespace WHERE nspname = 'quorum_upgrade'",
    drop: "DROP SCHEMA IF EXISTS quorum_upgrade",
};

/** pg_upgrade gives every extension to the superuser, and no statement changes the owner of one. OIDs of roles stay the same. */
const OWNERS = `SELECT format('WITH e AS (UPDATE pg_extension SET extowner = %s WHERE extname = %L RETURNING tableoid, oid, extowner)
        INSERT INTO pg_shdepend SELECT d.oid, e.tableoid, e.oid, 0, %L::regclass, extowner, %L FROM e, pg_database d WHERE datname = current_database()',
    extowner, extname, 'pg_authid', 'o') AS name FROM pg_extension WHERE extowner >= 16384`;

/** Asks the old server who owns its extensions. Resolves to a function that gives them back on the new one, before any client is there. */
export async function readOwners(old: AskNames): Promise<(next: AskNames) => Promise<void>> {
    const statements: (readonly [database: string, statement: string])[] = [];
    for (const database of await old("postgres", DATABASES)) {
        for (const statement of await old(database, OWNERS)) statements.push([database, statement]);
    }
    return async (next) => {
        for (const each of statements) await next(...each);
    };
}

/** vacuumdb and autovacuum leave partitioned tables out. */
const PARENTS = `SELECT format('ANALYZE ONLY %s', oid::regclass) AS name FROM pg_class
    WHERE relkind = 'p' AND oid IN (SELECT stxrelid FROM pg_statistic_ext)`;

const EXTENSION_UPDATES = `SELECT format('ALTER EXTENSION %I UPDATE', name) AS name FROM pg_available_extensions
    WHERE installed_version <> default_version`;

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
const REINDEXING = String.raw`SELECT format('REINDEX INDEX %s%s', CASE WHEN NOT indisexclusion THEN 'CONCURRENTLY ' END, c.oid::regclass) AS name
    FROM pg_index i JOIN pg_class c ON c.oid = indexrelid
    WHERE c.oid >= 16384 AND relkind = 'i' AND relpersistence <> 't' AND indisvalid AND (
        EXISTS (SELECT FROM regexp_matches(concat(indexprs, indpred), ':(?:op)?funcid (\d+)', 'g') AS called (id) JOIN pg_proc p ON p.oid = id[1]::oid
            WHERE p.oid >= 16384 OR proname !~ '^(text|bpchar|name)_?(eq|ne|lt|le|gt|ge|cat)$|^jsonb?_(object_field|array_element|extract_path)(_text)?$'
                AND proargtypes::oid[] && '{text,bpchar,name,json,jsonb,xml}'::regtype[]::oid[])
        OR concat(indexprs, indpred) ~ 'JSONEXPR|:resulttype 361[45] '
        OR EXISTS (SELECT FROM unnest(indclass) AS class WHERE class >= 16384 AND class NOT IN (${CLASSES_WITHOUT_TEXT}))
        OR EXISTS (SELECT FROM pg_attribute WHERE atttypid IN (${TEXT_TYPES})
            AND (attrelid = c.oid OR attrelid = indrelid AND (attnum = ANY (indkey) OR indexprs IS NOT NULL OR indpred IS NOT NULL))))
    ORDER BY NOT indisunique, relpages`;

/** What REINDEX CONCURRENTLY leaves when it fails or is killed. */
const LEFTOVERS = `SELECT format('DROP INDEX CONCURRENTLY IF EXISTS %s', c.oid::regclass) AS name FROM pg_index JOIN pg_class c ON c.oid = indexrelid
    WHERE NOT indisvalid AND relname ~ '_cc(new|old)[0-9]*$' AND relnamespace <> 'pg_toast'::regnamespace`;

/** The most failures that are named. The cluster record stores them. */
const MOST_NOTES = 20;

/**
 * Does these steps as the superuser, while clients may write. Resolves to a sentence for each one that has failed. An owner's view can make
 * the update of an extension fail, and that must not keep the database from its other updates.
 */
export async function finishUpgrade(
    tools: Tools,
    ask: AskNames,
    { major, sockets }: { readonly major: string; readonly sockets: string },
): Promise<string[]> {
    const notes: string[] = [];
    const attempt = (database: string, statement: string) =>
        ask(database, statement).catch(async (error: unknown) => {
            // If the server is gone, the next leader begins again.
            await ask("postgres", DATABASES);
            notes.push(
                `${statement} has failed in database ${JSON.stringify(database)} (${messageOf(error)}). Fix that, and run it there with quorum sql --admin`,
            );
        });
    const analysis = ["--all", "--analyze-only", "--missing-stats-only", "--quiet"];
    await tools
        .run(commandOf(major, "vacuumdb", `--host=${sockets}`, "--username=postgres", ...analysis))
        .catch((error: unknown) =>
            notes.push(
                `some statistics are missing (${messageOf(error)}). Run ANALYZE in each database`,
            ),
        );
    for (const query of [PARENTS, EXTENSION_UPDATES, REINDEXING, LEFTOVERS]) {
        for (const database of await ask("postgres", DATABASES)) {
            for (const statement of await ask(database, query)) await attempt(database, statement);
        }
    }
    const more = notes.splice(MOST_NOTES).length;
    return more === 0
        ? notes
        : [...notes, `${more} more have failed: see the log of the primary's server`];
}
