// The trial of a major upgrade, while the database serves its clients. It loads the catalogue into a server of the new version, as
// pg_upgrade will. Its option --check does not do that, so it misses a view on a column that the new catalogue lacks.

import { Refused } from "../../../../../pod/log";
import type { Code } from "../../../../../pod/owners";
import type { Tools } from "../../../../../pod/pod";
import { CommandError } from "../../../../../pod/runner";
import { namesOf } from "../../session";
import { quoteParameter } from "../../sql";
import { DATABASES } from "../../upgrade/databases";
import { OwnersCode } from "../../upgrade/owners";
import { commandOf, createTarget } from "../../upgrade/pg-upgrade";
import { type Attempt, folderOf } from "./attempt";

/** Time limits, in seconds: of each program, and of the wait for a table's lock. */
export const TRIAL_SECONDS = 3600;
const LOCK_SECONDS = 60;

/** The databases that a new server has already. */
const BUILT_IN = ["postgres", "template1"];

/** A file with statements, and the database in which they begin. */
type Dump = readonly [file: string, database: string];

const run = (tools: Tools, { next }: Attempt, program: string, ...args: string[]) =>
    tools.run(commandOf(next.major, program, "--username=postgres", ...args), {
        seconds: TRIAL_SECONDS,
    });

export async function trySchema(attempt: Attempt, tools: Tools): Promise<void> {
    const { context, old, next, sockets } = attempt;
    const trial = { ...next, path: `${folderOf(context)}/trial` };
    await createTarget(tools, old, trial);
    const dumps = await dumpSchema(attempt, tools, trial.path);
    const cheap = { listen_addresses: "", fsync: "off", max_wal_size: "64MB", wal_keep_size: "0" };
    const server = await attempt.startServer(tools, trial, cheap, "-b");
    try {
        const strict = ["--no-psqlrc", "--quiet", "--output=/dev/null", "--set=ON_ERROR_STOP=1"];
        for (const [file, database] of dumps) {
            const target = [`--host=${sockets}`, `--dbname=${database}`];
            await run(tools, attempt, "psql", ...target, `--file=${file}`, ...strict);
        }
    } catch (error) {
        if (!(error instanceof CommandError)) throw error;
        // The server's log has the statement. That of a role would have its password.
        const [, reason = error.message, statement = ""] =
            /ERROR: {2}(.*)[^]*?STATEMENT: {2}(?:--.*\s+)*(.*?)(?: PASSWORD .*)?$/m.exec(
                server.errors(),
            ) ?? [];
        throw new Refused(
            `PostgreSQL ${next.major} does not take the schema: ${reason}, in: ${statement.trim()}. Change or drop that object`,
        );
    } finally {
        await attempt.stopPrograms();
        await context.data.removeFolder(trial.path);
    }
}

/**
 * Dumps each database in the snapshot in which it was searched for owners' code. Otherwise an owner could add code in between.
 *
 * @throws Refused if a dump has code that may not run as the superuser.
 */
async function dumpSchema(attempt: Attempt, tools: Tools, folder: string): Promise<Dump[]> {
    const { server, member } = attempt.context;
    const search = new OwnersCode(tools, attempt.next.major, attempt.upgrade.owners ?? []);
    const dump = (program: string, file: string, ...args: string[]) =>
        run(
            ...[tools, attempt, program, `--host=${member.plan.own.sockets}`, `--file=${file}`],
            ...["--no-sync", "--binary-upgrade", "--quote-all-identifiers"],
            ...[`--lock-wait-timeout=${LOCK_SECONDS * 1000}`, ...args],
        );
    const [dumps, found] = [[] as Dump[], [] as Code[]];
    for (const [number, database] of (await server.names("postgres", DATABASES)).entries()) {
        const [file, exists] = [`${folder}/${number}.sql`, BUILT_IN.includes(database)];
        await server.inDatabase(database, async (session) => {
            await session.rows("BEGIN ISOLATION LEVEL REPEATABLE READ");
            const [snapshot] = await namesOf(session, "SELECT pg_export_snapshot() AS name");
            found.push(...(await search.in((_, query) => namesOf(session, query), database)));
            await dump(
                ...["pg_dump", file, `--dbname=dbname=${quoteParameter(database)}`],
                ...[`--snapshot=${snapshot!}`, "--no-data", "--statistics"],
                ...(exists ? [] : ["--create"]),
            );
        });
        dumps.push([file, exists ? database : "postgres"]);
    }
    search.refuse(found);
    // Last, so that it has every role that the databases name.
    await dump("pg_dumpall", `${folder}/roles.sql`, "--globals-only");
    return [[`${folder}/roles.sql`, "postgres"], ...dumps];
}
