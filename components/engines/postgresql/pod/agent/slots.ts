// The slots that must survive a failover: the archive's, and logical ones. Each replica keeps its own, and moves them after the primary's.
//
// PostgreSQL's own synchronisation of logical slots would drop those of a former primary. It gives them back only after their readers have
// moved on, and a handover until then would lose them (https://www.postgresql.org/docs/18/logicaldecoding-explanation.html).

import { mkdirSync, renameSync, rmSync } from "node:fs";
import { storeShared } from "../../../../pod/shared-files";
import { ARCHIVE_SLOT } from "../backup/slot";
import { formatLsn, isSegmentName, segmentName, segmentOf } from "../backup/wal";
import { leadershipOf } from "../leadership/record";
import { verifiedLogin } from "../members";
import { withSession } from "../network";
import { inBytes, quoteString } from "../sql";
import type { Context } from "./context";
import { restartServer } from "./handover";

/** The seconds between two rounds. After a failover, a reader gets the changes of this time again. */
export const SLOT_SECONDS = 3;

/** Moving a logical slot reads the WAL in between. */
const ADVANCE_SECONDS = 300;

interface Slot {
    readonly name: string;
    readonly isLost: boolean;
    /** From where it needs the WAL, and up to where its reader has confirmed it, in bytes. */
    readonly restart: number;
    readonly position: number;
}

interface Slots {
    /** How far a replica has replayed the WAL; `null` on a primary. */
    readonly replayed: number | null;
    readonly slots: readonly Slot[];
}

const SLOTS = `SELECT CASE WHEN pg_is_in_recovery() THEN ${inBytes("pg_last_wal_replay_lsn()")} END AS replayed, ARRAY(
    SELECT json_build_object('name', slot_name, 'isLost', invalidation_reason IS NOT NULL, 'restart', ${inBytes("restart_lsn")},
        'position', ${inBytes("coalesce(confirmed_flush_lsn, restart_lsn)")})
    FROM pg_replication_slots WHERE NOT temporary AND (confirmed_flush_lsn IS NOT NULL OR slot_name = '${ARCHIVE_SLOT}')) AS slots`;

const DROP =
    "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1 AND NOT active";

export async function tendSlots(context: Context): Promise<void> {
    const { member, server, local } = context;
    const { record } = member;
    const own = await server.row<Slots>(SLOTS).catch(() => undefined);
    if (!own) return;
    const archive = own.slots.find(({ name }) => name === ARCHIVE_SLOT);
    if (archive && (archive.isLost || !record.isArchived)) await server.rows(DROP, ARCHIVE_SLOT);
    if (!archive && record.isArchived)
        await server.rows("SELECT pg_create_physical_replication_slot($1, true)", ARCHIVE_SLOT);
    const { primary, isServing } = leadershipOf(record);
    if (
        own.replayed === null ||
        !isServing ||
        primary === member.name ||
        own.slots.length + record.slots.length === 0
    )
        return;
    const leading = await local.ask<Slots>(primary, SLOTS).catch(() => undefined);
    if (leading?.replayed !== null) return;
    const wanted = leading.slots.filter(({ isLost }) => !isLost);
    for (const slot of own.slots)
        await follow(
            context,
            slot,
            wanted.find(({ name }) => name === slot.name),
        );
    const missing = wanted.filter(
        (slot) =>
            record.slots.includes(slot.name) &&
            !own.slots.some(({ name }) => name === slot.name) &&
            slot.position <= own.replayed! &&
            hasWalOf(context, slot),
    );
    if (missing.length > 0) await restartServer(context, () => copy(context, primary, missing));
}

/** Each statement checks the role again, because the server may have been promoted since. */
async function follow({ server }: Context, own: Slot, wanted: Slot | undefined): Promise<void> {
    if (own.name !== ARCHIVE_SLOT && (!wanted || own.isLost)) {
        await server.rows(`${DROP} AND pg_is_in_recovery()`, own.name);
    } else if (wanted && !own.isLost && wanted.position > own.position) {
        const position = `least('${formatLsn(wanted.position)}', pg_last_wal_replay_lsn())`;
        await server.run(ADVANCE_SECONDS, [
            `SELECT pg_replication_slot_advance(slot_name, ${position}) FROM pg_replication_slots WHERE slot_name = ${quoteString(own.name)}
            AND NOT active AND pg_is_in_recovery() AND coalesce(confirmed_flush_lsn, restart_lsn) < ${position}`,
        ]);
    }
}

/** The first eight digits of a segment's name are its timeline. */
function hasWalOf({ data }: Context, { restart }: Slot): boolean {
    const needed = segmentName(0, segmentOf(restart)).slice(8);
    return data.list("pg_wal").some((file) => isSegmentName(file) && file.slice(8) === needed);
}

/**
 * A server reads slots only at its start, and one that is created here would begin too late. The files are read after the stop, so no WAL
 * that this replica has replayed removes rows of the catalogue that they need.
 */
async function copy(context: Context, primary: string, slots: readonly Slot[]): Promise<void> {
    const { member, data, network } = context;
    const { pod } = member;
    const account = { user: "rewind", password: pod.password("rewind-password") };
    const login = verifiedLogin(pod, {
        host: pod.hostOf(primary),
        database: "postgres",
        ...account,
    });
    await withSession(network, { ...login, seconds: SLOT_SECONDS }, async (session) => {
        for (const { name } of slots.filter((slot) => hasWalOf(context, slot))) {
            const [row] = await session.rows<{ state: Buffer }>(
                "SELECT pg_read_binary_file($1) AS state",
                `pg_replslot/${name}/state`,
            );
            // The server removes a folder with this ending.
            const folder = `${data.path}/pg_replslot/${name}`;
            rmSync(`${folder}.tmp`, { recursive: true, force: true });
            mkdirSync(`${folder}.tmp`);
            storeShared(`${folder}.tmp/state`, row!.state);
            renameSync(`${folder}.tmp`, folder);
            member.log(`${member.name} has copied the logical slot ${name}`);
        }
    });
}
