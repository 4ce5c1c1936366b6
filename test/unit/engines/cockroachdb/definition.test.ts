// Settings, rules and simulators of CockroachDB and KaiwuDB.
import { describe, expect, test } from "vitest";
import { findChanges, refusals } from "../../../../components/rules/changes.js";
import { cockroachdb } from "../../../../components/engines/cockroachdb/cockroachdb.js";
import type { Questions } from "../../../../components/engines/cockroachdb/pod/jobs/dialect.js";
import type { Node } from "../../../../components/engines/cockroachdb/pod/jobs/nodes.js";
import type { AgentSettings } from "../../../../components/engines/cockroachdb/pod/plans.js";
import { memberContainers } from "../../../../components/engines/containers.js";
import type { Engine } from "../../../../components/engines/engine.js";
import { CACHES, kaiwudb, kaiwudbCaches } from "../../../../components/engines/kaiwudb/kaiwudb.js";
import { KAIWUDB } from "../../../../components/engines/kaiwudb/pod/jobs/kaiwudb.js";
import { MIB, parseQuantity } from "../../../../components/specification/quantity.js";
import { Cluster } from "../../../../sandbox/simulators/cockroachdb/cluster.js";
import { cockroach, kwbase } from "../../../../sandbox/simulators/cockroachdb/dialect.js";
import { execute } from "../../../../sandbox/simulators/cockroachdb/sql.js";
import type { Store } from "../../../../sandbox/simulators/shared/index.js";
import { transcript } from "../../../../sandbox/simulators/transcripts.js";
import { given } from "../../given.js";

const { spec, facts } = given(cockroachdb);

/** The first member of a cluster with this memory limit. */
function memberOf(engine: Engine, memory = "8Gi") {
    const known = facts(spec({ engine: engine.name, resources: { cpu: "250m", memory } }));
    const { agent, graceSeconds } = engine.member(known, known.first);
    const { command, deadSeconds } = agent as AgentSettings;
    const flag = (name: string) =>
        command.find((word) => word.startsWith(`--${name}=`))?.split("=")[1];
    const [server] = memberContainers(engine, known, known.first);
    return { command, flag, deadSeconds, graceSeconds, server: server! };
}

test("a server starts on its disk, with its own address, its zone, the pinned join list, and its log in the pod's log", () => {
    const address = (member: string) => `orders-${member}.orders.svc.cluster.local:26257`;
    expect(memberOf(cockroachdb).command).toEqual([
        ...["env", "--chdir=/quorum/data", "/cockroach/cockroach", "start"],
        ...["--certs-dir=/run/quorum/certificates", "--store=/quorum/data/store"],
        "--listen-addr=0.0.0.0:26257",
        expect.stringMatching(/^--advertise-addr=orders-(.)-0\.orders\.svc\.cluster\.local:26257$/),
        "--http-addr=0.0.0.0:8080",
        `--join=${["a-0", "b-0", "c-0"].map(address).join()}`,
        expect.stringMatching(/^--locality=zone=[abc]$/),
        ...["--logtostderr=INFO", "--cache=2048MiB", "--max-sql-memory=2048MiB"],
    ]);
    expect(memberOf(kaiwudb).command).toEqual(
        expect.arrayContaining(["--logtostderr=INFO", "--brpc-addr=0.0.0.0:27257"]),
    );
});

test.each([cockroachdb, kaiwudb])(
    "a server of $title has no token, and only its readiness depends on the agent",
    (engine) => {
        const { api, startup, liveness, readiness } = memberOf(engine).server;
        expect(api).toBeUndefined();
        expect([startup, liveness, readiness].map((probe) => probe!.http!.port)).toEqual([
            8080, 8080, 8081,
        ]);
    },
);

test("an update waits for KaiwuDB's replicas for as long as it takes to replace those of a dead node", () => {
    const [, hours, minutes] = /^(\d+):(\d+):00$/m.exec(
        transcript("kaiwudb/sql-time-until-store-dead"),
    )!;
    expect(memberOf(kaiwudb).deadSeconds).toBe(3600 * Number(hours) + 60 * Number(minutes));
});

