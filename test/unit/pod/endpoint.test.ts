// The pod and the node in the endpoint of the write Service. That kube-proxy then serves a NodePort is shown on pods (steps/restarts.ts).
import { expect, test } from "vitest";
import { completeEndpoint } from "../../../components/pod/agent/endpoint.js";
import { TestApi } from "./api.js";
import { A, Scene } from "./scene.js";

const [OWN, OTHER] = ["10.0.0.1", "10.0.0.2"];
const endpointsIn = (api: TestApi) => api.get("endpointslices", "orders-write")!["endpoints"];

async function agentIn(scene: Scene) {
    scene.api.put("pods", `${A}-0`, { spec: { nodeName: "node-1" } });
    const member = scene.member(A, {});
    await member.readRecord();
    return member;
}

test("the primary's agent adds its pod and node once, and they stay as long as the address", async () => {
    const scene = new Scene({ address: OWN });
    const member = await agentIn(scene);
    await completeEndpoint(member);
    await member.changeRecord(() => ({ address: OWN, primary: A }));
    const targetRef = { kind: "Pod", namespace: "shop", name: `${A}-0` };
    const conditions = { ready: true };
    expect(endpointsIn(scene.api)).toEqual([
        { addresses: [OWN], conditions, nodeName: "node-1", targetRef },
    ]);
    scene.api.requests.length = 0;
    await completeEndpoint(member);
    expect(scene.api.requests).toEqual([]);
    await member.changeRecord(() => ({ address: OTHER }));
    expect(endpointsIn(scene.api)).toEqual([{ addresses: [OTHER], conditions }]);
});

test.each([OTHER, ""])("a former primary leaves the newer address %j alone", async (address) => {
    const scene = new Scene({ address: OWN });
    const member = await agentIn(scene);
    scene.api.setRecord({ address });
    await completeEndpoint(member);
    expect([scene.api.record.address, scene.api.record.target]).toEqual([address, undefined]);
});

test("a pod in another Kubernetes cluster does not take the same address for its own", async () => {
    const home = new TestApi();
    home.setRecord({ address: OWN });
    await completeEndpoint(await agentIn(new Scene({}, { home: home.transport })));
    expect(endpointsIn(home)).toEqual([{ addresses: [OWN] }]);
});
