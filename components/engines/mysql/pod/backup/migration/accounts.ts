// The old server's accounts, with their passwords, their roles, and their rights on the database. They get no right beyond that database.
// The statements are built from the values in the grant tables: no statement of the old server runs with the right to grant.

import { hash } from "node:crypto";
import { ADMIN_USER, OBJECTS_ROLE } from "../../accounts";
import { PRIVILEGES as ON_DATABASES } from "../../applier";
import { quoteName, quoteString } from "../../sql";
import { type Session, tolerating } from "./session";

/** The users of the server itself and of cloud providers. */
const PROVIDED = /^(mysql\..*|rds(admin|repladmin.*|proxyadmin|_superuser_role)|cloudsql.*)$/s;
/** The users that a new cluster has. An anonymous one could hide them. */
const RESERVED = /^(|root|quorum|quorum_(admin|objects|origin|visitor)|replication|clone|kine)$/;

/**
 * The application's user takes the place of all accounts with its name. One with another host would hide it from that network, and
 * would have its rights on the database.
 */
export const staysBehind = (user: string, application: string): boolean =>
    user === application || RESERVED.test(user) || isProvided(user);
export const isProvided = (user: string): boolean => PROVIDED.test(user);

/** Splits `user@host`, as information_schema shows a definer. */
export function splitAccount(text: string): [user: string, host: string] {
    const at = text.lastIndexOf("@");
    return [text.slice(0, at), text.slice(at + 1)];
}
export const accountOf = (user: string, host: string): string =>
    `${quoteName(user)}@${quoteName(host)}`;

/** A database's name as a pattern that matches only that name. */
export const onlyDatabase = (database: string): string => database.replaceAll(/[_%\\]/g, "\\$&");

const PRIVILEGES = Object.entries(ON_DATABASES);
const HELD = `CONCAT_WS(',', ${PRIVILEGES.map(([column, name]) => `IF(${column}_priv = 'Y', '${name}', NULL)`).join()})`;
/** The known privileges in a list. The sets of mysql.tables_priv call GRANT OPTION "Grant". */
const known = (list: string): string[] => {
    const names = list.toUpperCase().split(",");
    return PRIVILEGES.map(([, name]) => name).filter(
        (name) => names.includes(name) || names.includes(name.replace(" OPTION", "")),
    );
};

interface Right {
    /** What follows ON; `*` for the database. */
    readonly object: string;
    /** "" for the whole object. */
    readonly column: string;
    readonly privileges: readonly string[];
}

export interface Account {
    readonly user: string;
    readonly plugin: string;
    /** The password's hash, in hexadecimal. */
    readonly secret: string;
    /** The hash of the second password (RETAIN CURRENT PASSWORD); "" for none. */
    readonly retained: string;
    /** The options of CREATE USER that follow the password. */
    readonly options: string;
    /** Whether its password has expired, by a statement or by age. */
    readonly isExpired: boolean;
    /** Whether its password will expire. No statement sets a password's age. */
    readonly isAging: boolean;
    /** Whether a login needs more than one factor. The others cannot come along, so `options` locks it. */
    readonly hasFactors: boolean;
    readonly rights: Right[];
    readonly roles: { readonly role: string; readonly isAdmin: boolean }[];
    readonly defaultRoles: string[];
    /** Whether it has privileges on the server or on other databases. */
    readonly hasOtherRights: boolean;
    /** Whether some of its rights on the database are global ones. */
    readonly hasGlobalRights: boolean;
    /** Whether patterns of the same rank give it different rights. The server may use any of them, so `rights` has what all give. */
    readonly hasTiedGrants: boolean;
    /** Whether its rights on the database come from a pattern. */
    readonly hasPatternGrant: boolean;
    /** Its roles that stay behind. `rights` has their rights too. */
    readonly lostRoles: string[];
}

/** By `user`@`host`. */
export type Accounts = ReadonlyMap<string, Account>;

/** When a password expires by age; NULL for never. */
const EXPIRY = `IF(plugin IN ('caching_sha2_password', 'sha256_password', 'mysql_native_password'),
    password_last_changed + INTERVAL NULLIF(IFNULL(password_lifetime, @@default_password_lifetime), 0) DAY, NULL)`;

