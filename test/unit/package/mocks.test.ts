// Programs that use the components can be tested with Pulumi's own mocks. Mocks run no hooks, so no change rule is checked.
import * as pulumi from "@pulumi/pulumi";
import { beforeAll, expect, test } from "vitest";
import { see } from "../../program/seeing.js";

const registered: string[] = [];
/** Name of each resource -> the id that it is imported by; empty if it is created. */
const imported = new Map<string, string | undefined>();
beforeAll(() =>
    pulumi.runtime.setMocks({
        newResource: ({ type, name, inputs, id }) => {
            imported.set(name, id);
            registered.push(`${type.split(":").at(-1)!} ${name}`);
            return { id: `${name}-id`, state: inputs as object };
        },
        call: ({ token }) => {
            throw new Error(`nobody answers ${token}`);
        },
    }),
);
const valueOf = <T>(output: pulumi.Output<T>) => new Promise<T>((resolve) => output.apply(resolve));

test("a cluster is registered under Pulumi's mocks", async () => {
    const { DatabaseCluster, existingPlatform } = await import("../../../components/index.js");
    const kubernetes = existingPlatform("kubernetes");
    const orders = new DatabaseCluster("orders", { engine: "mysql", zones: ["a"], kubernetes });
    expect(await valueOf(orders.endpoints)).toEqual({
        write: "orders.orders.svc.cluster.local:3306",
        read: "orders-read.orders.svc.cluster.local:3306",
    });
    expect(await valueOf(orders.members.apply(([first]) => first!.statefulSet.metadata.name))).toBe(
        "orders-a-0",
    );
    expect(registered).toContain("StatefulSet orders-a-0");
});

test("a job's name has no dots, because it is also the hostname of its pod", async () => {
    const { DatabaseCluster, existingPlatform } = await import("../../../components/index.js");
    const wide = new DatabaseCluster("wide", {
        engine: "cockroachdb",
        version: "26.2.2",
        finalizeUpgrade: "26.2",
        zones: ["a", "b", "c"],
        kubernetes: existingPlatform("other"),
    });
    await valueOf(wide.endpoints);
    expect(registered).toContain("Job wide-membership-26-2");
});

test.each([
    ["exists", true, false, "/"],
    ["is missing, and a new cluster is created", false, false, ""],
    // Passwords other than those of the data would lock every member out.
    ["is missing, and kept data is adopted", false, true, "/"],
])("the Secret with the passwords %s", async (name, hasPasswords, adopt, separator) => {
    const { DatabaseCluster, existingPlatform } = await import("../../../components/index.js");
    const instance = `secret-${name.length}`;
    see({ members: [], claims: [], jobs: [], hasPasswords });
    const cluster = new DatabaseCluster(instance, {
        engine: "mysql",
        zones: ["a"],
        adopt,
        kubernetes: existingPlatform(`${instance}-kubernetes`),
    });
    await valueOf(cluster.endpoints);
    const id = separator && `${instance}${separator}${instance}-credentials`;
    expect(imported.get(`${instance}-credentials`) ?? "").toBe(id);
});
