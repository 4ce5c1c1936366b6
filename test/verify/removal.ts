// Removes everything that a run created on a cluster: its namespaces, with all that is in them, and their disks.
import { eventually, Namespace, type Kubectl } from "../harness/pods/kubernetes.js";
import { CLIENT_NAMESPACE } from "./client-pod.js";
import { NAME } from "./subjects.js";
import { Refusal } from "./refusal.js";
import type { Remedy } from "./verification.js";
import { openStack, type Workspace } from "./workspace.js";

const NAMESPACES = [NAME, CLIENT_NAMESPACE] as const;

/** Time limit for the removal of the disks. A provisioner deletes a disk after its claim. */
const DISK_SECONDS = 180;

interface Volume {
    readonly metadata: { readonly name: string };
    readonly spec: {
        readonly claimRef?: { readonly namespace: string };
        readonly persistentVolumeReclaimPolicy: string;
    };
}

async function volumes(kubectl: Kubectl): Promise<Volume[]> {
    const { items } = JSON.parse(await kubectl(["get", "persistentvolumes", "-o", "json"])) as {
        items: Volume[];
    };
    return items.filter(({ spec }) => spec.claimRef?.namespace === NAME);
}

/** The namespaces of an earlier run. Throws if a namespace has such a name and another owner. */
async function namespaces(kubectl: Kubectl): Promise<string[]> {
    const found = await kubectl([
        ...["get", "namespaces", ...NAMESPACES, "--ignore-not-found"],
        ...["-o", "custom-columns=:.metadata.name,:.metadata.labels.app\\.kubernetes\\.io/part-of"],
        "--no-headers",
    ]);
    const all = found
        .split("\n")
        .filter(Boolean)
        .map((line) => line.trim().split(/\s+/));
    const foreign = all.find(([, owner]) => owner !== "quorum");
    if (foreign) {
        throw new Refusal(
            `This command needs the namespace ${foreign[0]!}, but has not created the one that exists. ` +
                "It is left unchanged, and nothing was created.",
        );
    }
    return all.map(([name]) => name!);
}

export const isLeftBehind = async (kubectl: Kubectl): Promise<boolean> =>
    (await namespaces(kubectl)).length > 0 || (await volumes(kubectl)).length > 0;

/** Removes everything. Resolves to what is still there. */
export async function removeAll(workspace: Workspace, kubectl: Kubectl): Promise<Remedy[]> {
    const own = await namespaces(kubectl);
    // These disks are deleted even if their class would keep them.
    for (const { metadata, spec } of await volumes(kubectl)) {
        if (spec.persistentVolumeReclaimPolicy === "Delete") continue;
        const policy = JSON.stringify({ spec: { persistentVolumeReclaimPolicy: "Delete" } });
        await kubectl(["patch", "persistentvolume", metadata.name, "-p", policy]);
    }
    for (const name of own) {
        // The members get one second to stop. Otherwise each would drain for minutes, because there is no quorum any more.
        const namespace = new Namespace(name, kubectl);
        await namespace.kubectl("delete", "statefulsets,jobs", "--all", "--cascade=orphan");
        await namespace.kubectl("delete", "pods", "--all", "--grace-period=1", "--wait=false");
    }
    await new Namespace(NAME, kubectl).removeObjects();
    await kubectl(["delete", "namespace", CLIENT_NAMESPACE, "--ignore-not-found"]);
    await eventually(
        "the disks to go",
        DISK_SECONDS,
        async () => (await volumes(kubectl)).length === 0,
    ).catch(() => undefined);
    await (await openStack(workspace)).remove();
    return [
        ...(await namespaces(kubectl)).map((name) => ({
            what: `namespace ${name}`,
            command: `kubectl delete namespace ${name}`,
        })),
        ...(await volumes(kubectl)).map(({ metadata: { name } }) => ({
            what: `disk ${name}`,
            command: `kubectl delete persistentvolume ${name}`,
        })),
    ];
}