const LOGINS = `SELECT user, host, plugin, HEX(authentication_string), HEX(user_attributes ->> '$.additional_password'),
    ${HELD}, user_attributes ->> '$.Restrictions',
    'Y' IN (process_priv, super_priv, reload_priv, file_priv, create_user_priv, repl_slave_priv, repl_client_priv)
        OR (user, host) IN (SELECT user, host FROM mysql.global_grants UNION SELECT user, host FROM mysql.proxies_priv),
    CASE WHEN password_expired = 'Y' OR ${EXPIRY} <= NOW() THEN 'expired' WHEN ${EXPIRY} > NOW() THEN 'aging' END,
    JSON_LENGTH(user_attributes, '$.multi_factor_authentication') > 0,
    account_locked, password_require_current, ssl_type, ssl_cipher, x509_issuer, x509_subject,
    max_questions, max_updates, max_connections, max_user_connections, password_lifetime, password_reuse_history, password_reuse_time,
    user_attributes ->> '$.Password_locking.failed_login_attempts', user_attributes ->> '$.Password_locking.password_lock_time_days'
FROM mysql.user`;

function optionsOf(
    [isLocked, needsCurrent, tls, cipher, issuer, subject, ...numbers]: string[],
    hasFactors: boolean,
) {
    const demands = Object.entries({ CIPHER: cipher, ISSUER: issuer, SUBJECT: subject })
        .filter(([, value]) => value !== "")
        .map(([name, value]) => `${name} ${quoteString(value!)}`);
    const [queries, updates, logins, sessions, lifetime, history, reuse, attempts, days] =
        numbers.map((text) => (text === "" ? undefined : Math.trunc(Number(text))));
    return [
        `REQUIRE ${demands.join(" AND ") || (tls === "X509" ? "X509" : tls ? "SSL" : "NONE")}`,
        `WITH MAX_QUERIES_PER_HOUR ${queries} MAX_UPDATES_PER_HOUR ${updates}`,
        `MAX_CONNECTIONS_PER_HOUR ${logins} MAX_USER_CONNECTIONS ${sessions}`,
        needsCurrent && `PASSWORD REQUIRE CURRENT${needsCurrent === "Y" ? "" : " OPTIONAL"}`,
        lifetime !== undefined &&
            `PASSWORD EXPIRE ${lifetime === 0 ? "NEVER" : `INTERVAL ${lifetime} DAY`}`,
        history !== undefined && `PASSWORD HISTORY ${history}`,
        reuse !== undefined && `PASSWORD REUSE INTERVAL ${reuse} DAY`,
        attempts && `FAILED_LOGIN_ATTEMPTS ${attempts}`,
        days && `PASSWORD_LOCK_TIME ${days < 0 ? "UNBOUNDED" : days}`,
        (isLocked === "Y" || hasFactors) && "ACCOUNT LOCK",
    ]
        .filter(Boolean)
        .join(" ");
}

/** Of the grants that match a database, the server uses one: the exact name, or else the pattern whose first wildcard comes last. */
function rankOf(pattern: string): number {
    const start = /^(?:\\.|[^\\%_])*(?=[%_])/s.exec(pattern)?.[0];
    if (start === undefined) return Infinity;
    return pattern === "%" ? -1 : Buffer.byteLength(start);
}

/** The accounts that come along. The application's user is not among them: Quorum gives it its password and its rights. */
export async function accountsOf(session: Session, application: string): Promise<Accounts> {
    const all = await allAccountsOf(session, application);
    return new Map([...all].filter(([, { user }]) => !staysBehind(user, application)));
}

