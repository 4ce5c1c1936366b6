// The regular work of the member that leads: passwords, reserved connections, the pooler, a full disk, and lost slots.

import { existsSync, readFileSync } from "node:fs";
import { podOf } from "../../../../plan/names";
import { type Log, messageOf } from "../../../../pod/log";
import { type ClusterRecord, without } from "../../../../pod/record";
import { ADMIN, HIDE_ALL_STATEMENTS, verifierOf } from "../accounts";
import type { Traffic } from "../pooler";
import { quoteName } from "../sql";
import type { Context } from "./context";

/** The seconds between two rounds. The pause of a pooler during a handover is shorter. */
export const LEADER_SECONDS = 10;
const STATEMENT_SECONDS = 30;

const DROP_LOST_SLOTS = `SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots
    WHERE wal_status = 'lost' AND NOT active AND slot_name = ANY($1)`;

/** The archive moves its slot as `replication`, and a former primary needs `rewind`. Both are ordinary connections. */
const WITHOUT_RESERVE = `SELECT rolname AS name FROM pg_roles
    WHERE rolname IN ('replication', 'rewind') AND NOT pg_has_role(oid, 'pg_use_reserved_connections', 'USAGE')`;

/** It lasts for one term. */
export class Leader {
    /** The number of the passwords that the accounts were given. */
    private given = "";
    private paused: readonly Traffic[] = [];

    public constructor(private readonly context: Context) {}

    /** A step that fails does not keep the next one from running. */
    public async round(record: ClusterRecord, say: Log): Promise<void> {
        const failed = (error: unknown) => say(messageOf(error));
        await this.givePasswords(record).catch(failed);
        await this.endForgottenPause().catch(failed);
        await this.handOverIfFull(record).catch(failed);
        await this.dropLostSlots(record).catch(failed);
        await this.reserveConnections().catch(failed);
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

    /** Patroni creates these accounts without the right to connect while applications hold every connection. */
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

    /**
     * Writes would fail soon, and there is still room for a clean stop. If no follower's disk has room, this member leads until writes
     * fail.
     */
    private async handOverIfFull(record: ClusterRecord): Promise<void> {
        const { member, members, pooler, dcs } = this.context;
        if (!record.full.includes(member.name)) return;
        const view = await members.view(record);
        // Writes would wait until the next leader has replayed its backlog.
        const candidates = without(view.takingPart, ...record.full).sort(
            (one, other) => Number(view.hasBacklog(one)) - Number(view.hasBacklog(other)),
        );
        for (const next of candidates) {
            member.log(`the disk of ${member.name} is full: it hands over to ${next}`);
            await pooler.pause("writes");
            await members.switchOver(member.name, next);
            // The next leader resumes the pooler. If the API server does not answer, this member leads until the next round.
            const lock = await dcs.read("leader").catch(() => undefined);
            if (lock && lock.leader !== podOf(member.name)) return;
            await pooler.resume("writes");
            if (!lock) return;
        }
    }

    /**
     * A replica cannot stream through a slot that has lost its WAL, not even after a new copy. Patroni recreates a missing slot, but drops
     * a lost one only from 4.1.4 on (https://github.com/patroni/patroni/pull/3659). It names each slot after a pod.
     */
    private async dropLostSlots({ members }: ClusterRecord): Promise<void> {
        const slots = members.map((member) => podOf(member).replaceAll("-", "_"));
        await this.context.server.rows(DROP_LOST_SLOTS, slots);
    }
}
