// The position by which members elect a leader after a start of all of them (history.ts), on the log of a real server that was killed.
import { afterAll, expect, test } from "vitest";
import { DataDirectory } from "../../../../components/engines/postgresql/pod/agent/data-directory.js";
import { History } from "../../../../components/engines/postgresql/pod/agent/history.js";
import { DISK } from "../../../../components/engines/postgresql/pod/plans.js";
import type { Tools } from "../../../../components/pod/pod.js";
import { CommandError } from "../../../../components/pod/runner.js";
import { Scene } from "../../../unit/pod/scene.js";
import { Bench } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";

const bench = new Bench();
afterAll(() => bench.close());

/** The agent's code reads the disk from this machine, and runs PostgreSQL's programs in the server's image. */
function historyOf(server: Server): History {
    const run: Tools["run"] = (command) =>
        server
            .execute(command.map((word) => word.replace(server.disk, DISK)))
            .catch((error: unknown) => {
                const { message } = error as Error;
                throw new CommandError(message, 1, message, message);
            });
    const { pod } = new Scene({}, { tools: () => Promise.resolve({ run } as Tools) });
    return new History(new DataDirectory(pod, `${server.disk}/pgdata`, () => "18"));
}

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
    const zeros = `truncate -s 16M $(printf "${DISK}/pgdata/pg_wal/0000000100000000%08X " {2..255})`;
    if (hasZeros) await server.execute(["bash"], zeros);
    const [timeline, birth, record] = (await historyOf(server).position()).split(".");
    expect([timeline, birth]).toEqual(["00000001", "0"]);
    expect(parseInt(record!, 16)).toBeGreaterThan(Number(before));
});
