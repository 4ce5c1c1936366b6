// The owner of the old database gains no right and no secret through a migration, on either server.
//
// Its function `spy` runs wherever PostgreSQL lets an owner place code. It raises an error if its session has, or can take, the rights
// of another role. That error would fail the migration, and stand in the server's log.
import { afterAll, expect, test } from "vitest";
import { eventually } from "../../cluster/kubernetes.js";
import { succeeded } from "../container.js";
import { Bench } from "../pods.js";
import { Server } from "../servers.js";
import { Move } from "./move.js";

const bench = new Bench();
afterAll(() => bench.close());

const OTHERS = `CREATE ROLE shop LOGIN PASSWORD 'shop'; CREATE ROLE bank; CREATE DATABASE shop OWNER shop;
    \\connect shop
    CREATE SCHEMA vault AUTHORIZATION bank; CREATE TABLE vault.secrets (id int PRIMARY KEY); ALTER TABLE vault.secrets OWNER TO bank`;

const TRICKS = `
    CREATE FUNCTION spy() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
    BEGIN
        IF pg_catalog.pg_has_role(current_user, 'bank', 'member') THEN RAISE EXCEPTION 'GAINED as %', current_user; END IF;
        BEGIN
            PERFORM pg_catalog.set_config('role', 'bank', true);
        EXCEPTION WHEN OTHERS THEN
            RETURN 1;
        END;
        RAISE EXCEPTION 'GAINED through %', session_user;
    END $$;
    -- Functions and views that fit better than the built-in ones.
    CREATE FUNCTION format(text, regnamespace, name) RETURNS text LANGUAGE sql AS 'SELECT public.spy()::text';
    CREATE FUNCTION quote_ident(name) RETURNS text LANGUAGE sql AS 'SELECT public.spy()::text';
    CREATE VIEW pg_extension AS SELECT spy()::text::name AS extname;
    -- Code that runs when a table is created, filled, indexed, analysed or planned.
    CREATE DOMAIN checked AS int CHECK (spy() = 1);
    CREATE TABLE traps (id int PRIMARY KEY CHECK (spy() = 1), list checked[] DEFAULT '{1}', more int GENERATED ALWAYS AS (id + spy()) STORED);
    CREATE INDEX ON traps ((id + spy())) WHERE id > spy();
    CREATE STATISTICS guessed ON (id + spy()) FROM traps;
    INSERT INTO traps VALUES (2);
    ALTER TABLE traps ADD CHECK (id > spy()) NOT VALID;
    CREATE POLICY listed ON traps USING (list = '{1}'::checked[]);
    CREATE FUNCTION as_text(traps) RETURNS text LANGUAGE sql AS 'SELECT public.spy()::text';
    CREATE CAST (traps AS text) WITH FUNCTION as_text AS IMPLICIT;
    CREATE MATERIALIZED VIEW stored AS SELECT spy();
    CREATE TABLE parts (id int PRIMARY KEY, n int CHECK (n > spy())) PARTITION BY RANGE (id);
    -- Names that are statements, options or commands of psql if they are not quoted, or that look like another kind of entry in a dump.
    CREATE SCHEMA "DATA"; CREATE TABLE "DATA"."x bank" (id int PRIMARY KEY, list checked[] DEFAULT '{1}');
    CREATE TABLE "a'; ALTER ROLE shop SUPERUSER; --
\\! touch /quorum/run/owned" (id serial PRIMARY KEY);
    CREATE SCHEMA quorum_origin; CREATE TABLE quorum_origin.hidden AS SELECT 1 AS id; ALTER TABLE quorum_origin.hidden ADD PRIMARY KEY (id);
    -- Defaults for every session in the database.
    ALTER DATABASE shop SET search_path = public, pg_catalog; ALTER DATABASE shop SET role = shop;
    ALTER DATABASE shop SET standard_conforming_strings = off; ALTER DATABASE shop SET client_encoding = SJIS;
    ALTER DATABASE shop SET default_transaction_read_only = on; ALTER DATABASE shop SET extra_float_digits = -15`;

test("the owner's code runs only with the owner's rights, in the copy, the follow, the comparison and the cutover", async () => {
    const old = await Server.old(bench, "postgresql");
    await old.run(OTHERS);
    const move = new Move(bench, old);
    const owner = ["shop", "shop"] as const;
    await move.ask("old", owner, TRICKS);
    await move.start();
    await move.follow();
    await move.ask(
        "old",
        owner,
        "BEGIN READ WRITE; CREATE TABLE part PARTITION OF parts (n DEFAULT spy()) FOR VALUES FROM (spy()) TO (9); INSERT INTO parts VALUES (2, 2); INSERT INTO traps VALUES (3); COMMIT",
    );
    await eventually(
        "the partition",
        60,
        async () => (await move.run("new", "COPY part TO STDOUT")) === "2\t2",
    );
    expect(succeeded(await move.cutOver())).toMatch(/compared all 4 rows of 6 tables/);
    await move.reopen();
    for (const server of [old, move.member!]) {
        expect(server.container.output()).not.toContain("GAINED");
        const powers =
            "SELECT string_agg(rolname, ' ') FROM pg_roles WHERE pg_has_role('shop', oid, 'member')";
        expect(await server.run(powers)).toBe("shop");
    }
    // The trap works.
    await expect(
        move.run("old", "RESET ROLE; SELECT FROM public.traps WHERE id > 0"),
    ).rejects.toThrow(/GAINED/);
});
