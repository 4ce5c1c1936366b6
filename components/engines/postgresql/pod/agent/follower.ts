// Repairs by a replica: it copies all data again if it cannot follow the leader, and it helps Patroni to replace a lost leader.

import { podOf } from "../../../../plan/names";
import type { ClusterRecord } from "../../../../pod/record";
import { needsReplica, passesFailsafe } from "../dcs";
import { isStreaming } from "../view";
import type { Context } from "./context";
import { copyAgain, STUCK_SECONDS, takesReplicas } from "./copy-again";
import { leftBehind, missingVoters } from "./votes";

/** The seconds between two looks at the stream. */
const STREAM_SECONDS = 15;
const QUERY_SECONDS = 5;

/** A replica that still has WAL to replay does not ask for a stream (https://www.postgresql.org/docs/18/monitoring-stats.html). */
const STREAM = `SELECT EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming') AS streams, EXISTS (
    SELECT FROM pg_stat_activity WHERE backend_type = 'startup'
    AND wait_event IN ('RecoveryRetrieveRetryInterval', 'RecoveryWalStream')) AS "waitsForWal"`;

const IS_DETACHED = `SELECT current_setting('primary_conninfo') = '' AS "isDetached"`;

interface Stream {
    readonly streams: boolean;
    readonly waitsForWal: boolean;
}

/** It lasts while the server is a replica. */
export class Follower {
    private lookedAt = -Infinity;
    private stuckSince: number | undefined;

    /** @param isReplica whether the server still has that role. A round may take seconds. */
    public constructor(
        private readonly context: Context,
        private readonly isReplica: () => boolean,
    ) {}

    public async round(record: ClusterRecord): Promise<void> {
        const { history, clock } = this.context;
        if (!history.hasBirths(record.timelines) && (await history.differsFrom(record.timelines))) {
            return this.copyAgain(
                record,
                "has data of another history with the same timeline number",
            );
        }
        if (clock.now() < this.lookedAt + STREAM_SECONDS) return;
        this.lookedAt = clock.now();
        await this.lookAtStream(record);
    }

    private async lookAtStream(record: ClusterRecord): Promise<void> {
        const { member, members, server, history, clock } = this.context;
        const since = this.stuckSince ?? clock.now();
        this.stuckSince = undefined;
        const stream = await server.row<Stream>(STREAM).catch(() => undefined);
        const isNoted = history.hasBirths(record.timelines) && record.copying !== member.name;
        if (stream?.streams && isNoted) return;
        const view = await members.view(record);
        const [leader, own] = [view.leader, view.statusOf(member.name)];
        if (leader === undefined) return this.allowFailover(record);
        if (own && isStreaming(own)) return this.noteStreaming(record);
        if (own?.state !== "running" || own.replication_state || !stream?.waitsForWal) return;
        this.stuckSince = since;
        const seconds = Math.round(clock.now() - since);
        if (seconds < STUCK_SECONDS || !(await takesReplicas(this.context, leader))) return;
        await this.copyAgain(record, `has not followed ${leader} for ${seconds} s`);
    }

    private async copyAgain(record: ClusterRecord, why: string): Promise<void> {
        if (await copyAgain(this.context, record, why, this.isReplica)) this.stuckSince = undefined;
    }

    /** This replica streams the leader's history. So the leader's births also hold for timelines that are no longer in its own WAL. */
    private async noteStreaming(record: ClusterRecord): Promise<void> {
        const { member, history } = this.context;
        if (Object.keys(record.timelines).length > 0 && this.isReplica()) {
            history.keepBirths(record.timelines);
        }
        if (record.copying === member.name) await member.writeRecord(record, { copying: "" });
    }

    /** A leader that was lost while replicas were away has left notes that keep these replicas from leading. */
    private async allowFailover(record: ClusterRecord): Promise<void> {
        const { member, members, dcs } = this.context;
        const [sync, lock] = await Promise.all([dcs.read("sync"), dcs.read("leader")]);
        // The members are asked after the notes were read, and a write fails if its note has changed since.
        const view = await members.view(record);
        const others = leftBehind(sync, record, view);
        const voters = missingVoters(sync, others, view);
        const isListShort = !others.every((each) => passesFailsafe(lock, each));
        if (voters.length === 0 && !isListShort) return;
        // Otherwise a leader alone may have acknowledged writes.
        if (!needsReplica(await dcs.read("config"))) return;
        // The last leader may still run as primary. It acknowledges nothing while no replica tries to connect to it.
        const isRemoved = isListShort && (await this.areDetached(others));
        if (isRemoved) await dcs.change("leader", { failsafe: null }, lock.version);
        else if (voters.length === 0) return;
        if (voters.length > 0) {
            const note = {
                sync_standby: voters.map(podOf).join(","),
                quorum: `${voters.length - 1}`,
            };
            await dcs.change("sync", note, sync.version);
        }
        member.log(
            "the last leader is lost, and all other members are there: the one with the newest data may lead",
        );
    }

    /** Patroni removes a replica's address of the leader when it has seen the lock end, but not while it cannot reach the API server. */
    private async areDetached(replicas: readonly string[]): Promise<boolean> {
        const answers = replicas.map((replica) =>
            this.context.members
                .withSession(
                    replica,
                    (session) => session.rows<{ isDetached: boolean }>(IS_DETACHED),
                    { seconds: QUERY_SECONDS },
                )
                .then(
                    ([row]) => row?.isDetached === true,
                    () => false,
                ),
        );
        return (await Promise.all(answers)).every(Boolean);
    }
}
