// New passwords for the five accounts that Quorum creates. First the servers accept the new passwords beside the current ones (manual,
// "Dual Password Support"). Then pods and applications get the new ones. Both are valid until the next rotation.

import type { Passwords, PasswordSet } from "../../../../pod/jobs/passwords";
import type { RotationJob } from "../../../../pod/jobs/verbs";
import { ifPasswordIsEmpty } from "../accounts";
import { quoteString } from "../sql";
import { textsOf } from "../queries";
import { type Servers, WRITE_SERVICE } from "../servers";

/** The primary of asynchronous replication stores none. */
const STORED_PASSWORDS = `SELECT user_password AS text FROM mysql.slave_master_info
WHERE channel_name IN ('', 'group_replication_recovery') AND user_password <> ''`;

const RETAIN = "RETAIN CURRENT PASSWORD";

export async function rotate(
    job: RotationJob,
    servers: Servers,
    passwords: Passwords,
): Promise<void> {
    if (passwords.areRotated) return;
    const by = (set: PasswordSet) =>
        servers.as({ user: "quorum", password: set["admin-password"]! });
    const { current } = passwords;
    if (!passwords.next) {
        // Each agent gives its server the current password for replication, which must happen before the previous one ends.
        for (const member of job.record.members) {
            await job.await(
                `${member} does not replicate with the newest password yet`,
                async () => {
                    const stored = await by(current).ask(member, (sql) =>
                        textsOf(sql, STORED_PASSWORDS),
                    );
                    return stored.every((password) => password === current["replication-password"]);
                },
            );
        }
        await passwords.storeNext(passwords.generate());
    }
    const next = passwords.next!;
    await job.await(
        "no primary takes writes",
        async () => !(await by(current).stateOf(WRITE_SERVICE)).isReadOnly,
    );
    if (
        !(await job.retry("the primary does not answer", () =>
            by(next).acceptsLogin(WRITE_SERVICE),
        ))
    ) {
        await job.step("give the accounts new passwords, beside the current ones");
        const own = ownAlteration(current, next);
        const all = `${own}, '${job.pod.cluster.database}'@'%' IDENTIFIED BY ${quoteString(next["app-password"]!)}`;
        const run = (statement: string) => by(current).run(WRITE_SERVICE, statement);
        await run(`${all} ${RETAIN}`).catch(ifPasswordIsEmpty(() => run(all)));
    }
    // A replica may get the change later than the primary.
    for (const member of job.record.members) {
        await job.await(`${member} does not take the new passwords`, () =>
            by(next).acceptsLogin(member),
        );
    }
    await job.step("store the new passwords in the Secret, for pods and applications");
    await passwords.storeCurrent(next);
}

/**
 * One statement changes all accounts or none. If two jobs run it, REPLACE lets only one succeed. A second change would end the passwords
 * that pods still use.
 */
function ownAlteration(current: PasswordSet, next: PasswordSet): string {
    const by = (account: string) => `IDENTIFIED BY ${quoteString(next[`${account}-password`]!)}`;
    const changes = [
        `quorum@'%' ${by("admin")} REPLACE ${quoteString(current["admin-password"]!)}`,
        `root@localhost ${by("root")}`,
        `replication@'%' ${by("replication")}`,
        `clone@'%' ${by("clone")}`,
    ];
    return `ALTER USER ${changes.map((change) => `${change} ${RETAIN}`).join(", ")}`;
}
