// The guard of kept data on a real API server, without Pulumi's CLI. test/library/kept-data.test.ts has the updates and destroys.
import * as pulumi from "@pulumi/pulumi";
import { execa } from "execa";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { ClusterSpecInput } from "../../components/index.js";
import type { Cluster } from "../../components/objects/cluster.js";
import { guardKeptData } from "../../components/objects/kept-data.js";
import { factsOf } from "../../components/plan/facts.js";
import { release } from "../../components/plan/kept-data.js";
import { clusterLabels, memberLabels } from "../../components/plan/names.js";
import { acceptSpec } from "../../components/rules/accept.js";
import { Connection } from "../../components/running/connection.js";
import { type ControlPlane, startControlPlane } from "../../sandbox/cluster/bare-control-plane.js";
import type { TreeObject } from "../../sandbox/pulumi/property-tree.js";
import { binary } from "../../sandbox/tools.js";
import { documentedRole } from "../harness/pods/documented-role.js";

const folder = mkdtempSync(join(tmpdir(), "quorum-kept-"));
const WAIT = { timeout: 60_000, interval: 250 };
let plane: ControlPlane;
beforeAll(async () => {
    plane = await startControlPlane();
    writeFileSync(join(folder, "kubeconfig"), plane.kubeconfig);
});
afterAll(async () => {
    await plane.stop();
    rmSync(folder, { recursive: true });
});

async function shell(line: string, input = ""): Promise<string> {
    const PATH = `${dirname(binary("kubernetes"))}:${process.env["PATH"]!}`;
    const env = { PATH, KUBECONFIG: join(folder, "kubeconfig"), HOME: folder };
    return (await execa("bash", ["-ec", line], { env, input })).stdout;
}

const pathOf = (namespace: string, object = "") => `/api/v1/namespaces/${namespace}/${object}`;

/** The API server's refusal of a deletion; "" if it would delete the object. */
const refusal = (namespace: string, object?: string, user?: string) =>
    plane.request({ method: "DELETE", path: `${pathOf(namespace, object)}?dryRun=All`, user }).then(
        () => "",
        (error: unknown) => (error as Error).message,
    );

const accept = (name: string, keys: Partial<ClusterSpecInput> = {}) =>
    acceptSpec({ name, engine: "postgresql", zones: ["a", "b", "c"], ...keys });

/** Creates a database's passwords, and three claims of which that of zone c has no disk. */
async function create(name: string): Promise<void> {
    const { spec, plan } = accept(name);
    const post = (path: string, body: TreeObject) => plane.request({ method: "POST", path, body });
    await post("/api/v1/namespaces", { metadata: { name } });
    for (const secret of ["credentials", "binding"]) {
        const metadata = { name: `${name}-${secret}`, labels: clusterLabels(spec) };
        await post(pathOf(name, "secrets"), { metadata });
    }
    for (const member of plan.members) {
        await post(pathOf(name, "persistentvolumeclaims"), {
            metadata: { name: member.name, labels: memberLabels(spec, member) },
            spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
        });
        if (member.zone === "c") continue;
        await plane.request({
            method: "PATCH",
            path: pathOf(name, `persistentvolumeclaims/${member.name}/status`),
            contentType: "application/merge-patch+json",
            body: { status: { phase: "Bound" } },
        });
    }
}

/** Does to the guard what an update does. */
function update(name: string, keys: Partial<ClusterSpecInput> = {}, user?: string) {
    const { spec, plan } = accept(name, keys);
    const kubeconfig = plane.kubeconfig.replace('"token"', user ? `"as":"${user}",$&` : "$&");
    const connection = new Connection(pulumi.output({ kubeconfig }));
    const cluster = { spec, facts: factsOf(spec, plan), connection } as Cluster;
    return guardKeptData(cluster, pulumi.output(true));
}

async function guarded(name: string): Promise<void> {
    await create(name);
    await update(name);
    // A policy takes effect a moment after its creation.
    await expect.poll(() => refusal(name), WAIT).toContain("This namespace has the data");
}

