// The upgrade from 17 to 18 with a hostile owner, and with indexes that 18 computes in another way. The cluster has one member, so these
// tests prove nothing about replicas or the pooler.
import { afterAll, expect } from "vitest";
import { waitFor } from "../../../components/pod/wait.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { testUnless } from "../../harness/pods/skipped.js";
import { Bench } from "../../harness/servers/pods.js";
import { until } from "../../harness/servers/waiting.js";
import { Upgrading } from "./upgrading.js";

const bench = new Bench();
afterAll(() => bench.close());
const test = testUnless(NO_MICROMAMBA);

/** An owner's function that leaves its name in the trace if it runs as the superuser. */
const trap = ({ trace }: Upgrading, name: string) => `
    CREATE FUNCTION public.${name}_trace() RETURNS int LANGUAGE plpgsql AS $$ BEGIN
        IF (SELECT rolsuper FROM pg_catalog.pg_roles WHERE rolname = current_user) THEN COPY (SELECT '${name}') TO PROGRAM 'cat >>${trace}'; END IF;
        RETURN 1;
    END $$;
    CREATE FUNCTION public.${name}() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN public.${name}_trace(); END';`;

const generated = (cluster: Upgrading) =>
    `${trap(cluster, "generated")} CREATE TABLE computed (n int GENERATED ALWAYS AS (generated()) STORED)`;

/** Uses of a function that need no entry. */
const harmless = (cluster: Upgrading) => `${trap(cluster, "harmless")}
    CREATE DOMAIN positive AS int CHECK (VALUE > 0);
    CREATE TABLE plain (n positive DEFAULT harmless());
    CREATE VIEW seen AS SELECT harmless(), '{1}'::positive[];
    CREATE MATERIALIZED VIEW kept AS SELECT harmless();
    CREATE POLICY own ON plain USING (harmless() = 1);
    CREATE FUNCTION calling(n int DEFAULT harmless()) RETURNS int IMMUTABLE RETURN harmless();
    CREATE TRIGGER same BEFORE UPDATE ON plain FOR EACH ROW WHEN (harmless() = 1) EXECUTE FUNCTION suppress_redundant_updates_trigger();`;

const VERSION = "SELECT current_setting('server_version_num')::int / 10000";

test("no owner's code runs as the superuser, until an entry names that owner", async () => {
    const cluster = await Upgrading.start(bench);
    const owner = (...statements: string[]) => cluster.ask("app", "app", ...statements);
    const admin = (...statements: string[]) => cluster.ask("postgres", "app", ...statements);
    await admin("CREATE EXTENSION hstore", 'CREATE ROLE "a, b" LOGIN IN ROLE app');
    await owner(
        generated(cluster),
        `CREATE DOMAIN asking AS int CHECK (query_to_xml('SELECT public.generated_trace()', true, true, '') IS NOT NULL)`,
        "CREATE FUNCTION hstore(computed) RETURNS hstore IMMUTABLE RETURN NULL::hstore",
    );
    await cluster.ask(
        ...["a, b", "app", "CREATE TYPE mood AS ENUM ('sad')"],
        "CREATE FUNCTION spelled(mood) RETURNS text IMMUTABLE RETURN 'sad'; CREATE CAST (mood AS text) WITH FUNCTION spelled",
    );
    await admin("CREATE EXTENSION pg_stat_statements");
    const refusal = await cluster.job("upgrade");
    for (const text of [
        'app by function public.generated() in database "app"',
        "app by domain public.asking",
        "app by function public.hstore(public.computed)",
        "a%2C%20b by function public.spelled(public.mood)",
        'quorum:allowChanges ["owner:a%2C%20b,app"]. The data is still that of 17',
    ])
        expect(refusal).toContain(text);

    await owner("DROP TABLE computed CASCADE; DROP DOMAIN asking; DROP TYPE mood CASCADE");
    expect(await cluster.job("upgrade", ["other"])).toContain(
        'superuser: app by schema public of extension pg_stat_statements in database "app". ',
    );
    await admin("CREATE SCHEMA safe; ALTER EXTENSION pg_stat_statements SET SCHEMA safe");

    // The owner adds its code between the search and the dump of the trial.
    cluster.before = async (command) => {
        if (/pg_dump .*dbname='app'/.test(command))
            await owner("CREATE TABLE computed (n int GENERATED ALWAYS AS (generated()) STORED)");
    };
    expect(await cluster.job("upgrade")).toContain("app by function public.generated()");
    expect(cluster.scene.output).toContain("stops for the upgrade");
    cluster.before = () => Promise.resolve();
    await until("the old server", () => owner(VERSION));
    expect(await owner(VERSION)).toEqual([17]);
    expect(cluster.traced).toEqual([]);

    expect(await cluster.job("upgrade", ["app"])).toBe("done: the members run PostgreSQL 18");
    expect(await cluster.job("finish", ["app"])).toMatch(/^done: /);
    expect(cluster.traced).toEqual(["generated"]);
});

