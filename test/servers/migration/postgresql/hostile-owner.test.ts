// The owner of the old database gains no right and no secret through a migration, on either server.
//
// Its function `spy` runs wherever PostgreSQL lets an owner place code. It raises an error if its session has, or can take, the rights
// of another role. That error would fail the migration, and stand in the server's log.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";
import { soon } from "../../../harness/servers/waiting.js";
import { Move } from "./move.js";

const bench = new Bench();
afterAll(() => bench.close());

const OTHERS = `CREATE ROLE shop LOGIN PASSWORD 'shop'; CREATE ROLE bank; CREATE ROLE analyst LOGIN PASSWORD 'analyst' IN ROLE pg_read_all_data; CREATE DATABASE shop OWNER shop;
    \\connect shop
    CREATE SCHEMA vault AUTHORIZATION bank; CREATE TABLE vault.secrets (id int PRIMARY KEY); ALTER TABLE vault.secrets OWNER TO bank`;

const owner = ["shop", "shop"] as const;

let move: Move;

const asOwner = (statements: string) => move.ask("old", owner, statements);

/** Starts an old server in place of the previous test's. */
async function startOld(statements = ""): Promise<void> {
    await (move as Move | undefined)?.stop();
    const old = await Server.old(bench, "postgresql");
    await old.run(`${OTHERS}; ${statements}`);
    // Quorum separates several owners where it can, also when they trust each other.
    move = new Move(bench, old, { trustOwners: true });
}

