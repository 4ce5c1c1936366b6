// A MySQL server beside its running agent: restarts, the agent's commands, and its chores. The member is in no group, so the tests open
// the server for writes.
import { type Connection, createConnection } from "mysql2/promise";
import { writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { mysql } from "../../../components/engines/mysql/mysql.js";
import { boundBinaryLogs } from "../../../components/engines/mysql/pod/agent/chores.js";
import { tendEvents } from "../../../components/engines/mysql/pod/agent/events.js";
import type { Sql } from "../../../components/engines/mysql/pod/sql.js";
import { updateApplication } from "../../../components/engines/mysql/pod/jobs/application.js";
import { serverOf } from "../../../components/engines/mysql/pod/queries.js";
import type { Transactions } from "../../../components/engines/mysql/pod/transactions.js";
import { clusterLabels, objectNames } from "../../../components/plan/names.js";
import { PATHS } from "../../../components/pod/paths.js";
import { AGENT_PORT } from "../../../components/pod/plans.js";
import type { Container } from "../../harness/servers/container.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Scripts } from "../../harness/servers/scripts.js";
import { until } from "../../harness/servers/waiting.js";

const bench = new Bench();
// The agent's driver has no tables for this character set.
const cluster = new LocalCluster(bench, mysql, { settings: { character_set_server: "gbk" } });
const scripts = new Scripts(cluster);
const { server: serverPlan, agent: agentPlan, mounts, sockets: run } = scripts.member();

let [server, agent] = [] as Container[];
let root: Connection;
const sql = (async (statement) => (await root.query(statement))[0]) as Sql;
const quiet = () => undefined;

const logIn = (user: string) =>
    createConnection({ socketPath: `${run}/mysqld.sock`, user, password: cluster.password(user) });

async function connect(): Promise<void> {
    await until("the server", async () => (root = await logIn("root")));
    root.on("error", quiet);
    await sql("SET GLOBAL read_only = OFF");
}

const ask = (...words: string[]) =>
    scripts.run({ ...agentPlan, command: ["node", `${PATHS.program}/agent.js`, ...words] }, mounts);

beforeAll(async () => {
    [server, agent] = await scripts.startPod([serverPlan, agentPlan], mounts);
    await connect();
    await sql("CREATE DATABASE app");
    await sql("CREATE DATABASE quorum");
    await sql(`CREATE USER app IDENTIFIED BY '${cluster.password("app")}'`);
    await sql("GRANT ALL ON app.* TO app");
    await updateApplication(sql);
});
afterAll(() => bench.close());

test("the primary's agent updates the list of disabled events, on a server whose character set is gbk", async () => {
    await sql("INSERT INTO quorum.disabled_events VALUES ('app', 'dropped')");
    bench.api.put(`${cluster.spec.namespace}/endpointslices/${objectNames(cluster.spec).record}`, {
        endpoints: [{ addresses: [cluster.address] }],
    });
    await expect.poll(() => sql("TABLE quorum.disabled_events"), { timeout: 20_000 }).toEqual([]);
    expect(agent!.output()).not.toContain("could not");
});

test("an application can use named time zones, triggers, functions, and tables without a primary key", async () => {
    const app = await logIn("app");
    for (const statement of [
        "USE app",
        "SET time_zone = 'Europe/Berlin'",
        "CREATE TABLE counted (n INT)",
        "CREATE TRIGGER doubles BEFORE INSERT ON counted FOR EACH ROW SET NEW.n = 2 * NEW.n",
        "CREATE FUNCTION half(n INT) RETURNS INT DETERMINISTIC RETURN n DIV 2",
        "INSERT INTO counted VALUES (21)",
    ]) {
        await app.query(statement);
    }
    // A group accepts the row only with a primary key.
    const [rows] = await app.query("SELECT my_row_id AS id, n, half(n) AS half FROM counted");
    await app.end();
    expect(rows).toEqual([{ id: 1, n: 42, half: 21 }]);
});

test("the list of disabled events follows ALTER EVENT", async () => {
    const listedAfter = async (statement: string) => {
        await sql(statement);
        await tendEvents(sql, "a", quiet);
        return sql("SELECT event_name AS name FROM quorum.disabled_events");
    };
    expect(await listedAfter("CREATE EVENT app.tick ON SCHEDULE EVERY 1 DAY DO DO 1")).toEqual([]);
    expect(await listedAfter("ALTER EVENT app.tick DISABLE")).toEqual([{ name: "tick" }]);
    expect(await listedAfter("ALTER EVENT app.tick ENABLE")).toEqual([]);
});

test("a new primary enables the events that were listed as enabled, and none that has changed since", async () => {
    const create = (name: string, state = "") =>
        sql(`CREATE EVENT app.${name} ON SCHEDULE EVERY 1 DAY ${state} DO DO 1`);
    agent!.signal("SIGSTOP");
    for (const name of ["kept", "stopped"]) await create(name);
    await tendEvents(sql, "a", quiet);
    // A replica marks each event in this way, and keeps the time of the primary's statement.
    await sql(
        "SET timestamp = UNIX_TIMESTAMP((SELECT altered FROM quorum.enabled_events WHERE event_name = 'kept'))",
    );
    await sql("ALTER EVENT app.kept DISABLE ON REPLICA");
    await sql("SET timestamp = DEFAULT");
    await sql("ALTER EVENT app.stopped DISABLE ON REPLICA");
    await create("unlisted", "DISABLE ON REPLICA");
    await tendEvents(sql, "a", quiet);
    agent!.signal("SIGCONT");
    const enabled =
        "SELECT event_name AS name FROM information_schema.events WHERE status = 'ENABLED' ORDER BY 1";
    expect(await sql(enabled)).toEqual([{ name: "kept" }, { name: "tick" }]);
});

test("an update gives the application no right back", async () => {
    await sql("REVOKE DROP ON app.* FROM app");
    await updateApplication(sql);
    expect(await sql("SELECT drop_priv AS drops FROM mysql.db WHERE user = 'app'")).toEqual([
        { drops: "N" },
    ]);
});

test("binary logs are removed from a small disk when every member has applied them", async () => {
    const leftWith = async (applied: Transactions | undefined) => {
        const others = () => Promise.resolve([applied]);
        await boundBinaryLogs(sql, { free: 100, size: 100 }, others, quiet);
        return (await sql("SHOW BINARY LOGS")).length;
    };
    await sql("FLUSH BINARY LOGS");
    const { length } = await sql("SHOW BINARY LOGS");
    expect(await leftWith(undefined)).toBe(length);
    expect(await leftWith((await serverOf(sql)).executed)).toBe(1);
});

test("the command show-passwords prints the Secret with the passwords", async () => {
    const { name, namespace } = cluster.spec;
    const stored = bench.api.objects.get(`${namespace}/secrets/${name}-credentials`)!;
    expect(JSON.parse((await ask("show-passwords", "mysql")).output)).toEqual({
        apiVersion: "v1",
        kind: "Secret",
        type: "Opaque",
        metadata: { name: `${name}-credentials`, namespace, labels: clusterLabels(cluster.spec) },
        data: stored["data"],
    });
});

test("a second agent in the pod is refused", async () => {
    expect((await ask("run")).output).toContain("an agent seems to run in this pod");
});

test("the supervisor restarts the server inside of its container when the agent asks", async () => {
    writeFileSync(`${run}/restart`, "a test\n");
    await expect.poll(() => sql("DO 0").then(() => "runs", String)).not.toBe("runs");
    await connect();
    expect(server!.output()).toContain("mysqld is killed and started again: a test");
});

test("the agent outlives a killed container, whose server starts although another process has the id in its socket's lock", async () => {
    await server!.kill();
    expect((await fetch(`http://${cluster.address}:${AGENT_PORT}/alive`)).status).toBe(200);
    const holding = 'sleep 600 & echo $! >/run/mysqld/mysqld.sock.lock; exec "$@"';
    const command = ["bash", "-c", holding, "holding", ...serverPlan.command];
    server = await scripts.start({ ...serverPlan, command }, mounts);
    await connect();
    expect(await sql("SHOW DATABASES LIKE 'app'")).toHaveLength(1);
});
