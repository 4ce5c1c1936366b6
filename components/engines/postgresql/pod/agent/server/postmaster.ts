// Starts and stops the server, and gives it its role.

import { rmSync } from "node:fs";
import { without } from "../../../../../pod/record";
import { storeShared } from "../../../../../pod/shared-files";
import { waitFor } from "../../../../../pod/wait";
import { ARCHIVE_SLOT } from "../../backup/slot";
import { nameIn, OF_A_TERM } from "../../leadership/names";
import type { CommitRule } from "../../leadership/rules";
import type { ServerSettings } from "../../plans";
import { ifProgramFailed } from "../data-directory";
import { alteredSettings, removeHarmfulSettings } from "./alter-system";
import type { Local } from "./local";
import { configurationOf, keepSettings, type Role, writeRole } from "./role";
import { filesAfter } from "./wal-files";

/** How long a fast shutdown may take. It waits for a checkpoint, and for replicas that are silent. */
const STOP_SECONDS = 30;
/** How long a step waits for a server that starts. The start goes on after that. */
const START_SECONDS = 2;

async function control({ data }: Local, seconds: number, ...args: string[]): Promise<void> {
    const options = [`--pgdata=${data.path}`, `--timeout=${seconds}`, "--silent"];
    // A server writes its log to the output of pg_ctl, which is the container's log here (runner.sh).
    const logging = args[0] === "start" ? ["bash", "-c", 'exec "$@" >&4', "-"] : [];
    await data.run(
        [...logging, ...(await data.command("pg_ctl", ...args, ...options))],
        2 * STOP_SECONDS,
    );
}

export async function isRunning(local: Local): Promise<boolean> {
    if (local.data.read("postmaster.pid") === "") return false;
    return !(await control(local, 1, "status").catch(ifProgramFailed));
}

export async function stop(local: Local): Promise<void> {
    for (const mode of ["fast", "immediate"]) {
        if (!(await isRunning(local))) return;
        await control(local, STOP_SECONDS, "stop", `--mode=${mode}`).catch(ifProgramFailed);
    }
    if (await isRunning(local)) throw new Error("the server does not stop");
}

/** Setting -> its name in the control file. A replica does not start with a lower value than its primary had. */
const LIMITS = {
    max_connections: "max_connections",
    max_worker_processes: "max_worker_processes",
    max_wal_senders: "max_wal_senders",
    max_prepared_transactions: "max_prepared_xacts",
    max_locks_per_transaction: "max_locks_per_xact",
};

/** The settings that the data needs, whatever is wanted. */
async function needsOf(local: Local, role: Role): Promise<ServerSettings> {
    const { data, settings } = local;
    const [control, wanted] = [await data.control(), { ...settings(), ...alteredSettings(local) }];
    const limits = Object.entries(role.is === "replica" ? LIMITS : {})
        .map(([name, stored]) => [name, control(`${stored} setting`)] as const)
        .filter(([name, value]) => Number(value) > Number(wanted[name] ?? 0));
    const mayDecode =
        control("wal_level setting") === "logical" &&
        data.list("pg_replslot").some((slot) => slot !== ARCHIVE_SLOT && !OF_A_TERM.test(slot));
    return { ...Object.fromEntries(limits), ...(mayDecode && { wal_level: "logical" }) };
}

/** A replica pauses its replay when its primary has raised a limit. Only its next start can follow that. */
export async function isOutgrown({ data, server }: Local): Promise<boolean> {
    const rows = await server.rows<{ name: keyof typeof LIMITS; setting: string }>(
        "SELECT name, setting FROM pg_settings WHERE name = ANY ($1) AND pg_is_wal_replay_paused()",
        Object.keys(LIMITS),
    );
    if (rows.length === 0) return false;
    const control = await data.control();
    return rows.some(
        ({ name, setting }) => Number(control(`${LIMITS[name]} setting`)) > Number(setting),
    );
}

