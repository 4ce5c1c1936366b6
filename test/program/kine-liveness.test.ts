// The script of Kine's liveness probe, with Kine's metrics before and after its pause. The soak restarts real instances by it.
import { execa } from "execa";
import { beforeAll, expect, test } from "vitest";
import { runProgram } from "../../sandbox/pulumi-engine/index.js";
import { inputOf } from "./registered.js";

let script: string;

beforeAll(async () => {
    const config = {
        name: "orders",
        zones: '["a","b","c"]',
        engine: "mysql",
        addons: '["kine"]',
        allowChanges: '["trust:kine"]',
    };
    const probe = "spec.template.spec.containers[0].livenessProbe.exec.command[2]";
    script = inputOf(await runProgram({ config }), "Deployment database-kine", probe) as string;
});

const metrics = (polls: number, connections: number): string =>
    `kine_sql_total{error_code="",name="AfterAll"} ${polls}\ngo_sql_in_use_connections{db_name="kine"} ${connections}`;

test.each([
    ["passes while Kine polls", metrics(1, 20), metrics(9, 20), 0],
    ["fails while Kine holds connections and does not poll", metrics(1, 20), metrics(1, 20), 1],
    ["passes while the database refuses connections", metrics(1, 0), metrics(1, 0), 0],
    ["passes for an image without the metric", "", "", 0],
])("the probe %s", async (_, NOW, LATER, exitCode) => {
    const standIns = 'wget() { echo "$NOW"; }; sleep() { NOW=$LATER; };';
    const options = { env: { NOW, LATER }, reject: false };
    expect((await execa("sh", ["-c", standIns + script], options)).exitCode).toBe(exitCode);
});
