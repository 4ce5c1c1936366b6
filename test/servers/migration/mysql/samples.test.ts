// Migrations of MySQL that take longer: the sample database sakila, and a large database. sakila is not in this repository: QUORUM_SAKILA
// names a folder with sakila-schema.sql and sakila-data.sql, which must create and use the database `sakila`.
// QUORUM_ORIGIN_MEGABYTES is the size of the large one; the default is 1000.
import { readFileSync } from "node:fs";
import { afterAll, expect, test } from "vitest";
import { eventually } from "../../../harness/pods/kubernetes.js";
import { sleep } from "../../../harness/pods/workload.js";
import { startWriters, WRITTEN } from "../../../harness/servers/drivers.js";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench } from "../../../harness/servers/pods.js";
import { OLD_PASSWORD, Server } from "../../../harness/servers/servers.js";
import { IS_LONG } from "../../../harness/depth.js";
import { unless } from "../../../harness/pods/skipped.js";
import { lackOf } from "../../../harness/lacks.js";
import { Move } from "./move.js";

const SAKILA = process.env["QUORUM_SAKILA"];
const MEGABYTES = Number(process.env["QUORUM_ORIGIN_MEGABYTES"] ?? 1000);

const bench = new Bench();
afterAll(() => bench.close());

test(
    "sakila arrives equal, and its views and routines give the same answers",
    unless(lackOf("sakila (QUORUM_SAKILA)", Boolean(SAKILA))),
    async () => {
        const old = await Server.old(bench, "mysql-8.0");
        for (const part of ["schema", "data"])
            await old.run(readFileSync(`${SAKILA!}/sakila-${part}.sql`, "utf8"));
        const move = new Move(bench, old, { database: "sakila" });
        await move.start();
        await move.follow();
        await move.ask(
            "old",
            "UPDATE film SET title = LOWER(title); UPDATE actor SET actor_id = 999 WHERE actor_id = 1; DELETE FROM rental WHERE rental_id < 9",
        );
        succeeded(await move.cutOver());
        expect(await move.contentOf("new")).toEqual(await move.contentOf("old"));
        for (const query of [
            "SELECT * FROM sales_by_store",
            "SELECT * FROM actor_info ORDER BY 1 LIMIT 5",
            "SELECT inventory_in_stock(9)",
        ]) {
            expect(await move.ask("new", query)).toEqual(await move.ask("old", query));
        }
        await Promise.all([move.stop(), old.container.kill()]);
    },
);

test.runIf(IS_LONG)(`the cutover of ${MEGABYTES} MB stops writes for 5 s at most`, async () => {
    const old = await Server.old(bench, "mysql-8.0");
    await old.run(`CREATE DATABASE shop; USE shop; ${WRITTEN}; SET sql_log_bin=0; CREATE TABLE ballast (n INT PRIMARY KEY, pad VARCHAR(1000));
        INSERT INTO ballast WITH RECURSIVE t (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM t WHERE n < 999)
        SELECT a.n * 1000 + b.n AS n, REPEAT(SHA2(a.n * 1000 + b.n, 256), 15) FROM t a STRAIGHT_JOIN t b WHERE a.n < ${MEGABYTES}`);
    const move = new Move(bench, old);
    const writers = await startWriters("mysql", {
        host: old.address,
        user: "root",
        password: OLD_PASSWORD,
        database: "shop",
    });
    const began = Date.now();
    const output = await (async () => {
        await move.start();
        console.log(`The copy took ${(Date.now() - began) / 1000} s.`);
        await move.follow();
        return succeeded(await move.cutOver());
    })().finally(writers.stop);
    console.log(output);
    expect(Number(/Writes were not possible for ([\d.]+) s/.exec(output)![1])).toBeLessThanOrEqual(
        5,
    );
    const ids = new Set((await move.ask("new", "SELECT id FROM written")).map(Number));
    expect(
        Object.values(writers.acknowledged)
            .flat()
            .filter((id) => !ids.has(id)),
    ).toEqual([]);
    await Promise.all([move.stop(), old.container.kill()]);
});

test.runIf(IS_LONG)(
    "a transaction that is too large for the group is reported with its remedy",
    async () => {
        const old = await Server.old(bench, "mysql-8.0");
        await old.run(
            "CREATE DATABASE shop; CREATE TABLE shop.ballast (n INT PRIMARY KEY, pad MEDIUMTEXT)",
        );
        const move = new Move(bench, old);
        await move.start();
        await move.follow();
        await move.ask(
            "old",
            `INSERT INTO ballast WITH RECURSIVE t (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t WHERE n < 700) SELECT n, REPEAT('a', 100000) FROM t`,
        );
        const status = () => sleep(500).then(() => move.cluster.migration(move.origin));
        const remedy = /too large for the group: raise quorum:resources.memory/;
        await eventually("the report", 60, async () => remedy.test(await status()));
        // The report stays, for several rounds of the follower.
        for (const end = Date.now() + 12_000; Date.now() < end;)
            expect(await status()).toMatch(remedy);
    },
);
