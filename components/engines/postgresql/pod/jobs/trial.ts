// Tries quorum:settings with a server in the job's own pod. `postgres -C` reports every bad value, but loads no library and opens no file.
// So a server is started, too.

import { shellWord } from "../../../../plan/commands";
import { messageOf } from "../../../../pod/log";
import type { Tools } from "../../../../pod/pod";
import { CommandError } from "../../../../pod/runner";
import { type Network, withSession } from "../network";
import { dataDirectoryOn, DISK, type ServerSettings, type UserSettings } from "../plans";
import { optionsOf } from "../upgrade/pg-upgrade";

/** It has the path of a member's data directory, because a setting may name files beside that. */
const DATA = dataDirectoryOn(DISK);
const SOCKETS = "/tmp";
/** The time for the server to start on a busy machine, in seconds. A server that cannot start ends at once. */
const START_SECONDS = 300;

/** This pod has no certificate, and the trial must send nothing to an archive. */
const PRIVATE = {
    ssl: "off",
    archive_mode: "off",
    listen_addresses: "",
    unix_socket_directories: SOCKETS,
};

type Run = (...command: string[]) => Promise<string>;

/** The server's own error message, or the last line of the program. A program that has not run is no objection, and fails the job. */
function complaintIn(error: unknown): string {
    if (!(error instanceof CommandError)) throw error;
    const said = `${error.output}\n${error.errors}`.trim();
    return /FATAL: {2}(.*)/.exec(said)?.[1] ?? said.split("\n").at(-1)!;
}

/** Resolves to what is wrong with the settings, or to `undefined`. */
export async function objectionTo(
    settings: UserSettings,
    tools: Tools,
    network: Network,
): Promise<string | undefined> {
    const run: Run = (...command) => tools.run(command, { seconds: 2 * START_SECONDS });
    await run(
        "initdb",
        `--pgdata=${DATA}`,
        "--username=postgres",
        "--auth=trust",
        "--no-sync",
        "--set=huge_pages=off",
    );
    try {
        return (
            (await badValues(settings.values, run)) ??
            (await lackOfMemory(settings, run)) ??
            (await failedStart(settings.values, run, network))
        );
    } catch (error) {
        return complaintIn(error);
    } finally {
        // These files count towards this pod's memory.
        await run("rm", "-rf", DATA);
    }
}

async function badValues(values: ServerSettings, run: Run): Promise<string | undefined> {
    const complaints: string[] = [];
    for (const [name, value] of Object.entries(values)) {
        await run("postgres", "-D", DATA, "-C", name, "-c", `${name}=${value}`).catch(
            (error: unknown) => complaints.push(complaintIn(error)),
        );
    }
    return complaints.length > 0 ? complaints.join("; ") : undefined;
}

/** The memory that a member would need is only computed: this pod is smaller. */
async function lackOfMemory({ values, ofMembers, memory }: UserSettings, run: Run) {
    const options = optionsOf({ ...ofMembers, ...values, ...PRIVATE });
    const size = Number(await run("postgres", "-D", DATA, ...options, "-C", "shared_memory_size"));
    return size > memory
        ? `they take ${size} MB of shared memory, and a member has only ${memory} MB of memory (quorum:resources.memory)`
        : undefined;
}

async function failedStart(values: ServerSettings, run: Run, network: Network) {
    // Numbers that need a restart are left out, such as max_connections: they may be too large for this pod, and right for a member.
    const described = await run("postgres", "--describe-config");
    const numbers = [...described.matchAll(/^(\S+)\tpostmaster\t[^\t]*\tINTEGER\t/gm)].map(
        ([, name]) => name,
    );
    const small = Object.entries(values).filter(([name]) => !numbers.includes(name));
    // pg_ctl gives the options to a shell.
    const options = optionsOf({ ...Object.fromEntries(small), ...PRIVATE })
        .map(shellWord)
        .join(" ");
    const login = { host: SOCKETS, database: "postgres", user: "postgres", seconds: START_SECONDS };
    try {
        await run(
            "pg_ctl",
            "start",
            `--pgdata=${DATA}`,
            "--wait",
            `--timeout=${START_SECONDS}`,
            `--options=${options}`,
        );
        return await withSession(network, { to: "socket", ...login }, (session) =>
            session.rows("SELECT 1"),
        ).then(() => undefined, messageOf);
    } finally {
        await run("pg_ctl", "stop", `--pgdata=${DATA}`, "--mode=immediate").catch(() => undefined);
    }
}
