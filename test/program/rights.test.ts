// The permissions of members and jobs, tested with their own accounts on a real API server, which has the roles and the admission policy of
// a cluster. The tests do not prove that the scripts need no other permissions; test/pods does.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
    DatabaseCluster,
    existingPlatform,
    type ClusterSpecInput,
} from "../../components/index.js";
import { acceptSpec } from "../../components/rules/accept.js";
import { usableNodes } from "../../components/rules/room.js";
import { lookAt } from "../../components/running/running.js";
import type { TreeObject } from "../../sandbox/pulumi/property-tree.js";
import { documentedRole } from "../harness/pods/documented-role.js";
import { eventually } from "../harness/pods/kubernetes.js";
import { see } from "./seeing.js";
import { registerHere } from "../../sandbox/pulumi-engine/here.js";
import { withoutSecrets } from "../../sandbox/pulumi-engine/index.js";
import {
    startControlPlane,
    type ApiRequest,
    type ControlPlane,
} from "../../sandbox/cluster/bare-control-plane.js";

const ORDERS: ClusterSpecInput = { name: "orders", engine: "postgresql", zones: ["a", "b", "c"] };
const FILES: ClusterSpecInput = { name: "files", engine: "mongodb", zones: ["a", "b", "c"] };

/** The kinds in the order of their creation, with their paths in the API. */
const KINDS: Readonly<Record<string, string>> = {
    Namespace: "api/v1/namespaces",
    ConfigMap: "api/v1/namespaces/NS/configmaps",
    Secret: "api/v1/namespaces/NS/secrets",
    Service: "api/v1/namespaces/NS/services",
    ServiceAccount: "api/v1/namespaces/NS/serviceaccounts",
    Role: "apis/rbac.authorization.k8s.io/v1/namespaces/NS/roles",
    RoleBinding: "apis/rbac.authorization.k8s.io/v1/namespaces/NS/rolebindings",
    EndpointSlice: "apis/discovery.k8s.io/v1/namespaces/NS/endpointslices",
    PersistentVolumeClaim: "api/v1/namespaces/NS/persistentvolumeclaims",
    StatefulSet: "apis/apps/v1/namespaces/NS/statefulsets",
    Pod: "api/v1/namespaces/NS/pods",
    Job: "apis/batch/v1/namespaces/NS/jobs",
    CronJob: "apis/batch/v1/namespaces/NS/cronjobs",
    Deployment: "apis/apps/v1/namespaces/NS/deployments",
    NetworkPolicy: "apis/networking.k8s.io/v1/namespaces/NS/networkpolicies",
    PodDisruptionBudget: "apis/policy/v1/namespaces/NS/poddisruptionbudgets",
    ValidatingAdmissionPolicy: "apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies",
    ValidatingAdmissionPolicyBinding:
        "apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings",
};
const pathOf = (kind: string, namespace: string, name = "") =>
    `/${KINDS[kind]!.replace("NS", namespace)}${name && `/${name}`}`;

let plane: ControlPlane;

interface Manifest extends TreeObject {
    kind: string;
    metadata: TreeObject;
}

/** The objects of a cluster. */
async function manifestsOf(input: ClusterSpecInput, takesPolicies: boolean): Promise<Manifest[]> {
    const { resources } = await registerHere(() => {
        see({ members: [], claims: [], jobs: [], takesPolicies });
        new DatabaseCluster("database", {
            ...input,
            kubernetes: existingPlatform("kubernetes"),
        });
    });
    return resources
        .filter(({ type, managed }) => managed && type.startsWith("kubernetes:"))
        .map(({ inputs }) => withoutSecrets(inputs) as Manifest);
}

/** Creates the cluster's objects, and the pods that its StatefulSets would create. */
async function make(input: ClusterSpecInput): Promise<void> {
    const asked = ["Job", "CronJob", "Service", "Secret", "ConfigMap", "Deployment"];
    const manifests = (await manifestsOf(input, true)).filter(({ kind }) => !asked.includes(kind));
    const pods = manifests
        .filter(({ kind }) => kind === "StatefulSet")
        .map(({ metadata, spec }): Manifest => {
            const { template } = spec as { template: Manifest };
            const name = `${metadata["name"] as string}-0`;
            return { ...template, kind: "Pod", metadata: { ...template.metadata, name } };
        });
    for (const kind of Object.keys(KINDS)) {
        for (const body of [...manifests, ...pods].filter((each) => each.kind === kind)) {
            const path = pathOf(kind, input.name);
            await plane.request({ method: "POST", path, body });
        }
    }
}