test.each([
    ["1Gi", "256MiB"],
    ["8Gi", "2048MiB"],
    ["2000Mi", "500MiB"],
])("a limit of %s gives CockroachDB's cache and SQL %s each", (limit, share) => {
    const { flag } = memberOf(cockroachdb, limit);
    expect([flag("cache"), flag("max-sql-memory")]).toEqual([share, share]);
});

test.each([
    ["1Gi", "128MiB", "1024"],
    ["2Gi", "256MiB", "2048"],
    ["16Gi", "2048MiB", "4096"],
])("a limit of %s gives KaiwuDB's cache and SQL %s each, and %s blocks", (limit, share, pool) => {
    const { flag } = memberOf(kaiwudb, limit);
    expect(["cache", "max-sql-memory", "buffer-pool-size"].map(flag)).toEqual([share, share, pool]);
});

test.each(["1Gi", "2Gi", "8Gi", "64Gi", "256Gi"])(
    "KaiwuDB's caches take less than three fifths of %s when all are full",
    (limit) => {
        const { flag } = memberOf(kaiwudb, limit);
        const size = (text: string) => parseInt(text) * MIB;
        const timeSeries = Object.entries(kaiwudbCaches(limit)).map(
            ([name, value]) => size(value) * CACHES[name as keyof typeof CACHES].times,
        );
        const full =
            size(flag("cache")!) +
            size(flag("max-sql-memory")!) +
            (Number(flag("buffer-pool-size")) * MIB) / 16 +
            timeSeries.reduce((sum, each) => sum + each, 0);
        expect(full).toBeLessThan(parseQuantity(limit) * 0.6);
        expect(full + 240 * MIB).toBeLessThan(parseQuantity(limit));
    },
);

test("KaiwuDB's caches have the vendor's sizes if there is room for them", () => {
    expect(kaiwudbCaches("8Gi")).toEqual({
        "ts.block.lru_cache.max_limit": "1024MiB",
        "ts.last_cache_size.max_limit": "128MiB",
        "ts.mem_segment_size.max_limit": "64MiB",
    });
    expect(kaiwudbCaches("256Gi")).toEqual({
        "ts.block.lru_cache.max_limit": "1024MiB",
        "ts.last_cache_size.max_limit": "1024MiB",
        "ts.mem_segment_size.max_limit": "512MiB",
    });
});

test.each([
    ["kaiwudb", {}, "8Gi"],
    ["cockroachdb", {}, "4Gi"],
    ["yugabytedb", {}, "4Gi"],
    ["mongodb", {}, "2Gi"],
    ["mysql", {}, "1Gi"],
    ["cockroachdb", { memory: "1Gi" }, "1Gi"],
])("%s with resources %j has %s", (engine, resources, memory) => {
    expect(spec({ engine, resources }).resources.memory).toBe(memory);
});

test.each([
    ["kaiwudb", { memory: "512Mi" }, "must be at least 1Gi: with less, KaiwuDB is killed"],
    ["cockroachdb", { memory: "512Mi" }, "must be at least 1Gi: CockroachDB needs 2 GiB"],
    ["cockroachdb", { cpu: "4", memory: "4Gi" }, "must be at least 8Gi: CockroachDB needs 2 GiB"],
])("%s with resources %j is refused", (engine, resources, reason) => {
    expect(() => spec({ engine, resources })).toThrow(reason);
});

test("CockroachDB's least memory follows a CPU limit", () => {
    const pod = { cpuLimit: "4" };
    expect(() => spec({ pod })).toThrow(
        "must be at least 8Gi: CockroachDB needs 2 GiB for each core (here 4)",
    );
    expect(() => spec({ pod, resources: { memory: "8Gi" } })).not.toThrow();
});

