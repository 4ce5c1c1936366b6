// PostgreSQL's settings from quorum:settings. A server in this pod tries them before any member gets them (trial.ts). Then the agents take
// them from the record, and restart their servers where a setting needs it. The record gets their hash when they are in force, so after an
// interrupted job the next one continues.

import { awaitStop } from "../../../../pod/jobs/stops";
import { Refused } from "../../../../pod/log";
import { type ClusterRecord, without } from "../../../../pod/record";
import { parametersHash } from "../leadership/record";
import type { ServerSettings } from "../plans";
import { standingAt } from "../standing";
import type { Cluster } from "./cluster";
import { objectionTo } from "./trial";

const NOT_TAKEN = "PostgreSQL does not take these settings";

/**
 * The settings that are not in force. Those that this session sets for itself (`client`) hide the server's value; the trial has accepted
 * it.
 */
export const UNTAKEN = `SELECT given.name FROM unnest($1::text[]) AS given (name) LEFT JOIN pg_settings s ON lower(s.name) = lower(given.name)
    WHERE s.pending_restart OR s.sourcefile LIKE '%/postgresql.auto.conf' OR CASE
        WHEN given.name LIKE '%.%' THEN current_setting(given.name, true) IS NULL
        ELSE coalesce(s.source, '') NOT IN ('configuration file', 'command line', 'client')
    END`;

export class Settings {
    private readonly values: ServerSettings;

    public constructor(private readonly cluster: Cluster) {
        this.values = cluster.job.plan.own.settings?.values ?? {};
    }

    /** `wal_level` is never lowered: a server that still has a logical slot would not start again. */
    private parametersAfter({ parameters: { wal_level } }: ClusterRecord): ServerSettings {
        const all = {
            ...(wal_level !== undefined && { wal_level }),
            ...this.cluster.job.plan.own.parameters,
        };
        return Object.fromEntries(
            Object.entries(all).sort(([one], [other]) => (one < other ? -1 : 1)),
        );
    }

    private get wanted(): string {
        return parametersHash({ parameters: this.parametersAfter(this.cluster.job.record) });
    }

    private get areInForce(): boolean {
        const { record } = this.cluster.job;
        return [record.settings, parametersHash(record)].every((hash) => hash === this.wanted);
    }

    /** Refuses settings with which a server would not start, before anything is changed. */
    public async refuseHarmful(): Promise<void> {
        const { job, network } = this.cluster;
        const { settings } = job.plan.own;
        if (this.areInForce) return;
        if (settings) {
            await job.step("try PostgreSQL's settings with a server in this pod");
            const objection = await objectionTo(settings, await job.pod.tools(), network);
            if (objection !== undefined) {
                throw new Refused(
                    `${NOT_TAKEN}: ${objection}. Nothing was changed; correct quorum:settings.`,
                );
            }
        }
        if ("max_prepared_transactions" in { ...job.record.parameters, ...this.values })
            await this.refuseFewerPrepared();
    }

    /** Runs before the record gets other parameters. */
    public changesOf(record: ClusterRecord) {
        const parameters = this.parametersAfter(record);
        // An earlier release has the names of its settings there, which the agents still need (../agent/foreign-data.ts).
        const isStale =
            record.settings !== parametersHash({ parameters }) && !record.settings.includes(",");
        return { parameters, ...(isStale && { settings: "" }) };
    }

    public async putInForce(): Promise<void> {
        const { job } = this.cluster;
        await job.readRecord();
        if (this.areInForce) return;
        // Twice, because replicas accept fewer connections only after the primary has done so.
        if (await this.restartWhereNeeded()) await this.restartWhereNeeded();
        if (job.plan.own.settings) {
            for (const member of job.plan.members) await this.refuseUntaken(member);
        }
        await job.changeRecord({ settings: this.wanted });
    }

    /**
     * PostgreSQL accepts a max_prepared_transactions below the number of prepared transactions, but then no server with these transactions
     * starts again. [Seen: the leader loses its leadership, and so does the next one.]
     */
    private async refuseFewerPrepared(): Promise<void> {
        const leader = await this.cluster.leader();
        if (leader === undefined) return;
        const allowed = Number(this.values["max_prepared_transactions"] ?? 0);
        const { length } = await this.cluster.members
            .rows(leader, "SELECT transaction FROM pg_prepared_xacts")
            .catch(() => {
                throw new Refused(
                    `${leader} does not say how many transactions are prepared. Nothing was changed; run pulumi up again when it answers.`,
                );
            });
        if (length <= allowed) return;
        throw new Refused(
            `${length} transactions are prepared, and with max_prepared_transactions ${allowed} no server that has them starts. ` +
                "Nothing was changed; end them by COMMIT PREPARED or ROLLBACK PREPARED, or allow as many in quorum:settings.",
        );
    }

    /** The primary is the last one. Resolves to whether a server was restarted. */
    private async restartWhereNeeded(): Promise<boolean> {
        const { job, members } = this.cluster;
        const leader = await this.cluster.awaitLeader();
        let hasRestarted = false;
        for (const member of [...without(job.plan.members, leader), leader]) {
            const { needsRestart } = await job.await(
                `${member} has not read the settings`,
                async () => {
                    const status = await members.statusOf(member);
                    return status?.parameters === this.wanted && status;
                },
            );
            if (!needsRestart) continue;
            await awaitStop(job, standingAt(members), {}, `${member} lacks the new settings`);
            await job.step(`restart the server of ${member} in its pod: a setting needs it`);
            await job.changeRecord({ restart: member });
            await job.await(
                `the server of ${member} does not restart`,
                async () => (await job.lookAtRecord()).restart === "",
            );
            await this.cluster.awaitStreaming(job.plan.members);
            hasRestarted = true;
        }
        return hasRestarted;
    }

    private async refuseUntaken(member: string): Promise<void> {
        const { job, members } = this.cluster;
        const untaken = await job.retry(`${member} answers no SQL`, () =>
            members.rows<{ name: string }>(member, UNTAKEN, Object.keys(this.values)),
        );
        if (untaken.length === 0) return;
        throw new Refused(
            `${NOT_TAKEN}: ${untaken.map(({ name }) => name).join(", ")}. The log of ${member} says why, unless ALTER SYSTEM has set them there. ` +
                `Correct quorum:settings, or run ALTER SYSTEM RESET on ${member}, and run pulumi up again.`,
        );
    }
}
