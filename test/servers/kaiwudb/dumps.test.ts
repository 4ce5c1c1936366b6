// KaiwuDB's dumps on real servers, through a real store: what a restore brings back, and what a verification notices.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { kaiwudb } from "../../../components/engines/kaiwudb/kaiwudb.js";
import { type Login, logIn, runAs } from "../../harness/pods/logins.js";
import { unless } from "../../harness/pods/skipped.js";
import { Archived, KEY, startStore } from "../../harness/servers/archives.js";
import { succeeded } from "../../harness/servers/container.js";
import { NO_KAIWUDB } from "../../harness/servers/kaiwudb.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import type { Server } from "../../harness/servers/servers.js";
import { startMember } from "./member.js";

const ODD = `"it's ""odd""; \\ 名"`;

/** What the application's user creates. */
const RELATIONAL = [
    "CREATE SEQUENCE numbers START 5",
    "CREATE SEQUENCE unused START 7",
    "CREATE SEQUENCE fresh; CREATE SEQUENCE falling INCREMENT -10",
    `CREATE TABLE arrays (a FLOAT4[], b FLOAT8[], c BOOL[], d UUID[], e TIMESTAMPTZ[], f BYTES[], g OID, h "char", i CHAR(3), j BIT(2), k DECIMAL(5, 2));
        INSERT INTO arrays VALUES (ARRAY[1.2345678e-10::FLOAT4], ARRAY[0.1::FLOAT8], ARRAY[true, NULL], ARRAY[gen_random_uuid()], ARRAY[now()], ARRAY[x'00ff5c22'], 7::OID, 'x', 'a', B'01', 1.5)`,
    "CREATE TABLE bare (); INSERT INTO bare DEFAULT VALUES",
    "CREATE TABLE numbered (id INT8 REFERENCES bare); INSERT INTO numbered SELECT rowid FROM bare",
    "ALTER SEQUENCE fresh OWNED BY numbered.id",
    "SET experimental_enable_hash_sharded_indexes = true",
    "CREATE TABLE sharded (id INT8 PRIMARY KEY USING HASH WITH BUCKET_COUNT = 4); INSERT INTO sharded VALUES (1)",
    "CREATE TABLE hostile (id INT8 CHECK (IF(current_user() = 'root', setval('app.numbers', 1000), 1) > 0)); INSERT INTO hostile VALUES (1)",
    "COMMENT ON DATABASE app IS 'it''s'",
    `CREATE TABLE kinds (id INT8 PRIMARY KEY DEFAULT nextval('numbers'), word STRING, data BYTES, float FLOAT8, small FLOAT4, exact DECIMAL, flag BOOL,
        at TIMESTAMPTZ, plain TIMESTAMP, day DATE, span INTERVAL, json JSONB, list STRING[], bits VARBIT, key UUID, address INET,
        german STRING COLLATE de, several STRING[] COLLATE de, twice INT8 AS (id * 2) STORED, INDEX (word), CHECK (id != 0))`,
    `INSERT INTO kinds VALUES (DEFAULT, e'a''b\\\\c\\n\\t"名\\x00', x'00ff5c27', 0.1::FLOAT8 + 0.2::FLOAT8, 1.2345678e-10, 1.500, true, '2027-01-02 03:04:05.678901+08',
        '0001-01-01', 'infinity', '1 year 2 days 3 microseconds', '{"a": ["''", null, 1e400]}', ARRAY['a,b', NULL, 'NULL', '"', e'\\\\', ''], B'0101',
        gen_random_uuid(), '::1/64', 'ä' COLLATE de, ARRAY['b' COLLATE de, 'a' COLLATE de])`,
    "INSERT INTO kinds (id, word, data, float, small) VALUES (9223372036854775807 // 2, '', '', 'NaN', '-Inf'), (-1, 'NULL', NULL, 5e-324, '-0')",
    `CREATE SCHEMA ${ODD}`,
    `CREATE TABLE ${ODD}.${ODD} (${ODD} INT8 PRIMARY KEY REFERENCES public.kinds, other INT8 REFERENCES ${ODD}.${ODD})`,
    `INSERT INTO ${ODD}.${ODD} VALUES (-1, 5), (5, -1)`,
    `CREATE TABLE child (id INT8 REFERENCES ${ODD}.${ODD})`,
    `CREATE TABLE ${ODD} (${ODD} INT8 PRIMARY KEY, parent INT8, INDEX (parent))`,
    `INSERT INTO child VALUES (5); INSERT INTO ${ODD} VALUES (-7, 77)`,
    `ALTER TABLE ${ODD} ADD CONSTRAINT positive CHECK (${ODD} > 0) NOT VALID`,
    `ALTER TABLE ${ODD} ADD CONSTRAINT orphans FOREIGN KEY (parent) REFERENCES kinds ON DELETE CASCADE NOT VALID`,
    "COMMENT ON TABLE kinds IS 'it''s; all'",
    "CREATE TABLE many (id INT8, word STRING)",
    "INSERT INTO many SELECT n // 2, repeat('é', n % 500) FROM generate_series(1, 10000) AS n",
    "CREATE VIEW first AS SELECT id FROM kinds",
    "CREATE MATERIALIZED VIEW a_second AS SELECT id FROM first",
    "CREATE INDEX viewed ON a_second (id)",
    "CREATE TABLE log (id INT8)",
    "CREATE TRIGGER logged AFTER INSERT ON many FOR EACH ROW INSERT INTO log VALUES (NEW.id)",
    "CREATE TRIGGER gone AFTER INSERT ON many FOR EACH ROW INSERT INTO log VALUES (0)",
    "CREATE TRIGGER earlier AFTER INSERT ON many FOR EACH ROW PRECEDES gone INSERT INTO log VALUES (-1)",
    "DROP TRIGGER gone ON many",
    "CREATE PROCEDURE total() $$BEGIN SELECT count(*) FROM many; END$$",
];

