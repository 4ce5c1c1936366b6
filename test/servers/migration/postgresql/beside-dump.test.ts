// What a dump lacks or changes: operators that it cannot name, and the objects of the system with their rights.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench } from "../../../harness/servers/pods.js";
import { OLD_PASSWORD, Server } from "../../../harness/servers/servers.js";
import { soon } from "../../../harness/servers/waiting.js";
import { Move } from "./move.js";

const bench = new Bench();
const reader = ["reader", "reader"] as const;
let move: Move;
beforeAll(async () => {
    const old = await Server.old(bench, "postgresql-14");
    await old.run("CREATE ROLE reader LOGIN PASSWORD 'reader'; CREATE DATABASE shop");
    move = new Move(bench, old);
    await move.run(
        "old",
        `CREATE EXTENSION citext; CREATE EXTENSION hstore; CREATE EXTENSION unaccent; CREATE SCHEMA far; CREATE EXTENSION postgres_fdw SCHEMA far;
        CREATE TABLE users (id int PRIMARY KEY, email citext, state citext, tags hstore)`,
    );
});
afterAll(() => bench.close());

/** Each also uses `=` in a way that a dump keeps. */
const MIXED = "state = 'a' AND email IS DISTINCT FROM 'b'";

/** The statement that creates something, that which removes it, and its name in the refusal. A refusal names five. */
const CHANGED_BY_DUMP = [
    [
        [
            `CREATE VIEW a AS SELECT u.tags::text = '', CASE WHEN u.tags::text = '' THEN count(*) END FROM users u JOIN users v USING (email)
                WHERE u.state = 'a' GROUP BY 1`,
            "DROP VIEW a",
            "view public.a: use of operators",
        ],
        [
            "CREATE VIEW b AS SELECT id FROM users WHERE state = 'a' AND (id, email) IN (SELECT id, state FROM users)",
            "DROP VIEW b",
            "view public.b: use of operators",
        ],
        [`CREATE POLICY a ON users USING (${MIXED})`, "DROP POLICY a ON users", "policy a: use of"],
        [
            `CREATE FUNCTION a() RETURNS bigint BEGIN ATOMIC SELECT count(*) FROM users WHERE ${MIXED}; END`,
            "DROP FUNCTION a",
            "function public.a(): use of",
        ],
        [
            "ALTER TABLE users ADD a text DEFAULT NULLIF('A'::citext, 'a')",
            "ALTER TABLE users DROP a",
            "column a: use of",
        ],
    ],
    [
        [`CREATE INDEX a ON users (id) WHERE ${MIXED}`, "DROP INDEX a", "index public.a: use of"],
        [
            "ALTER TABLE users ADD CONSTRAINT b CHECK (state = 'a' OR CASE state WHEN 'b' THEN id > 0 END)",
            "ALTER TABLE users DROP CONSTRAINT b",
            "constraint b: use of",
        ],
        [
            `ALTER TABLE users ADD c bool GENERATED ALWAYS AS (${MIXED}) STORED`,
            "ALTER TABLE users DROP c",
            "column c: use of",
        ],
        [
            "ALTER TEXT SEARCH CONFIGURATION english ALTER MAPPING FOR word WITH unaccent, english_stem",
            "ALTER TEXT SEARCH CONFIGURATION english ALTER MAPPING FOR word WITH english_stem",
            "provided text search configuration pg_catalog.english",
        ],
        [
            "REVOKE ALL ON SCHEMA information_schema FROM PUBLIC",
            "GRANT USAGE ON SCHEMA information_schema TO PUBLIC",
            "schema information_schema: granted rights of PUBLIC",
        ],
    ],
] as const;

test.each(CHANGED_BY_DUMP.map((cases) => [cases.map(([, , name]) => name).join(), cases] as const))(
    "a copy that a dump has changed is refused: %s",
    async (_, cases) => {
        await move.run("old", cases.map(([creation]) => creation).join(";\n"));
        const { output } = await new Move(bench, move.old).copy();
        await move.run("old", cases.map(([, removal]) => removal).join(";\n"));
        for (const [, , name] of cases) expect(output).toContain(name);
    },
);

test("a user mapping that needs no password is refused", async () => {
    await move.run(
        "old",
        `CREATE SERVER far FOREIGN DATA WRAPPER postgres_fdw;
        CREATE USER MAPPING FOR reader SERVER far OPTIONS (user 'postgres', password_required 'false')`,
    );
    const { output } = await new Move(bench, move.old).copy();
    await move.run("old", "DROP SERVER far CASCADE");
    expect(output).toContain("the user mappings for reader on far need no password");
});

const moving = (start: number) =>
    `AGGREGATE moving(int) (sfunc = int4pl, stype = int, msfunc = int4pl, minvfunc = int4mi, mstype = int, minitcond = '${start}')`;

