// A database's objects with their definitions, owners and rights, from its catalog.

import { IS_MARK, IS_MARKED } from "./forced";
import { TEMPORARY_LOGIN } from "./temporary-login";
import { unquoted } from "./keywords";
import { OPERATORS } from "./operators";
import { FOLLOWER } from "../../accounts";
import type { Session } from "./session";
import { ADDS_NOTHING, changedRights, OPENS_SERVER } from "./system-rights";

export interface Property {
    /** The object and its property, as in `table public.orders: column price`. */
    readonly key: string;
    readonly value: string;
    /** Whether the server has printed the value from a parsed form. Such a text can differ between releases, and after a dump. */
    readonly isPrinted: boolean;
}

const rights = (column: string, kind: string, owner: string) =>
    `coalesce(${column}, acldefault(${kind}, ${owner}))`;

/** A dump sorts the options of foreign objects. */
const sorted = (options: string) =>
    `ARRAY(SELECT one FROM unnest(${options}) AS one ORDER BY one COLLATE "C")::text`;

/** Catalog -> the expressions for an object's owner, its rights and its definition, and a condition. */
const CATALOGS: Record<
    string,
    { owner?: string; rights?: string; definition?: string; where?: string }
> = {
    pg_namespace: {
        owner: "nspowner",
        rights: rights("nspacl", "'n'", "nspowner"),
        where: "nspname !~ '^(pg_|information_schema$)'",
    },
    pg_class: {
        owner: "relowner",
        rights: rights(
            "relacl",
            `(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END)::"char"`,
            "relowner",
        ),
        definition: `concat_ws(' ', pg_get_partkeydef(o.oid), pg_get_expr(relpartbound, o.oid),
            CASE WHEN relkind IN ('v', 'm') THEN pg_get_viewdef(o.oid) END)`,
        where: "o.oid >= 16384 AND relkind NOT IN ('i', 'I', 't')",
    },
    pg_proc: {
        owner: "proowner",
        rights: rights("proacl", "'f'", "proowner"),
        definition: `CASE WHEN prokind <> 'a' THEN pg_get_functiondef(o.oid) ELSE (SELECT concat_ws(' ', aggkind, aggtransfn::regprocedure,
            aggfinalfn::regprocedure, aggcombinefn::regprocedure, aggserialfn::regprocedure, aggdeserialfn::regprocedure, aggmtransfn::regprocedure,
            aggminvtransfn::regprocedure, aggmfinalfn::regprocedure, aggsortop::regoperator, aggtranstype::regtype, aggmtranstype::regtype,
            aggnumdirectargs, aggfinalextra, aggmfinalextra, aggfinalmodify, aggmfinalmodify, quote_nullable(agginitval), quote_nullable(aggminitval)) FROM pg_aggregate WHERE aggfnoid = o.oid) END`,
    },
    pg_type: {
        owner: "typowner",
        rights: rights("typacl", "'T'", "typowner"),
        definition: `concat_ws(' ', typtype, format_type(nullif(typbasetype, 0), typtypmod), CASE WHEN typnotnull THEN 'NOT NULL' END,
            pg_get_expr(typdefaultbin, 0), nullif(typcollation, 0)::regcollation,
            (SELECT string_agg(quote_literal(enumlabel), ', ' ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = o.oid),
            (SELECT concat_ws(' ', rngsubtype::regtype, rngcollation::regcollation, opcname, rngcanonical, rngsubdiff) FROM pg_range
                JOIN pg_opclass ON pg_opclass.oid = rngsubopc WHERE rngtypid = o.oid))`,
    },
    // A dump installs the newest version of an extension.
    pg_extension: { where: "extname <> 'plpgsql'" },
    pg_operator: { owner: "oprowner", definition: "oprcode::regprocedure::text" },
    pg_opclass: { owner: "opcowner" },
    pg_opfamily: { owner: "opfowner" },
    pg_cast: { definition: "concat_ws(' ', castfunc::regprocedure, castcontext, castmethod)" },
    pg_collation: {
        owner: "collowner",
        definition: "(to_jsonb(o) - '{oid,collowner,collnamespace,collversion}'::text[])::text",
    },
    pg_conversion: { owner: "conowner" },
    pg_statistic_ext: { owner: "stxowner", definition: "pg_get_statisticsobjdef(o.oid)" },
    pg_ts_dict: { owner: "dictowner", definition: "dictinitoption" },
    pg_ts_config: {
        owner: "cfgowner",
        definition: `(SELECT string_agg(maptokentype || ' ' || mapdict::regdictionary, ', ' ORDER BY maptokentype, mapseqno)
            FROM pg_ts_config_map WHERE mapcfg = o.oid)`,
    },
    pg_foreign_server: {
        owner: "srvowner",
        rights: rights("srvacl", "'S'", "srvowner"),
        definition: sorted("srvoptions"),
    },
    pg_event_trigger: { where: `evtname NOT IN ('${FOLLOWER}', '${FOLLOWER}_login')` },
    pg_largeobject_metadata: { where: "true" },
};

