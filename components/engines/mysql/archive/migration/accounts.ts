// The old server's accounts, with their passwords, their roles, and their rights on the database. They get no right beyond that database.
// The statements are built from the values in the grant tables: no statement of the old server runs with the right to grant.

import { hash } from "node:crypto";
import { named, quoted } from "../servers";
import { type Session, tolerating } from "./session";

/** Users that do not come along: those of the server, of Quorum and of cloud providers. An anonymous one could hide Quorum's. */
const RESERVED =
    /^(|root|quorum|quorum_(origin|visitor)|replication|clone|kine|mysql\..*|rds.*|cloudsql.*)$/s;

/** Splits `user@host`, as information_schema shows a definer. */
export function splitAccount(text: string): [user: string, host: string] {
    const at = text.lastIndexOf("@");
    return [text.slice(0, at), text.slice(at + 1)];
}
export const isReserved = (user: string): boolean => RESERVED.test(user);
export const accountOf = (user: string, host: string): string => `${named(user)}@${named(host)}`;

/** A database's name as a pattern that matches only that name. */
export const onlyDatabase = (database: string): string => database.replaceAll(/[_%\\]/g, "\\$&");

/** The privileges that exist for a database, by their columns in mysql.user and mysql.db. */
const PRIVILEGES = Object.entries({
    ...{ select: "SELECT", insert: "INSERT", update: "UPDATE", delete: "DELETE" },
    ...{ create: "CREATE", drop: "DROP", grant: "GRANT OPTION", references: "REFERENCES" },
    ...{ index: "INDEX", alter: "ALTER", create_tmp_table: "CREATE TEMPORARY TABLES" },
    ...{ lock_tables: "LOCK TABLES", create_view: "CREATE VIEW", show_view: "SHOW VIEW" },
    ...{ create_routine: "CREATE ROUTINE", alter_routine: "ALTER ROUTINE", execute: "EXECUTE" },
    ...{ event: "EVENT", trigger: "TRIGGER" },
});
const HELD = `CONCAT_WS(',', ${PRIVILEGES.map(([column, name]) => `IF(${column}_priv = 'Y', '${name}', NULL)`).join()})`;
/** The known privileges in a list. The sets of mysql.tables_priv call GRANT OPTION "Grant". */
const known = (list: string): string[] => {
    const names = list.toUpperCase().split(",");
    return PRIVILEGES.map(([, name]) => name).filter(
        (name) => names.includes(name) || names.includes(name.replace(" OPTION", "")),
    );
};

export interface Account {
    readonly plugin: string;
    /** The password's hash, in hexadecimal. */
    readonly secret: string;
    /** The options of CREATE USER that follow the password. */
    readonly options: string;
    /** What follows GRANT, up to TO. */
    readonly rights: string[];
    readonly roles: { readonly role: string; readonly isAdmin: boolean }[];
    readonly defaultRoles: string[];
    /** Whether it has privileges on the server or on other databases. */
    hasOtherRights: boolean;
}

/** By `user`@`host`. */
export type Accounts = ReadonlyMap<string, Account>;

const LOGINS = `SELECT user, host, plugin, HEX(authentication_string), ${HELD}, user_attributes ->> '$.Restrictions',
    'Y' IN (process_priv, super_priv, reload_priv, file_priv, create_user_priv, repl_slave_priv, repl_client_priv)
        OR (user, host) IN (SELECT user, host FROM mysql.global_grants),
    account_locked, password_expired, ssl_type, ssl_cipher, x509_issuer, x509_subject,
    max_questions, max_updates, max_connections, max_user_connections, password_lifetime, password_reuse_history, password_reuse_time,
    user_attributes ->> '$.Password_locking.failed_login_attempts', user_attributes ->> '$.Password_locking.password_lock_time_days'
FROM mysql.user`;

