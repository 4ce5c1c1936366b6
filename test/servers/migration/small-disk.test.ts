// A migration whose database is larger than the new member's disk. The disk is a tmpfs, because one command changes its size.
import { execa } from "execa";
import { afterAll, expect, test } from "vitest";
import { DATABASE_USER_ID } from "../../../sandbox/images/debian.js";
import { succeeded } from "../../harness/servers/container.js";
import { Bench } from "../../harness/servers/pods.js";
import { Server } from "../../harness/servers/servers.js";
import { Move as MysqlMove } from "./mysql/move.js";
import { Move as PostgresqlMove } from "./postgresql/move.js";

/** The size of the data. The small disk has room for an empty server, and for a part of that. */
const MEBIBYTES = 60;

const NUMBERS = `WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < ${MEBIBYTES})`;
const FILL = `INSERT INTO documents ${NUMBERS} SELECT n, repeat('x', 1 << 20) FROM numbers`;

const bench = new Bench();
afterAll(() => bench.close());

test.for([
    { engine: "mysql", Move: MysqlMove, uncompressed: "LONGTEXT", analyze: "ANALYZE TABLE" },
    {
        engine: "postgresql",
        Move: PostgresqlMove,
        uncompressed: "text STORAGE EXTERNAL",
        analyze: "ANALYZE",
    },
] as const)(
    "$engine: a database that is larger than the disk is refused, and migrates once the disk has grown",
    async ({ engine, Move, uncompressed, analyze }, { onTestFinished }) => {
        const old = await Server.old(bench, engine);
        const empty = parseInt((await execa("du", ["-sm", old.disk])).stdout);
        await old.run("CREATE DATABASE shop");
        await old.run(
            `CREATE TABLE documents (id int PRIMARY KEY, body ${uncompressed}); ${FILL}; ${analyze} documents`,
            "shop",
        );
        const move = new Move(bench, old);
        const { disk } = move.cluster;
        const options = `size=${empty + MEBIBYTES / 2}M,uid=${DATABASE_USER_ID},mode=700`;
        await execa("mount", ["--types=tmpfs", "--options", options, "tmpfs", disk]);
        onTestFinished(async () => {
            await execa("umount", ["--lazy", disk]);
        });

        const { exitCode, output } = await move.copy();
        expect(output).toMatch(
            /REFUSED: .*the database is larger than the disk: raise quorum:storage.size/,
        );
        expect(exitCode).toBe(1);

        await execa("mount", ["--options", "remount,size=2G", disk]);
        await move.start();
        await move.follow();
        succeeded(await move.cutOver());
        expect(await move.member.run("SELECT sum(length(body)) FROM documents", "shop")).toBe(
            `${MEBIBYTES << 20}`,
        );
        await move.stop();
    },
);
