// Opens a copy of the data with a private server, which replays the WAL.

import * as fs from "node:fs";
import { majorOf } from "../../../../specification/series";
import type { BackupContext, Replay } from "../../../../pod/backup/database";
import type { Opened } from "../../../../pod/backup/opened";
import {
    readBytes,
    readText,
    readTextIfAny,
    truncateShared,
    writeShared,
} from "../../../../pod/shared-files";
import { log, messageOf, Refused } from "../../../../pod/log";
import { MANAGED } from "../../../../pod/notes";
import type { Allowed } from "../../../../pod/plans";
import type { Process, Runner } from "../../../../pod/runner";
import { type DataKind, FOLDERS } from "../../../../pod/backup/task";
import { formatTime, type Time } from "../../../../pod/backup/time";
import { waitFor } from "../../../../pod/wait";
import { SESSION_OPTIONS } from "../session-options";

import { FOLLOWER, verifierOf } from "../accounts";
import { PATRONI_FILE, programsOf } from "../plans";
import { finishUpgrade, hideStale, MARK, readOwners } from "../upgrade/afterwards";
import type { AskNames } from "../upgrade/databases";
import { OwnersCode } from "../upgrade/owners";
import { createTarget, type Directory, originLimitOf, pgUpgrade } from "../upgrade/pg-upgrade";
import { QUERY_SECONDS } from "./clients";
import { psql, quoteParameter } from "../sql";
import { type Stop, stopFor, type Wal } from "./commits";
import { FORCING } from "./migration/forced";
import * as wal from "./wal";

const socketOf = (database: string): string =>
    `host=${FOLDERS.run} user=postgres dbname=${database}`;

export type Settings = Readonly<Record<string, string | number>>;

/**
 * The settings of a private server. Without background workers it runs no scheduled job, and takes nothing from the slots of the
 * original's subscriptions. The origin job flushes the disk at its end, and a verification throws the data away.
 */
const PRIVATE: Settings = {
    listen_addresses: "",
    unix_socket_directories: FOLDERS.run,
    hot_standby: "off",
    max_worker_processes: 0,
    autovacuum: "off",
    // pg_amcheck creates its extension as the superuser, which would fire them.
    event_triggers: "off",
    fsync: "off",
    huge_pages: "off",
    shared_buffers: "64MB",
    max_wal_size: "256MB",
    max_locks_per_transaction: 1024,
    log_min_error_statement: "panic",
    log_checkpoints: "off",
};

/** Writes the configuration of a private server, and returns its path. */
function configure(runner: Runner, more: Settings): string {
    const settings = {
        ...PRIVATE,
        // The application's user has the name of its database.
        hba_file: runner.file(
            "pg_hba.conf",
            "local all postgres trust\nlocal sameuser all trust\n",
        ),
        ident_file: runner.file("pg_ident.conf", ""),
        ...more,
    };
    const lines = Object.entries(settings).map(([name, value]) => `${name} = '${value}'\n`);
    return runner.file("postgresql.conf", lines.join(""));
}

/** Starts a private server, and waits until it accepts writes or has ended. `programs` is the beginning of its program's path. */
export async function startServer(
    { clock, runner }: BackupContext,
    data: string,
    more: Settings,
    programs = "",
): Promise<Process> {
    const file = configure(runner, {
        ...originLimitOf(readTextIfAny(`${data}/PG_VERSION`)),
        ...more,
    });
    const server = runner.start([`${programs}postgres`, "-D", data, `--config_file=${file}`]);
    const lock = `${data}/postmaster.pid`;
    const isReady = () => /^ready/m.test(readTextIfAny(lock));
    await waitFor({ seconds: Infinity, every: 0.2, clock }, () => server.hasEnded() || isReady());
    return server;
}