test("KaiwuDB writes large queries to its data disk, and has time to wait for other members and 90 s to drain", () => {
    const [kaiwu, roach] = [memberOf(kaiwudb), memberOf(cockroachdb)];
    expect([kaiwu.graceSeconds, roach.graceSeconds]).toEqual([270, 300]);
    expect([kaiwu.server.temporary, kaiwu.server.scratch!["tmp"]]).toEqual(["/tmp", undefined]);
    expect([roach.server.temporary, roach.server.scratch!["tmp"]]).toEqual([undefined, "/tmp"]);
});

test("KaiwuDB 3.0 is refused: it cannot limit a cache of time series", () => {
    expect(() => spec({ engine: "kaiwudb", version: "3.0.1" })).toThrow("must be KaiwuDB 3.1");
    expect(spec({ engine: "kaiwudb", version: "3.1.0" }).version).toBe("3.1.0");
    expect(kaiwudb.upgradeRefusal("3.0.1", "3.2.2")).toBeUndefined();
});

test("CockroachDB before 25.4 is refused", () => {
    expect(() => spec({ version: "25.3.9" })).toThrow("must be CockroachDB 25.4 or newer");
    expect(spec({ version: "25.4.0" }).version).toBe("25.4.0");
});

test("KaiwuDB has no console and nothing to finalize", () => {
    const scopes = (engine: typeof kaiwudb) =>
        engine.ports(spec()).map(({ name, scope }) => `${name} ${scope}`);
    expect(scopes(kaiwudb)).toEqual(["sql client", "http peer", "brpc peer"]);
    expect(scopes(cockroachdb)).toEqual(["sql client", "http console"]);
    expect(kaiwudb.services.map(({ suffix }) => suffix)).toEqual([""]);
    expect(() => spec({ engine: "kaiwudb", version: "3.2.2", finalizeUpgrade: "3.2" })).toThrow(
        "an upgrade of KaiwuDB is one step",
    );
});

describe("upgrades", () => {
    test.each([
        ["26.2.1", "26.2.2"],
        ["25.4.9", "26.2.2"],
        ["25.4.9", "26.1.0"],
        ["26.1.0", "26.2.2"],
    ])("CockroachDB goes from %s to %s", (from, to) => {
        expect(cockroachdb.upgradeRefusal(from, to)).toBeUndefined();
        // The simulator implements the documented rule independently.
        const { series, upgradeRefusal } = cockroach(to);
        expect(upgradeRefusal(series(from), series(to))).toBeUndefined();
    });
    test("CockroachDB cannot skip a regular release", () => {
        expect(cockroachdb.upgradeRefusal("25.4.9", "26.4.0")).toBe(
            "an upgrade from 25.4.9 to 26.4.0 skips the regular release 26.2: upgrade to that first, and finalize it",
        );
        expect(cockroach("26.4.0").upgradeRefusal("25.4", "26.4")).toBe(
            "store, last used with cockroach version v25.4, is too old for running version v26.4 (which requires data from v26.2 or later)",
        );
    });
    test("KaiwuDB goes forward within 3.x only", () => {
        expect(kaiwudb.upgradeRefusal("3.1.0", "3.2.2")).toBeUndefined();
        expect(kaiwudb.upgradeRefusal("3.2.2", "3.1.0")).toBe(
            "KaiwuDB cannot go back from 3.2.2 to 3.1.0",
        );
        expect(kaiwudb.upgradeRefusal("3.2.2", "3.2.1")).toBe(
            "KaiwuDB cannot go back from 3.2.2 to 3.2.1",
        );
        expect(kaiwudb.upgradeRefusal("3.3.0", "3.4.0")).toBeUndefined();
        expect(kaiwudb.upgradeRefusal("3.2.2", "3.3.0")).toContain("cannot open the data of 3.2.2");
        expect(kaiwudb.upgradeRefusal("2.2.0", "3.2.2")).toContain("EXPORT and IMPORT");
    });
});

test("CockroachDB has no primary to choose", () => {
    expect(() => spec({ primary: "orders-a-0" })).toThrow(
        "CockroachDB has no primary, every member takes writes: remove the key",
    );
});

