// What preview reads about nodes and StorageClasses. test/unit/rules/room.test.ts has the refusals that follow from it.
import { KubeConfig } from "@kubernetes/client-node";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { readInventory } from "../../../components/running/inventory.js";
import { GIB } from "../../../components/specification/quantity.js";

const node = (name: string, labels: object) => ({
    metadata: { name, labels },
    status: { allocatable: { cpu: "4", memory: "8Gi" } },
});
const pod = (phase: string) => ({
    spec: {
        nodeName: "aks",
        containers: [{ resources: { requests: { cpu: "1", memory: "3Gi" } } }],
    },
    status: { phase },
});
const storageClass = (name: string, isDefault: boolean, more = {}) => ({
    metadata: {
        name,
        annotations: { "storageclass.kubernetes.io/is-default-class": `${isDefault}` },
    },
    provisioner: "example.com/disk",
    ...more,
});

const LISTS: Partial<Record<string, object[]>> = {
    nodes: [node("laptop", {}), node("aks", { "topology.kubernetes.io/zone": "0" })],
    pods: [pod("Running"), pod("Succeeded")],
    storageclasses: [
        storageClass("standard", true),
        storageClass("growing", false, { allowVolumeExpansion: true }),
    ],
};

test("nodes have their zones and what no pod has requested, and classes say whether they are the default and can grow", async () => {
    const server = createServer(({ url }, response) => {
        const items = LISTS[url!.split("?")[0]!.split("/").at(-1)!];
        response.writeHead(items ? 200 : 403, { "content-type": "application/json" });
        response.end(JSON.stringify({ items }));
    }).listen(0, "127.0.0.1");
    onTestFinished(() => void server.close());
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    const config = new KubeConfig();
    const cluster = { name: "here", server: `http://127.0.0.1:${port}`, skipTLSVerify: true };
    config.loadFromClusterAndUser(cluster, { name: "nobody" });

    const { nodes, classes } = await readInventory(config);
    expect(nodes?.map(({ name, zone, cpu, memory }) => [name, zone, cpu, memory / GIB])).toEqual([
        ["laptop", undefined, 4, 8],
        ["aks", "0", 3, 5],
    ]);
    expect(classes).toEqual([
        { name: "standard", isDefault: true, canGrow: false },
        { name: "growing", isDefault: false, canGrow: true },
    ]);
});
