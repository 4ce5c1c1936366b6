// The dependencies that Pulumi gets to store, if an update has left a set of files out. test/library/partial.test.ts has the real CLI.
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { expect, test, vi } from "vitest";
import { Prerequisites } from "../../components/objects/prerequisites.js";
import { awaitDependencies } from "../../components/running/update.js";

vi.mock(import("../../components/running/update.js"), async (original) => ({
    ...(await original()),
    knowsHooks: () => true,
}));

// A resource whose creation is left out has no ID.
await pulumi.runtime.setMocks({
    newResource: ({ name }) => ({ id: name.endsWith("-left-out") ? "" : name, state: {} }),
    call: () => ({}),
});

test("no resource depends on a set of files that was not created, and all other dependencies stay", async () => {
    const prerequisites = new Prerequisites();
    const circumstances = { guard: { hook: () => ({}) } } as never;
    const register = (name: string, props: k8s.core.v1.ConfigMapArgs) => {
        const resource = new k8s.core.v1.ConfigMap(name, props);
        const child = { type: "kubernetes:core/v1:ConfigMap", name, resource, props, opts: {} };
        prerequisites.checking(child, undefined, circumstances);
        return resource;
    };
    const metadata = { labels: { "app.kubernetes.io/component": "files" } };
    const all = [
        register("files", { metadata }),
        register("files-left-out", { metadata }),
        register("other-left-out", {}),
    ];
    const dependent = register("dependent", {});
    for (const given of [all, pulumi.output(Promise.resolve(all))]) {
        const dependsOn = prerequisites.withoutMissingFiles(given);
        const { urns } = await awaitDependencies(dependent, { dependsOn });
        expect(urns.map((urn) => urn!.split("::").at(-1))).toEqual(["files", "other-left-out"]);
    }
});
