// The place of the conformance tests on Google Cloud: the stack creates the Kubernetes cluster, and the client runs in it.
import { writeFileSync } from "node:fs";
import path from "node:path";
import { Namespace } from "../harness/pods/kubernetes.js";
import { rebuilt, type Place } from "../harness/pods/place.js";
import { succeeded } from "../harness/pods/stack.js";
import { clientBeside } from "../verify/client-pod.js";
import { kubeconfigOf, kubectlOf, openForList } from "../verify/workspace.js";
import { NAME, type GoogleCloud } from "./cloud.js";
import { BOOT_DISK, cloudOf, configOf, type Trial } from "./trial.js";

/** The state of a stack before it was destroyed with its data kept. The kept resources are removed by it. */
export const keptFileOf = ({ directory }: GoogleCloud): string => path.join(directory, "kept.json");

export function googlePlace(trial: Trial): Place {
    const cloud = cloudOf(trial);
    const kubectl = kubectlOf(cloud);
    const namespace = new Namespace(NAME, kubectl);
    const { machines, storage, ...config } = configOf(trial);
    return {
        zones: trial.zones,
        config: { ...config, machines, storage },
        machines: {
            larger: { machines: { type: trial.largerMachine, bootDisk: BOOT_DISK } },
            largerDisks: { storage: { size: "20Gi", onDelete: "delete" } },
        },
        open: () => openForList(cloud, trial.startedBy),
        namespaceOf: () => namespace,
        reached: async (stack) => {
            const { kubeconfig } = await stack.outputs();
            writeFileSync(kubeconfigOf(cloud), kubeconfig as string, { mode: 0o600 });
        },
        clientOf: (subject, password) =>
            clientBeside(kubectl, namespace, cloud.nodeImage, subject, password),
        newImage: rebuilt,
        // docs/gke.md: in a single update Google would remove a node before its member has left.
        fewer: (replicas) => [
            { replicas, machines: { type: trial.machine, bootDisk: BOOT_DISK, count: 2 } },
            { machines: { type: trial.machine, bootDisk: BOOT_DISK } },
        ],
        destroyKeepingData: async (stack, _, up) => {
            await up({ storage: { size: "20Gi", onDelete: "keep" } });
            writeFileSync(keptFileOf(cloud), JSON.stringify(await stack.state()), { mode: 0o600 });
            succeeded(await stack.destroy());
            await stack.reset();
        },
        leave: () => Promise.resolve(),
    };
}
