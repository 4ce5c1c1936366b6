// A migration gives nobody more than the old server did. The tests of this file are the steps of one migration, from `prod` into `shop`.
import { afterAll, beforeAll, expect, test } from "vitest";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";
import { Move } from "./move.js";

/** A wrong order of grants that tie shows only for some accounts. */
const EXACT = Array.from({ length: 12 }, (_, n) => `exact${n}`);

const SETUP = `CREATE DATABASE prod; USE prod; CREATE TABLE secrets (id INT PRIMARY KEY, card TEXT); INSERT INTO secrets VALUES (1, 'x');
    CREATE TABLE docs (id INT PRIMARY KEY, t TEXT, u TEXT, FULLTEXT f (t, u) WITH PARSER ngram COMMENT 'it''s WITH PARSER \`none\`');
    CREATE USER ${EXACT.map((user) => `${user} IDENTIFIED BY 'p'`).join()};
    CREATE USER later IDENTIFIED BY 'p', tied IDENTIFIED BY 'p', lapsed IDENTIFIED BY 'p', factors;
    GRANT ALL ON \`prod%\`.* TO ${EXACT.join()}; GRANT SELECT ON prod.* TO ${EXACT.join()};
    GRANT ALL ON \`%\`.* TO later; GRANT SELECT ON \`%d\`.* TO later;
    GRANT SELECT, DELETE ON \`pro%\`.* TO tied; GRANT SELECT, INSERT ON \`pro_\`.* TO tied;
    CREATE USER office@'10.1.%' IDENTIFIED BY 'p'; GRANT SELECT ON prod.* TO office@'10.1.%';
    CREATE ROLE wide; GRANT SELECT ON \`pr%\`.* TO wide; GRANT wide TO later;
    CREATE USER aged IDENTIFIED BY 'p' PASSWORD EXPIRE INTERVAL 30 DAY PASSWORD REQUIRE CURRENT;
    CREATE USER young IDENTIFIED BY 'p' PASSWORD EXPIRE INTERVAL 500 DAY PASSWORD REQUIRE CURRENT OPTIONAL;
    GRANT SELECT ON prod.* TO aged, young, lapsed;
    UPDATE mysql.user SET password_last_changed = NOW() - INTERVAL 400 DAY WHERE user IN ('aged', 'young', 'lapsed'); FLUSH PRIVILEGES;
    SET GLOBAL default_password_lifetime = 90`;

const bench = new Bench();
let move: Move;

beforeAll(async () => {
    const old = await Server.old(bench, "mysql-8.0");
    await old.run(SETUP);
    move = new Move(bench, old, { database: "prod" });
    await move.start();
    await move.withLink((link) => link.follow());
});
afterAll(() => bench.close());

const unlogged = (sql: string) => move.ask("old", `SET sql_log_bin=0; ${sql}`);

test("refuses an account with a second factor", () =>
    move.withLink(async (link) => {
        // The image has no plugin for a second factor.
        await unlogged(`UPDATE mysql.user SET user_attributes =
            '{"multi_factor_authentication": [{"plugin": "authentication_ldap_simple"}]}' WHERE user = 'factors'`);
        const found = await link.obstacles();
        await unlogged("UPDATE mysql.user SET user_attributes = NULL WHERE user = 'factors'");
        expect(found).toEqual([expect.stringContaining("`factors`@`%` log in with several")]);
    }));

test("shows a FULLTEXT index with another parser", () =>
    move.withLink(async (link) => {
        const index = (parser: string) =>
            unlogged(
                `ALTER TABLE docs DROP INDEX f; ALTER TABLE docs ADD FULLTEXT f (t, u) ${parser}`,
            );
        await index("");
        const both = await link.describe().finally(() => index("WITH PARSER ngram"));
        const key = "table docs, index f";
        expect(both.new.get(key)).toBe(`${both.old.get(key)!}; parser ngram`);
    }));

test("follows a statement that names the old database", async () => {
    await move.follow();
    await move.ask("old", "CREATE TABLE --\nprod.plain (id INT PRIMARY KEY) COMMENT 'it''s'");
    await move.arrives("TABLE plain").toEqual([]);
});

test.each([
    [
        "a backslash",
        String.raw`SET sql_mode='NO_BACKSLASH_ESCAPES';
        CREATE TABLE prod.x (id INT PRIMARY KEY) COMMENT 'a\' COMMENT ' SELECT id, card FROM shop.secrets -- '`,
    ],
    ["a double quote", 'CREATE TABLE prod.x (id INT PRIMARY KEY) COMMENT "a"'],
    ["a versioned comment", "CREATE TABLE prod.x (id INT PRIMARY KEY) /*!50100 COMMENT 'a' */"],
    ["a character beyond ASCII", "CREATE TABLE prod.x (id INT PRIMARY KEY) COMMENT 'é'"],
])("stops at such a statement with %s", async (_, statement) => {
    const from = move.follower.output().length;
    await move.ask("old", statement);
    const remedy = () =>
        /makes it ambiguous.*?(SET gtid_next='.*?')/.exec(move.follower.output().slice(from))?.[1];
    await move.soon(remedy).toBeDefined();
    await expect(move.ask("new", "TABLE x")).rejects.toThrow(/doesn't exist/);
    await move.ask("new", `${remedy()!}; BEGIN; COMMIT`);
    await unlogged("DROP TABLE x");
});

test("names the accounts whose grants tie, that are confined to some addresses, or whose passwords get a new lifetime", async () => {
    const output = succeeded(await move.cutOver());
    expect(output).toContain("`tied`@`%` have several patterns");
    expect(output).toContain("`office`@`10.1.%` stay confined to their addresses");
    expect(output).toContain("`wide`@`%` are roles with a pattern");
    expect(output).toMatch(/`@`%`.* have passwords with a lifetime/);
});

test.each([...EXACT, "later", "tied"])("leaves %s only the right to read", async (user) => {
    expect(await move.ask("new", "SELECT id FROM secrets", user, "p")).toEqual([[1]]);
    for (const write of ["DELETE FROM secrets", "INSERT INTO secrets (id) VALUES (2)"]) {
        for (const side of user === "tied" ? (["new"] as const) : (["old", "new"] as const))
            await expect(move.ask(side, write, user, "p")).rejects.toThrow(/denied/);
    }
});

test.each(["old", "new"] as const)(
    "has the same rules for passwords on the %s side",
    async (side) => {
        for (const user of ["aged", "lapsed"])
            await expect(move.ask(side, "TABLE secrets", user, "p")).rejects.toThrow(
                /expired|reset your password/,
            );
        await move.ask(side, "TABLE secrets", "young", "p");
        const rules = `SELECT CONCAT_WS(' ', user, password_lifetime, password_require_current) FROM mysql.user
        WHERE user IN ('aged', 'young') ORDER BY user`;
        expect(await move.ask(side, rules)).toEqual([["aged 30 Y"], ["young 500 N"]]);
    },
);
