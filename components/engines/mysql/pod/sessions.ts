// The sessions of a server: lists them, and ends them.
//
// No query reads information_schema.processlist or innodb_trx. Both fail with error 3854 while any client runs a statement with binary data
// or an emoji [measured: 9.7.4].

import { ADMIN_USER, APPLIER_USER } from "./accounts";
import type { Sql } from "./sql";
import { textsOf } from "./queries";

/** A connection or a running event, with the columns of SHOW PROCESSLIST. */
export interface Process {
    readonly Id: number;
    readonly User: string;
    readonly Command: string;
}

export const OWN_USERS = [
    ...["root", "quorum", "replication", "clone", ADMIN_USER, APPLIER_USER],
    ...["system user", "event_scheduler"],
];

/** Whether it belongs to an application. */
export const isClient = ({ User }: Process): boolean =>
    !OWN_USERS.includes(User) && !User.startsWith("mysql.");

const CONNECTIONS = `SELECT id AS Id, user AS User, command AS Command FROM performance_schema.processlist WHERE user IS NOT NULL`;

/**
 * The ids of the processes that meet a condition. Only performance_schema knows the user of a connection inside a trigger, and only SHOW
 * PROCESSLIST knows that of an event [measured: 9.7.4].
 */
export async function idsOf(sql: Sql, meets: (process: Process) => boolean): Promise<number[]> {
    const connections = await sql<Process>(CONNECTIONS);
    const shown = await sql<Process>("SHOW PROCESSLIST");
    const events = shown.filter(({ Command }) => Command === "Connect");
    return [...new Set([...connections, ...events].filter(meets).map(({ Id }) => Id))];
}

/** Ends the processes that meet a condition. One may have ended by itself since the query. */
export async function disconnect(sql: Sql, meets: (process: Process) => boolean): Promise<void> {
    for (const id of await idsOf(sql, meets)) await sql(`KILL ${id}`).catch(() => undefined);
}

/** The timer counts picoseconds. A transaction that has used no table delays nothing. */
const OPEN_TRANSACTIONS = `SELECT processlist_id AS id, CONCAT(processlist_user, '@', processlist_host,
    ' (connection ', processlist_id, ', open for ', timer_wait DIV 1e12, ' s)') AS text
FROM performance_schema.events_transactions_current JOIN performance_schema.threads USING (thread_id)
WHERE state = 'ACTIVE' AND timer_wait > 5e12 AND name = 'thread/sql/one_connection'
    AND thread_id IN (SELECT owner_thread_id FROM performance_schema.metadata_locks WHERE object_type = 'TABLE')`;

/** The clients that have had a transaction open for more than 5 s. */
export const openTransactionsOf = (sql: Sql): Promise<string[]> => textsOf(sql, OPEN_TRANSACTIONS);

/** Disconnects these clients. Resolves to whether there were any: they count until their rollback has ended. */
export async function endOpenTransactions(sql: Sql, log: (line: string) => void): Promise<boolean> {
    const open = await sql<{ id: number; text: string }>(OPEN_TRANSACTIONS);
    for (const { id, text } of open) {
        log(`the transaction of ${text} is ended, because this member must stop`);
        await sql(`KILL ${id}`).catch(() => undefined);
    }
    return open.length > 0;
}
