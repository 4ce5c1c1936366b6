// Kine's database, through the write Service: creates it and its user where they are missing.

import type { KineJob } from "../../../../pod/jobs/verbs";

import { exactly, FOR_MACHINES } from "../accounts";
import { quoteString } from "../sql";
import { type Servers, WRITE_SERVICE } from "../servers";
import { accountOf, NOTES, passwordNote, setPassword } from "./logins";

export async function prepareKine(job: KineJob, servers: Servers, password: string): Promise<void> {
    const { database, user } = job.plan;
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
        const note = [passwordNote(user), cluster].map(quoteString).join(", ");
        const own = await servers.ask(WRITE_SERVICE, (sql) =>
            sql(`SELECT 1 FROM quorum.users, mysql.user WHERE (name, note) = (${note})
                AND (user, host, account_locked) = (${quoteString(user)}, '%', 'N')`),
        );
        await setPassword(servers, { user, password, keepsPrevious: own.length > 0 });
        await servers.run(WRITE_SERVICE, `REPLACE INTO quorum.users VALUES (${note})`);
    });
}
