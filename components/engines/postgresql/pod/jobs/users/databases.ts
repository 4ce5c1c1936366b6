// Creates a database, and gives its roles their privileges. These sessions are the superuser's, so they read only the catalogue.

import { ACCESS_LEVELS } from "../../../../../specification/rights";
import { Refused } from "../../../../../pod/log";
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

const DATABASE = `SELECT rolname AS owner, rolsuper AS "isOfSuperuser", has_database_privilege('public', d.oid, 'CONNECT') AS "isPublic"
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

/** The objects of one kind on which a role lacks a privilege, by their owner. Of the superuser's, only schemas with others' tables count. */
const LACKING = `WITH o AS (${OBJECTS}) SELECT owner, string_agg(name, ', ') AS names FROM o WHERE kind = $1
    AND (NOT rolsuper OR kind = 'SCHEMA' AND schema IN (SELECT schema FROM o WHERE NOT rolsuper))
    AND NOT ARRAY(SELECT privilege_type FROM aclexplode(acl) WHERE grantee = $2::regrole) @> $3 GROUP BY owner`;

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
    }>(DATABASE, name);
    const database = `DATABASE ${quoteName(name)}`;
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
    // By default everybody may connect, and create temporary tables. Accounts that people have created keep both, unless the database is new.
    const own = ["replication", "rewind", "kine", pod.cluster.database];
    const isInUse = found?.isPublic && (await allowsConnections(session, name));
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

const allowsConnections = async (session: Session, name: string): Promise<boolean> =>
    (await session.rows("SELECT oid FROM pg_database WHERE datname = $1 AND datallowconn", name))
        .length > 0;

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
    for (const level of ["read", "write"] as const) {
        const role = quoteName(roleOf(pod, name, level));
        for (const kind of KINDS) {
            const privileges = PRIVILEGES[level][kind];
            const grant = `GRANT ${privileges.join(", ")} ON`;
            const lacking = () =>
                session.rows<{ owner: string; names: string }>(LACKING, kind, role, privileges);
            await session.rows(
                `ALTER DEFAULT PRIVILEGES FOR ROLE ${creators.map(quoteName).join(", ")} ${grant} ${kind}S TO ${role}`,
            );
            // As their owner, because a name may lead to somebody else's table by now. GRANT runs none of the owner's code.
            await runEach(
                session,
                (await lacking()).map(
                    ({ owner, names }) =>
                        `SET LOCAL ROLE ${quoteName(owner)}; ${grant} ${kind} ${names} TO ${role}`,
                ),
            );
            const [left] = await lacking();
            if (left) throw new Error(`${role} lacks privileges on ${left.names.slice(0, 200)}`);
        }
    }
    const [{ count } = { count: 0 }] = await session.rows<{ count: number }>(OF_SUPERUSER);
    return count > 0 && users.length > 0
        ? [
              `Users got no access to the superuser's tables in ${name}, of which there are ${count}: change their owner to ${creators[0]!}`,
          ]
        : [];
}