/** The error message of the API server for a request of an account; "" if the request succeeds. */
async function answerTo(namespace: string, account: string, request: ApiRequest): Promise<string> {
    const user = `system:serviceaccount:${namespace}:${account}`;
    try {
        await plane.request({ contentType: "application/merge-patch+json", user, ...request });
        return "";
    } catch (error) {
        return (error as Error).message.replace(/^.* denied request: /, "");
    }
}

const patch = (kind: string, namespace: string, name: string, body: TreeObject): ApiRequest => ({
    method: "PATCH",
    path: pathOf(kind, namespace, name),
    body,
});
const annotate = (annotations: TreeObject): TreeObject => ({
    metadata: {
        annotations: Object.fromEntries(
            Object.entries(annotations).map(([name, value]) => [`quorum.dev/${name}`, value]),
        ),
    },
});
const remove = (kind: string, name: string): ApiRequest => ({
    method: "DELETE",
    path: pathOf(kind, "orders", name),
    contentType: "application/json",
});

const ADDRESS = { endpoints: [{ addresses: ["10.1.2.3"], conditions: { ready: true } }] };
const STRAYS = { app: "shop" };

beforeAll(async () => {
    plane = await startControlPlane();
    await make({ ...ORDERS, storage: { maxSize: "50Gi" } });
    await make(FILES);
    for (const kind of ["Pod", "PersistentVolumeClaim", "StatefulSet"]) {
        const one = kind === "Pod" ? "orders-a-0-0" : "orders-a-0";
        const { spec } = await plane.request({ method: "GET", path: pathOf(kind, "orders", one) });
        const body = { metadata: { name: "shop", labels: STRAYS }, spec: spec! };
        await plane.request({ method: "POST", path: pathOf(kind, "orders"), body });
    }
    // A policy takes effect a moment after its creation.
    for (const name of ["orders", "files"]) {
        const relabel = { metadata: { labels: { probe: "1" } } };
        const request = patch("EndpointSlice", name, `${name}-write`, relabel);
        const dryRun = { ...request, path: `${request.path}?dryRun=All` };
        const isRefused = async () => (await answerTo(name, `${name}-a-0`, dryRun)) !== "";
        await eventually(`the policy of ${name} to work`, 20, isRefused);
    }
});
afterAll(() => plane.stop());

describe("the cluster record", () => {
    const record = (body: TreeObject) => patch("EndpointSlice", "orders", "orders-write", body);
    const ENDS = "of the cluster record, only annotations and the address may change";
    const LISTS = "only jobs, and not members, may change which members belong to the cluster";

    test("a member writes its own annotations, and the address for writes", async () => {
        const said = { ...annotate({ full: "orders-a-0", primary: "orders-a-0" }), ...ADDRESS };
        expect(await answerTo("orders", "orders-a-0", record(said))).toBe("");
    });

    test("a job writes the list of members, and a member adds itself", async () => {
        const formed = {
            "cluster-id": "7",
            members: "orders-a-0",
            planned: "orders-a-0,orders-b-0",
        };
        expect(await answerTo("orders", "orders-membership", record(annotate(formed)))).toBe("");
        const entered = annotate({ members: "orders-a-0,orders-b-0" });
        expect(await answerTo("orders", "orders-b-0", record(entered))).toBe("");
    });

    test.each([
        ["another Service", { metadata: { labels: { "kubernetes.io/service-name": "x" } } }, ENDS],
        ["another port", { ports: [{ name: "x", port: 1, protocol: "TCP" }] }, ENDS],
        ["a finalizer", { metadata: { finalizers: ["example.com/x"] } }, ENDS],
        ["another identity", annotate({ "cluster-id": "8" }), LISTS],
        ["no identity", annotate({ "cluster-id": null }), LISTS],
        ["a shorter list of members", annotate({ members: "orders-b-0" }), LISTS],
        ["a retired member", annotate({ retired: "orders-a-0" }), LISTS],
    ])("a member cannot write this change: %s", async (_, body, message) => {
        expect(await answerTo("orders", "orders-c-0", record(body))).toBe(message);
    });

    test("a member changes the identity once, for a major upgrade that an update asks for", async () => {
        const write = (account: string, values: Record<string, string>) =>
            answerTo("orders", account, record(annotate(values)));
        const commit = { "cluster-id": "8", major: "18" };
        expect(await write("orders-membership", { major: "17", "wanted-major": "17" })).toBe("");
        expect(await write("orders-a-0", commit)).toBe(LISTS);
        expect(await write("orders-a-0", { ...commit, "wanted-major": "18" })).toBe(LISTS);
        expect(await write("orders-membership", { "wanted-major": "18" })).toBe("");
        expect(await write("orders-a-0", commit)).toBe("");
        expect(await write("orders-a-0", { "cluster-id": "9" })).toBe(LISTS);
    });

    test("its type of addresses cannot change", async () => {
        const answer = await answerTo("orders", "orders-a-0", record({ addressType: "IPv6" }));
        expect(answer).toMatch(/addressType: .*immutable/);
    });

    test("takes no address if no Service uses it", async () => {
        const files = (body: TreeObject) => patch("EndpointSlice", "files", "files-write", body);
        const forming = annotate({ forming: "files-a-0" });
        expect(await answerTo("files", "files-membership", files(forming))).toBe("");
        // The member that forms the cluster writes its identity.
        const formed = files(annotate({ "cluster-id": "7" }));
        expect(await answerTo("files", "files-a-0", formed)).toBe("");
        const led = "no Service uses this cluster record, so it takes no address";
        expect(await answerTo("files", "files-a-0", files(ADDRESS))).toBe(led);
        expect(await answerTo("files", "files-membership", files(ADDRESS))).toBe(led);
    });
});

