// PostgreSQL's settings, durability, versions and access.
import { describe, expect, test } from "vitest";
import { uriOf } from "../../../../components/objects/binding.js";
import { findChanges } from "../../../../components/rules/changes.js";
import {
    memorySettings,
    postgresql,
    walSettings,
} from "../../../../components/engines/postgresql/postgresql.js";
import { INITDB_OPTIONS } from "../../../../components/engines/postgresql/pod/plans.js";
import { jobContainers, memberContainers } from "../../../../components/engines/containers.js";
import { memberAccess } from "../../../../components/engines/shared.js";
import type { CompleteSpec } from "../../../../components/specification/spec.js";
import { given } from "../../given.js";

const { spec, facts, problemsOf } = given(postgresql);

describe("memory settings follow the limit", () => {
    test("a quarter for shared buffers, and half as the estimate of cached data", () => {
        expect(memorySettings("2Gi")).toEqual({
            shared_buffers: "512MB",
            effective_cache_size: "1024MB",
            maintenance_work_mem: "128MB",
        });
    });

    test("maintenance stays below 2 GiB on large members", () => {
        expect(memorySettings("256Gi")).toEqual({
            shared_buffers: "65536MB",
            effective_cache_size: "131072MB",
            maintenance_work_mem: "2048MB",
        });
    });

    test("/dev/shm has room for the shared buffers", () => {
        const of = facts(spec({ resources: { memory: "512Mi" } }));
        const { server } = postgresql.member(of, of.first);
        expect(server.scratch!["shm"]).toEqual({ path: "/dev/shm", size: "128Mi" });
    });
});

describe("WAL is bounded by the disk", () => {
    test("by PostgreSQL's default on a large disk, and by the disk's size on a small one", () => {
        expect(walSettings("100Gi")).toEqual({
            max_wal_size: "1024MB",
            max_slot_wal_keep_size: "25600MB",
        });
        expect(walSettings("2Gi")).toEqual({
            max_wal_size: "204MB",
            max_slot_wal_keep_size: "512MB",
        });
    });
});

describe("durability", () => {
    test.each([
        [{ replicas: 1 }, "preferred"],
        [{ replicas: 2 }, "preferred"],
        [{ replicas: 3 }, "quorum"],
        [{ durability: "async" }, "async"],
        [{ replicas: 2, durability: "quorum" }, "quorum"],
    ])("with %j is %s", (changes, durability) => {
        expect(postgresql.membership(facts(spec(changes))).own).toMatchObject({ durability });
    });

    test("quorum with one member is refused", () => {
        expect(problemsOf({ replicas: 1, durability: "quorum" })).toEqual([
            {
                path: "durability",
                value: "quorum",
                reason: "a write cannot wait for a second member, because there is only one: remove the key, or use more replicas",
            },
        ]);
    });

    test("is refused for an engine without a choice", () => {
        expect(problemsOf({ engine: "mysql", durability: "quorum" })).toEqual([
            {
                path: "durability",
                value: "quorum",
                reason: "MySQL leaves no choice here: remove the key",
            },
        ]);
    });

    test("that changes because members leave is announced", () => {
        const findings = findChanges(spec(), spec({ replicas: 2 }));
        expect(findings).toContainEqual({
            severity: "announced",
            path: "durability",
            old: "quorum",
            new: "preferred",
            reason: "writes wait for a replica only while one is there. Otherwise they are on the primary's disk alone, and no failover happens by itself.",
        });
    });
});

describe("versions", () => {
    test("17 and 18 have an image, others are refused", () => {
        expect(postgresql.image("18")).toMatch(/^postgres:18\.\d+-trixie$/);
        expect(postgresql.image("17.6")).toMatch(/^postgres:17\.\d+-trixie$/);
        expect(problemsOf({ version: "16.2" })).toEqual([
            {
                path: "version",
                value: "16.2",
                reason: "must be PostgreSQL 17 or 18, for example 18",
            },
        ]);
    });

    test.each([
        "pgvector/pgvector:pg18",
        "pgvector/pgvector:0.8.1-pg18-trixie",
        "postgis/postgis:18-3.6",
        "ghcr.io/zalando/spilo-18:4.1-p2",
    ])("%s needs no other key", (image) => expect(problemsOf({ image })).toEqual([]));

    test("a new major version is accepted, whatever its minor one is", () => {
        expect(postgresql.upgradeRefusal("17.6", "18.1")).toBeUndefined();
    });

    test("going back is refused, by a major version and by a minor one", () => {
        expect(postgresql.upgradeRefusal("18", "17")).toMatch(
            /^PostgreSQL cannot go back from 18 to 17/,
        );
        expect(postgresql.upgradeRefusal("18.6", "18.5")).toMatch(
            /^PostgreSQL goes back from 18.6 to 18.5/,
        );
    });

    test("a minor upgrade is allowed", () => {
        expect(postgresql.upgradeRefusal("18.5", "18.6")).toBeUndefined();
        expect(postgresql.upgradeRefusal("18", "18.6")).toBeUndefined();
    });
});

