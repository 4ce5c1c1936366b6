// The script that runs KaiwuDB's program. The program is an imitation that never ends its drain, and the drain's limit is shortened.
import { execa } from "execa";
import { once } from "node:events";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { kaiwudb } from "../../../../components/engines/kaiwudb/kaiwudb.js";
import { Scene } from "../../pod/scene.js";

test("the server starts without leftovers of large queries, and is killed when its drain does not end", async () => {
    const folder = new Scene().mount("run", { kwdb_aB3dE6: "rows" }).folder("run");
    const program = `#!/usr/bin/env bash
[[ $1 == start ]] || exit 3
trap 'echo draining' TERM
echo "$LD_LIBRARY_PATH"
while true; do sleep 0.05; done`;
    writeFileSync(`${folder}/kwbase`, program, { mode: 0o755 });
    const script = readFileSync(`${kaiwudb.folder}/scripts/kwbase.sh`, "utf8")
        .replace("/kaiwudb/bin", folder)
        .replace("DRAIN_SECONDS=35", "DRAIN_SECONDS=1");
    const env = { TMPDIR: folder, LD_LIBRARY_PATH: "/own" };
    const run = (command: string) =>
        execa("bash", ["-c", script, "", command], { env, reject: false });
    expect((await run("sql")).exitCode).toBe(3);
    expect(readdirSync(folder)).toContain("kwdb_aB3dE6");
    const server = run("start");
    await once(server.stdout, "data");
    expect(readdirSync(folder)).toEqual(["kwbase"]);
    server.kill("SIGTERM");
    expect(await server).toMatchObject({ exitCode: 137, stdout: "/kaiwudb/lib:/own\ndraining" });
});
