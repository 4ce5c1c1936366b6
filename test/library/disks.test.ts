// Updates of `storage.size` while disks still grow. The API server's rules for claims are real, and the disks are an imitation (kubelets.ts).
import { afterAll, beforeAll, expect, test } from "vitest";
import { ScriptedCluster } from "./kubelets.js";
import { Stack, succeeded } from "./stack.js";

let cluster: ScriptedCluster;
let stack: Stack;

const sized = (size: string) => ({ args: { storage: { size } } });
const claims = () => cluster.list("persistentvolumeclaims", "slow");
const requests = async () =>
    (await claims()).map(({ spec }) => spec!.resources.requests["storage"]);

beforeAll(async () => {
    cluster = await ScriptedCluster.start();
    cluster.growsDisks = false;
    stack = await Stack.create(cluster, "slow", { entry: "existingPlatform" });
    succeeded(await stack.up(sized("7Gi")));
});
afterAll(() => cluster.stop());

test("a larger storage.size leaves the request of a person as it is", async () => {
    await cluster.patch(
        "persistentvolumeclaims",
        { namespace: "slow", name: "slow-a-0" },
        { spec: { resources: { requests: { storage: "15Gi" } } } },
    );
    const text = succeeded(await stack.up(sized("12Gi"), "--refresh"));
    expect(text).toContain("except for those of slow-a-0, whose");
    expect(await requests()).toEqual(["15Gi", "12Gi", "12Gi"]);
});

test("a smaller storage.size takes only its own requests back", async () => {
    succeeded(await stack.up(sized("15Gi")));
    // The limit changes every claim, also one that keeps its request.
    const text = succeeded(await stack.up({ args: { storage: { size: "9Gi", maxSize: "50Gi" } } }));
    expect(text).toContain("except for those of slow-a-0, whose");
    expect(await requests()).toEqual(["15Gi", "9Gi", "9Gi"]);
    expect(
        (await claims()).map(({ metadata }) => metadata.annotations!["quorum.dev/size"]),
    ).toEqual(["7Gi", "9Gi", "9Gi"]);
});

test("the command that preview prints takes the request of a person back", async () => {
    const text = succeeded(await stack.preview(sized("9Gi")));
    await stack.shell(/kubectl --namespace slow patch .*'/.exec(text)![0]);
    succeeded(await stack.up(sized("9Gi")));
    expect(await requests()).toEqual(["9Gi", "9Gi", "9Gi"]);
});
