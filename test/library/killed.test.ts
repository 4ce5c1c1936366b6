// Updates that are killed with SIGKILL after they have created an object, and before Pulumi has stored it. The kubelets are an imitation
// (kubelets.ts).
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ScriptedCluster } from "./kubelets.js";
import { refused, Stack, succeeded } from "./stack.js";

let cluster: ScriptedCluster;
let remote: ScriptedCluster;
beforeAll(async () => {
    [cluster, remote] = await Promise.all([ScriptedCluster.start(), ScriptedCluster.start()]);
    cluster.remotes.push(remote);
});
afterAll(() => Promise.all([cluster.stop(), remote.stop()]));

const USERS = { billing: { access: { app: "read" } } };

const find = async (place: ScriptedCluster, kind: string, namespace: string, name: string) =>
    (await place.list(kind, namespace)).find(({ metadata }) => metadata.name === name);

describe("Quorum's program with layout cluster-per-zone", () => {
    let stack: Stack;
    const member = () => find(remote, "statefulsets", "zones", "zones-b-0");

    test("continues a first update, and removes the wrong value for which that was killed", async () => {
        const clusters = Object.fromEntries(
            Object.entries({ a: cluster, b: remote }).map(([zone, { plane }]) => [
                zone,
                { kubeconfig: plane.kubeconfig, server: `https://${zone}.example.com` },
            ]),
        );
        const access = {
            members: { type: "LoadBalancer", sourceRanges: ["192.0.2.0/24"] },
            peerRanges: ["10.0.0.0/8"],
        };
        const args = {
            ...{ layout: "cluster-per-zone", zones: ["a", "b"], replicas: 2, clusters, access },
            ...{ engine: "mysql", replication: "async", names: { domain: "example.com" } },
            ...{
                users: USERS,
                allowChanges: ["trust:users"],
                storage: { provisioner: "example.com/disks" },
            },
        };
        stack = await Stack.create(cluster, "zones", { entry: "program", args });
        remote.down.add("zones-b-0");
        const wrong = { args: { pod: { nodeSelector: { "kubernetes.io/os": "linux" } } } };
        await stack.killed(wrong, async () => (await member()) !== undefined);
        const { uid } = (await member())!.metadata;
        remote.down.clear();

        succeeded(await stack.preview());
        expect(succeeded(await stack.up())).toContain("pending operations");
        expect((await member())!.metadata.uid).toBe(uid);
        expect((await member())!.spec!.template.spec).not.toHaveProperty("nodeSelector");
    });

    test("takes every kind of object into a state that has none, and changes no pod, disk or password", async () => {
        const all = async () => {
            const objects = [await cluster.objectsOf("zones"), await remote.objectsOf("zones")];
            const secrets = [
                await cluster.list("secrets", "zones"),
                await remote.list("secrets", "zones"),
            ];
            // This Secret is immutable, and so it is recreated.
            const kept = objects.flat().filter((each) => !each.startsWith("zones-users "));
            return [kept, secrets.flat().map(({ data }) => data)];
        };
        const stored = async () =>
            (await stack.resources())
                .map(({ urn }) => urn)
                .filter((urn) => !urn.includes(":providers:"))
                .sort();
        const [objects, urns] = [await all(), await stored()];
        await forgetObjects(stack);

        expect(succeeded(await stack.up())).not.toContain("delete them");
        expect(await all()).toEqual(objects);
        expect(await stored()).toEqual(urns);
        const jobs = cluster.ended.length;
        succeeded(await stack.up());
        expect([await all(), cluster.ended.length]).toEqual([objects, jobs]);
    });
});

/** Removes all Kubernetes objects from the state, as if an update had been killed at each of them. */
async function forgetObjects(stack: Stack): Promise<void> {
    const file = join(stack.folder, "state.json");
    succeeded(await stack.pulumi({}, "stack", "export", "--file", file));
    const state = JSON.parse(readFileSync(file, "utf8")) as {
        deployment: { resources: { type: string }[] };
    };
    state.deployment.resources = state.deployment.resources
        .filter(({ type }) => !type.startsWith("kubernetes:"))
        .map((each) => ({ ...each, dependencies: [], propertyDependencies: {} }));
    writeFileSync(file, JSON.stringify(state));
    succeeded(await stack.pulumi({}, "stack", "import", "--file", file));
}

