// The dependencies that Pulumi gets to store, also if an update has left a set of files out. test/library/partial.test.ts has the real CLI.
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { expect, test, vi } from "vitest";
import { Prerequisites } from "../../../components/objects/prerequisites.js";
import { awaitDependencies } from "../../../components/running/update.js";

vi.mock(import("../../../components/running/update.js"), async (original) => ({
    ...(await original()),
    knowsHooks: () => true,
}));

// A resource whose creation is left out has no ID.
await pulumi.runtime.setMocks({
    newResource: ({ name }) => ({ id: name.endsWith("-left-out") ? "" : name, state: {} }),
    call: () => ({}),
});

const prerequisites = new Prerequisites();

function register(name: string, component: string) {
    const props = { metadata: { labels: { "app.kubernetes.io/component": component } } };
    const resource = new k8s.core.v1.ConfigMap(name, props);
    const child = { type: "kubernetes:core/v1:ConfigMap", name, resource, props, opts: {} };
    void prerequisites.toStore(child, []);
    return child;
}

const all = [
    register("files", "files"),
    register("files-left-out", "files"),
    register("other-left-out", "other"),
].map(({ resource }) => resource);

test.each([
    ["reports", ["files", "other-left-out"]],
    ["member", ["other-left-out"]],
])("a resource of the component %s depends on %j", async (component, expected) => {
    const child = register(component, component);
    for (const given of [all, pulumi.output(Promise.resolve(all))]) {
        const dependsOn = prerequisites.toStore(child, given);
        const { urns } = await awaitDependencies(child.resource, { dependsOn });
        expect(urns.map((urn) => urn!.split("::").at(-1))).toEqual(expected);
    }
});
