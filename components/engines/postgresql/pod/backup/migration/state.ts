// What a migration keeps in the new cluster until it has ended: the follower's role and three tables, in the database `postgres`.

import { MARK } from "./forced";
import { TEMPORARY_LOGIN } from "./temporary-login";
import { TRACKING } from "./replication";
import { FOLLOWER } from "../../accounts";
import { HELD_BACK, newName, READ_ALL, type Role } from "./roles";
import type { Session } from "./session";
import { quoteName } from "../../sql";

/** The hashes of printed texts that count as equal (description.ts). */
export const PAIRS = `public.${FOLLOWER}_pairs`;
/** The tables whose rows must be copied (tables.ts). */
export const PENDING = `public.${FOLLOWER}_pending`;
/** The OIDs of tables that the subscription has had. A refresh makes it forget those that the old server has dropped (tables.ts). */
export const FOLLOWED = `public.${FOLLOWER}_followed`;
const TABLES = [PAIRS, PENDING, FOLLOWED];

/** What the account `quorum` may set until the end: for temporary logins, and to hide a password. */
const PARAMETERS = ["session_replication_role", ...TRACKING].join();

const END = `public.${FOLLOWER}_end`;

/**
 * The settings of the subscription's process, which take precedence over those of the database. After `ALTER DATABASE ... SET role`, the
 * process would run as the database's owner from its start, and PostgreSQL would let that owner's code reset the role. A read-only
 * transaction does not stop the replication. It stops the code that the replication runs, such as a CHECK constraint, from writing to a
 * table that the cutover has compared already.
 */
const SETTINGS = [
    ...[
        "role = none",
        "array_nulls = on",
        "xmloption = content",
        "default_transaction_read_only = on",
    ],
    ...["statement_timeout = 0", "lock_timeout = 0", "transaction_timeout = 0"],
];

/** Only a superuser can take back what it has granted. An owner can grant something to the follower's role, which then stays without rights. */
const ENDING = `CREATE FUNCTION ${END}(members jsonb, passwords jsonb) RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    DECLARE
        statement text;
    BEGIN
        IF EXISTS (SELECT FROM pg_subscription WHERE subname = '${FOLLOWER}') THEN RAISE 'the cluster still follows its origin'; END IF;
        FOR statement IN
            SELECT format('GRANT %I TO %I WITH ADMIN %s, INHERIT %s, SET %s', role, name, admin::text, inherit::text, set::text)
                FROM jsonb_to_recordset(members) AS given (role text, name text, admin bool, inherit bool, set bool) JOIN pg_roles ON rolname = name
                WHERE role = ANY ('{${HELD_BACK.join()}}')
            UNION ALL SELECT format('ALTER ROLE %I PASSWORD %L', key, value) FROM jsonb_each_text(passwords) JOIN pg_roles ON rolname = key WHERE NOT rolsuper
            UNION ALL SELECT format('REVOKE %s FROM ${FOLLOWER} CASCADE', roleid::regrole) FROM pg_auth_members WHERE member = '${FOLLOWER}'::regrole
        LOOP
            EXECUTE statement;
        END LOOP;
        REVOKE SET ON PARAMETER ${PARAMETERS} FROM quorum;
        DROP TABLE ${TABLES.join()};
        DROP FUNCTION ${END};
        BEGIN
            DROP ROLE ${FOLLOWER};
        EXCEPTION WHEN dependent_objects_still_exist THEN
            ALTER ROLE ${FOLLOWER} NOLOGIN;
        END;
    END $$`;

const [GUARD, LOGIN, UNGUARD] = ["guard", "login", "unguard"].map(
    (name) => `pg_catalog.${FOLLOWER}_${name}`,
) as [string, string, string];

/** A restore turns the follower's login off, and with it the guards. */
const IS_GUARDED = `EXISTS (SELECT FROM pg_roles WHERE rolname = '${FOLLOWER}' AND rolcanlogin)
    AND NOT EXISTS (SELECT FROM pg_roles WHERE rolname = session_user AND rolsuper)`;
/** A user with CREATEROLE can take the temporary login's name. But only a role's creator gets it from the first superuser (OID 10). */
const IS_FOREIGN = `session_user <> 'quorum' AND NOT (session_user = '${TEMPORARY_LOGIN}' AND EXISTS (SELECT FROM pg_auth_members
    WHERE roleid = to_regrole('${TEMPORARY_LOGIN}') AND member = to_regrole('quorum') AND grantor = 10))`;

/**
 * For the application's database: until the cutover, only superusers and Quorum change definitions there. Otherwise an owner could put
 * a table with its own code in the place of another owner's, for the follower to fill. And only they log in while a table's row-level
 * security is not forced as on the old server (forced.ts).
 */
