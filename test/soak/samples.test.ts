// Migrations of the sample databases pagila and sakila, and of a large database. The samples are not in this repository: QUORUM_PAGILA and
// QUORUM_SAKILA name folders with NAME-schema.sql and NAME-data.sql. Those of sakila must create and use the database `sakila`.
import { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, expect, test } from "vitest";
import { startWriters, WRITTEN } from "../harness/servers/drivers.js";
import { succeeded } from "../harness/servers/container.js";
import { Bench } from "../harness/servers/pods.js";
import { OLD_PASSWORD, Server } from "../harness/servers/servers.js";
import { unless } from "../harness/pods/skipped.js";
import { lackOf } from "../harness/lacks.js";
import { Move } from "../servers/migration/mysql/move.js";
import { Move as PostgresqlMove } from "../servers/migration/postgresql/move.js";

const PAGILA = process.env["QUORUM_PAGILA"];
const SAKILA = process.env["QUORUM_SAKILA"];
const MEGABYTES = 1000;

const bench = new Bench(tmpdir());
afterAll(() => bench.close());

test.each(["postgresql-14", "postgresql-16"] as const)(
    "pagila arrives equal from %s",
    unless(lackOf("pagila (QUORUM_PAGILA)", Boolean(PAGILA))),
    async (release) => {
        const old = await Server.old(bench, release);
        await old.run("CREATE DATABASE pagila");
        for (const part of ["schema", "data"])
            await old.run(readFileSync(`${PAGILA!}/pagila-${part}.sql`, "utf8"), "pagila");
        const move = new PostgresqlMove(bench, old, { database: "pagila" });
        await move.start();
        await move.follow();
        await move.run(
            "old",
            "UPDATE film SET title = lower(title); UPDATE actor SET actor_id = 999 WHERE actor_id = 1; DELETE FROM payment WHERE amount > 9",
        );
        expect(succeeded(await move.cutOver())).toMatch(/Quorum found no difference/);
        await move.reopen();
        expect(await move.contentOf("new")).toEqual(await move.contentOf("old"));
        const query = "SELECT * FROM sales_by_store ORDER BY 1, 2";
        expect(await move.run("new", query)).toEqual(await move.run("old", query));
        await move.stop();
    },
);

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
        await move.stop();
    },
);

test(`the cutover of ${MEGABYTES} MB stops writes for 5 s at most`, async () => {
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
    expect(writers.missingIn(await move.ask("new", "SELECT id FROM written"))).toEqual([]);
    await move.stop();
});
