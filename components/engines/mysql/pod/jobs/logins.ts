// The accounts that jobs manage through the write Service: those of `users`, and Kine's.

import type { NewPassword } from "../../../../pod/jobs/verbs";
import { FOR_MACHINES, ifPasswordIsEmpty } from "../accounts";
import { isShutOut, quoteString } from "../sql";
import { type Servers, WRITE_SERVICE } from "../servers";

/** Not the account's own comment: every user can change that, together with its password [measured: MySQL 9.7.4]. */
export const NOTES = `CREATE TABLE IF NOT EXISTS quorum.users (name VARCHAR(32) PRIMARY KEY, note TEXT NOT NULL) COLLATE utf8mb4_bin`;

/** The name of the note in which Kine's job says for which cluster it has set the password. */
export const passwordNote = (user: string): string => `password of ${user}`;

export const accountOf = (user: string): string => `${quoteString(user)}@'%'`;

const hasPassword = (servers: Servers, user: string, password: string): Promise<boolean> =>
    servers
        .as({ user, password })
        .acceptsLogin(WRITE_SERVICE)
        .catch((error: unknown) => isShutOut(error) || Promise.reject(error as Error));

/** Whether mysql.user has the account, and its row meets a condition. */
export async function isAccount(
    servers: Servers,
    user: string,
    condition: string,
): Promise<boolean> {
    const query = `SELECT 1 FROM mysql.user WHERE (user, host) = (${quoteString(user)}, '%') AND ${condition}`;
    return (await servers.ask(WRITE_SERVICE, (sql) => sql(query))).length > 0;
}

/** Gives an account a password. This can run twice. */
export async function setPassword(
    servers: Servers,
    { user, password, keepsPrevious }: NewPassword,
): Promise<void> {
    const run = (...statements: readonly string[]) => servers.run(WRITE_SERVICE, ...statements);
    const account = `ALTER USER ${accountOf(user)}`;
    const by = `BY ${quoteString(password)}`;
    if (!keepsPrevious) {
        return run(
            `${account} ${FOR_MACHINES}`,
            `${account} IDENTIFIED WITH caching_sha2_password ${by}`,
            `${account} DISCARD OLD PASSWORD`,
            `${account} REQUIRE SSL ACCOUNT UNLOCK`,
        );
    }
    // MySQL keeps one previous password, so the same password must not be set twice.
    if (await hasPassword(servers, user, password)) return;
    // A new password would end an administrator's PASSWORD EXPIRE.
    const expiry = (await isAccount(servers, user, "password_expired = 'Y'"))
        ? " PASSWORD EXPIRE"
        : "";
    const change = (retaining: string) => run(`${account} IDENTIFIED ${by}${retaining}${expiry}`);
    await change(" RETAIN CURRENT PASSWORD").catch(ifPasswordIsEmpty(() => change("")));
}