test("fewer members than replicas of a range are refused", () => {
    expect(() => spec({ replicas: 2 })).toThrow("CockroachDB needs at least 3 members");
});

test("an even number of members is accepted: ranges vote, not members", () => {
    expect(spec({ replicas: 4 }).replicas).toBe(4);
});

test.each(["kaiwudb", "cockroachdb"])("two members of %s may not be away at once", (engine) => {
    expect(() => spec({ engine, maxUnavailable: 2, replicas: 5 })).toThrow(
        "must be at most 1: with more of 3 copies away, no majority is left to take writes",
    );
});

test("only KaiwuDB can be privileged, and only CockroachDB takes a licence", () => {
    const licence = { organization: "Example", secret: "licence" };
    expect(() => spec({ privileged: true })).toThrow("CockroachDB needs no privileges");
    expect(() => spec({ engine: "kaiwudb", licence })).toThrow("KaiwuDB takes no licence");
    expect(spec({ licence }).licence).toEqual(licence);
    expect(spec({ engine: "kaiwudb" }).privileged).toBe(false);
    expect(spec({ engine: "kaiwudb", privileged: true }).privileged).toBe(true);
});

describe("a database for time series", () => {
    const timeSeriesDatabase = "metrics";
    test("exists for KaiwuDB only, and is not the application's first database", () => {
        const kaiwu = { engine: "kaiwudb", timeSeriesDatabase };
        expect(spec(kaiwu).timeSeriesDatabase).toBe("metrics");
        expect(() => spec({ timeSeriesDatabase })).toThrow("CockroachDB has no databases for time");
        expect(() => spec({ ...kaiwu, database: "metrics" })).toThrow("which takes no time series");
        expect(() => spec({ ...kaiwu, timeSeriesDatabase: "system" })).toThrow(
            "is a database or an account of KaiwuDB's own",
        );
    });
    test("stays when the key is removed", () => {
        const old = spec({ engine: "kaiwudb", timeSeriesDatabase });
        const [finding] = findChanges(old, spec({ engine: "kaiwudb" }));
        expect(finding).toMatchObject({
            severity: "announced",
            reason: "metrics stays with all that is in it: drop it yourself when it is no longer needed.",
        });
    });
});

test("an upgrade and its finalization are two updates", () => {
    const old = spec({ version: "25.4.9" });
    const wanted = spec({ version: "26.2.2", finalizeUpgrade: "26.2" });
    expect(refusals(findChanges(old, wanted), []).map(({ reason }) => reason)).toEqual([
        "image or version and finalizeUpgrade change at once: make them one update each.",
    ]);
});

