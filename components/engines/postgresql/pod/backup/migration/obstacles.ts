// What stands in the way of bringing a PostgreSQL database along by logical replication.
// https://www.postgresql.org/docs/18/logical-replication-restrictions.html

import { messageOf } from "../../../../../pod/log";
import { about, type Source } from "../../../../../pod/backup/migration/source";
import { hasRoom } from "../../../../../pod/backup/room";
import type { Clock } from "../../../../../pod/wait";
import { IS_EXPOSED } from "./forced";
import {
    HIDES_ROWS,
    isTemporary,
    notOfExtension,
    relations,
    SYSTEM_SCHEMAS,
    WITHOUT_COMPARISON,
    WITHOUT_IDENTITY,
} from "./relations";
import { isOwn, newName } from "./roles";
import type { Session } from "./session";
import { quoteName } from "../../sql";
import { hiddenSettings } from "./settings";

const LEAST_MAJOR = 14;

export const majorOfServer = (session: Session): Promise<number> =>
    session.value<number>("SELECT current_setting('server_version_num')::int / 10000");

/** A condition on the old server -> the obstacle. */
const OF_SERVER = {
    "pg_is_in_recovery()": "it is a standby: name its primary",
    "current_setting('wal_level') <> 'logical'":
        "wal_level is not logical: set it, and restart the server (RDS: rds.logical_replication; Cloud SQL: cloudsql.logical_decoding)",
    "(SELECT count(*) FROM pg_replication_slots) >= current_setting('max_replication_slots')::int":
        "it has no free replication slot: raise max_replication_slots",
    [`NOT EXISTS (SELECT FROM pg_roles WHERE rolname = current_user AND (rolsuper OR rolreplication)
        OR rolname = 'rds_replication' AND pg_has_role(oid, 'member'))`]:
        "the user may not replicate: ALTER ROLE ... REPLICATION (RDS: GRANT rds_replication)",
};

const OF_DATABASE = {
    "NOT (SELECT pg_has_role(datdba, 'usage') FROM pg_database WHERE datname = current_database())":
        "the user may not close the database for the cutover: grant it the role of the database's owner",
    "NOT pg_has_role('pg_signal_backend', 'usage')":
        "the user may not end sessions for the cutover: GRANT pg_signal_backend TO ...",
    "EXISTS (SELECT FROM pg_largeobject_metadata)":
        "it has large objects, which would not be replicated: stop the writes, and use pg_dump (docs/import.md)",
};

/** A condition on relations -> the obstacle that names them. */
const OF_RELATIONS: Record<string, (names: string) => string> = {
    "relkind IN ('r', 'p', 'S', 'm') AND NOT pg_has_role(relowner, 'usage')": (names) =>
        `the user does not own ${names}: grant it the role of their owner`,
    [WITHOUT_IDENTITY]: (names) =>
        `${names} have no primary key, or one that is DEFERRABLE or generated, so the old server would refuse their updates: add one, or set REPLICA IDENTITY to another index, or to FULL if no column is generated`,
    [WITHOUT_COMPARISON]: (names) =>
        `${names} have REPLICA IDENTITY FULL, and columns that are generated or cannot be compared: use a primary key that is neither DEFERRABLE nor generated instead`,
    [HIDES_ROWS]: (names) =>
        `${names} have no primary key, and a hash index on a column that may be NULL, so the replication would skip changes: add a primary key, or use a B-tree index`,
    "relkind = 'r' AND relpersistence = 'u'": (names) =>
        `${names} are unlogged, and would not be replicated: ALTER TABLE ... SET LOGGED`,
    "relkind = 'r' AND row_security_active(c.oid)": (names) =>
        `row-level security hides rows of ${names} from the user: ALTER ROLE ... BYPASSRLS`,
    [IS_EXPOSED]: (names) =>
        `row-level security cannot be forced on ${names} until the cutover, and other owners could read their rows then, through views or SECURITY DEFINER functions: if you trust those owners, ALTER TABLE ... NO FORCE ROW LEVEL SECURITY, and force it after the cutover`,
    "relkind = 'r' AND EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND tgenabled IN ('A', 'R'))":
        (names) =>
            `${names} have triggers that would run again for replicated rows: ALTER TABLE ... ENABLE TRIGGER ..., without ALWAYS or REPLICA`,
};

