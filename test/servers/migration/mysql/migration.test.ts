// A migration from MySQL 8.0 into a group of one member, while clients write. The tests of this file are the steps of one migration.
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, expect } from "vitest";
import { startWriters, type Writers } from "../../../harness/servers/drivers.js";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";
import { testUnless } from "../../../harness/pods/skipped.js";
import { NO_MICROMAMBA } from "../../../harness/lacks.js";
import { until } from "../../../harness/servers/waiting.js";
import { LIMIT, Move } from "./move.js";

const test = testUnless(NO_MICROMAMBA);

const bench = new Bench();
let move: Move;
let writers: Writers;

beforeAll(async () => {
    const old = await Server.old(bench, "mysql-8.0", "--log-bin-trust-function-creators=ON");
    await old.run(
        "CREATE DATABASE `My-shop`; CREATE DATABASE other; CREATE TABLE other.t (id INT PRIMARY KEY)",
    );
    await old.run(readFileSync(`${import.meta.dirname}/shop.sql`, "utf8"), "My-shop");
    await old.run(
        `CREATE TABLE links (id INT PRIMARY KEY, a INT, b INT, c INT, CONSTRAINT first FOREIGN KEY (a) REFERENCES links (id),
            FOREIGN KEY (b) REFERENCES links (id), CONSTRAINT third FOREIGN KEY (c) REFERENCES links (id))`,
        "My-shop",
    );
    move = new Move(bench, old, { database: "My-shop" });
    writers = await startWriters("mysql", {
        host: old.address,
        user: "owner",
        password: "owner",
        database: "My-shop",
    });
    await move.start();
    await move.follow();
});

afterAll(async () => {
    await Promise.all([bench.close(), writers.stop()]);
});

const arrives = (query: string, rows: unknown[][]) => move.arrives(query).toEqual(rows);

test("nobody but the replication writes to the new cluster", async () => {
    await expect(move.ask("new", "DELETE FROM visits")).rejects.toThrow(/read only mode/);
});

test("changes of the schema, cascades and XA transactions are followed", async () => {
    await move.ask(
        "old",
        `ALTER TABLE customers ADD COLUMN score FLOAT DEFAULT 1.5, ADD KEY (score);
        ALTER TABLE visits ADD PARTITION (PARTITION p2022 VALUES LESS THAN (2023));
        CREATE TABLE later (id INT PRIMARY KEY, state VARCHAR(5) DEFAULT 'new' CHECK (state <> '')); RENAME TABLE later TO renamed;
        DELETE FROM customers WHERE id = 4;
        XA START 'a'; INSERT INTO other.t VALUES (1); XA END 'a'; XA PREPARE 'a'; XA COMMIT 'a';
        XA START 'b'; INSERT INTO renamed (id) VALUES (1); XA END 'b'; XA PREPARE 'b'; XA COMMIT 'b'`,
    );
    await move.ask(
        "old",
        "CREATE VIEW states AS SELECT DISTINCT state FROM renamed WHERE state <> 'x'",
        "owner",
        "owner",
    );
    await arrives("SELECT state, (SELECT COUNT(*) FROM orders) FROM states", [["new", "2"]]);
});

test("indexes that the old server has made for foreign keys go when it replaces them", async () => {
    await move.ask(
        "old",
        `ALTER TABLE links ADD INDEX better (a, id), ADD INDEX (b, id), DROP FOREIGN KEY third;
        ALTER TABLE links ADD CONSTRAINT fourth FOREIGN KEY (c) REFERENCES links (id)`,
    );
    await arrives(
        `SELECT index_name, COUNT(*) FROM information_schema.statistics WHERE table_name = 'links' GROUP BY 1 ORDER BY 1`,
        [
            ["b", "2"],
            ["better", "2"],
            ["fourth", "1"],
            ["PRIMARY", "1"],
        ],
    );
});

