// Pulumi passes an alias of a component on to a child only if the child's name begins with its parent's. So every name must, or a rename
// would delete that child and create it again.
import { expect, test } from "vitest";
import { runProgram } from "../../sandbox/pulumi-engine/index.js";
import { GKE, ON_GKE } from "./google.js";
import { errorsOf } from "./registered.js";

const store = { bucket: "backups", secret: "default/store" };
const PER_ZONE = { layout: "cluster-per-zone", names: { domain: "db.example.com" } };
const DOOR = { members: { type: "LoadBalancer", sourceRanges: ["10.0.0.0/8"] } };

test.each<[string, Record<string, unknown>]>([
    [
        "every add-on",
        {
            engine: "postgresql",
            addons: ["backup", "kine", "monitoring", "pooler"],
            backup: { store },
            credentials: { rotate: 1 },
            users: { reports: { access: { app: "read" }, namespaces: ["default"] } },
            access: DOOR,
        },
    ],
    [
        "a followed server",
        { engine: "mysql", origin: { server: { host: "old.example.com", secret: "default/old" } } },
    ],
    ["a dump, and two roles", { engine: "yugabytedb", origin: { archive: "orders", store } }],
    [
        "local disks",
        {
            engine: "mysql",
            zones: ["a"],
            storage: { driver: "local", nodes: { a: ["one", "two", "three"] } },
        },
    ],
    [
        "Google Cloud, with a cluster for each zone",
        { engine: "mongodb", ...GKE, ...PER_ZONE, access: DOOR },
    ],
])("with %s, each name begins with that of its parent", async (_, keys) => {
    const config = Object.fromEntries(
        Object.entries({ name: "orders", zones: ["a", "b", "c"], ...keys }).map(([key, value]) => [
            key,
            typeof value === "string" ? value : JSON.stringify(value),
        ]),
    );
    const result = await runProgram({ config, preview: true, ...ON_GKE });
    expect(errorsOf(result)).toEqual([]);
    const strangers = result.resources.filter(
        ({ managed, name, parent }) =>
            managed &&
            parent.includes("quorum:index:DatabaseCluster") &&
            !name.startsWith(parent.split("::").at(-1)!),
    );
    expect(strangers.map(({ urn }) => urn)).toEqual([]);
});