export const GUARDING_UNTIL_CUTOVER = `CREATE FUNCTION ${GUARD}() RETURNS event_trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
    DECLARE
        callers text;
    BEGIN
        GET DIAGNOSTICS callers = PG_CONTEXT;
        IF (callers ~ '\\n' OR ${IS_FOREIGN} AND tg_tag <> 'REFRESH MATERIALIZED VIEW') AND ${IS_GUARDED} THEN
            RAISE 'until the cutover, only a superuser may change definitions in this database (docs/migrate.md)';
        END IF;
    END $$;
    CREATE FUNCTION ${LOGIN}() RETURNS event_trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
    BEGIN
        IF EXISTS (SELECT FROM pg_policy WHERE polname = '${MARK}') AND ${IS_FOREIGN} AND ${IS_GUARDED} THEN
            RAISE 'until the cutover, only a superuser may log in, because FORCE ROW LEVEL SECURITY is not in effect (docs/migrate.md)';
        END IF;
    END $$;
    CREATE FUNCTION ${UNGUARD}() RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET event_triggers = off AS $$
    BEGIN
        IF EXISTS (SELECT FROM pg_subscription WHERE subname = '${FOLLOWER}') THEN RAISE 'the cluster still follows its origin'; END IF;
        DROP FUNCTION ${GUARD}, ${LOGIN}, ${UNGUARD} CASCADE;
    END $$;
    CREATE EVENT TRIGGER ${FOLLOWER} ON ddl_command_start EXECUTE FUNCTION ${GUARD}(); ALTER EVENT TRIGGER ${FOLLOWER} ENABLE ALWAYS;
    CREATE EVENT TRIGGER ${FOLLOWER}_login ON login EXECUTE FUNCTION ${LOGIN}(); ALTER EVENT TRIGGER ${FOLLOWER}_login ENABLE ALWAYS`;
export const UNGUARDING_AT_CUTOVER = `SELECT ${UNGUARD}()`;

/** `superuser` is a session of the private server in the database `postgres`. `owners` has their new names. */
export async function createState(
    superuser: Session,
    database: string,
    owners: readonly string[],
): Promise<void> {
    await superuser.run(`CREATE ROLE ${FOLLOWER} LOGIN IN ROLE ${READ_ALL}, pg_signal_backend;
        ${SETTINGS.map((setting) => `ALTER ROLE ${FOLLOWER} SET ${setting};`).join(" ")}
        GRANT ${owners.map(quoteName).join()} TO ${FOLLOWER} WITH ADMIN OPTION; GRANT ${FOLLOWER} TO quorum;
        GRANT CONNECT ON DATABASE ${quoteName(database)} TO quorum; GRANT SET ON PARAMETER ${PARAMETERS} TO quorum;
        ${TABLES.map((table) => `CREATE TABLE ${table} (name text PRIMARY KEY);`).join(" ")}
        ${ENDING}; REVOKE ALL ON FUNCTION ${END} FROM PUBLIC;
        GRANT ALL ON ${TABLES.join()} TO quorum; GRANT ALL ON FUNCTION ${END} TO quorum`);
}

export const entriesOf = async (outside: Session, table: string): Promise<Set<string>> =>
    new Set(await outside.column(`SELECT name FROM ${table}`));

export async function addEntries(
    outside: Session,
    table: string,
    names: readonly string[],
): Promise<void> {
    await outside.rows(
        `INSERT INTO ${table} SELECT unnest($1::text[]) ON CONFLICT DO NOTHING`,
        names,
    );
}

/** Removes all of this, gives the old server's readers and writers of all data their roles, and its users their newest passwords. It may be repeated. */
export async function endState(
    outside: Session,
    old: readonly Role[],
    application: string,
): Promise<void> {
    if (await outside.value<boolean>(`SELECT to_regproc('${END}') IS NULL`)) return;
    const members = old.flatMap(({ name, memberOf }) =>
        HELD_BACK.flatMap((role) =>
            memberOf[role] ? { role, name: newName(name), ...memberOf[role] } : [],
        ),
    );
    // The roles are read after the last comparison. A new one must not stand for another role with the same new name.
    const isOnly = (name: string) =>
        old.filter((role) => newName(role.name) === newName(name)).length === 1;
    const users = old.filter(
        ({ name, verifier }) => verifier !== null && name !== application && isOnly(name),
    );
    const passwords = Object.fromEntries(
        users.map(({ name, verifier }) => [newName(name), verifier]),
    );
    await outside.rows(`SELECT ${END}($1, $2)`, JSON.stringify(members), JSON.stringify(passwords));
}