/** Also those that stay behind. */
export async function allAccountsOf(session: Session, application: string): Promise<Accounts> {
    const database = quoteString(session.database);
    const onDatabases = await session.rows(`SELECT user, host, ${HELD},
            IF(@@partial_revokes, db = ${database}, ${database} LIKE db) AS fits, db FROM mysql.db`);
    const accounts = new Map<string, Account>();
    for (const row of await session.rows(LOGINS)) {
        const [user, host, plugin, secret, retained, global, restrictions, isAdmin, ...rest] = row;
        const [age, factors, ...options] = rest;
        const own = onDatabases.filter((each) => each[0] === user && each[1] === host);
        const revoked = (
            JSON.parse(restrictions || "[]") as { Database: string; Privileges: string[] }[]
        ).flatMap((each) =>
            each.Database === session.database ? known(each.Privileges.join()) : [],
        );
        const inherited = known(global!).filter((name) => !revoked.includes(name));
        const fitting = own.filter((each) => each[3] === "1");
        const first = Math.max(...fitting.map((each) => rankOf(each[4]!)));
        const lists = fitting
            .filter((each) => rankOf(each[4]!) === first)
            .map((each) => known(each[2]!));
        const common = (lists[0] ?? []).filter((name) =>
            lists.every((list) => list.includes(name)),
        );
        const held = known([...inherited, ...common].join());
        accounts.set(accountOf(user!, host!), {
            user: user!,
            // A role has the old server's default plugin, and never uses it.
            plugin: secret === "" && options[0] === "Y" ? "caching_sha2_password" : plugin!,
            secret: secret!.replaceAll(/\W/g, ""),
            retained: retained!.replaceAll(/\W/g, ""),
            options: optionsOf(options, factors === "1"),
            ...{
                isExpired: age === "expired",
                isAging: age === "aging",
                hasFactors: factors === "1",
            },
            rights: [{ object: "*", column: "", privileges: held }],
            ...{ roles: [], defaultRoles: [], lostRoles: [] },
            hasTiedGrants: lists.some((list) => list.length > common.length),
            hasPatternGrant: Number.isFinite(first),
            hasGlobalRights: inherited.length > 0,
            hasOtherRights: isAdmin === "1" || global !== "" || own.some((each) => each[3] === "0"),
        });
    }
    await addObjectRights(session, accounts);
    await addRoles(session, accounts, application);
    return accounts;
}

/** The server keeps the rights on a table that was dropped. Those cannot be granted again. */
async function addObjectRights(session: Session, accounts: Accounts): Promise<void> {
    const database = quoteString(session.database);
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
        const rows = await session.rows(
            `SELECT user, host, ${query} AND user NOT IN ('${ADMIN_USER}', '${OBJECTS_ROLE}')`,
        );
        for (const [user, host, type, object, column, list] of rows) {
            const kind = ["FUNCTION", "PROCEDURE"].find((each) => each === type) ?? "TABLE";
            accounts.get(accountOf(user!, host!))?.rights.push({
                object: `${kind} ${quoteName(object!)}`,
                column: column!,
                privileges: known(list!),
            });
        }
    }
}

/** A role that stays behind, such as a cloud provider's, leaves its rights and its own roles to its members. */
async function addRoles(session: Session, accounts: Accounts, application: string): Promise<void> {
    const edges =
        await session.rows(`SELECT to_user, to_host, from_user, from_host, with_admin_option,
        (to_user, to_host, from_user, from_host) IN (SELECT user, host, default_role_user, default_role_host FROM mysql.default_roles)
        FROM mysql.role_edges ORDER BY from_user, from_host`);
    const grants = edges.map(([user, host, roleUser, roleHost, isAdmin, isDefault]) => ({
        ...{ member: accountOf(user!, host!), role: accountOf(roleUser!, roleHost!) },
        ...{ isAdmin: isAdmin === "Y", isDefault: isDefault === "1" },
    }));
    const own = new Map([...accounts].map(([name, { rights }]) => [name, [...rights]]));
    for (const [name, account] of accounts) {
        const seen = new Set([name]);
        const pending = grants.filter(({ member }) => member === name);
        for (const { role, isAdmin, isDefault } of pending) {
            if (seen.has(role) || !accounts.has(role)) continue;
            seen.add(role);
            const isLost = [account, accounts.get(role)!].some(({ user }) =>
                staysBehind(user, application),
            );
            if (isLost) {
                account.lostRoles.push(role);
                account.rights.push(...own.get(role)!);
                const inner = grants.filter(({ member }) => member === role);
                pending.push(...inner.map((grant) => ({ ...grant, isDefault })));
            } else {
                account.roles.push({ role, isAdmin });
                if (isDefault) account.defaultRoles.push(role);
            }
        }
    }
}

