// MongoDB's settings, votes, versions and configuration files.
import { execa } from "execa";
import { writeFileSync } from "node:fs";
import path from "node:path";
import { runInNewContext } from "node:vm";
import { describe, expect, test } from "vitest";
import { uriOf } from "../../../../components/objects/binding.js";
import {
    cacheSize,
    mongodb,
    replicaSetOf,
    votersOf,
} from "../../../../components/engines/mongodb/mongodb.js";
import { memberContainers } from "../../../../components/engines/containers.js";
import { membershipHash } from "../../../../components/objects/membership.js";
import type { CompleteSpec } from "../../../../components/specification/spec.js";
import { given } from "../../given.js";
import { Scene } from "../../pod/scene.js";

const { spec, facts, problemsOf } = given(mongodb);

describe("WiredTiger's cache follows the memory limit", () => {
    test.each([
        ["1Gi", 0.25],
        ["1536Mi", 0.25],
        ["2Gi", 0.5],
        ["4Gi", 1.5],
        ["16Gi", 7.5],
    ])("%s: %d GiB", (limit, cache) => expect(cacheSize(limit)).toBe(cache));

    test("less memory than MongoDB needs is refused", () => {
        expect(problemsOf({ resources: { memory: "512Mi" } })).toEqual([
            { path: "resources.memory", value: "512Mi", reason: "MongoDB needs at least 1Gi" },
        ]);
    });
});

describe("votes", () => {
    const voters = (changes: object) => {
        const { members, primary } = facts(spec(changes));
        return votersOf(members, primary)
            .map(({ name }) => name.slice("orders-".length))
            .sort();
    };
    test.each([
        [1, ["a-0"]],
        [3, ["a-0", "b-0", "c-0"]],
        [4, ["a-0", "b-0", "c-0"]],
        [5, ["a-0", "a-1", "b-0", "b-1", "c-0"]],
        [9, ["a-0", "a-1", "a-2", "b-0", "b-1", "c-0", "c-1"]],
    ])("of %i members are odd in number, and seven at most", (replicas, expected) => {
        expect(voters({ replicas })).toEqual(expected);
    });

    test("of two members are two, so that an acknowledged write is on both disks", () => {
        expect(voters({ replicas: 2 })).toEqual(["a-0", "b-0"]);
    });

    test("the preferred primary votes, and the voters stay spread over the zones", () => {
        expect(voters({ replicas: 4, primary: "orders-a-1" })).toEqual(["a-1", "b-0", "c-0"]);
    });

    test("the planned set has each member's zone and vote", () => {
        expect(replicaSetOf(facts(spec({ replicas: 4 }))).members).toEqual([
            { name: "orders-a-0", zone: "a", votes: 1 },
            { name: "orders-a-1", zone: "a", votes: 0 },
            { name: "orders-b-0", zone: "b", votes: 1 },
            { name: "orders-c-0", zone: "c", votes: 1 },
        ]);
    });
});

describe("access from outside", () => {
    const door = (type: string) => ({ type, sourceRanges: ["192.0.2.0/24"] });
    const names = { domain: "db.example.com" };
    test.each([
        ["db.example.com", { access: { members: door("LoadBalancer") }, names }],
        [undefined, { access: { members: door("LoadBalancer") } }],
        [undefined, { access: { members: door("NodePort") }, names }],
    ])("gives the set names in %s: %j", (domain, changes) => {
        expect(replicaSetOf(facts(spec(changes))).outsideDomain).toBe(domain);
    });

    test("gives the set no second names where the members' own names are those outside", () => {
        const open = spec({ access: { members: door("LoadBalancer") }, names });
        const perZone = { ...facts(open), spec: { ...open, layout: "cluster-per-zone" as const } };
        expect(replicaSetOf(perZone).outsideDomain).toBeUndefined();
    });

    test("through the clients' Services is refused", () => {
        expect(problemsOf({ access: { clients: door("LoadBalancer") } })).toEqual([
            {
                path: "access.clients.type",
                value: "LoadBalancer",
                reason:
                    "MongoDB's drivers connect to each member by its own name, so one address for all members is of no use to them: " +
                    "remove quorum:access.clients, and set quorum:access.members.type to LoadBalancer and quorum:names.domain",
            },
        ]);
    });
});

