// The steps that only PostgreSQL has.
import { expect } from "vitest";
import { ARCHIVE_SLOT } from "../../../components/engines/postgresql/pod/backup/slot.js";

import { quorum } from "../../harness/pods/command.js";
import type { Step } from "../../harness/pods/journey.js";
import { eventually } from "../../harness/pods/kubernetes.js";

/** More than the 128 MB of WAL that a server keeps without a slot. */
const SEGMENTS = 12;

export const lostSlot: Step = {
    title: "a replica whose slot has lost its WAL streams again after one copy",
    isCalm: true,
    run: async (journey) => {
        const { namespace } = journey;
        const [leader, replica] = [await journey.leader(), (await journey.followers())[0]!];
        const sql = (...statements: string[]) =>
            journey.admin(leader, "-qAt", ...statements.flatMap((each) => ["-c", each]));
        const isTrue = async (condition: string) => (await sql(`SELECT ${condition}`)) === "t";
        const streams = `EXISTS (SELECT FROM pg_stat_replication WHERE application_name LIKE '%${replica.replaceAll("-", "_")}' AND state = 'streaming')`;
        await eventually("the replica to stream", 60, () => isTrue(streams));
        await namespace.kubectl("scale", "statefulset", replica, "--replicas=0");
        await eventually(`${replica} to be down`, 120, async () => {
            return !(await namespace.members()).has(replica);
        });
        const needed = await sql("SELECT pg_walfile_name(pg_current_wal_lsn())");
        const segment = "SELECT pg_logical_emit_message(false, '', ''), pg_switch_wal()";
        await sql(...Array<string>(SEGMENTS).fill(segment));
        // The limit applies to all slots, and the archive must get no gap.
        await eventually("the archive to catch up", 120, () =>
            isTrue(
                `NOT EXISTS (SELECT FROM pg_replication_slots WHERE (active OR slot_name = '${ARCHIVE_SLOT}') AND pg_current_wal_lsn() - restart_lsn > 64 * 2 ^ 20)`,
            ),
        );
        await sql("ALTER SYSTEM SET max_slot_wal_keep_size = '96MB'", "SELECT pg_reload_conf()");
        await eventually("the replica's WAL to be removed", 60, async () => {
            await sql("CHECKPOINT");
            return isTrue(`NOT EXISTS (SELECT FROM pg_ls_waldir() WHERE name = '${needed}')`);
        });
        await sql("ALTER SYSTEM RESET max_slot_wal_keep_size", "SELECT pg_reload_conf()");

        await namespace.bringBack([replica]);
        await eventually("the replica to stream again", 240, () => isTrue(streams));
        const log = await namespace.kubectl("logs", `${replica}-0`, "--container=agent");
        expect(log.match(/(?<!it) copies the data of/g)).toHaveLength(1);
    },
};

export const rebuilt: Step = {
    title: "quorum rebuild copies a replica again, with its tablespace, and refuses the primary",
    isCalm: true,
    run: async (journey) => {
        const { namespace } = journey;
        const [leader, replicas] = [await journey.leader(), await journey.followers()];
        const [replica, folder] = [replicas[0]!, "/quorum/data/space"];
        const sql = async (member: string, ...statements: string[]) =>
            (
                await journey.admin(member, "-qAt", ...statements.flatMap((each) => ["-c", each]))
            ).trim();
        const rebuild = (member: string) =>
            quorum(["rebuild", member, "--namespace", namespace.name]);
        expect(await rebuild(leader)).toMatchObject({
            exitCode: 3,
            all: expect.stringContaining("is the primary") as string,
        });
        for (const member of [leader, ...replicas])
            await journey.inside(member, "mkdir", "-p", folder);
        await sql(
            leader,
            `CREATE TABLESPACE space LOCATION '${folder}'`,
            "CREATE TABLE spaced TABLESPACE space AS SELECT 7",
        );
        await journey.inside(replica, "touch", "/quorum/data/pgdata/old");
        expect(await rebuild(replica)).toMatchObject({ exitCode: 0 });
        await eventually(
            "the copy",
            120,
            async () =>
                !(await journey.inside(replica, "ls", "/quorum/data/pgdata"))
                    .split("\n")
                    .includes("old") && (await sql(replica, "TABLE spaced")) === "7",
        );
        await sql(leader, "DROP TABLE spaced", "DROP TABLESPACE space");
    },
};
