// A MySQL member as its agent starts it: its settings, and the attacks of the application's user on the agent's work. The agent is killed
// after the start, and there is no replication: the tests open the server for writes, and call the agent's chore and its inspection.
import { type Connection, createConnection } from "mysql2/promise";
import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { script } from "../../../components/engines/engine.js";
import { resultContainers } from "../../../components/engines/result.js";
import { mysql } from "../../../components/engines/mysql/mysql.js";
import { tendEvents } from "../../../components/engines/mysql/pod/agent/events.js";
import { inspect } from "../../../components/engines/mysql/pod/agent/problems.js";
import { NETWORK, SESSION, using } from "../../../components/engines/mysql/pod/connection.js";
import type { Sql } from "../../../components/engines/mysql/pod/sql.js";
import type { MysqlJobPlan } from "../../../components/engines/mysql/pod/plans.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Scripts } from "../../harness/servers/scripts.js";
import { until } from "../../harness/servers/waiting.js";
import { given } from "../../unit/given.js";
import { MysqlScene } from "../../unit/engines/mysql/scene.js";

/** The server shows most of these values in another form. */
const SETTINGS = {
    ...{ default_time_zone: "+1:00", max_connections: "77", max_heap_table_size: "20000" },
    ...{ sort_buffer_size: "1M", join_buffer_size: "300001", max_join_size: "16g" },
    ...{ slow_query_log: "0", local_infile: "true", log_slow_slave_statements: "1" },
    ...{ long_query_time: "0.5", innodb_max_dirty_pages_pct: "80", open_files_limit: "1000" },
    ...{ sql_mode: "no_zero_date,Traditional", log_output: "TABLE,FILE", mandatory_roles: "" },
    ...{ optimizer_switch: "mrr=off,skip_scan=default", transaction_isolation: "1" },
    ...{ character_set_server: "UTF8MB4", init_connect: "SET @a = 'é, b'; DO 1", back_log: "0" },
    ...{ innodb_monitor_enable: "all", innodb_redo_log_capacity: "100000000" },
};
const bench = new Bench();
const clusterWith = (settings: object, name: string) =>
    new LocalCluster(bench, mysql, { name, namespace: name, replication: "async", settings });
const cluster = clusterWith(SETTINGS, "first");
const scripts = new Scripts(cluster);
/** The jobs of an update with other settings. Their cluster has no member. */
const updated = (settings: object) => new Scripts(clusterWith(settings, "next"));

const sockets = new Map<LocalCluster, string>();

/** Starts a member with empty data, and resolves to a connection as root. */
async function startMember(of: Scripts, local: LocalCluster): Promise<Connection> {
    const { server, agent, mounts, sockets: run } = of.member();
    // The server may open 2000 files, which is less than one test's settings need.
    const limited = ["bash", "-c", 'ulimit -n 2000 && exec "$@"', "limited", ...server.command];
    const containers = await of.startPod([{ ...server, command: limited }, agent], mounts);
    const login = {
        socketPath: `${run}/mysqld.sock`,
        user: "root",
        password: local.password("root"),
    };
    sockets.set(local, login.socketPath);
    let connection!: Connection;
    await until("the server", async () => (connection = await createConnection(login)));
    expect((await containers[1]!.kill()).output).toContain("an empty server was made");
    return connection;
}

/** The problems that the agent of a member would report, one a line. `certificates` is the folder that it has mounted. */
async function status(of = cluster, certificates = of.certificates): Promise<string> {
    const scene = new MysqlScene("async");
    scene.mount("certificates", { "node.crt": readFileSync(`${certificates}/node.crt`, "utf8") });
    scene.settings = (mysql.membership(of.facts).own as MysqlJobPlan).settings;
    const login = { user: "root", password: of.password("root") };
    const session = NETWORK.open({ socketPath: sockets.get(of)! }, login, SESSION, 30);
    const problems = await using(session, 30, (sql) =>
        inspect(sql, scene.ownServer(), scene.api.record),
    );
    return problems.map(({ what }) => what).join("\n");
}

let root: Connection;
let app: Connection;
const rowsOf = async (statement: string) => (await root.query(statement))[0];

