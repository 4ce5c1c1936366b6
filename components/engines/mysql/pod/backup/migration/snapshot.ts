// Snapshots of a known commit.

import { quoteString } from "../../sql";
import { qualified } from "./rows";
import { type Session, tolerating } from "./session";

export const BEGIN_SNAPSHOT = "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY";

/** Lock wait timeout, and deadlock. */
const BLOCKED = [1205, 1213];

/** The GTIDs of all that a server has committed. */
export const executedBy = async (session: Session): Promise<string> =>
    (await session.value("SELECT @@global.gtid_executed")).replaceAll("\n", "");

/** Waits until a server has committed these transactions. False when the time is up. */
export async function hasReached(session: Session, gtids: string, seconds: number) {
    // With a limit of 0 the server would wait for ever.
    const wait = `WAIT_FOR_EXECUTED_GTID_SET(${quoteString(gtids)}, ${Math.max(seconds, 0.01).toFixed(2)})`;
    return (await session.value(`SELECT ${wait}`, seconds + 30)) === "0";
}

/** Runs a statement that waits for locks for some seconds at most. False if it did not get them. */
export async function within(session: Session, seconds: number, statement: string) {
    await session.run(`SET lock_wait_timeout=${seconds}`);
    const isDone = await session.run(statement).then(() => true, tolerating(...BLOCKED));
    await session.run("SET lock_wait_timeout=10");
    return isDone;
}

/**
 * Does some work while no transaction has written to these tables, also no prepared one. Their writers wait meanwhile. It resolves to
 * `undefined` if an open transaction does not end in time.
 */
export async function whilePaused<Result>(
    session: Session,
    { tables, seconds }: { readonly tables: readonly string[]; readonly seconds: number },
    work: () => Promise<Result>,
): Promise<Result | undefined> {
    const locks = tables.map((table) => `${qualified(session, table)} READ`);
    if (locks.length > 0 && !(await within(session, seconds, `LOCK TABLES ${locks.join()}`))) {
        return undefined;
    }
    return work().finally(() => session.run("UNLOCK TABLES"));
}
