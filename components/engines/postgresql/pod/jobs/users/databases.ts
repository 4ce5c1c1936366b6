// Creates a database, and gives its roles their privileges. These sessions are the superuser's, so they read only the catalogue.

import { ACCESS_LEVELS } from "../../../../../specification/rights";
import { Refused } from "../../../../../pod/log";
import { without } from "../../../../../pod/record";
import { listOf } from "../../../../../pod/jobs/users";
import type { UsersJob } from "../../../../../pod/jobs/verbs";
import { ADMIN } from "../../accounts";
import { runEach } from "../../network";
import type { Session } from "../../session";
import { quoteName } from "../../sql";
import { createClosed, opening } from "../new-database";
import { roleOf } from "./roles";

const KINDS = ["SCHEMA", "TABLE", "SEQUENCE"] as const;

/** `pg_dump` needs SELECT on sequences. */
const PRIVILEGES = {
    read: { SCHEMA: ["USAGE"], TABLE: ["SELECT"], SEQUENCE: ["SELECT"] },
    write: {
        SCHEMA: ["USAGE"],
        TABLE: ["SELECT", "INSERT", "UPDATE", "DELETE"],
        SEQUENCE: ["SELECT", "USAGE"],
    },
};

const DATABASE = `SELECT rolname AS owner, rolsuper AS "isOfSuperuser", has_database_privilege('public', d.oid, 'CONNECT') AS "isPublic",
    datallowconn AS "isOpen", '${ADMIN}'::regrole IN (SELECT grantee FROM aclexplode(datacl)) AS "isSetUp"
    FROM pg_database d JOIN pg_roles r ON r.oid = datdba WHERE datname = $1`;

/** The accounts that people have created. */
const OTHER_ACCOUNTS = `SELECT rolname AS name FROM pg_roles WHERE rolcanlogin AND NOT rolsuper AND rolname <> ALL ($1)`;

/** The objects of the current database, without those of PostgreSQL and of extensions. */
const OBJECTS = `SELECT kind, name, acl, schema, rolname AS owner, rolsuper FROM (
        SELECT 'SCHEMA', quote_ident(nspname), nspacl, nspowner, oid, tableoid, oid FROM pg_namespace
        UNION ALL SELECT CASE relkind WHEN 'S' THEN 'SEQUENCE' ELSE 'TABLE' END, oid::regclass::text, relacl, relowner, relnamespace, tableoid, oid
            FROM pg_class WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
    ) AS o (kind, name, acl, owner, schema, class, id) JOIN pg_roles r ON r.oid = owner JOIN pg_namespace n ON n.oid = schema
    WHERE nspname !~ '^(pg_|information_schema$)' AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = class AND objid = id AND deptype = 'e')`;

/**
 * The objects of one kind on which a role lacks a privilege. Of the superuser's, only schemas with others' tables count. An object has no list
 * of privileges until its first GRANT or REVOKE.
 */
const LACKING = `WITH o AS (${OBJECTS}) SELECT owner, name, acl IS NULL AS "isUntouched" FROM o WHERE kind = $1
    AND (NOT rolsuper OR kind = 'SCHEMA' AND schema IN (SELECT schema FROM o WHERE NOT rolsuper))
    AND NOT ARRAY(SELECT privilege_type FROM aclexplode(acl) WHERE grantee = $2::regrole) @> $3 ORDER BY name`;

interface Lacking extends Record<"owner" | "name", string> {
    readonly isUntouched: boolean;
}

/** Has a row if one of these roles has any privilege in the current database. */
const ANY_PRIVILEGE = `SELECT 1 FROM pg_shdepend JOIN pg_database d ON d.oid = dbid
    WHERE datname = current_database() AND deptype = 'a' AND refobjid = ANY ($1::regrole[]::oid[]) LIMIT 1`;

/** The roles whose later objects give a role any privilege. */
const PROVIDING = `SELECT pg_get_userbyid(defaclrole) AS name FROM pg_default_acl, aclexplode(defaclacl) WHERE grantee = $1::regrole`;

const OF_SUPERUSER = `SELECT count(*)::int AS count FROM (${OBJECTS}) AS o WHERE kind = 'TABLE' AND rolsuper`;

/**
 * An object of one of some users, of any kind. Its owner can change it, and drop it with all columns that depend on it. Left out are the
 * kinds that the access `write` allows, or that nothing depends on.
 */
const OWNED = `SELECT rolname AS owner, o.identity AS name FROM pg_shdepend JOIN pg_roles r ON r.oid = refobjid
    JOIN pg_database d ON d.oid = dbid, pg_identify_object(classid, objid, 0) AS o
    WHERE datname = current_database() AND deptype = 'o' AND rolname = ANY ($1) AND o.identity IS NOT NULL
    AND classid <> ALL ('{pg_largeobject,pg_default_acl,pg_user_mapping}'::regclass[]) AND coalesce(o.schema, '') !~ '^pg_' LIMIT 1`;

