// A login to the new cluster that has the rights of one owner, and no others. The owner's code may run in its sessions (dump.ts).

import { randomBytes } from "node:crypto";
import { verifierOf } from "../../accounts";
import { FOLLOWER } from "./roles";
import { type Address, named, type Session } from "./session";

export const GUEST = `${FOLLOWER}_guest`;

export async function dropGuest(session: Session, database: string): Promise<void> {
    if (await session.value<boolean>("SELECT to_regrole($1) IS NULL", GUEST)) return;
    // The owner's code may have given the guest a large object.
    await session.run(`GRANT ${GUEST} TO quorum; REVOKE CONNECT ON DATABASE ${named(database)} FROM ${GUEST};
        DROP OWNED BY ${GUEST}; DROP ROLE ${GUEST}`);
}

/** `session` is one of the account `quorum` at `primary`, and `work` must not use it. As in the replication, the guest's writes fire no trigger. */
export async function asGuest(
    session: Session,
    primary: Address,
    role: string,
    work: (guest: Address) => Promise<unknown>,
): Promise<void> {
    const password = randomBytes(16).toString("hex");
    await dropGuest(session, primary.database);
    await session.run(`CREATE ROLE ${GUEST} LOGIN PASSWORD '${verifierOf(password)}' IN ROLE ${named(role)};
        ALTER ROLE ${GUEST} SET session_replication_role = replica; GRANT CONNECT ON DATABASE ${named(primary.database)} TO ${GUEST}`);
    // Every role may change its own password, and the owner could log in with that. The guest cannot while this change is not committed.
    await session.run(`BEGIN; ALTER ROLE ${GUEST} NOLOGIN`);
    await work({ ...primary, username: GUEST, password }).finally(async () => {
        await session.run("COMMIT");
        await dropGuest(session, primary.database);
    });
}
