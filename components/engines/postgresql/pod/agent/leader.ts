// The regular work of the member that leads: reserved connections, the pooler, and a full disk.

import { type Log, messageOf } from "../../../../pod/log";
import type { Traffic } from "../pooler";
import { quoteName } from "../sql";
import type { Context } from "./context";
import type { Handover } from "./handover";
import { ROUTING_SECONDS } from "./server/rounds";

/** The seconds between two rounds. The pause of a pooler during a handover is shorter. */
const LEADER_SECONDS = 10;
const STATEMENT_SECONDS = 30;

/** The archive moves its slot as `replication`, and a former primary needs `rewind`. Both are ordinary connections. */
const WITHOUT_RESERVE = `SELECT rolname AS name FROM pg_roles
    WHERE rolname IN ('replication', 'rewind') AND NOT pg_has_role(oid, 'pg_use_reserved_connections', 'USAGE')`;

/** It lasts for one term. */
export class Leader {
    private paused: readonly Traffic[] = [];

    private lookedAt: number | undefined;

    public constructor(
        private readonly context: Context,
        private readonly handover: Handover,
    ) {}

    /** A step that fails does not keep the next one from running. */
    public async round(say: Log): Promise<void> {
        const { member, clock } = this.context;
        if (this.lookedAt === undefined) void this.resumePooler();
        else if (clock.now() < this.lookedAt + LEADER_SECONDS) return;
        this.lookedAt = clock.now();
        const { record } = member;
        const failed = (error: unknown) => say(messageOf(error));
        // After a major upgrade, the pooler stays paused while a database takes no clients.
        if (!record.upgrade?.isClosed) await this.endForgottenPause().catch(failed);
        await this.reserveConnections().catch(failed);
        // Writes would fail soon, and there is still room for a clean stop. If no replica's disk has room, it leads until writes fail.
        if (record.full.includes(member.name)) await this.handover.request().catch(failed);
    }

    private async resumePooler(): Promise<void> {
        const { member, pooler, clock } = this.context;
        await clock.sleep(ROUTING_SECONDS);
        // A closed database would refuse the clients that wait. They are resumed when it opens (upgrade/index.ts).
        if (!member.record.upgrade?.isClosed) await pooler.resume("writes");
    }

    /** In the data of earlier releases, these accounts cannot connect while applications hold every connection. */
    public async reserveConnections(): Promise<void> {
        const { server } = this.context;
        const roles = await server.rows<{ name: string }>(WITHOUT_RESERVE);
        if (roles.length === 0) return;
        const names = roles.map(({ name }) => quoteName(name)).join(", ");
        await server.run(STATEMENT_SECONDS, [
            "SET synchronous_commit = local",
            `GRANT pg_use_reserved_connections TO ${names} WITH INHERIT TRUE`,
        ]);
    }

    /** Resumes a pooler that two rounds in a row have found paused. */
    private async endForgottenPause(): Promise<void> {
        const { member, pooler } = this.context;
        const before = this.paused;
        this.paused = [];
        for (const traffic of ["writes", "reads"] as const) {
            if (!(await pooler.isPaused(traffic))) continue;
            if (before.includes(traffic)) {
                member.log("the pooler was left paused, and is resumed");
                await pooler.resume(traffic);
            } else {
                this.paused = [...this.paused, traffic];
            }
        }
    }
}
