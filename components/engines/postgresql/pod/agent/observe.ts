// What this member reports about its server. At rest that is one query; Patroni is asked only when the server does not answer.

import { podOf } from "../../../../plan/names";
import { commandIn, memberCommand } from "../../../../pod/agent/obstacles";
import type { Observation, Problem } from "../../../../pod/report";
import { MAX_LAG_BYTES, MAX_LAG_MB, type PatroniSettings } from "../plans";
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

/** Patroni's states of a server that needs a person (patroni/postgresql/misc.py). */
const BROKEN = /failed|crashed/;

/** @param isRefused whether this member was refused a promotion lately. */
export async function observe(context: Context, isRefused: boolean): Promise<Observation> {
    const { member, members, server, data } = context;
    const { settings } = data;
    const common = {
        quorum: quorumOf(settings),
        needsManualFailover: settings.pause ? (true as const) : undefined,
    };
    const problems = clusterProblems(context, settings);
    try {
        const state = await server.row<ServerState>(STATE);
        const part = state.isReplica ? ofReplica(context, state) : ofPrimary(state);
        problems.push(...serverProblems(context, state));
        if (state.isReplica && !part.counts && isRefused) problems.push(noLeader(member.name));
        return { ...common, ...part, version: state.version, problems };
    } catch (error) {
        const status = await members.statusOf(member.name);
        if (!status || status.state === "running") throw error;
        if (BROKEN.test(status.state)) problems.push(broken(context, status.state));
        const unready =
            member.record.copying === member.name
                ? "it could not follow the leader, and is copied again"
                : `its server is in the state "${status.state}"`;
        return { ...common, acceptsWrites: false, counts: false, unready, problems };
    }
}

/** One of Patroni's settings as `patronictl edit-config --set` takes it. */
export const settingText = (value: unknown = false): string =>
    typeof value === "boolean" ? (value ? "on" : "off") : `${value as string | number}`;

/** With quorum commit a failover needs the votes of a majority (votes.ts): the primary and as many members as confirm a write. */
const quorumOf = (settings: PatroniSettings): number =>
    settings.synchronous_mode_strict && settingText(settings.synchronous_mode) !== "off"
        ? (settings.synchronous_node_count ?? 1) + 1
        : 1;

type RolePart = Omit<Observation, "quorum">;

function ofPrimary({ standbyNames, confirming }: ServerState): RolePart {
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

export const CONTAINER = "postgresql";

/** The command line that runs `patronictl` in this member. */
export function patronictl(
    { member }: Pick<Context, "member">,
    command: string,
    ...args: string[]
) {
    const options = ["--config-file", `${member.plan.own.home}/patroni`];
    const words = [...options, command, member.pod.cluster.name, ...args];
    return commandIn(member, CONTAINER, "patronictl", ...words);
}

function clusterProblems(context: Context, { pause }: PatroniSettings): Problem[] {
    const { name, record } = context.member;
    const paused: Problem = {
        what: `Patroni is paused on ${name}, so it replaces no lost primary`,
        remedy:
            record.closing === ""
                ? patronictl(context, "resume")
                : "Open the database again: pulumi up",
        forbidsRestart: true,
    };
    return pause ? [paused] : [];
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
            remedy: `Unless pulumi up is running: ${patronictl(context, "restart", podOf(name), "--force")}`,
        });
    }
    return problems;
}

const noLeader = (name: string): Problem => ({
    what: `${name} is not promoted, because members that are away may have acknowledged writes that it lacks`,
    remedy: "Bring a lost member back with its disk. If none can come back, change quorum:membershipTimeout and run pulumi up, which says how to give these writes up. If no member is lost, delete the pod of this member",
});

function broken(context: Context, state: string): Problem {
    const { name } = context.member;
    return {
        what: `the server of ${name} does not run (${state})`,
        remedy: `Its log says why: ${memberCommand(context.member, "logs")}`,
    };
}