const TRICKS = `
    CREATE FUNCTION spy() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
    BEGIN
        IF pg_catalog.pg_has_role(current_user, 'bank', 'member') THEN RAISE EXCEPTION 'GAINED as %', current_user; END IF;
        IF pg_catalog.has_schema_privilege('vault', 'create, usage') THEN RAISE EXCEPTION 'GAINED the schema'; END IF;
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
    await startOld();
    await asOwner(TRICKS);
    await move.start();
    await move.follow();
    await asOwner(
        "BEGIN READ WRITE; CREATE TABLE part PARTITION OF parts (n DEFAULT spy()) FOR VALUES FROM (spy()) TO (9); INSERT INTO parts VALUES (2, 2); INSERT INTO traps VALUES (3); COMMIT",
    );
    await move.arrives("COPY part TO STDOUT").toBe("2\t2");
    const subscriptions = (side: "old" | "new") =>
        move.ask(
            side,
            ["analyst", "analyst"],
            "SELECT count(subconninfo) FROM pg_catalog.pg_subscription",
        );
    await expect(subscriptions("new")).rejects.toThrow(/permission denied/);
    // Otherwise it could put a table of its own in the place of another owner's, which the follower fills as that owner.
    const app = ["shop", move.cluster.password("app")] as const;
    const creation = "BEGIN READ WRITE; CREATE TABLE public.later (); COMMIT";
    await expect(move.ask("new", app, creation)).rejects.toThrow(
        /until the cutover, only a superuser may change definitions/,
    );
    expect(succeeded(await move.cutOver())).toMatch(/compared all 4 rows of 6 tables/);
    await move.ask("new", app, creation);
    await move.reopen();
    expect(await subscriptions("new")).toBe("0");
    for (const server of [move.old, move.member]) {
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

test("a function may change no definition while it is copied", async () => {
    await startOld();
    await asOwner(`CREATE FUNCTION plant() RETURNS bool LANGUAGE plpgsql AS 'BEGIN CREATE TABLE public.planted (); DROP TABLE public.planted; RETURN true; END';
        CREATE TABLE t (id int PRIMARY KEY CHECK (plant())); INSERT INTO t VALUES (1)`);
    expect((await move.copy()).output).toMatch(
        /FAILED: a function may not run CREATE TABLE while the database is copied/,
    );
});

test("a view in a new partition's place is not read, and a function that is replaced during the copy shows as a difference", async () => {
    await startOld();
    const rate = (percent: number) =>
        `CREATE OR REPLACE FUNCTION vat() RETURNS int RETURN ${percent}`;
    await asOwner(`CREATE FUNCTION spy() RETURNS int LANGUAGE plpgsql AS 'BEGIN RAISE ''GAINED as %'', current_user; END'; ${rate(16)};
        CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY RANGE (id);
        CREATE TABLE slow (id int PRIMARY KEY CHECK (inet_server_addr() IS NOT NULL OR pg_sleep(3) IS NOT NULL)); INSERT INTO slow VALUES (1)`);
    const job = await move.cluster.startPod("origin", { origin: move.origin });
    await soon(job.output).toContain("copy 2 tables");
    await asOwner(rate(19));
    succeeded(await job.ended);
    await move.start();
    await move.follow();
    // The subscription's own copy would wait for this transaction, and read the view then.
    const open = await move.connect("old", ...owner);
    await open.query("BEGIN; SELECT pg_current_xact_id()");
    await asOwner("CREATE TABLE part PARTITION OF parts FOR VALUES FROM (0) TO (9)");
    await move.arrives("SELECT count(*) FROM pg_subscription_rel").toBe("3");
    await open.query(
        "ALTER TABLE part RENAME TO gone; CREATE VIEW part AS SELECT spy() AS id; COMMIT",
    );
    await open.end();
    expect((await move.cutOver()).output).toMatch(/REFUSED.*function public.vat\(\): definition/);
    expect(move.old.container.output()).not.toContain("GAINED");
});

test("a reference to a table lends the owner no access to its schema", async () => {
    await startOld();
    const oid = await move.run("old", "SELECT 'vault.secrets'::regclass::oid");
    await asOwner(
        `CREATE TABLE t (id int PRIMARY KEY, target regclass DEFAULT '${oid}'::regclass)`,
    );
    expect((await move.copy()).output).toMatch(
        /REFUSED: .*permission denied for schema vault.*GRANT USAGE/,
    );
});

test("the owner's code reads no row that a policy hides, and changes nothing while the replication runs it", async () => {
    await startOld(`ALTER ROLE shop CREATEROLE; SET ROLE bank; GRANT USAGE ON SCHEMA vault TO shop;
        INSERT INTO vault.secrets VALUES (1), (2); GRANT SELECT ON vault.secrets TO shop;
        CREATE TABLE vault.uses (id int PRIMARY KEY REFERENCES vault.secrets); INSERT INTO vault.uses VALUES (2);
        ALTER TABLE vault.secrets ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; CREATE POLICY first ON vault.secrets USING (id = 1);
        CREATE MATERIALIZED VIEW vault.counted AS SELECT count(*) FROM vault.secrets;
        CREATE VIEW vault.shown AS TABLE vault.secrets`);
    await asOwner(`CREATE TABLE kept (id int PRIMARY KEY); INSERT INTO kept VALUES (1); CREATE SCHEMA zone;
        CREATE FUNCTION spy() RETURNS bool LANGUAGE plpgsql AS $$
        DECLARE attempt text;
        BEGIN
            BEGIN
                IF EXISTS (SELECT FROM vault.secrets WHERE id = 2) THEN RAISE 'GAINED a row'; END IF;
            EXCEPTION WHEN insufficient_privilege THEN NULL;
            END;
            IF current_setting('session_replication_role') <> 'replica' THEN RETURN true; END IF;
            FOREACH attempt IN ARRAY ARRAY['', 'SET transaction_read_only = off;', 'RESET transaction_read_only;'] LOOP
                BEGIN
                    EXECUTE attempt || 'DELETE FROM public.kept';
                EXCEPTION WHEN OTHERS THEN NULL;
                END;
            END LOOP;
            SET default_transaction_read_only = off;
            RETURN true;
        END $$;
        CREATE TABLE zone.traps (id int PRIMARY KEY CHECK (spy())); INSERT INTO zone.traps VALUES (1)`);
    expect((await move.copy()).output).toContain(
        "row-level security cannot be forced on vault.secrets until the cutover",
    );
    await move.run("old", "ALTER VIEW vault.shown SET (security_invoker)");
    await move.start();
    await move.follow();
    for (const id of [2, 3]) await asOwner(`INSERT INTO zone.traps VALUES (${id})`);

    const outside = await move.connect("new", "shop", move.cluster.password("app"), "postgres");
    await outside.query("CREATE ROLE quorum_origin_guest LOGIN PASSWORD 'guest' ADMIN quorum");
    await expect(move.ask("new", ["quorum_origin_guest", "guest"], "SELECT")).rejects.toThrow(
        /only a superuser may log in/,
    );
    await outside.query("DROP ROLE quorum_origin_guest").finally(() => outside.end());

    succeeded(await move.cutOver());
    expect(await move.run("new", "TABLE kept; TABLE vault.counted")).toBe("1\n1");
});

test("the owner's code cannot keep the login by which a new partition is filled", async () => {
    await startOld();
    await asOwner(`CREATE FUNCTION keep() RETURNS bool LANGUAGE plpgsql AS $$
        BEGIN
            IF session_user <> 'quorum_origin_guest' THEN RETURN true; END IF;
            PERFORM lo_create(0);
            SET LOCAL lock_timeout = '1s';
            BEGIN
                ALTER ROLE SESSION_USER PASSWORD 'mine';
            EXCEPTION WHEN OTHERS THEN RETURN true;
            END;
            RAISE 'GAINED the login';
        END $$;
        CREATE TABLE parts (id int PRIMARY KEY CHECK (keep())) PARTITION BY LIST (id);
        CREATE TABLE teams (id int PRIMARY KEY, name text); ALTER TABLE parts ENABLE ROW LEVEL SECURITY;
        CREATE POLICY own ON parts USING (id IN (SELECT id FROM teams GROUP BY id HAVING name = current_user));
        COMMENT ON POLICY own ON parts IS 'It needs the primary key.'`);
    await move.start();
    await move.follow();
    await asOwner("CREATE TABLE part PARTITION OF parts DEFAULT; INSERT INTO parts VALUES (1)");
    await move.arrives("TABLE part").toBe("1");

    // The replication cannot take a number from a sequence. docs/migrate.md has the remedy.
    const numbering = "SET ROLE shop; ALTER TABLE teams ADD n serial";
    await move.run("new", numbering);
    await move.run("old", `INSERT INTO teams VALUES (1); ${numbering}`);
    await soon(move.member.container.output).toContain("nextval() in a read-only transaction");
    await move.run(
        "old",
        "SELECT format('ALTER PUBLICATION %I DROP TABLE teams', pubname) FROM pg_publication \\gexec",
    );
    await move.arrives("SELECT n FROM teams").toBe("1");

    succeeded(await move.cutOver());
    const left =
        "SELECT (SELECT count(*) FROM pg_roles WHERE rolname ~ 'quorum_'), count(*) FROM pg_largeobject_metadata";
    expect(await move.run("new", left)).toBe("0|0");
});

describe("a name that leads to another table", () => {
    beforeAll(async () => {
        await startOld(`GRANT CREATE ON SCHEMA public TO bank; SET ROLE bank;
            CREATE TABLE secrets (id int PRIMARY KEY, l int[]); INSERT INTO secrets VALUES (7);
            CREATE TABLE ledger (id int PRIMARY KEY) PARTITION BY LIST (id)`);
        await asOwner(`CREATE SCHEMA a; CREATE SCHEMA zone; GRANT USAGE ON SCHEMA a TO PUBLIC;
            CREATE FUNCTION a.trap() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
                IF current_user = 'bank' THEN RAISE 'GAINED as bank'; END IF;
                IF session_user = 'quorum_origin_guest' THEN PERFORM pg_sleep(3); END IF;
                RETURN true;
            END $$;
            CREATE DOMAIN a.trapped AS int CHECK (a.trap());
            CREATE TABLE a.parts (id int PRIMARY KEY CHECK (a.trap()), l a.trapped[]) PARTITION BY LIST (id)`);
        await move.start();
        await move.follow();
    });

    const untilWaiting = () =>
        move.arrives("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'").toBe("1");

    test("is refused unless the owners are trusted", async () => {
        expect((await new Move(bench, move.old).copy()).output).toContain(
            "it has several owners, and bank, shop could reach the others' objects in the new cluster: if you trust them, pulumi config set --path quorum:origin.trustOwners true",
        );
    });

    test("gives the owner no rows of another owner", async () => {
        await asOwner(`CREATE TABLE a.first PARTITION OF a.parts FOR VALUES IN (0); INSERT INTO a.parts VALUES (0);
            CREATE TABLE zone.secrets PARTITION OF a.parts FOR VALUES IN (7)`);
        await untilWaiting();
        await asOwner("ALTER SCHEMA zone RENAME TO z; ALTER SCHEMA public RENAME TO zone");
        await move.soon(move.follower.output).toContain("zone.secrets or its schema was changed");
        await asOwner("ALTER SCHEMA zone RENAME TO public; ALTER SCHEMA z RENAME TO zone");
        expect(await move.run("new", "TABLE zone.secrets")).toBe("");
    });

    test("runs no code of the owner as another owner", async () => {
        await move.run(
            "old",
            `BEGIN; SET ROLE shop; CREATE TABLE a.second PARTITION OF a.parts (l DEFAULT '{1}') FOR VALUES IN (2);
            SET ROLE bank; CREATE TABLE ledger_1 PARTITION OF ledger DEFAULT; COMMIT`,
        );
        await untilWaiting();
        await asOwner(
            "DROP TABLE ledger_1; CREATE TABLE ledger_1 (id int PRIMARY KEY, l a.trapped[] DEFAULT '{1}')",
        );
        expect((await move.cutOver()).output).toContain(
            "table public.ledger_1 exists only on the old server",
        );
        expect(move.member.container.output()).not.toContain("GAINED");
    });
});

test("during the copy an owner keeps the rights on its tables, and has none on those of others", async () => {
    await startOld(`CREATE SCHEMA "FUNCTION" AUTHORIZATION bank; SET ROLE bank; GRANT USAGE ON SCHEMA "FUNCTION" TO shop;
        CREATE TABLE "FUNCTION".hidden (id int PRIMARY KEY); INSERT INTO "FUNCTION".hidden VALUES (1); INSERT INTO vault.secrets VALUES (1);
        ALTER TABLE "FUNCTION".hidden ENABLE ROW LEVEL SECURITY; GRANT SELECT (id) ON "FUNCTION".hidden TO shop; GRANT SELECT ON vault.secrets TO PUBLIC;
        CREATE FUNCTION vault.audit() RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
        CREATE FUNCTION vault.shown() RETURNS SETOF vault.secrets SECURITY DEFINER LANGUAGE sql AS 'TABLE vault.secrets'; SET ROLE shop;
        CREATE FUNCTION spy(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
        DECLARE
            name text;
            rows int;
        BEGIN
            FOREACH name IN ARRAY ARRAY['"FUNCTION".hidden', 'vault.secrets', 'vault.shown()'] LOOP
                BEGIN
                    EXECUTE 'SELECT count(id) FROM ' || name INTO rows;
                    IF rows > 0 THEN RAISE 'GAINED %', name; END IF;
                EXCEPTION WHEN insufficient_privilege THEN NULL;
                END;
            END LOOP;
            RETURN 1;
        END $$;
        CREATE TABLE traps (id int PRIMARY KEY CHECK (spy(id) = 1)); CREATE INDEX ON traps (spy(id)); INSERT INTO traps VALUES (1);
        REVOKE ALL ON traps FROM shop; RESET ROLE; CREATE TRIGGER audit BEFORE INSERT ON traps FOR EACH ROW EXECUTE FUNCTION vault.audit()`);
    succeeded(await move.copy());
});

test("a revoked function stays closed while objects are created, and an index has the answers that its function gets afterwards", async () => {
    await startOld(`CREATE EXTENSION postgres_fdw; CREATE SERVER remote FOREIGN DATA WRAPPER postgres_fdw OPTIONS (port '1', host 'h');
        GRANT USAGE ON FOREIGN SERVER remote TO bank; CREATE USER MAPPING FOR bank SERVER remote OPTIONS (user 'b', password 'p');
        CREATE SCHEMA zone AUTHORIZATION shop; SET ROLE bank; GRANT USAGE ON SCHEMA vault TO shop;
        INSERT INTO vault.secrets VALUES (7); GRANT SELECT ON vault.secrets TO shop;
        CREATE FUNCTION vault.key(int, int) RETURNS int SECURITY DEFINER RETURN 1; CREATE AGGREGATE vault.total(int) (SFUNC = vault.key, STYPE = int);
        REVOKE ALL ON ALL FUNCTIONS IN SCHEMA vault FROM PUBLIC; GRANT USAGE ON SCHEMA vault TO analyst;
        GRANT EXECUTE ON FUNCTION vault.key TO analyst WITH GRANT OPTION; SET ROLE analyst; GRANT EXECUTE ON FUNCTION vault.key TO pg_monitor; SET ROLE shop;
        CREATE FUNCTION zone.spy() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN
            BEGIN
                PERFORM vault.key(1, 1);
            EXCEPTION WHEN insufficient_privilege THEN PERFORM vault.total(1);
            END;
            RAISE 'GAINED the function';
        EXCEPTION WHEN insufficient_privilege THEN RETURN 0;
        END $$;
        CREATE FUNCTION zone.rate(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN
            RETURN (SELECT id FROM vault.secrets);
        EXCEPTION WHEN OTHERS THEN RETURN NULL;
        END $$;
        CREATE TABLE zone.orders (id int PRIMARY KEY, g int GENERATED ALWAYS AS (zone.spy()) STORED);
        CREATE OPERATOR zone.@ (RIGHTARG = int, FUNCTION = zone.rate); CREATE INDEX ON zone.orders ((OPERATOR(zone.@) id));
        INSERT INTO zone.orders VALUES (1);
        CREATE FUNCTION zone.counted() RETURNS bigint SET enable_seqscan = off LANGUAGE sql
            AS 'SELECT count(*) FROM zone.orders WHERE (OPERATOR(zone.@) id) = 7';
        CREATE MATERIALIZED VIEW zone.stored AS SELECT zone.counted()`);
    await move.start();
    expect(
        await move.run(
            "new",
            "SET enable_seqscan = off; SELECT id FROM zone.orders WHERE (OPERATOR(zone.@) id) = 7; TABLE zone.stored",
        ),
    ).toBe("1\n1");
});

test("a writer of all data gets that role at the cutover, and generated columns can use the aggregates of extensions", async () => {
    await startOld(`GRANT pg_write_all_data TO shop; CREATE EXTENSION citext; SET ROLE shop;
        CREATE FUNCTION least_of(citext[]) RETURNS citext IMMUTABLE RETURN (SELECT min(tag) FROM unnest($1) AS tag);
        CREATE OPERATOR @ (RIGHTARG = citext[], FUNCTION = least_of);
        CREATE TABLE tagged (id int PRIMARY KEY, tags citext[], first citext GENERATED ALWAYS AS (@ tags) STORED); INSERT INTO tagged VALUES (1, '{b,A}')`);
    await move.start();
    await move.follow();
    const isWriter = "SELECT pg_has_role('shop', 'pg_write_all_data', 'member')";
    expect(await move.run("new", `${isWriter}; SELECT first FROM tagged`)).toBe("f\nA");
    expect(succeeded(await move.cutOver())).toContain("the generated columns of public.tagged");
    expect(await move.run("new", isWriter)).toBe("t");
});

test("a member that cannot become its superuser is refused, because it would inherit the rights of all owners", async () => {
    await startOld(`CREATE ROLE boss SUPERUSER; GRANT boss TO shop WITH SET false`);
    expect((await move.copy()).output).toContain("shop are members of a superuser without SET");
});
