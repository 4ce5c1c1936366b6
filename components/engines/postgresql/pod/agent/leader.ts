// The regular work of the member that leads: passwords, reserved connections, the pooler, and a full disk.

import { existsSync, readFileSync } from "node:fs";

import { type Log, messageOf } from "../../../../pod/log";
import type { ClusterRecord } from "../../../../pod/record";
import { ADMIN, HIDE_ALL_STATEMENTS, verifierOf } from "../accounts";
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
    /** The number of the passwords that the accounts were given. */
    private given = "";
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
        await this.givePasswords(record).catch(failed);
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

    /**
     * Sets the accounts' passwords, once for each number of quorum:credentials.rotate. It does nothing until this pod's files have the
     * number that the newest update wants: the kubelet updates them within a minute or two. A role that does not exist yet gets its
     * password when it is created.
     */
    private async givePasswords({ rotate }: ClusterRecord): Promise<void> {
        const { member, server } = this.context;
        const { pod } = member;
        const mounted = `${pod.paths.credentials}/rotated`;
        if (rotate === "" || rotate === this.given || !existsSync(mounted)) return;
        if (readFileSync(mounted, "utf8").trim() !== rotate) return;
        const keys = new Map([
            ["postgres", "superuser"],
            ["replication", "replication"],
            ["rewind", "rewind"],
            [ADMIN, "admin"],
            [pod.cluster.database, "app"],
        ]);
        const roles = await server.rows<{ name: string }>(
            "SELECT rolname AS name FROM pg_roles WHERE rolname = ANY($1)",
            [...keys.keys()],
        );
        const changes = roles.map(({ name }) => {
            const verifier = verifierOf(pod.password(`${keys.get(name)!}-password`));
            return `ALTER ROLE ${quoteName(name)} PASSWORD '${verifier}'`;
        });
        // Without followers a commit would wait for ever. The next leader sets the passwords again.
        const settings = [HIDE_ALL_STATEMENTS, "SET synchronous_commit = local"];
        await server.run(STATEMENT_SECONDS, [...settings, "BEGIN", ...changes, "COMMIT"]);
        this.given = rotate;
        member.log(
            `the accounts have the passwords of number ${rotate} (quorum:credentials.rotate)`,
        );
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
