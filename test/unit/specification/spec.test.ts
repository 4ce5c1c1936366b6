// Specifications that are accepted and refused. Each refusal is checked by its whole message.
import { describe, expect, test } from "vitest";
import { readConfig } from "../../../components/specification/config.js";
import { acceptSpec } from "../../../components/rules/accept.js";
import {
    inArguments,
    inConfiguration,
    type Wording,
} from "../../../components/specification/wording.js";
import { refusalOf } from "../refused.js";

const good = { name: "orders", engine: "mysql", replication: "async", zones: ["a", "b", "c"] };
const withKine = { ...good, addons: ["kine"], allowChanges: ["trust:kine"] };

const SHUT = {
    type: "ClusterIP",
    internal: true,
    addresses: {},
    sourceRanges: [],
    annotations: {},
};

const refusal = (input: unknown, wording?: Wording): string[] =>
    refusalOf(input, wording).message.split("\n");

const POOLED = { engine: "postgresql", replication: undefined, addons: ["pooler"] };

describe("a specification", () => {
    test("needs a name and an engine; everything else has a default", () => {
        expect(acceptSpec(good).spec).toEqual({
            ...good,
            rcloneImage: "rclone/rclone:1.75.2",
            agentImage: "node:26.15.1-bookworm-slim",
            version: "9.7.4",
            image: "mysql:9.7.4",
            imagePullPolicy: "IfNotPresent",
            replicas: 3,
            layout: "multi-zone",
            platform: "existing",
            namespace: "orders",
            createNamespace: true,
            spread: "required",
            clusterDomain: "cluster.local",
            storage: { driver: "dynamic", size: "10Gi", path: "/var/lib/quorum", onDelete: "keep" },
            resources: { cpu: "250m", memory: "1Gi" },
            pod: {
                labels: {},
                annotations: {},
                serviceAccountAnnotations: {},
                imagePullSecrets: [],
                tolerations: [],
                nodeSelector: {},
            },
            privileged: false,
            maxUnavailable: 1,
            database: "app",
            membershipTimeout: 1800,
            access: { members: SHUT, clients: SHUT, nodeRanges: [], peerRanges: [] },
            names: {},
            adopt: false,
            addons: [],
            allowChanges: [],
        });
    });

    test("that was completed is accepted again unchanged", () => {
        for (const input of [good, { ...good, zones: ["a"] }]) {
            const { spec } = acceptSpec(input);
            expect(acceptSpec(spec).spec).toEqual(spec);
        }
    });

    test("with the add-on kine has Kine's defaults, and is accepted again unchanged", () => {
        const { spec } = acceptSpec({ ...withKine, kine: { replicas: 3 } });
        expect(spec.kine).toEqual({
            image: "rancher/kine:v0.18.0",
            memoryLimit: "2Gi",
            replicas: 3,
        });
        expect(acceptSpec(withKine).spec.kine?.replicas).toBe(2);
        expect(acceptSpec(spec).spec).toEqual(spec);
    });

    test("with the add-on kine has the settings that Kine needs on MySQL, unless it has its own", () => {
        const settingsOf = (over: object) => acceptSpec({ ...withKine, ...over }).spec.settings;
        expect(settingsOf({ replication: "async" })).toBeUndefined();
        expect(settingsOf({ replication: "group" })).toEqual({
            binlog_row_image: "NOBLOB",
        });
        expect(
            settingsOf({ replication: "group", settings: { binlog_row_image: "MINIMAL" } }),
        ).toEqual({ binlog_row_image: "MINIMAL" });
        expect(settingsOf({ addons: [] })).toBeUndefined();
    });

    test("refuses a Node.js that is too old for the pods' programs, and names the image to take", () => {
        for (const agentImage of ["node:24.22.2-bookworm-slim", "mirror.example/library/node:22"])
            expect(refusal({ ...good, agentImage }).join()).toMatch(
                /must have Node.js 26 or newer: set it to node:26\./,
            );
        for (const agentImage of ["node:26", "node:28-slim", "node:lts", "example/agent:24"])
            expect(acceptSpec({ ...good, agentImage }).spec.agentImage).toBe(agentImage);
    });

    test("takes another release of Kine only by its digest", () => {
        const withImage = (image: string) => ({ ...withKine, kine: { image } });
        for (const tag of [
            ":v0.16.4",
            ":v0.16.7",
            ":v0.17.6",
            ":v0.18.1",
            ":v0.18.01",
            ":latest",
            "",
        ])
            expect(refusal(withImage(`rancher/kine${tag}`)).join()).toContain(
                "must be Kine 0.18.0, because some other releases lose objects (docs/kine.md). Set it to rancher/kine:v0.18.0,",
            );
        expect(refusal(withImage("rancher/mirrored-kine:v0.17.6")).join()).toContain("Kine 0.18");
        expect(refusal(withImage("example/kine-yugabytedb:0.16.4")).join()).toContain("Kine 0.18");
        expect(acceptSpec(withImage("example/kine-yugabytedb:2.1")).spec.kine).toBeDefined();
        const digest = `rancher/kine@sha256:${"a".repeat(64)}`;
        expect(acceptSpec(withImage(digest)).spec.kine?.image).toBe(digest);
    });

    test.each([
        [
            { addons: ["kin"], kine: { replicas: 9, pool: 3 } },
            [
                '  quorum:addons.0 = "kin": must be one of backup, kine, monitoring, pooler; did you mean "kine"?',
                "  quorum:kine.replicas = 9: must be at most 4",
                "  quorum:kine.pool = 3: there is no such key; known are image, memoryLimit, replicas",
                '  quorum:kine = {"replicas":9,"pool":3}: belongs to the add-on kine: add it (quorum:addons ["kine"]), or remove this key',
            ],
        ],
        [
            { addons: "kine" },
            [
                '  quorum:addons = "kine": must be a list, such as ["kine"] (pulumi config set --path \'quorum:addons[0]\' kine, then [1] and so on)',
            ],
        ],
        [
            { addons: ["kine", "kine"], database: "kine", allowChanges: ["trust:kine"] },
            [
                '  quorum:addons = ["kine","kine"]: names an add-on twice',
                '  quorum:database = "kine": is the name of Kine\'s own database and user: choose another',
            ],
        ],
        [
            { engine: "postgresql", replication: undefined, addons: ["kine"], durability: "async" },
            [
                '  quorum:durability = "async": Kine needs quorum: with async a failover may lose writes that the control plane has acted on',
            ],
        ],
        [
            { engine: "yugabytedb", replication: undefined, addons: ["kine"] },
            [
                '  quorum:kine.image = "rancher/kine:v0.18.0": is plain Kine, which on YugabyteDB refuses some writes as duplicates: build the image kine-yugabytedb (docs/kine.md) and name it here',
            ],
        ],
    ])("with invalid add-ons is refused: %j", (over, lines) => {
        expect(refusal({ ...good, ...over }).slice(1)).toEqual(lines);
    });

    test("with one zone has the layout single-zone", () => {
        expect(acceptSpec({ ...good, zones: ["a"] }).spec.layout).toBe("single-zone");
    });

    test("that is empty is refused with every missing key in one message", () => {
        expect(refusal({})).toEqual([
            "The configuration has 2 problems; nothing was changed.",
            "  quorum:name is missing: it is required (text)",
            "  quorum:engine is missing: it is required, one of kaiwudb, cockroachdb, yugabytedb, mongodb, mysql, postgresql",
        ]);
    });

    test("with many mistakes is refused with all of them, each with key, value and reason", () => {
        expect(
            refusal({
                ...good,
                replicas: 0,
                zones: ["a", "a"],
                engine: "mysq",
                storage: { driver: "local", size: "10 GB" },
                resources: { memory: "1Mi" },
                replica: 5,
            }),
        ).toEqual([
            "The configuration has 7 problems; nothing was changed.",
            '  quorum:engine = "mysq": must be one of kaiwudb, cockroachdb, yugabytedb, mongodb, mysql, postgresql; did you mean "mysql"?',
            "  quorum:replicas = 0: must be at least 1",
            '  quorum:storage.size = "10 GB": must be a disk size as a Kubernetes quantity, for example 10Gi',
            '  quorum:resources.memory = "1Mi": must be at least 256Mi',
            '  quorum:replica = 5: there is no such key; did you mean "replicas"?',
            '  quorum:zones = ["a","a"]: names a twice',
            "  quorum:storage.nodes is missing: driver local needs, for each zone, the nodes whose disks it uses, such as {a: [node-1]}",
        ]);
    });
    test("gets its engine's refusals even if the number of members is wrong", () => {
        const over = {
            ...{ replicas: 0, primary: "orders-x-0", resources: { memory: "512Mi" } },
            settings: { sync_binlog: "0" },
        };
        expect(refusal({ ...good, ...over })).toEqual([
            "The configuration has 3 problems; nothing was changed.",
            "  quorum:replicas = 0: must be at least 1",
            expect.stringContaining("quorum:resources.memory"),
            expect.stringContaining("quorum:settings.sync_binlog"),
        ]);
    });
    test.each<[string, object]>([
        ["the number of members is wrong", { replicas: 51 }],
        ["local disks have no nodes", { storage: { driver: "local" } }],
        ["half of a licence is missing", { licence: { organization: "Example" } }],
        ["the name is wrong", { name: "Orders" }],
    ])("gets a refusal for each key that its engine does not take, even if %s", (_, over) => {
        const others = { privileged: true, durability: "async", timeSeriesDatabase: "metrics" };
        const addons = ["kine", "pooler"];
        const asked = { name: "orders", engine: "cockroachdb", zones: ["a"], addons };
        expect(refusal({ ...asked, ...others, finalizeUpgrade: "99.1", ...over })).toEqual([
            "The configuration has 7 problems; nothing was changed.",
            expect.stringContaining(`quorum:${Object.keys(over)[0]!}`),
            expect.stringContaining("quorum:durability = "),
            expect.stringContaining("quorum:privileged = "),
            expect.stringContaining("quorum:timeSeriesDatabase = "),
            expect.stringContaining("quorum:finalizeUpgrade = "),
            expect.stringContaining('quorum:addons.0 = "kine"'),
            expect.stringContaining('quorum:addons.1 = "pooler"'),
        ]);
    });
});