test("statements with the old database's name or a newly reserved word are followed", async () => {
    const [table, ghost] = ["`My-shop`.`tools`", "`My-shop`.`_tools_gho`"];
    // gh-ost names the database in every statement. The server parses those of other databases too, before it filters them.
    await move.ask(
        "old",
        `CREATE TABLE tools (id INT PRIMARY KEY, library INT COMMENT 'library \`My-shop\`.x'); INSERT INTO tools VALUES (1, 1); FLUSH LOGS;
        USE other; CREATE TABLE library (id INT PRIMARY KEY);
        create /* gh-ost */ table ${ghost} like ${table}; alter /* gh-ost */ table ${ghost} ADD x INT AFTER id;
        INSERT INTO ${ghost} (id, library) SELECT * FROM ${table};
        rename /* gh-ost */ table ${table} to \`My-shop\`._tools_del, ${ghost} to ${table};
        INSERT INTO ${table} VALUES (2, 3, 4); DROP TABLE \`My-shop\`._tools_del`,
    );
    await arrives("SELECT * FROM tools", [
        [1, null, 1],
        [2, 3, 4],
    ]);
});

test("a statement that the new release cannot run is named, and the remedy works", async () => {
    const procedure = (name: string) =>
        `CREATE DEFINER=owner PROCEDURE lend() SELECT 'secret' AS ${name}`;
    await move.ask("old", procedure("library"), "owner", "owner");
    await move.ask("old", "DROP PROCEDURE lend; DELETE FROM tools");
    const message =
        /cannot run the statement "(.*?)" \((.*?)\).*accepts: (.*)<statement>.*run (SHOW .*?'origin')/;
    await move.soon(move.follower.output).toMatch(message);
    const [, beginning, reason, remedy, query] = message.exec(move.follower.output())!;
    expect(beginning).toBe("CREATE DEFINER=`owner`@`%` PROCEDURE `lend`() SELECT '...' AS library");
    expect(reason).toBe("a syntax error in this release");
    expect(await move.member.run(query!)).toContain("'secret' AS library");
    await until("the remedy", () =>
        move.member.run(remedy! + procedure("`library`")).then(() => true),
    );
    await arrives("SELECT COUNT(*) FROM tools", [["0"]]);
});

test("a transaction above the group's limit is followed", async () => {
    await move.ask(
        "old",
        `CREATE TABLE ballast (n INT PRIMARY KEY, pad VARCHAR(500)); SET cte_max_recursion_depth=100000;
        INSERT INTO ballast WITH RECURSIVE t (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t WHERE n < 40000) SELECT n, REPEAT('a', 400) FROM t;
        UPDATE ballast SET pad = REPEAT('b', 400)`,
    );
    await arrives("SELECT COUNT(*) FROM ballast WHERE pad LIKE 'b%'", [["40000"]]);
});

test("routines of other databases stay there, and changes of accounts and of root's programs come along", async () => {
    await move.ask(
        "old",
        `CREATE PROCEDURE other.p() DO 1; DROP PROCEDURE other.p; CREATE EVENT other.e ON SCHEDULE EVERY 1 DAY DO DO 1;
        CREATE USER late IDENTIFIED BY 'first'; ALTER USER late IDENTIFIED BY 'late'; GRANT EXECUTE ON *.* TO late; FLUSH PRIVILEGES;
        CREATE TRIGGER first BEFORE INSERT ON customers FOR EACH ROW PRECEDES lowering SET NEW.email = TRIM(NEW.email);
        CREATE FUNCTION whom() RETURNS TEXT NO SQL RETURN CURRENT_USER()`,
    );
    await move.old.run("CREATE VIEW of_root AS SELECT CURRENT_USER() AS who", "My-shop");
    await arrives("SELECT whom(), who FROM of_root", [["shop@%", "shop@%"]]);
    await move.arrives("SELECT whom()", "late", "late").toEqual([["shop@%"]]);
});

test("an event that is created during the follow runs only on the old server", async () => {
    await move.ask(
        "old",
        `CREATE TABLE ticks (id CHAR(36) PRIMARY KEY, server INT);
        CREATE EVENT ticking ON SCHEDULE EVERY 1 SECOND DO INSERT INTO ticks VALUES (UUID(), @@server_id); ALTER EVENT nightly COMMENT 'altered'`,
        "owner",
        "owner",
    );
    await arrives("SELECT COUNT(*) > 0 FROM ticks", [["1"]]);
    // The agent must leave the events alone even if the database is open.
    await move.ask("new", "ALTER SCHEMA shop READ ONLY = 0");
    await move.doChores();
    expect(
        await move.ask(
            "new",
            "SELECT event_name FROM information_schema.events WHERE status = 'ENABLED'",
        ),
    ).toEqual([]);
    await move.ask(
        "old",
        "ALTER EVENT ticking ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01'",
        "owner",
        "owner",
    );
});

