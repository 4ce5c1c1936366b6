// A migration of the database `prod` into `shop`, from a server on which other things have the new cluster's names. The tests of this file
// are the steps of one migration.
import { randomUUID } from "node:crypto";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { MysqlLink } from "../../../../components/engines/mysql/pod/backup/migration/link.js";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";
import { Move } from "./move.js";

const ACCOUNTS = `CREATE USER shop@'%' IDENTIFIED BY 'old', shop@'127.%' IDENTIFIED BY 'old';
    GRANT SELECT ON prod.* TO shop@'%'; GRANT ALL ON prod.* TO shop@'127.%';
    CREATE ROLE cloudsqlsuperuser, rds_superuser_role, inside; GRANT SELECT ON prod.* TO cloudsqlsuperuser;
    GRANT INSERT ON prod.floats TO rds_superuser_role; GRANT DELETE ON prod.* TO inside; GRANT rds_superuser_role, inside TO cloudsqlsuperuser;
    CREATE USER api IDENTIFIED BY 'api' DEFAULT ROLE cloudsqlsuperuser; GRANT UPDATE ON prod.floats TO api;
    CREATE USER rdsouza IDENTIFIED BY 'rdsouza', two IDENTIFIED BY 'first', clone IDENTIFIED BY 'clone', wide, wide@'10.%';
    GRANT SELECT ON prod.* TO rdsouza, two; GRANT ALL ON prod.* TO clone; GRANT SELECT ON *.* TO wide;
    ALTER USER two IDENTIFIED BY 'second' RETAIN CURRENT PASSWORD`;

const TABLES = `CREATE TABLE floats (id INT PRIMARY KEY AUTO_INCREMENT, f FLOAT NOT NULL DEFAULT 1234567, g FLOAT DEFAULT 151.20929,
        tiny FLOAT DEFAULT -1.2345678e-30, fixed FLOAT(12, 4) DEFAULT 1234567.5, e VARCHAR(9) DEFAULT '😀');
    CREATE TABLE votes (id INT PRIMARY KEY, k ENUM('a,b', 'x', '👍'), s SET('a', '👍'), asked ENUM('?', 'why?'), marks SET('?'));
    CREATE TABLE big (id INT PRIMARY KEY, t TEXT); INSERT INTO big VALUES (1, 'x');
    CREATE DEFINER = shop@'127.%' VIEW whose AS SELECT CURRENT_USER() AS who`;

const bench = new Bench();
let move: Move;

beforeAll(async () => {
    const old = await Server.old(bench, "mysql-8.0", "--log-bin-trust-function-creators=ON");
    await old.run(`CREATE DATABASE prod; CREATE DATABASE shop; USE prod; ${TABLES}; ${ACCOUNTS}`);
    move = new Move(bench, old, { database: "prod" });
});
afterAll(() => bench.close());

test("is refused for another database and a lesser user of that name, and for emojis in an ENUM or SET", async () => {
    const { exitCode, output } = await move.copy();
    expect(output).toContain("(1) it has another database shop");
    expect(output).toContain("(2) `shop`@`%` would become the application's user");
    expect(output).toMatch(/\(3\) votes.[ks], votes.[ks] have an emoji/);
    expect(exitCode).not.toBe(0);
});

test("is copied after the remedies", async () => {
    await move.ask(
        "old",
        "DROP DATABASE shop; GRANT ALL ON prod.* TO shop@'%'; ALTER TABLE votes MODIFY k VARCHAR(9), MODIFY s VARCHAR(9)",
    );
    await move.start();
    await move.withLink((link) => link.follow());
});

test("counts every question mark as an emoji without the privilege to tell them apart", async () => {
    await move.ask(
        "old",
        `SET sql_log_bin=0; CREATE USER mover IDENTIFIED BY 'mover';
        GRANT SELECT, PROCESS, REPLICATION SLAVE, REPLICATION CLIENT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, ALTER ON *.* TO mover`,
    );
    await move.withLink(
        async (link) =>
            expect(await link.obstacles()).toEqual([
                expect.stringMatching(/votes.asked.*GRANT CREATE TEMPORARY TABLES/),
            ]),
        { username: "mover", password: "mover" },
    );
    await move.ask("old", "SET sql_log_bin=0; DROP USER mover");
});

test("shows a FLOAT's default that differs in the seventh digit", () =>
    move.withLink(async (link) => {
        const set = (value: number) =>
            move.ask(
                "old",
                `SET sql_log_bin=0; ALTER TABLE floats ALTER f SET DEFAULT ${value},
 ALTER g SET DEFAULT 151.20929, ALTER tiny SET DEFAULT -1.2345678e-30`,
            );
        await set(1234568);
        const both = await link.describe().finally(() => set(1234567));
        expect(both.old.get("table floats, column f")).toContain("default '1234568'");
        expect(both.new.get("table floats, column f")).toContain("default '1234567'");
    }));