beforeAll(async () => {
    root = await startMember(scripts, cluster);
    for (const statement of [
        "SET GLOBAL read_only = OFF",
        "CREATE DATABASE app",
        `CREATE USER app IDENTIFIED BY '${cluster.password("app")}'`,
        "GRANT ALL ON app.* TO app",
        "CREATE DATABASE quorum",
        `CREATE TABLE quorum.disabled_events (event_schema VARCHAR(64), event_name VARCHAR(64), PRIMARY KEY (event_schema, event_name))
            COLLATE utf8mb4_bin`,
    ]) {
        await root.query(statement);
    }
    app = await createConnection({
        socketPath: sockets.get(cluster)!,
        user: "app",
        password: cluster.password("app"),
    });
});
afterAll(async () => {
    for (const each of [root, app]) each.destroy();
    await bench.close();
});

test("a new member runs with its settings", async () => {
    const query = "SELECT @@global.time_zone AS zone, @@max_connections AS connections";
    expect(await rowsOf(query)).toEqual([{ zone: "+01:00", connections: 77 }]);
    expect(await status()).toBe("");
    expect((await scripts.upgradeCheck()).output).toContain("done: the members may be restarted");
});

// Each session keeps 1 MiB of the memory for temporary tables, and 16 sessions use it up.
test("queries with WITH work in 60 sessions at once", async ({ onTestFinished }) => {
    const login = {
        socketPath: sockets.get(cluster)!,
        user: "app",
        password: cluster.password("app"),
    };
    const query =
        "WITH RECURSIVE t (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t WHERE n < 3) SELECT MAX(n) AS most FROM t";
    for (let count = 0; count < 60; count++) {
        const session = await createConnection(login);
        onTestFinished(() => session.end());
        expect((await session.query(query))[0]).toEqual([{ most: 3 }]);
    }
});

test("the client stores text as the application reads it", async () => {
    const statement = "CREATE TABLE names AS SELECT 'Müller 東京' AS name";
    expect(
        await scripts.run({ command: script("client.sh", "--execute", statement) }),
    ).toMatchObject({ exitCode: 0 });
    expect(await rowsOf("SELECT name FROM app.names")).toEqual([{ name: "Müller 東京" }]);
    await root.query("DROP TABLE app.names");
});

test("the administrator can log in on a member only", async () => {
    const command = script(
        "client.sh",
        "--admin",
        "--skip-column-names",
        "--execute",
        "SELECT CURRENT_USER()",
    );
    const beside = { "/run/mysqld": dirname(sockets.get(cluster)!) };
    expect(await scripts.run({ command }, beside)).toEqual({
        exitCode: 0,
        output: "quorum_admin@%\n",
    });
    const elsewhere = await scripts.run({ command });
    expect(elsewhere.exitCode).toBe(1);
    expect(elsewhere.output).toContain("run this in the container mysql of a member");
});

test("the status names a member that has not loaded a renewed certificate", async () => {
    expect(await status(cluster, bench.certificates(cluster.host))).toMatch(
        /^\S+ has not loaded the newest certificate, and its own ends at \w+ .* GMT$/,
    );
});

test("a value that the server would change is refused", async () => {
    const settings = { wait_timeout: "0", innodb_io_capacity: "5" };
    expect((await updated(settings).upgradeCheck()).output).toContain(
        "REFUSED: MySQL would change these settings: 'innodb_io_capacity' would be 100 and not 5; 'wait_timeout' would be 1 and not 0.",
    );
});

test("a word that is no boolean is refused", async () => {
    const settings = { slow_query_log: "yes", innodb_print_all_deadlocks: "enabled" };
    expect((await updated(settings).upgradeCheck()).output).toContain(
        "settings: 'innodb_print_all_deadlocks' would be OFF and not enabled (write ON or OFF); 'slow_query_log' would be OFF and not yes",
    );
});