test("a member changes only the data of the reports", async () => {
    const reports = { metadata: { name: "orders-reports" } };
    await plane.request({ method: "POST", path: pathOf("ConfigMap", "orders"), body: reports });
    const answer = (body: TreeObject) =>
        answerTo("orders", "orders-a-0", patch("ConfigMap", "orders", "orders-reports", body));
    expect(await answer({ data: { "orders-a-0": "{}" } })).toBe("");
    for (const body of [
        annotate({ description: "{}" }),
        { metadata: { finalizers: ["example.com/x"] } },
        { immutable: true },
    ]) {
        expect(await answer(body)).toBe("of the members' reports, only the data may change");
    }
});

describe("a member's claim", () => {
    const claim = (body: TreeObject, name = "orders-a-0") =>
        patch("PersistentVolumeClaim", name.split("-")[0]!, name, body);
    const sized = (storage: string) => ({ spec: { resources: { requests: { storage } } } });
    const ONLY_SIZE = "of a claim, only the size may change";
    const LIMITED = "a claim may only grow, and only up to storage.maxSize";

    const classes = "/apis/storage.k8s.io/v1/storageclasses";

    // Kubernetes resizes only a bound claim whose class allows it.
    beforeAll(async () => {
        const contentType = "application/merge-patch+json";
        const body = {
            metadata: { name: "fast" },
            provisioner: "example.com/disks",
            allowVolumeExpansion: true,
        };
        await plane.request({
            method: "POST",
            path: classes,
            body,
        });
        const bound = claim({ spec: { storageClassName: "fast", volumeName: "volume" } });
        await plane.request({ ...bound, contentType });
        const status = { status: { phase: "Bound", capacity: { storage: "10Gi" } } };
        await plane.request({ ...bound, path: `${bound.path}/status`, body: status, contentType });
        return () => plane.request({ method: "DELETE", path: `${classes}/fast` });
    });

    test("grows by its member, up to the limit", async () => {
        for (const size of ["30Gi", "51200Mi"]) {
            expect(await answerTo("orders", "orders-a-0", claim(sized(size)))).toBe("");
        }
    });

    test.each<[string, TreeObject, string]>([
        ["one byte more than the limit", sized(`${50 * 2 ** 30 + 1}`), LIMITED],
        ["a smaller request", sized("20Gi"), LIMITED],
        ["another limit", { ...annotate({ "max-size": "1Ti" }), ...sized("1Ti") }, ONLY_SIZE],
        ["no limit", annotate({ "max-size": null }), ONLY_SIZE],
        [
            "another label",
            { metadata: { labels: { "app.kubernetes.io/instance": "x" } } },
            ONLY_SIZE,
        ],
        ["a finalizer", { metadata: { finalizers: ["example.com/x"] } }, ONLY_SIZE],
        [
            "an owner",
            {
                metadata: {
                    ownerReferences: [{ apiVersion: "v1", kind: "Pod", name: "gone", uid: "1" }],
                },
            },
            ONLY_SIZE,
        ],
        ["a faster kind of disk", { spec: { volumeAttributesClassName: "gold" } }, ONLY_SIZE],
    ])("cannot get from its member: %s", async (_, body, message) => {
        expect(await answerTo("orders", "orders-a-0", claim(body))).toBe(message);
    });

    test("is closed to other members, and to its own without storage.maxSize", async () => {
        const closed = /cannot patch resource/;
        expect(await answerTo("orders", "orders-b-0", claim({}))).toMatch(closed);
        expect(await answerTo("files", "files-a-0", claim({}, "files-a-0"))).toMatch(closed);
        const status = { ...claim({}), path: `${claim({}).path}/status` };
        expect(await answerTo("orders", "orders-a-0", status)).toMatch(closed);
    });
});

