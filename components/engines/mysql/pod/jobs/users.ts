// The verbs of MySQL's job for users and databases. A privilege on a database also covers the tables that are created later.

import { randomUUID } from "node:crypto";
import type { AccessLevel, Right } from "../../../../specification/rights";
import { endAll } from "../../../../pod/jobs/ending";
import { ENDING } from "../../../../pod/jobs/passwords";
import { NOTE_OF_ANOTHER } from "../../../../pod/jobs/users";
import type { UsersVerbs } from "../../../../pod/jobs/verbs";
import type { Account } from "../../../../pod/plans";
import { exactly } from "../accounts";
import { errorNumber, quoteString, type Sql } from "../sql";
import { type Servers, WRITE_SERVICE } from "../servers";
import { disconnect, idsOf, type Process } from "../sessions";
import { accountOf, isAccount, NOTES, passwordNote, setPassword } from "./logins";

/** `read` lacks EXECUTE, because a routine can write with its definer's privileges. */
const PRIVILEGES: Readonly<Record<AccessLevel, string>> = {
    read: "SELECT, SHOW VIEW",
    write: "SELECT, SHOW VIEW, INSERT, UPDATE, DELETE, EXECUTE, CREATE TEMPORARY TABLES, LOCK TABLES",
    owner: "ALL",
};

const RIGHTS: Readonly<Record<Right, readonly string[]>> = {
    monitor: ["PROCESS, REPLICATION CLIENT ON *.*", "SELECT ON `performance_schema`.*"],
    replication: ["REPLICATION SLAVE, REPLICATION CLIENT ON *.*"],
};

/** What a user gets, each as `PRIVILEGES ON OBJECT`. */
const grantsOf = ({ access, rights }: Account): string[] => [
    ...Object.entries(access).map(
        ([database, level]) => `${PRIVILEGES[level]} ON \`${exactly(database)}\`.*`,
    ),
    ...rights.flatMap((right) => RIGHTS[right]),
];

/** The same, or a line of SHOW GRANTS, with one privilege in each. */
function singly(grant: string): string[] {
    const [, privileges = "", object] = /^(?:GRANT )?(.*?) ON (\S+)/.exec(grant) ?? [];
    return privileges.split(", ").map((each) => `${each.replace(" PRIVILEGES", "")} ON ${object!}`);
}

/**
 * A note outlasts DROP USER and RENAME USER. So it counts only for an account with a mark: a privilege on a database that does not exist,
 * and whose name has the account's. That name has no underscore, which would match any character.
 */
const MARK = "quorum-user-";
const marking = (user: string): string =>
    `GRANT SHOW VIEW ON \`${MARK}${user.replaceAll("_", "-")}\`.* TO ${accountOf(user)}`;

/** The name of a dropped account is listed too, because its sessions go on, and would get the rights of the next account with that name. */
const ACCOUNTS = `SELECT u.user AS name, CASE WHEN note IS NULL THEN '' WHEN db IS NULL THEN '${NOTE_OF_ANOTHER}' ELSE note END AS note
    FROM mysql.user u LEFT JOIN quorum.users ON name = u.user
    LEFT JOIN mysql.db d ON (d.user, d.host, db) = (u.user, u.host, CONCAT('${MARK}', REPLACE(u.user, '_', '-'))) WHERE u.host = '%'
    UNION ALL SELECT name, '' FROM quorum.users WHERE name NOT IN (SELECT user FROM mysql.user WHERE host = '%')`;

/** A login that began before its account was locked succeeds afterwards, and lacks its name until then. Other logins get a second to end. */
async function endSlowLogins(sql: Sql): Promise<void> {
    const isLogin = ({ User, Command }: Process) =>
        User === "unauthenticated user" || Command === "Change user";
    const begun = await idsOf(sql, isLogin);
    if (begun.length === 0) return;
    await sql("DO SLEEP(1)");
    await disconnect(sql, (process) => isLogin(process) && begun.includes(process.Id));
}

