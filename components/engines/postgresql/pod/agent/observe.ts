// What this member reports about its server. At rest that is one query.

import { memberCommand } from "../../../../pod/agent/obstacles";
import type { Observation, Problem } from "../../../../pod/report";
import { neededAmong } from "../leadership/rules";
import { MAX_LAG_BYTES, MAX_LAG_MB } from "../plans";
import type { Context } from "./context";

export interface ServerState {
    readonly isReplica: boolean;
    readonly version: string;
    /** The setting synchronous_standby_names, and the number of replicas that confirm writes by it. */
    readonly standbyNames: string;
    readonly confirming: number;
    /** How much of the primary's WAL a replica has not replayed; `null` without a stream. */
    readonly lagBytes: number | null;
    /** The age of the last transaction that a replica has replayed. */
    readonly replayedSecondsAgo: number | null;
    /** The names of the settings that wait for a restart. */
    readonly pending: string | null;
    /** Set while archive_command fails. The server keeps its WAL until the command has succeeded with it, however much that is. */
    readonly archive: { readonly failedAt: string; readonly kept: string } | null;
}

/** A WAL receiver that works ends its stream after this much silence. One that hangs still says "streaming", and knows of no newer WAL. */
export const RECEIVER_HANGS =
    "now() - last_msg_receipt_time > nullif(current_setting('wal_receiver_timeout')::interval, '0')";

const STATE = `SELECT pg_is_in_recovery() AS "isReplica", split_part(current_setting('server_version'), ' ', 1) AS version,
    current_setting('synchronous_standby_names') AS "standbyNames",
    (SELECT count(*)::int FROM pg_stat_get_wal_senders() WHERE sync_state IN ('quorum', 'sync')) AS confirming,
    (SELECT greatest(0, latest_end_lsn - pg_last_wal_replay_lsn())::float8 FROM pg_stat_wal_receiver
        WHERE status = 'streaming' AND (${RECEIVER_HANGS}) IS NOT TRUE) AS "lagBytes",
    extract(epoch FROM now() - pg_last_xact_replay_timestamp())::float8 AS "replayedSecondsAgo",
    (SELECT string_agg(name, ', ') FROM pg_settings WHERE pending_restart) AS pending,
    (SELECT json_build_object('failedAt', to_char(last_failed_time, 'HH24:MI:SS'), 'kept', (SELECT pg_size_pretty(sum(size)) FROM pg_ls_waldir()))
        FROM pg_stat_archiver WHERE last_failed_time > coalesce(last_archived_time, '-infinity')
        AND (current_setting('archive_mode') = 'always' OR current_setting('archive_mode') = 'on' AND NOT pg_is_in_recovery())) AS archive`;

/** The code of a login at a server that starts or stops. */
const CANNOT_CONNECT_NOW = "57P03";

export async function observe(context: Context, hasFailedToStart: boolean): Promise<Observation> {
    const { member, server } = context;
    const { durability, members } = member.record;
    const quorum = durability === "quorum" ? neededAmong(members) + 1 : 1;
    try {
        const state = await server.row<ServerState>(STATE);
        const part = state.isReplica ? ofReplica(context, state) : ofPrimary(context, state);
        return {
            quorum,
            ...part,
            version: state.version,
            problems: serverProblems(context, state),
        };
    } catch (error) {
        const unready = hasFailedToStart ? "its server does not start" : whyDown(context, error);
        if (unready === undefined) throw error;
        const problems = hasFailedToStart ? [broken(context)] : [];
        return { quorum, acceptsWrites: false, counts: false, unready, problems };
    }
}

function whyDown({ rounds: { seen, step } }: Context, error: unknown): string | undefined {
    if (step?.do === "copy") return `it copies the data of ${step.primary}`;
    if (step?.do === "rewind") return `it is rewound to the data of ${step.primary}`;
    if (seen && !seen.marker) return "it has no data, and waits for a primary to copy from";
    if ((error as { code?: string }).code === CANNOT_CONNECT_NOW)
        return "its server starts or stops";
    return seen?.server.is === "stopped" ? "its server is about to start" : undefined;
}

type RolePart = Omit<Observation, "quorum">;

function ofPrimary({ member }: Context, { standbyNames, confirming }: ServerState): RolePart {
    if (![member.name, ""].includes(member.record.primary))
        return {
            acceptsWrites: false,
            counts: false,
            unready: `${member.record.primary} has replaced it as the primary`,
        };
    const needed =
        standbyNames === "" ? 0 : Number(/^(?:ANY )?(\d+) *\(/.exec(standbyNames)?.[1] ?? 1);
    return { role: "primary", acceptsWrites: confirming >= needed, counts: true };
}

function ofReplica(
    { clock, replay }: Context,
    { lagBytes, replayedSecondsAgo }: ServerState,
): RolePart {
    const replica = { role: "replica", acceptsWrites: false } as const;
    if (lagBytes === null) return { ...replica, counts: false, unready: "it follows no primary" };
    if (lagBytes === 0) replay.caughtUpAt = clock.now();
    // After a time without writes the last transaction is old, although the missing WAL is new.
    const lag = Math.min(replayedSecondsAgo ?? Infinity, clock.now() - replay.caughtUpAt);
    return {
        ...replica,
        counts: true,
        unready:
            lagBytes > MAX_LAG_BYTES ? `it is more than ${MAX_LAG_MB} MB of WAL behind` : undefined,
        lagSeconds: Number.isFinite(lag) ? Math.max(0, lag) : undefined,
    };
}

function serverProblems(context: Context, { archive, pending }: ServerState): Problem[] {
    const { name } = context.member;
    const problems: Problem[] = [];
    if (archive) {
        problems.push({
            what: `archive_command fails on ${name}, the last time at ${archive.failedAt} UTC. Its disk keeps ${archive.kept} of WAL, and fills up until the command succeeds`,
            remedy: "Repair the command (quorum:settings) or its target",
        });
    }
    if (pending) {
        problems.push({
            what: `settings of ${name} wait for a restart of its server: ${pending}`,
            remedy: `Unless pulumi up is running: ${memberCommand(context.member, "restart")}`,
        });
    }
    return problems;
}

const broken = ({ member }: Context): Problem => ({
    what: `the server of ${member.name} does not start`,
    remedy: `Its log says why: ${memberCommand(member, "logs")}`,
});