describe("the simulators", () => {
    const cluster = (nodes: readonly object[], liveness: Record<string, object>) => ({
        list: (prefix: string) =>
            Promise.resolve(
                prefix === "nodes/"
                    ? nodes.map((node) => ({ key: "", value: JSON.stringify(node) }))
                    : Object.entries(liveness).map(([id, said]) => ({
                          key: `liveness/${id}`,
                          value: JSON.stringify(said),
                      })),
            ),
    });
    const ask = (version: string, statement: string, unsafe?: boolean) => {
        const dialect = cockroach(version);
        const store = cluster([], {}) as unknown as Store;
        const session = { store, dialect, cluster: new Cluster(store, dialect), user: "root" };
        return execute(
            { ...session, clusterId: "this-one", ...(unsafe !== undefined && { unsafe }) },
            statement,
        );
    };
    const ID = "SELECT crdb_internal.cluster_id();";
    test("refuse CockroachDB's internals from 26.1 on, as it does", async () => {
        const message = await ask("26.2.2", ID).catch((error: unknown) => (error as Error).message);
        expect(transcript("cockroachdb/sql-cluster-id--refused")).toContain(
            `ERROR: ${message as string}\n`,
        );
        expect(await ask("26.2.2", ID, true)).toMatchObject({ rows: [["this-one"]] });
        expect(await ask("25.4.9", ID)).toMatchObject({ rows: [["this-one"]] });
    });
    test("answer the queries of KaiwuDB's jobs: a database for time series, cache sizes, and the age of a setting", async () => {
        const kept = new Map<string, string>();
        const keep = (key: string, value: string) => Promise.resolve(void kept.set(key, value));
        const store = {
            get: (key: string) => Promise.resolve(kept.get(key)),
            put: keep,
            create: keep,
        } as unknown as Store;
        const dialect = kwbase("3.1.0");
        const session = { store, dialect, cluster: new Cluster(store, dialect), user: "root" };
        const run = (text: string) => execute({ ...session, clusterId: "this-one" }, text);
        const period = "ts.raft_log.sync_period";
        const sql = async (text: string) => (await run(text)).rows.map((row) => row.join("\t"));
        const node = { id: "1", version: "3.1.0", state: "live" } as Node;
        const isOld = async () =>
            (await KAIWUDB.upgradeRefusal({ sql } as Questions, [node], "3.2")) === undefined;
        await run("CREATE TS DATABASE IF NOT EXISTS metrics;");
        for (const [name, size] of Object.entries(kaiwudbCaches("8Gi"))) {
            await run(`SET CLUSTER SETTING ${name} = '${size}';`);
        }
        expect(await isOld()).toBe(false);
        await run(`SET CLUSTER SETTING ${period} = '0s';`);
        expect(await isOld()).toBe(false);
        kept.set(`set-at/${period}`, `${Date.now() - 6000}`);
        expect(await isOld()).toBe(true);
        expect([...kept.keys()]).toContain("databases/metrics");
    });
    test("let any KaiwuDB 3.x open the data of another 3.x, so only the change rules refuse to go back", () => {
        const { upgradeRefusal } = kwbase("3.1.0");
        expect(upgradeRefusal("3.2", "3.1")).toBeUndefined();
        expect(upgradeRefusal("2.2", "3.1")).toBe(
            "store, last used with kwbase version v2.2, is too old for running version v3.1 (which requires data from v3.0 or later)",
        );
        expect(kaiwudb.upgradeRefusal("3.2.2", "3.1.0")).toContain("cannot go back");
    });
    test("know the variable that opens these internals, since 25.4", async () => {
        const set = "SET allow_unsafe_internals = on;";
        expect(await ask("25.4.9", set)).toMatchObject({ tag: "SET" });
        await expect(ask("25.3.0", set)).rejects.toThrow("unrecognized configuration parameter");
    });
    test("count the ranges of a restarted node as under-replicated for some seconds", async () => {
        const lacking = (startedAgo: number) => {
            const startedAt = new Date(Date.now() - startedAgo).toISOString();
            const store = cluster([{ id: 1, replicas: 24, membership: "active" }], {
                1: { updatedAt: Date.now(), startedAt },
            }) as unknown as Store;
            return new Cluster(store, cockroach("26.2.2")).underReplicated();
        };
        expect(await lacking(1000)).toBe(24);
        expect(await lacking(60_000)).toBe(0);
    });
    test("forget the address of a node that has been dead for long, or that was down when all others restarted", async () => {
        const [now, hour] = [Date.now(), 3600_000];
        const said = (ago: number, startedAgo: number) => ({
            updatedAt: now - ago,
            startedAt: new Date(now - startedAgo).toISOString(),
        });
        const forgotten = async (ago: number, othersStartedAgo: number) => {
            const store = cluster([{ id: 1 }, { id: 2 }], {
                1: said(0, othersStartedAgo),
                2: said(ago, hour),
            }) as unknown as Store;
            const nodes = await new Cluster(store, cockroach("26.2.2")).nodes();
            return nodes.map(({ isForgotten }) => isForgotten);
        };
        expect(await forgotten(10_000, hour)).toEqual([false, false]);
        expect(await forgotten(60_000, hour)).toEqual([false, true]);
        expect(await forgotten(10_000, 5_000)).toEqual([false, true]);
    });
});
