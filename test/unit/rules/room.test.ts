// The nodes and storage of Kubernetes, and what follows from them: places for members if a configuration names no zones, and refusals
// of clusters that would only wait.
import { describe, expect, test } from "vitest";
import { EMPTY_RECORD } from "../../../components/pod/record.js";
import {
    type Inventory,
    type InventoryNode,
    runningContainers,
} from "../../../components/running/inventory.js";
import { inConfiguration } from "../../../components/index.js";
import { remarksOn } from "../../../components/rules/remarks.js";
import { acceptPlaced } from "../../../components/rules/places.js";
import type { Running } from "../../../components/running/running.js";
import { type ClusterSpecInput, ENGINE_NAMES } from "../../../components/specification/spec.js";
import { GIB, MIB } from "../../../components/specification/quantity.js";
import { isParticular } from "./particular.js";

const node = (name: string, zone?: string, over: Partial<InventoryNode> = {}): InventoryNode => ({
    name,
    ...(zone !== undefined && { zone }),
    labels: {},
    taints: [],
    cpu: 4,
    memory: 8 * GIB,
    ...over,
});
const standard = { name: "standard", isDefault: true, canGrow: false };
const kubernetes = (nodes: readonly InventoryNode[], over: Partial<Inventory> = {}): Running => ({
    members: [],
    claims: [],
    jobs: [],
    inventory: { release: "1.34", nodes, classes: [standard], addsNodes: false, ...over },
});
const orders: ClusterSpecInput = { name: "orders", engine: "mysql" };

/** The members, and whether they may share a node, for a configuration and a Kubernetes. */
function placed(running: Running | undefined, input = orders) {
    const { spec, plan } = acceptPlaced(input, running, inConfiguration());
    return { members: plan.members.map(({ name }) => name).join(" "), spread: spec.spread };
}

/** The remarks of preview on a new cluster. */
function said(running: Running, input = orders): string[] {
    const { spec } = acceptPlaced(input, running, inConfiguration());
    return remarksOn({ newInputs: spec }, { input, running })
        .filter(isParticular)
        .map(({ severity, text }) => `${severity}: ${text}`);
}

/** All that preview says about three members in one zone. */
const ONE_ZONE = [
    "info: orders: zone a has 3 of the 3 members, so the loss of that zone can stop writes. To survive it, the members need 3 zones (quorum:zones).",
];

const laptop = kubernetes([node("kind-control-plane")]);
const withLabel = (name: string, zone: string, host = name) =>
    node(name, zone, { labels: { "kubernetes.io/hostname": host } });
const onDisksOf = (host: string): Partial<ClusterSpecInput> => ({
    zones: ["a"],
    replicas: 1,
    storage: { driver: "local", nodes: { a: [host] } },
});
const cloud = ["a", "b", "c"].map((zone) => node(`node-${zone}`, zone));

