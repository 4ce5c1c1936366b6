// One table of rules and protections for the component, and a row of it for each other way to a database. The kubelets are an imitation
// (kubelets.ts).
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
import { refused, Stack, succeeded } from "./stack.js";

let cluster: ScriptedCluster;
let other: ControlPlane;
beforeAll(async () => {
    [cluster, other] = await Promise.all([ScriptedCluster.start(), startControlPlane()]);
});
afterAll(() => Promise.all([cluster.stop(), other.stop()]));

describe("a database with the provider in its options", () => {
    const name = "orders";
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
            entry: "providers",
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

    test.runIf(IS_LONG)("Quorum's program is refused as a second stack on it", async () => {
        const second = await Stack.create(cluster, "second", { entry: "program", args: { name } });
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

    test.runIf(IS_LONG)("another Kubernetes cluster is refused", async () => {
        expect(
            await refusalOf({ kubeconfig: other.kubeconfig, args: { zones: ["a", "b", "c"] } }),
        ).toContain("another Kubernetes cluster than the one");
    });

    test("an unchanged update changes nothing", async () => {
        const ended = cluster.ended.length;
        succeeded(await stack.up());
        expect([await cluster.objectsOf(name), cluster.ended.length]).toEqual([objects, ended]);
    });

    test.runIf(IS_LONG)(
        "an inline program that reads another Kubernetes cluster than its workspace, or none, changes nothing",
        async () => {
            const file = join(stack.folder, "other");
            const inline = {
                entry: "inline",
                args: { zones: ZONES },
                environment: { KUBECONFIG: file },
            } as const;
            expect(await refusalOf(inline)).toContain("this process has no kubeconfig");
            writeFileSync(file, other.kubeconfig);
            expect(await refusalOf(inline)).toContain(
                "reads another Kubernetes cluster than its provider",
            );
        },
    );

    test.runIf(IS_LONG)(
        "a refresh does not restore old passwords after their Secret was deleted",
        async () => {
            await cluster.delete("secrets", name, `${name}-credentials`);
            objects = await cluster.objectsOf(name);
            expect(await refusalOf({}, "--refresh")).toContain(
                `Secret ${name}-credentials is gone`,
            );
        },
    );
});

describe.runIf(IS_LONG)("@quorum-db/quorum/automation", () => {
    const spec = { engine: "postgresql", zones: ZONES } as const;
    let api: typeof automation;
    let environment: Record<string, string>;
    const deploy = (change = {}, options = {}) =>
        api.deploy({ environment }, { stack: "called", spec: { ...spec, ...change } }, options);
    const isComplete = async () => (await api.status({ environment }, "called"))!.completed;
    beforeAll(async () => {
        ({ environment } = await Stack.create(cluster, "unused", { entry: "program" }));
        // The Automation API finds the CLI on PATH.
        vi.stubEnv("PATH", environment["PATH"]);
        const required = createRequire(join(inject("installation"), "service.js"));
        api = required("@quorum-db/quorum/automation") as typeof automation;
        await deploy();
    });

    test("refreshes, and so recreates a deleted Service", async () => {
        await cluster.delete("services", "called", "called-read");
        const { outputs } = await deploy({}, { refresh: true });
        expect(await cluster.names("services", "called")).toContain("called-read");
        expect([outputs.readme, await isComplete()]).toEqual([
            expect.stringContaining("# called"),
            true,
        ]);
    });

    test("calls an update complete only after all of its steps", async () => {
        const post = (kind: string, spec: TreeObject) =>
            cluster.plane.request({
                method: "POST",
                path: `/apis/admissionregistration.k8s.io/v1/${kind}`,
                body: { metadata: { name: "denial" }, spec },
            });
        const rule = (group: string, resource: string, operation: string) => ({
            ...{ apiGroups: [group], apiVersions: ["v1"] },
            ...{ resources: [resource], operations: [operation] },
        });
        const resourceRules = [rule("", "configmaps", "UPDATE"), rule("batch", "jobs", "DELETE")];
        const expression =
            "object != null && object.?data.orValue({}).all(key, !object.data[key].contains('4711'))";
        await post("validatingadmissionpolicies", {
            matchConstraints: { resourceRules },
            validations: [{ expression }],
        });
        await post("validatingadmissionpolicybindings", {
            policyName: "denial",
            validationActions: ["Deny"],
        });
        // The first fails at the record of the update, for which no output waits. The second fails at the deletion of the previous job.
        for (const change of [
            { allowChanges: ["image:unused-4711"] },
            { membershipTimeout: 800 },
        ]) {
            await expect(deploy(change)).rejects.toThrow("denial");
            expect(await isComplete()).toBe(false);
        }
    });

    test("reports no refusal for an update that has waited for a member, and has failed later", async () => {
        await cluster.setDown("called", "called-a-0", true);
        cluster.failing.add("called/membership");
        const back = setTimeout(12_000).then(() => cluster.setDown("called", "called-a-0", false));
        await expect(
            deploy({ resources: { memory: "2Gi" }, membershipTimeout: 700 }),
        ).rejects.toMatchObject({ name: "UpdateFailedError" });
        await back;
    });
});