test("runs no routine of an old account as the new cluster's account of that name", () =>
    move.withLink(async (link) => {
        const routine = "CREATE FUNCTION whom() RETURNS TEXT NO SQL RETURN CURRENT_USER()";
        await move.ask("old", routine, "clone", "clone");
        expect(await link.catchUp(20)).toBe(true);
        expect(await move.ask("new", "SHOW FUNCTION STATUS LIKE 'whom'")).toEqual([]);
        await link.follow();
        expect(await move.ask("new", "SELECT whom()")).toEqual([["shop@%"]]);
    }));

test("compares a table again after an instant ALTER that the channel leaves out", () =>
    move.withLink(async (link) => {
        const stamps = async () =>
            new Map((await link.tables()).map(({ name, stamp }) => [name, stamp]));
        await link.closeNew();
        const before = await stamps();
        // The new cluster skips it, as docs/migrate.md allows.
        const next = `SET gtid_next='${randomUUID()}:1'`;
        await move.ask("new", `${next}; BEGIN; COMMIT`);
        await move.ask(
            "old",
            `FLUSH BINARY LOGS; ${next}; ALTER TABLE prod.big DROP COLUMN t, ADD COLUMN t TEXT; SET gtid_next=AUTOMATIC; FLUSH BINARY LOGS`,
        );
        await link.closeOld();
        expect(await link.catchUp(20)).toBe(true);
        const changed = [...(await stamps())].filter(([name, stamp]) => before.get(name) !== stamp);
        expect(changed.map(([name]) => name)).toEqual(["big"]);
        expect(await move.ask("new", "SELECT t FROM big")).toEqual([["x"]]);
        await link.reopen();
        await move.ask("old", "UPDATE big SET t = 'y'");
    }));

const close = async (link: MysqlLink) => {
    await link.follow();
    await link.closeNew();
    await link.closeOld();
};

test("counts a statement behind the fence that names the new database", () =>
    move.withLink(async (link) => {
        await close(link);
        await move.old.run("DROP TABLE IF EXISTS shop.absent");
        expect(await link.laterWrites()).toEqual([
            "the old server has the statement DROP TABLE IF ...",
        ]);
    }));

test("takes no row from a later database with the new name, and refuses that database", () =>
    move.withLink(async (link) => {
        await link.follow();
        await move.old
            .run(`CREATE DATABASE IF NOT EXISTS shop; USE shop; CREATE TABLE big (id INT PRIMARY KEY, t TEXT);
            INSERT INTO big VALUES (-1, 'foreign')`);
        expect(await link.catchUp(20)).toBe(true);
        expect(await move.ask("new", "SELECT id FROM big")).toEqual([[1]]);
        expect(await link.obstacles()).toEqual([
            expect.stringContaining("it has another database shop"),
        ]);
        await move.old.run("SET sql_log_bin=0; DROP DATABASE shop");
    }));

test("names every account that changes at the cutover", async () => {
    await move.follow();
    // The cutover has to alter the table, for its counter.
    await move.ask("old", "BEGIN; INSERT INTO floats () VALUES (); ROLLBACK");
    await move.ask("old", "ALTER USER rdsouza IDENTIFIED BY 'next' RETAIN CURRENT PASSWORD");
    await move.arrives("SELECT 1", "rdsouza", "next").toHaveLength(1);
    const output = succeeded(await move.cutOver());
    expect(output).toMatch(/`shop`@`\S+, `shop`@`\S+ become the application's user/);
    expect(output).toMatch(/`clone`@`%`.*`cloudsqlsuperuser`@`%`.* stay behind/);
    expect(output).toContain("`api`@`%` have roles that stay behind");
    expect(output).toContain("`wide`@`10.%` may gain the rights");
});

test("leaves the accounts their passwords and rights, and the application the binding's password", async () => {
    const who = "SELECT CURRENT_USER(), who FROM whose";
    expect(await move.ask("new", who, "shop", move.cluster.password("app"))).toEqual([
        ["shop@%", "shop@%"],
    ]);
    await expect(move.ask("new", who, "shop", "old")).rejects.toThrow(/denied/);
    for (const login of ["rdsouza rdsouza", "two first", "two second", "api api"]) {
        await move.ask("new", "SELECT * FROM big", ...(login.split(" ") as [string, string]));
    }
    const api = (sql: string) => move.ask("new", sql, "api", "api");
    await api("INSERT INTO floats (id) VALUES (1); UPDATE floats SET id = 2; DELETE FROM floats");
    await expect(api("INSERT INTO big (id) VALUES (2)")).rejects.toThrow(/denied/);
    const guarded =
        "SELECT user FROM mysql.global_grants WHERE priv = 'SYSTEM_USER' AND host = '%'";
    expect(await move.ask("new", guarded)).toEqual([["clone"], ["quorum"], ["replication"]]);
});

test("gives a new row the same defaults", async () => {
    await move.ask("old", "ALTER SCHEMA prod READ ONLY = 0");
    for (const side of ["old", "new"] as const)
        await move.ask(side, "INSERT INTO floats (id) VALUES (1)");
    expect(await move.contentOf("new")).toEqual(await move.contentOf("old"));
});