describe("versions", () => {
    test("an upgrade cannot skip a series", () => {
        expect(mongodb.upgradeRefusal("8.0.20", "8.0.26")).toBeUndefined();
        expect(mongodb.upgradeRefusal("7.0.37", "8.0.26")).toBeUndefined();
        expect(mongodb.upgradeRefusal("8.0.26", "8.3.4")).toBeUndefined();
        expect(mongodb.upgradeRefusal("7.0.37", "8.2.11")).toBe(
            "MongoDB cannot go from 7.0.37 to 8.2.11: a server of 8.2 accepts only data of 8.0, so upgrade to that first",
        );
        expect(mongodb.upgradeRefusal("8.0.26", "7.0.37")).toMatch(/^MongoDB cannot go back/);
    });

    test("an unknown series is refused", () => {
        expect(problemsOf({ version: "6.0.1" })).toEqual([
            {
                path: "version",
                value: "6.0.1",
                reason: "must be MongoDB 7.0, 8.0, 8.2, 8.3, for example 8.0.40",
            },
        ]);
    });

    test("finalizing an upgrade runs the membership job again", () => {
        const planned = (changes: object) =>
            membershipHash({ engine: mongodb, facts: facts(spec(changes)) });
        expect(planned({ finalizeUpgrade: "8.0" })).not.toBe(planned({}));
        expect(planned({ version: "8.0.20" })).toBe(planned({}));
    });
});

describe("a member that stays", () => {
    const podOf = (of: CompleteSpec) => {
        const known = facts(of);
        const member = known.members.find(({ name }) => name === "orders-a-0")!;
        return [mongodb.member(known, member), mongodb.configuration(known)];
    };
    test.each<[string, object]>([
        ["scaling", { replicas: 5 }],
        ["another primary", { primary: "orders-b-0" }],
        ["finalizing an upgrade", { finalizeUpgrade: "8.0" }],
        [
            "access from outside",
            {
                access: {
                    members: {
                        type: "LoadBalancer",
                        sourceRanges: ["192.0.2.0/24"],
                        addresses: { "orders-a-0": "192.0.2.1" },
                    },
                },
                names: { domain: "db.example.com" },
            },
        ],
        ["another version", { version: "8.3.4" }],
    ])("has the same pod after %s", (_, changes) => {
        expect(podOf(spec(changes))).toEqual(podOf(spec()));
    });
});

test("a member's name leads to itself within its pod, whatever DNS says", () => {
    const known = facts(spec());
    const member = known.members.find(({ name }) => name === "orders-b-0")!;
    expect(mongodb.member(known, member).ownNames).toEqual(["orders-b-0.orders.svc.cluster.local"]);
});

test("the server's container has no token, and lives without its agent", () => {
    const known = facts(spec());
    const [server] = memberContainers(mongodb, known, known.primary);
    expect(server!.api).toBeUndefined();
    expect([server!.startup!.tcp, server!.liveness!.tcp]).toEqual([27017, 27017]);
});

test("the configuration file has no secret", () => {
    expect(mongodb.configuration(facts(spec()))["mongod.conf"]).toBe(`{
  "net": {
    "port": 27017,
    "bindIpAll": true,
    "unixDomainSocket": {
      "enabled": false
    },
    "tls": {
      "mode": "requireTLS",
      "certificateKeyFile": "/run/quorum/member.pem",
      "CAFile": "/run/quorum/ca.crt",
      "allowConnectionsWithoutCertificates": true
    }
  },
  "setParameter": {
    "suppressNoTLSPeerCertificateWarning": true
  },
  "security": {
    "keyFile": "/run/quorum/keyfile"
  },
  "replication": {
    "replSetName": "orders"
  },
  "storage": {
    "dbPath": "/quorum/data/db",
    "wiredTiger": {
      "engineConfig": {
        "cacheSizeGB": 0.5
      }
    }
  }
}
`);
});

