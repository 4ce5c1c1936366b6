// A login to the new cluster that has the rights of one owner, and no others. The owner's code may run in its sessions (dump.ts).

import { randomBytes } from "node:crypto";
import { verifierOf } from "../recover";
import { FOLLOWER } from "./roles";
import { type Address, named, type Session } from "./session";

export const GUEST = `${FOLLOWER}_guest`;

export async function dropGuest(session: Session, database: string): Promise<void> {
    if (await session.value<boolean>("SELECT to_regrole($1) IS NULL", GUEST)) return;
    await session.run(
        `REVOKE CONNECT ON DATABASE ${named(database)} FROM ${GUEST}; DROP ROLE ${GUEST}`,
    );
}

/** `session` is one of the account `quorum` at `primary`. As in the replication, the guest's writes fire no trigger. */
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
    await work({ ...primary, username: GUEST, password }).finally(() =>
        dropGuest(session, primary.database),
    );
}
