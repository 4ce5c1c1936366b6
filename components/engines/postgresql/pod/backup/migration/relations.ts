// The tables and sequences of a database, from its catalog.

import { respelled, unquoted } from "./keywords";
import type { Session } from "./session";

/** The relations of the database, without those of the system and of extensions. */
export const OWN_RELATIONS = `pg_class c WHERE c.relnamespace NOT IN (SELECT oid FROM pg_namespace WHERE nspname ~ '^(pg_|information_schema$)')
    AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')`;
/** The OIDs of the schemas that a dump leaves out, although a superuser can create objects there. */
export const SYSTEM_SCHEMAS =
    "SELECT oid FROM pg_namespace WHERE nspname IN ('pg_catalog', 'information_schema')";
/** A condition on a row `o` of a catalog. */
export const notOfExtension = (catalog: string) =>
    `NOT EXISTS (SELECT FROM pg_depend WHERE classid = '${catalog}'::regclass AND objid = o.oid AND deptype = 'e')`;
/** A condition on an object. A temporary one ends with its session, and does not come along. A snapshot may list one that is gone. */
export const isTemporary = (catalog: string, oid: string) =>
    `(SELECT identity IS NULL OR coalesce(schema ~ '^pg_(toast_)?temp', false) FROM pg_identify_object(${catalog}, ${oid}, 0))`;
export const NAME = "format('%s.%I', c.relnamespace::regnamespace, c.relname)";

/** The quoted names of the relations with a condition. */
export const relations = async (session: Session, condition: string): Promise<string[]> =>
    (
        await session.column(`SELECT ${NAME} FROM ${OWN_RELATIONS} AND (${condition}) ORDER BY 1`)
    ).map(respelled);

/** A table that has this in a publication refuses updates, or they cannot be applied. The replication sends no generated column. */
export const WITHOUT_IDENTITY = `relkind = 'r' AND relreplident <> 'f' AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid
    AND (relreplident = 'd' AND indisprimary AND indimmediate OR relreplident = 'i' AND indisreplident)
    AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attnum = ANY (indkey[:indnkeyatts - 1]) AND attgenerated <> ''))`;

/** The types of a table's columns, and those that they consist of. */
const TYPES = `WITH RECURSIVE used (oid) AS (SELECT atttypid FROM pg_attribute WHERE attrelid = c.oid
    UNION SELECT part FROM used JOIN pg_type USING (oid),
        unnest(ARRAY[typbasetype, typelem] || ARRAY(SELECT rngsubtype FROM pg_range WHERE used.oid IN (rngtypid, rngmultitypid))
            || ARRAY(SELECT atttypid FROM pg_attribute WHERE attrelid = typrelid)) AS part)`;

/** PostgreSQL prints an `xml` value without a usual declaration, also for COPY. */
export const HAS_XML = `relkind = 'r' AND EXISTS (${TYPES} SELECT FROM used WHERE oid = 'xml'::regtype)`;

/** A DEFERRABLE key does not count. */
const LACKS_PRIMARY_KEY =
    "NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary AND indimmediate)";

/** With such a table in a publication, the old server refuses its updates (generated columns), or no update can be applied here. */
export const WITHOUT_COMPARISON = `relkind = 'r' AND relreplident = 'f' AND (EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attgenerated <> '')
    OR ${LACKS_PRIMARY_KEY}
        AND EXISTS (${TYPES} SELECT FROM used WHERE oid = ANY ('{json,xml,point,lseg,line,box,path,polygon,circle}'::regtype[])))`;

/**
 * The replication finds a row of such a table by `=` on all columns. Different values can be equal, such as 1.0 and 1.00, so an ordinary
 * DELETE can remove another row here.
 */
const WITHOUT_KEY = `relreplident = 'f' AND ${LACKS_PRIMARY_KEY}`;

