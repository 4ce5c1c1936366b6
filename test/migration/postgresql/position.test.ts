// The position by which members elect a leader after a start of all of them (history.sh), on the log of a real server that was killed.
import { readFileSync } from "node:fs";
import { afterAll, expect, test } from "vitest";
import { Bench } from "../../servers/pods.js";
import { Server } from "../../servers/servers.js";

const bench = new Bench();
afterAll(() => bench.close());

const HISTORY = new URL(
    "../../../components/engines/postgresql/scripts/history.sh",
    import.meta.url,
);

test.each([
    ["in the first file", "SELECT 1", true],
    ["before a switch to a file with zeros", "SELECT pg_switch_wal()", true],
    ["in a later file", "SELECT pg_switch_wal(); INSERT INTO t VALUES (1)", true],
    ["before a switch to a file that does not exist", "SELECT pg_switch_wal()", false],
])("the last record is found %s", async (_, ending, hasZeros) => {
    const server = await Server.old(bench, "postgresql");
    await server.run("CREATE TABLE t AS SELECT generate_series(1, 1000)");
    const [before] = (
        await server.run(`SELECT pg_current_wal_lsn() - '0/0'; INSERT INTO t VALUES (0); ${ending}`)
    ).split("\n");
    await server.container.kill();
    // Many files have only zeros, so that the folder lists one of them first.
    const position = await server.execute(
        ["bash"],
        `${readFileSync(HISTORY, "utf8")}
        PGDATA=/quorum/data/pgdata BIN=$(dirname "$(command -v initdb)")
        ${hasZeros ? `truncate -s 16M $(printf "$PGDATA/pg_wal/0000000100000000%08X " {2..255})` : ""}
        last_record 00000001`,
    );
    expect(parseInt(position, 16)).toBeGreaterThan(Number(before));
});
