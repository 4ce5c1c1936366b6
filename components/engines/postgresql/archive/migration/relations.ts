// The tables and sequences of a database, from its catalog.

import type { Session } from "./session";

/** The relations of the database, without those of the system and of extensions. */
export const OWN_RELATIONS = `pg_class c WHERE c.relnamespace NOT IN (SELECT oid FROM pg_namespace WHERE nspname ~ '^(pg_|information_schema$)')
    AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')`;
export const NAME = "format('%s.%I', c.relnamespace::regnamespace, c.relname)";

/** The quoted names of the relations with a condition. */
export const relations = (session: Session, condition: string): Promise<string[]> =>
    session.column(`SELECT ${NAME} FROM ${OWN_RELATIONS} AND (${condition}) ORDER BY 1`);

/** A table that has this in a publication refuses updates. */
export const WITHOUT_IDENTITY = `relkind = 'r' AND relreplident <> 'f' AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid
    AND (relreplident = 'd' AND indisprimary AND indimmediate OR relreplident = 'i' AND indisreplident))`;

/** With such a table in a publication, the old server refuses its updates (generated columns), or no update can be applied here. */
export const WITHOUT_COMPARISON = `relkind = 'r' AND relreplident = 'f' AND (EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attgenerated <> '')
    OR NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary) AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid
        AND format_type((SELECT coalesce(nullif(typbasetype, 0), oid) FROM pg_type WHERE oid = atttypid), NULL) ~ '^(json|xml|point|lseg|line|box|path|polygon|circle)(\\[|$)'))`;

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
    /** The name of the table whose partition it is. */
    readonly parent: string | null;
    /** False for a partitioned table. */
    readonly hasRows: boolean;
    readonly isReplicable: boolean;
    readonly isPublished: boolean;
}

const ofColumns = (value: string) =>
    `ARRAY(SELECT ${value} FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attname)`;
/** Changes with the labels of an enum and the fields of a composite type, which the replication sends as text. */
const OF_TYPES = `SELECT sum(version::text::bigint) FROM (SELECT xmin FROM pg_enum UNION ALL SELECT a.xmin FROM pg_attribute a
    JOIN pg_class t ON t.oid = attrelid WHERE t.relkind = 'c') AS versions (version)`;
const IN_PUBLICATION =
    "pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid WHERE prrelid = c.oid AND pubname = $1";

/** All tables, each after its parent. */
export const storedTables = (session: Session, publication: string): Promise<StoredTable[]> =>
    session.rows(
        `SELECT c.oid, ${NAME} AS name, pg_get_userbyid(relowner) AS owner, coalesce(pg_table_size(c.oid), 0)::float8 AS bytes,
            ${ofColumns("quote_ident(attname)")} AS columns, ${ofColumns("format_type(atttypid, NULL)")} AS types,
            concat_ws(' ', c.oid, c.xmin, relfilenode, (SELECT xmin FROM pg_namespace WHERE oid = relnamespace),
                CASE WHEN EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND atttypid >= 16384) THEN (${OF_TYPES}) END, ${ofColumns("xmin::text")},
                (SELECT concat_ws(' ', r.oid, r.xmin, p.xmin) FROM ${IN_PUBLICATION})) AS stamp,
            (SELECT inhparent::regclass::text FROM pg_inherits WHERE inhrelid = c.oid AND relispartition) AS parent,
            relkind = 'r' AS "hasRows", EXISTS (SELECT FROM ${IN_PUBLICATION}) AS "isPublished",
            relpersistence = 'p' AND NOT (${WITHOUT_IDENTITY}) AND NOT (${WITHOUT_COMPARISON}) AS "isReplicable"
        FROM ${OWN_RELATIONS} AND relkind IN ('r', 'p') ORDER BY (SELECT count(*) FROM pg_partition_ancestors(c.oid)), 2`,
        publication,
    );

/** The table as COPY names it. */
export const withColumns = ({ name, columns }: StoredTable): string =>
    columns.length === 0 ? name : `${name} (${columns.join()})`;