/** What follows GRANT, up to TO: one text for each object or column. */
function grantsOf({ rights }: Account, nameOf = (object: string) => object): string[] {
    const groups = new Map<string, Right>();
    for (const right of rights) {
        const key = JSON.stringify([right.object, right.column]);
        const privileges = [...(groups.get(key)?.privileges ?? []), ...right.privileges];
        groups.set(key, { ...right, privileges });
    }
    return [...groups.values()].flatMap(({ object, column, privileges }) => {
        const held = known(privileges.join());
        const list = held.map((name) => (column ? `${name} (${quoteName(column)})` : name));
        return held.length > 0 ? [`${list.join(", ")} ON ${nameOf(object)}`] : [];
    });
}

export const privilegesOnDatabase = ({ rights }: Account): string[] =>
    known(rights.flatMap(({ object, privileges }) => (object === "*" ? privileges : [])).join());

/** Whether it has what GRANT ALL gives on the database. */
export function hasAll(account: Account): boolean {
    const held = [...privilegesOnDatabase(account), "GRANT OPTION"];
    return PRIVILEGES.every(([, name]) => held.includes(name));
}

/** The properties of an account. They appear in messages, so the password's hash is hashed again. */
export const propertiesOf = (account: Account): Record<string, string> => ({
    password: `${account.plugin} ${hash("sha256", account.secret + account.retained).slice(0, 12)}`,
    options: account.options + (account.isExpired ? " PASSWORD EXPIRE" : ""),
    rights: grantsOf(account).toSorted().join("; "),
    roles: account.roles
        .map(({ role, isAdmin }) => role + (isAdmin ? " (admin)" : ""))
        .toSorted()
        .join(", "),
    "default roles": account.defaultRoles.toSorted().join(", "),
});

/** Creates accounts without rights, in place of those with the same names. */
export async function createAccounts(target: Session, accounts: Accounts): Promise<void> {
    for (const [name, { plugin, secret, retained, options, isExpired }] of accounts) {
        const login = (hex: string) =>
            `${name} IDENTIFIED WITH ${quoteString(plugin)} ${hex && `AS 0x${hex}`}`;
        await target.run(`DROP USER IF EXISTS ${name}`);
        if (retained) await target.run(`CREATE USER ${login(retained)}`);
        await target.run(
            retained
                ? `ALTER USER ${login(secret)} RETAIN CURRENT PASSWORD ${options}`
                : `CREATE USER ${login(secret)} ${options}`,
        );
        // One statement cannot both set a lifetime and end it.
        if (isExpired) await target.run(`ALTER USER ${name} PASSWORD EXPIRE`);
    }
}

/** Unknown column, table, or routine. */
const MISSING = [1054, 1146, 1305];

/** Grants the rights on all objects that exist. The comparison finds those that are left. */
export async function grantRights(target: Session, accounts: Accounts): Promise<void> {
    const database = quoteName(target.database);
    const nameOf = (object: string) =>
        object === "*"
            ? `${quoteName(onlyDatabase(target.database))}.*`
            : object.replace(" ", () => ` ${database}.`);
    // A grant on a new object of the session's default database would stop the replicas for a moment (../../object-grants.ts).
    await target.run("USE mysql");
    for (const [name, account] of accounts) {
        const { roles, defaultRoles } = account;
        for (const right of grantsOf(account, nameOf)) {
            await target.run(`GRANT ${right} TO ${name}`).catch(tolerating(...MISSING));
        }
        for (const { role, isAdmin } of roles) {
            await target.run(`GRANT ${role} TO ${name}${isAdmin ? " WITH ADMIN OPTION" : ""}`);
        }
        await target.run(`SET DEFAULT ROLE ${defaultRoles.join() || "NONE"} TO ${name}`);
    }
    await target.run(`USE ${database}`);
}
