// The membership job tries quorum:settings with a real server, and refuses those with which a member would not work. No member runs here.
import { afterAll, expect, test } from "vitest";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Scripts } from "../../harness/servers/scripts.js";

const bench = new Bench();
afterAll(() => bench.close());

test.each([
    [{ work_mem: "lots" }, 'invalid value for parameter "work_mem": "lots"'],
    [{ max_connections: "100000" }, "they take \\d+ MB of shared memory, and a member has only"],
    [{ shared_preload_libraries: "it's absent" }, `could not access file "it's absent"`],
    // The server starts with this, and no session does.
    [
        { session_preload_libraries: "absent", max_connections: "2000" },
        'could not access file "absent"',
    ],
])("%j is refused", async (settings, words) => {
    const scripts = new Scripts(new LocalCluster(bench, postgresql, { settings }));
    const { output } = await scripts.job("membership", postgresql.membership(scripts.facts));
    expect(output).toMatch(
        new RegExp(`REFUSED: PostgreSQL does not take these settings: ${words}`),
    );
});
