// Code that root has defined on the old server. The application's user can replace what it calls, so it must not keep root's rights.
import { afterAll, expect, test } from "vitest";
import { Bench } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";
import { Move } from "./move.js";

const bench = new Bench();
afterAll(() => bench.close());

test("it runs as the application's user, also if an administrator has made root its definer before the cutover", async () => {
    const view = "VIEW whose AS SELECT CURRENT_USER() AS who";
    const old = await Server.old(bench, "mysql");
    await old.run(
        `CREATE DATABASE shop; USE shop; CREATE TABLE kept (id INT PRIMARY KEY); CREATE ${view}`,
    );
    const move = new Move(bench, old);
    await move.start();
    await move.withLink((link) => link.follow());
    expect(await move.ask("new", "TABLE whose")).toEqual([["shop@%"]]);
    await move.ask("new", `ALTER SCHEMA READ ONLY = 0; ALTER DEFINER = root@localhost ${view}`);
    expect(await move.refusal()).toBe("none");
    expect(await move.ask("new", "TABLE whose")).toEqual([["shop@%"]]);
});
