// The rules of `databases`, `users`, `logicalDecoding` and `access.namespaces`. test/servers/users.ts tries the access on real servers.
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { poolerConfiguration } from "../../../components/addons/pooler.js";
import { clientsOf } from "../../../components/objects/network-policy.js";
import { surroundingsOf } from "../../../components/plan/outside.js";
import { mainDatabase } from "../../../components/plan/users.js";
import { acceptSpec } from "../../../components/rules/accept.js";
import { findChanges } from "../../../components/rules/changes.js";
import { withOriginalDefaults } from "../../../components/rules/kept-defaults.js";
import { checkBindings, checkReceivers } from "../../../components/rules/users.js";
import { type ClusterSpecInput, specSchema } from "../../../components/specification/spec.js";
import { inConfiguration } from "../../../components/specification/wording.js";
import { refusalLines } from "../refused.js";

const BASE = { name: "orders", engine: "postgresql", zones: ["a", "b", "c"] };
const specOf = (keys: object) => acceptSpec({ ...BASE, ...keys }).spec;
const READER = { access: { app: "read" } };
const SERVER = { server: { host: "old.example.com", secret: "old" } };
const balanced = (more: object) => ({
    access: {
        namespaces: [],
        clients: { type: "LoadBalancer", sourceRanges: ["192.0.2.0/24"] },
        ...more,
    },
});

describe("a specification is refused", () => {
    test.each<[object, string]>([
        [{ users: { app: READER } }, "is the application's own user"],
        [{ users: { postgres: READER } }, "is a database or an account of PostgreSQL's own"],
        [{ users: { quorum_app_read: READER } }, "begins with quorum_"],
        [{ users: { kine: READER } }, "is that of an add-on"],
        [{ users: { "my-app": READER } }, "must be lower-case letters"],
        [{ users: { trailing_: READER } }, "not ending with '_'"],
        [{ users: { bi: {} } }, "pulumi config set --path quorum:users.bi.access.app read"],
        [
            { users: { bi: { access: { shop: "read" } } } },
            "is no database of this cluster, which has app",
        ],
        [{ users: { bi: { access: { constructor: "read" } } } }, "is no database of this cluster"],
        [{ users: { bi: { access: { app: "admin" } } } }, "read, write, owner"],
        [{ users: { bi: { ...READER, namespaces: ["kube-system"] } } }, "of Kubernetes itself"],
        [{ users: { bi: READER }, origin: SERVER }, "add it after the cutover"],
        [
            { users: { bi: READER }, engine: "cockroachdb" },
            "Quorum manages no further users of CockroachDB",
        ],
        [
            { users: { bi: { rights: ["replication"] } }, engine: "mongodb" },
            "MongoDB has only monitor",
        ],
        [{ databases: { template1: {} } }, "is a database or an account of PostgreSQL's own"],
        [
            { databases: { app_billing: {} }, engine: "mysql" },
            "the user app would have all rights in it",
        ],
        [
            { databases: { shop: { extensions: ["vector"] } }, engine: "mysql" },
            "MySQL has no extensions",
        ],
        [
            {
                databases: { app: { extensions: ["pg_stat_statements"] } },
                settings: { shared_preload_libraries: "auto_explain" },
            },
            "quorum:settings.shared_preload_libraries auto_explain,pg_stat_statements",
        ],
        [
            { databases: { shop: {} }, addons: ["pooler"], pooler: { connections: 6 } },
            "must be at least 8",
        ],
        [{ logicalDecoding: {}, engine: "mysql" }, "only PostgreSQL needs it"],
        [
            { logicalDecoding: { slots: { changes: { database: "shop" } } } },
            "is no database of this cluster",
        ],
        [
            { logicalDecoding: { slots: { quorum_archive: { database: "app" } } } },
            "begins with quorum_",
        ],
        [{ settings: { wal_level: "logical" } }, "quorum:logicalDecoding"],
        [balanced({}), "cannot be enforced, because a load balancer"],
    ])("%j", (keys, words) => {
        expect(refusalLines({ ...BASE, ...keys })).toEqual([expect.stringContaining(words)]);
    });

    test("if a namespace is missing, or refuses a Secret", () => {
        const spec = specOf({
            users: { bi: { ...READER, namespaces: ["gone", "closed", "fine"] } },
        });
        const refusedSecrets = { gone: "no namespace", closed: "forbidden" };
        const running = { members: [], claims: [], jobs: [], refusedSecrets };
        expect(() => checkReceivers(running, spec, inConfiguration())).toThrow(
            /2 problems[^]*"closed": does not accept a Secret from this login \(forbidden\)[^]*kubectl create namespace gone/,
        );
    });
});

test("a deleted Secret refuses a rotation until a refresh, and is a warning otherwise", () => {
    const spec = specOf({
        users: { bi: { ...READER, namespaces: ["bi"] } },
        credentials: { rotate: 2 },
    });
    const metadata = { namespace: "bi", name: "orders-user-bi" };
    const state = [{ urn: "", type: "kubernetes:core/v1:Secret", outputs: { metadata } }];
    const after = (rotate: number) => ({
        ...{ members: [], claims: [], jobs: [], missingBindings: ["bi/orders-user-bi"] },
        reached: { specification: { credentials: { rotate } } } as never,
    });
    expect(() => checkBindings(after(1), spec, state)).toThrow(
        "orders: these Secrets were deleted: bi/orders-user-bi. They could not get the new passwords, so none was changed. Run pulumi refresh;",
    );
    expect(checkBindings(after(2), spec, state)).toEqual([
        expect.stringContaining("Run pulumi refresh;"),
    ]);
    expect(checkBindings(after(1), spec, [])).toEqual([]);
});

