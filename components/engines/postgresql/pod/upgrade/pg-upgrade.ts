// pg_upgrade, for members and for the origin job. It copies the catalogue into a new data directory, and makes hard links to the files of
// tables and indexes. So its time depends on the number of objects, and not on their size.

import { existsSync } from "node:fs";
import { shellWord } from "../../../../plan/commands";
import { Refused } from "../../../../pod/log";
import type { Tools } from "../../../../pod/pod";
import { CommandError } from "../../../../pod/runner";
import { readBytes, readTextIfAny, writeShared } from "../../../../pod/shared-files";
import { programsOf, type ServerSettings, SQL_PORT } from "../plans";
import { SUPERUSER_OPTIONS } from "../session-options";

/** A data directory, and the major version that it has or gets. */
export interface Directory {
    readonly path: string;
    readonly major: string;
}

/** The settings of a server that only Quorum uses. It runs no scheduled job and no subscription, and sends nothing to an archive. */
export const QUIET: ServerSettings = {
    max_worker_processes: "0",
    autovacuum: "off",
    event_triggers: "off",
    archive_mode: "off",
    synchronous_standby_names: "",
    logging_collector: "off",
    log_destination: "stderr",
    log_statement: "none",
    huge_pages: "off",
    shared_buffers: "32MB",
};

/** A server does not start if its data has the positions of more subscriptions than this limit allows. Its default is 10. */
export const originLimitOf = (major: string): ServerSettings => ({
    [Number(major) < 18 ? "max_replication_slots" : "max_active_replication_origins"]: "1024",
});

export const optionsOf = (settings: ServerSettings): string[] =>
    Object.entries(settings).map(([name, value]) => `--${name}=${value}`);

/** A dump must have its database's encoding: statistics contain values, and those of SQL_ASCII need not be UTF-8. */
const OPTIONS = SUPERUSER_OPTIONS.replace("-c client_encoding=UTF8", "");

/** The command line of a program of one major version. Its messages are in English, and no setting of a database's owner reaches it. */
export const commandOf = (major: string, program: string, ...args: string[]): string[] => [
    ...["env", "LC_ALL=C.UTF-8", `PGOPTIONS=${OPTIONS}`],
    `${programsOf(major)}/${program}`,
    ...args,
];

/** pg_upgrade copies no configuration. */
const CONFIGURATION = [
    ...["postgresql.conf", "postgresql.base.conf", "postgresql.auto.conf"],
    ...["pg_hba.conf", "pg_ident.conf"],
];

/** Creates an empty cluster that pg_upgrade accepts for the old one, with the old one's configuration. */
export async function createTarget(tools: Tools, old: Directory, next: Directory): Promise<void> {
    const control = await tools.run(commandOf(old.major, "pg_controldata", old.path));
    const checksums = /Data page checksum version: *0/.test(control) ? "no-" : "";
    await tools.run(
        commandOf(
            ...[next.major, "initdb", `--pgdata=${next.path}`, `--${checksums}data-checksums`],
            ...["--username=postgres", "--auth=peer", "--no-sync", "--set=huge_pages=off"],
            // pg_upgrade gives each database its own locale.
            ...["--encoding=UTF8", "--locale-provider=builtin", "--locale=C.UTF-8"],
        ),
    );
    copyConfiguration(old, next);
}

export function copyConfiguration(old: Directory, next: Directory): void {
    for (const file of CONFIGURATION.filter((each) => existsSync(`${old.path}/${each}`))) {
        writeShared(`${next.path}/${file}`, readBytes(`${old.path}/${file}`));
    }
    // From 18 on, subscriptions have a limit of their own. Its default is 10.
    const slots = /^max_replication_slots = '(\d+)'/m.exec(
        readTextIfAny(`${old.path}/postgresql.conf`),
    );
    const base = `${next.path}/postgresql.base.conf`;
    if (slots && old.major === "17") {
        writeShared(
            base,
            `${readTextIfAny(base)}\nmax_active_replication_origins = ${slots[1]!}\n`,
        );
    }
}

export interface Run {
    readonly old: Directory;
    readonly next: Directory;
    /** A folder for the sockets of the servers that pg_upgrade starts. */
    readonly sockets: string;
    /** Further settings of these servers. */
    readonly settings?: ServerSettings;
    /** Whether it only checks, while the old server runs. Default: false. */
    readonly isCheck?: boolean;
    readonly seconds?: number;
}

/**
 * Runs pg_upgrade. The old directory stays usable until a server changes a table in the new one, except that its control file has the name
 * `pg_control.old`.
 *
 * @throws Refused with pg_upgrade's reason.
 */
export async function pgUpgrade(tools: Tools, run: Run): Promise<void> {
    const { old, next, sockets, isCheck, seconds } = run;
    // pg_upgrade gives the options to a shell, inside double quotes.
    const options = (major: string) =>
        optionsOf({ ...QUIET, ...originLimitOf(major), ...run.settings })
            .map(shellWord)
            .join(" ");
    const side = (name: string, { major, path }: Directory) => [
        `--${name}-bindir=${programsOf(major)}`,
        `--${name}-datadir=${path}`,
        `--${name}-options=${options(major)}`,
    ];
    const command = commandOf(
        ...[next.major, "pg_upgrade", "--link", "--username=postgres", `--socketdir=${sockets}`],
        ...side("old", old),
        ...side("new", next),
        ...(isCheck ? ["--check", `--old-port=${SQL_PORT}`] : []),
    );
    await tools.run(command, seconds === undefined ? {} : { seconds }).catch((error: unknown) => {
        // Any other status is that of a signal.
        if (!(error instanceof CommandError) || error.status !== 1) throw error;
        throw new Refused(`pg_upgrade says: ${reasonIn(error, next)}`);
    });
}

/** The most lines that a message takes from one of pg_upgrade's files. */
const QUOTED_LINES = 8;

/** The text after the last step that has succeeded. The files that it names are removed with the directory, so their content replaces them. */
function reasonIn({ output, errors }: CommandError, { path }: Directory): string {
    const lines = `${output}\n${errors}`.split("\n");
    const last = lines.slice(lines.findLastIndex((line) => /\bok *$/.test(line)) + 1).join(" ");
    const files = new RegExp(
        `"?${path}/pg_upgrade_output\\.d/(\\w[\\w.]*/(log/)?\\w+\\.(txt|log))"?`,
        "g",
    );
    const excerptOf = (_: string, file: string, isLog?: string) =>
        readTextIfAny(`${path}/pg_upgrade_output.d/${file}`)
            .split("\n")
            .filter((line) => (isLog ? /\b(ERROR|FATAL|error|from TOC entry)\b/.test(line) : line))
            .slice(0, QUOTED_LINES)
            .join("; ");
    return last
        .replace(files, (...found: [string, string, string?]) => `[${excerptOf(...found)}]`)
        .replaceAll(/ fatal |\*failure\*|Failure, exiting|\s+/g, " ")
        .replaceAll(/ +/g, " ")
        .trim();
}