/** U+0264 has the capital U+A7CB only in 18. */
const [SMALL, CAPITAL] = [String.raw`U&'\0264'`, String.raw`U&'\A7CB'`];
const WORDS = `CREATE TABLE words AS SELECT ${SMALL} AS word; CREATE UNIQUE INDEX words_key ON words (upper(word));
    CREATE TABLE notes AS TABLE words; CREATE INDEX notes_index ON notes (upper(word));`;
const TWINS = `CREATE TABLE twins AS VALUES (${SMALL}), (${CAPITAL}); CREATE UNIQUE INDEX twins_key ON twins (upper(column1));`;
const INVALID = "SELECT indexrelid::regclass::text FROM pg_index WHERE NOT indisvalid ORDER BY 1";
const matching = (table: string, column: string) =>
    `SELECT count(*)::int FROM ${table} WHERE upper(${column}) = ${CAPITAL}`;

test("no client meets a stale index, and the update fails until each one is rebuilt", async () => {
    const cluster = await Upgrading.start(bench);
    const owner = (...statements: string[]) =>
        cluster.ask("app", "app", "SET enable_seqscan = off", ...statements);
    await owner(WORDS, TWINS, harmless(cluster), "ALTER DATABASE app CONNECTION LIMIT 7");
    await owner(
        `${trap(cluster, "event")} CREATE FUNCTION on_event() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM public.event_trace(); END'`,
    );
    await cluster.ask(
        ...[
            "postgres",
            "app",
            "CREATE SCHEMA safe; CREATE EXTENSION pg_stat_statements SCHEMA safe",
        ],
        "CREATE EXTENSION citext",
        "CREATE EVENT TRIGGER changes ON ddl_command_start EXECUTE FUNCTION on_event(); SET event_triggers = off",
        "CREATE EVENT TRIGGER logins ON login EXECUTE FUNCTION on_event()",
    );
    await cluster.ask("postgres", "postgres", `CREATE DATABASE "host='x" OWNER app`);
    await cluster.ask("app", "host='x", WORDS, "DROP TABLE words");
    const other = (statement: string) =>
        cluster.ask("app", "host='x", "SET enable_seqscan = off", statement);

    cluster.leads = false;
    const upgrade = cluster.job("upgrade");
    const isNew = async () => (await other(VERSION))[0] === 18;
    await Promise.race([
        upgrade.then((line) => Promise.reject(new Error(line))),
        waitFor({ seconds: 600 }, () => isNew().catch(() => false)),
    ]);
    expect(await other(matching("notes", "word"))).toEqual([1]);
    expect(await other(INVALID)).toEqual(["notes_index"]);
    await expect(owner()).rejects.toThrow('too many connections for database "app"');

    cluster.leads = true;
    expect(await upgrade).toBe("done: the members run PostgreSQL 18");
    await expect(owner(`INSERT INTO words VALUES (${CAPITAL})`)).rejects.toThrow("words_key");
    expect(await cluster.job("finish")).toMatch(
        /^REFUSED: .* not complete: \(1\) REINDEX INDEX CONCURRENTLY public.twins_key has failed in database "app" \(could not create unique index[^(]*\)\. Remove the causes/,
    );
    expect(await owner(INVALID)).toEqual(["twins_key"]);
    expect(await owner(matching("twins", "column1"))).toEqual([2]);

    await owner(`DELETE FROM twins WHERE column1 = ${SMALL}`);
    expect(await cluster.job("finish")).toMatch(/^done: /);
    expect([...(await owner(INVALID)), ...(await other(INVALID))]).toEqual([]);
    expect(await owner(matching("notes", "word"))).toEqual([1]);
    expect(
        await owner(`SELECT datconnlimit, (SELECT count(*)::int FROM pg_available_extensions WHERE installed_version <> default_version)
            FROM pg_database WHERE datname = 'app'`),
    ).toEqual([7, 0]);
    expect(cluster.traced).toEqual([]);
});

test("a restore of 17 into 18 needs the same entry, and opens with no stale index", async () => {
    const cluster = await Upgrading.start(bench);
    await cluster.ask("app", "app", generated(cluster), WORDS);
    await cluster.stop();
    await expect(cluster.restored([], "")).rejects.toThrow(
        /app by function public.generated\(\) .*\["owner:app"\]$/,
    );
    expect(cluster.traced).toEqual([]);
    const query = `SET enable_seqscan = off; ${matching("public.notes", "word")}; ${INVALID};
        SELECT datconnlimit FROM pg_database WHERE datname = 'app'`;
    expect(await cluster.restored(["app"], query)).toBe("1\n-1");
});

test("such a restore is refused if an index cannot be rebuilt", async () => {
    const cluster = await Upgrading.start(bench);
    await cluster.ask("app", "app", TWINS);
    await cluster.stop();
    await expect(cluster.restored([], "")).rejects.toThrow(
        /twins_key has failed .* Start with quorum:version 17/s,
    );
});
