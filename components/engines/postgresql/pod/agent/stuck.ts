// The watch over a replica that never comes to follow the primary. It asks for a new copy of the data then.

import { existsSync } from "node:fs";
import { writeShared } from "../../../../pod/shared-files";
import { leadershipOf } from "../leadership/record";
import { verifiedLogin } from "../members";
import { withSession } from "../network";
import type { Context } from "./context";
import { copyRequestIn } from "./server/local";
import { PROCESSES, waitIn } from "./server/processes";

/**
 * How long a replica may be without a stream although the leader accepts its connection, in seconds. After that it never gets one: the
 * leader no longer has the WAL that it needs, or its own WAL cannot be read further. [Seen: "invalid record length", repeated for ever.]
 */
const STUCK_SECONDS = 60;
/** How long a server may fail to start, in seconds. An update that corrects a setting takes less. */
const FAILING_SECONDS = 300;
/** The seconds between two looks. */
export const LOOK_SECONDS = 15;
const QUERY_SECONDS = 5;

/** Whether the leader accepts a connection for replication. Without that, a new copy would not help. */
function takesReplicas({ member: { pod }, network }: Context, leader: string) {
    const account = { user: "replication", password: pod.password("replication-password") };
    const login = verifiedLogin(pod, {
        host: pod.hostOf(leader),
        database: "postgres",
        ...account,
    });
    return withSession(
        network,
        { ...login, replication: "true", seconds: QUERY_SECONDS },
        async (session) => (await session.rows("IDENTIFY_SYSTEM")).length > 0,
    ).catch(() => false);
}

/** A replica that still has WAL to replay does not ask for a stream (https://www.postgresql.org/docs/18/monitoring-stats.html). */
const WAIT = `SELECT CASE WHEN NOT EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming') AND EXISTS (
    SELECT FROM pg_stat_activity WHERE backend_type = 'startup' AND wait_event IN ('RecoveryRetrieveRetryInterval', 'RecoveryWalStream'))
    THEN pg_last_wal_replay_lsn()::text END AS position`;

export class StuckWatch {
    /** What has stayed the same at each look, and since when. */
    private state: { readonly text: string; readonly since: number } | undefined;
    /** A failure may have another cause than the data, so it is answered by one copy only. */
    private wasCopied = false;

    public constructor(
        private readonly context: Context,
        private readonly hasFailedToStart: () => boolean,
    ) {}

    public async round(): Promise<void> {
        const { member, rounds, local, clock } = this.context;
        const { name, record } = member;
        const [before, { primary, votes }] = [this.state, leadershipOf(record)];
        this.state = undefined;
        const isReplica = rounds.seen?.marker && !votes && primary !== name;
        if (!isReplica || record.full.includes(name) || existsSync(copyRequestIn(local.home)))
            return;
        const hasFailed = this.hasFailedToStart();
        const text = hasFailed ? "failed" : await this.awaited();
        if (text === undefined || !(await takesReplicas(this.context, primary))) return;
        this.state = text === before?.text ? before : { text, since: clock.now() };
        const seconds = Math.round(clock.now() - this.state.since);
        if (hasFailed ? seconds < FAILING_SECONDS || this.wasCopied : seconds < STUCK_SECONDS)
            return;
        member.log(
            `${name} has ${hasFailed ? "failed to start" : "waited for WAL"} for ${seconds} s: it is copied again`,
        );
        writeShared(copyRequestIn(local.home), "");
        this.wasCopied = true;
    }

    /**
     * The WAL that the server waits for; `undefined` while it works. It accepts no connection before its recovery has reached a consistent
     * state, so only the titles of its processes say that then.
     */
    private async awaited(): Promise<string | undefined> {
        const { server, data } = this.context;
        const row = await server.row<{ position: string | null }>(WAIT).catch(() => undefined);
        if (!row) return waitIn(await data.run(PROCESSES));
        this.wasCopied = false;
        return row.position ?? undefined;
    }
}