/** A query -> the obstacle that names what it selects. Each object is created by its owner, who is no superuser in the new cluster. */
const OF_OBJECTS: Record<string, (names: string) => string> = {
    [`SELECT quote_ident(evtname) FROM pg_event_trigger o WHERE ${notOfExtension("pg_event_trigger")}`]:
        (names) =>
            `the event triggers ${names} would run in the sessions of superusers: drop them with their functions, and create both again after the cutover`,
    // A copied function belongs to an ordinary role, which could replace the code of an event trigger that is created later.
    [`SELECT o.oid::regprocedure::text FROM pg_proc o WHERE o.oid >= 16384 AND prorettype = 'event_trigger'::regtype
        AND ${notOfExtension("pg_proc")} AND NOT ${isTemporary("o.tableoid", "o.oid")}`]: (names) =>
        `the functions ${names} are for event triggers, and would belong to an ordinary role: drop them, and create them again as the superuser after the cutover`,
    [`WITH granted AS (SELECT roleid::regrole::text, member::regrole::text FROM pg_auth_members WHERE pg_get_userbyid(member) ~ '^pg_'),
            usual AS (SELECT unnest('{pg_read_all_settings,pg_read_all_stats,pg_stat_scan_tables}'::text[]), 'pg_monitor')
        SELECT roleid FROM ((TABLE granted EXCEPT TABLE usual) UNION (TABLE usual EXCEPT TABLE granted)) AS changed`]:
        (names) =>
            `the roles ${names} are granted to a predefined role or revoked from it, which does not come along: take that back, and change its members instead`,
    // A former superuser gets the roles of all owners, and its members would inherit those.
    [`SELECT DISTINCT member::regrole::text FROM pg_auth_members m JOIN pg_roles r ON r.oid = roleid
        WHERE rolsuper AND to_jsonb(m)->>'set_option' = 'false'
            AND member NOT IN (SELECT oid FROM pg_roles WHERE rolsuper)`]: (names) =>
        `${names} are members of a superuser without SET, and would get the rights of all owners: revoke these memberships`,
    [`SELECT format('%s.%I', relnamespace::regnamespace, relname) FROM pg_class o WHERE oid >= 16384 AND relkind IN ('r', 'p', 'S', 'm') AND ${notOfExtension("pg_class")}
        AND relnamespace IN (${SYSTEM_SCHEMAS})`]: (names) =>
        `${names} are in a schema of the system, which does not come along: ALTER TABLE ... SET SCHEMA`,
    [`SELECT DISTINCT polrelid::regclass::text FROM pg_policy, unnest(polroles) AS role
        WHERE NOT polpermissive AND pg_get_userbyid(role) ~ '^pg_(read|write|execute)_(all_data|server_)'`]:
        (names) =>
            `${names} have restrictive policies for a predefined role that its members lack in the new cluster: name these members instead`,
    // The member's socket lets the server's own process in without a password.
    [`SELECT format('%s on %I', usename, srvname) FROM pg_user_mappings, pg_options_to_table(umoptions)
        WHERE option_name = 'password_required' AND NOT option_value::bool`]: (names) =>
        `the user mappings for ${names} need no password, and could log in to the new cluster as its superuser: give them one, and drop their option password_required`,
    "SELECT contypid::regtype::text FROM pg_constraint WHERE contypid <> 0 AND NOT convalidated": (
        names,
    ) =>
        `the domains ${names} have constraints that are NOT VALID, and the replication would stop at an older value: validate or drop them`,
    [`SELECT o.oid::regprocedure::text FROM pg_proc o JOIN pg_language l ON l.oid = prolang WHERE o.oid >= 16384 AND prokind <> 'a'
        AND (proleakproof OR NOT lanpltrusted) AND ${notOfExtension("pg_proc")}
        AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_proc'::regclass AND objid = o.oid AND deptype = 'i')`]:
        (names) =>
            `only a superuser may create the functions ${names}: drop them, and create them again after the cutover`,
};

const ownersIn = (catalog: string, column: string) =>
    `SELECT ${column} FROM ${catalog} o WHERE oid >= 16384 AND ${notOfExtension(catalog)} AND NOT ${isTemporary("o.tableoid", "o.oid")}`;

/**
 * The owners that lack the rights of another owner. Such an owner has ways to the other's objects that Quorum cannot close: for example,
 * the replication finds a table by its name, and the owner of its schema can change that name.
 */
