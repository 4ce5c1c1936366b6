// The position by which members elect a leader after a start of all of them (history.sh), on the log of a real server that was killed.
import { readFileSync } from "node:fs";
import { afterAll, expect, test } from "vitest";
import { Bench } from "../pods.js";
import { Server } from "../servers.js";

const bench = new Bench();
afterAll(() => bench.close());

const HISTORY = new URL(
    "../../../components/engines/postgresql/scripts/history.sh",
    import.meta.url,
);

test("the last record is found beside files that the server has filled with zeros", async () => {
    const server = await Server.old(bench, "postgresql");
    const before = await server.run(
        "CREATE TABLE t AS SELECT generate_series(1, 1000); SELECT pg_current_wal_lsn() - '0/0'",
    );
    await server.run("INSERT INTO t VALUES (0)");
    await server.container.kill();
    // pg_waldump looks at the first file that the folder lists.
    const position = await server.execute(
        ["bash"],
        `${readFileSync(HISTORY, "utf8")}
        PGDATA=/quorum/data/pgdata BIN=$(dirname "$(command -v initdb)")
        for n in {100..999}; do truncate -s 16M "$PGDATA/pg_wal/000000010000000000000$n"; done
        last_record 00000001`,
    );
    expect(parseInt(position, 16)).toBeGreaterThan(Number(before));
});
