// Follows the role of this member's server. While it is the primary and holds the lock, this pod's address is behind the write Service.
//
// The write Service does not select pods by Patroni's label role=primary, for two reasons. After the loss of a node two pods have the label
// until Kubernetes notices (40 s and more), and half of the new connections fail. And during every handover no pod has the label for a
// second. Then connections are refused, or get no answer until they time out (measured: 3 s). An address that is replaced in a single write
// has neither problem.

import { podOf } from "../../../../plan/names";
import { messageOf, RoundLog } from "../../../../pod/log";
import { type Changes, type Entries, hasValues } from "../../../../pod/record";
import type { Context } from "./context";

/** The seconds until the next round. */
const PAUSES = {
    /** Patroni's callback ends this pause. It matters only if the agent has missed the callback. */
    notLeading: 2,
    /** A person may have changed the address. */
    leading: 10,
    /** The promotion is not complete, or a request has failed. */
    unfinished: 0.5,
};
/** Patroni calls back before a promotion is complete. For so many seconds its word counts, although the server is still in recovery. */
const PROMOTION_SECONDS = 10;
/** The time until kube-proxy uses a new address: it writes its rules at most once a second (--iptables-min-sync-period). */
const ROUTING_SECONDS = 1;

const TIMELINE = `SELECT CASE WHEN NOT pg_is_in_recovery() THEN left(pg_walfile_name(pg_current_wal_lsn()), 8) END AS timeline`;

/** One time as the leader. Each start of the server and each promotion begins another one. */
export interface Term {
    /** Those of this primary's timelines, by which other members recognise another history with the same number (history.ts). */
    births?: Entries;
    /** The newest of these timelines. It changes within a term if the agent has missed a callback. */
    timeline?: string;
}

export class WriteAddress {
    /** The role that the server had last; `undefined` until it has started. */
    public role: "primary" | "replica" | undefined;
    /** Set while this member leads. */
    public term: Term | undefined;
    private promotedAt = -Infinity;
    private wake = (): void => undefined;

    public constructor(private readonly context: Context) {}

    /** Patroni's callback, and the start of the container with `undefined`. The next round begins at once. */
    public roleChanged(role: WriteAddress["role"]): void {
        this.promotedAt = role === "primary" ? this.context.clock.now() : -Infinity;
        [this.role, this.term] = [role, undefined];
        this.wake();
    }

    /** This loop does nothing else, so that no slow question to another member delays the address. */
    public async run(): Promise<never> {
        const { member, clock } = this.context;
        const log = new RoundLog(member.pod.log);
        for (;;) {
            const woken = new Promise<void>((resolve) => (this.wake = resolve));
            const pause = await this.round().catch((error: unknown) => {
                log.say(`the write address cannot be checked: ${messageOf(error)}`);
                return PAUSES.unfinished;
            });
            log.endRound();
            await Promise.race([woken, clock.sleep(pause)]);
        }
    }

    private async round(): Promise<number> {
        await this.lookAtRole();
        const term = this.term ?? {};
        if (this.role !== "primary" || !(await this.keep(term))) {
            this.term = undefined;
            return PAUSES.notLeading;
        }
        if (this.term !== term) void this.resumePooler();
        this.term = term;
        const { timeline } = await this.context.server.row<{ timeline: string | null }>(TIMELINE);
        if (timeline === null) return PAUSES.unfinished;
        if (timeline === term.timeline) return PAUSES.leading;
        term.births = await this.context.history.noteBirth(timeline);
        term.timeline = timeline;
        return 0;
    }

    private async lookAtRole(): Promise<void> {
        const { server, clock } = this.context;
        const isPromoting = () => clock.now() < this.promotedAt + PROMOTION_SECONDS;
        if (isPromoting()) return;
        const isInRecovery = await server.isInRecovery().catch(() => undefined);
        if (isInRecovery === undefined || isPromoting()) return;
        this.role = isInRecovery ? "replica" : "primary";
    }

    /** Resolves to whether this member leads. */
    private async keep({ births = {} }: Term): Promise<boolean> {
        const { member, dcs, data } = this.context;
        // The record is read before the lock. So if another member leads by now, its own write comes later, or makes this one fail.
        const record = await member.readRecord();
        if ((await dcs.read("leader")).leader !== podOf(member.name)) return false;
        if (record.closing !== "") {
            await data.stopServer();
            this.role = undefined;
            return false;
        }
        const changes: Changes = {
            ...{ address: member.ip, major: data.major, elected: "", positions: {} },
            ...(Object.keys(births).length > 0 && { timelines: births }),
            ...(record.copying === member.name && { copying: "" }),
        };
        if (!hasValues(record, changes)) await member.writeRecord(record, changes);
        if (record.address !== member.ip) member.log(`writes go to ${member.ip}`);
        return true;
    }

    private async resumePooler(): Promise<void> {
        await this.context.clock.sleep(ROUTING_SECONDS);
        // A closed database would refuse the clients that wait. They are resumed when it opens (upgrade/index.ts).
        if (this.context.member.record.upgrade?.isClosed) return;
        await this.context.pooler.resume("writes");
    }
}
