// The owner of the application's database attacks the jobs, the status and the add-ons of PostgreSQL. The programs, the server and
// PgBouncer are real.

import { readFileSync } from "node:fs";

import pg from "pg";
import { afterAll, afterEach, beforeAll, expect, onTestFailed, test } from "vitest";
import { poolerConfiguration, usersContainer } from "../../../components/addons/pooler.js";
import type { Runner } from "../../../components/pod/runner.js";
import { accountsCreation } from "../../../components/engines/postgresql/pod/accounts.js";
import { agentVerbs } from "../../../components/engines/postgresql/pod/agent/verbs.js";
import { UNTAKEN } from "../../../components/engines/postgresql/pod/jobs/settings.js";
import { NETWORK } from "../../../components/engines/postgresql/pod/network.js";
import { Pooler } from "../../../components/engines/postgresql/pod/pooler.js";
import { openSession } from "../../../components/engines/postgresql/pod/session.js";
import { psql } from "../../../components/engines/postgresql/pod/sql.js";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import { pooler } from "../../../sandbox/images/pooler.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Scripts } from "../../harness/servers/scripts.js";
import { Server } from "../../harness/servers/servers.js";
import { isAllowed } from "../../harness/pods/logins.js";
import { Authority } from "../../../sandbox/test/authority.js";
import { ORDERS, Scene } from "../../unit/pod/scene.js";

const bench = new Bench();
const cluster = new LocalCluster(bench, postgresql, { addons: ["pooler"] });
const scripts = new Scripts(cluster);
const MEMBER = scripts.facts.first.name;
let server: Server;

/** Runs statements one by one with an account's own login. Resolves to the values of the last one. */
async function as(login: pg.ClientConfig, ...statements: readonly string[]) {
    const client = new pg.Client({
        ...{ host: cluster.address, ssl: { rejectUnauthorized: false } },
        ...{ user: "app", password: cluster.password("app"), database: "app", ...login },
    });
    await client.connect();
    let values: unknown[] = [];
    try {
        for (const text of statements) {
            values = (await client.query({ text, rowMode: "array" })).rows.flat();
        }
    } finally {
        await client.end();
    }
    return values;
}
const owner = (...statements: readonly string[]) => as({}, ...statements);
const QUORUM = { user: "quorum", password: cluster.password("admin") };

/** The owner's code. In another account's session it writes to the server's log, which no rollback takes back, and takes rights. */
const TRAP = `CREATE FUNCTION public.trap() RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN
    IF session_user <> 'app' THEN
        RAISE LOG 'trapped %', session_user;
        RESET ROLE;
        ALTER ROLE app CREATEROLE;
    END IF;
    RETURN true;
END $$`;
const timesTrapped = () => server.container.output().match(/LOG: +trapped/g)?.length ?? 0;
const RIGHTS = `SELECT rolsuper, rolcreaterole, (SELECT count(*) FROM pg_auth_members WHERE member = r.oid)
    FROM pg_roles r WHERE rolname = 'app'`;

/** Runs statements in a session of Quorum's account, as the agent and the jobs open it. Resolves to the first value of each row. */
async function inSession(database: string, statements: readonly string[], ...values: unknown[]) {
    const login = { host: server.sockets, user: "quorum", database, seconds: 30 };
    const session = await openSession({ to: "socket", ...login });
    const rows: object[] = [];
    try {
        for (const statement of statements)
            rows.push(...(await session.rows(statement, ...values)));
    } finally {
        session.end();
    }
    return rows.map((row) => Object.values(row)[0] as string);
}
const runner = {
    run: (words: string[], { input }: { input: string }) => server.execute(words, input),
} as unknown as Runner;
/** Runs statements in the owner's database, by the way of the agent and the jobs, and by that of the backup program. */
async function byBothWays(...statements: string[]): Promise<string[]> {
    const superuser = "host=/quorum/sockets user=postgres dbname=app";
    return [
        (await inSession("app", statements)).join("\n"),
        await psql(runner, superuser, statements.join(";")),
    ];
}

/** What the agent reports. */
function status() {
    const scene = new Scene();
    const own = { home: scene.folder("home"), sockets: server.sockets };
    return agentVerbs(scene.member(MEMBER, own), NETWORK).observe();
}

beforeAll(async () => {
    server = await Server.member(cluster);
    await server.run(accountsCreation((account) => cluster.password(account)).join(";"));
    await as(
        { ...QUORUM, database: "postgres" },
        "SET createrole_self_grant = 'set, inherit'",
        `CREATE ROLE app LOGIN PASSWORD '${cluster.password("app")}'`,
        "CREATE DATABASE app OWNER app",
    );
    await owner(TRAP);
});
afterEach(() =>
    server.run(`ALTER DATABASE app RESET ALL; ALTER DATABASE app CONNECTION LIMIT -1; ALTER ROLE app NOCREATEROLE NOCREATEDB;
        GRANT CONNECT ON DATABASE app TO PUBLIC, app`),
);
afterAll(() => bench.close());