describe("a member that stays", () => {
    const podOf = (of: CompleteSpec) => {
        const known = facts(of);
        const member = known.members.find(({ name }) => name === "orders-a-0")!;
        return {
            plan: postgresql.member(known, member),
            configuration: postgresql.configuration(known),
        };
    };

    test.each<[string, object]>([
        ["scaling", { replicas: 5 }],
        ["scaling that changes the durability", { replicas: 2 }],
        ["another durability", { durability: "async" }],
        ["another primary", { primary: "orders-b-0" }],
        ["a larger disk", { storage: { size: "20Gi" } }],
        ["a minor version", { version: "18.7", image: postgresql.image("18") }],
    ])("is not restarted by %s", (_, changes) => {
        expect(podOf(spec(changes))).toEqual(podOf(spec()));
    });
});

describe("the membership job", () => {
    const containersOf = (changes: object) => {
        const of = facts(spec(changes));
        return jobContainers(postgresql, of, "membership", postgresql.membership(of));
    };
    const MORE_MEMORY = { resources: { memory: "4Gi" } };

    test("has no server beside it, and does not run again for more memory", () => {
        expect(containersOf({})).toHaveLength(1);
        expect(containersOf({})[0]!.configuration).toBeUndefined();
        expect(containersOf(MORE_MEMORY)).toEqual(containersOf({}));
    });

    test("tries quorum:settings with a server in the members' image, and again for other memory", () => {
        const settings = { work_mem: "8MB" };
        expect(containersOf({ settings }).map(({ name }) => name)).toEqual([
            "membership",
            "postgresql",
        ]);
        expect(containersOf({ settings, ...MORE_MEMORY })).not.toEqual(containersOf({ settings }));
    });
});

describe("access", () => {
    test("a member may write the record and its report, each by name, and nothing else", () => {
        const of = facts(spec());
        // test/program/rights.test.ts shows which parts of these objects a member may write.
        const access = memberAccess(postgresql, of, of.first).map(
            ({ apiGroup, resource, names, verbs }) => ({
                apiGroup,
                resource,
                ...(names && { names }),
                verbs,
            }),
        );
        expect(access).toEqual([
            {
                apiGroup: "discovery.k8s.io",
                resource: "endpointslices",
                names: ["orders-write"],
                verbs: ["get", "patch"],
            },
            {
                apiGroup: "",
                resource: "configmaps",
                names: ["orders-reports"],
                verbs: ["get", "patch"],
            },
            {
                apiGroup: "",
                resource: "configmaps",
                names: ["orders-pooler-certificates"],
                verbs: ["get"],
            },
            { apiGroup: "batch", resource: "cronjobs", names: ["orders-client"], verbs: ["get"] },
            {
                apiGroup: "apps",
                resource: "statefulsets",
                names: [of.first.name],
                verbs: ["get"],
            },
            { apiGroup: "", resource: "pods", names: [`${of.first.name}-0`], verbs: ["get"] },
        ]);
    });

    test("the connection string verifies the server, binds the password to the connection, and goes to the write Service", () => {
        expect(
            uriOf(postgresql, facts(spec()), {
                username: "app",
                password: "secret",
                database: "app",
            }),
        ).toBe(
            "postgresql://app:secret@orders.orders.svc.cluster.local:5432/app?sslmode=verify-full&channel_binding=require&sslrootcert=/bindings/orders/ca.crt",
        );
    });

    test("neither initdb nor a server uses the node's huge pages, which a pod may not use", () => {
        const files = postgresql.configuration(facts(spec()));
        expect(JSON.parse(files["settings.json"]!)).toMatchObject({ huge_pages: "off" });
        expect(INITDB_OPTIONS).toContain("--set=huge_pages=off");
        expect(problemsOf({ settings: { huge_pages: "on" } })).toMatchObject([
            {
                path: "settings.huge_pages",
                reason: expect.stringContaining("is Quorum's to set") as string,
            },
        ]);
    });

    test("the server's container has no token and no password", () => {
        const of = facts(spec());
        const [server] = memberContainers(postgresql, of, of.first);
        expect([server!.api, server!.credentials]).toEqual([undefined, undefined]);
    });
});