/** What an extension has created belongs to a superuser. A dump also leaves out what somebody has added to an extension. */
const OBJECTS = Object.entries(CATALOGS)
    .map(
        ([
            catalog,
            { owner = "NULL", rights = "NULL", definition = "NULL", where = "o.oid >= 16384" },
        ]) =>
            `SELECT '${catalog.replace("_metadata", "")}'::regclass AS catalog, o.oid, ${owner}::oid AS owner, ${rights}::aclitem[] AS rights,
                ${definition}::text AS definition
            FROM ${catalog} o WHERE ${where} AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = '${catalog}'::regclass AND objid = o.oid
                AND (deptype = 'e' AND coalesce((SELECT rolsuper FROM pg_roles WHERE oid = ${owner}::oid), true)
                    OR deptype = 'i' AND (classid <> 'pg_class'::regclass OR refclassid = 'pg_type'::regclass
                        AND EXISTS (SELECT FROM pg_depend e WHERE (e.classid, e.objid, e.deptype) = (pg_depend.refclassid, pg_depend.refobjid, 'e')))))`,
    )
    .join(" UNION ALL ");

/** The name of a role in the new cluster. */
const role = (oid: string) => `(SELECT name FROM roles WHERE oid = ${oid})`;
const COLUMNS =
    "relations r JOIN pg_attribute ON attrelid = r.oid AND attnum > 0 AND NOT attisdropped";
const COLUMN = "key || ': column ' || quote_ident(attname)";

/** The key of an object of the system or of an extension begins with this, if only some releases may have the object. */
export const PROVIDED = "provided ";
/** The key of the order of a table's columns ends with this. */
export const ORDER = ": order of columns";
const IS_PROVIDED = "(o.tableoid, o.oid) NOT IN (SELECT catalog::oid, oid FROM objects)";

