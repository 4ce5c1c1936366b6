// The agent of asynchronous MySQL in a Kubernetes cluster without the record (layout cluster-per-zone). Its pod has the address 10.0.0.1.
import { expect, test, vi } from "vitest";
import { agentVerbs } from "../../../../components/engines/mysql/pod/agent/verbs.js";
import { TestApi } from "../../pod/api.js";
import { A, B } from "../../pod/scene.js";
import { FORMED, MysqlScene } from "./scene.js";

vi.mock(import("../../../../components/pod/agent/disk.js"), async (original) => ({
    ...(await original()),
    spaceOf: () => Promise.resolve({ free: 2 ** 30, size: 2 ** 31 }),
}));

test.each([
    ["the load balancer of a primary in another zone", B, `address of ${B}`],
    ["its own pod if it leads, while the home's leads to its load balancer", A, "10.0.0.1"],
])("the local write Service leads to %s", async (_, primary, local) => {
    const home = new TestApi();
    home.setRecord({ ...FORMED, primary, address: primary === A ? "" : `address of ${B}` });
    const scene = new MysqlScene("async", {}, { home: home.transport }).letLead(primary);
    scene.api.put("pods", `${A}-0`, { spec: { nodeName: "node-1" } });
    agentVerbs(scene.ownServer()).run!();
    await vi.waitFor(async () => {
        await scene.clock.sleep(1);
        expect([scene.api.record.address, home.record.address]).toEqual([
            local,
            `address of ${primary}`,
        ]);
    }, 10_000);
    expect(scene.api.record.target?.node).toBe(primary === A ? "node-1" : undefined);
});