describe.each<[string, object, string]>([
    ["a name with capitals", { name: "Orders" }, 'quorum:name = "Orders": must be a DNS label'],
    ["a name that is too long", { name: "a".repeat(26) }, "must have at most 25 characters"],
    [
        "names that are too long together",
        { name: "a".repeat(25), zones: ["b".repeat(20)] },
        "is too long together",
    ],
    ["a fraction of a member", { replicas: 2.5 }, "quorum:replicas = 2.5: must be a whole number"],
    ["too many members", { replicas: 51 }, "must be at most 50"],
    [
        "more members than a MySQL group can have",
        { replication: "group", replicas: 11 },
        "quorum:replicas = 11: MySQL's members vote, and it accepts at most 9 of them",
    ],
    [
        "text in place of a number",
        { replicas: "three" },
        'quorum:replicas = "three": must be a whole number',
    ],
    [
        "no zone in a multi-zone layout",
        { layout: "multi-zone", zones: [] },
        "quorum:zones is missing: it is required (a list): layout multi-zone is made of them",
    ],
    [
        "two zones in a single-zone layout",
        { layout: "single-zone" },
        "layout single-zone takes exactly one zone",
    ],
    [
        "one zone in a multi-zone layout",
        { layout: "multi-zone", zones: ["a"] },
        "takes at least two zones",
    ],
    [
        "a primary that is not a member",
        { primary: "orders-d-0" },
        "is not a member; the members are orders-a-0, orders-b-0, orders-c-0",
    ],
    [
        "an old version",
        { version: "5.7.44" },
        'quorum:version = "5.7.44": must be MySQL 8.4 or 9.x',
    ],
    [
        "too little memory for the engine",
        { resources: { memory: "512Mi" } },
        "MySQL needs at least 640Mi",
    ],
    ["text that is not a version", { version: "newest" }, "must be a version such as 9.7.4"],
    [
        "an unknown storage driver",
        { storage: { driver: "nfs" } },
        'quorum:storage.driver = "nfs": must be one of dynamic, local',
    ],
    ["a class and a provisioner", { storage: { className: "x", provisioner: "y" } }, "not both"],
    [
        "parameters without a provisioner",
        { storage: { parameters: { type: "x" } } },
        "give storage.provisioner too",
    ],
    ["nodes for dynamic disks", { storage: { nodes: { a: ["n"] } } }, "belongs to driver local"],
    [
        "nodes for some zones only",
        { storage: { driver: "local", nodes: { a: ["n"] } } },
        "needs the nodes of zone b, c too",
    ],
    [
        "fewer nodes than members",
        { replicas: 4, storage: { driver: "local", nodes: { a: ["n"], b: ["o"], c: ["p"] } } },
        "2 members are planned for this zone, each on a node of its own, but it names 1",
    ],
    [
        "local disks in an existing namespace",
        {
            createNamespace: false,
            storage: { driver: "local", nodes: { a: ["n"], b: ["o"], c: ["p"] } },
        },
        "driver local creates a second namespace",
    ],
    ["all members down at once", { maxUnavailable: 3 }, "must be below the number of members (3)"],
    [
        "a misspelt storage key",
        { storage: { sise: "1Gi" } },
        'quorum:storage.sise = "1Gi": there is no such key; did you mean "size"?',
    ],
    ["a database name with a dash", { database: "my-app" }, "quorum:database"],
    ["an even number of voters", { replication: "group", replicas: 4 }, "use 3 or 5"],
    ["a pooler for MySQL", { addons: ["pooler"] }, "MySQL has no pooler, which needs postgresql"],
    [
        "the pooler's own database",
        { ...POOLED, database: "pgbouncer" },
        "is the name of PgBouncer's own database: choose another",
    ],
    [
        "too few connections for the pooler",
        { ...POOLED, pooler: { connections: 5, replicas: 3 } },
        "must be at least 6: each of the 3 instances needs one for writes and one for reads",
    ],
    ["the key of an add-on that is off", { pooler: {} }, "belongs to the add-on pooler"],
    [
        "a rotation for an engine that has none",
        { engine: "cockroachdb", replication: undefined, credentials: { rotate: 1 } },
        "CockroachDB's passwords are changed by hand",
    ],
    ["text as a rotation", { credentials: { rotate: "one" } }, "must be a whole number"],
    ["an unknown layout", { layout: "everywhere" }, 'quorum:layout = "everywhere": must be one of'],
    ["an unknown platform", { platform: "moon" }, "leave quorum:platform out"],
    ["an unknown replication", { replication: "magic" }, 'quorum:replication = "magic": must be'],
])("%s", (_, over, message) => {
    test("is refused", () => {
        const lines = refusal({ ...good, ...over });
        expect(lines[0]).toBe("The configuration has 1 problem; nothing was changed.");
        expect(lines[1]).toContain(message);
    });
});