/** Each selects keys and values. */
const EXACT = [
    "SELECT key, '' FROM objects",
    `SELECT key || ': owner', ${role("owner")} FROM objects WHERE owner IS NOT NULL`,
    `SELECT key || ': rights of ' || name, string_agg(DISTINCT privilege_type || CASE WHEN is_grantable THEN '*' ELSE '' END, ', ')
        FROM rights, aclexplode(rights) JOIN roles ON oid = grantee
        WHERE name NOT IN ('quorum', '${TEMPORARY_LOGIN}') AND (privilege_type <> 'MAINTAIN' OR $2) GROUP BY key, name`,
    `SELECT 'database', concat_ws(' ', pg_encoding_to_char(encoding), 'CONNECTION LIMIT', datconnlimit) FROM database`,
    `SELECT 'database: comment', shobj_description(oid, 'pg_database') FROM database WHERE shobj_description(oid, 'pg_database') IS NOT NULL`,
    `SELECT 'database: owner', ${role("datdba")} FROM database`,
    `SELECT key || ': options', concat_ws(' ', CASE relpersistence WHEN 'u' THEN 'UNLOGGED' END,
        (SELECT string_agg(one, ' ' ORDER BY one COLLATE "C") FROM unnest(reloptions) AS one)) FROM relations WHERE relkind <> 'S'`,
    `SELECT key || ': replica identity', relreplident::text FROM relations WHERE relkind = 'r'`,
    `SELECT key || ': row-level security', CASE WHEN relrowsecurity THEN 'on' ELSE 'off' END
        || CASE WHEN relforcerowsecurity OR ${IS_MARKED} THEN ', forced' ELSE '' END FROM relations c WHERE relkind IN ('r', 'p')`,
    // DISABLE TRIGGER ALL turns foreign keys off, and their definitions do not show it.
    `SELECT DISTINCT key || ': disabled check of ' || quote_ident(conname), '' FROM relations r JOIN pg_trigger ON tgrelid = r.oid
        JOIN pg_constraint k ON k.oid = tgconstraint WHERE tgisinternal AND tgenabled <> 'O'`,
    `SELECT key || ': parent ' || inhparent::regclass, '' FROM relations r JOIN pg_inherits ON inhrelid = r.oid`,
    `SELECT key || ': foreign table', concat_ws(' ', srvname, ${sorted("ftoptions")}) FROM relations r JOIN pg_foreign_table ON ftrelid = r.oid
        JOIN pg_foreign_server s ON s.oid = ftserver`,
    `SELECT ${COLUMN} || ': options', ${sorted("attfdwoptions")} FROM ${COLUMNS} WHERE attfdwoptions <> '{}'`,
    // From 17 on, a partition shows the identity of its parent.
    `SELECT ${COLUMN}, concat_ws(' ', format_type(atttypid, atttypmod), CASE WHEN attnotnull THEN 'NOT NULL' END,
        'COLLATE ' || nullif(nullif(attcollation, 0), 100)::regcollation, 
        CASE WHEN NOT relispartition THEN 'IDENTITY ' || nullif(attidentity::text, '') END,
        'GENERATED ' || nullif(attgenerated::text, '')) FROM ${COLUMNS}`,
    `SELECT key || ': limits', concat_ws(' ', seqtypid::regtype, 'START', seqstart, 'INCREMENT', seqincrement, 'MINVALUE', seqmin, 'MAXVALUE', seqmax,
        'CACHE', seqcache, CASE WHEN seqcycle THEN 'CYCLE' END) FROM relations r JOIN pg_sequence ON seqrelid = r.oid`,
    `SELECT key || ': policy ' || quote_ident(polname), concat_ws(' ', polcmd, CASE WHEN NOT polpermissive THEN 'RESTRICTIVE' END, 'TO',
        (SELECT string_agg(name, ', ' ORDER BY name COLLATE "C") FROM roles WHERE oid = ANY (polroles))) FROM relations r JOIN pg_policy ON polrelid = r.oid AND NOT ${IS_MARK}`,
    `SELECT key || ': comment', description FROM objects o JOIN pg_description ON (classoid, objoid, objsubid) = (catalog::oid, o.oid, 0)
        WHERE catalog <> 'pg_extension'::regclass`,
    `SELECT ${COLUMN} || ': comment', description FROM ${COLUMNS}
        JOIN pg_description ON (classoid, objoid, objsubid) = ('pg_class'::regclass::oid, r.oid, attnum::int)`,
    // The options have passwords.
    `SELECT format('user mapping for %s on %I', ${role("umuser")}, srvname), encode(sha512(convert_to(${sorted("options")}, 'UTF8')), 'hex') FROM mappings`,
    "SELECT key || ': schema', extnamespace::regnamespace FROM objects o JOIN pg_extension e ON (catalog::oid, o.oid) = (e.tableoid, e.oid)",
    `SELECT 'table ' || objid::regclass || ' of an extension', '' FROM pg_depend JOIN pg_class c ON (classid, objid) = (c.tableoid, c.oid)
        WHERE deptype = 'e' AND relkind IN ('r', 'p')`,
    `SELECT key || ': source', concat_ws(' ', prosrc, prosecdef, provolatile, proconfig) FROM objects o
        JOIN pg_proc p ON (catalog::oid, o.oid) = (p.tableoid, p.oid)`,
    OPERATORS,
    // A dump has no change of these objects.
    ...["pg_ts_config", "pg_ts_dict"].map(
        (
            catalog,
        ) => `SELECT '${PROVIDED}' || type || ' ' || identity, coalesce(${CATALOGS[catalog]!.definition!}, '') FROM ${catalog} o,
            pg_identify_object(o.tableoid, o.oid, 0) WHERE ${IS_PROVIDED} AND schema !~ '^pg_temp'`,
    ),
    // A dump has no rights in information_schema. Those of single roles add nothing there while PUBLIC keeps its own.
    `SELECT type || ' ' || identity || ': ' || change || ' rights of ' || roles.name,
            string_agg(DISTINCT privilege_type || CASE WHEN is_grantable THEN '*' ELSE '' END, ', ')
        FROM (${changedRights(`(catalog, oid) NOT IN (SELECT catalog::oid, oid FROM objects) AND NOT ${OPENS_SERVER}`)}) AS changed
        JOIN roles ON roles.oid = grantee, pg_identify_object(catalog, changed.oid, part)
        WHERE roles.name NOT IN ('quorum', 'rewind') AND (coalesce(schema, identity) <> 'information_schema' OR grantee = 0)
            AND identity IS NOT NULL AND coalesce(schema, identity) !~ '^pg_(toast_)?temp' AND NOT ${ADDS_NOTHING}
        GROUP BY 1`,
];

