// MongoDB's settings, votes, versions and configuration files.
import { BSON } from "bson";
import { readFileSync } from "node:fs";
import path from "node:path";
import { describe, expect, test } from "vitest";
import { uriOf } from "../../components/objects/binding.js";
import {
    cacheSize,
    mongodb,
    replicaSetOf,
    votersOf,
} from "../../components/engines/mongodb/mongodb.js";
import { podTemplate } from "../../components/objects/member.js";
import { membershipHash } from "../../components/objects/membership.js";
import type { CompleteSpec } from "../../components/specification/spec.js";
import { given } from "./given.js";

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

    test("the set's configuration has zones as tags, and the highest priority for the primary", () => {
        expect(replicaSetOf(facts(spec({ replicas: 4 })))).toEqual(
            [
                ["a", 0, 1, 2],
                ["a", 1, 0, 0],
                ["b", 0, 1, 1],
                ["c", 0, 1, 1],
            ].map(([zone, index, votes, priority]) => ({
                name: `orders-${zone!}-${index!}`,
                host: `orders-${zone!}-${index!}.orders.svc.cluster.local:27017`,
                zone,
                votes,
                priority,
            })),
        );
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
                reason: "must be MongoDB 7.0, 8.0, 8.2, 8.3, for example 8.0.26",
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
    const args = { engine: mongodb, facts: known, member, checksum: "", claim: "", account: "" };
    expect(podTemplate(args).spec).toMatchObject({
        hostAliases: [{ ip: "127.0.0.1", hostnames: ["orders-b-0.orders.svc.cluster.local"] }],
    });
});

test("jobs and clients have the members' CA", () => {
    const known = facts(spec());
    for (const plan of [mongodb.membership(known), mongodb.client(known)]) {
        expect(plan.certificates).toBe(true);
        expect(plan.env).toMatchObject({ AUTHORITY: "/quorum/certificates/ca.crt" });
    }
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
    expect(uriOf(mongodb, known, "secret")).toBe(
        `${service}?replicaSet=orders&authSource=app&tls=true&tlsInsecure=true`,
    );
    const verifying = mongodb.protocol.verifying!("/bindings/orders/ca.crt", known.spec);
    expect(uriOf(mongodb, known, "secret", verifying)).toBe(
        `${service}?replicaSet=orders&authSource=app&tls=true&tlsCAFile=/bindings/orders/ca.crt`,
    );
});

test.each([
    [
        "",
        "",
        "app:secret@orders.orders.svc.cluster.local:27017/app?replicaSet=orders&authSource=app",
    ],
    ["true", "", "quorum:secret@orders.orders.svc.cluster.local:27017/admin?replicaSet=orders"],
    ["true", "orders-a-0", "quorum:secret@127.0.0.1:27017/admin?directConnection=true"],
])(
    "the client in the cluster verifies the server, ADMIN='%s', member '%s'",
    (ADMIN, QUORUM_MEMBER, expected) => {
        const file = path.resolve(
            import.meta.dirname,
            "../../components/engines/mongodb/scripts/client.js",
        );
        const env = {
            ADMIN,
            QUORUM_MEMBER,
            AUTHORITY: "/ca.crt",
            QUORUM_CLUSTER: "orders",
            QUORUM_NAMESPACE: "orders",
            QUORUM_CLUSTER_DOMAIN: "cluster.local",
            QUORUM_DATABASE: "app",
        };
        const uris: string[] = [];
        // eslint-disable-next-line @typescript-eslint/no-implied-eval -- it is no module: mongosh loads it as a script
        const script = new Function("process", "require", "connect", readFileSync(file, "utf8"));
        const fs = { readFileSync: () => "secret\n" };
        Reflect.apply(script, undefined, [{ env }, () => fs, (uri: string) => uris.push(uri)]);
        expect(uris).toEqual([`mongodb://${expected}&tls=true&tlsCAFile=%2Fca.crt`]);
    },
);

test("the probe's bytes are the command hello, as the vendor's library writes it", () => {
    const file = path.resolve(
        import.meta.dirname,
        "../../components/engines/mongodb/scripts/health.sh",
    );
    const [, text] = /^readonly HELLO='(.*)'$/m.exec(readFileSync(file, "utf8"))!;
    const bytes = text!.replace(/\\x([0-9a-f]{2})|\\0/g, (_, hex?: string) =>
        String.fromCharCode(parseInt(hex ?? "0", 16)),
    );
    const message = Buffer.from(bytes, "latin1");
    expect(message.readInt32LE(0)).toBe(message.length);
    expect(message.readInt32LE(12)).toBe(2013);
    expect(message.subarray(16, 21)).toEqual(Buffer.alloc(5));
    expect(message.subarray(21)).toEqual(Buffer.from(BSON.serialize({ hello: 1, $db: "admin" })));
});

test("a disk that the journal and the oplog would fill is refused", () => {
    expect(given(mongodb).problemsOf({ storage: { size: "1Gi" } })).toMatchObject([
        { path: "storage.size" },
    ]);
});