test("the connection string lets the driver find the primary, and can verify the server", () => {
    const known = facts(spec());
    const service = "mongodb://app:secret@orders.orders.svc.cluster.local:27017/app";
    const login = { username: "app", password: "secret", database: "app" };
    expect(uriOf(mongodb, known, login)).toBe(
        `${service}?replicaSet=orders&authSource=app&tls=true&tlsCAFile=/bindings/orders/ca.crt`,
    );
});

const SERVICE = "orders.shop.svc.cluster.local:27017";
test.each([
    [[], "", `app:app%40secret@${SERVICE}/app?replicaSet=orders&authSource=app`],
    [["--admin"], "", `quorum:admin%40secret@${SERVICE}/admin?replicaSet=orders&authSource=admin`],
    [
        ["--admin"],
        "orders-a-0",
        "quorum:admin%40secret@127.0.0.1:27017/admin?directConnection=true&authSource=admin",
    ],
])(
    "client.sh %j in the pod of '%s' verifies the server, and reads the password from its file",
    async (args, QUORUM_MEMBER, place) => {
        const programs = new Scene().folder("programs");
        // An imitation of mongosh: it prints the code that it is given.
        writeFileSync(path.join(programs, "mongosh"), '#!/bin/sh\necho "$6"', { mode: 0o755 });
        const { stdout } = await execa(
            "bash",
            [path.join(mongodb.folder, "scripts/client.sh"), ...args],
            {
                env: {
                    PATH: `${programs}:${process.env["PATH"]!}`,
                    QUORUM_MEMBER,
                    QUORUM_CLUSTER: "orders",
                    QUORUM_NAMESPACE: "shop",
                    QUORUM_CLUSTER_DOMAIN: "cluster.local",
                    QUORUM_DATABASE: "app",
                },
            },
        );
        const readFileSync = (file: string) =>
            `${/^\/quorum\/credentials\/(\w+)-password$/.exec(file)![1]!}@secret\n`;
        const scope = { db: "", connect: String, require: () => ({ readFileSync }) };
        runInNewContext(stdout, scope);
        expect(scope.db).toBe(`mongodb://${place}&tls=true&tlsCAFile=/quorum/certificates/ca.crt`);
    },
);

test("a disk that the journal and the oplog would fill is refused", () => {
    expect(given(mongodb).problemsOf({ storage: { size: "1Gi" } })).toMatchObject([
        { path: "storage.size" },
    ]);
});

describe("settings", () => {
    test("are merged into the configuration file, and replace the cache's size", () => {
        const settings = {
            "storage.wiredTiger.engineConfig.cacheSizeGB": 1,
            "systemLog.quiet": true,
        };
        const file = mongodb.configuration(facts(spec({ settings })))["mongod.conf"]!;
        expect(JSON.parse(file)).toMatchObject({
            storage: {
                dbPath: "/quorum/data/db",
                wiredTiger: { engineConfig: { cacheSizeGB: "1" } },
            },
            systemLog: { quiet: "true" },
        });
    });

    test.each([
        ["net.tls.mode", "disabled", "is Quorum's to set"],
        ["net", "1", "is Quorum's to set"],
        ["security.authorization", "disabled", "is Quorum's to set"],
        ["storage.directoryPerDB", "true", "no member would start"],
        ["systemLog.quiet", "yes", "must be one of true, false"],
        ["systemLog.quiet.more", "true", "cannot stand beside systemLog.quiet"],
        ["storage.wiredTiger.engineConfig.cacheSizeGB", "2", "80 % of quorum:resources.memory"],
    ])("%s %s is refused, also with an allowance", (name, value, reason) => {
        const problems = problemsOf({
            settings: { [name]: value },
            allowChanges: [`setting:${name}`],
        });
        expect(problems).toEqual([
            { path: `settings.${name}`, value, reason: expect.stringContaining(reason) as unknown },
        ]);
    });

    test("an unknown one needs an allowance", () => {
        const settings = { ttlMonitorEnabled: false };
        expect(problemsOf({ settings })[0]!.reason).toContain(
            "did you mean setParameter.ttlMonitorEnabled?",
        );
        expect(problemsOf({ settings, allowChanges: ["setting:ttlMonitorEnabled"] })).toEqual([]);
    });
});
