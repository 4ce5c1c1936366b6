// What MySQL 8.0 prints or accepts in another way than the new cluster, and a defect of all releases. The cases are from public reports.
// The first three tests are the steps of one migration.
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, expect } from "vitest";
import { PREVIOUS_MYSQL } from "../../../../sandbox/images/mysql.js";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench, hurry } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";
import { testUnless } from "../../../harness/pods/skipped.js";
import { NO_MICROMAMBA } from "../../../harness/lacks.js";
import { DELETIONS, ORDERS } from "../../mysql/stored.js";
import { until } from "../../../harness/servers/waiting.js";
import { Move } from "./move.js";

const test = testUnless(NO_MICROMAMBA);

const bench = new Bench();
afterAll(() => bench.close());

let move: Move;

test("a DELETE of a parent and its child, and a view with NOT EXISTS, follow; a foreign key to no unique key needs its setting", async () => {
    const old = await Server.old(bench, "mysql-8.0");
    // The table `large` is too large to be read again by chance.
    await old.run(`CREATE DATABASE shop; USE shop; ${ORDERS};
        CREATE VIEW unused AS SELECT id, '(not exists(' AS t FROM orders o WHERE NOT EXISTS (SELECT 1 FROM items WHERE o = o.id AND NOT EXISTS (SELECT 1 FROM orders));
        CREATE TABLE versions (id INT, n INT, PRIMARY KEY (id, n));
        CREATE TABLE uses (id INT PRIMARY KEY, CONSTRAINT loose FOREIGN KEY (id) REFERENCES versions (id));
        CREATE TABLE large (id INT PRIMARY KEY, a INT, q DOUBLE AS (a / 7) STORED);
        CREATE TABLE n (i INT PRIMARY KEY); INSERT INTO n WITH RECURSIVE r (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM r WHERE i < 899) TABLE r;
        INSERT INTO large (id) SELECT 2 + a.i * 900 + b.i FROM n a, n b; CREATE TABLE zz (id INT PRIMARY KEY)`);
    move = new Move(bench, old);
    await move.start();
    await move.follow();
    await old.run(DELETIONS, "shop");
    await move.arrives("TABLE items").toHaveLength(1);
    expect((await move.cutOver()).output).toContain(
        "(1) the foreign keys loose refer to columns that are no unique key",
    );
    await move.member.run("SET GLOBAL restrict_fk_on_non_standard_key = OFF");
});

test("a quotient that the new release computes differently after its table was compared refuses the cutover, or the result names the table", async () => {
    const writer = await move.connect("old");
    await writer.query("BEGIN; INSERT INTO zz VALUES (1)");
    const cutover = move.cutOver();
    const waiting =
        "SELECT 1 FROM performance_schema.metadata_locks WHERE object_name = 'zz' AND lock_status = 'PENDING'";
    await until("the comparison", async () => (await move.ask("old", waiting)).length);
    await writer.query(
        "SET div_precision_increment = 20; INSERT INTO large (id, a) VALUES (1, 1); COMMIT",
    );
    const { exitCode, output } = await cutover;
    expect(output).toMatch(/REFUSED.*large|the last writes to large were NOT compared/);
    if (exitCode !== 0) await move.ask("old", "DROP TABLE large");
});

test("after the cutover, the applier is strict again, and the referenced table can be altered", async () => {
    succeeded(await move.cutOver());
    const statements = "ALTER TABLE versions ADD KEY (n); SELECT @@global.replica_exec_mode";
    expect(await move.member.run(statements, "shop")).toBe("STRICT");
    await move.stop();
});

test("schema changes follow into MySQL 8.4, whose channel refuses them", async () => {
    const old = await Server.old(bench, "mysql-8.0");
    await old.run(`CREATE DATABASE shop; USE shop; CREATE TABLE t (id INT PRIMARY KEY); CREATE USER dev; GRANT ALL ON shop.* TO dev;
        CREATE DEFINER = dev VIEW previous AS SELECT 1`);
    // The build of conda-forge has other defaults.
    const settings = { character_set_server: "utf8mb4", collation_server: "utf8mb4_0900_ai_ci" };
    move = new Move(bench, old, {}, settings, PREVIOUS_MYSQL);
    await move.start();
    await move.follow();
    await old.run(
        `ALTER TABLE t ADD n INT; CREATE TABLE added (id INT PRIMARY KEY); INSERT INTO added VALUES (1); INSERT INTO t VALUES (1, 2);
        DROP VIEW previous; ALTER DATABASE shop COLLATE utf8mb4_bin; CREATE DEFINER = dev VIEW v AS SELECT n FROM t`,
        "shop",
    );
    await move.arrives("SELECT LEFT(@@version, 3), n FROM v, added").toEqual([["8.4", 2]]);
    succeeded(await move.cutOver());
    await move.stop();
});

test("a transaction that is too large for the group is reported with its remedy", async () => {
    const old = await Server.old(bench, "mysql-8.0");
    await old.run(
        "CREATE DATABASE shop; CREATE TABLE shop.ballast (n INT PRIMARY KEY, pad MEDIUMTEXT)",
    );
    move = new Move(bench, old);
    await move.start();
    await move.follow();
    await move.ask(
        "old",
        `INSERT INTO ballast WITH RECURSIVE t (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t WHERE n < 700) SELECT n, REPEAT('a', 100000) FROM t`,
    );
    const remedy = /too large for the group: raise quorum:resources.memory/;
    await move.soon(() => move.status()).toMatch(remedy);
    // The report stays, for several rounds of the follower.
    for (let look = 0; look < 12; look++) {
        if (look % 4 === 0) hurry(move.follower);
        await pause(500);
        expect(move.status()).toMatch(remedy);
    }
});
