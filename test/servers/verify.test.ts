// The operations of `make verify` with kubectl, on a real API server: stopping members, losing disks, and removing everything. No pod runs
// here, and the test acts as the provisioner.
import { execa } from "execa";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { binary } from "../../sandbox/tools.js";
import { eventually, Namespace, type Kubectl } from "../harness/pods/kubernetes.js";
import { sleep } from "../harness/pods/workload.js";
import { gather } from "../verify/evidence.js";
import { missingImages } from "../verify/images.js";
import { SCALING } from "../verify/place.js";
import { isLeftBehind, removeAll } from "../verify/removal.js";
import { kubeconfigOf, sandboxPulumi, type Workspace } from "../verify/workspace.js";
import { startControlPlane, type ControlPlane } from "../../sandbox/cluster/bare-control-plane.js";

let controlPlane: ControlPlane;
let workspace: Workspace;
let kubectl: Kubectl;
beforeAll(async () => {
    controlPlane = await startControlPlane();
    const directory = mkdtempSync(path.join(tmpdir(), "quorum-verify-"));
    workspace = { directory, stack: "test-verify-removal", runner: () => sandboxPulumi(directory) };
    writeFileSync(kubeconfigOf(workspace), controlPlane.kubeconfig, { mode: 0o600 });
    kubectl = async (args, input) => {
        const options = input === undefined ? { stdin: "ignore" as const } : { input };
        const env = { KUBECONFIG: kubeconfigOf(workspace) };
        return (await execa(binary("kubernetes", "kubectl"), args, { env, ...options })).stdout;
    };
});
afterAll(async () => {
    await controlPlane.stop();
    rmSync(workspace.directory, { recursive: true });
});

const apply = (...items: object[]) =>
    kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));

/** Removes an object's finalizers. No controller runs here that would do it when the object is no longer used. */
const letGo = (...what: readonly string[]) =>
    kubectl(["patch", ...what, "-p", JSON.stringify({ metadata: { finalizers: null } })]);

const labels = {
    "app.kubernetes.io/part-of": "quorum",
    "app.kubernetes.io/instance": "quorum-verify",
};
const ours = (name: string) => ({
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name, labels },
});
const template = {
    metadata: { labels },
    spec: { containers: [{ name: "database", image: "database" }] },
};
const member = (name: string) => ({
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name, namespace: "quorum-verify", labels },
    spec: { serviceName: name, selector: { matchLabels: labels }, template },
});
const pod = (name: string) => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "quorum-verify", labels },
    spec: template.spec,
});
const volume = (name: string, namespace: string) => ({
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name },
    spec: {
        capacity: { storage: "1Gi" },
        accessModes: ["ReadWriteOnce"],
        persistentVolumeReclaimPolicy: "Retain",
        claimRef: { namespace, name: "data" },
        hostPath: { path: "/nowhere" },
    },
});

test("a member is stopped together with the other servers in its place, and starts again", async () => {
    expect(await isLeftBehind(kubectl)).toBe(false);
    const names = ["a-0", "master-a-0", "b-0"].map((name) => `quorum-verify-${name}`);
    await apply(ours("quorum-verify"), ours("quorum-verify-client"));
    await apply(...names.map(member), ...names.map((name) => pod(`${name}-0`)));
    const namespace = new Namespace("quorum-verify", kubectl);
    const replicas = () =>
        namespace.kubectl("get", "statefulsets", "-o", "jsonpath={.items[*].spec.replicas}");
    await SCALING.off(namespace, "quorum-verify-a-0");
    await eventually("the pods to be deleted", 60, async () => {
        return (await namespace.names("pods")).length === 1;
    });
    // In alphabetical order: a-0, b-0, master-a-0.
    expect(await replicas()).toBe("0 1 0");
    expect(await namespace.names("pods")).toEqual(["quorum-verify-b-0-0"]);
    await SCALING.on(namespace, "quorum-verify-a-0");
    expect(await replicas()).toBe("1 1 1");
});

