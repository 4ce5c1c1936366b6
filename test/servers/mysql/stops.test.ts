// Planned stops in a real group of two servers, of which the first has an asynchronous replica. The agent's code runs in this process.
// With QUORUM_TABLE_MB, the schema change rebuilds a table of that size.
import { randomInt, randomUUID } from "node:crypto";
import { afterAll, beforeAll, expect, test } from "vitest";
import { mysql } from "../../../components/engines/mysql/mysql.js";
import { OwnServer } from "../../../components/engines/mysql/pod/agent/own-server.js";
import { agentVerbs } from "../../../components/engines/mysql/pod/agent/verbs.js";
import {
    ASKING_SESSION,
    NETWORK,
    SESSION,
    using,
} from "../../../components/engines/mysql/pod/connection.js";
import { serverOf } from "../../../components/engines/mysql/pod/queries.js";
import { openTransactionsOf } from "../../../components/engines/mysql/pod/sessions.js";
import { runAll, type Sql } from "../../../components/engines/mysql/pod/sql.js";
import { standingOf } from "../../../components/engines/mysql/pod/standing.js";
import { stop } from "../../../components/pod/agent/main.js";
import { memberAt } from "../../../components/pod/pod.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Server } from "../../harness/servers/servers.js";
import { soon, until } from "../../harness/servers/waiting.js";
import { longestGap, podIn } from "../stops.js";

const TABLE_MB = Number(process.env["QUORUM_TABLE_MB"] ?? 0);
const bench = new Bench(TABLE_MB > 0 ? "/var/tmp" : undefined);
const clusters = ["a", "b", "c"].map((zone) => new LocalCluster(bench, mysql, { zones: [zone] }));
const [A, B, C] = clusters.map(({ facts }) => facts.first.name) as [string, string, string];
const servers = new Map<string, Server>();
const login = { user: "root", password: clusters[0]!.password("root") };

const socketOf = (member: string) => ({ socketPath: `${servers.get(member)!.sockets}/mysql.sock` });
const on = <T>(member: string, work: (sql: Sql) => Promise<T>, first = SESSION) =>
    using(NETWORK.open(socketOf(member), login, first, 30), undefined, work);
const run = (member: string, ...statements: string[]) =>
    on(member, (sql) => runAll(sql, statements));
const standing = (member: string) =>
    on(member, (sql) => standingOf(sql, member !== C), ASKING_SESSION);
const primary = async () => ((await standing(A)).role === "primary" ? A : B);

/** Runs the preStop hook of a member of the group, and resolves to the agent's log. */
async function preStop(name: string): Promise<string> {
    const scene = podIn(clusters[0]!, { members: [A, B], primary: name });
    const settings = { values: {}, optionFile: "" };
    const member = scene.member(name, { isGroup: true, settings, serverId: 1, run: scene.root });
    const own = new OwnServer(member, {
        ...NETWORK,
        open: (to, _, ...rest) =>
            NETWORK.open(socketOf("host" in to ? memberAt(to.host) : name), login, ...rest),
    });
    await stop(member, agentVerbs(own));
    return scene.output;
}

/** Any member may take it, like the write Service. */
const write = () =>
    Promise.any([A, B].map((each) => run(each, "INSERT INTO app.acks VALUES ()"))).then(() => true);

/** For the servers, the next statement has begun that long ago. */
const SINCE_TEN_MINUTES = "SET timestamp = UNIX_TIMESTAMP() - 600";

/** It takes seconds on few rows, because each gets a checksum of 4 MB. */
const slowly = (table: string) =>
    `ALTER TABLE app.${table} ADD c${randomInt(1e9)} CHAR(128) AS (SHA2(REPEAT(CONCAT(LEFT(text, 0), "ab"), 2e6), 512)) STORED`;
const rows = (table: string, count: number, text = "''") => [
    "SET cte_max_recursion_depth = 1000000",
    `INSERT INTO app.${table} (text) WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count}) SELECT ${text} FROM n`,
];
const caughtUp = async (member: string) => {
    const [{ text } = { text: "" }] = await on(await primary(), (sql) =>
        sql<{ text: string }>("SELECT @@gtid_executed AS text"),
    );
    await run(member, `SELECT WAIT_FOR_EXECUTED_GTID_SET('${text}')`);
};

beforeAll(async () => {
    const [group, port] = [randomUUID(), randomInt(20_000, 30_000)];
    const start = async (cluster: LocalCluster, at: number) => {
        const server = await Server.empty(
            cluster,
            `SET sql_log_bin = 0; CREATE USER other IDENTIFIED BY 'other'; GRANT ALL ON *.* TO other;
            ALTER USER root@localhost IDENTIFIED BY '${login.password}'`,
            ...[`--server-id=${at + 1}`, `--report-host=${cluster.memberHost}`],
            "--plugin-load-add=mysql_clone.so;group_replication.so",
            "--performance-schema-consumer-events-stages-current",
            `--group-replication-group-name=${group}`,
            `--group-replication-local-address=127.0.0.1:${port + at}`,
            `--group-replication-group-seeds=127.0.0.1:${port}`,
            "--group-replication-ip-allowlist=127.0.0.1",
            "--group-replication-recovery-use-ssl",
            "--group-replication-start-on-boot=OFF",
        );
        servers.set(cluster.facts.first.name, server);
    };
    await Promise.all(clusters.map(start));
    const joining = "START GROUP_REPLICATION USER='other', PASSWORD='other'";
    await run(A, "SET GLOBAL group_replication_bootstrap_group = ON", joining);
    await run(B, joining);
    await run(
        C,
        `CHANGE REPLICATION SOURCE TO SOURCE_HOST='${clusters[0]!.memberHost}', SOURCE_USER='other', SOURCE_PASSWORD='other', SOURCE_SSL=1, SOURCE_AUTO_POSITION=1`,
        ...(TABLE_MB > 0 ? [] : ["START REPLICA"]),
        "SET GLOBAL super_read_only = ON",
    );
    await until("the group", async () => (await standing(B)).role === "replica");
    const tables = ["acks", "orders", "large"].map(
        (table) => `CREATE TABLE app.${table} (id INT AUTO_INCREMENT PRIMARY KEY, text TEXT)`,
    );
    await run(
        A,
        "CREATE DATABASE app",
        ...tables,
        ...rows("orders", 200),
        ...rows("large", 50_000),
    );
    for (let size = 0; size < TABLE_MB; size += 20) {
        await run(A, ...rows("orders", 2780, "REPEAT(UUID(), 200)"));
    }
    await caughtUp(B);
}, 1_500_000);
afterAll(() => bench.close());

