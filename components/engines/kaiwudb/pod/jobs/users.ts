// The verbs of KaiwuDB's jobs for users and databases. They log in as root, by its certificate.
//
// Objects have no owner. A new one gets the privileges that its database has at that time. So each database has a role for each level of
// access, and a user's access is one membership.

import { endAll } from "../../../../pod/jobs/ending";
import type { ResultJob, ResultVerbs, UsersJob, UsersVerbs } from "../../../../pod/jobs/verbs";
import type { Account } from "../../../../pod/plans";
import type { Pod } from "../../../../pod/pod";
import { ACCESS_LEVELS, type AccessLevel, OWN_PREFIX } from "../../../../specification/rights";
import { SQL_PORT } from "../../../cockroachdb/pod/plans";
import { quoteName, quoteString } from "../../../cockroachdb/pod/sql";
import { changeOf, type Privileged, privilegedObjects } from "../privileges";
import { inSession, type Session } from "../session";

/** What each level may do with every object of its database. */
const PRIVILEGES: Readonly<Record<AccessLevel, string>> = {
    read: "SELECT",
    write: "SELECT, INSERT, UPDATE, DELETE, EXECUTE",
    owner: "ALL",
};

/** This role has no members. It gets a privilege on a database when the three other roles have all of theirs. */
const PREPARED = `${OWN_PREFIX}prepared`;

/** A note is an option of its user, which the server does not know. So it is dropped with the user, and only root can change it. */
const NOTE = "QUORUM";

const roleOf = (database: string, level: AccessLevel): string =>
    `${OWN_PREFIX}${database}_${level}`;

const rolesOf = ({ access }: Account): string[] =>
    Object.entries(access).map(([database, level]) => roleOf(database, level));

/** The time limit of a statement, in seconds. */
const STATEMENT_SECONDS = 60;

/** Default: any ready member. */
const serverOf = (pod: Pod, member?: string) => ({
    host: member === undefined ? pod.serviceHost() : pod.hostOf(member),
    port: SQL_PORT,
    query_timeout: STATEMENT_SECONDS * 1000,
    ssl: { ca: pod.certificate("ca.crt") },
});

export function asRoot<T>(pod: Pod, work: (session: Session) => Promise<T>, member?: string) {
    const server = serverOf(pod, member);
    const [cert, key] = [pod.certificate("client.root.crt"), pod.certificate("client.root.key")];
    return inSession({ ...server, ssl: { ...server.ssl, cert, key } }, work);
}

export function usersVerbs({ pod }: UsersJob): UsersVerbs {
    const rows = <Column extends string>(query: string, member?: string) =>
        asRoot(pod, (session) => session.rows<Column>(query), member);
    /** Each one is a transaction. */
    const run = (statements: readonly string[]) =>
        asRoot(pod, async (session) => {
            for (const statement of statements) await session.rows(statement);
        });
    const namesOf = async (query: string, member?: string) =>
        (await rows<"name">(query, member)).map(({ name }) => name);
    const membershipsOf = (user: string) =>
        namesOf(`SELECT role AS name FROM system.role_members WHERE member = ${quoteString(user)}`);
    const objectsWhere = (condition: string, database?: string) =>
        rows(privilegedObjects(condition, database)) as Promise<Privileged[]>;
    const hasDatabase = async (name: string) =>
        (await rows(`SELECT 1 FROM pg_catalog.pg_database WHERE datname = ${quoteString(name)}`))
            .length > 0 &&
        (await objectsWhere(`grantee = '${PREPARED}' AND kind = 'DATABASE'`, name)).length > 0;

    return {
        isWritable: () => rows("SELECT 1").then(() => true),
        accounts: async (member) => {
            const found = await rows<"username" | "note">(
                `SELECT u.username, coalesce(value, '') AS note FROM system.users AS u LEFT JOIN system.role_options AS o ON (o.username, option) = (u.username, '${NOTE}')`,
                member,
            );
            return new Map(found.map(({ username, note }) => [username, note]));
        },
        note: (user, text) =>
            run([
                "BEGIN",
                `CREATE USER IF NOT EXISTS ${quoteName(user)} WITH NOLOGIN`,
                `UPSERT INTO system.role_options VALUES (${quoteString(user)}, '${NOTE}', ${quoteString(text)})`,
                "COMMIT",
            ]),
        lock: (user) => run([`ALTER USER ${quoteName(user)} WITH NOLOGIN PASSWORD NULL`]),
        revoke: async (user) => {
            const from = `FROM ${quoteName(user)}`;
            await run([
                `ALTER USER ${quoteName(user)} WITH NOCREATEROLE`,
                ...(await membershipsOf(user)).map((role) => `REVOKE ${quoteName(role)} ${from}`),
            ]);
            // The database comes first, because a new table would inherit from it.
            const granted = () => objectsWhere(`grantee = ${quoteString(user)}`);
            for (let left = await granted(); left.length > 0; left = await granted())
                await run(left.map((object) => changeOf("REVOKE ALL", object, from)));
        },
        grant: (user) =>
            run(rolesOf(user).map((role) => `GRANT ${quoteName(role)} TO ${quoteName(user.name)}`)),
        holds: async (user) =>
            new Set(await membershipsOf(user.name)).isSupersetOf(new Set(rolesOf(user))),
        isShutOut: async (user) => {
            const locks = `SELECT username FROM system.role_options WHERE option = 'NOLOGIN' OR (option = 'VALID UNTIL' AND value::TIMESTAMPTZ < now())`;
            const open = `SELECT username AS name FROM system.users WHERE username NOT IN (${locks})`;
            return !(await namesOf(open)).includes(user);
        },
        disconnect: (user, member) =>
            endAll(
                () =>
                    namesOf(
                        `SELECT session_id AS name FROM kwdb_internal.node_sessions WHERE user_name = ${quoteString(user)}`,
                        member,
                    ),
                (id) => rows(`CANCEL SESSION IF EXISTS ${quoteString(id)}`, member),
            ),
        hasDatabase,
        createDatabase: async (name) => {
            if (await hasDatabase(name)) return;
            const roles = ACCESS_LEVELS.map((level) => quoteName(roleOf(name, level)));
            const grants = (object: Privileged) =>
                ACCESS_LEVELS.map((level, at) =>
                    changeOf(`GRANT ${PRIVILEGES[level]}`, object, `TO ${roles[at]!}`),
                );
            const database = { kind: "DATABASE", db: name } as const;
            await run([
                `CREATE DATABASE IF NOT EXISTS ${quoteName(name)}`,
                ...[...roles, PREPARED].map((role) => `CREATE ROLE IF NOT EXISTS ${role}`),
                ...grants(database),
            ]);
            await run((await objectsWhere("true", name)).flatMap(grants));
            await run([changeOf("GRANT ZONECONFIG", database, `TO ${PREPARED}`)]);
        },
        setPasswords: (passwords) =>
            run(
                passwords.map(
                    ({ user, password, keepsPrevious }) =>
                        `ALTER USER ${quoteName(user)} WITH PASSWORD ${quoteString(password)}${keepsPrevious ? "" : " LOGIN VALID UNTIL NULL"}`,
                ),
            ),
        logIn: (user, password, member) =>
            inSession({ ...serverOf(pod, member), user, password }, () => Promise.resolve()),
    };
}

/** KaiwuDB has no quorum:settings. */
export const resultVerbs = ({ pod }: ResultJob): ResultVerbs => ({
    settings: (member) => asRoot(pod, () => Promise.resolve([]), member),
});