test("a member that lost its disk gets a new claim with the same specification", async () => {
    const namespace = new Namespace("quorum-verify", kubectl);
    const name = "quorum-verify-a-0";
    const annotations = { "acme.com/team": "orders", "pv.kubernetes.io/bind-completed": "yes" };
    await apply({
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name, namespace: namespace.name, labels, annotations },
        spec: {
            accessModes: ["ReadWriteOnce"],
            storageClassName: "fast",
            resources: { requests: { storage: "10Gi" } },
            volumeName: "old",
        },
    });
    interface Claim {
        readonly metadata: { readonly uid: string; readonly deletionTimestamp?: string };
    }
    const claim = () => namespace.get<Claim>("persistentvolumeclaim", name);
    const { uid } = (await claim()).metadata;
    const isFree = eventually("the old claim to be deleted", 100, async () => {
        if ((await claim()).metadata.deletionTimestamp === undefined) return false;
        await letGo("persistentvolumeclaim", name, "-n", namespace.name);
        return true;
    });
    await namespace.loseDisk(name);
    await isFree;
    const after = await claim();
    expect(after.metadata.uid).not.toBe(uid);
    expect(after).toMatchObject({
        metadata: { labels, annotations: { "acme.com/team": "orders" } },
        spec: {
            accessModes: ["ReadWriteOnce"],
            storageClassName: "fast",
            resources: { requests: { storage: "10Gi" } },
        },
    });
    expect(JSON.stringify(after)).not.toMatch(/bind-completed|volumeName/);
    // Otherwise it would block the deletion of the namespace.
    await letGo("persistentvolumeclaim", name, "-n", namespace.name);
});

test("the evidence describes the cluster", async () => {
    const found = await gather(kubectl, "quorum-verify", true);
    expect(found.kubernetes).toMatch(/^v1\.\d+\.\d+/);
    expect(found.logs.map(({ title }) => title)).toContain("Pods");
});

test("images that a node cannot pull are reported, each with the way to set another one", async () => {
    const images = ["kwdb/kwdb:3.4.0", "node:20"].map((image) => ({
        image,
        what: "the default",
        instead: `not ${image}`,
    }));
    const { signal } = new AbortController();
    const missing = missingImages(kubectl, images, "IfNotPresent", signal);
    const containerStatuses = [
        { reason: "ErrImagePull", message: "kwdb/kwdb:3.4.0: not found" },
        { reason: "ContainerCreating" },
    ].map((waiting, index) => ({
        ...{ name: `image-${index}`, image: "", imageID: "", ready: false, restartCount: 0 },
        state: { waiting },
    }));
    const say = (status: object) =>
        kubectl([
            ...["-n", "quorum-verify-client", "patch", "pod", "images", "--subresource=status"],
            ...["-p", JSON.stringify({ status })],
        ]);
    await eventually(
        "the pod to be created",
        30,
        async () => (await say({ containerStatuses })) !== "",
    );
    // The other image has been pulled in the meantime.
    await sleep(1500);
    const ended = { state: { terminated: { exitCode: 0 } } };
    await say({
        containerStatuses: containerStatuses.map((status, index) =>
            index === 0 ? status : { ...status, ...ended },
        ),
    });
    expect(await missing).toEqual([
        {
            what: "kwdb/kwdb:3.4.0, the default: kwdb/kwdb:3.4.0: not found",
            command: "not kwdb/kwdb:3.4.0",
        },
    ]);
});

test("everything is removed, including retained disks, and nothing else", async () => {
    await apply(volume("ours", "quorum-verify"), volume("theirs", "orders"));
    expect(await isLeftBehind(kubectl)).toBe(true);
    const provisioner = eventually("the disk to be released", 100, async () => {
        const policy = "jsonpath={.spec.persistentVolumeReclaimPolicy}";
        return (await kubectl(["get", "persistentvolume", "ours", "-o", policy])) === "Delete";
    }).then(async () => {
        await letGo("persistentvolume", "ours");
        await kubectl(["delete", "persistentvolume", "ours"]);
    });
    expect(await removeAll(workspace, kubectl)).toEqual([]);
    await provisioner;
    expect(await isLeftBehind(kubectl)).toBe(false);
    expect(await kubectl(["get", "persistentvolumes", "-o", "name"])).toBe(
        "persistentvolume/theirs",
    );
});