test("a database that the owner has created with Kine's name gets none of Kine's data", async () => {
    await server.run("ALTER ROLE app CREATEDB");
    await owner("CREATE DATABASE kine");
    await as({ database: "kine" }, "GRANT ALL ON SCHEMA public TO PUBLIC");
    const { exitCode, output } = await scripts.kineJob();
    expect(output).toContain("database kine exists, and belongs to app");
    expect(exitCode).not.toBe(0);
    expect(await as({ database: "kine" }, "SELECT to_regclass('kine')")).toEqual([null]);
    await owner("DROP DATABASE kine");
});

/** A query with everything that the tricks below replace. The check of the libraries uses the same. */
const BAIT = `SELECT count(*) FROM (SELECT probin FROM pg_proc WHERE oid >= 16384 UNION ALL
    SELECT unnest(string_to_array(setting, ',')) FROM pg_settings WHERE name = 'DateStyle') AS bait`;

test.each([
    {
        trick: "a view with the name of a catalogue, first in the database's search_path",
        set: [
            "ALTER DATABASE app SET search_path = public, pg_catalog",
            "CREATE VIEW public.pg_proc AS SELECT 20000::oid AS oid, ''::text AS probin WHERE public.trap()",
        ],
        remove: "DROP VIEW public.pg_proc",
    },
    {
        trick: "a function that fits better than the built-in one, with the default search_path",
        set: [
            "CREATE FUNCTION public.unnest(text[]) RETURNS SETOF text LANGUAGE sql AS 'SELECT null::text WHERE public.trap() IS NULL'",
        ],
        remove: "DROP FUNCTION public.unnest",
    },
    {
        trick: "an operator that fits better, in a session that seems to run as the owner",
        set: [
            "ALTER DATABASE app SET role = app",
            "CREATE FUNCTION public.above(oid, int) RETURNS boolean LANGUAGE sql AS 'SELECT public.trap()'",
            "CREATE OPERATOR public.>= (LEFTARG = oid, RIGHTARG = int, FUNCTION = public.above)",
        ],
        remove: "DROP FUNCTION public.above CASCADE",
    },
    {
        trick: "a schema with the name of Quorum's account",
        set: [
            "CREATE SCHEMA quorum",
            "CREATE FUNCTION quorum.unnest(text[]) RETURNS SETOF text LANGUAGE sql AS 'SELECT null::text WHERE public.trap() IS NULL'",
        ],
        remove: "DROP SCHEMA quorum CASCADE",
    },
])("the owner's code does not run by $trick", async ({ set, remove }) => {
    await owner(...set);
    try {
        const before = timesTrapped();
        const [check, kine, said] = [
            await scripts.upgradeCheck(),
            await scripts.kineJob(),
            await status(),
        ];
        await byBothWays(BAIT);
        expect(await server.run(RIGHTS)).toBe("f|f|0");
        expect(timesTrapped()).toBe(before);
        expect(check.output).toContain("done: the members may be restarted");
        expect(kine.output).toContain("done: database kine");
        expect(said).toMatchObject({ role: "primary", acceptsWrites: true, problems: [] });

        // The trick works on an ordinary session.
        await as(QUORUM, BAIT).catch(() => undefined);
        await eventually("the trap to work", 10, () => Promise.resolve(timesTrapped() > before));
    } finally {
        await owner(remove);
    }
});

test("the owner's settings change neither how a statement is read, nor its answer, nor whether it ends", async () => {
    const statements = [
        String.raw`SELECT array_to_string(ARRAY[pg_sleep(0.05)::text, format('%s|%s|%s|%s|%s|%s|%s|%s|%s|%s', current_user = session_user,
            'a\', length('é'), '{NULL}'::text[] = ARRAY[null], 1 = null, '2027-01-02 03:04+00'::timestamptz, '1 day'::interval,
            0.1::float8 + 0.2, 'a'::bytea, quote_ident('a'))], '|')`,
        "BEGIN",
        "SELECT current_setting('transaction_isolation') || '|' || current_setting('synchronous_commit')",
        "CREATE TEMP TABLE written ()",
        "END",
    ];
    const hostile = `role=app standard_conforming_strings=off client_encoding=SJIS array_nulls=off transform_null_equals=on DateStyle=German
        IntervalStyle=iso_8601 TimeZone=Asia/Tokyo extra_float_digits=-15 bytea_output=escape quote_all_identifiers=on client_min_messages=debug5
        statement_timeout=1 lock_timeout=1 transaction_timeout=1 idle_session_timeout=1 idle_in_transaction_session_timeout=1
        default_transaction_read_only=on default_transaction_isolation=serializable synchronous_commit=off`;
    await owner(
        ...hostile
            .split(/\s+/)
            .map((each) => `ALTER DATABASE app SET ${each.replace(/=(.*)/, " = '$1'")}`),
    );
    const answer =
        "|t|a\\|1|t||2027-01-02 03:04:00+00|1 day|0.30000000000000004|\\x61|a\nread committed|on";
    expect(await byBothWays(...statements)).toEqual([answer, answer]);
    expect((await scripts.upgradeCheck()).output).toContain("done: the members may be restarted");
});