describe("a name that is not valid for a cluster", () => {
    const name = "feature-ABC-1234-new-orders-service";
    const shape = "must be a DNS label: lower-case letters, digits and '-', starting with a letter";
    const key = `quorum:name = "${name}"`;

    test("is reported as the stack's name, in one line, if the configuration has no name", () => {
        expect(refusal({ ...good, name }, inConfiguration("quorum", "stack"))).toEqual([
            "The configuration has 1 problem; nothing was changed.",
            `  ${key}: is the name of the stack, and the cluster's too unless you set quorum:name (pulumi config set quorum:name orders). ` +
                `It must have at most 25 characters, and ${shape}`,
        ]);
    });

    test("is reported as the component's name in a program", () => {
        expect(refusal({ ...good, name }, inArguments("shop", "component"))[1]).toContain(
            "is the name of the component, and the cluster's too unless you set name. It must",
        );
    });

    test("is reported as it is if the configuration has it", () => {
        expect(refusal({ ...good, name }).slice(1)).toEqual([
            `  ${key}: must have at most 25 characters`,
            `  ${key}: ${shape}`,
        ]);
    });
});

describe("configuration", () => {
    test("is read as JSON if it is JSON, and as text for keys that take text", () => {
        expect(
            readConfig({
                version: "18",
                replicas: "3",
                zones: '["a"]',
                name: "1",
                kubeconfig: "{}",
                storage: "x",
            }),
        ).toEqual({ version: "18", replicas: 3, zones: ["a"], name: "1", storage: "x" });
    });
});
