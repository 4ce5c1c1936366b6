// Describes the old and the new database for the comparison.
//
// A server prints views, conditions and defaults from their parsed form. That text differs between releases, and can change by a dump. So
// the copy records each pair of such texts that differ although one was made from the other. Later a pair counts as equal only while both
// texts are as recorded.

import { createHash } from "node:crypto";
import type { Both, Descriptions } from "../../../../../pod/backup/migration/link";
import { about } from "../../../../../pod/backup/migration/source";
import { REINDEXING } from "./dump";
import { majorOfServer } from "./obstacles";

import { HAS_XML, notOfExtension, relations, SYSTEM_SCHEMAS } from "./relations";
import { describeRoles, newName, notesOnRoles, planRoles, rolesOf, withoutOwn } from "./roles";
import { ORDER, type Property, propertiesOf, PROVIDED } from "./schema";
import type { Session } from "./session";
import { describeSettings, storedSettings } from "./settings";
import { holdersOfServerRights } from "./system-rights";

const hasMaintain = async (old: Session) => (await majorOfServer(old)) >= 17;

export async function propertiesOfOld(old: Session): Promise<Property[]> {
    const roles = await old.column("SELECT rolname FROM pg_roles");
    const names = Object.fromEntries(roles.map((name) => [name, newName(name)]));
    return propertiesOf(old, { names, hasMaintain: await hasMaintain(old) });
}

export const propertiesOfNew = async (sessions: Both<Session>): Promise<Property[]> =>
    propertiesOf(sessions.new, { names: {}, hasMaintain: await hasMaintain(sessions.old) });

const hashOf = (...texts: readonly string[]) =>
    createHash("sha256").update(JSON.stringify(texts)).digest("hex");

/** The hashes of the printed texts that differ. `before` must be what the dump had. */
export function pairsOf(before: readonly Property[], after: readonly Property[]): string[] {
    const current = new Map(after.map(({ key, value }) => [key, value]));
    return before.flatMap(({ key, value, isPrinted }) => {
        const other = current.get(key) ?? value;
        return isPrinted && other !== value ? hashOf(key, value, other) : [];
    });
}

