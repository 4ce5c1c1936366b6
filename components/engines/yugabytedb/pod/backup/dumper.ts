// YugabyteDB's dumps: exports as SQL, by ysql_dumpall for the roles and by ysql_dump for each database. Each database has the state of one
// instant, but two databases have different instants. Facts are from the vendor's documentation (admin/ysql-dump, admin/ysql-dumpall).

import type { Dump, Dumper } from "../../../../pod/backup/dumps/dumper";
import { readText, writeShared } from "../../../../pod/shared-files";
import { PATHS } from "../../../../pod/paths";
import { YSQL_PORT } from "../plans";
import { environmentOf, SUPERUSER, YSQLSH } from "../sql";

const TOOLS = "/home/yugabyte/postgres/bin";

/** The databases with user data that every universe has. They are emptied and filled; all others are dropped and created. */
const BUILT_IN = ["yugabyte", "postgres"];
const DATABASES =
    "SELECT json_agg(datname ORDER BY datname) FROM pg_database WHERE datallowconn AND NOT datistemplate AND datname <> 'system_platform'";

/**
 * Returns functions that run a client as the superuser. The options of its sessions do not keep a load from running the functions of
 * constraints (docs/engines/yugabytedb.md).
 */
async function connect({ runner, cluster }: Dump) {
    const environment = environmentOf(runner, {
        user: SUPERUSER,
        password: (await cluster.passwords())("superuser"),
        certificates: PATHS.certificates,
    });
    const login = [`--host=${cluster.writeHost}`, `--port=${YSQL_PORT}`, `--username=${SUPERUSER}`];
    // As an argument, a name with `=` would be read as a connection string.
    const run = (database: string, command: readonly string[], input = "") =>
        runner.run(
            [
                "env",
                ...environment,
                `PGDATABASE=${database}`,
                ...command,
                ...login,
                "--no-password",
            ],
            { input },
        );
    return {
        run,
        ask: (statements: string) => run("yugabyte", YSQLSH, statements),
        load: (database: string, file: string) => run(database, [...YSQLSH, `--file=${file}`]),
    };
}

const unquoted = (name: string): string => name.replace(/^"(.*)"$/s, "$1").replaceAll('""', '"');
const isBuiltIn = (role: string): boolean => BUILT_IN.includes(role) || role.startsWith("yb_");

/**
 * The statements of `ysql_dumpall --roles-only` that a cluster with these roles can run. Existing roles are not created again. YugabyteDB's
 * own roles stay as they are, and the application's user and Kine do not get the original's passwords.
 */
export function newRoles(statements: string, existing: readonly string[], application: string) {
    const rewritten = (line: string): string | [] => {
        const [, verb, name] =
            /^(CREATE|ALTER) ROLE ("(?:[^"]|"")*"|\w+)(?:;| WITH )/.exec(line) ?? [];
        if (name === undefined) return line;
        const role = unquoted(name);
        if (verb === "CREATE") return existing.includes(role) ? [] : line;
        if (isBuiltIn(role)) return [];
        return [application, "kine"].includes(role) ? line.replace(/ PASSWORD '[^']*'/, "") : line;
    };
    return statements.split("\n").flatMap(rewritten).join("\n");
}

/** A database's name may have any character, so the files have numbers, and this file has the names. */
const listIn = (folder: string): string => `${folder}/databases.json`;

export const dumper: Dumper = {
    // From 2026.1.2 on, a dump has the command \restrict, which an older ysqlsh does not know.
    needsOwnRelease: true,

    make: async (dump) => {
        const { folder } = dump;
        const { run, ask } = await connect(dump);
        const list = await ask(DATABASES);
        writeShared(listIn(folder), list);
        for (const [number, name] of (JSON.parse(list) as string[]).entries()) {
            await run(name, [
                ...[
                    `${TOOLS}/ysql_dump`,
                    `--file=${folder}/${number}.sql`,
                    "--clean",
                    "--if-exists",
                ],
                // Tablespaces name the zones of this cluster.
                "--no-tablespaces",
                ...(BUILT_IN.includes(name) ? [] : ["--create"]),
            ]);
        }
        // Last, so that it has every role that the databases name.
        await run("yugabyte", [
            `${TOOLS}/ysql_dumpall`,
            "--roles-only",
            `--file=${folder}/roles.sql`,
        ]);
    },

    // Only a second universe could load the dump.
    check: () => Promise.resolve("compared with its checksum, and not restored"),

    // Only a server could tell which role has code in a dump, so each one counts.
    code: ({ folder }) =>
        [
            ...readText(`${folder}/roles.sql`).matchAll(
                /^ALTER ROLE ("(?:[^"]|"")*"|\w+) WITH NOSUPERUSER/gm,
            ),
        ]
            .map(([, name]) => unquoted(name!))
            .filter((role) => !isBuiltIn(role))
            .map((owner) => ({ owner, what: "the constraints and indexes in the dump" })),

    load: async (dump) => {
        const { folder, cluster } = dump;
        const { ask, load } = await connect(dump);
        const existing = JSON.parse(
            await ask("SELECT json_agg(rolname) FROM pg_roles"),
        ) as string[];
        await ask(newRoles(readText(`${folder}/roles.sql`), existing, cluster.database));
        const names = JSON.parse(readText(listIn(folder))) as string[];
        for (const [number, name] of names.entries()) {
            await load(BUILT_IN.includes(name) ? name : "yugabyte", `${folder}/${number}.sql`);
        }
        return [];
    },
};