describe("the component in an inline program", () => {
    const labels = { "app.kubernetes.io/instance": "shop", "app.kubernetes.io/part-of": "quorum" };
    let stack: Stack;
    const has = (kind: string, name: string) => async () =>
        (await find(cluster, kind, "shop", name)) !== undefined;
    const withUsers = (...names: string[]) => ({
        users: { ...USERS, ...Object.fromEntries(names.map((name) => [name, USERS.billing])) },
    });
    const stalled = (kind: string, name: string) => ({ stalled: { kind, name } });
    beforeAll(async () => {
        await cluster.create("namespaces", { metadata: { name: "shop" } });
        const earlier = { metadata: { name: "shop-user-earlier", labels } };
        await cluster.create("secrets?fieldManager=pulumi-kubernetes", earlier, "shop");
        const args = { replicas: 1, users: USERS, createNamespace: false };
        stack = await Stack.create(cluster, "shop", { entry: "inline", args });
        succeeded(await stack.up());
    });

    test("runs a job again if a killed update has run it for a change that is taken back", async () => {
        const runs = () => cluster.ended.filter((job) => job === "shop/users").length;
        const before = runs();
        const change = { args: withUsers("guest"), transform: stalled("Job", "database-users") };
        await stack.killed(change, () => Promise.resolve(runs() > before));
        succeeded(await stack.up());
        expect(runs()).toBe(before + 2);
    });

    test("continues the replacement of the users' passwords, but takes no object of another stack or of a person", async () => {
        const passwords = async () => (await find(cluster, "secrets", "shop", "shop-users"))?.data;
        const { billing } = (await passwords())!;
        const change = { args: withUsers("guest"), transform: stalled("Secret", "database-users") };
        await stack.killed(change, async () => (await passwords())?.["guest"] !== undefined);

        await cluster.create("secrets", { metadata: { name: "shop-user-manual", labels } }, "shop");
        const next = { entry: "existingPlatform", args: withUsers("earlier", "manual") } as const;
        const text = refused(await stack.up(next, "--continue-on-error"));
        expect(Object.keys((await passwords())!)).toEqual(["billing", "earlier", "manual"]);
        expect(await passwords()).toMatchObject({ billing });
        for (const name of ["shop-user-earlier", "shop-user-manual"]) {
            expect(text).toContain(`secrets "${name}" already exists`);
            await cluster.delete("secrets", "shop", name);
        }
    });

    test("continues a scale-out, and names the objects of a killed add-on that is no longer wanted", async () => {
        const args = { replicas: 3, addons: ["pooler"] };
        cluster.down.add("shop-b-0");
        await stack.killed({ args }, has("statefulsets", "shop-b-0"));
        cluster.down.clear();
        const preview = succeeded(
            await stack.preview({
                args: { replicas: 1, allowChanges: ["majorityLeaves:shop-b-0,shop-c-0"] },
            }),
        );
        expect(preview).not.toContain("Service/shop-b-0");
        // The kubelets start no Deployment.
        await stack.killed({ args }, has("deployments", "shop-pooler"));

        const namesake = {
            name: "namesake",
            labels: { ...labels, "quorum.dev/namespace": "other" },
        };
        await cluster.create(
            "secrets?fieldManager=pulumi-kubernetes",
            { metadata: namesake },
            "shop",
        );
        const text = succeeded(await stack.up({ args: { replicas: 3 } }));
        expect(text).not.toContain("namesake");
        await stack.shell(/kubectl --namespace shop delete .*/.exec(text)![0]);
        expect(await cluster.names("deployments", "shop")).toEqual([]);
        expect(await cluster.names("statefulsets", "shop")).toHaveLength(3);
    });
});
