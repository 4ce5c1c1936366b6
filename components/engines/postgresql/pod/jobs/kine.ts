// Kine's database, through the write Service: creates it with its user and the schema where they are missing, and reads its revisions.

import { type Revisions, revisionsQuery, SCRAPE_SECONDS } from "../../../../pod/jobs/kine-exporter";
import type { KineJob } from "../../../../pod/jobs/verbs";
import type { KineAccount } from "../../../../pod/plans";
import type { Pod } from "../../../../pod/pod";
import { ADMIN, HIDE_STATEMENTS, verifierOf } from "../accounts";
import { adminLogin, verifiedLogin } from "../members";
import { type Network, runEach, withSession } from "../network";
import { named, type Session } from "../session";

export async function prepareKine(job: KineJob, password: string, network: Network) {
    const { pod, plan } = job;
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
    await job.step("make the schema");
    const owner = verifiedLogin(pod, { host, database: plan.database, user: plan.user, password });
    await withSession(network, owner, (session) =>
        runEach(session, [
            // Kine's statements must see what others committed between them, whatever isolation an operator sets for other databases.
            `ALTER DATABASE ${named(plan.database)} SET default_transaction_isolation = 'read committed'`,
            `REVOKE CONNECT ON DATABASE ${named(plan.database)} FROM PUBLIC`,
            "SET search_path = public",
            plan.schema,
        ]),
    );
}

async function createDatabase(job: KineJob, session: Session, password: string): Promise<void> {
    const { user, database } = job.plan;
    const lacks = async (query: string, name: string) =>
        (await session.rows(query, name)).length === 0;
    if (await lacks("SELECT oid FROM pg_roles WHERE rolname = $1", user)) {
        await job.step(`make user ${user}`);
        await session.rows(`CREATE ROLE ${named(user)}`);
    }
    // Every run sets the password: in the data of an earlier stack, the user has the password of that stack.
    await runEach(session, [
        HIDE_STATEMENTS,
        `ALTER ROLE ${named(user)} LOGIN PASSWORD '${verifierOf(password)}'`,
    ]);
    if (await lacks("SELECT oid FROM pg_database WHERE datname = $1", database)) {
        await job.step(`make database ${database}`);
        await runEach(session, [
            `GRANT ${named(user)} TO ${ADMIN} WITH SET TRUE, INHERIT TRUE`,
            `CREATE DATABASE ${named(database)} OWNER ${named(user)}`,
        ]);
    }
}

export async function kineRevisions(
    pod: Pod,
    account: KineAccount,
    password: string,
    network: Network,
) {
    const login = verifiedLogin(pod, { ...account, host: pod.serviceHost(), password });
    const [revisions] = await withSession(
        network,
        { ...login, seconds: SCRAPE_SECONDS },
        (session) => session.rows<Revisions>(revisionsQuery("public.kine")),
    );
    return revisions!;
}
