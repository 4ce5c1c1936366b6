// A replica's part of a major upgrade (../../upgrade/steps.ts).

import { podOf } from "../../../../../plan/names";
import { writeShared } from "../../../../../pod/shared-files";
import { waitFor } from "../../../../../pod/wait";
import { superuserLogin } from "../../members";
import { withSession } from "../../network";
import type { Session } from "../../session";
import { commandOf } from "../../upgrade/pg-upgrade";
import { isUndecided, SILENT_SECONDS } from "../../upgrade/steps";
import { CHECKPOINT_SECONDS } from "../handover";
import type { Attempt } from "./attempt";
import { unpack } from "./catalogue";
import { packOf } from "./primary";

/** The bytes of the primary's pack that one query reads. */
const CHUNK = 512 * 1024;

export async function followUpgrade(attempt: Attempt): Promise<void> {
    const { context, old, next, upgrade } = attempt;
    const { member, server, data, network } = context;
    await attempt.finishStep("check");
    // It makes the stop shorter.
    await server.run(CHECKPOINT_SECONDS, ["CHECKPOINT"]);
    const { checkpoint } = await attempt.await(({ step }) => ["convert", "link"].includes(step));
    await stopAt(attempt, checkpoint!);
    await attempt.await(({ step }) => step === "link");
    const login = superuserLogin(member.pod, member.pod.hostOf(upgrade.primary));
    await withSession(network, login, (session) =>
        unpack(old.path, next.path, chunksOf(session, packOf(attempt))),
    );
    writeShared(`${next.path}/standby.signal`, "");
    await data.run(commandOf(next.major, "initdb", "--sync-only", next.path), CHECKPOINT_SECONDS);
    if (attempt.confirming.includes(member.name)) await startStandby(attempt);
    await attempt.finishStep("link");
    await attempt.await((now) => !isUndecided(now));
    await attempt.stopPrograms();
}

/** Only with the primary's last checkpoint are this member's files those of the new cluster. */
async function stopAt(attempt: Attempt, checkpoint: string): Promise<void> {
    const { member, server, data, clock } = attempt.context;
    const replayed = "SELECT WHERE pg_last_wal_replay_lsn() > $1::pg_lsn";
    const hasReplayed = async () => (await server.rows(replayed, checkpoint)).length > 0;
    if (!(await waitFor({ seconds: SILENT_SECONDS, every: 0.2, clock }, hasReplayed))) {
        throw new Error("it has not replayed the primary's last checkpoint");
    }
    member.log(`${member.name} stops for the upgrade to PostgreSQL ${attempt.next.major}`);
    await attempt.stopServer();
    const control = await data.control();
    const [state, last] = [
        control("Database cluster state"),
        control("Latest checkpoint location"),
    ];
    if (state !== "shut down in recovery" || last !== checkpoint) {
        throw new Error(
            `its server is "${state}" at ${last}, and the primary ended at ${checkpoint}`,
        );
    }
}

async function* chunksOf(session: Session, file: string): AsyncGenerator<Buffer> {
    const read = "SELECT pg_read_binary_file($1, $2, $3) AS bytes";
    for (let at = 0; ; at += CHUNK) {
        const { bytes } = (await session.rows<{ bytes: Buffer }>(read, file, at, CHUNK))[0]!;
        if (bytes.length === 0) return;
        yield bytes;
    }
}

async function startStandby(attempt: Attempt): Promise<void> {
    const { pod, name } = attempt.context.member;
    const tools = await attempt.tools();
    const passwords = `*:*:*:replication:${pod.password("replication-password")}\n`;
    const primary = [
        `host=${pod.hostOf(attempt.upgrade.primary)} user=replication application_name=${podOf(name)}`,
        `passfile=${tools.file("pgpass", passwords)} channel_binding=require`,
        `sslmode=verify-full sslrootcert=${pod.paths.certificates}/ca.crt`,
        // The server has the superuser's PGOPTIONS, which the primary refuses from this user.
        "options=''",
    ];
    await attempt.startServer(tools, attempt.next, {
        ...{ listen_addresses: "", hot_standby: "off" },
        ...{ primary_conninfo: primary.join(" "), primary_slot_name: "" },
    });
}
