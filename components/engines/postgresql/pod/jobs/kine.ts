// Kine's database, through the write Service: creates it and its user where they are missing.

import type { KineJob } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";

import { ADMIN, HIDE_STATEMENTS, verifierOf } from "../accounts";
import { adminLogin } from "../members";
import { type Network, runEach, withSession } from "../network";
import type { Session } from "../session";
import { quoteName } from "../sql";
import { createClosed, opening } from "./new-database";

const OWNER = "SELECT pg_get_userbyid(datdba) AS owner FROM pg_database WHERE datname = $1";

/** The members of a role, except for administrators. A role with CREATEROLE may have made it, and kept a membership. */
const MEMBERS = `SELECT DISTINCT rolname AS name FROM pg_auth_members JOIN pg_roles ON pg_roles.oid = member
    WHERE roleid = to_regrole($1) AND NOT rolsuper AND rolname <> '${ADMIN}' ORDER BY 1`;

export async function prepareKine(job: KineJob, password: string, network: Network) {
    const { pod } = job;
    const host = pod.serviceHost();
    const asAdmin = <T>(work: (session: Session) => Promise<T>) =>
        withSession(network, adminLogin(pod, host), work);
    await job.await("no primary takes writes", () =>
        asAdmin(
            async (session) =>
                (await session.rows("SELECT 1 WHERE NOT pg_is_in_recovery()")).length,
        ),
    );
    await asAdmin((session) => createDatabase(job, session, password));
}

/** Every refusal comes before the new password: running instances have the previous one, and are replaced only after this job. */
async function createDatabase(job: KineJob, session: Session, password: string): Promise<void> {
    const { user, database } = job.plan;
    const [found] = await session.rows<{ owner: string }>(OWNER, database);
    if (found && found.owner !== user) {
        throw new Refused(
            `database ${database} exists, and belongs to ${found.owner}. If it has Kine's data, give it and its table back to the role ${user}: ` +
                "ALTER DATABASE and ALTER TABLE with OWNER TO. Remove the grants and triggers that others have added. Otherwise rename it, and Kine begins with an empty database",
        );
    }
    if ((await session.rows("SELECT oid FROM pg_roles WHERE rolname = $1", user)).length === 0) {
        await job.step(`make user ${user}`);
        await session.rows(`CREATE ROLE ${quoteName(user)}`);
    }
    const others = (await session.rows<{ name: string }>(MEMBERS, user)).map(({ name }) => name);
    if (others.length > 0) {
        throw new Refused(
            `these roles can act as ${user}, and so control Kubernetes: ${others.join(", ")}. ` +
                `As the superuser, run this for each of them: REVOKE ${quoteName(user)} FROM ROLE_NAME CASCADE. ` +
                `If Quorum has not created the role ${user}, end its sessions, and drop it and its database`,
        );
    }
    // Every run sets the password: in the data of an earlier stack, the user has the password of that stack.
    await runEach(session, [
        HIDE_STATEMENTS,
        `ALTER ROLE ${quoteName(user)} LOGIN PASSWORD '${verifierOf(password)}'`,
    ]);
    await session.rows(`GRANT ${quoteName(user)} TO ${ADMIN} WITH SET TRUE, INHERIT TRUE`);
    if (!found) {
        await job.step(`make database ${database}`);
        await createClosed(session, database, user);
    }
    await runEach(session, [
        opening(database),
        // Kine's statements must see what others committed between them, whatever isolation an operator sets for other databases.
        `ALTER DATABASE ${quoteName(database)} SET default_transaction_isolation = 'read committed'`,
    ]);
}
