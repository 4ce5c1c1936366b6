// One table of rules and protections, through every way to a database. The kubelets are an imitation (kubelets.ts).
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, inject, test, vi } from "vitest";
import type * as automation from "../../automation/index.js";
import { type ControlPlane, startControlPlane } from "../../sandbox/cluster/bare-control-plane.js";
import type { TreeObject } from "../../sandbox/pulumi/property-tree.js";
import { IS_LONG } from "../harness/depth.js";
import { ScriptedCluster, ZONES } from "./kubelets.js";
import { ENTRIES, refused, Stack, succeeded } from "./stack.js";

let cluster: ScriptedCluster;
let other: ControlPlane;
beforeAll(async () => {
    [cluster, other] = await Promise.all([ScriptedCluster.start(), startControlPlane()]);
});
afterAll(() => Promise.all([cluster.stop(), other.stop()]));

describe.each(IS_LONG ? ENTRIES : (["providers"] as const))("through %s", (entry) => {
    const name = entry.toLowerCase();
    let stack: Stack;
    let objects: string[];
    /** The update must be refused, and must leave every object as it is. */
    async function refusalOf(...update: Parameters<Stack["up"]>): Promise<string> {
        const text = refused(await stack.up(...update));
        expect(await cluster.objectsOf(name)).toEqual(objects);
        return text;
    }

    test("a new database gets the zones of the nodes, and its admission policy", async () => {
        // With `delete`, a wrong deletion would show.
        stack = await Stack.create(cluster, name, {
            entry,
            args: { zones: undefined, storage: { onDelete: "delete" } },
        });
        expect(succeeded(await stack.up())).toContain(
            "members are spread over the nodes of zones a, b, c",
        );
        expect(
            (await stack.resources()).filter(({ urn }) =>
                urn.includes(":ValidatingAdmissionPolicy::"),
            ),
        ).toHaveLength(1);
        objects = await cluster.objectsOf(name);
    });

    test("a second stack on the same database is refused", async () => {
        const second = await Stack.create(cluster, "second", { entry, args: { name } });
        expect(refused(await second.preview())).toContain(`runs already, of stack quorum/${name}`);
    });

    test("a smaller disk is refused, and so is a restart while a member is down", async () => {
        await cluster.setDown(name, `${name}-a-0`, true);
        const text = await refusalOf({
            args: { storage: { onDelete: "delete", size: "5Gi" }, resources: { memory: "2Gi" } },
        });
        await cluster.setDown(name, `${name}-a-0`, false);
        expect(text).toContain('storage.size "10Gi" -> "5Gi": a disk cannot shrink');
        expect(text).toContain(`${name}-a-0 is down or has not caught up`);
        expect(text).toContain(`${name}-a-0 is down, and the restart of`);
    });

    test("another Kubernetes cluster is refused", async () => {
        expect(
            await refusalOf({ kubeconfig: other.kubeconfig, args: { zones: ["a", "b", "c"] } }),
        ).toContain("another Kubernetes cluster than the one");
    });

    test("an unchanged update changes nothing", async () => {
        const ended = cluster.ended.length;
        succeeded(await stack.up());
        expect([await cluster.objectsOf(name), cluster.ended.length]).toEqual([objects, ended]);
    });

    if (entry === "inline") {
        test("a process that reads another Kubernetes cluster than its workspace, or none, changes nothing", async () => {
            const file = join(stack.folder, "other");
            const args = { zones: ["a", "b", "c"] };
            expect(await refusalOf({ args, environment: { KUBECONFIG: file } })).toContain(
                "this process has no kubeconfig",
            );
            writeFileSync(file, other.kubeconfig);
            expect(await refusalOf({ args, environment: { KUBECONFIG: file } })).toContain(
                "reads another Kubernetes cluster than its provider",
            );
            writeFileSync(file, other.kubeconfig.replace(/:\d+"/, ':1"'));
            expect(await refusalOf({ environment: { KUBECONFIG: file } })).toContain(
                "could not be read from Kubernetes",
            );
        });
    }

    test("a refresh does not restore old passwords after their Secret was deleted", async () => {
        await cluster.delete("secrets", name, `${name}-credentials`);
        objects = await cluster.objectsOf(name);
        expect(await refusalOf({}, "--refresh")).toContain(`Secret ${name}-credentials is gone`);
    });
});

async function automationOf(name: string) {
    const { environment } = await Stack.create(cluster, name, { entry: "program" });
    // The Automation API finds the CLI on PATH.
    vi.stubEnv("PATH", environment["PATH"]);
    const { deploy, status } = createRequire(join(inject("installation"), "service.js"))(
        "@quorum-db/quorum/automation",
    ) as typeof automation;
    return { deploy, status, environment };
}

test.runIf(IS_LONG)(
    "@quorum-db/quorum/automation reports no refusal for an update that has waited for a member, and has failed later",
    async () => {
        const { deploy, environment } = await automationOf("unused-too");
        const request = { stack: "waited", spec: { engine: "postgresql", zones: ZONES } } as const;
        await deploy({ environment }, request);
        await cluster.setDown("waited", "waited-a-0", true);
        cluster.failing.add("waited/membership");

        const back = setTimeout(12_000).then(() => cluster.setDown("waited", "waited-a-0", false));
        const spec = { ...request.spec, resources: { memory: "2Gi" }, membershipTimeout: 700 };
        await expect(deploy({ environment }, { ...request, spec })).rejects.toMatchObject({
            name: "UpdateFailedError",
        });
        await back;
    },
);

test.runIf(IS_LONG)(
    "@quorum-db/quorum/automation calls an update complete only after all of its steps",
    async () => {
        const { deploy, status, environment } = await automationOf("unused-again");
        const spec = { engine: "postgresql", zones: ZONES, replicas: 5 } as const;
        await deploy({ environment }, { stack: "shrunk", spec });
        expect((await status({ environment }, "shrunk"))!.completed).toBe(true);
        const post = (kind: string, spec: TreeObject) =>
            cluster.plane.request({
                method: "POST",
                path: `/apis/admissionregistration.k8s.io/v1/${kind}`,
                body: { metadata: { name: "denial" }, spec },
            });
        await post("validatingadmissionpolicies", {
            matchConstraints: {
                resourceRules: [
                    {
                        apiGroups: [""],
                        apiVersions: ["v1"],
                        resources: ["configmaps"],
                        operations: ["UPDATE"],
                    },
                    {
                        apiGroups: ["apps"],
                        apiVersions: ["v1"],
                        resources: ["statefulsets"],
                        operations: ["DELETE"],
                    },
                ],
            },
            validations: [
                {
                    expression:
                        "oldObject.metadata.namespace != 'shrunk' || (object != null && object.data.all(key, !object.data[key].contains('4711')))",
                },
            ],
        });
        await post("validatingadmissionpolicybindings", {
            policyName: "denial",
            validationActions: ["Deny"],
        });
        // The first fails at the record of the update, for which no output waits. The second fails at a deletion.
        for (const change of [{ allowChanges: ["image:unused-4711"] }, { replicas: 3 }]) {
            await expect(
                deploy({ environment }, { stack: "shrunk", spec: { ...spec, ...change } }),
            ).rejects.toThrow("denial");
            expect((await status({ environment }, "shrunk"))!.completed).toBe(false);
        }
    },
);

test.runIf(IS_LONG)(
    "@quorum-db/quorum/automation refreshes, and so recreates a deleted Service",
    async () => {
        const { deploy, environment } = await automationOf("unused");
        const request = { stack: "called", spec: { engine: "mysql", replicas: 1 } } as const;
        await deploy({ environment }, request);
        await cluster.delete("services", "called", "called-read");
        const { outputs } = await deploy({ environment }, request, { refresh: true });
        expect(await cluster.names("services", "called")).toContain("called-read");
        expect(outputs.readme).toContain("# called");
    },
);
