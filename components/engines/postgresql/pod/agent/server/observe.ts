// Asks the servers for what a decision needs (../decide/seen.ts).

import { existsSync } from "node:fs";
import { formatLsn, parseLsn } from "../../backup/wal";
import type { ClusterState } from "../../leadership/leadership";
import { nameIn } from "../../leadership/names";
import { MAX_LAG_BYTES } from "../../plans";
import { inBytes } from "../../sql";
import { ifProgramFailed } from "../data-directory";
import type { Seen, Server } from "../decide/seen";
import type { Source } from "../decide/steps";
import { copyRequestIn, type Local } from "./local";
import { readMarker } from "./marker";
import { isRunning, timelineOf } from "./postmaster";
import { hasRemoved } from "./rebuild";
import { readRole, type Role } from "./role";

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
    const unknown = { mayReceive: true, hasReplayedAll: false, replayed: 0, isStuck: false };
    return { is: "replica", follows: role.source?.term, ...unknown };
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
        !mayReceive && (replayed >= (received ?? 0) || !(await hasRecordAt(local, replayed)));
    return {
        is: "replica",
        follows: undefined,
        mayReceive,
        hasReplayedAll,
        replayed,
        isStuck: false,
    };
}

/** A primary that is lost may have sent a part of a record. Replay never gets beyond that. */
async function hasRecordAt({ data }: Local, position: number): Promise<boolean> {
    const segments = data.list("pg_wal").filter((file) => file.length === 24);
    const command = await data.command(
        ...[
            "pg_waldump",
            `--path=${data.path}/pg_wal`,
            `--start=${formatLsn(position)}`,
            "--limit=1",
        ],
        `--timeline=${Math.max(...segments.map(timelineOf))}`,
    );
    const result = await data.run(command).catch(ifProgramFailed);
    if (typeof result === "string") return result !== "";
    if (/could not find (a valid record|file)|error in WAL record/.test(result.errors))
        return false;
    throw result;
}

async function lastRecordOf({ data }: Local): Promise<number | undefined> {
    if (!data.isComplete) return undefined;
    const control = await data.control();
    const isClean = control("Database cluster state") === "shut down";
    return isClean ? parseLsn(control("Latest checkpoint location")) : undefined;
}
