// The account that runs all statements and rows of the old server on the new cluster: those of the copy, and those of the replication. It
// has rights on the application's database only.

import { randomBytes } from "node:crypto";
import { APPLIER_USER } from "../../accounts";
import { USES_DATABASE_PRIVILEGES } from "../../applier";
import { quoteName } from "../../sql";
import { onlyDatabase } from "./accounts";
import type { Login, Session } from "./session";

export const APPLIER = `${APPLIER_USER}@'%'`;

/** Without SYSTEM_USER it cannot name root or the accounts of Quorum's programs as definers (../../start-statements.ts). */
export async function createApplier(admin: Session): Promise<void> {
    await admin.run(`CREATE USER ${APPLIER} PASSWORD EXPIRE NEVER ACCOUNT LOCK`);
    await admin.run(`GRANT REPLICATION_APPLIER, SET_ANY_DEFINER ON *.* TO ${APPLIER}`);
    await admin.run(`GRANT ALL ON ${quoteName(onlyDatabase(admin.database))}.* TO ${APPLIER}`);
}

/** Whether the channel refuses every schema change in the statement's default database. A session of its account accepts it. */
export const refusesSchemaChanges = async (server: Session): Promise<boolean> =>
    (await server.value(`SELECT ${USES_DATABASE_PRIVILEGES}`)) === "0";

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