/** With partial_revokes the applier refuses REVOKE ALL, because its own privileges have exceptions [seen: 8.4.2, 9.7.4]. */
async function revokeAll(sql: Sql, account: string): Promise<void> {
    if ((await sql("SELECT 1 FROM DUAL WHERE @@partial_revokes")).length === 0) {
        await sql(`REVOKE ALL PRIVILEGES, GRANT OPTION FROM ${account}`);
        return;
    }
    const rows = await sql<Record<string, string>>(`SHOW GRANTS FOR ${account}`);
    for (const grant of rows.flatMap((row) => Object.values(row))) {
        const [, privileges, object, option] =
            /^GRANT (?!PROXY)((?:[^`]|`[^`]*`)*?) ON (.*) TO \S+( WITH GRANT OPTION)?$/s.exec(
                grant,
            ) ?? [];
        if (object === undefined) continue;
        if (privileges !== "USAGE")
            await sql(`REVOKE IF EXISTS ${privileges!} ON ${object} FROM ${account}`);
        if (option) await sql(`REVOKE IF EXISTS GRANT OPTION ON ${object} FROM ${account}`);
    }
}

/** The error of a login beyond the account's own limit of connections. The server has accepted the password by then. */
const AT_ITS_LIMIT = 1226;

export function usersVerbs(servers: Servers): UsersVerbs {
    const run = (...statements: readonly string[]) => servers.run(WRITE_SERVICE, ...statements);
    return {
        isWritable: async () => !(await servers.stateOf(WRITE_SERVICE)).isReadOnly,
        accounts: async (member) => {
            if (member === undefined) await run(NOTES);
            const rows = await servers.ask(member ?? WRITE_SERVICE, (sql) =>
                sql<Record<"name" | "note", string>>(ACCOUNTS),
            );
            return new Map(rows.map(({ name, note }) => [name, note]));
        },
        // A dropped account leaves its note behind. A new account must never have that one, so the note is written first.
        note: (user, text) =>
            run(
                `REPLACE INTO quorum.users VALUES (${quoteString(user)}, ${quoteString(text)})`,
                `CREATE USER IF NOT EXISTS ${accountOf(user)} IDENTIFIED BY ${quoteString(`${randomUUID()}${ENDING}`)} ACCOUNT LOCK`,
                marking(user),
            ),
        // The account keeps its privileges, because its views, triggers and routines run with them.
        lock: (user) => run(`ALTER USER IF EXISTS ${accountOf(user)} ACCOUNT LOCK`),
        isKines: (user) =>
            isAccount(
                servers,
                user,
                `EXISTS (SELECT 1 FROM quorum.users WHERE name = ${quoteString(passwordNote(user))})`,
            ),
        revoke: (user) =>
            servers.change(WRITE_SERVICE, async (sql) => {
                const roles = await sql<{ name: string; host: string }>(
                    `SELECT from_user AS name, from_host AS host FROM mysql.role_edges WHERE to_user = ${quoteString(user)} AND to_host = '%'`,
                );
                for (const { name, host } of roles) {
                    await sql(
                        `REVOKE ${quoteString(name)}@${quoteString(host)} FROM ${accountOf(user)}`,
                    );
                }
                await revokeAll(sql, accountOf(user));
                await sql(marking(user));
            }),
        grant: (user) =>
            run(...grantsOf(user).map((grant) => `GRANT ${grant} TO ${accountOf(user.name)}`)),
        holds: async (user) => {
            const rows = await servers.ask(WRITE_SERVICE, (sql) =>
                sql<Record<string, string>>(`SHOW GRANTS FOR ${accountOf(user.name)}`),
            );
            const held = rows.flatMap((row) => Object.values(row)).flatMap(singly);
            return grantsOf(user)
                .flatMap(singly)
                .every(
                    (each) =>
                        held.includes(each) || held.includes(each.replace(/.* ON /, "ALL ON ")),
                );
        },
        isShutOut: async (user) => {
            const isOpen =
                "account_locked = 'N' AND password_expired = 'N' AND ssl_type IN ('', 'ANY')";
            return !(await isAccount(servers, user, isOpen));
        },
        disconnect: (user, member) =>
            servers.ask(member, async (sql) => {
                await endSlowLogins(sql);
                await endAll(
                    () => idsOf(sql, ({ User }) => User === user),
                    // It may have ended by itself.
                    (id) => sql(`KILL ${id}`).catch(() => undefined),
                );
            }),
        hasDatabase: async (name) => {
            const query = `SELECT 1 FROM information_schema.schemata WHERE schema_name = ${quoteString(name)}`;
            return (await servers.ask(WRITE_SERVICE, (sql) => sql(query))).length > 0;
        },
        createDatabase: (name) => run(`CREATE DATABASE IF NOT EXISTS \`${name}\``),
        setPasswords: async (passwords) => {
            for (const each of passwords) await setPassword(servers, each);
        },
        logIn: async (user, password, member) => {
            const accepts = await servers
                .as({ user, password })
                .acceptsLogin(member)
                .catch(
                    (error: unknown) =>
                        errorNumber(error) === AT_ITS_LIMIT || Promise.reject(error as Error),
                );
            if (!accepts) throw new Error("access denied");
        },
    };
}