test.each<[string, object, object, string[]]>([
    [
        "a higher access ends no session",
        { users: { bi: READER } },
        { users: { bi: { access: { app: "write" } } } },
        ["user bi changes from read in app to write in app."],
    ],
    [
        "a lost right ends sessions",
        { users: { bi: { ...READER, rights: ["replication"] } } },
        { users: { bi: READER } },
        [
            "user bi changes from read in app, replication (CAN READ THE DATA OF ALL DATABASES) to read in app. ITS SESSIONS ARE ENDED, and it also loses rights that were given by hand.",
        ],
    ],
    [
        "a Secret moves",
        { users: { bi: { ...READER, namespaces: ["one", "orders"] } } },
        { users: { bi: { ...READER, namespaces: ["two"] } } },
        [
            "Secret orders-user-bi with the password of bi is delivered to namespace two.",
            "Secret orders-user-bi is deleted in namespace one. The password stays valid until quorum:credentials.rotate changes.",
        ],
    ],
    [
        "everything is removed",
        {
            users: { bi: READER },
            databases: { app: { extensions: ["citext"] }, shop: {} },
            logicalDecoding: { slots: { changes: { database: "app" } } },
            access: { namespaces: [] },
        },
        {},
        [
            "the extension citext stays in database app, because tables may need it.",
            "database shop is not dropped: it stays with its data, on the disks and in backups. To drop it, use quorum sql --admin.",
            "user bi is locked: ITS SESSIONS ARE ENDED, and its Secret orders-user-bi is deleted everywhere. Its tables and data stay.",
            "wal_level stays logical, and no server is restarted.",
            "slot changes is dropped: CHANGES THAT ITS READER HAS NOT CONFIRMED ARE LOST TO THAT READER. Stop the reader first.",
            "pods of every namespace may connect.",
        ],
    ],
    [
        "the pooler gets another database",
        { addons: ["pooler"] },
        { addons: ["pooler"], databases: { shop: {} } },
        [
            "database shop is created, unless it exists.",
            "the pooler's instances are replaced one after the other: their clients connect again. The 2 databases share quorum:pooler.connections equally.",
        ],
    ],
    [
        "the order of entries changes",
        { users: { bi: READER, shop: READER } },
        { users: { shop: READER, bi: READER } },
        [],
    ],
])("preview says when %s", (_, old, wanted, sentences) => {
    expect(findChanges(specOf(old), specOf(wanted)).map(({ reason }) => reason)).toEqual(sentences);
});

test("no removed entry of a map comes back by its defaults", () => {
    const entries = {
        databases: { shop: {} },
        users: { bi: READER },
        logicalDecoding: { slots: { changes: { database: "app" } } },
    };
    // A new key with such a map needs an example above.
    const hasEntries = (part: unknown) =>
        JSON.stringify(part).includes('"additionalProperties":{"type":"object","properties"');
    const { properties = {} } = z.toJSONSchema(specSchema, { io: "input" });
    const keys = Object.keys(properties).filter((key) => hasEntries(properties[key]));
    // `prices` needs platform gke.
    expect(keys).toEqual(["prices", ...Object.keys(entries)]);

    const reached = { stack: "", asked: { ...BASE, ...entries }, specification: specOf(entries) };
    const running = { members: [], claims: [], jobs: [], reached };
    for (const left of [{}, { databases: {}, users: {}, logicalDecoding: { slots: {} } }]) {
        const input = { ...BASE, ...left } as ClusterSpecInput;
        expect(specOf(withOriginalDefaults(input, running))).toEqual(specOf(left));
    }
});

test("a binding names the first database with the highest access", () => {
    const access = { c: "write", b: "write", a: "read" } as const;
    expect(mainDatabase({ name: "bi", access, rights: [], namespaces: [] })).toBe("b");
});

test("the pooler's databases share its connections", () => {
    const spec = specOf({
        addons: ["pooler"],
        pooler: { connections: 48 },
        databases: { shop: {} },
    });
    expect(poolerConfiguration(spec, "orders", 6432)).toMatch(
        /^app = host=orders .*\nshop = host=orders [^]*\nmax_db_connections = 6\n/m,
    );
});

test("the policy lets in the users' namespaces, and clients of a load balancer", () => {
    const users = { bi: { ...READER, namespaces: ["reports"] } };
    const spec = specOf({
        users,
        ...balanced({ namespaces: ["shop"], nodeRanges: ["10.0.0.0/16"] }),
    });
    const values = ["orders", "reports", "shop"];
    const matchExpressions = [{ key: "kubernetes.io/metadata.name", operator: "In", values }];
    expect(clientsOf(spec, surroundingsOf(spec))).toEqual([
        { namespaceSelector: { matchExpressions } },
        { ipBlock: { cidr: "192.0.2.0/24" } },
        { ipBlock: { cidr: "10.0.0.0/16" } },
    ]);
});
