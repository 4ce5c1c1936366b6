// Old servers outside of UTC. A comparison of rows does not see an index entry that was computed in another time zone.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { succeeded } from "../../harness/servers/container.js";
import { Move as MysqlMove } from "./mysql/move.js";
import { Bench } from "../../harness/servers/pods.js";
import { Move } from "./postgresql/move.js";
import { Server } from "../../harness/servers/servers.js";

const bench = new Bench();
afterAll(() => bench.close());

/** 00:30 in Berlin is the day before in UTC. The hour from 02:00 on 25 October comes twice. */
const TIMES = ["2026-03-01 23:30:00", "2026-10-25 00:30:00", "2026-10-25 01:30:00"];

describe("PostgreSQL", () => {
    let old: Server;
    beforeAll(async () => void (old = await Server.old(bench, "postgresql-16")));

    test("a zone that the image lacks is refused, and a database without the schema public is copied", async () => {
        await old.run(
            "CREATE DATABASE other; CREATE ROLE reporter; ALTER ROLE reporter SET timezone = 'US/Eastern'",
        );
        const move = new Move(bench, old, { database: "other" });
        await move.run(
            "old",
            "DROP SCHEMA public; CREATE SCHEMA app; CREATE VIEW app.clock AS SELECT now() AT TIME ZONE 'US/Eastern'",
        );
        expect((await move.copy()).output).toMatch(
            /lacks the TimeZone US\/Eastern of role reporter.*view app.clock name a time zone/s,
        );
        await move.run("old", "DROP VIEW app.clock; DROP ROLE reporter");
        succeeded(await move.copy());
    });

    // Quorum closes the database `postgres` from another one than all others.
    test("indexes, checks and generated columns are those of the old server's clients, also from the database postgres", async () => {
        await old.run(
            `ALTER DATABASE postgres SET timezone = 'Europe/Berlin'; COMMENT ON DATABASE postgres IS 'it''s ours'`,
        );
        const move = new Move(bench, old, { database: "postgres" });
        await move.run(
            "old",
            `DROP SCHEMA public CASCADE; CREATE SCHEMA public; DROP EXTENSION plpgsql; CREATE EXTENSION plpgsql;
            CREATE FUNCTION day_of(timestamptz) RETURNS date IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1::date; END';
            CREATE TABLE visits (at timestamptz PRIMARY KEY, day date GENERATED ALWAYS AS (day_of(at)) STORED,
                midnight timestamptz DEFAULT '2026-03-02' CHECK (midnight = date_trunc('day', midnight)));
            CREATE INDEX ON visits (day_of(at)); INSERT INTO visits VALUES ${TIMES.map((time) => `('${time}+00')`).join()}`,
        );
        await move.start();
        await move.follow();
        // The follower copies this table again.
        const publication = await move.run("old", "SELECT pubname FROM pg_publication");
        await move.run("old", `ALTER PUBLICATION ${publication} DROP TABLE visits`);
        await move.soon(move.follower.output).toContain("visits is copied");
        succeeded(await move.cutOver());
        const query = `SET enable_seqscan = off; SELECT day, shobj_description((SELECT oid FROM pg_database WHERE datname = 'shop'), 'pg_database')
            FROM visits WHERE day_of(at) = '2026-03-02'`;
        expect(await move.run("new", query)).toMatch(/2026-03-02.it's ours$/);
        await move.stop();
    });
});

describe("MySQL", () => {
    const TABLES = `CREATE TABLE visits (id INT AUTO_INCREMENT PRIMARY KEY, at TIMESTAMP(3) NULL, day DATE AS (DATE(at)) STORED, KEY daily (day));
        CREATE TABLE named (id INT PRIMARY KEY, İşlem TIMESTAMP, d CHAR(10) AS (LEFT(işlem, 10)), KEY k (d));
        CREATE TABLE cast_as (id INT PRIMARY KEY, d DATETIME, at TIMESTAMP AS (d), KEY (at));
        CREATE TABLE ratios (id INT PRIMARY KEY, r DOUBLE AS (id / 3), KEY (r));
        CREATE TABLE parsed (id INT PRIMARY KEY, doc JSON, at DATETIME AS (doc->>'$.at'), KEY (at));
        CREATE TABLE signed (id INT PRIMARY KEY, \`date d'achat\` TIMESTAMP, d CHAR(10) AS (LEFT(\`date d'achat\`, 10)), KEY k (d));
        CREATE TABLE ticked (id INT PRIMARY KEY, at TIMESTAMP, d CHAR(40) AS (CONCAT(at, '\` is null')), KEY k (d));
        CREATE TABLE twice (a INT PRIMARY KEY, b INT, \`a\`\`b\` TIMESTAMP, d CHAR(10) AS (LEFT(\`a\`\`b\`, 10)), KEY k (d));
        CREATE TABLE weeks (id INT PRIMARY KEY, d CHAR(10), KEY k ((EXTRACT(WEEK FROM d))));
        CREATE TABLE harmless (id INT PRIMARY KEY, at TIMESTAMP, doc JSON, Mail CHAR(20), KEY ((REPLACE(mail, '"', ''))), \`@time\` DATE, \`Order #\` INT, KEY ((\`order #\` + 1)),
            alive INT AS (IF(at IS NULL, 1, NULL)), UNIQUE (mail, alive), day DATE AS (DATE(at)) STORED, KEY (day), KEY ((CAST(doc->'$.tags' AS CHAR(9) ARRAY))));
        CREATE VIEW avatars AS SELECT MD5(CONCAT(id)) AS one, SHA1(CONCAT(id, (SELECT 1 AS x))) AS other FROM visits`;
    /** The clocks of the EU change at 01:00 UTC on the last Sunday of a month (1 to 12). In seconds since 1970. */
    const changeIn = (year: number, month: number) =>
        Date.UTC(year, month, -new Date(Date.UTC(year, month, 0)).getUTCDay(), 1) / 1000;
    /** The rows are of 2026, and the cutover compares the offsets of the present year. */
    const CHANGES = [...new Set([2026, new Date().getUTCFullYear()])].map(
        (year) => `(9000, ${changeIn(year, 3)}, 1), (9000, ${changeIn(year, 10)}, 0)`,
    );
    /** Berlin, for servers without time zone tables. */
    const BERLIN = `USE mysql; INSERT INTO time_zone VALUES (9000, 'N'); REPLACE INTO time_zone_name VALUES ('Europe/Berlin', 9000);
        INSERT INTO time_zone_transition_type VALUES (9000, 0, 3600, 0, 'CET'), (9000, 1, 7200, 1, 'CEST');
        INSERT INTO time_zone_transition VALUES ${CHANGES.join()}`;

    test("generated columns are those of the old server's clients, times stay exact, and a doubtful index is refused", async () => {
        const old = await Server.old(bench, "mysql-8.0");
        await old.run(`${BERLIN}; SET GLOBAL time_zone = 'Europe/Berlin'; CREATE DATABASE shop`);
        const move = new MysqlMove(bench, old);
        const insert = (times: string[]) =>
            move.ask(
                "old",
                `INSERT INTO visits (at) VALUES ${times.map((time) => `('${time}+00:00')`).join()}`,
            );
        await move.ask("old", `${TABLES}; INSERT INTO visits (at) VALUES (NULL)`);
        await insert(TIMES);
        expect((await move.copy()).output).toContain(
            "the indexes cast_as.at, named.k, parsed.at, ratios.r, signed.k and 3 more are on an expression",
        );
        await move.ask(
            "old",
            "DROP TABLE cast_as, named, parsed, ratios, signed, ticked, twice, weeks",
        );
        await move.start();
        await move.member.run("SET GLOBAL time_zone = 'Europe/Berlin'");
        await move.follow();
        await insert(TIMES);
        succeeded(await move.cutOver());
        expect(await move.contentOf("new")).toEqual(await move.contentOf("old"));
        expect(
            await move.ask(
                "new",
                "SELECT id FROM visits FORCE INDEX (daily) WHERE day = '2026-03-02'",
            ),
        ).toEqual([[2], [5]]);
        expect(
            await move.ask("new", "SELECT DISTINCT UNIX_TIMESTAMP(at) FROM visits WHERE id > 1"),
        ).toHaveLength(TIMES.length);
        await move.stop();
    });
});