const TOKEN = /'(?:[^']|'')*'|"(?:[^"]|"")*"|\d[\w.]*|[\w$]+|\S/gu;
const isName = (token: string | undefined): boolean => /^["a-z_]/.test(token ?? "");

/** From PostgreSQL 16 on, a query of one table is printed without that table's name before each column. */
function isSameQuery(older: string, newer: string): boolean {
    const [long, short] = [older.match(TOKEN) ?? [], newer.match(TOKEN) ?? []];
    let at = 0;
    for (const [place, token] of short.entries()) {
        const isColumn =
            isName(token) &&
            ![".", "("].includes(short[place + 1]!) &&
            !["FROM", "JOIN", "ONLY", "COLLATE", ".", ":"].includes(short[place - 1]!);
        if (isColumn && isName(long[at]) && long[at + 1] === ".") at += 2;
        if (long[at++] !== token) return false;
    }
    return at === long.length;
}

/** `before` are the old database's properties, if they were read earlier. */
export async function describe(
    sessions: Both<Session>,
    application: string,
    pairs: ReadonlySet<string>,
    before?: readonly Property[],
): Promise<Descriptions> {
    const roles = {
        old: await rolesOf(sessions.old),
        new: withoutOwn(await rolesOf(sessions.new)),
    };
    const [theirs, ours] = [
        before ?? (await propertiesOfOld(sessions.old)),
        await propertiesOfNew(sessions),
    ];
    const settings = await describeSettings(sessions);
    const known = new Set(theirs.map(({ key }) => key));
    const current = new Map([
        ...ours
            .filter(({ key }) => known.has(key) || !key.startsWith(PROVIDED))
            .map(({ key, value }) => [key, value] as const),
        ...describeRoles(roles.new, (name) => name),
        ...settings.new,
    ]);
    const qualifiesColumns = (await majorOfServer(sessions.old)) < 16;
    const translated = theirs.map(({ key, value, isPrinted }) => {
        const other = current.get(key) ?? value;
        const isView = qualifiesColumns && /^(materialized )?view .*: definition$/s.test(key);
        const isEqual =
            isPrinted &&
            other !== value &&
            (pairs.has(hashOf(key, value, other)) || (isView && isSameQuery(value, other)));
        return [key, isEqual ? other : value] as const;
    });
    const reordered = theirs.filter(
        ({ key, value }) => key.endsWith(ORDER) && (current.get(key) ?? value) !== value,
    );
    const notes = [
        about(
            reordered.map(({ key }) => key.slice(0, -ORDER.length)),
            (names) =>
                `the columns of ${names} have another order here: every INSERT and COPY must name its columns, and SELECT * differs`,
        ),
        ...notesOnRoles(roles.old, application),
        ...(await notesOnData(sessions.old)),
    ];
    return {
        old: new Map([
            ...translated,
            ...describeRoles(planRoles(roles.old, application), newName),
            ...settings.old,
        ]),
        new: current,
        notes: notes.filter((note) => typeof note === "string"),
    };
}

/** Tables with a stored column that a function of the database computes. COPY cannot read such a column. */
const COMPUTED = `relkind = 'r' AND EXISTS (SELECT FROM pg_attrdef JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)
    WHERE adrelid = c.oid AND attgenerated = 's' AND EXISTS (SELECT FROM pg_depend WHERE refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass) AND refobjid >= 16384
        AND (objid = pg_attrdef.oid OR (objid, objsubid) = (c.oid, attnum::int))))`;

/** The functions of indexes and materialized views that look names up when they run, and have no search_path of their own. */
const WITHOUT_PATH = `SELECT DISTINCT p.oid::regprocedure::text FROM pg_proc p JOIN pg_language l ON l.oid = prolang
    JOIN pg_depend ON (refclassid, refobjid) = (p.tableoid, p.oid) LEFT JOIN pg_rewrite w ON (classid, objid) = (w.tableoid, w.oid)
    JOIN pg_class c ON c.oid = coalesce(ev_class, CASE classid WHEN 'pg_class'::regclass THEN objid END)
    WHERE relkind IN ('i', 'm') AND lanpltrusted AND prosqlbody IS NULL AND coalesce(proconfig::text, '') !~ 'search_path=' ORDER BY 1`;

/**
 * The users that pg_hba.conf does not let into this database from every address. The first rule that matches a login decides. A regular
 * expression begins with a slash, and a group with a plus.
 */
const CONFINED = `SELECT rolname::text FROM pg_roles r WHERE rolcanlogin AND oid >= 16384 AND has_database_privilege(oid, current_database(), 'CONNECT')
    AND (SELECT auth_method <> 'reject' FROM pg_hba_file_rules WHERE error IS NULL AND type IN ('host', 'hostssl')
        AND (auth_method = 'reject' OR address = 'all' OR netmask IN ('0.0.0.0', '::'))
        AND EXISTS (SELECT FROM unnest(database) AS d WHERE CASE WHEN d LIKE '/%' THEN current_database() ~ substr(d, 2)
            WHEN d = 'sameuser' THEN rolname = current_database() ELSE d IN ('all', current_database()) END)
        AND EXISTS (SELECT FROM unnest(user_name) AS u WHERE CASE WHEN u LIKE '/%' THEN rolname ~ substr(u, 2)
            WHEN u LIKE '+%' THEN pg_has_role(r.oid, to_regrole(quote_ident(substr(u, 2))), 'MEMBER') ELSE u IN ('all', rolname) END)
        LIMIT 1) IS NOT TRUE ORDER BY 1`;

async function notesOnData(old: Session) {
    const parameters =
        (await majorOfServer(old)) < 15
            ? []
            : await old.column("SELECT parname FROM pg_parameter_acl");
    const mayRead = (view: string, source: string) =>
        old.value<boolean>(
            `SELECT has_function_privilege('${source}()', 'EXECUTE') AND has_table_privilege('${view}', 'SELECT')`,
        );
    return [
        about(
            await holdersOfServerRights(old),
            (names) =>
                `the rights of ${names} to change the catalog, to read pg_subscription or the server's files, or to call dblink_connect_u do not come along: if you trust them, GRANT these after the cutover`,
        ),
        about(
            await old.column(
                "SELECT DISTINCT grantee::regrole::text FROM pg_init_privs, aclexplode(initprivs) WHERE grantee >= 16384 AND grantee <> grantor",
            ),
            (names) =>
                `the rights that default privileges gave ${names} on the objects of extensions do not come along: GRANT them after the cutover`,
        ),
        about(
            (await mayRead("pg_file_settings", "pg_show_all_file_settings"))
                ? await old.column(
                      "SELECT DISTINCT name FROM pg_file_settings WHERE name ~ '[.]' ORDER BY 1",
                  )
                : [],
            (names) =>
                `the server's settings ${names} do not come along, and are not compared: if applications need them, ALTER DATABASE ... SET them on both sides`,
        ),
        (await mayRead("pg_hba_file_rules", "pg_hba_file_rules"))
            ? about(
                  await old.column(CONFINED),
                  (names) =>
                      `pg_hba.conf confines ${names} to some addresses, and does not come along, so they can log in from every pod: set quorum:access.namespaces, or REVOKE CONNECT on the old database from those that must not`,
              )
            : "pg_hba.conf cannot be read, and does not come along, so every copied user can log in from every pod: set quorum:access.namespaces to restrict that",
        about(
            await relations(old, "relforcerowsecurity"),
            (names) =>
                `row-level security is forced on ${names} from the cutover on: until then only superusers can log in`,
        ),
        // Not an obstacle, because cloud providers may have such functions.
        about(
            await old.column(`SELECT oid::regprocedure::text FROM pg_proc o WHERE oid >= 16384 AND pronamespace IN (${SYSTEM_SCHEMAS})
                AND ${notOfExtension("pg_proc")}`),
            (names) =>
                `the functions ${names} are in a schema of the system, and do not come along: move them, or create them in the new cluster`,
        ),
        about(
            parameters,
            (names) =>
                `rights on the parameters ${names} do not come along: GRANT them after the cutover`,
        ),
        about(
            await relations(old, "relkind = 'm' AND relispopulated"),
            (names) =>
                `the materialized views ${names} have the rows of the copy, and are not compared: refresh them`,
        ),
        about(
            (await majorOfServer(old)) < 17 ? await old.column(WITHOUT_PATH) : [],
            (names) =>
                `from PostgreSQL 17 on, REFRESH, REINDEX and ANALYZE run the functions ${names} without a search_path: if they name objects without a schema, ALTER FUNCTION ... SET search_path`,
        ),
        (await old.value("SHOW server_encoding")).startsWith("EUC_") &&
            "text is copied and compared as UTF-8, so a character with two codes in this database's encoding gets one of them",
        about(
            await relations(old, HAS_XML),
            (names) =>
                `xml values in ${names} lose a declaration such as <?xml version="1.0"?>, as with pg_dump, and one with a blank line at its beginning refuses the cutover: to keep them as they are, change these columns to text`,
        ),
        about(
            (await old.column(REINDEXING)).length > 0 || (await relations(old, COMPUTED)).length > 0
                ? (await storedSettings(old)).flatMap(({ role, name }) =>
                      role !== null && name === "TimeZone" ? role : [],
                  )
                : [],
            (names) =>
                `${names} have their own time zone, but indexes and generated columns are computed in the database's: if their functions depend on it, REINDEX and UPDATE these tables after the cutover`,
        ),
        about(
            await relations(old, COMPUTED),
            (names) =>
                `the generated columns of ${names} are computed again, and their values are not compared`,
        ),
        about(
            await old.column(`SELECT oid::regclass::text FROM pg_class c WHERE relkind = 'r'
                AND EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')`),
            (names) =>
                `${names} belong to extensions: they have what pg_dump copies of them, and are not followed or compared`,
        ),
        about(
            await old.column(`SELECT pubname::text FROM pg_publication WHERE pubname !~ '^quorum_'
                UNION SELECT subname::text FROM pg_subscription WHERE subdbid = (SELECT oid FROM pg_database WHERE datname = current_database())`),
            (names) =>
                `the publications and subscriptions ${names} do not come along: create them after the cutover`,
        ),
    ];
}
