// Closes a database for writes. A read-only database refuses every client, also one with SUPER, and stays so after a restart. Only
// replication still writes to it. Other databases of the server are not affected.

import type { Clock } from "../../../../../pod/wait";
import { quoteName, quoteString } from "../../sql";
import { APPLIER_USER } from "../../accounts";
import { onlyTable } from "./rows";
import { numberOf, type Session, tolerating } from "./session";
import { within } from "./snapshot";

const READ_ONLY = 3989;
/** The server has super_read_only, or read_only. */
const SERVER_READ_ONLY = 1290;
/** A client runs a statement with binary data or an emoji (../../sessions.ts). */
const CANNOT_CONVERT = 3854;
/** The session has ended, or the user lacks the privilege. The closing then names the remedy. */
const CANNOT_KILL = [1094, 1095, 1227];

/** How long open transactions may take to end by themselves, and how long the closing is tried, in seconds. */
const SECONDS = { grace: 0.5, all: 3 };

export const alteration = ({ database }: Pick<Session, "database">, isClosed: boolean): string =>
    `ALTER SCHEMA ${quoteName(database)} READ ONLY = ${Number(isClosed)}`;

export const isClosed = async (session: Session): Promise<boolean> =>
    (
        await session.value(`SELECT options FROM information_schema.schemata_extensions
            WHERE schema_name = ${quoteString(session.database)}`)
    ).includes("READ ONLY=1");

/** The ids of the sessions that hold locks in the database. */
const lockHolders = (session: Session): Promise<string[]> =>
    session.list(`SELECT processlist_id FROM performance_schema.metadata_locks JOIN performance_schema.threads ON thread_id = owner_thread_id
        WHERE object_schema = ${quoteString(session.database)} AND lock_status = 'GRANTED'`);

/** The ids of the sessions that use the database and have a transaction. All that use it, if the server cannot list its transactions. */
async function mayHoldLocks(session: Session): Promise<string[]> {
    const open = await session
        .list("SELECT trx_mysql_thread_id FROM information_schema.innodb_trx")
        .catch(tolerating(CANNOT_CONVERT));
    return (await clientsOf(session))
        .filter(({ id, database }) => database === session.database && (!open || open.includes(id)))
        .map(({ id }) => id);
}

/** All other sessions, except those of replication and the one that closes the database. */
async function clientsOf(session: Session) {
    const own = await session.value("SELECT CONNECTION_ID()");
    return (await session.rows("SHOW PROCESSLIST")).flatMap(
        ([id = "", user = "", , database, , , , statement = ""]) =>
            id === own ||
            ["system user", APPLIER_USER].includes(user) ||
            statement.startsWith("ALTER SCHEMA ")
                ? []
                : { id, database },
    );
}

/** Ends the sessions of clients that keep the database from closing. */
export async function endBlockers(session: Session): Promise<void> {
    const hasSchema = (await session.value("SELECT @@performance_schema")) === "1";
    const blockers = await (hasSchema ? lockHolders : mayHoldLocks)(session);
    for (const { id } of await clientsOf(session)) {
        if (!blockers.includes(id)) continue;
        await session.run(`KILL ${Number(id)}`).catch(tolerating(...CANNOT_KILL));
    }
}

/**
 * Closes or opens the database. That waits for every transaction in it, also for those that only read.
 *
 * @param helper another session with the same server, which ends the transactions that take too long.
 */
export async function setClosed(
    clock: Clock,
    session: Session,
    helper: Session,
    wanted: boolean,
): Promise<void> {
    if ((await isClosed(session)) === wanted) return;
    const end = clock.now() + SECONDS.all;
    const alter = async () => {
        // The server may choose this statement as the victim of a deadlock.
        while (!(await within(session, SECONDS.all, alteration(session, wanted)))) {
            if (clock.now() > end) return false;
        }
        return true;
    };
    const altering = alter().catch((error: unknown) => {
        if (numberOf(error) !== SERVER_READ_ONLY) throw error;
        throw new Error(
            "the server is read-only: turn super_read_only and read_only off. Quorum closes the database by itself",
        );
    });
    for (let pause = SECONDS.grace; ; pause = 0.1) {
        const isDone = await Promise.race([altering, clock.sleep(pause)]);
        if (isDone === true) return;
        if (isDone === false) break;
        await endBlockers(helper);
    }
    throw new Error(
        `a transaction keeps its locks in ${session.database}: end prepared ones (XA RECOVER, XA COMMIT), and let the user end ` +
            "sessions (GRANT CONNECTION_ADMIN, SYSTEM_USER ON *.*)",
    );
}

/** Whether the server refuses a write. It checks that when it opens a table for writing, so the attempt needs no row. */
export async function refusesWrites(session: Session): Promise<boolean> {
    const table = await session.value(`SELECT table_name FROM information_schema.tables
        WHERE table_schema = ${quoteString(session.database)} AND table_type = 'BASE TABLE' LIMIT 1`);
    if (table === "") return isClosed(session);
    const writing = session.run(
        `SELECT 1 FROM ${onlyTable(session, table)} WHERE FALSE FOR UPDATE`,
    );
    return (await writing.catch(tolerating(READ_ONLY))) === false;
}
