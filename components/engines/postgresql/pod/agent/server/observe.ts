// Asks the servers for what a decision needs (../decide/seen.ts).

import { existsSync } from "node:fs";
import { parseLsn } from "../../backup/wal";
import type { ClusterState } from "../../leadership/leadership";
import { nameIn } from "../../leadership/names";
import { MAX_LAG_BYTES } from "../../plans";
import { inBytes } from "../../sql";

import type { Seen, Server } from "../decide/seen";
import type { Source } from "../decide/steps";
import { copyRequestIn, type Local } from "./local";
import { readMarker } from "./marker";
import { isRunning, isStarting } from "./postmaster";
import { PROCESSES, waitIn } from "./processes";
import { hasRemoved } from "./rebuild";
import { readRole, type Role } from "./role";
import { endOfRecords } from "./wal-files";

const PRIMARY = `SELECT CASE WHEN NOT pg_is_in_recovery() THEN ARRAY(
    SELECT application_name FROM pg_stat_replication
    WHERE state = 'streaming' AND pg_current_wal_flush_lsn() - flush_lsn <= ${MAX_LAG_BYTES}) END AS names`;

/** The startup process pauses only after it has ended the receiver, and reads its settings after the pause (xlogrecovery.c). */
const REPLICA = `SELECT ${inBytes("pg_last_wal_replay_lsn()")} AS replayed, ${inBytes("pg_last_wal_receive_lsn()")} AS received,
    current_setting('primary_conninfo') <> '' AS "hasSource", EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming') AS streams,
    EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup' AND wait_event = 'RecoveryRetrieveRetryInterval') AS pauses`;

interface ReplicaRow {
    readonly replayed: number;
    readonly received: number | null;
    readonly hasSource: boolean;
    readonly streams: boolean;
    readonly pauses: boolean;
}

export async function observe(local: Local, state: ClusterState | undefined): Promise<Seen> {
    const { name: self, clock, home } = local;
    const { primary = "", votes } = state?.leadership ?? {};
    const leads = primary === self && !votes;
    const [disk, server] = [await readMarker(local), await ownServer(local, leads)];
    const hearsPrimary = !votes && !["", self].includes(primary) && (await local.hears(primary));
    const successorEnd =
        leads && server.is === "stopped" ? await endOfSuccessor(local, state!) : undefined;
    const wantsCopy = existsSync(copyRequestIn(home));
    return {
        self,
        now: clock.now(),
        state,
        ...disk,
        wantsCopy,
        server,
        hearsPrimary,
        successorEnd,
    };
}

async function endOfSuccessor({ ask }: Local, { successor, leadership }: ClusterState) {
    if (successor === undefined) return undefined;
    const query = `SELECT current_setting('primary_slot_name') AS slot, ${inBytes("pg_last_wal_replay_lsn()")} AS end`;
    const row = await ask<{ slot: string; end: number }>(successor, query).catch(() => undefined);
    return row?.slot === nameIn(leadership.term, successor) ? row.end : undefined;
}

async function ownServer(local: Local, leads: boolean): Promise<Server> {
    const role = readRole(local);
    const answer = role && (await askServer(local, role).catch(() => undefined));
    if (answer) return answer;
    if (!(await isRunning(local)))
        return { is: "stopped", lastRecord: leads ? await lastRecordOf(local) : undefined };
    if (!role) throw new Error("a server runs that the agent has not started");
    if (role.is === "primary") return { ...role, followers: undefined };
    const end = role.source ? undefined : await endOfClosed(local);
    const known = { mayReceive: !end, hasReplayedAll: !!end, replayed: end ?? 0, isStuck: false };
    return { is: "replica", follows: role.source?.term, ...known };
}

async function askServer(local: Local, role: Role): Promise<Server> {
    if (role.is === "replica") return role.source ? follower(local, role.source) : detached(local);
    const { names } = await local.server.row<{ names: string[] | null }>(PRIMARY);
    const follows = (member: string) => names!.includes(nameIn(role.term, member));
    return { ...role, followers: names ? local.members().filter(follows) : undefined };
}

async function follower(local: Local, { primary, term }: Source): Promise<Server> {
    const { replayed, streams, pauses } = await local.server.row<ReplicaRow>(REPLICA);
    const isStuck =
        pauses && !streams && (await hasRemoved(local, primary, replayed).catch(() => false));
    return {
        is: "replica",
        follows: term,
        mayReceive: true,
        hasReplayedAll: false,
        replayed,
        isStuck,
    };
}

async function detached(local: Local): Promise<Server> {
    const { hasSource, pauses } = await local.server.freshRow<ReplicaRow>(REPLICA);
    // The parts of one query are read in any order.
    const { replayed, received } = await local.server.row<ReplicaRow>(REPLICA);
    const mayReceive = hasSource || !pauses;
    const hasReplayedAll =
        !mayReceive &&
        (replayed >= (received ?? 0) || replayed === (await endOfRecords(local.data, replayed)));
    return {
        is: "replica",
        follows: undefined,
        mayReceive,
        hasReplayedAll,
        replayed,
        isStuck: false,
    };
}

/**
 * The end of the WAL of a replica that was started without a source, has replayed that WAL, and still accepts no connection. It stays so if
 * a transaction with more than 64 subtransactions was open at each checkpoint (https://www.postgresql.org/docs/18/hot-standby.html).
 */
async function endOfClosed(local: Local): Promise<number | undefined> {
    const { data } = local;
    if (!isStarting(local) || waitIn(await data.run(PROCESSES)) === undefined) return undefined;
    const control = await data.control();
    const isConsistent =
        control("Database cluster state") === "in archive recovery" &&
        control("Backup start location") === "0/0";
    if (!isConsistent) return undefined;
    const end = await endOfRecords(data, parseLsn(control("Latest checkpoint location")));
    return end >= parseLsn(control("Minimum recovery ending location")) ? end : undefined;
}

async function lastRecordOf({ data }: Local): Promise<number | undefined> {
    if (!data.isComplete) return undefined;
    const control = await data.control();
    const isClean = control("Database cluster state") === "shut down";
    return isClean ? parseLsn(control("Latest checkpoint location")) : undefined;
}
