// PostgreSQL's settings from quorum:settings. A server in this pod tries them before any member gets them (trial.ts). Then Patroni gives
// them to the members, whose servers restart where a setting needs it.
//
// The record has HASH,NAME,NAME... of the settings. By the names, settings that were removed get PostgreSQL's defaults again. The names are
// written before Patroni gets the values, and the hash when the values are in force. So after an interrupted job, the next one continues.

import { createHash } from "node:crypto";
import { awaitStop } from "../../../../pod/jobs/stops";
import { Refused } from "../../../../pod/log";
import { union, without } from "../../../../pod/record";
import type { ServerSettings } from "../plans";
import type { Traffic } from "../pooler";
import { standingAt } from "../standing";
import type { Cluster } from "./cluster";
import { objectionTo } from "./trial";

/**
 * The time for two iterations of Patroni's loop, in seconds. By then each member has reloaded its server, or says that it needs a restart.
 */
const RELOAD_SECONDS = 7;
/** The time for the restart of a server, with a last checkpoint, in seconds: as long as a member's grace period. */
const RESTART_SECONDS = 300;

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

const namesIn = (recorded: string): string[] => recorded.split(",").slice(1).filter(Boolean);

/** Records of running clusters have the hash of the text with a line break. */
function recorded(values: ServerSettings): string {
    const hash = createHash("sha256")
        .update(`${JSON.stringify(values)}\n`)
        .digest("hex");
    return [hash.slice(0, 16), ...Object.keys(values).sort()].join(",");
}

export class Settings {
    private readonly values: ServerSettings;
    /** The value of the record when the settings are in force. It is empty without settings. */
    private readonly wanted: string;

    public constructor(private readonly cluster: Cluster) {
        const { settings } = cluster.job.plan.own;
        this.values = settings?.values ?? {};
        this.wanted = settings ? recorded(settings.values) : "";
    }

    private get areInForce(): boolean {
        return this.cluster.job.record.settings === this.wanted;
    }

    /** The names of the wanted settings, and of those that the members may still have. */
    private names(before = this.cluster.job.record.settings): string[] {
        return union(namesIn(this.wanted), namesIn(before));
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
        if (this.names().includes("max_prepared_transactions")) await this.refuseFewerPrepared();
    }

    /** Gives the settings to Patroni. Resolves to false while it has no ConfigMap. */
    public async give(): Promise<boolean> {
        const { job, dcs } = this.cluster;
        if (this.areInForce) return true;
        await job.changeRecord(({ settings }) => ({
            settings: ["-", ...this.names(settings)].join(","),
        }));
        const parameters = this.names()
            // The level is never lowered: a server that still has a logical slot would not start again.
            .filter((name) => name in this.values || name !== "wal_level")
            .map((name) => [name, this.values[name] ?? null] as const);
        return dcs.configure({ postgresql: { parameters: Object.fromEntries(parameters) } });
    }

    public async putInForce(): Promise<void> {
        const { job } = this.cluster;
        await job.readRecord();
        if (this.areInForce) return;
        await job.step("change PostgreSQL's settings");
        // Twice, because followers accept fewer connections only after the leader has done so.
        await this.restartWhereNeeded();
        await this.restartWhereNeeded();
        if (this.wanted !== "") {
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

    /** The leader is the last one. */
    private async restartWhereNeeded(): Promise<void> {
        const { job, members } = this.cluster;
        await job.pod.clock.sleep(RELOAD_SECONDS);
        const leader = await this.cluster.awaitLeader();
        for (const member of [...without(job.plan.members, leader), leader]) {
            const what = `${member} does not say whether a setting needs a restart`;
            if (!(await job.await(what, () => members.statusOf(member))).pending_restart) continue;
            await awaitStop(job, standingAt(members), {}, `${member} lacks the new settings`);
            await job.step(`restart the server of ${member} in its pod: a setting needs it`);
            await job.change(`the server of ${member} does not restart`, () =>
                this.restart(member),
            );
            await this.cluster.awaitStreaming([member]);
        }
    }

    private async restart(member: string): Promise<void> {
        const { members, pooler } = this.cluster;
        const leads = (await this.cluster.leader()) === member;
        const traffic: Traffic[] = leads ? ["reads", "writes"] : ["reads"];
        const request = {
            path: "/restart",
            body: { restart_pending: true },
            seconds: RESTART_SECONDS,
        };
        await pooler.pause(...traffic);
        await members
            .send(member, { method: "POST", ...request })
            .finally(() => pooler.resume(...traffic));
    }

    private async refuseUntaken(member: string): Promise<void> {
        const { job, members } = this.cluster;
        const untaken = await job.retry(`${member} answers no SQL`, () =>
            members.rows<{ name: string }>(member, UNTAKEN, namesIn(this.wanted)),
        );
        if (untaken.length === 0) return;
        throw new Refused(
            `${NOT_TAKEN}: ${untaken.map(({ name }) => name).join(", ")}. The log of ${member} says why, unless ALTER SYSTEM has set them there. ` +
                `Correct quorum:settings, or run ALTER SYSTEM RESET on ${member}, and run pulumi up again.`,
        );
    }
}
