// The accounts that jobs manage through the write Service: those of `users`, and Kine's.

import type { NewPassword } from "../../../../pod/jobs/verbs";
import { FOR_MACHINES, ifPasswordIsEmpty } from "../accounts";
import { quoteString } from "../sql";
import { type Servers, WRITE_SERVICE } from "../servers";

/** Not the account's own comment: every user can change that, together with its password [measured: MySQL 9.7.4]. */
export const NOTES = `CREATE TABLE IF NOT EXISTS quorum.users (name VARCHAR(32) PRIMARY KEY, note TEXT NOT NULL) COLLATE utf8mb4_bin`;

export const accountOf = (user: string): string => `${quoteString(user)}@'%'`;

export const accepts = (servers: Servers, user: string, password: string): Promise<boolean> =>
    servers.as({ user, password }).acceptsLogin(WRITE_SERVICE);

/** Gives an account a password, and unlocks it. This can run twice. */
export async function setPassword(
    servers: Servers,
    { user, password, keepsPrevious }: NewPassword,
): Promise<void> {
    const run = (...statements: readonly string[]) => servers.run(WRITE_SERVICE, ...statements);
    const account = `ALTER USER ${accountOf(user)}`;
    const unlocking = `${account} REQUIRE SSL ACCOUNT UNLOCK`;
    const by = `BY ${quoteString(password)}`;
    await run(`${account} ${FOR_MACHINES}`);
    if (!keepsPrevious) {
        const identified = `${account} IDENTIFIED WITH caching_sha2_password ${by}`;
        return run(identified, `${account} DISCARD OLD PASSWORD`, unlocking);
    }
    await run(unlocking);
    // MySQL keeps one previous password, so the same password must not be set twice.
    if (await accepts(servers, user, password)) return;
    const change = `${account} IDENTIFIED ${by}`;
    await run(`${change} RETAIN CURRENT PASSWORD`).catch(ifPasswordIsEmpty(() => run(change)));
}