const PRINTED = [
    `SELECT key || ': owning column', (pg_identify_object(refclassid, refobjid, refobjsubid)).identity FROM relations r
        JOIN pg_depend ON classid = 'pg_class'::regclass AND objid = r.oid AND refobjsubid > 0 WHERE relkind = 'S'`,
    "SELECT key || ': definition', definition FROM objects WHERE definition <> ''",
    `SELECT 'database: locale', concat_ws(' ', datcollate, datctype, d->>'datlocprovider', d->>'datlocale', d->>'daticulocale', d->>'daticurules')
        FROM database, to_jsonb(database) AS d`,
    // A dump gives the columns of a table that inherits the order of its parent's.
    `SELECT key || '${ORDER}', string_agg(quote_ident(attname), ', ' ORDER BY attnum) FROM ${COLUMNS} GROUP BY key`,
    `SELECT ${COLUMN} || ': default', pg_get_expr(adbin, adrelid) FROM ${COLUMNS} JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)`,
    `SELECT key || ': constraint ' || quote_ident(conname), pg_get_constraintdef(c.oid) FROM objects o JOIN pg_constraint c
        ON o.oid = CASE catalog WHEN 'pg_class'::regclass THEN conrelid WHEN 'pg_type'::regclass THEN contypid END
        WHERE contype NOT IN ('n', 't') AND conparentid = 0`,
    `SELECT key || ': index ' || indexrelid::regclass, pg_get_indexdef(indexrelid) FROM relations r JOIN pg_index ON indrelid = r.oid
        WHERE indisvalid OR relkind = 'p'`,
    `SELECT key || ': trigger ' || quote_ident(tgname), concat_ws(' ', tgenabled, CASE WHEN tgparentid = 0 THEN pg_get_triggerdef(t.oid) END)
        FROM relations r JOIN pg_trigger t ON tgrelid = r.oid WHERE NOT tgisinternal OR tgparentid <> 0 AND tgconstrrelid = 0 AND tgconstrindid = 0`,
    `SELECT key || ': rule ' || quote_ident(rulename), concat_ws(' ', ev_enabled, pg_get_ruledef(w.oid)) FROM relations r
        JOIN pg_rewrite w ON ev_class = r.oid WHERE rulename <> '_RETURN'`,
    `SELECT key || ': policy ' || quote_ident(polname) || ': conditions',
        format('USING %s WITH CHECK %s', pg_get_expr(polqual, polrelid), pg_get_expr(polwithcheck, polrelid))
        FROM relations r JOIN pg_policy ON polrelid = r.oid AND NOT ${IS_MARK}`,
];

const union = (queries: readonly string[], isPrinted: boolean) =>
    queries.map(
        (query) =>
            `SELECT key::text, value::text, ${isPrinted} AS "isPrinted" FROM (${query}) AS part (key, value)`,
    );

/** The view shows the options of a user mapping only to some users. */
const MAPPINGS = {
    true: "SELECT umuser, srvname, umoptions AS options FROM pg_user_mapping JOIN pg_foreign_server s ON s.oid = umserver",
    false: "SELECT umuser, srvname, umoptions AS options FROM pg_user_mappings",
};

const propertiesQuery = (readsMappings: boolean) => `WITH
    mappings AS (${MAPPINGS[`${readsMappings}`]}),
    roles AS MATERIALIZED (SELECT oid, coalesce($1::jsonb->>rolname::text, rolname) AS name FROM pg_roles UNION ALL SELECT 0, 'PUBLIC'),
    database AS (SELECT * FROM pg_database WHERE datname = current_database()),
    objects AS MATERIALIZED (SELECT o.*, type || ' ' || identity AS key FROM (${OBJECTS}) AS o, pg_identify_object(catalog, oid, 0)
        WHERE identity IS NOT NULL AND coalesce(schema, '') !~ '^(pg_|information_schema$)'),
    relations AS MATERIALIZED (SELECT key, c.* FROM objects o JOIN pg_class c ON c.oid = o.oid WHERE catalog = 'pg_class'::regclass),
    rights AS (SELECT key, rights FROM objects
        UNION ALL SELECT ${COLUMN}, attacl FROM ${COLUMNS}
        UNION ALL SELECT 'database', ${rights("datacl", "'d'", "datdba")} FROM database
        UNION ALL SELECT concat_ws(' ', 'default privileges for role', ${role("defaclrole")}, 'in schema ' || nullif(defaclnamespace, 0)::regnamespace,
            'on kind', defaclobjtype), defaclacl FROM pg_default_acl)
    ${[...union(EXACT, false), ...union(PRINTED, true)].join(" UNION ALL ")}`;

export interface Reader {
    /** Role -> its name in the new cluster. */
    readonly names: Readonly<Record<string, string>>;
    /** The privilege MAINTAIN exists from PostgreSQL 17 on. GRANT ALL of an older release includes it here. */
    readonly hasMaintain: boolean;
}

export async function propertiesOf(
    session: Session,
    { names, hasMaintain }: Reader,
): Promise<Property[]> {
    const readsMappings = await session.value<boolean>(
        "SELECT has_table_privilege('pg_user_mapping', 'SELECT')",
    );
    const properties = await session.rows<Property>(
        `${propertiesQuery(readsMappings)} ORDER BY 1, 2`,
        JSON.stringify(names),
        hasMaintain,
    );
    return properties.map(({ key, value, isPrinted }) => ({
        key: unquoted(key),
        value: isPrinted ? unquoted(value) : value,
        isPrinted,
    }));
}
