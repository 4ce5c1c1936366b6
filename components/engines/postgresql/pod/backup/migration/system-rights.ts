// Rights on the objects of the system and of extensions, as far as somebody has granted or revoked them.

import type { Session } from "./session";

/** Catalog -> the prefix of its columns, and its kind for `acldefault`. */
const CATALOGS = {
    pg_proc: ["pro", "f"],
    pg_class: ["rel", "r"],
    pg_type: ["typ", "T"],
    pg_namespace: ["nsp", "n"],
    pg_language: ["lan", "l"],
    pg_foreign_data_wrapper: ["fdw", "F"],
    pg_foreign_server: ["srv", "S"],
} as const;

/** Every object and column with its rights, and those that it was created with. */
const WITH_RIGHTS = [
    ...Object.entries(CATALOGS).map(
        ([catalog, [prefix, kind]]) =>
            `SELECT o.tableoid AS catalog, oid, 0 AS part, ${prefix}owner AS owner, ${prefix}acl AS rights,
                coalesce(initprivs, acldefault('${kind}', ${prefix}owner)) AS first
            FROM ${catalog} o LEFT JOIN pg_init_privs ON (classoid, objoid, objsubid) = (o.tableoid, oid, 0) WHERE ${prefix}acl IS NOT NULL`,
    ),
    `SELECT c.tableoid, oid, attnum, relowner, attacl, initprivs FROM pg_class c JOIN pg_attribute ON attrelid = oid
        LEFT JOIN pg_init_privs ON (classoid, objoid, objsubid) = (c.tableoid, oid, attnum::int) WHERE coalesce(attacl, initprivs) IS NOT NULL`,
].join(" UNION ALL ");

const listed = (list: string) =>
    `SELECT grantee, privilege_type, is_grantable FROM aclexplode(${list})`;

/** The rights that differ from the first ones, of the objects that meet a condition. */
export const changedRights = (condition: string): string =>
    `SELECT * FROM (${WITH_RIGHTS}) AS o,
        LATERAL (SELECT 'granted' AS change, * FROM (${listed("rights")} EXCEPT ${listed("first")}) AS granted
            UNION ALL SELECT 'revoked', * FROM (${listed("first")} EXCEPT ${listed("rights")}) AS revoked) AS changes
    WHERE grantee <> owner AND privilege_type <> 'MAINTAIN' AND ${condition}`;

/** A condition on {@link changedRights}: PUBLIC has this right too. */
export const ADDS_NOTHING = `(change = 'granted' AND grantee <> 0 AND NOT is_grantable
    AND EXISTS (SELECT FROM aclexplode(rights) AS held WHERE held.grantee = 0 AND held.privilege_type = changed.privilege_type))`;

/**
 * A condition on {@link changedRights}: the right runs a function of an extension as a superuser, changes the catalog, or reads or writes the server's files or its subscriptions. Its holder
 * could become a superuser, or read the password of the old server's administrator. So it does not come along.
 */
export const OPENS_SERVER = `(change = 'granted' AND CASE catalog
    WHEN 'pg_class'::regclass THEN oid = 'pg_subscription'::regclass OR privilege_type <> 'SELECT'
        AND oid IN (SELECT oid FROM pg_class WHERE relnamespace = 'pg_catalog'::regnamespace AND oid < 16384)
    WHEN 'pg_proc'::regclass THEN oid IN (SELECT oid FROM pg_proc WHERE prolang IN (SELECT oid FROM pg_language WHERE lanname IN ('internal', 'c'))
        AND (prosecdef OR proname ~ '^(pg_(read_(binary_)?file|ls_dir|stat_file|get_wal_block_info)|lo_(import|export))'))
    WHEN 'pg_namespace'::regclass THEN oid = 'pg_catalog'::regnamespace AND privilege_type = 'CREATE'
    ELSE false END)`;

const HOLDER = "CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END";

/** The roles that have a right of {@link OPENS_SERVER}. */
export const holdersOfServerRights = (session: Session): Promise<string[]> =>
    session.column(
        `SELECT DISTINCT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE pg_get_userbyid(grantee)::text END FROM (${changedRights(OPENS_SERVER)}) AS opening`,
    );

export async function revokeServerRights(superuser: Session): Promise<void> {
    const statements =
        await superuser.column(`SELECT DISTINCT format('REVOKE %s %s ON %s FROM %s CASCADE;', privilege_type,
            (SELECT format('(%I)', attname) FROM pg_attribute WHERE (attrelid, attnum) = (oid, part)),
            CASE catalog WHEN 'pg_proc'::regclass THEN 'FUNCTION ' || oid::regprocedure
                WHEN 'pg_namespace'::regclass THEN 'SCHEMA ' || oid::regnamespace ELSE oid::regclass::text END, ${HOLDER})
        FROM (${changedRights(OPENS_SERVER)}) AS opening`);
    await superuser.run(statements.join(""));
}
