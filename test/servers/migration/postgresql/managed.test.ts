// A migration by an administrator that is no superuser, as on RDS and Cloud SQL. The tests build on one another.
import { afterAll, beforeAll, expect, test } from "vitest";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench } from "../../../harness/servers/pods.js";
import { OLD_PASSWORD, Server } from "../../../harness/servers/servers.js";
import { Move } from "./move.js";

const bench = new Bench();
let move: Move;

const storeLogin = (password: string) =>
    bench.api.putSecret("default", move.old.secret.name, {
        username: "mover",
        password,
        "ca.crt": bench.authorityText,
    });

beforeAll(async () => {
    const old = await Server.old(bench, "postgresql");
    await old.run(`CREATE ROLE mover LOGIN PASSWORD 'first'; CREATE ROLE store LOGIN PASSWORD 'store';
        CREATE DATABASE store_production OWNER store ENCODING LATIN1 LOCALE 'C' TEMPLATE template0`);
    // Its certificate does not name the address.
    move = new Move(bench, old, {
        database: "store_production",
        host: old.address,
        tls: "verify-ca",
    });
    await move.run(
        "old",
        "SET client_encoding = UTF8; SET ROLE store; CREATE EXTENSION citext; CREATE TABLE größen (id serial PRIMARY KEY, name citext); INSERT INTO größen (name) VALUES ('ß')",
    );
    storeLogin("first");
});
afterAll(() => bench.close());

test("the missing rights are named, and are enough", async () => {
    expect((await move.copy()).output).toMatch(
        /may not replicate.*does not own public."größen".*may not close the database.*pg_signal_backend/,
    );
    await move.old.run("ALTER ROLE mover REPLICATION; GRANT store, pg_signal_backend TO mover");
    await move.start();
    await move.follow();
});

test("the replication takes a new password from the Secret", async () => {
    await move.old.run(
        "ALTER ROLE mover PASSWORD 'second'; SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots",
    );
    storeLogin("second");
    await move.ask("old", ["store", "store"], "INSERT INTO größen (name) VALUES ('ü')");
    const app = ["shop", move.cluster.password("app")] as const;
    await move.soon(() => move.ask("new", app, "SELECT count(*) FROM größen")).toBe("2");
});

test("a stopped subscription is started again without a statement that has the password", async () => {
    // A setting of the role would not reach the sessions that the follower has already opened.
    const logStatements = async (kind: string) => {
        await move.member.run(`ALTER SYSTEM SET log_statement = ${kind}`);
        await move.member.run("SELECT pg_reload_conf()");
    };
    await logStatements("ddl");
    await move.run("new", "ALTER SUBSCRIPTION quorum_origin DISABLE");
    await move.arrives("SELECT subenabled FROM pg_subscription").toBe("t");
    expect(move.member.container.output()).toContain("quorum_origin ENABLE");
    expect(move.member.container.output()).not.toContain("password=");
    await logStatements("none");
});

test("a table that is created on both sides gets its rows", async () => {
    const creation = "SET ROLE store; CREATE TABLE later (id int PRIMARY KEY)";
    await move.run("old", `${creation}; INSERT INTO later VALUES (7)`);
    await move.run("new", creation);
    await move.arrives("TABLE later").toBe("7");
});

test("a session that the administrator may not end refuses the cutover", async () => {
    const superuser = await move.connect("old", "postgres", OLD_PASSWORD);
    expect((await move.cutOver()).output).toMatch(
        /REFUSED: no cutover, because the sessions of postgres \(process \d+\) on \S+ cannot be ended/,
    );
    await superuser.end();
});

test("a new application's user can deploy as the owner, and the result names users without a password", async () => {
    expect(succeeded(await move.cutOver())).toMatch(
        /store lack the old server's password.*the user shop is new, and has the rights of the database's owner store/,
    );
    const deployment =
        "CREATE TABLE next (id int); CREATE INDEX ON größen (name); COMMENT ON EXTENSION citext IS ''; INSERT INTO größen (name) VALUES ('é') RETURNING id";
    expect(await move.ask("new", ["shop", move.cluster.password("app")], deployment)).toBe(3);
});

test("a function that finds nothing without a search_path is refused with a remedy that works", async () => {
    await move.old.run("CREATE DATABASE searched");
    const other = new Move(bench, move.old, { database: "searched" });
    await move.old.run("ALTER ROLE mover SUPERUSER");
    await other.run(
        "old",
        `CREATE FUNCTION inner_one(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1'; CREATE TABLE t (id int PRIMARY KEY);
        CREATE FUNCTION positive(int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN inner_one($1) > 0; END';
        ALTER TABLE t ADD CHECK (positive(id)); INSERT INTO t VALUES (1)`,
    );
    expect((await other.copy()).output).toMatch(
        /REFUSED: table public.t cannot be copied: function inner_one\(integer\) does not exist.*ALTER FUNCTION ... SET search_path = public/,
    );
    await other.run("old", "ALTER FUNCTION positive SET search_path = public");
    succeeded(await other.copy());
});