test("the cutover ends open transactions, loses no acknowledged write, and leaves equal rows", async () => {
    // This uses up ids.
    await move.ask("old", "BEGIN; INSERT INTO orders (customer) VALUES (1), (1), (1); ROLLBACK");
    const idle = await Promise.all([move.connect("old"), move.connect("new")]);
    for (const connection of idle) await connection.query("BEGIN; SELECT COUNT(*) FROM keyless");
    const output = succeeded(await move.cutOver());
    await writers.stop();
    expect(output).toMatch(/Writes were not possible for [\d.]+ s/);
    expect(output).toContain("types have rows that are too large for an update");
    expect(writers.missingIn(await move.ask("new", "SELECT id FROM written"))).toEqual([]);
    expect(await move.contentOf("new")).toEqual(await move.contentOf("old"));
    const paths = [
        "price",
        "sum",
        "big",
        ...["[0]", "[1]", "[2]", "[3]", "[4].z", "[5]", "[6]"].map((at) => `"k\\\\"😀"${at}`),
    ];
    const types = `SELECT ${paths.map((path) => `JSON_TYPE(js -> '$.${path}')`).join()} FROM types WHERE id = 2`;
    expect((await move.ask("new", types)).flat().join(" ")).toBe(
        "DECIMAL DECIMAL DECIMAL DATE TIME DATETIME BLOB DECIMAL DOUBLE DOUBLE",
    );
});

test("the old database stays closed for its administrator, and other databases stay open", async () => {
    await expect(move.ask("old", "INSERT INTO written VALUES (-1)")).rejects.toThrow(
        /read only mode/,
    );
    await move.ask("old", "INSERT INTO other.t VALUES (2)");
});

test("views, counters, triggers, routines and events go on in the new cluster", async () => {
    const app = (sql: string) => move.ask("new", sql, "shop", move.cluster.password("app"));
    for (const view of ["greeting", "legacy", "sums"]) {
        const query = `SELECT * FROM ${view} ORDER BY 1, 2 LIMIT 1`;
        expect(await app(query)).toEqual(await move.ask("old", query));
    }
    await app(
        "INSERT INTO orders (customer) VALUES (1); INSERT INTO customers (email) VALUES (' E@X ')",
    );
    expect(await app("SELECT MAX(id) FROM orders")).toEqual([["7"]]);
    expect(await app("SELECT id, digest = MD5('e@x') FROM customers WHERE email = 'e@x'")).toEqual([
        [5, "1"],
    ]);
    expect((await app("CALL greet()"))[0]).toEqual((await move.ask("old", "CALL greet()"))[0]);
    // mysqldump --routines needs this, for a routine of root.
    expect((await app("SHOW CREATE FUNCTION who"))[0]![2]).toContain("CURRENT_USER()");
    expect(await app("SELECT collated('a')")).toEqual([["latin1_bin"]]);
    const events = `SELECT event_name, status, definer, sql_mode, time_zone, starts, event_comment FROM information_schema.events
        WHERE event_schema = DATABASE() ORDER BY 1`;
    await move.doChores();
    expect(await move.ask("new", events)).toEqual(await move.ask("old", events));
    expect(await move.ask("new", "SELECT @@group_replication_transaction_size_limit")).toEqual([
        [`${LIMIT}`],
    ]);
});

test("accounts keep their passwords and their rights on the database, and have no others", async () => {
    const as = (user: string, sql: string) => move.ask("new", sql, user, user);
    expect(await as("reader", "SELECT COUNT(*) FROM sums")).toEqual([["4"]]);
    await expect(as("reader", "SELECT * FROM customers")).rejects.toThrow(/denied/);
    await as("clerk", "UPDATE orders SET state = 'paid' WHERE net(total) > 10");
    await expect(as("clerk", "UPDATE orders SET total = 0")).rejects.toThrow(/denied/);
    await as("dba", "DELETE FROM keyless");
    await expect(as("dba", "SELECT * FROM mysql.user")).rejects.toThrow(/denied/);
    // root@localhost has defined it.
    expect(await as("owner", "SELECT who()")).toEqual([["shop@%"]]);
    expect(await move.ask("new", "SELECT user FROM mysql.user WHERE user LIKE 'quorum_%'")).toEqual(
        [["quorum_admin"], ["quorum_objects"]],
    );
});