function optionsOf([isLocked, isExpired, tls, cipher, issuer, subject, ...numbers]: string[]) {
    const demands = Object.entries({ CIPHER: cipher, ISSUER: issuer, SUBJECT: subject })
        .filter(([, value]) => value !== "")
        .map(([name, value]) => `${name} ${quoted(value!)}`);
    const [queries, updates, logins, sessions, lifetime, history, reuse, attempts, days] =
        numbers.map((text) => (text === "" ? undefined : Math.trunc(Number(text))));
    return [
        `REQUIRE ${demands.join(" AND ") || (tls === "X509" ? "X509" : tls ? "SSL" : "NONE")}`,
        `WITH MAX_QUERIES_PER_HOUR ${queries} MAX_UPDATES_PER_HOUR ${updates}`,
        `MAX_CONNECTIONS_PER_HOUR ${logins} MAX_USER_CONNECTIONS ${sessions}`,
        isExpired === "Y"
            ? "PASSWORD EXPIRE"
            : lifetime !== undefined &&
              `PASSWORD EXPIRE ${lifetime === 0 ? "NEVER" : `INTERVAL ${lifetime} DAY`}`,
        history !== undefined && `PASSWORD HISTORY ${history}`,
        reuse !== undefined && `PASSWORD REUSE INTERVAL ${reuse} DAY`,
        attempts && `FAILED_LOGIN_ATTEMPTS ${attempts}`,
        days && `PASSWORD_LOCK_TIME ${days < 0 ? "UNBOUNDED" : days}`,
        isLocked === "Y" && "ACCOUNT LOCK",
    ]
        .filter(Boolean)
        .join(" ");
}

/** The accounts that come along. The application's user is not among them: Quorum gives it its password and its rights. */
export async function accountsOf(session: Session, application: string): Promise<Accounts> {
    const database = quoted(session.database);
    // Of the rows that match a database, the server uses the one whose first wildcard comes last.
    const onDatabases = await session.rows(`SELECT user, host, ${HELD},
            IF(@@partial_revokes, db = ${database}, ${database} LIKE db) AS fits FROM mysql.db
        ORDER BY LENGTH(REGEXP_REPLACE(CONVERT(db USING utf8mb4), '(?<!\\\\\\\\)[%_].*', '')) DESC`);
    const accounts = new Map<string, Account>();
    for (const row of await session.rows(LOGINS)) {
        const [user, host, plugin, secret, global, restrictions, isAdmin, ...options] = row;
        if (isReserved(user!) || (user === application && host === "%")) continue;
        const own = onDatabases.filter((each) => each[0] === user && each[1] === host);
        const revoked = (
            JSON.parse(restrictions || "[]") as { Database: string; Privileges: string[] }[]
        ).flatMap((each) =>
            each.Database === session.database ? known(each.Privileges.join()) : [],
        );
        const inherited = known(global!).filter((name) => !revoked.includes(name));
        const held = known([...inherited, own.find((each) => each[3] === "1")?.[2]].join());
        accounts.set(accountOf(user!, host!), {
            // A role has the old server's default plugin, and never uses it.
            plugin: secret === "" && options[0] === "Y" ? "caching_sha2_password" : plugin!,
            secret: secret!.replaceAll(/\W/g, ""),
            options: optionsOf(options),
            rights: held.length > 0 ? [`${held.join(", ")} ON *`] : [],
            ...{ roles: [], defaultRoles: [] },
            hasOtherRights: isAdmin === "1" || global !== "" || own.some((each) => each[3] === "0"),
        });
    }
    await addObjectRights(session, accounts);
    await addRoles(session, accounts);
    return accounts;
}

