// A group elects its primary without regard to locks. So the agent of a new primary ends the sessions that keep it from accepting writes.

import type { Sql } from "../sql";
import { blockersOf, endSessions } from "../locks";
import { serverOf } from "../queries";
import type { Place } from "../state";
import type { OwnServer } from "./own-server";

/** How long a session may block a new primary, in seconds. The lock at the start of a dump with --single-transaction is shorter. */
const LOCK_SECONDS = 3;

export class Takeover {
    /** A new agent beside a primary has seen no election. The read locks there were taken on the primary, and are its clients' business. */
    private wasReplica = false;
    /** The sessions that the previous look has found; `undefined` before the first one. */
    private suspects: readonly number[] | undefined;
    private dueAt = -Infinity;

    public constructor(private readonly own: OwnServer) {}

    /** Whether the server is the primary, and has applied the transactions of the previous one. */
    public get isOver(): boolean {
        return this.dueAt === Infinity;
    }

    /** Runs with every look at the server's place. It asks nothing once the primary has applied the transactions of the previous one. */
    public async look(sql: Sql, { isPrimary }: Place): Promise<void> {
        const { clock, log } = this.own.member.pod;
        if (!isPrimary) {
            [this.wasReplica, this.suspects, this.dueAt] = [true, undefined, -Infinity];
            return;
        }
        if (clock.now() < this.dueAt) return;
        this.dueAt = clock.now() + LOCK_SECONDS;
        const [blockers, before] = [await blockersOf(sql), this.suspects];
        const lasting = blockers.filter(({ id }) => before?.includes(id));
        await endSessions(sql, lasting, log);
        this.suspects = blockers
            .filter(({ stopsApplier }) => stopsApplier || this.wasReplica)
            .map(({ id }) => id);
        this.wasReplica = false;
        if (before && this.suspects.length === 0 && (await serverOf(sql)).secondsBehind === 0) {
            this.dueAt = Infinity;
        }
    }
}