export async function open(
    context: BackupContext,
    data: string,
    replay?: Replay,
    owners: Allowed = [],
) {
    const { runner, kind } = context;
    const major = majorOf(readText(`${data}/PG_VERSION`));
    const isOlder = major < majorOf(kind.version);
    const programs = isOlder ? await olderPrograms(runner, major) : "";
    let needs = needsOf(data);
    // ALTER SYSTEM of the original may name its archive, or its primary.
    writeShared(`${data}/postgresql.auto.conf`, "");
    fs.rmSync(`${data}/standby.signal`, { force: true });
    writeShared(`${data}/recovery.signal`, "");
    if (replay) completeSegments(data, replay);
    const recovery = {
        restore_command: replay ? `cp ${replay.folder}/%f %p 2>/dev/null` : "false",
        recovery_target_timeline: replay
            ? wal.pointOf(replay.position).history.at(-1)![0]
            : "current",
        recovery_target_action: "promote",
    };
    const stop =
        replay?.until === undefined ? undefined : stopFor(walOf(data, replay), replay.until);
    const target = replay?.until !== undefined && targetOf(replay.until, stop);
    const recover = async (more: Settings): Promise<Process> => {
        const started = await startServer(context, data, { ...needs, ...more }, programs);
        const failure = started.hasEnded() ? started.errors() : "";
        const changes = LACKS_ROOM.test(failure)
            ? await higherLimits(runner, data, programs, needs)
            : withoutMissingLibrary(failure, needs);
        if (Object.keys(changes).length === 0) return started;
        needs = { ...needs, ...changes };
        return recover(more);
    };
    let server = await recover({ ...recovery, ...target });
    if (/recovery ended before configured recovery target/.test(server.errors())) {
        // The WAL has no record after the target, so all of it is wanted.
        server = await recover(recovery);
    }
    if (server.hasEnded()) throw server.failure();
    if (replay && !/recovery stopping (before|after)/.test(server.errors()))
        refuseShortReplay(data, replay);
    await settleDrops(runner, kind, stop);
    if (isOlder) {
        const search = new OwnersCode(runner, `${majorOf(kind.version)}`, owners);
        await search.refuseAny(askNames(runner));
        const restoreOwners = await readOwners(askNames(runner));
        await server.stop("INT");
        server = await upgrade(context, { path: data, major: `${major}` }, needs);
        await restoreOwners(askNames(runner));
    }
    const left = await finishAnyUpgrade(context, owners);
    if (isOlder && left.length > 0) throw notUpgraded(left.join(". "), major);
    const result = opened(context, data, server);
    return { ...result, notes: async () => [...left, ...(await result.notes())] };
}

/** A base backup may also be from the time in which the original's primary was doing this. Resolves to what has failed. */
async function finishAnyUpgrade(
    { runner, kind }: BackupContext,
    owners: Allowed,
): Promise<string[]> {
    const ask = askNames(runner);
    if ((await ask("postgres", MARK.find)).length === 0) return [];
    const on = { major: `${majorOf(kind.version)}`, sockets: FOLDERS.run, owners };
    const left = await finishUpgrade(runner, ask, on);
    if (left.length === 0) await ask("postgres", MARK.drop);
    return left.map((note) => `after the upgrade, ${note}`);
}

const notUpgraded = (reason: string, major: number | string): Refused =>
    new Refused(`${reason}. Start with quorum:version ${major}, fix that, and upgrade afterwards`);

async function olderPrograms(runner: Runner, major: number): Promise<string> {
    await runner.run([`${programsOf(major)}/postgres`, "--version"]).catch(() => {
        throw new Refused(
            `the data is that of PostgreSQL ${major}, which the image lacks: start with quorum:version ${major} and upgrade afterwards, or name an image with both versions (quorum:image)`,
        );
    });
    return `${programsOf(major)}/`;
}

/** Replaces the data of an older major version by its upgrade, and starts a private server on that. */
async function upgrade(context: BackupContext, old: Directory, needs: Settings) {
    const [{ runner }, { version }] = [context, context.kind];
    const next = { path: `${old.path}-upgraded`, major: `${majorOf(version)}` };
    const sockets = FOLDERS.run;
    log(`upgrade the data from PostgreSQL ${old.major} to ${next.major}`);
    await createTarget(runner, old, next);
    const settings = { config_file: configure(runner, needs) };
    await pgUpgrade(runner, { old, next, sockets, settings }).catch((error: unknown) => {
        if (!(error instanceof Refused)) throw error;
        throw notUpgraded(error.message, old.major);
    });
    fs.rmSync(old.path, { recursive: true });
    fs.renameSync(next.path, old.path);
    const server = await startServer(context, old.path, needs);
    if (server.hasEnded()) throw server.failure();
    await hideStale(askNames(runner));
    return server;
}

/** A name may have a line break, so the rows of a query come as JSON. */
const askNames =
    (runner: Runner): AskNames =>
    async (database, statement) => {
        const input = statement.startsWith("SELECT")
            ? `SELECT json_agg(name) FROM (${statement}) AS found`
            : statement;
        return JSON.parse(
            (await psql(runner, socketOf(quoteParameter(database)), input)) || "[]",
        ) as string[];
    };

