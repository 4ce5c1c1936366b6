// The state of the database cluster, from the record and from what each server says about itself. Pure.

import { without } from "../../../pod/record";
import type { Leadership } from "./leadership/leadership";
import { nameIn } from "./leadership/names";
import { MAX_LAG_BYTES } from "./plans";
import { inBytes } from "./sql";

export interface Status {
    readonly isPrimary: boolean;
    /** The slot through which a replica streams; `null` without a stream. */
    readonly stream: string | null;
    /** Positions in the WAL, in bytes. */
    readonly received: number;
    readonly replayed: number | null;
    /** The logical slots that have all of their changes. */
    readonly slots: readonly string[];
    /** The hash of the record's settings that the server has read. */
    readonly parameters: string | null;
    readonly needsRestart: boolean;
}

export const STATUS = `SELECT NOT pg_is_in_recovery() AS "isPrimary",
    (SELECT coalesce(slot_name, '') FROM pg_stat_wal_receiver WHERE status = 'streaming') AS stream,
    ${inBytes("CASE WHEN pg_is_in_recovery() THEN greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) ELSE pg_current_wal_flush_lsn() END")} AS received,
    ${inBytes("pg_last_wal_replay_lsn()")} AS replayed,
    ARRAY(SELECT slot_name::text FROM pg_replication_slots WHERE slot_type = 'logical' AND invalidation_reason IS NULL) AS slots,
    current_setting('quorum.parameters', true) AS parameters, EXISTS (SELECT FROM pg_settings WHERE pending_restart) AS "needsRestart"`;

/** The members that have answered. A member that is missing here is unknown: it may be lost, or only out of reach. */
export class View {
    /** The record's primary, if it answers as one. Before the record's first term, any member that does. */
    public readonly leader: string | undefined;

    public constructor(
        private readonly statuses: ReadonlyMap<string, Status>,
        private readonly leadership: Leadership,
    ) {
        const { term, primary, votes } = leadership;
        [this.leader] = this.those(
            ({ isPrimary }, member) => isPrimary && (term === 0 || (member === primary && !votes)),
        );
    }

    public get answering(): string[] {
        return [...this.statuses.keys()];
    }

    /** The leader, and the members that stream in its term. */
    public get takingPart(): string[] {
        const { term } = this.leadership;
        return this.those(
            ({ stream }, member) =>
                member === this.leader ||
                (term === 0 ? stream !== null : stream === nameIn(term, member)),
        );
    }

    /** The leader, and the members that follow it closely. */
    public get upToDate(): string[] {
        const end = this.statuses.get(this.leader ?? "")?.received ?? Infinity;
        return this.takingPart.filter(
            (each) => end - this.statuses.get(each)!.received <= MAX_LAG_BYTES,
        );
    }

    /** Whether the primary would hand over to this member. */
    public confirms(member: string): boolean {
        return (
            this.upToDate.includes(member) &&
            this.leadership.rules.at(-1)!.confirmers.includes(member)
        );
    }

    /**
     * What a handover to a member that {@link confirms} would cost, as a clause; `undefined` if nothing.
     *
     * @param slots the logical slots that replicas keep.
     */
    public drawbackOf(member: string, slots: readonly string[]): string | undefined {
        const [own, leader] = [this.statuses.get(member)!, this.statuses.get(this.leader!)!];
        const [lacking] = without(slots, ...own.slots).filter((slot) =>
            leader.slots.includes(slot),
        );
        if (lacking !== undefined)
            return `it gets the logical slot ${lacking} only when its reader has caught up`;
        return own.received - (own.replayed ?? 0) > MAX_LAG_BYTES
            ? "its replay of the WAL is paused or far behind"
            : undefined;
    }

    private those(holds: (status: Status, member: string) => boolean): string[] {
        return [...this.statuses].flatMap(([member, each]) => (holds(each, member) ? member : []));
    }
}