test("PostgreSQL's members can neither change their pods nor create ConfigMaps", async () => {
    expect(
        await answerTo("orders", "orders-a-0", patch("Pod", "orders", "orders-a-0-0", {})),
    ).toMatch(/cannot patch resource/);
    const creation = {
        method: "POST",
        path: "/api/v1/namespaces/orders/configmaps",
        contentType: "application/json",
        body: { metadata: { name: "orders-leader" } },
    } as const;
    expect(await answerTo("orders", "orders-a-0", creation)).toMatch(/cannot create resource/);
});

test("the membership job can delete only the pods, claims and StatefulSets of members", async () => {
    const message = "only pods, claims and StatefulSets of members of orders may be deleted";
    for (const [kind, own] of [
        ["Pod", "orders-c-0-0"],
        ["PersistentVolumeClaim", "orders-c-0"],
        ["StatefulSet", "orders-c-0"],
    ] as const) {
        expect(await answerTo("orders", "orders-membership", remove(kind, "shop"))).toBe(message);
        expect(await answerTo("orders", "orders-membership", remove(kind, own))).toBe("");
    }
});

test("the policy does not restrict other users", async () => {
    const relabelled = { metadata: { labels: { app: "other" } } };
    await plane.request({
        ...patch("Pod", "orders", "shop", relabelled),
        contentType: "application/merge-patch+json",
    });
    await plane.request({ method: "DELETE", path: pathOf("Pod", "orders", "shop") });
});

test("the Role in docs/namespace.md is enough for a login with access to one namespace", async () => {
    const user = "somebody";
    const subjects = [{ apiGroup: "rbac.authorization.k8s.io", kind: "User", name: user }];
    const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "quorum" };
    const namespace = "team";
    const granted: readonly Manifest[] = [
        { kind: "Namespace", metadata: { name: namespace } },
        documentedRole() as Manifest,
        { kind: "RoleBinding", metadata: { name: "quorum" }, roleRef, subjects },
    ];
    for (const body of granted) {
        await plane.request({ method: "POST", path: pathOf(body.kind, namespace), body });
    }
    const addons: ClusterSpecInput["addons"] = ["kine", "pooler"];
    for (const input of [{ ...ORDERS, addons }, { ...ORDERS, engine: "mysql" as const }, FILES]) {
        const asked = { ...input, namespace, createNamespace: false };
        for (const body of await manifestsOf(asked, false)) {
            expect(Object.keys(KINDS)).toContain(body.kind);
            const path = `${pathOf(body.kind, namespace)}?dryRun=All`;
            // Pulumi's provider generates missing names.
            const metadata = { generateName: "job-", ...body.metadata };
            await plane.request({ method: "POST", path, body: { ...body, metadata }, user });
        }
    }
    await expect(
        plane.request({ method: "POST", path: pathOf("Namespace", ""), body: {}, user }),
    ).rejects.toThrow("forbidden");
});

test("a login that cannot create policies is detected, and the existing policy is kept", async () => {
    const { spec } = acceptSpec(ORDERS);
    const admin = await lookAt({ kubeconfig: plane.kubeconfig }, spec);
    expect(admin.takesPolicies).toBe(true);
    const metadata = { name: "viewer" };
    const rules = [{ apiGroups: ["*"], resources: ["*"], verbs: ["get", "list"] }];
    const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "viewer" };
    const subjects = [{ kind: "ServiceAccount", name: "default", namespace: "orders" }];
    for (const [kind, body] of [
        ["clusterroles", { metadata, rules }],
        ["clusterrolebindings", { metadata, roleRef, subjects }],
    ] as const) {
        const path = `/apis/rbac.authorization.k8s.io/v1/${kind}`;
        await plane.request({ method: "POST", path, body });
    }
    const accounts = pathOf("ServiceAccount", "orders");
    const account = { metadata: { name: "default" } };
    await plane.request({ method: "POST", path: accounts, body: account });
    const { status } = await plane.request({
        method: "POST",
        path: `${accounts}/default/token`,
        body: { spec: {} },
    });
    const { token } = status as { token: string };
    const kubeconfig = plane.kubeconfig.replace(/"token":"[^"]*"/, `"token":"${token}"`);
    const viewer = await lookAt({ kubeconfig }, spec);
    expect([viewer.takesPolicies, viewer.record?.hasPolicy]).toEqual([false, true]);
});

