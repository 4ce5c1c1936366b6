// The first `pulumi up` on a Kubernetes cluster of one node without a zone, with the login of docs/namespace.md. workflow.test.ts has the
// administrator's login there, and test/unit/rules/room.test.ts what preview says about other clusters.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { ensureSandbox, kubeconfigPath, kubectl, nodesIn } from "../../../../sandbox/index.js";
import { documentedRole } from "../../../harness/pods/documented-role.js";
import { apply, Namespace } from "../../../harness/pods/kubernetes.js";
import { postgresqlClient } from "../../../harness/pods/postgresql-client.js";
import { discard, Stack, succeeded, type Config } from "../../../harness/pods/stack.js";

/** Configuration that the sandbox needs, because it pulls no images of vendors. */
const POSTGRESQL: Config = {
    engine: "postgresql",
    image: "localhost/postgresql:18",
    resources: { cpu: "50m", memory: "512Mi" },
};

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
        const config = { ...POSTGRESQL, name: "shop", pod: { minMemory: "96Mi" }, ...own };
        succeeded(await stack.up(config));
        await answers(namespace, "shop");
        for (const kind of ["persistentvolumeclaims", "secret/shop-credentials"])
            expect(await namespace.kubectl("get", kind, "-o", "yaml")).toContain(
                "- quorum.dev/keep",
            );
        succeeded(await stack.up({ ...config, storage: { onDelete: "delete" } }));
        succeeded(await stack.destroy());
        expect(await namespace.names("persistentvolumeclaims")).toEqual([]);
        expect(await namespace.names("serviceaccounts")).toContain("team");
    });
});