/** The part of pg_basebackup's manifest that says where the copy ends. */
interface BackupManifest {
    readonly "WAL-Ranges": readonly { readonly Timeline: number; readonly "End-LSN": string }[];
}

export function endOfCopy(data: string): { timeline: number; byte: number } {
    const manifest = JSON.parse(readText(`${data}/backup_manifest`)) as BackupManifest;
    const end = manifest["WAL-Ranges"].reduce((a, b) => (a.Timeline > b.Timeline ? a : b));
    return { timeline: end.Timeline, byte: wal.parseLsn(end["End-LSN"]) };
}

function walOf(data: string, { folder, position }: Replay): Wal {
    const { history, byte } = wal.pointOf(position);
    const read = (segment: number) => {
        const file = `${folder}/${wal.segmentName(wal.timelineOf(history, segment), segment)}`;
        return fs.existsSync(file) ? readBytes(file) : Buffer.alloc(wal.SEGMENT);
    };
    return { from: endOfCopy(data).byte, to: byte, read };
}

/** Without a stop the WAL looks damaged. The server then finds out whether the damage comes before the time. */
const targetOf = (until: Time, stop: Stop | undefined): Settings =>
    stop
        ? { recovery_target_lsn: wal.formatLsn(stop.byte), recovery_target_inclusive: "off" }
        : { recovery_target_time: formatTime(until).replace("Z", "+00") };

/**
 * DROP DATABASE makes its database invalid long before it commits, and other transactions may commit meanwhile. An interrupted drop leaves
 * an invalid database in the original too. That one must not stop every restore, so its drop is completed.
 */
async function settleDrops(runner: Runner, { database }: DataKind, stop: Stop | undefined) {
    const invalid = "FROM pg_database WHERE datconnlimit = -2";
    const sql = (statements: string) => psql(runner, socketOf("postgres"), statements);
    const found = await sql(`SELECT json_agg(json_build_array(datname, xmax)) ${invalid}`);
    if (found === "") return;
    for (const [name, dropper] of JSON.parse(found) as [string, string][]) {
        const what = `database ${JSON.stringify(name)} is invalid, because DROP DATABASE had begun`;
        const remedy = "set quorum:origin.time to a time before that statement";
        if (name === database || stop?.later.has(Number(dropper)))
            throw new Refused(`${what}: ${remedy}`);
        log(`NOTE: ${what}. The drop is completed. To get that database, ${remedy}`);
    }
    await sql(`SELECT format('DROP DATABASE %I', datname) ${invalid} \\gexec`);
}

/** The bytes of headers between a record and the next one, and the share of page headers within a record. Both with room to spare. */
const HEADERS = { between: 64, share: 1.01 };

/** PostgreSQL takes a damaged record for the end of the WAL, and opens without a word. Only an incomplete last record may be left over. */
function refuseShortReplay(data: string, { folder, position }: Replay): void {
    const { history, byte } = wal.pointOf(position);
    const newest = fs
        .readdirSync(`${data}/pg_wal`)
        .filter((name) => name.endsWith(".history"))
        .sort()
        .at(-1)!;
    const end = wal.parseHistory(0, readText(`${data}/pg_wal/${newest}`)).at(-1)![1];
    if (end + HEADERS.between >= byte) return;
    const segment = wal.segmentOf(end);
    const file = `${folder}/${wal.segmentName(wal.timelineOf(history, segment), segment)}`;
    const length = fs.existsSync(file) ? readBytes(file).readUInt32LE(wal.recordOffset(end)) : 0;
    if (end + length * HEADERS.share + HEADERS.between < byte) {
        throw new Error(
            `the WAL is damaged at ${wal.formatLsn(end)}, before its end at ${wal.formatLsn(byte)}`,
        );
    }
}

/** Gives the files of the log their full size. The log begins within a file, whose beginning is in the base. */
function completeSegments(data: string, { folder, files }: Replay): void {
    for (const name of files.filter(wal.isSegmentName)) {
        const [file, own] = [`${folder}/${name}`, `${data}/pg_wal/${name}`];
        if (fs.existsSync(own)) {
            const [merged, received] = [readBytes(own), readBytes(file)];
            const start = received.findIndex((byte) => byte !== 0);
            if (start !== -1) received.copy(merged, start, start);
            writeShared(file, merged);
        }
        truncateShared(file, wal.SEGMENT);
    }
}