test("a StorageClass is reported without its driver until the driver is installed", async () => {
    const group = "/apis/storage.k8s.io/v1";
    const make = (kind: string, body: TreeObject) =>
        plane.request({ method: "POST", path: `${group}/${kind}`, body });
    const metadata = { name: "gp2" };
    await make("storageclasses", { metadata, provisioner: "kubernetes.io/aws-ebs" });
    const { spec } = acceptSpec(ORDERS);
    const look = async () =>
        (await lookAt({ kubeconfig: plane.kubeconfig }, spec)).inventory?.classes;
    // A class without a volumeBindingMode creates disks at once.
    const gp2 = { name: "gp2", isDefault: false, canGrow: false, choosesZone: "ebs.csi.aws.com" };
    expect(await look()).toEqual([{ ...gp2, missingDriver: "ebs.csi.aws.com" }]);
    await make("csidrivers", { metadata: { name: "ebs.csi.aws.com" }, spec: {} });
    expect(await look()).toEqual([gp2]);
});

test("a node that is not ready yet counts, and a cordoned node does not", async () => {
    const make = (name: string, key: string) => {
        const body = { metadata: { name }, spec: { taints: [{ key, effect: "NoSchedule" }] } };
        return plane.request({ method: "POST", path: "/api/v1/nodes", body });
    };
    await make("new", "node.kubernetes.io/not-ready");
    await make("cordoned", "node.kubernetes.io/unschedulable");
    const { spec } = acceptSpec(ORDERS);
    const { inventory } = await lookAt({ kubeconfig: plane.kubeconfig }, spec);
    expect(usableNodes(inventory!.nodes!, spec).map(({ name }) => name)).toEqual(["new"]);
});

test("manual changes of pods, missing Services and the rest of a quota are detected", async () => {
    const spec = { ...acceptSpec(ORDERS).spec, name: "edited", namespace: "edited" };
    const labels = {
        "app.kubernetes.io/instance": "edited",
        "app.kubernetes.io/part-of": "quorum",
    };
    const metadata = { name: "edited-a-0", labels };
    const containers = [{ name: "postgresql", image: "one" }];
    const template = { metadata: { labels }, spec: { containers } };
    const sets = pathOf("StatefulSet", "edited");
    const post = (path: string, body: TreeObject) => plane.request({ method: "POST", path, body });
    const patch = (path: string, body: TreeObject) =>
        plane.request({
            ...{ method: "PATCH", path, body },
            contentType: "application/strategic-merge-patch+json",
        });
    await post(pathOf("Namespace", ""), { metadata: { name: "edited" } });
    await post(`${sets}?fieldManager=pulumi`, {
        metadata,
        spec: { serviceName: "edited-a-0", selector: { matchLabels: labels }, template },
    });
    await post("/api/v1/namespaces/edited/services", {
        metadata: { name: "edited-read", labels },
        spec: { clusterIP: "None" },
    });
    const quotas = "/api/v1/namespaces/edited/resourcequotas";
    await post(quotas, { metadata: { name: "team" }, spec: { hard: { memory: "1Gi" } } });
    await patch(`${quotas}/team/status`, {
        status: { hard: { memory: "1Gi" }, used: { memory: "768Mi" } },
    });
    const look = () => lookAt({ kubeconfig: plane.kubeconfig }, spec);
    const before = await look();
    expect(before.members[0]!.editedBy).toBeUndefined();
    expect(before.services).toEqual(["edited-read"]);
    expect(before.quotas).toEqual([{ name: "team", left: { "requests.memory": 2 ** 28 } }]);

    // As with `kubectl rollout restart` and `kubectl scale`, which do not change the containers.
    const restarted = { annotations: { "kubectl.kubernetes.io/restartedAt": "now" } };
    await patch(`${sets}/edited-a-0?fieldManager=kubectl-rollout`, {
        spec: { replicas: 0, template: { metadata: restarted } },
    });
    expect((await look()).members[0]!.editedBy).toBeUndefined();
    await patch(`${sets}/edited-a-0?fieldManager=kubectl-edit`, {
        spec: { template: { spec: { containers: [{ name: "postgresql", image: "other" }] } } },
    });
    expect((await look()).members[0]!.editedBy).toBe("kubectl-edit");
});