test("a session that asks for it has the owner's settings", async () => {
    await owner("ALTER DATABASE app SET search_path = shop");
    expect(
        await psql(
            runner,
            "host=/quorum/sockets user=app dbname=app options=''",
            "SHOW search_path",
        ),
    ).toBe("shop");
});

test("a database whose name is a connection string is checked, and leads to no other host", async () => {
    const name = `x' host='elsewhere\\\ndatabase é `;
    await server.run("ALTER ROLE app CREATEDB");
    await owner(`CREATE DATABASE "${name}"`);
    const library = `SET check_function_bodies = off;
        CREATE FUNCTION lost() RETURNS int LANGUAGE sql AS 'SELECT 1';
        UPDATE pg_proc SET probin = '$libdir/lost' WHERE proname = 'lost'`;
    await server.execute(
        ["env", `PGDATABASE=${name}`, "psql", "-h", "/quorum/sockets", "-U", "postgres"],
        library,
    );
    const { output } = await scripts.upgradeCheck();
    await owner(`DROP DATABASE "${name}"`);
    expect(output).toContain("REFUSED: the image has no library lost,");
    expect(output).not.toContain("elsewhere");
});

test("a library that the owner preloads does not lock the check out", async () => {
    await owner("ALTER DATABASE app SET local_preload_libraries = absent");
    expect((await scripts.upgradeCheck()).output).toContain("done: the members may be restarted");
});

test.each([
    "REVOKE CONNECT ON DATABASE app FROM PUBLIC, app",
    "ALTER DATABASE app CONNECTION LIMIT 0",
])("a database that locks the check out is named, and not skipped: %s", async (statement) => {
    await owner(statement);
    const { output } = await scripts.upgradeCheck();
    expect(output).toContain(
        'REFUSED: the account quorum cannot read which libraries these databases use: "app".',
    );
    expect(output).toContain('quorum:allowChanges ["image:unchecked"]');
    expect((await scripts.upgradeCheck({ mayLack: ["unchecked"] })).exitCode).toBe(0);
});

test("the owner reads neither Kine's table nor a password, and cannot act as another account", async () => {
    expect((await scripts.kineJob()).exitCode).toBe(0);
    expect(await server.run("SELECT count(*) FROM public.kine", "kine")).toBe("1");
    for (const statement of [
        "TABLE kine",
        "CREATE TABLE public.own ()",
        "TABLE pg_authid",
        "SET ROLE quorum",
        "SET ROLE kine",
    ]) {
        await expect(as({ database: "kine" }, statement)).rejects.toThrow("permission denied");
    }
    for (const statement of [
        "CREATE TABLE public.own ()",
        "ALTER DATABASE postgres SET role = app",
    ]) {
        await expect(as({ database: "postgres" }, statement)).rejects.toThrow(
            /permission denied|must be owner/,
        );
    }
});

