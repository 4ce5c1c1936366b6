// New passwords for the accounts that Quorum creates. First the servers accept the new passwords beside the current ones (manual,
// "Dual Password Support"). Then pods and applications get the new ones. Both are valid until the next rotation.

import { hash } from "node:crypto";
import type { Passwords, PasswordSet } from "../../../../pod/jobs/passwords";
import type { RotationJob } from "../../../../pod/jobs/verbs";
import { union } from "../../../../pod/record";
import { ADMIN_USER, ifPasswordIsEmpty } from "../accounts";
import type { Login } from "../connection";
import { isShutOut, quoteString, type Sql } from "../sql";
import { catchUp, onThisServer } from "../statements";
import { serverOf, textsOf } from "../queries";
import { type Servers, WRITE_SERVICE } from "../servers";

/** The primary of asynchronous replication stores none. */
const STORED_PASSWORDS = `SELECT user_password AS text FROM mysql.slave_master_info
WHERE channel_name IN ('', 'group_replication_recovery') AND user_password <> ''`;

const RETAIN = "RETAIN CURRENT PASSWORD";
/** The time limit of one wait in a server, in seconds. */
const WAIT_SECONDS = 5;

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
    await job.step("give the accounts new passwords, beside the current ones");
    const login = { user: job.pod.cluster.database, password: next["app-password"]! };
    const { executed } = await job.retry("the application's password cannot be changed", () =>
        by(current).change(WRITE_SERVICE, async (sql) => {
            await alterApplication(sql, servers, login);
            return serverOf(sql);
        }),
    );
    // A member that is copied meanwhile gets the passwords of its donor, and a new one may enter the record. So a second round looks again.
    for (let round = 0; round < 2; round++) {
        const { primary, members } = await job.readRecord();
        for (const member of union([primary], members)) {
            await job.await(`${member} does not take the new passwords`, async () => {
                const isChanged = await by(next).acceptsLogin(member);
                await by(current).change(member, async (sql) => {
                    await catchUp(sql, executed, WAIT_SECONDS);
                    await onThisServer(sql, isChanged ? [] : [ownAlteration(current, next)]);
                });
                return by(next).acceptsLogin(member);
            });
        }
    }
    await job.step("store the new passwords in the Secret, for pods and applications");
    await passwords.storeCurrent(next);
}

/** A second change would end the password that applications still use. The lock keeps a second job from making one; no user knows its name. */
async function alterApplication(sql: Sql, servers: Servers, login: Login): Promise<void> {
    const [lock] = await sql<{ isHeld: number }>(
        `SELECT GET_LOCK(${quoteString(hash("sha256", login.password))}, ${WAIT_SECONDS}) AS isHeld`,
    );
    if (lock?.isHeld !== 1) throw new Error("another job changes it");
    const isChanged = await servers
        .as(login)
        .acceptsLogin(WRITE_SERVICE)
        .catch((error: unknown) => {
            if (isShutOut(error)) return true;
            throw error;
        });
    if (isChanged) return;
    const change = `ALTER USER IF EXISTS '${login.user}'@'%' IDENTIFIED BY ${quoteString(login.password)}`;
    await sql(`${change} ${RETAIN}`).catch(ifPasswordIsEmpty(() => sql(change)));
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
        `${ADMIN_USER}@'%' ${by("root")}`,
        `replication@'%' ${by("replication")}`,
        `clone@'%' ${by("clone")}`,
    ];
    return `ALTER USER IF EXISTS ${changes.map((change) => `${change} ${RETAIN}`).join(", ")}`;
}
