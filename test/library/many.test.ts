// Many databases in one program, and many updates in one process. The kubelets are an imitation (kubelets.ts). The soak runs more.
import { afterAll, beforeAll, expect, test } from "vitest";
import { IS_SOAK } from "../harness/depth.js";
import { ScriptedCluster } from "./kubelets.js";
import { refused, Stack, succeeded } from "./stack.js";

let cluster: ScriptedCluster;
beforeAll(async () => {
    cluster = await ScriptedCluster.start();
});
afterAll(() => cluster.stop());

test("more new databases than --parallel has steps come up, and too few steps for one are refused", async () => {
    const [count, args, flags] = IS_SOAK ? [12, {}, []] : [3, { replicas: 1 }, ["--parallel=2"]];
    const stack = await Stack.create(cluster, "many", { entry: "providers", count, args });
    expect(refused(await stack.up({}, "--parallel=1"))).toMatch(
        /run it with --parallel \d or more/,
    );
    succeeded(await stack.up({}, ...flags));
    expect(cluster.ended.filter((job) => job.endsWith("/membership"))).toHaveLength(count);
    expect(
        (await stack.resources()).filter(
            ({ urn }) => urn.endsWith("-quorum") && urn.includes(":providers:"),
        ),
    ).toHaveLength(1);
});

test("after inline updates, some of them aborted, the idle process sends no request", async () => {
    const rounds = IS_SOAK ? 20 : 2;
    const stack = await Stack.create(cluster, "service", {
        entry: "inline",
        args: { replicas: 1 },
    });
    const text = succeeded(await stack.up({ environment: { ROUNDS: `${rounds}` } }));
    expect(text).toContain(`update ${rounds} aborted`);
    expect(text).toMatch(/^[1-9]\d* requests during the updates, 0 afterwards/m);
});
