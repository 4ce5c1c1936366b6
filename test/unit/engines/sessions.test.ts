// Each engine has one way to open a privileged session for its agent and jobs, and one for backups. This test reads the sources, and
// fails for any other call of a database's client or driver. The tests with a hostile owner show that these ways are safe.
import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";

const COMPONENTS = path.resolve(import.meta.dirname, "../../../components");

const CLIENTS =
    "psql|pg_(?:dump|dumpall|restore|amcheck)|(?:vacuum|reindex|cluster|create|drop)db|" +
    "mysql(?:dump|admin|check|import|sh)|ysqlsh|ysql_dump(?:all)?|mongo(?:sh|dump|restore)";
const DRIVERS = "pg|pg-pool|postgres|mysql2?(?:/\\w+)?|mongodb";

/** What opens a session, by the extension of a file. `mysql` is also the engine's name, so it counts only where a command stands. */
const OPENS: Readonly<Record<string, RegExp>> = {
    ".sh": new RegExp(`(?<![\\w$.-])(?:${CLIENTS}|mysql|sql)(?=["\\s]+(?:-|\\\\|"|<|\\$)|$)`, "gm"),
    ".ts": new RegExp(
        [
            // A program as a word of a command, or with options in a line of shell.
            `(?<=["/])(?:${CLIENTS})(?=["\`])`,
            `(?<=\\[\\s*")mysql(?=",(?!\\s*"\\w))`,
            `(?<![\\w/]| by )(?:${CLIENTS}|mysql)(?= (?:-|"\\$))`,
            // The command `sql` of CockroachDB and KaiwuDB, with options.
            `(?<=")sql(?=", "-)`,
            // Quorum's own entries to the drivers.
            `(?<=extends )DriverConnection|(?<!function )newClient(?=\\()`,
            `(?<=^import (?!type )[^;]*from "|(?:import|require)\\(")(?:${DRIVERS})(?=")`,
        ].join("|"),
        "gm",
    ),
};

/** A migration creates Quorum's accounts on an empty server, which has nobody's code yet. */
const FIRST_STATEMENTS = 'mysql "$1" <"$2"';

function callsIn(name: string, text: string): string[] {
    const code = text.replace(/^\s*(#|\/\/|\/?\*).*$/gm, "").replace(FIRST_STATEMENTS, "");
    return [...(code.match(OPENS[path.extname(name)] ?? /(?!)/) ?? [])];
}

/** File below components/engines -> its calls. A file that is added here needs a test with a hostile owner. */
const ALLOWED: Readonly<Record<string, string>> = {
    // Each has the driver, and the client that backups use.
    "postgresql/pod/sql.ts": "pg psql",
    "mysql/pod/sql.ts": "mysql2 mysql",
    // The ways of agents and jobs.
    "postgresql/pod/session.ts": "newClient",
    "mysql/pod/connection.ts": "DriverConnection",
    "mongodb/pod/connections.ts": "mongodb",
    "yugabytedb/pod/sql.ts": "ysqlsh",
    "cockroachdb/pod/jobs/client.ts": "sql",
    "kaiwudb/pod/session.ts": "pg newClient",
    // The ways of backups.
    "mongodb/pod/backup/members.ts": "mongodb",
    "mongodb/pod/backup/private-server.ts": "mongodb",
    // The user's query, on a verification's copy.
    "mongodb/pod/backup/recover.ts": "mongosh",
    // It loads a dump of format 1 into a private server. MongoDB runs no stored code with the rights of a session.
    "mongodb/pod/backup/dump.ts": "mongorestore",
    // These take only BSON from the driver.
    "mongodb/pod/backup/bson.ts": "mongodb",
    "mongodb/pod/backup/oplog.ts": "mongodb",
    "yugabytedb/pod/backup/dumper.ts": "ysql_dump ysql_dumpall",
    "cockroachdb/pod/backup/dumper.ts": "sql",
    // It sets its own search_path, and runs index expressions as the table's owner.
    "postgresql/pod/backup/recover.ts": "pg_amcheck",
    // A major upgrade looks for the owners' code first (upgrade/owners.ts). Their settings do not reach these sessions.
    "postgresql/pod/upgrade/afterwards.ts": "vacuumdb",
    "postgresql/pod/agent/upgrade/trial.ts": "psql pg_dump pg_dumpall",
    // Clients for people.
    "postgresql/pod/scripts/client.sh": "psql psql psql",
    "mysql/pod/scripts/client.sh": "mysql mysql mysql mysql",
    "mongodb/pod/scripts/client.sh": "mongosh",
    "yugabytedb/pod/scripts/client.sh": "ysqlsh",
    "cockroachdb/pod/scripts/client.sh": "sql sql",
    "kaiwudb/pod/scripts/client.sh": "sql sql",
};

/** A migration may run the vendor's programs for dumps from any file of its folder. Its sessions come from one file. */
const MIGRATION = /^(postgresql|mysql)\/pod\/backup\/migration\//;
const DUMPS = ["pg_dump", "pg_restore"];

const found = readdirSync(COMPONENTS, { recursive: true, encoding: "utf8" })
    .filter((file) => path.extname(file) in OPENS)
    .map((file) => {
        const name = file.replace(/^engines\//, "");
        const calls = callsIn(file, readFileSync(path.join(COMPONENTS, file), "utf8"));
        return [
            name,
            calls.filter((call) => !MIGRATION.test(name) || !DUMPS.includes(call)).join(" "),
        ] as const;
    })
    .filter(([, calls]) => calls !== "");

test("no file opens a session in another way than its engine's", () => {
    expect(Object.fromEntries(found.filter(([name]) => !MIGRATION.test(name)))).toEqual(ALLOWED);
});

test.each(["postgresql", "mysql"])(
    "the migration of %s opens its sessions in one file",
    (engine) => {
        const files = found.filter(([name]) => MIGRATION.exec(name)?.[1] === engine);
        expect(files.length, files.join("\n")).toBeLessThanOrEqual(1);
    },
);

test.each([
    ["a.sh", 'timeout 5 psql "$connection" --command "$1"'],
    ["a.sh", 'answer=$(mysql --host="$1")'],
    ["a.sh", "echo 'SELECT 1' | /usr/bin/psql"],
    ["a.sh", '"$BIN/ysqlsh" -h "$1"'],
    ["a.ts", 'runner.run(["psql", connection])'],
    ["a.ts", 'runner.run([\n    "mysql",\n    `--host=${host}`])'],
    ["a.ts", 'const LOAD = `pg_dump "$1" | sed s/a/b/`'],
    ["a.ts", 'import {\n    Client,\n} from "pg";'],
    ["a.ts", 'await import("mysql2/promise")'],
])("the search finds a call in %s: %s", (name, text) => {
    expect(callsIn(name, text)).toHaveLength(1);
});