const UNEQUAL_OWNERS = `WITH owners (role) AS (${ownersIn("pg_class", "relowner")} AND relkind IN ('r', 'p', 'v', 'm', 'S', 'f')
        UNION ${ownersIn("pg_proc", "proowner")} AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (o.tableoid, o.oid, 'i'))
        UNION ${ownersIn("pg_type", "typowner")} AND typtype IN ('d', 'e', 'r')),
    holders (role) AS (TABLE owners UNION SELECT nspowner FROM pg_namespace WHERE nspowner <> 'pg_database_owner'::regrole
        UNION SELECT datdba FROM pg_database WHERE datname = current_database())
    SELECT DISTINCT holders.role::regrole::text FROM holders, owners WHERE NOT pg_has_role(holders.role, owners.role, 'usage') ORDER BY 1`;

async function whichHold(session: Session, obstacles: Record<string, string>): Promise<string[]> {
    const holds = await session.value<boolean[]>(`SELECT ARRAY[${Object.keys(obstacles).join()}]`);
    return Object.values(obstacles).filter((_, at) => holds[at]);
}

/** The obstacles that can appear at any time. */
export async function obstaclesIn(old: Session, { trustOwners }: Source): Promise<string[]> {
    const found: (string | undefined)[] = [];
    for (const [condition, text] of Object.entries(OF_RELATIONS)) {
        found.push(about(await relations(old, condition), text));
    }
    for (const [query, text] of Object.entries(OF_OBJECTS)) {
        found.push(about(await old.column(query), text));
    }
    const roles = await old.column("SELECT rolname FROM pg_roles");
    found.push(
        about(
            trustOwners ? [] : await old.column(UNEQUAL_OWNERS),
            (names) =>
                `it has several owners, and ${names} could reach the others' objects in the new cluster: if you trust them, pulumi config set --path quorum:origin.trustOwners true`,
        ),
        about(
            roles
                .filter(isOwn)
                .map(newName)
                .filter((name) => roles.includes(name)),
            (names) =>
                `Quorum needs the names ${names} for roles that it renames: ALTER ROLE ... RENAME TO`,
        ),
        about(
            await hiddenSettings(old),
            (names) =>
                `the user's own ${names} hide what other clients get: ALTER ROLE ... RESET them, or set the server's values by ALTER DATABASE ... SET`,
        ),
    );
    return [...found.filter((text) => text !== undefined), ...(await whichHold(old, OF_DATABASE))];
}

const USED_COLLATIONS = `SELECT DISTINCT collname FROM pg_collation WHERE collnamespace = 'pg_catalog'::regnamespace
    AND oid IN (SELECT attcollation FROM pg_attribute UNION SELECT unnest(indcollation::oid[]) FROM pg_index)`;

/** All obstacles before the copy. `target` is a new server of this cluster's image. */
export async function firstObstacles(
    clock: Clock,
    source: Source,
    old: Session,
    target: Session,
    dataFolder: string,
) {
    const [theirs, ours] = [await majorOfServer(old), await majorOfServer(target)];
    if (theirs < LEAST_MAJOR || theirs > ours) {
        return [`it is PostgreSQL ${theirs}, and must be one from ${LEAST_MAJOR} to ${ours}`];
    }
    const unusable: string[] = [];
    for (const name of await old.column("SELECT extname FROM pg_extension")) {
        await target
            .run(
                `BEGIN; SET LOCAL search_path = public; CREATE EXTENSION IF NOT EXISTS ${quoteName(name)} CASCADE`,
            )
            .catch((error: unknown) => unusable.push(`${name} (${messageOf(error)})`));
        await target.run("ROLLBACK");
    }
    const collations = await target.column("SELECT collname FROM pg_collation");
    const bytes = Number(await old.value("SELECT pg_database_size(current_database())"));
    return [
        ...(await whichHold(old, OF_SERVER)),
        ...(await obstaclesIn(old, source)),
        about(
            unusable,
            (names) =>
                `quorum:image cannot create the extensions ${names}: drop them, or name an image that has them`,
        ),
        about(
            (await old.column(USED_COLLATIONS)).filter((name) => !collations.includes(name)),
            (names) =>
                `quorum:image lacks the collations ${names}: change these columns, or name an image that has them`,
        ),
        !(await hasRoom(clock, dataFolder, bytes)) &&
            "the database is larger than the disk: raise quorum:storage.size",
    ];
}
