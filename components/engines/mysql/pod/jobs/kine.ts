// Kine's database, through the write Service: creates it with its user and the schema where they are missing, and reads its revisions.

import { type Revisions, revisionsQuery, SCRAPE_SECONDS } from "../../../../pod/jobs/kine-exporter";
import type { KineJob } from "../../../../pod/jobs/verbs";
import type { KineAccount } from "../../../../pod/plans";
import { exactly, FOR_MACHINES } from "../accounts";
import { literal } from "../connection";
import { type Servers, WRITE_SERVICE } from "../servers";

export async function prepareKine(job: KineJob, servers: Servers, password: string): Promise<void> {
    const { database, user, schema } = job.plan;
    const [account, identified] = [`'${user}'@'%'`, `IDENTIFIED BY ${literal(password)}`];
    await job.await(
        "no primary takes writes",
        async () => !(await servers.stateOf(WRITE_SERVICE)).isReadOnly,
    );
    await job.step(`make database ${database} and user ${user}`);
    await servers.run(
        WRITE_SERVICE,
        `CREATE DATABASE IF NOT EXISTS \`${database}\``,
        `CREATE USER IF NOT EXISTS ${account} ${identified} REQUIRE SSL ${FOR_MACHINES}`,
        `ALTER USER ${account} REQUIRE SSL ${FOR_MACHINES}`,
        `GRANT ALL ON \`${exactly(database)}\`.* TO ${account}`,
    );
    // The user has another password in the data of an earlier stack, and after quorum:credentials.rotate. The previous one stays valid for
    // instances of Kine that are not replaced yet. MySQL keeps one previous password, so the same password must not be set twice.
    const hasPassword = await job.retry("the primary does not answer", () =>
        servers.as({ user, password }).acceptsLogin(WRITE_SERVICE),
    );
    if (!hasPassword)
        await servers.run(
            WRITE_SERVICE,
            `ALTER USER ${account} ${identified} RETAIN CURRENT PASSWORD`,
        );
    await job.step("make the schema");
    await servers.run(WRITE_SERVICE, `USE \`${database}\``, schema);
}

export async function kineRevisions(
    servers: Servers,
    { database, user }: KineAccount,
    password: string,
) {
    const query = revisionsQuery(`\`${database}\`.kine`);
    const [revisions] = await servers
        .as({ user, password })
        .ask(WRITE_SERVICE, (sql) => sql<Revisions>(query), SCRAPE_SECONDS);
    return revisions!;
}
