// The first `pulumi up` on common kinds of Kubernetes clusters, with as little configuration as in the README. The result must be a
// database that answers, or a refusal in preview that says what to do. The clusters are imitations: the sandbox with the nodes, labels and
// StorageClass of kind, minikube, Docker Desktop, k3s and AKS.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import {
    ensureSandbox,
    kubeconfigPath,
    kubectl,
    nodesIn,
    stopSandbox,
} from "../../../sandbox/index.js";
import { documentedRole } from "../../harness/pods/documented-role.js";
import { apply, Namespace } from "../../harness/pods/kubernetes.js";
import { postgresqlClient } from "../../harness/pods/postgresql-client.js";
import { clear, discard, Stack, succeeded, type Config } from "../../harness/pods/stack.js";

/** Configuration that the sandbox needs, because it pulls no images of vendors. */
const POSTGRESQL: Config = {
    engine: "postgresql",
    image: "localhost/postgresql:18",
    resources: { cpu: "50m", memory: "512Mi" },
};
const DEFAULT = "storageclass.kubernetes.io/is-default-class";
const CLASS = "sandbox-disk";

/** Writes a row through the Service of the cluster, and reads it. */
async function answers(namespace: Namespace, cluster: string): Promise<void> {
    const client = postgresqlClient(
        await namespace.secret(`${cluster}-credentials`, "app-password"),
    );
    const host = await namespace.serviceIp(cluster);
    await client.prepare(host);
    const session = await client.connect(host);
    await session.write(7);
    expect(await session.ids()).toEqual([7]);
    await session.close();
}

/** Names of the members, and the number of nodes that they are on. */
async function spreadOf(namespace: Namespace): Promise<{ members: string[]; nodes: number }> {
    const members = await namespace.members();
    const nodes = new Set([...members.values()].map(({ spec }) => spec.nodeName));
    return { members: [...members.keys()].sort(), nodes: nodes.size };
}

type Shape = [title: string, zones: string[], members: string[], nodes: number];
const LAPTOP: Shape = ["one node without a zone", [""], ["laptop-0", "laptop-1", "laptop-2"], 1];
/** Clusters that are tested only with QUORUM_SHAPES=all. */
const MORE: Shape[] = [
    ["three nodes without zones", ["", "", ""], ["laptop-0", "laptop-1", "laptop-2"], 3],
    ["zones that are numbers", ["0", "1", "0"], ["laptop-0-0", "laptop-0-1", "laptop-1-0"], 3],
];
const SHAPES = process.env["QUORUM_SHAPES"] === "all" ? [LAPTOP, ...MORE] : [LAPTOP];

describe.each(SHAPES)("%s", (_, zones, members, nodes) => {
    const namespace = new Namespace("laptop");
    let stack: Stack;
    beforeAll(async () => {
        await ensureSandbox(["postgresql"], undefined, nodesIn(...zones));
        // Most classes on laptops cannot grow a disk.
        await kubectl(["patch", "storageclass", CLASS, "-p", '{"allowVolumeExpansion":false}']);
        stack = await Stack.open("test-laptop", kubeconfigPath());
        await clear(stack, namespace);
    });
    afterAll(async () => discard(stack, namespace));

    test("a configuration with only a name and an engine gives a database that answers", async () => {
        const config = { ...POSTGRESQL, name: "laptop" };
        const preview = await stack.preview(config);
        succeeded(preview);
        expect(preview.output).toContain("members are spread over");
        succeeded(await stack.up(config));
        await answers(namespace, "laptop");
        expect(await spreadOf(namespace)).toEqual({ members, nodes });
        const again = await stack.up(config);
        succeeded(again);
        expect(again.output).toMatch(/^Resources:\n {4}\d+ unchanged$/m);
    });

    test.each<[string, Config, string]>([
        [
            "a larger disk if its class cannot grow",
            { storage: { size: "20Gi" } },
            `${CLASS} do not grow`,
        ],
        [
            "more memory than any node has",
            { resources: { memory: "900Gi" }, name: "more" },
            "no node has room",
        ],
        ["a zone without a node", { zones: ["x"], name: "more" }, "no node is in x"],
    ])("preview refuses %s", async (_, over, message) => {
        const { exitCode, output } = await stack.preview({
            ...POSTGRESQL,
            name: "laptop",
            ...over,
        });
        expect(exitCode).not.toBe(0);
        expect(output).toContain(message);
    });
});

