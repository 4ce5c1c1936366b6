// The objects of the logical replication: a publication and a slot on the old server, and a subscription in the new data. The subscription
// moves with the primary.

import { log, Refused } from "../../../../../pod/log";
import type { Source } from "../../../../../pod/backup/migration/source";
import { type Clock, waitFor } from "../../../../../pod/wait";
import { FOLLOWER } from "../../accounts";
import { connectionString, Session } from "./session";
import { quoteName, quoteString } from "../../sql";

export const SUBSCRIPTION = FOLLOWER;

/** The old server's CA. It is in the data directory, so every replica has it. */
export const AUTHORITY_FILE = "quorum-origin-ca.crt";

const loginOf = (source: Source): string =>
    connectionString(source, {
        password: source.password,
        sslrootcert: source.authority && AUTHORITY_FILE,
    });

/** The settings by which members of pg_monitor see the statements of others. */
export const TRACKING = ["track_activities", "pg_stat_statements.track_utility"];

/** Gives the subscription the login that the Secret has now. */
export async function renewLogin(primary: Session, source: Source): Promise<void> {
    const current = await primary.value(
        "SELECT subconninfo FROM pg_subscription WHERE subname = $1",
        SUBSCRIPTION,
    );
    if (current === loginOf(source)) return;
    await primary.run(
        `SET log_min_error_statement = panic; ${TRACKING.map((name) => `SET ${name} = off`).join("; ")}`,
    );
    await primary.run(
        `ALTER SUBSCRIPTION ${SUBSCRIPTION} CONNECTION ${quoteString(loginOf(source))}`,
    );
}

/**
 * With synchronous_commit, the old server forgets a write only when a failover here cannot lose it. The subscription's owner is no
 * superuser. It writes each table as that table's owner, who cannot become another role meanwhile.
 */
export const subscribing = (source: Source): string => `
    CREATE SUBSCRIPTION ${SUBSCRIPTION} CONNECTION ${quoteString(loginOf(source))} PUBLICATION ${source.label}
        WITH (create_slot = false, slot_name = '${source.label}', copy_data = false, synchronous_commit = 'on', streaming = off);
    ALTER SUBSCRIPTION ${SUBSCRIPTION} OWNER TO ${FOLLOWER}; ALTER ROLE ${FOLLOWER} LOGIN`;

/** Waits until no process uses the slot. */
export async function awaitRelease(
    clock: Clock,
    session: Session,
    { label }: Source,
): Promise<void> {
    const isUsed =
        "SELECT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = $1 AND active)";
    await waitFor(
        { seconds: 10, every: 0.02, clock },
        async () => !(await session.value<boolean>(isUsed, label)),
    );
}

/** Until the slot is dropped, the old server keeps its WAL. Any database of that server will do. */
export async function dropSlot(clock: Clock, session: Session, source: Source): Promise<void> {
    await awaitRelease(clock, session, source);
    await session.rows(
        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1",
        source.label,
    );
}

export const dropPublication = (old: Session, { label }: Source): Promise<void> =>
    old.run(`DROP PUBLICATION IF EXISTS ${quoteName(label)}`);

/** How long the creation of the slot may wait for open transactions, and the time between two reports of that. In seconds. */
const SLOT = { patience: 300, report: 10 };

const OPEN_TRANSACTIONS = `SELECT format('process %s of %s in database %s', pid, usename, datname) FROM pg_stat_activity WHERE backend_xid IS NOT NULL
    UNION ALL SELECT format('prepared transaction %L in database %s', gid, database) FROM pg_prepared_xacts LIMIT 5`;

/** Creates the slot, and begins a transaction in `old` that sees the data of the slot's first byte. Resolves to a snapshot of it. */
export async function createSlot(clock: Clock, old: Session, source: Source): Promise<string> {
    const holder = await Session.open(source, { replication: "database" });
    try {
        const creation = holder.command<{ snapshot_name: string }>(
            `CREATE_REPLICATION_SLOT ${source.label} LOGICAL pgoutput EXPORT_SNAPSHOT`,
        );
        for (let waited = SLOT.report; ; waited += SLOT.report) {
            const slot = await Promise.race([creation, clock.sleep(SLOT.report)]);
            if (slot) {
                await old.run(
                    `BEGIN ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT ${quoteString(slot.snapshot_name)}`,
                );
                return await old.value("SELECT pg_export_snapshot()");
            }
            const open = (await old.column(OPEN_TRANSACTIONS)).join(", ");
            if (waited < SLOT.patience)
                log(`the replication slot waits for open transactions on ${source.host}: ${open}`);
            else {
                await old.rows(
                    "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name = $1",
                    source.label,
                );
                throw new Refused(
                    `transactions on ${source.host} have been open for ${waited} s: ${open}. End them, and run pulumi up again`,
                );
            }
        }
    } finally {
        holder.end();
    }
}

/** Waits until the subscription has confirmed all that the old server has committed by now. */
export async function awaitConfirmation(
    clock: Clock,
    old: Session,
    { label }: Source,
    seconds: number,
): Promise<boolean> {
    // The message is a commit that waits for the disk. So commits that did not wait are sent at once, too.
    const end =
        await old.value(`SELECT CASE WHEN pg_current_wal_insert_lsn() = pg_current_wal_flush_lsn() THEN pg_current_wal_flush_lsn()
        ELSE pg_logical_emit_message(true, 'quorum', '') END`);
    const isConfirmed = () =>
        old.value<boolean | undefined>(
            "SELECT confirmed_flush_lsn >= $2 FROM pg_replication_slots WHERE slot_name = $1",
            label,
            end,
        );
    return (
        (await waitFor({ seconds, every: seconds > 2 ? 0.02 : 0.005, clock }, isConfirmed)) ?? false
    );
}

/** The number of changed rows that the slot has not sent. The slot must not be in use. */
export const unsentChanges = async (old: Session, { label }: Source): Promise<number> =>
    Number(
        await old.value(
            `SELECT count(*) FROM pg_logical_slot_peek_binary_changes($1, NULL, NULL, 'proto_version', '1', 'publication_names', $2)
                WHERE chr(get_byte(data, 0)) IN ('I', 'U', 'D', 'T')`,
            ...[label, label],
        ),
    );