/** Ends the transactions on a replica whose replay waits for one. It reads no new setting during that wait. */
export async function endConflicts({ server }: Local): Promise<void> {
    await server.rows(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity
        WHERE backend_type = 'client backend' AND xact_start IS NOT NULL AND pid <> pg_backend_pid() AND EXISTS (SELECT FROM pg_stat_activity
            WHERE backend_type = 'startup' AND (wait_event LIKE 'RecoveryConflict%' OR wait_event_type IN ('Lock', 'BufferPin')))`);
}

/** Rejects if the server has not begun to start. */
export async function start(local: Local, role: Role): Promise<void> {
    const { data } = local;
    if (await isRunning(local)) throw new Error("the server runs already");
    if (role.is === "replica") {
        if (!data.list().includes("standby.signal")) storeShared(`${data.path}/standby.signal`, "");
        for (const slot of data.list("pg_replslot").filter((name) => OF_A_TERM.test(name)))
            rmSync(`${data.path}/pg_replslot/${slot}`, { recursive: true });
    }
    data.prepareStart();
    keepSettings(local);
    removeHarmfulSettings(local);
    writeRole(local, role);
    const settings = { config_file: configurationOf(local), ...(await needsOf(local, role)) };
    const options = Object.entries(settings).map(([name, value]) => `--options=--${name}=${value}`);
    const failure = await control(local, START_SECONDS, "start", ...options).catch(ifProgramFailed);
    if (failure && !(await isRunning(local))) throw new StartFailed("the server does not start");
}

export class StartFailed extends Error {}

/** The server's processes take the role at some later time. */
export async function reload(local: Local, role: Role): Promise<void> {
    writeRole(local, role);
    // A replica that lacks WAL accepts no connection until it has been told where to get it.
    await local.server.rows("SELECT pg_reload_conf()").catch(() => control(local, 1, "reload"));
}

/** The slots exist before the promotion, so that they keep the WAL from before it for the members that are away. */
export async function promote(local: Local, term: number, rule: CommitRule): Promise<void> {
    await reload(local, { is: "primary", term, rule, maySkipWaits: false });
    if (await local.server.answers()) await keepSlots(local, term);
    // This is what pg_ctl does. A server removes the file at its start, so a signal that comes late promotes no later server.
    const { data } = local;
    storeShared(`${data.path}/promote`, "");
    await data.run(["bash", "-c", 'kill -USR1 "$0"', data.read("postmaster.pid").split("\n")[0]!]);
}

/** Without a connection, nothing would show that the server has taken the role. So it stops, and its next start has no source. */
export async function stopFollowing(local: Local): Promise<void> {
    if (!(await local.server.answers())) return stop(local);
    await reload(local, { is: "replica" });
    await local.server.rows("SELECT pg_wal_replay_resume()");
}

/** Whether the server has accepted no connection since its start (src/include/utils/pidfile.h). */
export const isStarting = ({ data }: Local): boolean =>
    data.read("postmaster.pid").split("\n")[7]?.trim() === "starting";

/** One slot for each other member. A slot that has lost its WAL can serve nobody, and is made again. */
export async function keepSlots({ name, members, server }: Local, term: number): Promise<void> {
    const wanted = without(members(), name).map((each) => nameIn(term, each));
    await server.rows(
        `SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots
        WHERE slot_name ~ $2 AND NOT active AND (slot_name <> ALL ($1) OR wal_status = 'lost')`,
        ...[wanted, OF_A_TERM.source],
    );
    await server.rows(
        `SELECT pg_create_physical_replication_slot(name, true) FROM unnest($1::name[]) name
        WHERE name NOT IN (SELECT slot_name FROM pg_replication_slots)`,
        wanted,
    );
}

/** The server has chosen its target by these files, and would name that timeline as the parent of its own. So it is restarted. */
export async function forgetLaterTimelines(local: Local, position: number): Promise<void> {
    const { data, server, clock } = local;
    const later = await filesAfter(data, position);
    if (later.length === 0) return;
    await stop(local);
    for (const file of later) rmSync(`${data.path}/pg_wal/${file}`, { force: true });
    await start(local, { is: "replica" });
    await waitFor({ seconds: START_SECONDS, every: 0.1, clock }, () => server.answers());
}
