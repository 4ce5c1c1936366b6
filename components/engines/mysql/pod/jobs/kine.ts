// Kine's database, through the write Service: creates it with its user and the schema where they are missing, and reads its revisions.

import { type Revisions, revisionsQuery, SCRAPE_SECONDS } from "../../../../pod/jobs/kine-exporter";
import type { KineJob } from "../../../../pod/jobs/verbs";
import type { KineAccount } from "../../../../pod/plans";
import { exactly, FOR_MACHINES } from "../accounts";
import { quoteString } from "../sql";
import { type Servers, WRITE_SERVICE } from "../servers";
import { accountOf, NOTES, setPassword } from "./logins";

export async function prepareKine(job: KineJob, servers: Servers, password: string): Promise<void> {
    const { database, user, schema } = job.plan;
    const account = accountOf(user);
    await job.await(
        "no primary takes writes",
        async () => !(await servers.stateOf(WRITE_SERVICE)).isReadOnly,
    );
    await job.step(`make database ${database} and user ${user}`);
    await servers.run(
        WRITE_SERVICE,
        `CREATE DATABASE IF NOT EXISTS \`${database}\``,
        `CREATE USER IF NOT EXISTS ${account} IDENTIFIED BY ${quoteString(password)} REQUIRE SSL ${FOR_MACHINES}`,
        `GRANT ALL ON \`${exactly(database)}\`.* TO ${account}`,
        NOTES,
    );
    // After quorum:credentials.rotate, the previous password stays valid for instances of Kine that are not replaced yet. The password in
    // data that was copied from another cluster must end at once, and so must that of a locked user.
    await job.retry("the password cannot be set", async () => {
        const { cluster } = await servers.stateOf(WRITE_SERVICE);
        const note = [`password of ${user}`, cluster].map(quoteString).join(", ");
        const own = await servers.ask(WRITE_SERVICE, (sql) =>
            sql(`SELECT 1 FROM quorum.users, mysql.user WHERE (name, note) = (${note})
                AND (user, host, account_locked) = (${quoteString(user)}, '%', 'N')`),
        );
        await setPassword(servers, { user, password, keepsPrevious: own.length > 0 });
        await servers.run(WRITE_SERVICE, `REPLACE INTO quorum.users VALUES (${note})`);
    });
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
