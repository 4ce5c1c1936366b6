// A database with one owner, and no key that trusts others: what its ordinary users do before and during the cutover.
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";
import { Move } from "./move.js";
import { Session } from "../../../../components/engines/postgresql/pod/backup/migration/session.js";
import { storedTables } from "../../../../components/engines/postgresql/pod/backup/migration/relations.js";

const bench = new Bench();
const owner = ["shop", "shop"] as const;
let move: Move;
beforeAll(async () => {
    // In this release, every user may create objects in `public`.
    const old = await Server.old(bench, "postgresql-14");
    await old.run(`CREATE ROLE shop LOGIN REPLICATION PASSWORD 'shop'; CREATE ROLE guest LOGIN PASSWORD 'guest';
        CREATE DATABASE shop OWNER shop`);
    move = new Move(bench, old);
    await move.ask(
        "old",
        owner,
        "CREATE TABLE kept (id int PRIMARY KEY); INSERT INTO kept VALUES (1)",
    );
});
afterEach(() => move.run("old", "DROP TABLE IF EXISTS tried, shape CASCADE"));
afterAll(() => bench.close());

test("a generated primary key is refused, because updates would fail", async () => {
    await move.ask(
        "old",
        owner,
        "CREATE TABLE tried (n int, id int GENERATED ALWAYS AS (n + 1) STORED PRIMARY KEY)",
    );
    expect((await move.copy()).output).toContain(
        "public.tried have no primary key, or one that is DEFERRABLE or generated",
    );
});

test("a hash index that would hide rows from the replication is refused", async () => {
    await move.ask(
        "old",
        owner,
        "CREATE TABLE tried (ref uuid); ALTER TABLE tried REPLICA IDENTITY FULL; CREATE INDEX ON tried USING hash (ref)",
    );
    expect((await move.copy()).output).toContain(
        "public.tried have no primary key, and a hash index",
    );
});

test("a second owner that appears just after the first check is refused too", async () => {
    const guest = await move.connect("old", "guest", "guest");
    const watcher = await move.connect("old", "guest", "guest");
    await guest.query("BEGIN; CREATE TABLE tried (id int PRIMARY KEY)");
    // The first check ends with a login to the database `postgres`.
    const logins = async () =>
        JSON.stringify(
            (
                await watcher.query(
                    `SELECT sessions, numbackends FROM pg_stat_database WHERE datname = 'postgres'`,
                )
            ).rows,
        );
    const before = await logins();
    const copy = move.copy();
    while ((await logins()) === before);
    await guest.query("COMMIT");
    await Promise.all([guest.end(), watcher.end()]);
    expect((await copy).output).toContain("it has several owners");
    expect(await move.run("old", "SELECT count(*) FROM pg_replication_slots")).toBe("0");
});

test.each([
    ["different rows can be equal", "n numeric", "SELECT", true],
    [
        "a column's row type has changed",
        "id int PRIMARY KEY, r shape",
        "ALTER TABLE shape DROP b, ADD b text",
        true,
    ],
    [
        "a range's row type has changed",
        "id int PRIMARY KEY, r shapes[]",
        "ALTER TABLE shape DROP b, ADD b text",
        true,
    ],
    ["it has names of objects", "id int PRIMARY KEY, r regclass", "SELECT", true],
    ["it has a key and plain values", "id int PRIMARY KEY, n numeric", "SELECT", false],
])("whether a table is read again after the fence if %s", async (_, columns, change, isRead) => {
    await move.run(
        "old",
        `CREATE TABLE shape (a int, b text); CREATE TYPE shapes AS RANGE (subtype = shape); CREATE TABLE tried (${columns}); ALTER TABLE tried REPLICA IDENTITY FULL`,
    );
    const login = {
        host: move.old.address,
        database: "shop",
        username: "shop",
        password: "shop",
        tls: "required",
    } as const;
    const table = () =>
        Session.with(login, async (session) =>
            (await storedTables(session, "none")).find(({ name }) => name === "public.tried")!,
        );
    const before = await table();
    await move.run("old", change);
    expect(before.isDoubtful || (await table()).stamp !== before.stamp).toBe(isRead);
});

test("temporary objects make nobody an owner, and the fence ends a session that holds a slot", async () => {
    await move.ask("old", owner, "ALTER TABLE kept ADD note xml");
    const busy = await move.connect("old", "guest", "guest");
    const copy = { hasEnded: false };
    const churn = async () => {
        while (!copy.hasEnded)
            for (const statement of [
                "CREATE TEMPORARY TABLE brief (a text); SELECT pg_sleep(0.03)",
                "SELECT pg_sleep(0.03)",
                "DROP TABLE brief",
            ])
                await busy.query(statement);
    };
    await Promise.all([churn(), move.start().finally(() => (copy.hasEnded = true))]);
    await move.follow();
    const [guest, holder] = [
        await move.connect("old", "guest", "guest"),
        await move.connect("old", ...owner),
    ];
    await guest.query(
        "CREATE TEMPORARY TABLE mine (a text); CREATE FUNCTION pg_temp.f() RETURNS int RETURN 1",
    );
    await holder.query("SELECT pg_create_logical_replication_slot('poller', 'pgoutput', true)");
    expect(succeeded(await move.cutOver())).toContain(
        "xml values in public.kept lose a declaration",
    );
    await expect(holder.query("INSERT INTO kept VALUES (2)")).rejects.toThrow();
    await move.reopen();
    expect(await move.run("old", "SELECT id FROM kept")).toBe("1");
});
