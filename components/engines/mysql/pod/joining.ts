// Keeps account statements and a joining member apart.
//
// An account statement holds the primary's lock on all accounts until the group has accepted it. The group waits for a member that joins,
// and that member's login waits for the lock. So all writes and logins stop until a network time-out ends that, after 30 to 45 s [seen:
// 9.7.4]. Such a statement opens mysql.user before it takes the lock. While this table is locked, it waits there and delays nobody else.

import { runAll } from "./sql";
import type { Servers } from "./servers";

/** The longest wait for the account statements that run, and for an answer, in seconds. */
const WAIT_SECONDS = 5;
/** The server ends the lock after so many seconds, also if the agent hangs. A join takes some seconds, and one that fails takes 90. */
const LOCK_SECONDS = 20;

/** Runs `join` while the primary among these members delays account statements. A member that does not answer delays no join. */
export async function whileAccountsRest(
    servers: Servers,
    members: readonly string[],
    join: () => Promise<void>,
): Promise<void> {
    const joined = Promise.withResolvers<undefined>();
    const lockOn = (member: string) =>
        new Promise<void>((locked, failed) => {
            servers
                .ask(
                    member,
                    async (sql) => {
                        const [own] = await sql<{ isReadOnly: number }>(
                            "SELECT @@global.read_only AS isReadOnly",
                        );
                        if (own?.isReadOnly !== 0) throw new Error("is not the primary");
                        await runAll(sql, [
                            `SET lock_wait_timeout=${WAIT_SECONDS}, wait_timeout=${LOCK_SECONDS}`,
                            "LOCK TABLES mysql.user READ",
                        ]);
                        locked();
                        await joined.promise;
                    },
                    WAIT_SECONDS,
                )
                .catch(failed);
        });
    await Promise.any(members.map(lockOn)).catch(() => undefined);
    await join().finally(() => joined.resolve(undefined));
}