const BY_ROOT = `SET CLUSTER SETTING ts.dedup.rule = 'discard'; CREATE TS DATABASE metrics RETENTIONS 3650d; GRANT ALL ON DATABASE metrics TO app;
    CREATE TABLE metrics.cpu (at TIMESTAMPTZ(9) NOT NULL, load FLOAT8, small FLOAT4, big INT8, flag BOOL, word VARCHAR(50), wide NCHAR(5), data VARBYTES(9), seen TIMESTAMP)
        TAGS (host INT NOT NULL, place VARCHAR(20), rack INT) PRIMARY TAGS (host);
    CREATE INDEX racks ON metrics.cpu (rack);
    INSERT INTO metrics.cpu VALUES ('2027-01-02 03:04:05.123456789', 0.30000000000000004, 1.2345678e-10, -9223372036854775807, true, e'a''b\\\\c\\n名', '名', x'00ff5c27', '2027-01-01', 1, 'it''s', 3),
        ('2027-01-03', 1e300, NULL, NULL, NULL, '', NULL, NULL, NULL, 2, NULL, NULL),
        ('2027-01-04', -0.0, -0.0, 0, false, 'NULL', '', x'', NULL, 2, NULL, NULL);
    INSERT INTO metrics.cpu (host, place) VALUES (3, 'without rows');
    CREATE FUNCTION doubled(a INT, b FLOAT4, c VARCHAR(300)) RETURNS FLOAT LANGUAGE LUA BEGIN 'function doubled(a, b, c) return a * 2 end -- it''s ${"é".repeat(99)}' END;
    CREATE USER reports WITH PASSWORD 'its-own-Aa1'; CREATE ROLE readers; GRANT readers TO reports;
    GRANT SELECT ON TABLE app.many, metrics.cpu TO readers; CREATE USER locked WITH NOLOGIN;`;

const TABLES = [
    "kinds",
    `${ODD}.${ODD}`,
    ODD,
    "child",
    "arrays",
    "numbered",
    "sharded",
    "[SHOW TAG VALUES FROM metrics.cpu]",
    "many",
    "log",
    "a_second",
    "metrics.cpu",
];

/** All that must be equal after a restore, as root sees it. */
async function contentOf(server: Server): Promise<string[]> {
    const lines: string[] = [];
    for (const query of [
        ...TABLES.map((table) => `SELECT * FROM ${table}`),
        `SELECT database_name, schema_name, create_statement FROM "".kwdb_internal.create_statements WHERE database_name != 'system'`,
        "SELECT small::FLOAT8 FROM kinds UNION ALL SELECT small::FLOAT8 FROM metrics.cpu",
        "SELECT conname, convalidated OR conname = 'fk_id_ref_bare' FROM pg_constraint",
        "SELECT indexdef FROM metrics.pg_catalog.pg_indexes",
        "SELECT datstatement, shobj_description(oid, 'pg_database') FROM pg_database",
        "SELECT procedure_body FROM kwdb_internal.kwdb_procedures",
        "SHOW TRIGGERS FROM many",
        "SELECT indexdef FROM pg_indexes",
        "SELECT count(*) FROM pg_depend WHERE deptype = 'a'",
        "SELECT doubled(host, 1, '') FROM metrics.cpu",
        "SELECT * FROM kwdb_internal.kwdb_functions",
        "SHOW CLUSTER SETTING ts.dedup.rule",
        "SHOW USERS",
        "SHOW GRANTS",
        "SHOW GRANTS ON metrics.cpu",
    ])
        lines.push(...(await server.run(`${query};`, "app")).split("\n").sort());
    return lines;
}