/** The server keeps the rights on a table that was dropped. Those cannot be granted again. */
async function addObjectRights(session: Session, accounts: Accounts): Promise<void> {
    const database = quoted(session.database);
    const exists = (view: string, condition: string) =>
        `db = ${database} AND EXISTS (SELECT 1 FROM information_schema.${view} o WHERE o.table_schema = ${database} AND ${condition})`;
    const isTable = "CAST(o.table_name AS BINARY) = CAST(p.table_name AS BINARY)";
    const isColumn = "CAST(LOWER(o.column_name) AS BINARY) = CAST(LOWER(p.column_name) AS BINARY)";
    const queries = [
        `'TABLE', table_name, '', table_priv FROM mysql.tables_priv p WHERE ${exists("tables", isTable)}`,
        `'TABLE', table_name, column_name, column_priv FROM mysql.columns_priv p WHERE ${exists("columns", `${isTable} AND ${isColumn}`)}`,
        `routine_type, LOWER(routine_name), '', proc_priv FROM mysql.procs_priv WHERE db = ${database}`,
    ];
    for (const query of queries) {
        const rows = await session.rows(`SELECT user, host, ${query}`);
        for (const [user, host, type, object, column, list] of rows) {
            const held = known(list!).map((name) => (column ? `${name} (${named(column)})` : name));
            const kind = ["FUNCTION", "PROCEDURE"].find((each) => each === type) ?? "TABLE";
            if (held.length === 0) continue;
            accounts
                .get(accountOf(user!, host!))
                ?.rights.push(`${held.join(", ")} ON ${kind} ${named(object!)}`);
        }
    }
}

async function addRoles(session: Session, accounts: Accounts): Promise<void> {
    const edges =
        await session.rows(`SELECT to_user, to_host, from_user, from_host, with_admin_option,
        (to_user, to_host, from_user, from_host) IN (SELECT user, host, default_role_user, default_role_host FROM mysql.default_roles)
        FROM mysql.role_edges ORDER BY from_user, from_host`);
    for (const [user, host, roleUser, roleHost, isAdmin, isDefault] of edges) {
        const [account, role] = [
            accounts.get(accountOf(user!, host!)),
            accountOf(roleUser!, roleHost!),
        ];
        if (!account || !accounts.has(role)) continue;
        account.roles.push({ role, isAdmin: isAdmin === "Y" });
        if (isDefault === "1") account.defaultRoles.push(role);
    }
}

/** The properties of an account. They appear in messages, so the password's hash is hashed again. */
export const propertiesOf = (account: Account): Record<string, string> => ({
    password: `${account.plugin} ${hash("sha256", account.secret).slice(0, 12)}`,
    options: account.options,
    rights: account.rights.toSorted().join("; "),
    roles: account.roles.map(({ role, isAdmin }) => role + (isAdmin ? " (admin)" : "")).join(", "),
    "default roles": account.defaultRoles.join(", "),
});

/** Creates accounts without rights, in place of those with the same names. */
export async function createAccounts(target: Session, accounts: Accounts): Promise<void> {
    for (const [name, { plugin, secret, options }] of accounts) {
        await target.run(`DROP USER IF EXISTS ${name}`);
        await target.run(
            `CREATE USER ${name} IDENTIFIED WITH ${quoted(plugin)} ${secret && `AS 0x${secret}`} ${options}`,
        );
    }
}

/** Unknown column, table, or routine. */
const MISSING = [1054, 1146, 1305];

/** Grants the rights on all objects that exist. The comparison finds those that are left. */
export async function grantRights(target: Session, accounts: Accounts): Promise<void> {
    await target.run(`USE ${named(target.database)}`);
    const all = ` ON ${named(onlyDatabase(target.database))}.*`;
    for (const [name, { rights, roles, defaultRoles }] of accounts) {
        for (const right of rights) {
            await target
                .run(`GRANT ${right.replace(/ ON \*$/, all)} TO ${name}`)
                .catch(tolerating(...MISSING));
        }
        for (const { role, isAdmin } of roles) {
            await target.run(`GRANT ${role} TO ${name}${isAdmin ? " WITH ADMIN OPTION" : ""}`);
        }
        await target.run(`SET DEFAULT ROLE ${defaultRoles.join() || "NONE"} TO ${name}`);
    }
}