describe("a configuration without zones", () => {
    const control = node("control", undefined, {
        taints: [{ key: "node-role.kubernetes.io/control-plane", effect: "NoSchedule" }],
    });
    test.each<[string, Running, string, string]>([
        ["one node", laptop, "orders-0 orders-1 orders-2", "preferred"],
        [
            "three nodes without zones, and a control plane",
            kubernetes([control, ...["1", "2", "3"].map((name) => node(name))]),
            "orders-0 orders-1 orders-2",
            "required",
        ],
        ["three zones", kubernetes(cloud), "orders-a-0 orders-b-0 orders-c-0", "required"],
        [
            "zones that are numbers",
            kubernetes([node("x", "0"), node("y", "1"), node("z", "0")]),
            "orders-0-0 orders-0-1 orders-1-0",
            "required",
        ],
        [
            "two zones with one node each",
            kubernetes([node("x", "a"), node("y", "b")]),
            "orders-a-0 orders-a-1 orders-b-0",
            "preferred",
        ],
        [
            "more zones than members",
            kubernetes([...cloud, node("d", "d"), node("e", "e")]),
            "orders-a-0 orders-b-0 orders-c-0",
            "required",
        ],
        [
            "nodes that are added on demand",
            kubernetes([node("x", "a")], { addsNodes: true }),
            "orders-a-0 orders-a-1 orders-a-2",
            "required",
        ],
    ])("follows the nodes: %s", (_, running, members, spread) => {
        expect(placed(running)).toEqual({ members, spread });
    });

    test("keeps the chosen places when nodes are added", () => {
        const { spec } = acceptPlaced(orders, laptop, inConfiguration());
        const reached = { stack: "", asked: orders, specification: spec };
        expect(placed({ ...kubernetes(cloud), reached })).toEqual(placed(laptop));
        // The first update did not complete.
        const record = { ...EMPTY_RECORD, zones: [], spread: "preferred" };
        expect(placed({ ...kubernetes(cloud), record })).toEqual(placed(laptop));
    });

    test.each<[string, number, string, number, string]>([
        ["a b", 2, "a b c", 3, "a-0 b-0 c-0"],
        ["a", 1, "a b c d", 3, "a-0 b-0 c-0"],
        ["b c", 2, "a b c", 3, "a-0 b-0 c-0"],
        ["a b", 3, "a b c", 5, "a-0 a-1 b-0 b-1 c-0"],
        // With three zones, a-2 would have to leave.
        ["a", 3, "a b c", 5, "a-0 a-1 a-2 b-0 b-1"],
        ["a b", 3, "a b c", 3, "a-0 a-1 b-0"],
    ])(
        "in zones %s with %i members, and nodes in %s: %i members are %s",
        (old, before, now, replicas, members) => {
            const nodesIn = (zones: string) =>
                kubernetes(zones.split(" ").map((zone) => node(zone, zone)));
            const asked = { ...orders, replication: "async", replicas: before } as const;
            const { spec } = acceptPlaced(asked, nodesIn(old), inConfiguration());
            const running = { ...nodesIn(now), reached: { stack: "", asked, specification: spec } };
            expect(placed(running, { ...asked, replicas }).members.replaceAll("orders-", "")).toBe(
                members,
            );
        },
    );

    test("stays in one zone with layout single-zone, and preview says what that risks", () => {
        expect(said(kubernetes(cloud), { ...orders, layout: "single-zone" })).toContain(
            ONE_ZONE[0],
        );
    });

    test("is refused if Kubernetes cannot be read", () => {
        expect(() => placed(undefined)).toThrow("quorum:zones is missing: it is required (a list)");
        expect(placed(undefined, { ...orders, zones: [] }).members).toBe(
            "orders-0 orders-1 orders-2",
        );
    });

    test("may name a primary among the members that result", () => {
        expect(() => placed(laptop, { ...orders, primary: "orders-1" })).not.toThrow();
        expect(() => placed(laptop, { ...orders, primary: "orders-a-0" })).toThrow(
            "is not a member; the members are orders-0, orders-1, orders-2",
        );
    });

    test("begins on a laptop with one member, and can have three there later", () => {
        expect(placed(laptop, { ...orders, replicas: 1 }).spread).toBe("preferred");
    });

    test("is answered with the chosen places", () => {
        expect(said(laptop)[0]).toContain("may share a node, because there is only 1");
        expect(said(kubernetes(cloud))[0]).toContain(
            "over the nodes of zones a, b, c, each on a node of its own",
        );
    });
});

