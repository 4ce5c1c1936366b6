// The mark of a database that was closed for writes before it was removed. A member with the mark has every acknowledged transaction. So a
// later stack can start without waiting for all members (jobs/adoption.ts).
//
// The mark is an empty transaction with a GTID of its own. A server can write it while it is super_read_only (seen on 9.7.4). So no
// transaction can be acknowledged after it, and replicas execute it after all others. The mark is replicated, and stays on the disks after
// the stack is removed. Its number is odd. Before a server is opened again, the next even number is written. So an even number says that
// the data may have changed since.

import { runAll, type Sql } from "./sql";
import { serverOf } from "./queries";
import { isClosed, lastMark, MARK } from "./transactions";

/** Writing a mark that exists already has no effect. */
const writeMark = (sql: Sql, number: number): Promise<void> =>
    runAll(sql, [
        `SET gtid_next='${MARK}:${number}'`,
        "BEGIN",
        "COMMIT",
        "SET gtid_next='AUTOMATIC'",
    ]);

/**
 * Writes the mark of a closed database. Its number comes from the time of the closing, in seconds. So members that stop at once write the
 * same one, and each closing has another one, even if a member has missed the last.
 */
export async function markClosed(sql: Sql, time: number): Promise<void> {
    const { executed } = await serverOf(sql);
    if (!isClosed(executed)) await writeMark(sql, Math.max(time * 2, lastMark(executed)) + 1);
}

/** Writes the mark of an opened database. It must run before a server accepts writes. The closing mark may still be in the relay log. */
export async function markOpened(sql: Sql): Promise<void> {
    const { executed, held } = await serverOf(sql);
    const opening = lastMark(held) + (isClosed(held) ? 1 : 0);
    if (opening !== lastMark(executed)) await writeMark(sql, opening);
}