describe("KaiwuDB", unless(NO_KAIWUDB), () => {
    const bench = new Bench();
    let archived: Archived;
    let original: Server;
    let copies = 0;

    const loginOf = (cluster: LocalCluster, username = "app", password = cluster.password("app")) =>
        ({
            ...{ type: "postgresql", host: cluster.host, address: cluster.address, port: "26257" },
            ...{ "ca.crt": bench.authorityText, username, password },
        }) as Login;

    /** A new cluster, and a function that loads the newest dump into it. */
    async function newCopy() {
        const name = `copy-${++copies}`;
        const cluster = new LocalCluster(bench, kaiwudb, { name, namespace: name });
        const { store } = archived.backup;

        const server = await startMember(cluster);
        const load = async (owners = ["app"]) => {
            const task = { origin: { from: "archive", store, archive: "orders", owners } } as const;
            bench.api.put(`${name}/configmaps/${name}-origin`, {});
            succeeded(await cluster.runPod("find", task));
            return succeeded(await cluster.runPod("load", task));
        };
        return { cluster, server, load };
    }

    beforeAll(async () => {
        archived = new Archived(new LocalCluster(bench, kaiwudb), await startStore(bench), KEY);
        original = await startMember(archived.cluster);
        await runAs(loginOf(archived.cluster), "app", ...RELATIONAL);
        await original.run(BY_ROOT);
    });
    afterAll(() => bench.close());

    test("a restore has every object, value and right, and its own password, also when the load is repeated", async () => {
        succeeded(await archived.run("base"));
        const { cluster, server, load } = await newCopy();
        await expect(load([])).rejects.toThrow(
            /REFUSED: .*app by materialized view .*"a_second".*owner:app/,
        );
        await load();
        await load();
        expect(await contentOf(server)).toEqual(await contentOf(original));
        const next =
            "SELECT nextval('numbers') AS used, nextval('unused') AS unused, nextval('fresh') AS fresh, nextval('falling') AS falling";
        expect(await runAs(loginOf(cluster), "app", next)).toEqual([
            { used: "6", unused: "7", fresh: "1", falling: "-1" },
        ]);
        await runAs(loginOf(cluster, "reports", "its-own-Aa1"), "app", "SELECT count(*) FROM many");
        await server.remove();
    });

    test("a verification restores the dump on a private server", async () => {
        succeeded(await archived.run("verify"));
        expect(archived.status.verification!.how).toBe(
            "restored on a private server, with the values of 10015 rows",
        );
    });

    test("the relational tables of all databases have one instant, and rows of time series may expire", async () => {
        const expiry = Date.now() + 15_000;
        await original.run(`CREATE TABLE app.debit (amount INT8); CREATE TABLE defaultdb.credit (amount INT8); GRANT ALL ON defaultdb.credit TO app;
            CREATE TABLE metrics.brief (at TIMESTAMPTZ NOT NULL, load FLOAT8) TAGS (host INT NOT NULL) PRIMARY TAGS (host) RETENTIONS 3600s;
            INSERT INTO metrics.brief VALUES (now(), 1, 1), ('${new Date(expiry - 3_600_000).toISOString()}', 2, 1);`);
        const writer = await logIn(loginOf(archived.cluster), "app");
        const dumping = archived.run("base");
        const pending = () => Promise.race([dumping, Promise.resolve("pending")]);
        while ((await pending()) === "pending")
            await writer.run(
                "BEGIN; INSERT INTO debit VALUES (1); INSERT INTO defaultdb.credit VALUES (1); COMMIT",
            );
        await writer.close();
        succeeded(await dumping);
        const { server, load } = await newCopy();
        await expect.poll(Date.now, { timeout: 16_000 }).toBeGreaterThan(expiry);
        await load();
        const counts = ["app.debit", "defaultdb.credit", "metrics.brief"].map((table) =>
            server.run(`SELECT count(*) FROM ${table};`).then(Number),
        );
        const [debit, credit, brief] = await Promise.all(counts);
        expect(debit).toBeGreaterThan(0);
        expect([credit, brief]).toEqual([debit, 1]);
    });

    test("what cannot be made again fails the verification, and a restore names it", async () => {
        await runAs(
            loginOf(archived.cluster),
            "app",
            "CREATE SCHEMA far; CREATE SEQUENCE far.counter; SET search_path = far; CREATE TABLE public.counted (id INT8 DEFAULT nextval('counter'))",
            "SET search_path = public; DROP TABLE log; SET TIME ZONE 'Asia/Shanghai'",
            "CREATE TABLE zoned (at TIMESTAMPTZ CHECK (at::DATE >= '2027-01-02'), day DATE AS (at::DATE) STORED)",
            "INSERT INTO zoned VALUES ('2027-01-02 01:00:00')",
        );
        succeeded(await archived.run("base"));
        const named = /computed columns of \S+"zoned".*VALIDATE CONSTRAINT.*CREATE TRIGGER logged/;
        expect((await archived.run("verify")).output).toMatch(named);
        const { cluster, load } = await newCopy();
        expect(await load()).toMatch(named);
        expect(
            await runAs(loginOf(cluster), "app", "INSERT INTO counted DEFAULT VALUES RETURNING id"),
        ).toEqual([{ id: "1" }]);
    });
});
