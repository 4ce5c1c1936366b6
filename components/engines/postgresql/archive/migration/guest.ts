// A login to the new cluster that has the rights of one owner, and no others. The owner's code may run in its sessions (dump.ts).

import { randomBytes } from "node:crypto";
import { verifierOf } from "../recover";
import { FOLLOWER } from "./roles";
import { type Address, named, type Session } from "./session";

const GUEST = `${FOLLOWER}_guest`;

export const dropGuest = (session: Session): Promise<void> =>
    session.run(`DROP ROLE IF EXISTS ${GUEST}`);

/** `session` is one of the account `quorum` at `primary`. As in the replication, the guest's writes fire no trigger. */
export async function asGuest(
    session: Session,
    primary: Address,
    role: string,
    work: (guest: Address) => Promise<unknown>,
): Promise<void> {
    const password = randomBytes(16).toString("hex");
    await dropGuest(session);
    await session.run(`CREATE ROLE ${GUEST} LOGIN PASSWORD '${verifierOf(password)}' IN ROLE ${named(role)};
        ALTER ROLE ${GUEST} SET session_replication_role = replica`);
    await work({ ...primary, username: GUEST, password }).finally(() => dropGuest(session));
}