test("an administrator can delete neither a claim with data nor the passwords, also not as a collection", async () => {
    await guarded("shop");
    for (const object of ["persistentvolumeclaims/shop-a-0", "persistentvolumeclaims"])
        expect(await refusal("shop", object)).toContain("This claim has data of the database shop");
    for (const object of ["secrets/shop-credentials", "secrets"])
        expect(await refusal("shop", object)).toContain("This Secret has the passwords");
    expect(await refusal("shop", "persistentvolumeclaims/shop-c-0")).toBe("");
    expect(await refusal("shop", "secrets/shop-binding")).toBe("");
    expect(await refusal("kube-node-lease")).toBe("");
});

test("the membership job can delete a claim", async () => {
    const job = "system:serviceaccount:shop:shop-membership";
    await shell(`kubectl create clusterrolebinding job --clusterrole cluster-admin --user ${job}`);
    await expect.poll(() => refusal("shop", "persistentvolumeclaims/shop-a-0", job), WAIT).toBe("");
});

test("the command of a refusal releases that object only, until the next update", async () => {
    const objects = ["persistentvolumeclaims/shop-a-0", "secrets/shop-credentials"];
    for (const object of objects) {
        await shell(/kubectl .*/.exec(await refusal("shop", object))![0]);
        expect(await refusal("shop", object)).toBe("");
    }
    expect(await refusal("shop", "persistentvolumeclaims/shop-b-0")).not.toBe("");
    await shell(release("shop", ["namespace/shop"]));
    await update("shop");
    for (const object of ["", ...objects])
        await expect.poll(() => refusal("shop", object), WAIT).not.toBe("");
});

test("a released namespace goes with its data, and takes the policy along", async () => {
    await shell(/kubectl .*/.exec(await refusal("shop"))![0]);
    await shell("kubectl delete namespace shop --wait=false");
    // No controller removes the finalizer of Kubernetes here.
    const claims = "kubectl --namespace shop patch pvc shop-a-0 shop-b-0 shop-c-0";
    await shell(`${claims} -p '{"metadata":{"finalizers":null}}'`);
    const policies =
        "kubectl get validatingadmissionpolicies,validatingadmissionpolicybindings -o name";
    await expect.poll(() => shell(policies), WAIT).toBe("");
});

test("claims whose disks outlive them can be deleted, and onDelete delete lifts the whole guard", async () => {
    await guarded("lab");
    await update("lab", {
        storage: { driver: "local", nodes: { a: ["a1"], b: ["b1"], c: ["c1"] } },
    });
    await expect.poll(() => refusal("lab", "persistentvolumeclaims"), WAIT).toBe("");
    expect(await refusal("lab")).not.toBe("");
    await update("lab", { storage: { onDelete: "delete" } });
    await expect.poll(() => refusal("lab"), WAIT).toBe("");
});

test("a login for one namespace gets finalizers, which hold the data in a deleted namespace until it is released", async () => {
    await create("team");
    await shell("kubectl create -f -", JSON.stringify(documentedRole()));
    await shell("kubectl --namespace team create rolebinding quorum --role quorum --user somebody");
    const held = async () => {
        const text = await shell("kubectl --namespace team get pvc,secret -o json");
        const { items } = JSON.parse(text) as { items: { metadata: { name: string } }[] };
        return items
            .filter(({ metadata }) =>
                /"finalizers":\[[^\]]*quorum.dev\/keep/.test(JSON.stringify(metadata)),
            )
            .map(({ metadata }) => metadata.name);
    };
    await update("team", {}, "somebody");
    expect(await held()).toEqual(["team-a-0", "team-b-0", "team-credentials"]);
    await update("team", { storage: { onDelete: "delete" } }, "somebody");
    expect(await held()).toEqual([]);
    await update("team", {}, "somebody");
    // The membership job must be able to delete the claims of members that leave.
    await update("team", { replicas: 1 }, "somebody");
    expect(await held()).toEqual(["team-a-0", "team-credentials"]);

    await shell("kubectl delete namespace team --wait=false");
    const secrets = () => shell("kubectl --namespace team get secrets -o name");
    await expect.poll(secrets, WAIT).toBe("secret/team-credentials");
    await update("team");
    expect(await held()).toEqual(["team-a-0", "team-credentials"]);
    await shell(release("team", ["pvc/team-a-0", "secret/team-credentials"]));
    expect([await held(), await secrets()]).toEqual([[], ""]);
});
