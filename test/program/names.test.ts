// Rules for the names and labels of all resources, with every kind of resource that a cluster can have.
import { beforeAll, describe, expect, test } from "vitest";
import { runProgram, type RunResult } from "../../sandbox/pulumi-engine/index.js";
import { deletedWithOthers } from "./deleted-first.js";
import { GKE, ON_GKE } from "./google.js";
import { errorsOf } from "./registered.js";

const store = { bucket: "backups", secret: "default/store" };
const PER_ZONE = { layout: "cluster-per-zone", names: { domain: "db.example.com" } };
const DOOR = { members: { type: "LoadBalancer", sourceRanges: ["10.0.0.0/8"] } };

describe.each<[string, Record<string, unknown>]>([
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
])("with %s", (_, keys) => {
    let result: RunResult;
    beforeAll(async () => {
        const config = Object.fromEntries(
            Object.entries({ name: "orders", zones: ["a", "b", "c"], ...keys }).map(
                ([key, value]) => [key, typeof value === "string" ? value : JSON.stringify(value)],
            ),
        );
        result = await runProgram({ config, preview: true, ...ON_GKE });
        expect(errorsOf(result)).toEqual([]);
    });

    // Pulumi passes an alias of a component on only to such children. A rename would delete any other child, and create it again.
    test("each name begins with that of its parent", () => {
        const strangers = result.resources.filter(
            ({ managed, name, parent }) =>
                managed &&
                parent.includes("quorum:index:DatabaseCluster") &&
                !name.startsWith(parent.split("::").at(-1)!),
        );
        expect(strangers.map(({ urn }) => urn)).toEqual([]);
    });

    test("the replacement of another resource deletes no disk and no server", () => {
        expect(deletedWithOthers(result)).toEqual([]);
    });

    // The status reads the newest job of each component. It has other alarms for backups.
    test("a scheduled job cannot hide the failure of another job", () => {
        const componentsOf = (kind: string) =>
            result.resources
                .filter(({ type }) => type.endsWith(`:${kind}`))
                .map(
                    ({ inputs }) =>
                        /"app.kubernetes.io\/component":"(.*?)"/.exec(JSON.stringify(inputs))![1],
                );
        const scheduled = componentsOf("CronJob").filter((each) => each !== "backup");
        const shared = componentsOf("Job").filter((each) => scheduled.includes(each));
        expect(shared).toEqual([...new Set(shared)]);
    });
});
