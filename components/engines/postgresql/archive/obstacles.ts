// What stands in the way of bringing a PostgreSQL database along by logical replication.
// https://www.postgresql.org/docs/18/logical-replication-restrictions.html

import { about } from "../../archive/migration/source";

/** Runs a query, and resolves to its rows. */
export type Ask = (query: string) => Promise<string[]>;

/** The relations of the database, without those of the system and of extensions. */
export const OWN_RELATIONS = `pg_class c WHERE c.relnamespace NOT IN (SELECT oid FROM pg_namespace WHERE nspname ~ '^(pg_|information_schema$|quorum_origin$)')
    AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')`;
const NAME = "format('%s.%I', c.relnamespace::regnamespace, c.relname)";
export const relations = (condition: string): string =>
    `SELECT ${NAME} FROM ${OWN_RELATIONS} AND ${condition} ORDER BY 1`;

const WITHOUT_IDENTITY = `relkind = 'r' AND relreplident <> 'f' AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid
    AND (relreplident = 'd' AND indisprimary AND indimmediate OR relreplident = 'i' AND indisreplident))`;

/** With such a table in a publication, the source refuses its updates (generated columns), or no update can be applied here. */
const WITHOUT_COMPARISON = `relkind = 'r' AND relreplident = 'f' AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary)
    AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND format_type(atttypid, NULL) ~ '^(json|xml|point|lseg|line|box|path|polygon|circle)(\\[|$)')
    OR relkind = 'r' AND relreplident = 'f' AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attgenerated <> '')`;

const MAY_REPLICATE = `SELECT bool_or(rolname = current_user AND (rolsuper OR rolreplication)
    OR rolname = 'rds_replication' AND pg_has_role(oid, 'member')) FROM pg_roles`;

const USED_COLLATIONS = `SELECT DISTINCT collname FROM pg_collation WHERE collnamespace = 'pg_catalog'::regnamespace
    AND oid IN (SELECT attcollation FROM pg_attribute UNION SELECT unnest(indcollation::oid[]) FROM pg_index)`;

const LEAST_MAJOR = 14;

/** `source` asks the database that is brought along, and `target` a new server of this cluster's image. */
export async function obstaclesOf(source: Ask, target: Ask, freeBytes: number) {
    const one = async (ask: Ask, query: string) => (await ask(query))[0] ?? "";
    const isSo = async (query: string) => (await one(source, query)) === "t";
    const lacking = async (used: string, available: string) => {
        const there = await target(available);
        return (await source(used)).filter((name) => !there.includes(name));
    };
    const unusable: string[] = [];
    for (const name of await source("SELECT quote_ident(extname) FROM pg_extension")) {
        await target(`BEGIN; CREATE EXTENSION IF NOT EXISTS ${name} CASCADE; ROLLBACK`).catch(() =>
            unusable.push(name),
        );
    }
    const version = "SELECT current_setting('server_version_num')::int / 10000";
    const [theirs, ours] = [Number(await one(source, version)), Number(await one(target, version))];
    return [
        (theirs < LEAST_MAJOR || theirs > ours) &&
            `it is PostgreSQL ${theirs}, and must be one from ${LEAST_MAJOR} to ${ours}`,
        (await isSo("SELECT pg_is_in_recovery()")) && "it is a standby: name its primary",
        !(await isSo("SELECT current_setting('wal_level') = 'logical'")) &&
            "wal_level is not logical: set it, and restart the server (RDS: rds.logical_replication; Cloud SQL: cloudsql.logical_decoding)",
        (await isSo(
            "SELECT count(*) >= current_setting('max_replication_slots')::int FROM pg_replication_slots",
        )) && "it has no free replication slot: raise max_replication_slots",
        !(await isSo(MAY_REPLICATE)) &&
            "the user may not replicate: ALTER ROLE ... REPLICATION (RDS: GRANT rds_replication)",
        !(await isSo("SELECT has_database_privilege(current_database(), 'CREATE')")) &&
            "the user may not create a publication: GRANT CREATE ON DATABASE",
        about(
            await source(
                relations("relkind IN ('r', 'p', 'S', 'm') AND NOT pg_has_role(relowner, 'usage')"),
            ),
            (names) => `the user does not own ${names}: grant it the role of their owner`,
        ),
        about(
            await source(relations(WITHOUT_IDENTITY)),
            (names) =>
                `${names} have no primary key, so the source would refuse their updates: add one, or set REPLICA IDENTITY FULL`,
        ),
        about(
            await source(relations(`(${WITHOUT_COMPARISON})`)),
            (names) =>
                `${names} have REPLICA IDENTITY FULL, and columns that are generated or cannot be compared: use a primary key instead`,
        ),
        about(
            await source(relations("relkind = 'r' AND relpersistence = 'u'")),
            (names) =>
                `${names} are unlogged, and would not be replicated: ALTER TABLE ... SET LOGGED`,
        ),
        (await isSo("SELECT EXISTS (SELECT FROM pg_largeobject_metadata)")) &&
            "it has large objects, which would not be replicated: stop the writes, and use pg_dump (docs/import.md)",
        about(
            unusable,
            (names) =>
                `quorum:image lacks the extensions ${names}, or they must be preloaded: drop them, or name an image that has them`,
        ),
        about(
            await lacking(USED_COLLATIONS, "SELECT collname FROM pg_collation"),
            (names) =>
                `quorum:image lacks the collations ${names}: change these columns, or name an image that has them`,
        ),
        Number(await one(source, "SELECT pg_database_size(current_database())")) > freeBytes &&
            "the database is larger than the disk: raise quorum:storage.size",
    ];
}
