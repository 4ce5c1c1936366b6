// The roles of the old server, and what becomes of them in the new cluster.

import { about } from "../../../../../pod/backup/migration/source";
import { isTemporary } from "./relations";
import type { Session } from "./session";
import { quoteName, quoteString } from "../../sql";

/** The roles that Quorum creates. A role of the old server with such a name gets another one. */
export const isOwn = (name: string): boolean =>
    /^(postgres|quorum|quorum_origin.*|replication|rewind|kine)$/.test(name);
export const newName = (name: string): string => (isOwn(name) ? `migrated_${name}` : name);

/** Members of these roles can act as the server's own process. */
const OF_SERVER = /^pg_(read_server_files|write_server_files|execute_server_program)$/;

export const READ_ALL = "pg_read_all_data";
/**
 * Their members get these roles only at the end (state.ts). They could read the old server's password in the subscription, change the
 * follower's tables, and write to tables whose policies are not loaded yet.
 */
export const HELD_BACK = [READ_ALL, "pg_write_all_data"];

/** The options of GRANT. */
interface Membership {
    readonly admin: boolean;
    readonly inherit: boolean;
    readonly set: boolean;
}
const PLAIN: Membership = { admin: false, inherit: true, set: true };

export interface Role {
    readonly name: string;
    /** The words of CREATE ROLE that apply: LOGIN, NOINHERIT. */
    readonly attributes: readonly string[];
    /** Its limits, as the clauses of CREATE ROLE. */
    readonly limits: string;
    /** `null` if it has no password, or the password cannot be read or is not SCRAM. */
    readonly verifier: string | null;
    readonly memberOf: Readonly<Record<string, Membership>>;
    /** Whether it owns the database, or something in it. */
    readonly isOwner: boolean;
    readonly ownsDatabase: boolean;
}

export async function rolesOf(session: Session): Promise<Role[]> {
    const isReadable = await session.value<boolean>(
        "SELECT has_table_privilege('pg_authid', 'SELECT')",
    );
    // Before PostgreSQL 16, a membership has only the option ADMIN.
    return session.rows(`
        SELECT rolname AS name, array_remove(ARRAY[CASE WHEN rolsuper THEN 'SUPERUSER' END, CASE WHEN rolcanlogin THEN 'LOGIN' END,
                CASE WHEN NOT rolinherit THEN 'NOINHERIT' END, CASE WHEN rolcreatedb THEN 'CREATEDB' END,
                CASE WHEN rolcreaterole THEN 'CREATEROLE' END, CASE WHEN rolbypassrls THEN 'BYPASSRLS' END,
                CASE WHEN rolreplication THEN 'REPLICATION' END], NULL) AS attributes,
            format('CONNECTION LIMIT %s VALID UNTIL %L', rolconnlimit, coalesce(rolvaliduntil, 'infinity')) AS limits,
            CASE WHEN rolpassword LIKE 'SCRAM%' THEN rolpassword END AS verifier,
            (SELECT coalesce(jsonb_object_agg(pg_get_userbyid(roleid), options), '{}') FROM (
                SELECT roleid, jsonb_build_object('admin', bool_or(admin_option), 'set', bool_or(coalesce((m->'set_option')::bool, true)),
                    'inherit', bool_or(coalesce((m->'inherit_option')::bool, r.rolinherit))) AS options
                FROM pg_auth_members a, to_jsonb(a) AS m WHERE member = r.oid GROUP BY roleid) AS memberships) AS "memberOf",
            r.oid = datdba AS "ownsDatabase",
            r.oid IN (SELECT datdba UNION SELECT relowner FROM pg_class WHERE oid >= 16384 AND relpersistence <> 't'
                UNION SELECT proowner FROM pg_proc WHERE oid >= 16384 AND NOT ${isTemporary("tableoid", "oid")}
                UNION SELECT refobjid FROM pg_shdepend WHERE dbid = d.oid AND deptype = 'o' AND NOT ${isTemporary("classid", "objid")}) AS "isOwner"
        FROM ${isReadable ? "pg_authid" : "pg_roles"} r, pg_database d WHERE datname = current_database() AND rolname !~ '^pg_' ORDER BY 1`);
}

export const isSuperuser = ({ attributes }: Role): boolean => attributes.includes("SUPERUSER");

/**
 * The roles that the new cluster gets, with the old server's names. None is a superuser there. A former superuser keeps its access to the
 * database, through the roles of the owners. The application's user keeps the rights that it has; a new one gets those of the database's
 * owner.
 */
