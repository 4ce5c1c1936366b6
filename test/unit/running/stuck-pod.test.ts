// Which pods an update deletes. The imitated API server has no controller, so it behaves as Kubernetes 1.35.0 does. No test runs that release.
import { expect, test } from "vitest";
import { connect } from "../../../components/running/client.js";
import { deleteStuckPod } from "../../../components/running/stuck-pod.js";
import { ApiServer } from "../cli/api-server.js";

const STUCK = {
    ready: "False",
    revision: "old",
    deletionTimestamp: undefined as string | undefined,
    observedGeneration: 2,
    updateStrategy: { type: "RollingUpdate" } as object,
    deletion: {} as object | number,
};

async function lookAt(changes: Partial<typeof STUCK>) {
    const { ready, revision, deletionTimestamp, observedGeneration, updateStrategy, deletion } = {
        ...STUCK,
        ...changes,
    };
    const labels = { "controller-revision-hash": revision };
    const pod = {
        metadata: { uid: "7", labels, deletionTimestamp },
        status: { conditions: [{ type: "Ready", status: ready }] },
    };
    const set = {
        metadata: { generation: 2 },
        spec: { updateStrategy },
        status: { observedGeneration, updateRevision: "new" },
    };
    const api = await ApiServer.start();
    api.answer = ({ pathname }, method) =>
        method === "DELETE" ? deletion : pathname.includes("/pods/") ? pod : set;
    const config = await connect({ kubeconfig: api.kubeconfig });
    return { api, told: await deleteStuckPod(config, "shop", "orders-a-0") };
}

test("an outdated pod that is not ready is deleted, and no later pod of that name", async () => {
    const { api, told } = await lookAt({});
    expect(api.changes).toEqual(["DELETE /api/v1/namespaces/shop/pods/orders-a-0-0"]);
    expect(JSON.parse(await api.deletions[0]!)).toEqual({ preconditions: { uid: "7" } });
    expect(told).toMatch(/pod of orders-a-0, which is not ready. So this update has deleted it.$/);
});

test("a login that may not delete it is told the command", async () => {
    const { told } = await lookAt({ deletion: 403 });
    expect(told).toMatch(/waits for: kubectl --namespace shop delete pod orders-a-0-0$/);
});

test.each<[string, Partial<typeof STUCK>]>([
    ["is ready", { ready: "True" }],
    ["is the new one", { revision: "new" }],
    ["is ending", { deletionTimestamp: "2027-01-01T00:00:00Z" }],
    ["has a StatefulSet whose status is old", { observedGeneration: 1 }],
    ["is replaced only by hand", { updateStrategy: { type: "OnDelete" } }],
    [
        "is below a partition",
        { updateStrategy: { type: "RollingUpdate", rollingUpdate: { partition: 1 } } },
    ],
])("a pod stays if it %s", async (_, changes) => {
    const { api, told } = await lookAt(changes);
    expect([api.changes, told]).toEqual([[], undefined]);
});
