// The stored result of an update by another release. test/pods/upgrades updates real clusters.
import { expect, test } from "vitest";
import { acceptSpec } from "../../../components/rules/accept.js";
import { withOriginalDefaults } from "../../../components/rules/kept-defaults.js";
import { reachedIn } from "../../../components/running/reached.js";
import type { ClusterSpecInput } from "../../../components/specification/spec.js";

const asked: ClusterSpecInput = {
    ...{ name: "orders", engine: "postgresql", zones: ["a", "b", "c"] },
    addons: ["kine"],
    users: { reader: { access: { app: "read" } } },
};
const { spec } = acceptSpec(asked);

const stored = (changes: object, more: object = { format: "2" }) => ({
    "asked.json": JSON.stringify(asked),
    "specification.json": JSON.stringify({ ...spec, ...changes }),
    ...more,
});

test("a cluster of format 1 keeps its defaults, but not the images that are refused today", () => {
    const kept = { resources: { cpu: "100m", memory: "3Gi" } };
    const retired = {
        ...{ toolsImage: "curl", agentImage: "node:24.11.1-bookworm-slim" },
        kine: { ...spec.kine, image: "rancher/kine:v0.16.4" },
    };
    const reached = reachedIn("orders-reached", stored({ ...kept, ...retired }, {}));
    const input = withOriginalDefaults(asked, { members: [], claims: [], jobs: [], reached });
    expect(acceptSpec(input).spec).toEqual({ ...spec, ...kept });
});

const NEWER = "was written by a newer Quorum:";

test.each([
    [
        `${NEWER} it has format 3, and this release reads up to 2. Use`,
        { format: "3", "asked.json": "?" },
    ],
    [`${NEWER} this release does not know the key shards`, stored({ shards: 2 })],
    [
        `${NEWER} this release does not know the key storage.walSize`,
        stored({ storage: { ...spec.storage, walSize: "5Gi" } }),
    ],
    [`${NEWER} this release does not know the add-on cache`, stored({ addons: ["kine", "cache"] })],
    ['has no valid number in "format": undo', stored({}, { format: "two" })],
    ["has no JSON object in specification.json: undo", { "specification.json": "{" }],
    ["has no JSON object in asked.json: undo", { "asked.json": "null" }],
])("it is refused if it %s", (message, data) => {
    expect(() => reachedIn("orders-reached", data)).toThrow(`ConfigMap orders-reached ${message}`);
});