/** The replication would search such a table by an index that has no NULLs, and skip the changes of rows that it does not find. */
export const HIDES_ROWS = `relkind = 'r' AND ${WITHOUT_KEY} AND EXISTS (SELECT FROM pg_index JOIN pg_class i ON i.oid = indexrelid
    JOIN pg_attribute ON (attrelid, attnum) = (indrelid, indkey[0]) WHERE indrelid = c.oid AND NOT attnotnull AND indpred IS NULL
        AND i.relam = (SELECT oid FROM pg_am WHERE amname = 'hash'))`;

/** The replication sends a value such as a `regclass` as a name, which may lead to another object here. */
const HAS_NAMES = `EXISTS (${TYPES} SELECT FROM used JOIN pg_type USING (oid) WHERE oid < 16384 AND typname ~ '^reg')`;

export interface StoredTable {
    readonly oid: number;
    readonly name: string;
    readonly owner: string;
    readonly bytes: number;
    /** The quoted names of the columns that COPY has, and their types. */
    readonly columns: readonly string[];
    readonly types: readonly string[];
    /** Changes with every statement that rewrites the table, or changes its columns, its publication or a name that the replication uses. */
    readonly stamp: string;
    readonly isDoubtful: boolean;
    /** The name of the table whose partition it is. */
    readonly parent: string | null;
    /** False for a partitioned table. */
    readonly hasRows: boolean;
    readonly isReplicable: boolean;
    readonly isPublished: boolean;
}

const ofColumns = (value: string) =>
    `ARRAY(SELECT ${value} FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attname)`;
/** Changes with the labels of an enum and the fields of a composite type or of a table's row type, which the replication sends as text. */
const OF_TYPES = `SELECT sum(version::text::bigint) FROM (SELECT xmin FROM pg_enum UNION ALL SELECT a.xmin FROM pg_attribute a
    JOIN pg_class t ON t.oid = attrelid WHERE t.reltype IN (${TYPES} SELECT oid FROM used) OR t.relkind = 'c') AS versions (version)`;
const IN_PUBLICATION =
    "pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid WHERE prrelid = c.oid AND pubname = $1";

/** All tables, each after its parent. */
export async function storedTables(session: Session, publication: string): Promise<StoredTable[]> {
    const tables = await session.rows<StoredTable>(
        `SELECT c.oid, ${NAME} AS name, pg_get_userbyid(relowner) AS owner, coalesce(pg_table_size(c.oid), 0)::float8 AS bytes,
            ${ofColumns("quote_ident(attname)")} AS columns, ${ofColumns("format_type(atttypid, NULL)")} AS types,
            concat_ws(' ', c.oid, c.xmin, relfilenode,  (SELECT xmin FROM pg_namespace WHERE oid = relnamespace),
                CASE WHEN EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND atttypid >= 16384) THEN (${OF_TYPES}) END, ${ofColumns("xmin::text")},
                (SELECT concat_ws(' ', r.oid, r.xmin, p.xmin) FROM ${IN_PUBLICATION})) AS stamp,
            (SELECT inhparent::regclass::text FROM pg_inherits WHERE inhrelid = c.oid AND relispartition) AS parent,
            ${WITHOUT_KEY} OR ${HAS_NAMES} AS "isDoubtful", relkind = 'r' AS "hasRows", EXISTS (SELECT FROM ${IN_PUBLICATION}) AS "isPublished",
            relpersistence = 'p' AND NOT (${WITHOUT_IDENTITY}) AND NOT (${WITHOUT_COMPARISON}) AS "isReplicable"
        FROM ${OWN_RELATIONS} AND relkind IN ('r', 'p') ORDER BY (SELECT count(*) FROM pg_partition_ancestors(c.oid)), 2`,
        publication,
    );
    return tables.map((table) => ({
        ...table,
        ...{ name: respelled(table.name), parent: table.parent && respelled(table.parent) },
        ...{ columns: table.columns.map(respelled), types: table.types.map(unquoted) },
    }));
}

/** The table as COPY names it. */
export const withColumns = ({ name, columns }: StoredTable): string =>
    columns.length === 0 ? name : `${name} (${columns.join()})`;
