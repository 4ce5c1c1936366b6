// The sample database pagila, which is not in this repository. QUORUM_PAGILA names a folder with pagila-schema.sql and pagila-data.sql.
import { readFileSync } from "node:fs";
import { afterAll, expect, test } from "vitest";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";
import { unless } from "../../../harness/pods/skipped.js";
import { lackOf } from "../../../harness/lacks.js";
import { Move } from "./move.js";

const PAGILA = process.env["QUORUM_PAGILA"];

const bench = new Bench();
afterAll(() => bench.close());

test.each(["postgresql-14", "postgresql-16"] as const)(
    "pagila arrives equal from %s",
    unless(lackOf("pagila (QUORUM_PAGILA)", Boolean(PAGILA))),
    async (release) => {
        const old = await Server.old(bench, release);
        await old.run("CREATE DATABASE pagila");
        for (const part of ["schema", "data"])
            await old.run(readFileSync(`${PAGILA!}/pagila-${part}.sql`, "utf8"), "pagila");
        const move = new Move(bench, old, { database: "pagila" });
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
        await Promise.all([move.stop(), old.container.kill()]);
    },
);