/** The settings without which the data cannot be recovered or read. */
const needsOf = (data: string): Settings => ({
    max_prepared_transactions: 100,
    // A server that opens without it deletes the times of all commits. The WAL may turn it on after the base backup.
    track_commit_timestamp: "on",
    shared_preload_libraries: librariesIn(readText(`${data}/postgresql.conf`)).join(),
});

/** A server without readers needs none of the original's limits, except for prepared transactions and their locks. */
const LACKS_ROOM = /maximum number of prepared transactions reached|out of shared memory/;

/** The WAL may raise the limits of the base backup. The control file has them, as far as the WAL is replayed. */
async function higherLimits(runner: Runner, data: string, programs: string, needs: Settings) {
    const control = await runner.run([`${programs}pg_controldata`, data]);
    const limit = (name: string) =>
        Number(new RegExp(`${name} setting: *(\\d+)`).exec(control)![1]);
    const limits = Object.entries({
        max_connections: limit("max_connections"),
        max_prepared_transactions: limit("max_prepared_xacts"),
        max_locks_per_transaction: limit("max_locks_per_xact"),
    });
    return Object.fromEntries(limits.filter(([name, value]) => value > Number(needs[name] ?? 0)));
}

/** The original may have given a library up after the base backup, and the image may lack it since. */
function withoutMissingLibrary(failure: string, needs: Settings): Settings {
    const missing = /FATAL: {2}could not access file "(.*?)"/.exec(failure)?.[1] ?? "";
    const libraries = `${needs["shared_preload_libraries"]!}`.split(",").filter(Boolean);
    if (!libraries.includes(missing)) return {};
    log(`the library ${missing} is not loaded: the image lacks it`);
    return { shared_preload_libraries: libraries.filter((each) => each !== missing).join() };
}