describe("a new cluster without a place is refused", () => {
    test.each<[string, Partial<ClusterSpecInput>, Running, string]>([
        [
            "in a zone that does not exist",
            { zones: ["europe-west1"] },
            kubernetes(cloud),
            "The nodes are in a, b, c",
        ],
        [
            "in a zone, on a laptop without zones",
            { zones: ["a"] },
            laptop,
            "pulumi config rm quorum:zones",
        ],
        [
            "with more members than nodes",
            { zones: ["a"] },
            kubernetes([node("x", "a")]),
            "3 members need 3 nodes in zone a, and there is 1",
        ],
        [
            "with too little memory",
            { resources: { memory: "3Gi" } },
            laptop,
            "Take fewer members (pulumi config set quorum:replicas 1), or ask for less (quorum:resources.memory, quorum:resources.cpu), or add nodes.",
        ],
        [
            "on a node whose kubelet has no sidecars",
            {},
            kubernetes([...cloud, node("old", "a", { release: "1.28" })]),
            "Kubernetes 1.28 is too old: Quorum needs 1.29 or newer, on every node.",
        ],
        [
            "with less memory than an engine's minimum",
            {},
            kubernetes([node("kind-control-plane", undefined, { memory: 2.5 * 2 ** 30 })]),
            "Take fewer members (pulumi config set quorum:replicas 1), or add nodes.",
        ],
        [
            "without a default storage class",
            {},
            kubernetes(cloud, { classes: [{ name: "gp2", isDefault: false, canGrow: true }] }),
            "pulumi config set --path quorum:storage.className gp2",
        ],
        [
            "with a storage class that does not exist",
            { storage: { className: "gp3" } },
            kubernetes(cloud),
            "there is standard",
        ],
        [
            "if containers must be larger",
            {},
            { ...kubernetes(cloud), least: { cpu: "10m", memory: "128Mi" } },
            "pulumi config set --path quorum:pod.minMemory 128Mi",
        ],
        [
            "if a quota requires a CPU limit",
            {},
            { ...kubernetes(cloud), quotas: [{ name: "team", left: { "limits.cpu": 100 } }] },
            "pulumi config set --path quorum:pod.cpuLimit 1",
        ],
        [
            "if the node has room for the members, but not for the job beside them",
            { resources: { memory: "1Gi" } },
            kubernetes([node("small", undefined, { memory: 3 * (GIB + 96 * MIB) + 64 * MIB })]),
            "no node has room for orders-2, which asks",
        ],
        [
            "if a quota has room for the members, but not for the job beside them",
            { resources: { memory: "1Gi" } },
            { ...kubernetes(cloud), quotas: [{ name: "team", left: { pods: 4 } }] },
            "ResourceQuota team of namespace orders leaves 4 pods, and 3 new members with the jobs of this update need 5 pods.",
        ],
        [
            "with a class whose driver is not installed, as on EKS",
            {},
            kubernetes(cloud, {
                classes: [
                    {
                        name: "gp2",
                        isDefault: true,
                        canGrow: true,
                        missingDriver: "ebs.csi.aws.com",
                    },
                ],
            }),
            "--addon-name aws-ebs-csi-driver",
        ],
        [
            "with a class that creates disks in any zone",
            {},
            kubernetes(cloud, {
                classes: [
                    { ...standard, choosesZone: "pd.csi.storage.gke.io" },
                    { name: "standard-rwo", isDefault: false, canGrow: true },
                ],
            }),
            "pulumi config set --path quorum:storage.className standard-rwo",
        ],
        [
            "with no other class than such a one",
            {},
            kubernetes(cloud, { classes: [{ ...standard, choosesZone: "ebs.csi.aws.com" }] }),
            "pulumi config set --path quorum:storage.provisioner ebs.csi.aws.com",
        ],
        [
            "if Services have IPv6 addresses",
            {},
            kubernetes(cloud, { ipv6: "fd00::1" }),
            "its own has fd00::1",
        ],
        [
            "on local disks of a node whose hostname label differs from its name",
            onDisksOf("node-a"),
            kubernetes([withLabel("node-a", "a", "ip-10-0-0-1"), ...cloud.slice(1)]),
            "node node-a is called ip-10-0-0-1 by its label kubernetes.io/hostname, and the disk is found by this label",
        ],
        [
            "on local disks of a full node, although another node has room",
            onDisksOf("a1"),
            kubernetes([{ ...withLabel("a1", "a"), memory: 100 * MIB }, withLabel("a2", "a")]),
            "a1 4000m CPU and 100Mi memory. Name other nodes (quorum:storage.nodes).",
        ],
        [
            "on local disks of a node that does not exist",
            onDisksOf("node-1"),
            kubernetes([withLabel("node-a", "a"), ...cloud.slice(1)]),
            "there is no node node-1. Labels of the nodes in zone a: node-a.",
        ],
        [
            "on local disks of a node in another zone",
            onDisksOf("node-b"),
            kubernetes([withLabel("node-a", "a"), withLabel("node-b", "b")]),
            "node-b is in zone b",
        ],
        ["on an old Kubernetes", {}, kubernetes(cloud, { release: "1.21" }), "1.29 or newer"],
        [
            "in a namespace of another owner",
            {},
            { ...kubernetes(cloud), namespace: {} },
            "quorum:createNamespace false",
        ],
    ])("%s", (_, over, running, message) => {
        const [first] = said(running, { ...orders, ...over });
        expect(first).toMatch(/^error: /);
        expect(first).toContain(message);
    });

    test.each(ENGINE_NAMES)("%s on a Kubernetes without sidecars, with no override", (engine) => {
        const input = { ...orders, engine, allowChanges: ["room:kubernetes-1.28"] };
        const on = (release: string) => said(kubernetes(cloud, { release }), input).join();
        expect(on("1.28")).toMatch(/error: .*Kubernetes 1.28 is too old/s);
        expect(on("1.29")).not.toContain("too old");
    });

    test("but not if nodes are added on demand, or if it is allowed", () => {
        const input = { ...orders, zones: ["a"] };
        const few = [node("x", "a")];
        expect(said(kubernetes(few, { addsNodes: true }), input)).toEqual(ONE_ZONE);
        const allowChanges = ["room:orders-a-1,orders-a-2"];
        expect(said(kubernetes(few), { ...input, allowChanges })).toEqual(ONE_ZONE);
    });
});