describe("a login for one namespace with a quota, only restricted pods, and no network access", () => {
    const namespace = new Namespace("team");
    const folder = mkdtempSync(path.join(tmpdir(), "quorum-login-"));
    const own = { namespace: "team", createNamespace: false };
    let stack: Stack;

    beforeAll(async () => {
        await ensureSandbox(["postgresql"], undefined, nodesIn(""));
        const metadata = { name: "team", namespace: "team" };
        const restricted = { "pod-security.kubernetes.io/enforce": "restricted" };
        await apply(
            { apiVersion: "v1", kind: "Namespace", metadata: { name: "team", labels: restricted } },
            { apiVersion: "v1", kind: "ServiceAccount", metadata },
            documentedRole(),
            {
                apiVersion: "rbac.authorization.k8s.io/v1",
                kind: "RoleBinding",
                metadata,
                roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "quorum" },
                subjects: [{ kind: "ServiceAccount", ...metadata }],
            },
            {
                apiVersion: "v1",
                kind: "ResourceQuota",
                metadata,
                spec: { hard: { "requests.memory": "4Gi", "limits.memory": "4Gi", pods: "12" } },
            },
            {
                apiVersion: "v1",
                kind: "LimitRange",
                metadata,
                spec: {
                    limits: [
                        { type: "Container", min: { memory: "96Mi" }, max: { memory: "1Gi" } },
                    ],
                },
            },
            {
                apiVersion: "networking.k8s.io/v1",
                kind: "NetworkPolicy",
                metadata,
                spec: { podSelector: {}, policyTypes: ["Ingress", "Egress"] },
            },
        );
        const token = await kubectl(["-n", "team", "create", "token", "team", "--duration=2h"]);
        const login = parse(readFileSync(kubeconfigPath(), "utf8")) as {
            users: { user: object }[];
        };
        login.users[0]!.user = { token: token.trim() };
        const file = path.join(folder, "kubeconfig");
        writeFileSync(file, stringify(login), { mode: 0o600 });
        stack = await Stack.open("test-team", file);
        await stack.reset();
    });
    afterAll(async () => {
        await discard(stack, namespace);
        rmSync(folder, { recursive: true, force: true });
    });

    test("is told to name its namespace", async () => {
        const { exitCode, output } = await stack.preview({ ...POSTGRESQL, name: "shop" });
        expect(exitCode).not.toBe(0);
        expect(output).toContain("this login may not create a namespace");
    });

    test("is told the least memory that containers may request", async () => {
        const { exitCode, output } = await stack.preview({ ...POSTGRESQL, name: "shop", ...own });
        expect(exitCode).not.toBe(0);
        expect(output).toContain("pulumi config set --path quorum:pod.minMemory 96Mi");
    });

    test("gets a database in its namespace, which stays when the database is destroyed", async () => {
        const storage = { onDelete: "delete" };
        const pod = { minMemory: "96Mi" };
        succeeded(await stack.up({ ...POSTGRESQL, name: "shop", storage, pod, ...own }));
        await answers(namespace, "shop");
        succeeded(await stack.destroy());
        expect(await namespace.names("persistentvolumeclaims")).toEqual([]);
        expect(await namespace.names("serviceaccounts")).toContain("team");
    });
});

test("without a default StorageClass, preview names the existing classes", async () => {
    await ensureSandbox(["postgresql"], undefined, nodesIn(""));
    await kubectl(["annotate", "storageclass", CLASS, "--overwrite", `${DEFAULT}=false`]);
    const stack = await Stack.open("test-laptop", kubeconfigPath());
    try {
        const { exitCode, output } = await stack.preview({ ...POSTGRESQL, name: "laptop" });
        expect(exitCode).not.toBe(0);
        expect(output).toContain(`pulumi config set --path quorum:storage.className ${CLASS}`);
    } finally {
        await stack.remove();
        await stopSandbox();
    }
});