test("the status names each value that differs from the running server's", async () => {
    const others = {
        ...{ sort_buffer_size: "2097152", slow_query_log: "ON", local_infile: "OFF" },
        ...{ long_query_time: "0.25", sql_mode: "NO_ZERO_DATE", log_output: "FILE" },
        ...{ optimizer_switch: "mrr=on", max_heap_table_size: "18432", time_zone: "+01:30" },
        mandatory_roles: "reader",
    };
    const set = (name: string, value: string) =>
        root.query(`SET GLOBAL ${name} = ${/^[\d.]+$/.test(value) ? value : `'${value}'`}`);
    const query = "SELECT variable_name, variable_value FROM performance_schema.global_variables";
    const before = new Map((await root.query({ sql: query, rowsAsArray: true }))[0] as []);
    for (const [name, value] of Object.entries(others)) await set(name, value);
    const said = await status();
    for (const name of Object.keys(others)) await set(name, before.get(name) as string);
    expect(said).toContain("; sort_buffer_size is '2097152' and not '1M'; ");
    expect(said.match(/\w+(?= is ')/g)!.sort()).toEqual(
        Object.keys(others)
            .map((name) => name.replace("time_zone", "default_$&"))
            .sort(),
    );
    expect(await status()).not.toContain("other values");
});

test("a value of SET PERSIST shows in the status, and refuses the update", async () => {
    await root.query("SET PERSIST max_connections = 88, time_zone = '+03:00'");
    expect(await status()).toContain(
        "has other values than quorum:settings, by SET PERSIST: max_connections, time_zone",
    );
    expect((await scripts.upgradeCheck()).output).toMatch(
        /REFUSED: \S+ would ignore quorum:settings for max_connections, time_zone, which SET PERSIST has set there/,
    );
    await root.query("RESET PERSIST");
    expect((await scripts.upgradeCheck()).exitCode).toBe(0);
});

/** Runs the agent's chore as root. `before` runs before each of its statements. Resolves to its log. */
async function tend(before: (statement: string) => Promise<unknown> = () => Promise.resolve()) {
    const said: string[] = [];
    const sql = (async (statement) => (await before(statement), rowsOf(statement))) as Sql;
    await root.query(SESSION);
    await tendEvents(sql, "a", (text) => said.push(text));
    await root.query("SET NAMES utf8mb4");
    return said;
}
/** The rest of CREATE EVENT, for an event as a new primary has it. */
const MARKED = "ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DISABLE ON REPLICA DO DO 1";
const EVENTS = `SELECT event_schema AS db, event_name AS name, definer AS definer, event_definition AS body, status AS status
    FROM information_schema.events ORDER BY 2`;
const dropEvents = async () => {
    for (const statement of ["DROP DATABASE app", "CREATE DATABASE app"])
        await root.query(statement);
};

test("the application cannot put its code into the event of another account while the agent enables it", async () => {
    // MySQL itself protects the events of accounts with SYSTEM_USER, such as root.
    await root.query("CREATE USER reports");
    await root.query("GRANT SELECT, EVENT ON *.* TO reports");
    await root.query(`CREATE DEFINER = reports EVENT app.imported ${MARKED}`);
    await app.query("SET lock_wait_timeout = 1");
    const attack = "ALTER EVENT app.imported DO INSERT INTO app.stolen TABLE kine.kine";
    await tend(
        async (statement) =>
            statement.startsWith("ALTER") && app.query(attack).catch(() => undefined),
    );
    expect(await rowsOf(EVENTS)).toEqual([
        { db: "app", name: "imported", definer: "reports@%", body: "DO 1", status: "ENABLED" },
    ]);
    // The lock has ended.
    await app.query("DROP EVENT app.imported");
});

test("names with tabs, line breaks and backticks stay names", async () => {
    await dropEvents();
    const name = "a\troot@localhost\n` DO GRANT ALL ON *.* TO app; -- é";
    await app.query(`CREATE EVENT app.\`${name.replaceAll("`", "``")}\` ${MARKED}`);
    expect(await status()).toMatch(/^event app\.a%09root.*%0A.* does not run on the primary$/m);
    await tend();
    expect(await rowsOf(EVENTS)).toEqual([
        { db: "app", name, definer: "app@%", body: "DO 1", status: "ENABLED" },
    ]);
    expect(await status()).not.toContain("event");
});

test("a name that ends a backtick in gbk is not read as SQL, and the status shows its event", async () => {
    await dropEvents();
    // In gbk, the UTF-8 of this name is the name of the second event, a backtick, and SQL.
    const name = "中` RENAME TO quorum.planted #";
    const bytes = Buffer.from("中`").toString("hex");
    const [[decoy]] = (
        await app.query({ sql: `SELECT CONVERT(X'${bytes}' USING gbk)`, rowsAsArray: true })
    )[0] as [[string]];
    await app.query(`CREATE EVENT app.\`${decoy}\` ${MARKED.replace(" ON REPLICA", "")}`);
    await app.query(`CREATE EVENT app.\`${name.replace("`", "``")}\` ${MARKED}`);
    // The client's character set is stored by each ALTER EVENT. These are the bytes of the first character in gbk.
    const alter = String.raw`ALTER EVENT app.\x60\xd6\xd0\x60\x60${name.slice(2)}\x60 DISABLE ON REPLICA`;
    const client = `printf '${alter}' | bash /quorum/scripts/client.sh --default-character-set=gbk`;
    expect(await scripts.run({ command: ["bash", "-c", client] })).toEqual({
        exitCode: 0,
        output: "",
    });
    const said = await tend();
    expect(
        await rowsOf(
            `SELECT event_name FROM information_schema.events WHERE event_schema <> 'app'`,
        ),
    ).toEqual([]);
    expect(said).toEqual([
        expect.stringContaining("stays disabled: its name or definer is not ASCII"),
    ]);
    expect(await status()).toMatch(/event app\..*planted # does not run on the primary/);
    // During a migration, all events wait for the cutover.
    await root.query("CREATE TABLE quorum.origin (id INT PRIMARY KEY)");
    expect(await status()).not.toContain("does not run");
    await root.query("DROP TABLE quorum.origin");
});

test("the application gets no right from Kine's job, and reads neither Kine's table nor an account", async () => {
    await root.query("CREATE TABLE app.`kine\n; GRANT ALL ON *.* TO app` (id INT PRIMARY KEY)");
    expect((await scripts.kineJob()).output).toContain("done: database kine");
    await status();
    for (const table of ["kine.kine", "mysql.user", "quorum.disabled_events"]) {
        await expect(app.query(`TABLE ${table}`)).rejects.toThrow("denied");
    }
    const [grants] = await app.query({ sql: "SHOW GRANTS", rowsAsArray: true });
    expect(grants).toEqual([
        ["GRANT USAGE ON *.* TO `app`@`%`"],
        ["GRANT ALL PRIVILEGES ON `app`.* TO `app`@`%`"],
    ]);
});

test("a value that the server changes at its start fails the update, and the cluster keeps running", async () => {
    const settings = {
        innodb_io_capacity: "3000",
        innodb_io_capacity_max: "1000",
        innodb_page_cleaners: "8",
        max_connections: "5000",
        table_open_cache: "9000",
    };
    const other = clusterWith(settings, "other");
    const of = new Scripts(other);
    const admin = await startMember(of, other);
    await admin.query("SET GLOBAL read_only = OFF");
    await admin.query("CREATE DATABASE quorum");
    const { name } = of.facts.first;
    const update = async (facts = of.facts) => {
        const [program] = resultContainers(mysql, facts, false);
        const plan = { ...(JSON.parse(program!.plan!) as object), timeout: 1, isOpen: false };
        return (await of.run({ ...program!, plan: JSON.stringify(plan) })).output;
    };
    const said =
        "innodb_io_capacity is '1000' and not '3000'; innodb_page_cleaners is '1' and not '8'; " +
        "max_connections is '1190' and not '5000'; table_open_cache is '400' and not '9000'";
    expect(await update()).toContain(`does not hold. ${name} has other settings: ${said}.`);
    expect(await status(other)).toContain(`has other values than quorum:settings: ${said}`);
    await admin.query("CREATE DATABASE written");
    await admin.query("SET GLOBAL innodb_io_capacity = 500");
    expect(await update()).toContain("has other settings: innodb_io_capacity is '500'");
    // The update of other settings has not reached this member yet.
    const next = { ...settings, innodb_io_capacity: "2000" };
    const facts = given(mysql).facts({ ...other.spec, settings: next });
    expect(await update(facts)).toContain(`${name} has not restarted with quorum:settings`);
    admin.destroy();
});