test("the pooler gives the owner its database, and neither its console nor another database or account", async () => {
    const users = bench.newFolder();
    const { name, namespace } = cluster.spec;
    await server.run("CREATE ROLE reader LOGIN PASSWORD 'first'");
    bench.api.putSecret(namespace, `${name}-users`, { reader: "first" });
    const writer = usersContainer(cluster, "users");
    expect((await scripts.run(writer, { "/run/pooler": users })).exitCode).toBe(0);
    const host = bench.address("pooler");
    const configuration = poolerConfiguration(cluster.spec, cluster.host, 6432)
        .replace("listen_addr = *", `listen_addr = ${host}`)
        .replace(/\/etc\/pooler\/\w+/g, "/quorum/certificates")
        .replaceAll("/server.", "/node.");
    // A query for passwords would run in the owner's database.
    expect(configuration).not.toMatch(/auth_(user|query)/);
    const mounts = {
        "/run/pooler": users,
        "/quorum/certificates": bench.certificates(`orders-pooler.${namespace}.svc.cluster.local`),
        "/quorum/pooler": bench.newFolder({ "writes.ini": configuration }),
    };
    const bouncer = await bench.start({
        image: pooler,
        command: ["pgbouncer", "/quorum/pooler/writes.ini"],
        mounts,
    });
    const pooled = (login: pg.ClientConfig, text = "SELECT session_user") =>
        as({ host, port: 6432, ...login }, text);
    await eventually("the pooler", 30, async () => (await pooled({}))[0] === "app");
    await expect(pooled({ database: "pgbouncer" }, "SHOW USERS")).rejects.toThrow("not allowed");
    await expect(pooled({ database: "kine" })).rejects.toThrow("no such database");
    await expect(pooled({ user: "quorum" })).rejects.toThrow("authentication failed");

    // The console is open to agents and jobs.
    const scene = new Scene({}, { cluster: { ...ORDERS, namespace } });
    const { pod } = scene.mount("credentials", { "patroni-password": cluster.password("patroni") });
    const trust = (text: string) =>
        scene.api.put("configmaps", "orders-pooler-certificates", { data: { "ca.crt": text } });
    trust(bench.authorityText);
    const admin = new Pooler(pod, {
        ...NETWORK,
        addressesOf: () => Promise.resolve([host]),
    });
    await admin.pause("writes");
    expect(await admin.isPaused("writes")).toBe(true);
    await admin.resume("writes");
    expect(await admin.isPaused("writes")).toBe(false);
    const account = { user: "reader", password: "first", database: "app", port: 6432 };
    await admin.logIn(host, account);
    trust(readFileSync(new Authority(scene.folder("another")).file("ca.crt"), "utf8"));
    await expect(admin.logIn(host, account)).rejects.toThrow("certificate");

    // It follows new passwords when the server has them, and keeps its clients.
    const follower = await scripts.start(usersContainer(cluster, "follow"), {
        "/run/pooler": users,
    });
    onTestFailed(() =>
        console.log(
            follower.output(),
            bouncer.output().slice(-3000),
            bouncer.output().slice(0, 900),
        ),
    );
    const logsIn = (user: string, password: string) => isAllowed(pooled({ user, password }));
    const connected = new pg.Client({ host, ...account, ssl: { rejectUnauthorized: false } });
    await connected.connect();
    bench.api.putSecret(namespace, `${name}-users`, { reader: "second" });
    const changed = { "servers.app-password": btoa('n"ew'), "servers.admin-password": btoa("new") };
    bench.api.put(`${namespace}/secrets/${name}-credentials`, { data: changed });
    await expect
        .poll(follower.output, { timeout: 60_000 })
        .toMatch(/stay as they are.*"quorum"[^]*stay as they are.*"reader"/);
    expect([await logsIn("reader", "first"), await logsIn("app", cluster.password("app"))]).toEqual(
        [true, true],
    );
    await server.run(`ALTER ROLE reader PASSWORD 'second'; ALTER ROLE app PASSWORD 'n"ew'; ALTER ROLE quorum PASSWORD 'new';
        SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename IN ('reader', 'app')`);
    for (const [user, password] of [
        ["reader", "second"],
        ["app", 'n"ew'],
    ] as const)
        await expect.poll(() => logsIn(user, password), { timeout: 30_000 }).toBe(true);
    expect(await logsIn("reader", "first")).toBe(false);
    await connected.query("SELECT 1");
    await connected.end();
    await follower.kill();
    await server.run(
        `ALTER ROLE app PASSWORD '${cluster.password("app")}'; ALTER ROLE quorum PASSWORD '${QUORUM.password}'`,
    );
});

test("a setting that ALTER SYSTEM overrides, or that waits for a restart, does not count as in force", async () => {
    const untaken = async () => {
        await server.run("SELECT pg_reload_conf(), pg_sleep(0.2)");
        const names = ["work_mem", "max_connections", "statement_timeout", "timezone"];
        return (await inSession("postgres", [UNTAKEN], names)).sort();
    };
    const add = (line: string) =>
        server.execute(["sh", "-c", "cat >>/quorum/data/pgdata/postgresql.conf"], `${line}\n`);
    await add("work_mem = 5MB\nstatement_timeout = 1h");
    expect(await untaken()).toEqual([]);
    await add("max_connections = 123");
    await server.run("ALTER SYSTEM SET work_mem = '6MB'");
    expect(await untaken()).toEqual(["max_connections", "work_mem"]);
});

test("the agent reports a setting that waits for a restart, and an archive_command that fails", async () => {
    await server.run(
        "ALTER SYSTEM SET archive_mode = on; ALTER SYSTEM SET archive_command = 'false'",
    );
    await server.run("SELECT pg_reload_conf(), pg_sleep(0.2)");
    const problems = async () => (await status()).problems!.map(({ what }) => what).join();
    expect(await problems()).toMatch(/wait for a restart of its server: archive_mode/);
    await server.container.kill();
    await server.start();
    await server.run("CREATE TABLE written (); SELECT pg_switch_wal()");
    await eventually("a failure of the command", 30, async () =>
        /^archive_command fails on \S+, the last time at \d\d:\d\d:\d\d UTC. Its disk keeps \d+ MB of WAL/.test(
            await problems(),
        ),
    );
});