test("a primary that is told to stop after a schema change goes on until the replica has repeated it", async () => {
    await (TABLE_MB > 0
        ? run(A, "ALTER TABLE app.orders FORCE, LOCK=NONE")
        : run(A, SINCE_TEN_MINUTES, slowly("orders")));
    let log = "";
    const repeats = { kind: "schema change", what: "repeats a schema change of app.orders" };
    const [gap] = await Promise.all([
        longestGap(write, async () => (log = await preStop(A))),
        TABLE_MB > 0 || soon(() => standing(C)).toMatchObject({ role: "replica", work: [repeats] }),
        // From the first second on, so that the disruption budget refuses an eviction.
        ...(TABLE_MB > 0 ? [] : [B, C]).map((member) =>
            soon(
                async () => (await on(member, serverOf, ASKING_SESSION)).secondsBehind,
            ).toBeGreaterThan(599),
        ),
    ]);
    expect(gap).toBeLessThan(3);
    expect(log).toContain(`${A} goes on until this has ended: ${B} ${repeats.what} (for `);
    expect(await primary()).toBe(B);
});

test("a primary that is told to stop ends a schema change that the replica could not repeat in time", async () => {
    const leader = await primary();
    const altering = run(leader, SINCE_TEN_MINUTES, slowly("large")).catch(String);
    await soon(async () => (await standing(leader)).work[0]?.what).toMatch(
        /^runs a schema change of app.large in connection \d+$/,
    );
    let log = "";
    const gap = await longestGap(write, async () => (log = await preStop(leader)));
    expect(gap).toBeLessThan(3);
    expect(log).toContain("the schema change of app.large is ended");
    expect(await altering).toContain("Query execution was interrupted");
    expect(await primary()).not.toBe(leader);
});

test("a primary that is told to stop ends long transactions, and holds no other write back for them", async () => {
    const leader = await primary();
    await caughtUp(leader === A ? B : A);
    const open = (...statements: string[]) =>
        run(leader, "BEGIN", ...statements).then(() => "committed", String);
    const old = open("UPDATE app.orders SET text = 'x' WHERE id = 1", "DO SLEEP(25)", "COMMIT");
    await soon(() => on(leader, openTransactionsOf)).toHaveLength(1);
    const young = open(
        "SELECT * FROM app.orders WHERE id = 2 FOR UPDATE",
        "DO SLEEP(25)",
        "COMMIT",
    );
    let log = "";
    expect(await longestGap(write, async () => (log = await preStop(leader)))).toBeLessThan(3);
    expect(log).toMatch(
        /the transaction of root@localhost \(connection \d+, open for \d+ s\) is ended/,
    );
    expect([await old, await young]).not.toContain("committed");
    expect(await primary()).not.toBe(leader);
});

test("a replica whose applier waits for a lock cannot take over", async () => {
    const leader = await primary();
    const replica = leader === A ? B : A;
    await caughtUp(replica);
    expect(await standing(replica)).toEqual({ role: "replica", work: [] });
    await on(replica, async (sql) => {
        await sql("LOCK TABLES app.acks READ");
        await run(leader, "ALTER TABLE app.acks COMMENT 'waits'");
        await soon(() => standing(replica)).toEqual({
            role: "replica",
            work: [],
            delay: expect.stringMatching(/has not applied|s behind/) as string,
        });
    });
});

test("both ends of a copy say so", async () => {
    const donor = `'${clusters[0]!.memberHost}':3306`;
    const copying = run(
        C,
        `SET GLOBAL super_read_only = OFF, GLOBAL clone_max_data_bandwidth = 1, GLOBAL clone_valid_donor_list = ${donor.replace("':3306", ":3306'")}`,
        `CLONE INSTANCE FROM other@${donor} IDENTIFIED BY 'other' DATA DIRECTORY = '/quorum/data/copy'`,
    ).catch(String);
    await soon(() => standing(A)).toMatchObject({ work: [{ kind: "gives a copy" }] });
    await soon(() => standing(C)).toMatchObject({
        work: [{ kind: "gets a copy", percent: expect.any(Number) as number }],
    });
    expect([(await on(A, serverOf)).givesCopy, (await on(C, serverOf)).givesCopy]).toEqual([
        true,
        false,
    ]);
    await servers.get(C)!.container.kill();
    await copying;
});
