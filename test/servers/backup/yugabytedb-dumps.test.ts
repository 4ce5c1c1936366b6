// YugabyteDB's dumps on a stand-in: two PostgreSQL servers, with pg_dump, pg_dumpall and psql in place of their forks ysql_dump,
// ysql_dumpall and ysqlsh. The tests do not prove that YugabyteDB does the same, nor that the login with a certificate works.
import { mkdirSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Dump } from "../../../components/pod/backup/dumps/dumper.js";
import { dumper } from "../../../components/engines/yugabytedb/pod/backup/dumper.js";
import {
    startYugabytedbSql,
    type YugabytedbSql,
} from "../../../sandbox/simulators/yugabytedb-sql.js";

const PROGRAMS: Record<string, string> = {
    ysql_dump: "pg_dump",
    ysql_dumpall: "pg_dumpall",
    ysqlsh: "psql",
};

let old: YugabytedbSql;
let fresh: YugabytedbSql;

async function ask(server: YugabytedbSql, database: string, ...statements: readonly string[]) {
    const session = await server.session(database);
    let rows: unknown[] = [];
    for (const text of statements)
        rows = (await session.query({ text, rowMode: "array" })).rows.flat();
    await session.end();
    return rows;
}

/** Starts a server with the roles and databases of a new universe. Its passwords end with a word. */
async function startUniverse(word: string): Promise<YugabytedbSql> {
    const server = await startYugabytedbSql();
    await ask(
        server,
        "postgres",
        `CREATE ROLE yugabyte SUPERUSER LOGIN PASSWORD 'super-${word}'`,
        `CREATE ROLE app LOGIN PASSWORD 'app-${word}'`,
        "CREATE DATABASE yugabyte",
        "CREATE DATABASE app OWNER app",
    );
    return server;
}

/** The dump is in the root of the old server, whose programs run every command. */
function dumpAt(server: YugabytedbSql): Dump {
    const run = (words: readonly string[], { input = "" } = {}) => {
        const at = words.findIndex((word) => basename(word) in PROGRAMS);
        const database = words
            .find((word) => word.startsWith("PGDATABASE="))!
            .slice("PGDATABASE=".length);
        const options = words.slice(at + 1).map((word) => word.replace(old.root, ""));
        const port = `--port=${server.address.split(":")[1]!}`;
        return old.client(PROGRAMS[basename(words[at]!)]!, [...options, port], { database, input });
    };
    const file = (name: string, content: string) => {
        writeFileSync(`${old.root}/${name}`, content);
        return name;
    };
    const passwords = () => Promise.resolve(() => "not asked for");
    const cluster = { writeHost: "127.0.0.1", database: "app", passwords };
    return { runner: { run, file }, cluster, folder: `${old.root}/dump` } as unknown as Dump;
}

beforeAll(async () => {
    old = await startUniverse("old");
    fresh = await startUniverse("new");
});
afterAll(() => Promise.all([old.stop(), fresh.stop()]));

test("a new universe gets all databases, owners and roles, and keeps its own passwords, also when the load is repeated", async () => {
    const odd = "host=odd name";
    await ask(
        old,
        "postgres",
        `CREATE ROLE "Re""port" LOGIN PASSWORD 'its-own'`,
        "CREATE ROLE kine LOGIN PASSWORD 'of-the-original'",
        `CREATE DATABASE "${odd}"`,
        "ALTER ROLE app CREATEDB",
    );
    await ask(
        old,
        "app",
        "SET ROLE app",
        "CREATE TABLE orders AS SELECT generate_series(1, 100) AS id",
        'GRANT SELECT ON orders TO "Re""port"',
    );
    for (const name of ["yugabyte", odd])
        await ask(old, name, "CREATE TABLE one AS SELECT 1 AS id");
    const hashes = (server: YugabytedbSql, roles: string) =>
        ask(
            server,
            "postgres",
            `SELECT rolpassword FROM pg_authid WHERE rolname IN (${roles}) ORDER BY rolname`,
        );
    const own = await hashes(fresh, "'app', 'yugabyte'");

    mkdirSync(dumpAt(old).folder);
    await dumper.make(dumpAt(old));
    expect(dumper.code!(dumpAt(fresh)).map(({ owner }) => owner)).toEqual([
        'Re"port',
        "app",
        "kine",
    ]);
    await dumper.load(dumpAt(fresh));
    await dumper.load(dumpAt(fresh));

    expect(await hashes(fresh, "'app', 'yugabyte'")).toEqual(own);
    expect(await hashes(fresh, "'kine'")).toEqual([null]);
    expect(await hashes(fresh, `'Re"port'`)).toEqual(await hashes(old, `'Re"port'`));
    expect(await ask(fresh, "app", 'SET ROLE "Re""port"', "SELECT count(*) FROM orders")).toEqual([
        "100",
    ]);
    expect(
        await ask(fresh, "app", "SELECT tableowner FROM pg_tables WHERE tablename = 'orders'"),
    ).toEqual(["app"]);
    expect(
        await ask(fresh, "app", "SELECT rolcreatedb FROM pg_roles WHERE rolname = 'app'"),
    ).toEqual([true]);
    for (const name of ["yugabyte", odd])
        expect(await ask(fresh, name, "SELECT id FROM one")).toEqual([1]);
});