/** `session` is in the database `postgres`. */
export async function createDatabase(job: UsersJob, session: Session, name: string): Promise<void> {
    const { pod } = job;
    const roles = ACCESS_LEVELS.map((level) => roleOf(pod, name, level));
    const owner = roleOf(pod, name, "owner");
    for (const role of roles) {
        const found = await session.rows("SELECT oid FROM pg_roles WHERE rolname = $1", role);
        if (found.length === 0) await session.rows(`CREATE ROLE ${quoteName(role)}`);
    }
    const [found] = await session.rows<{
        owner: string;
        isOfSuperuser: boolean;
        isPublic: boolean;
        isOpen: boolean;
        isSetUp: boolean | null;
    }>(DATABASE, name);
    const database = `DATABASE ${quoteName(name)}`;
    if (found?.isSetUp && !found.isOpen) {
        throw new Refused(
            `an administrator has closed database ${name}, so its privileges cannot be checked. Take it out of quorum:databases and quorum:users, ` +
                `or run this with quorum sql --admin: ALTER ${database} ALLOW_CONNECTIONS true`,
        );
    }
    if (!found) {
        await job.step(`create database ${name}`);
        await createClosed(session, name, owner);
    } else if (found.owner !== owner && name !== pod.cluster.database) {
        if (!found.isOfSuperuser) {
            throw new Refused(
                `database ${name} exists, and belongs to ${found.owner}. Take it out of quorum:databases, or run this in it as the superuser ` +
                    `(it also hands over other databases of that role): REASSIGN OWNED BY ${quoteName(found.owner)} TO ${quoteName(owner)}`,
            );
        }
        await session.rows(`ALTER ${database} OWNER TO ${quoteName(owner)}`);
    }
    // A REVOKE CONNECT by an administrator stays.
    if (found?.isSetUp && !found.isPublic) return;
    // By default everybody may connect, and create temporary tables. Accounts that people have created keep both, unless the database is new.
    const own = ["replication", "rewind", "kine", pod.cluster.database];
    const isInUse = found?.isPublic && found.isOpen;
    const others = isInUse
        ? await session.rows<{ name: string }>(OTHER_ACCOUNTS, [
              ...own,
              ...job.plan.users.map((user) => user.name),
          ])
        : [];
    const [reading, ...writing] = [...roles, ...others.map((other) => other.name)].map(quoteName);
    // A temporary table can take the place of a real one in the owner's functions, so the access `read` has none.
    await session.rows(`GRANT CONNECT ON ${database} TO ${reading!}, ${ADMIN};
        GRANT CONNECT, TEMPORARY ON ${database} TO ${writing.join(", ")};
        ${opening(name)}`);
}

/**
 * Gives the roles `read` and `write` their privileges on what exists, and on what the owners create later. `session` is in that database.
 * Resolves to sentences about what they do not get.
 */
export async function grantPrivileges(job: UsersJob, session: Session, name: string) {
    const { pod, plan } = job;
    const users = plan.users.filter(({ access }) => access[name]);
    // An owner's sessions begin with the owners' role, but may leave it.
    const creators = [
        roleOf(pod, name, "owner"),
        ...users.filter(({ access }) => access[name] === "owner").map((user) => user.name),
    ];
    const lesser = users.map((user) => user.name).filter((user) => !creators.includes(user));
    const [owned] = await session.rows<Record<"owner" | "name", string>>(OWNED, lesser);
    if (owned) {
        throw new Refused(
            `user ${owned.owner} owns ${owned.name} in database ${name}, so it can do more than its access allows. Give it the access owner, or ` +
                `check its functions and run this in that database as the superuser: REASSIGN OWNED BY ${quoteName(owned.owner)} TO ${quoteName(creators[0]!)}`,
        );
    }
    const withheld = await grantOnObjects(job, session, name, creators);
    const [{ count } = { count: 0 }] = await session.rows<{ count: number }>(OF_SUPERUSER);
    const ofSuperuser = `Users got no access to the superuser's tables in ${name}, of which there are ${count}: change their owner to ${creators[0]!}`;
    return users.length > 0 ? [...withheld, ...(count > 0 ? [ofSuperuser] : [])] : [];
}

/**
 * The first run covers all objects. Later ones cover only those whose privileges nobody has changed, so a REVOKE stays. One transaction
 * keeps an interrupted run from looking like a complete one.
 */
async function grantOnObjects(
    { pod }: UsersJob,
    session: Session,
    database: string,
    creators: readonly string[],
): Promise<string[]> {
    const levels = (["read", "write"] as const).map(
        (level) => [level, quoteName(roleOf(pod, database, level))] as const,
    );
    const roles = levels.map(([, role]) => role);
    const isFirst = (await session.rows(ANY_PRIVILEGE, roles)).length === 0;
    const [statements, withheld]: [string[], string[]] = [[], []];
    for (const [level, role] of levels) {
        const providing = await session.rows<{ name: string }>(PROVIDING, role);
        const added = without(creators, ...providing.map(({ name }) => name)).map(quoteName);
        const left: string[] = [];
        for (const kind of KINDS) {
            const privileges = PRIVILEGES[level][kind];
            const grant = `GRANT ${privileges.join(", ")} ON`;
            if (added.length > 0)
                statements.push(
                    `ALTER DEFAULT PRIVILEGES FOR ROLE ${added.join(", ")} ${grant} ${kind}S TO ${role}`,
                );
            const lacking = await session.rows<Lacking>(LACKING, kind, role, privileges);
            const due = lacking.filter(({ isUntouched }) => isFirst || isUntouched);
            // As their owner, because a name may lead to somebody else's table by now. GRANT runs none of the owner's code.
            for (const [owner, objects] of Map.groupBy(due, (each) => each.owner)) {
                const names = objects.map(({ name }) => name).join(", ");
                statements.push(
                    `SET LOCAL ROLE ${quoteName(owner)}; ${grant} ${kind} ${names} TO ${role}; RESET ROLE`,
                );
            }
            if (!isFirst)
                left.push(...lacking.filter((each) => !each.isUntouched).map(({ name }) => name));
        }
        if (left.length === 0) continue;
        withheld.push(
            `The access ${level} lacks privileges on ${listOf(left)} in ${database}, which stays so: to give them, GRANT them to ${role}`,
        );
    }
    await runEach(session, ["BEGIN", ...statements, "COMMIT"]);
    return withheld;
}
