// A login to the new cluster that has the rights of one owner, and no others. The owner's code may run in its sessions (dump.ts).

import { randomBytes } from "node:crypto";
import { FOLLOWER, verifierOf } from "../../accounts";
import type { Address, Session } from "./session";
import { quoteName } from "../../sql";

/** Clusters store this name, in the functions that guard a migration (state.ts). */
export const TEMPORARY_LOGIN = `${FOLLOWER}_guest`;

export async function dropTemporaryLogin(session: Session, database: string): Promise<void> {
    if (await session.value<boolean>("SELECT to_regrole($1) IS NULL", TEMPORARY_LOGIN)) return;
    // The owner's code may have given this role a large object.
    await session.run(`GRANT ${TEMPORARY_LOGIN} TO quorum; REVOKE CONNECT ON DATABASE ${quoteName(database)} FROM ${TEMPORARY_LOGIN};
        DROP OWNED BY ${TEMPORARY_LOGIN}; DROP ROLE ${TEMPORARY_LOGIN}`);
}

/**
 * `session` is one of the account `quorum` at `primary`, and `work` must not use it. As in the replication, the login's writes fire no
 * trigger.
 */
export async function withTemporaryLogin(
    session: Session,
    primary: Address,
    role: string,
    work: (login: Address) => Promise<unknown>,
): Promise<void> {
    const password = randomBytes(16).toString("hex");
    await dropTemporaryLogin(session, primary.database);
    await session.run(`CREATE ROLE ${TEMPORARY_LOGIN} LOGIN PASSWORD '${verifierOf(password)}' IN ROLE ${quoteName(role)};
        ALTER ROLE ${TEMPORARY_LOGIN} SET session_replication_role = replica; GRANT CONNECT ON DATABASE ${quoteName(primary.database)} TO ${TEMPORARY_LOGIN}`);
    // Every role may change its own password, and the owner could log in with that. This role cannot until this change is committed.
    await session.run(`BEGIN; ALTER ROLE ${TEMPORARY_LOGIN} NOLOGIN`);
    await work({ ...primary, username: TEMPORARY_LOGIN, password }).finally(async () => {
        await session.run("COMMIT");
        await dropTemporaryLogin(session, primary.database);
    });
}
