// The statements that take a user's rights away. PostgreSQL has DROP OWNED for that, but it also drops the user's tables and row policies.

import type { Session } from "../../session";
import { quoteName } from "../../sql";

/** Memberships, the right to connect, and the role with which its sessions begin. */
const OF_SERVER = `SELECT format('REVOKE %s FROM %s GRANTED BY %s CASCADE', roleid::regrole, member::regrole, grantor::regrole) AS text
        FROM pg_auth_members WHERE member = $1::regrole
    UNION ALL SELECT format('REVOKE ALL ON DATABASE %I FROM %s CASCADE', datname, $1::regrole)
        FROM pg_database WHERE datdba <> $1::regrole AND $1::regrole IN (SELECT grantee FROM aclexplode(datacl))
    UNION ALL SELECT format('ALTER ROLE %s IN DATABASE %I RESET role', setrole::regrole, datname)
        FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase WHERE setrole = $1::regrole AND EXISTS (
            SELECT FROM unnest(setconfig) AS setting WHERE setting ^@ 'role=')`;

/** Privileges on the objects of the current database, and on those that others create later. */
const OF_DATABASE = `SELECT DISTINCT format('REVOKE ALL ON %s %s FROM %s CASCADE', kind, (pg_identify_object(classid, objid, 0)).identity, $1::regrole) AS text
        FROM pg_shdepend JOIN pg_database d ON d.oid = dbid
        JOIN (VALUES ('pg_class'::regclass, 'TABLE'), ('pg_namespace', 'SCHEMA'), ('pg_proc', 'ROUTINE')) AS kinds (class, kind) ON class = classid
        WHERE datname = current_database() AND refobjid = $1::regrole AND deptype = 'a'
    UNION ALL SELECT format('ALTER DEFAULT PRIVILEGES FOR ROLE %s %s REVOKE ALL ON %s FROM %s CASCADE',
            defaclrole::regrole, 'IN SCHEMA ' || nullif(defaclnamespace, 0)::regnamespace, kind, $1::regrole)
        FROM pg_default_acl JOIN (VALUES ('r', 'TABLES'), ('S', 'SEQUENCES'), ('f', 'ROUTINES'), ('n', 'SCHEMAS')) AS kinds (letter, kind)
            ON letter = defaclobjtype::text
        WHERE defaclrole <> $1::regrole AND $1::regrole IN (SELECT grantee FROM aclexplode(defaclacl))`;

const DATABASES = `SELECT DISTINCT datname AS name FROM pg_shdepend JOIN pg_database d ON d.oid = dbid
    WHERE refobjid = $1::regrole AND deptype = 'a' AND datallowconn`;

const textsOf = async (session: Session, query: string, user: string): Promise<string[]> =>
    (await session.rows<{ text: string }>(query, quoteName(user))).map(({ text }) => text);

/** The statements for the rights that do not belong to one database. */
export const serverRevocations = async (session: Session, user: string): Promise<string[]> => [
    `ALTER ROLE ${quoteName(user)} NOSUPERUSER NOCREATEDB NOCREATEROLE NOREPLICATION NOBYPASSRLS INHERIT`,
    ...(await textsOf(session, OF_SERVER, user)),
];

/** The databases in which the user has privileges of its own. */
export const databasesWithGrants = async (session: Session, user: string): Promise<string[]> =>
    (await session.rows<{ name: string }>(DATABASES, quoteName(user))).map(({ name }) => name);

/** Revokes those privileges in the session's database. Rejects if one stays, as it does if another than the object's owner has granted it. */
export async function revokeGrants(session: Session, user: string): Promise<void> {
    await session.rows((await textsOf(session, OF_DATABASE, user)).join(";") || "SELECT");
    const [left] = await textsOf(session, OF_DATABASE, user);
    if (left !== undefined)
        throw new Error(
            `only the role that has granted it can run ${left}. Run that in quorum sql --admin, in that database, after SET ROLE to that role`,
        );
}