export function planRoles(old: readonly Role[], application: string): Role[] {
    const roles = new Map<string, Role>();
    for (const role of old) {
        const kept = role.attributes.filter((word) => !["SUPERUSER", "REPLICATION"].includes(word));
        const added = [isSuperuser(role) && "BYPASSRLS", role.name === application && "LOGIN"];
        const attributes = [...new Set([...kept, ...added.filter((word) => word !== false)])];
        const memberships = Object.entries(role.memberOf).filter(
            ([name]) => !OF_SERVER.test(name) && !HELD_BACK.includes(name),
        );
        roles.set(role.name, { ...role, attributes, memberOf: Object.fromEntries(memberships) });
    }
    const isIn = (member: string, name: string): boolean =>
        member === name ||
        Object.keys(roles.get(member)?.memberOf ?? {}).some((each) => isIn(each, name));
    for (const { name } of old.filter(isSuperuser)) {
        // PostgreSQL refuses a circle of memberships.
        const owners = old.filter((owner) => owner.isOwner && !isIn(owner.name, name));
        const role = roles.get(name)!;
        const added = Object.fromEntries(owners.map((owner) => [owner.name, PLAIN]));
        roles.set(name, { ...role, memberOf: { ...added, ...role.memberOf } });
    }
    if (!roles.has(application)) {
        roles.set(application, {
            ...{
                name: application,
                attributes: ["LOGIN"],
                verifier: null,
                isOwner: false,
                ownsDatabase: false,
            },
            limits: "CONNECTION LIMIT -1 VALID UNTIL 'infinity'",
            memberOf: { [old.find(({ ownsDatabase }) => ownsDatabase)!.name]: PLAIN },
        });
    }
    return [...roles.values()];
}

const optionsOf = ({ admin, inherit, set }: Membership): string =>
    `ADMIN ${admin}, INHERIT ${inherit}, SET ${set}`;

/** Creates the roles so that each can log in to a private server, to load what it owns. */
export const creationOf = (roles: readonly Role[]): string =>
    [
        ...roles.map(
            ({ name, attributes }) =>
                `CREATE ROLE ${quoteName(name)} LOGIN ${attributes.includes("BYPASSRLS") ? "BYPASSRLS" : ""}`,
        ),
        ...roles.flatMap(({ name, memberOf }) =>
            Object.entries(memberOf).map(
                ([role, options]) =>
                    `GRANT ${quoteName(role)} TO ${quoteName(name)} WITH ${optionsOf(options)}`,
            ),
        ),
    ].join(";\n");

/** Gives the roles their attributes, passwords and new names, after the load. */
export const completionOf = (roles: readonly Role[]): string =>
    roles
        .flatMap(({ name, attributes, limits, verifier }) => [
            `ALTER ROLE ${quoteName(name)} ${attributes.includes("LOGIN") ? "" : "NOLOGIN"} ${attributes.join(" ")} ${limits}
                PASSWORD ${verifier === null ? "NULL" : quoteString(verifier)}`,
            ...(newName(name) === name
                ? []
                : [`ALTER ROLE ${quoteName(name)} RENAME TO ${quoteName(newName(name))}`]),
        ])
        .join(";\n");

/** The roles of the new cluster that did not come from Quorum. */
export const withoutOwn = (roles: readonly Role[]): Role[] =>
    roles.filter(({ name }) => !isOwn(name));

export const describeRoles = (
    roles: readonly Role[],
    rename: (name: string) => string,
): [string, string][] =>
    roles.flatMap(({ name, attributes, limits, memberOf }): [string, string][] => [
        [`role ${rename(name)}`, [...attributes.toSorted(), limits].join(" ")],
        ...Object.entries(memberOf).map(([role, options]): [string, string] => [
            `role ${rename(name)}: membership in ${rename(role)}`,
            optionsOf(options),
        ]),
    ]);

/** What people must know about their users. */
export function notesOnRoles(old: readonly Role[], application: string) {
    const users = old.filter(({ attributes }) => attributes.includes("LOGIN"));
    const names = (roles: readonly Role[]) => roles.map(({ name }) => newName(name));
    const hasPassword = ({ name, verifier }: Role) => name === application || verifier !== null;
    const isPrivileged = (role: Role) =>
        isSuperuser(role) ||
        role.attributes.includes("REPLICATION") ||
        Object.keys(role.memberOf).some((name) => OF_SERVER.test(name));
    const owner = newName(old.find(({ ownsDatabase }) => ownsDatabase)!.name);
    return [
        about(
            old
                .filter(({ name }) => newName(name) !== name)
                .map(({ name }) => `${name} is called ${newName(name)}`),
            (list) => `the role ${list}`,
        ),
        about(
            names(old.filter(isPrivileged)),
            (list) =>
                `no copied role is a superuser here, may replicate, or may use the server's files; that affects ${list}`,
        ),
        about(
            names(users.filter((role) => !hasPassword(role))),
            (list) =>
                `${list} lack the old server's password, because it cannot be read, or is not SCRAM; an earlier one may still work: set it by ALTER ROLE`,
        ),
        !old.some(({ name }) => name === application) &&
            `the user ${application} is new, and has the rights of the database's owner ${owner}; row-level security does not restrict ` +
                "an owner, so applications that rely on it must keep their own users",
    ];
}
