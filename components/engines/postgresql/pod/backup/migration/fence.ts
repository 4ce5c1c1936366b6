// Closes a database to all clients, also to superusers. A read-only default would not do: lib/pq and others override it in every
// transaction. Sessions that exist stay until they are ended, so Quorum's own session and the replication go on.

import { about } from "../../../../../pod/backup/migration/source";
import { type Clock, waitFor } from "../../../../../pod/wait";
import { SUBSCRIPTION } from "./replication";
import { type Address, codeOf, Session } from "./session";
import { quoteName } from "../../sql";

/** How long sessions may take to end, in seconds. */
const PATIENCE = 5;
/** The code of "database is not currently accepting connections". */
const CLOSED = "55000";

const HERE = "(SELECT oid FROM pg_database WHERE datname = current_database())";
/** A session that is still starting has only a lock on the database. One that starts later is refused. */
const STARTING = `SELECT pid FROM pg_locks WHERE classid = 'pg_database'::regclass AND objid = ${HERE} AND mode = 'RowExclusiveLock'`;
/** Autovacuum has no user. Whoever holds another slot than $1 can also write. */
const OTHERS = `SELECT pid, usename::text AS name FROM pg_stat_activity a WHERE datid = ${HERE} AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
    AND NOT EXISTS (SELECT FROM pg_replication_slots WHERE active_pid = a.pid AND slot_name = $1)
    AND NOT EXISTS (SELECT FROM pg_stat_subscription s WHERE s.pid = a.pid AND subname = '${SUBSCRIPTION}')`;
/** Every ALTER DATABASE writes a new version of the row. */
const VERSION =
    "SELECT concat_ws(' ', xmin, datallowconn) FROM pg_database WHERE datname = current_database()";

export const opening = (database: string): string =>
    `ALTER DATABASE ${quoteName(database)} ALLOW_CONNECTIONS true`;

/** `outside` is a session in another database of the same server. */
export async function open(outside: Session, database: string): Promise<void> {
    const isClosed = await outside.value<boolean>(
        "SELECT NOT datallowconn FROM pg_database WHERE datname = $1",
        database,
    );
    if (isClosed) await outside.run(opening(database));
}

/** The prepared transactions of the database that are older than so many seconds, as an obstacle. They commit without a session. */
export async function preparedIn(inside: Session, seconds: number): Promise<string | undefined> {
    const query =
        "SELECT quote_literal(gid) FROM pg_prepared_xacts WHERE database = current_database() AND prepared <= clock_timestamp() - $1::interval";
    return about(
        await inside.column(query, `${seconds} s`),
        (names) =>
            `the transactions ${names} are prepared: end them by COMMIT PREPARED or ROLLBACK PREPARED`,
    );
}

export class Fence {
    private constructor(
        private readonly inside: Session,
        private readonly host: string,
        private readonly version: string,
        private readonly slot: string,
    ) {}

    /** Resolves when `inside` is the database's only session beside that of the slot, and a new login is refused. */
    public static async close(
        clock: Clock,
        address: Address,
        inside: Session,
        outside: Session,
        slot = "",
    ): Promise<Fence> {
        await outside.run(
            `SET LOCAL lock_timeout = '${PATIENCE}s'; ALTER DATABASE ${quoteName(address.database)} ALLOW_CONNECTIONS false`,
        );
        const fence = new Fence(inside, address.host, await inside.value(VERSION), slot);
        let starting = await inside.column<number>(STARTING);
        await waitFor({ seconds: PATIENCE, every: 0.02, clock }, async () => {
            starting = await inside.column<number>(`${STARTING} AND pid = ANY ($1)`, starting);
            const others = await inside.column<number>(OTHERS, slot);
            // Only a superuser may end a superuser's session. The next look names it.
            for (const pid of others)
                await inside.rows("SELECT pg_terminate_backend($1)", pid).catch(() => undefined);
            return starting.length + others.length === 0;
        });
        if (starting.length > 0)
            throw new Error(
                `a login to ${address.host} hangs (process ${starting.join()}): end it`,
            );
        const login = await Session.with(address, () => Promise.resolve("it succeeds")).catch(
            (error: unknown) => codeOf(error),
        );
        const [breach] = await fence.breaches();
        if (breach !== undefined) throw new Error(breach);
        if (login !== CLOSED)
            throw new Error(
                `${address.host} does not refuse a new login to the closed database (${login ?? "no answer"})`,
            );
        return fence;
    }

    /** Every sign that somebody can write, or could since the database was closed. */
    public async breaches(): Promise<string[]> {
        const { inside, host } = this;
        const others = (await inside.rows<{ pid: number; name: string }>(OTHERS, this.slot)).map(
            ({ pid, name }) => `${name} (process ${pid})`,
        );
        return [
            about(
                others,
                (names) =>
                    `the sessions of ${names} on ${host} cannot be ended: stop these clients`,
            ),
            await preparedIn(inside, 0),
            (await inside.value(VERSION)) !== this.version &&
                `somebody has changed the closed database on ${host} by ALTER DATABASE: stop that`,
        ].filter((sign) => typeof sign === "string");
    }
}