/** The libraries of the image that a configuration preloads. A path could lead into the base backup. */
export function librariesIn(configuration: string): string[] {
    const list = /^shared_preload_libraries = '([^']*)'/m.exec(configuration)?.[1] ?? "";
    const names = list.split(",").map((name) => name.trim().replaceAll(/"|\$libdir\//g, ""));
    const isPlain = (name: string) => /^\w[\w.-]*$/.test(name);
    for (const name of names.filter((each) => each !== "" && !isPlain(each))) {
        log(`the library ${JSON.stringify(name)} is not loaded: only plain names are`);
    }
    return names.filter(isPlain);
}

/** Selects up to ten names of a query as one line, and says how many are left. */
const someOf = (names: string): string =>
    `SELECT string_agg(to_json(name)::text, ', ') || coalesce(' and ' || nullif(max(total) - count(*), 0) || ' more', '')
        FROM (SELECT name, count(*) OVER () AS total FROM (${names}) AS every (name) ORDER BY 1 LIMIT 10) AS found`;

async function notesOf(runner: Runner, database: string): Promise<string[]> {
    const ask = (name: string, query: string) =>
        psql(runner, socketOf(name), `SET search_path = pg_catalog, pg_temp; ${query}`, {
            seconds: QUERY_SECONDS,
        });
    const prepared = await ask("postgres", someOf("SELECT gid FROM pg_prepared_xacts"));
    const tables = `SELECT oid::regclass::text FROM pg_class WHERE relpersistence = 'u' AND relkind IN ('r', 'S')`;
    // Its owner can close or drop the database, and that must not stop a restore.
    const unlogged = await ask(database, someOf(tables)).then(
        (names) =>
            names &&
            `unlogged tables and sequences are in no backup, and are restored empty or at their start: ${names}. ALTER ... SET LOGGED includes them`,
        (error: unknown) => `database ${database} cannot be read: ${messageOf(error)}`,
    );
    return [
        unlogged,
        prepared &&
            `prepared transactions keep their locks: ${prepared}. Members start only with quorum:settings.max_prepared_transactions. End each with COMMIT PREPARED or ROLLBACK PREPARED`,
    ].flatMap((note) => note || []);
}

/** Their locks would stop a check for ever. Only a session in its own database can end a prepared transaction. */
async function rollBackPrepared(runner: Runner): Promise<void> {
    const query = `SELECT json_agg(datname) FROM pg_database WHERE datallowconn AND datname IN (SELECT database FROM pg_prepared_xacts)`;
    const names = JSON.parse((await psql(runner, socketOf("postgres"), query)) || "[]") as string[];
    for (const name of names) {
        await psql(
            runner,
            socketOf(quoteParameter(name)),
            "SELECT format('ROLLBACK PREPARED %L', gid) FROM pg_prepared_xacts WHERE database = current_database() \\gexec",
        );
    }
}

/** The passwords of `users` and Kine's are in the original's Secrets. The new cluster's jobs set those of the accounts that it names. */
const LOCKING_ORIGINAL_LOGINS = `SELECT format('ALTER ROLE %I NOLOGIN PASSWORD NULL', rolname) FROM pg_roles
    WHERE rolname = 'kine' OR shobj_description(oid, 'pg_authid') ^@ '${MANAGED}' \\gexec`;

export function opened(context: BackupContext, data: string, server: Process): Opened {
    const [{ runner }, { database }] = [context, context.kind];
    const sql = (statements: string) => psql(runner, socketOf("postgres"), statements);
    let isRenewed = false;
    return {
        check: async () => {
            await rollBackPrepared(runner);
            const all = ["--all", "--install-missing", "--heapallindexed"];
            // It runs the expressions of an index as the table's owner, who cannot change the role meanwhile.
            await runner.run([
                ...["env", `PGOPTIONS=${SESSION_OPTIONS}`, "pg_amcheck"],
                ...all,
                `--host=${FOLDERS.run}`,
                "--username=postgres",
            ]);
        },
        notes: () => notesOf(runner, database),
        query: async (text) => {
            // A login of its own, because the owner's code could undo SET ROLE. With \gexec, psql takes no line for a command.
            const login = `${socketOf(database)} user=${database} options=''`;
            const hex = Buffer.from(text).toString("hex");
            const input = `SELECT pg_catalog.convert_from(pg_catalog.decode('${hex}', 'hex'), 'UTF8') \\gexec`;
            return (await psql(runner, login, input)).split(/[|\n]/)[0]!;
        },
        renew: async (passwordOf) => {
            const roles = {
                postgres: "superuser",
                replication: "replication",
                rewind: "rewind",
                quorum: "admin",
                [database]: "app",
            };
            const values = Object.entries(roles).map(
                ([role, account]) => `('${role}', '${verifierOf(passwordOf(account))}')`,
            );
            await sql(`SELECT format('ALTER ROLE %I PASSWORD %L', rolname, verifier)
                FROM (VALUES ${values.join()}) AS given (name, verifier) JOIN pg_roles ON rolname = name \\gexec`);
            await sql(LOCKING_ORIGINAL_LOGINS);
            if (await sql(`SELECT 1 FROM pg_roles WHERE rolname = '${FOLLOWER}' AND rolcanlogin`)) {
                // A backup may be from the minutes in which a cutover has closed the database.
                await sql(`ALTER DATABASE "${database}" ALLOW_CONNECTIONS true`);
                await psql(runner, socketOf(database), `${FORCING} \\gexec`);
            }
            const disabled = await sql(
                // A cluster that was being migrated refuses changes of definitions while that role can log in (migration/state.ts).
                `UPDATE pg_authid SET rolcanlogin = false WHERE rolname = '${FOLLOWER}';
                UPDATE pg_subscription SET subenabled = false WHERE subenabled RETURNING subname`,
            );
            if (disabled)
                log(
                    `subscriptions are disabled, because the original may still use their slots: ${disabled.replaceAll("\n", ", ")}`,
                );
            // The new cluster takes no settings from the original.
            fs.rmSync(`${data}/${PATRONI_FILE}`, { force: true });
            isRenewed = true;
        },
        stop: async () => {
            // Prepared transactions need the higher limits.
            const isLowered =
                isRenewed && (await sql("SELECT count(*) FROM pg_prepared_xacts")) === "0";
            const track_commit_timestamp = isLowered
                ? await sql("SHOW track_commit_timestamp")
                : "off";
            await server.stop("INT");
            if (!isLowered) return;
            const last = await startServer(context, data, { ...LEAST, track_commit_timestamp });
            if (last.hasEnded()) throw last.failure();
            await last.stop("INT");
        },
    };
}

/**
 * The control file keeps the limits of the last server. A replica needs those where they are higher than the cluster's, and
 * then waits for a restart. So the last private server has limits that no cluster is below.
 */
const LEAST: Settings = { max_connections: 25, max_locks_per_transaction: 32, max_wal_senders: 0 };
