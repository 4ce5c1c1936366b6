// The account that runs all statements and rows of the old server on the new cluster: those of the copy, and those of the replication. It
// has rights on the application's database only.

import { randomBytes } from "node:crypto";
import { APPLIER_USER } from "../../accounts";
import { quoteName } from "../../sql";
import { onlyDatabase } from "./accounts";
import type { Login, Session } from "./session";

export const APPLIER = `${APPLIER_USER}@'%'`;

/** Without SYSTEM_USER it cannot name root or Quorum's administrator as a definer. */
export async function createApplier(admin: Session): Promise<void> {
    await admin.run(`CREATE USER ${APPLIER} PASSWORD EXPIRE NEVER ACCOUNT LOCK`);
    await admin.run(`GRANT REPLICATION_APPLIER, SET_ANY_DEFINER ON *.* TO ${APPLIER}`);
    await admin.run(`GRANT ALL ON ${quoteName(onlyDatabase(admin.database))}.* TO ${APPLIER}`);
}

/** Quorum's accounts without SYSTEM_USER. The old server may have accounts with the same names. */
const GUARDED = "host = '%' AND user IN ('replication', 'clone', 'kine')";

/** Gives them SYSTEM_USER, so that the applier cannot name them as definers, or takes it back. */
export async function guardAccounts(admin: Session, isGuarded: boolean): Promise<void> {
    const users =
        await admin.list(`SELECT user FROM mysql.user WHERE ${GUARDED} AND (user, host) ${isGuarded ? "NOT" : ""} IN
        (SELECT user, host FROM mysql.global_grants WHERE priv = 'SYSTEM_USER')`);
    const verb = isGuarded ? "GRANT SYSTEM_USER ON *.* TO" : "REVOKE SYSTEM_USER ON *.* FROM";
    for (const user of users) await admin.run(`${verb} ${quoteName(user)}@'%'`);
}

/** Does some work in a session of the applier. The account is open only for this one login. */
export async function asApplier(
    admin: Session,
    open: (login: Login) => Promise<Session>,
    work: (session: Session) => Promise<void>,
): Promise<void> {
    const password = `${randomBytes(16).toString("hex")}-Aa1`;
    await admin.run(`ALTER USER ${APPLIER} IDENTIFIED BY '${password}' ACCOUNT UNLOCK`);
    const session = await open({ user: APPLIER_USER, password }).finally(() =>
        admin.run(`ALTER USER ${APPLIER} ACCOUNT LOCK`),
    );
    await work(session).finally(() => session.close());
}