test("a class that creates disks in any zone is accepted if the members have no zone, or a single one", () => {
    const classes = [{ ...standard, choosesZone: "cinder.csi.openstack.org" }];
    expect(said(kubernetes(cloud, { classes }), { ...orders, zones: [] })).toEqual([]);
    const [one] = cloud;
    expect(
        said(kubernetes([one!], { classes }), { ...orders, zones: ["a"], spread: "preferred" }),
    ).toEqual(ONE_ZONE);
});

test("a joining member needs a place too, and a growing disk needs a class that allows it", () => {
    const { spec } = acceptPlaced(
        { ...orders, zones: ["a", "b", "c"] },
        undefined,
        inConfiguration(),
    );
    const names = ["orders-a-0", "orders-b-0", "orders-c-0"];
    const running: Running = {
        ...kubernetes(cloud),
        record: { ...EMPTY_RECORD, clusterId: "7" },
        members: names.map((name) => ({
            name,
            image: spec.image,
            replicas: 1,
            isReady: true,
            node: name.replace(/orders-(.)-0/, "node-$1"),
        })),
        claims: names.map((name) => ({ name, size: "10Gi", isBound: true, isLeaving: false })),
    };
    const change = (over: object, quotas: Running["quotas"] = []) =>
        remarksOn(
            {
                oldInputs: spec,
                newInputs: { ...spec, ...over },
                oldOutputs: { endpoints: {} },
            },
            { input: spec, running: { ...running, quotas } },
        )
            .map(({ text }) => text)
            .join("\n");
    expect(change({ replicas: 5 })).toContain("2 members need 2 nodes in zone a, and there is 1");
    expect(change({ storage: { ...spec.storage, size: "20Gi" } })).toContain(
        "disks of StorageClass standard do not grow",
    );
    expect(change({ maxUnavailable: 1 })).toBe("");
    // The update may have no job.
    expect(change({}, [{ name: "team", left: { "limits.memory": 100 * MIB } }])).toBe(
        "orders: ResourceQuota team of namespace orders leaves limits.memory 100Mi, and the jobs of an update need limits.memory 640Mi: " +
            "an update that runs one waits until you raise the quota.",
    );
});

test("a sidecar takes room on its node, and an init container that has ended takes none", () => {
    const initContainers = [{ name: "setup" }, { name: "agent", restartPolicy: "Always" }];
    const pod: unknown = { spec: { containers: [{ name: "server" }], initContainers } };
    const found = runningContainers(pod as Parameters<typeof runningContainers>[0]);
    expect(found.map(({ name }) => name)).toEqual(["server", "agent"]);
});
