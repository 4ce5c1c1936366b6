// Platform gke as a place for journeys. The whole program runs, with its Kubernetes cluster, its nodes and its disks. Google Cloud is a
// stand-in (sandbox/cloud), so nothing here proves how Google itself behaves.
import { ensureSandbox, kubeconfigPath, ON_CLOUD, stopSandbox } from "../../../sandbox/index.js";
import { cloudDirectory } from "../../../sandbox/places.js";
import { type Place, SANDBOX } from "./place.js";
import { Stack, succeeded } from "./stack.js";

export const GKE = { project: "quorum-sandbox", deletionProtection: false };
const type = "e2-standard-4";

export const ON_GKE: Place = {
    zones: ["sandbox-a", "sandbox-b", "sandbox-c"],
    config: { platform: "gke", gke: GKE, machines: { type }, storage: { size: "10Gi" } },
    isOnThisMachine: true,
    machines: {
        // Another family replaces the node pools.
        larger: { machines: { type: "n2-standard-4" } },
        largerDisks: { storage: { size: "20Gi" } },
    },
    open: async ({ images }) => {
        // A stop deletes all that an earlier run has left in the cloud, and the state of its stack.
        await stopSandbox();
        await ensureSandbox(images, undefined, ON_CLOUD);
        return Stack.open("test-gke", kubeconfigPath(), cloudDirectory());
    },
    namespaceOf: (cluster) => SANDBOX.namespaceOf(cluster),
    clientOf: (subject, password) => SANDBOX.clientOf(subject, password),
    newImage: (subject) => SANDBOX.newImage(subject),
    // docs/gke.md: in a single update Google would remove a node before its member has left.
    fewer: (replicas) => [{ replicas, machines: { type, count: 2 } }, { machines: { type } }],
    destroyKeepingData: async (stack) => {
        succeeded(await stack.destroy());
        await stack.reset();
    },
    leave: async (stack) => {
        stack.stop();
        await stopSandbox();
        await stack.remove();
    },
};
