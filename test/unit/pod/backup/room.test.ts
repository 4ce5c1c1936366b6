// The disk of a copy, when the original's disks have grown beyond `storage.size`.
import { expect, test, vi } from "vitest";
import { MAX_SIZE_ANNOTATION } from "../../../../components/plan/names.js";
import { fillDisk } from "../../../../components/pod/backup/origin.js";
import { GIB } from "../../../../components/specification/quantity.js";
import { A, B, Scene } from "../scene.js";
import { contextOf } from "./context.js";

vi.mock(import("../../../../components/pod/backup/base.js"), async (original) => ({
    ...(await original()),
    findDonor: () => Promise.resolve({ replica: "orders-b-0.shop" } as never),
}));

const CLAIMS = "persistentvolumeclaims";

test("the first disk of a copy grows for the donor's data, and the copy waits for that", async () => {
    const scene = new Scene();
    const { api, clock, pod } = scene;
    const kind = { engine: "postgresql", version: "18", database: "app" };
    api.put("configmaps", pod.names.reached, {
        data: { "specification.json": JSON.stringify(kind) },
    });
    const report = { disk: { size: 5 * GIB, free: 3 * GIB } };
    api.put("configmaps", pod.names.reports, { data: { [B]: JSON.stringify(report) } });
    api.put(CLAIMS, A, {
        metadata: { annotations: { [MAX_SIZE_ANNOTATION]: "20Gi" } },
        spec: { resources: { requests: { storage: "1Gi" } } },
        status: { capacity: { storage: "1Gi" } },
    });
    const copy = vi.fn(() => Promise.reject(new Error("the copy begins")));
    const context = contextOf(scene, {
        task: { cluster: kind, claim: A, origin: { from: "cluster", cluster: pod.cluster } },
        files: { spaceOf: () => Promise.resolve({ size: GIB, free: GIB }) },
        database: { cannotOpen: () => undefined, storedSettings: {}, mark: () => ({}), copy },
    });

    const ending = scene.ending(fillDisk(context));
    await clock.sleep(60);
    expect((await pod.local.get(CLAIMS, A)).spec.resources.requests.storage).toBe("4Gi");
    expect(copy).not.toHaveBeenCalled();
    api.put(CLAIMS, A, { status: { capacity: { storage: "4Gi" } } });
    expect((await ending).output).toContain("the copy begins");
});