describe("a copy with named operators, and with rights on the system's objects", () => {
    beforeAll(async () => {
        await move.run(
            "old",
            `CREATE POLICY a ON users USING (state = 'a' AND (email = 'b') IS NOT TRUE);
            CREATE VIEW a AS SELECT upper(tags -> 'a') FROM users WHERE email IN ('a', 'b') GROUP BY tags -> 'a' HAVING tags -> 'a' <> '';
            CREATE TEXT SEARCH CONFIGURATION own (COPY = english); ALTER TEXT SEARCH CONFIGURATION own ALTER MAPPING FOR word WITH unaccent, english_stem;
            GRANT SELECT ON ALL TABLES IN SCHEMA information_schema TO reader;
            GRANT SELECT ON pg_subscription TO reader; GRANT SELECT (subconninfo) ON pg_subscription TO PUBLIC;
            GRANT UPDATE (rolsuper), SELECT (rolname) ON pg_authid TO reader; GRANT USAGE ON FOREIGN DATA WRAPPER postgres_fdw TO reader;
            GRANT EXECUTE ON FUNCTION pg_read_binary_file(text), lo_import(text) TO reader; GRANT ALL ON SCHEMA pg_catalog TO reader;
            CREATE EXTENSION dblink; CREATE TYPE times AS RANGE (subtype = time); GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA public TO reader;
            GRANT EXECUTE ON FUNCTION unaccent(text) TO reader WITH GRANT OPTION;
            ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO reader; CREATE EXTENSION pg_buffercache;
            CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE child (own text[] DEFAULT '{x,NULL}', PRIMARY KEY (id)) INHERITS (parent);
            CREATE SERVER far FOREIGN DATA WRAPPER postgres_fdw; CREATE FOREIGN TABLE prices (price int OPTIONS (column_name 'net')) SERVER far;
            CREATE ${moving(0)};
            ALTER TABLE parent ADD later text; ALTER DATABASE shop SET array_nulls = off`,
        );
        await move.run("old", "SET app.mode = 'a';\nALTER SYSTEM SET app.mode = 'b'");
        await move.run(
            "old",
            `COPY (VALUES ('host all reader 127.0.0.0/8 scram-sha-256'), ('host all reader all reject'))
                TO PROGRAM 'cat - /tmp/hba.conf >/tmp/rules && mv /tmp/rules /tmp/hba.conf'`,
        );
        const holder = await move.connect("old", "postgres", OLD_PASSWORD);
        await holder.query("CREATE TEMPORARY TABLE scratch (id int)");
        await move.start();
        await move.follow();
    });

    test.each([
        "SELECT subconninfo FROM pg_subscription",
        "UPDATE pg_authid SET rolsuper = true",
        "SELECT pg_read_binary_file('PG_VERSION')",
        "SELECT lo_import('PG_VERSION')",
        "SELECT dblink_connect_u('user=postgres')",
    ])("nobody may %s", async (statement) => {
        await expect(move.ask("new", reader, statement)).rejects.toThrow("permission denied");
    });

    test("nobody may create objects in the catalog", async () => {
        expect(
            await move.ask("new", reader, "SELECT has_schema_privilege('pg_catalog', 'CREATE')"),
        ).toBe(false);
    });

    test("the database's settings do not change a default", async () => {
        const inserting =
            "BEGIN; INSERT INTO child (id) VALUES (1) RETURNING own[2] IS NULL; ROLLBACK";
        expect(await move.run("new", inserting)).toMatch(/^t$/m);
    });

    test("harmless rights come along, and notes name what stays behind", async () => {
        expect(await move.ask("new", reader, "SELECT min(rolname) FROM pg_authid")).toBe(
            "migrated_postgres",
        );
        // The notes come with the end of the follower's first comparison.
        await soon(() => move.status()).toMatch(
            /columns of table public.child have another order.*the rights of PUBLIC, reader to change the catalog.*default privileges gave reader.*settings app.mode do not come along.*pg_hba.conf confines reader to some addresses/s,
        );
    });

    test("another option of a column, and another start of a moving aggregate, refuse the cutover", async () => {
        const change = (column: string, start: number) =>
            move.run(
                "old",
                `ALTER FOREIGN TABLE prices ALTER price OPTIONS (SET column_name '${column}'); CREATE OR REPLACE ${moving(start)}`,
            );
        await change("gross", 100);
        const { output } = await move.cutOver();
        await change("net", 0);
        expect(output).toMatch(/REFUSED.*public.moving.*definition.*column price: options/);
    });

    test("a right that is revoked during the follow refuses the cutover, until it is revoked on both sides", async () => {
        const revoking = `REVOKE USAGE ON FOREIGN DATA WRAPPER postgres_fdw FROM reader; REVOKE USAGE ON LANGUAGE plpgsql FROM PUBLIC;
            REVOKE SELECT (rolname) ON pg_authid FROM reader; REVOKE GRANT OPTION FOR EXECUTE ON FUNCTION unaccent(text) FROM reader`;
        await move.run("old", revoking);
        expect((await move.cutOver()).output).toMatch(
            /REFUSED.*postgres_fdw: granted rights of reader.*unaccent.*granted rights of reader.*plpgsql: revoked rights of PUBLIC.*pg_authid.rolname: granted rights of reader/,
        );
        await move.run("new", revoking);
        succeeded(await move.cutOver());
    });
});
