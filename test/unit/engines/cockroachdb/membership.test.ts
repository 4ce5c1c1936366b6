// The membership job of CockroachDB and KaiwuDB: the real procedure and verbs, with an imitation of the vendor's program (program.ts).
import { describe, expect, test } from "vitest";
import { applySettings } from "../../../../components/engines/cockroachdb/pod/jobs/settings.js";
import type { RecordValues } from "../../pod/api.js";
import {
    A,
    address,
    B,
    C,
    D,
    E,
    ENGINES,
    errorsOf,
    failure,
    FORMED,
    Imitation,
    inTurn,
    type Listed,
    type Name,
    outputOf,
} from "./program.js";

const DONE = `done: the members are ${A} ${B} ${C}`;
const counted = (...rows: string[]) =>
    ["id,is_live,replicas,is_decommissioning", ...rows, ""].join("\n");

describe("a record without a cluster", () => {
    /** The nodes have started at 08:07:54. */
    function running(engine: Name, created: string, record: RecordValues = {}) {
        const cluster = new Imitation(engine, record);
        const metadata = { creationTimestamp: `2026-03-01T${created}Z` };
        cluster.scene.api.put("endpointslices", "orders-write", { metadata });
        return cluster.on(" init ", failure(outputOf(engine, "init--twice")));
    }

    test.each(ENGINES)(
        "gets a new cluster of %s by one `init`, on the member that the plan names",
        async (engine) => {
            const cluster = running(engine, "08:00:00").on(
                "cluster_id()",
                failure("ERROR: cannot dial server."),
            );
            cluster.on(" init ", () => {
                cluster.on("cluster_id()", "cluster_id\nthis-one\n");
                return "Cluster successfully initialized\n";
            });
            expect((await cluster.membership({ forms: B })).output).toContain(DONE);
            expect(cluster.asked.filter((each) => each.includes(" init "))).toEqual([
                expect.stringContaining(address(B)),
            ]);
            expect(cluster.record).toMatchObject({
                clusterId: "this-one",
                members: [B, A, C],
                initialized: "",
            });
        },
    );

    test("gets the cluster that an earlier job has initialized and noted", async () => {
        const cluster = running("cockroachdb", "08:00:00", { forming: A, initialized: A });
        expect((await cluster.membership()).output).toContain(DONE);
        expect(cluster.record).toMatchObject({ ...FORMED, initialized: "" });
    });

    test.each(ENGINES)(
        "is filled again if %s ran before the record was created",
        async (engine) => {
            const cluster = running(engine, "09:00:00");
            const { output } = await cluster.membership();
            expect(output).toContain(
                `its record is empty: the record gets the members ${A} ${B} ${C}`,
            );
            expect(output).toContain(DONE);
            expect(cluster.record).toMatchObject({ ...FORMED, nodes: { 1: A, 2: B, 3: C } });
        },
    );

    test("takes over a stopped cluster if Pulumi has recorded that there was one", async () => {
        const cluster = running("cockroachdb", "08:00:00", { wasFormed: true });
        const { output } = await cluster.membership();
        expect(output).toContain("take over the cluster that is on the disks");
        expect(output).toContain(DONE);
        expect(cluster.asked.join()).not.toContain(" init ");
        expect(cluster.record).toMatchObject(FORMED);
    });

    test("does not take over a KaiwuDB member that has joined another cluster", async () => {
        const cluster = running("kaiwudb", "08:00:00").on(
            " init ",
            failure(errorsOf("kaiwudb", "init--joined-node")),
        );
        expect((await cluster.membership()).output).toContain(
            `REFUSED: ${A} holds the data of another cluster`,
        );
    });

    test.each(["08:00:00", "08:07:54"])(
        "does not take over kept disks whose database started after the record was created at %s",
        async (created) => {
            const cluster = running("cockroachdb", created);
            expect((await cluster.membership()).output).toContain(
                `REFUSED: ${A} holds the data of another cluster`,
            );
            expect(cluster.record.clusterId).toBe("");
        },
    );
});

test("members of another cluster than the record's are not changed", async () => {
    const cluster = new Imitation("cockroachdb").on("cluster_id()", "cluster_id\nanother\n");
    expect((await cluster.membership()).output).toContain(
        "REFUSED: the members are not those of cluster this-one",
    );
    expect(cluster.asked.join()).not.toContain("CREATE");
});

describe("a dead node that has lost its address", () => {
    test.each([
        ["is retired if its member has another node now", [61, 20, 0], true],
        ["does not stop the job while its replicas cannot move yet", [61], false],
    ])("of CockroachDB %s", async (_, counts, isFinal) => {
        const cluster = new Imitation("cockroachdb")
            .on("kv_node_status", `node_id\taddress\n3\t${address(C)}\n`)
            .on(/decommission 3 --(dry-run --checks=enabled|wait=none)/, "")
            .on(
                "decommission 3 --dry-run --checks=skip",
                inTurn(...counts.map((count) => counted(`3,false,${count},true`))),
            );
        cluster.on("decommission 3 --wait=all", () =>
            cluster.set({ id: 3, membership: "decommissioned" }),
        );
        cluster.nodes[2] = { id: 3, live: false };
        cluster.set({ id: 4, member: C });
        const { output } = await cluster.membership();
        expect(output).toContain(`retire ${C} (node 3)`);
        expect(output).toContain("node 3: 61 replicas left to move");
        expect(output.includes(`${C} (node 3) is decommissioned`)).toBe(isFinal);
        expect(output.includes(`goes on: the others replace the replicas of ${C}`)).toBe(!isFinal);
        expect(output).toContain(DONE);
        expect(cluster.scene.clock.now()).toBeLessThan(70);
        expect(cluster.record.nodes).toEqual({ 1: A, 2: B, 3: C, 4: C });
        expect(cluster.record).toMatchObject(FORMED);
    });

    test("of KaiwuDB does not prevent the takeover of a cluster that was scaled in", async () => {
        const cluster = new Imitation("kaiwudb", {})
            .on("node status", outputOf("kaiwudb", "node-status-decommission-csv--gone-null"))
            .on(
                "decommission 4 --wait=none",
                outputOf("kaiwudb", "decommission-dead-noaddress-all"),
            )
            .on("kv_node_status", `node_id\taddress\n4\t${address(D)}\n`);
        cluster.scene.api.put("endpointslices", "orders-write", {
            metadata: { creationTimestamp: "2020-01-01T00:00:00Z" },
        });
        const { output } = await cluster.membership({ adopt: true });
        expect(output).toContain("take over the cluster");
        expect(output).toContain(DONE);
        expect(output).not.toContain("== retire");
        expect(cluster.record).toMatchObject({ ...FORMED, final: ["4"] });
    });
});

describe("scaling in KaiwuDB", () => {
    function scaleIn(...lacking: number[]) {
        const cluster = new Imitation("kaiwudb", { ...FORMED, members: [A, B, C, D] })
            .on("kv_store_status", inTurn(...lacking.map((ranges) => `sum\n${ranges}\n`)))
            .on("decommission 4 --wait=none", counted("4,true,0,true"));
        cluster.set({ id: 4, member: D });
        cluster.onRestart = () =>
            cluster.on(
                "node status",
                outputOf("kaiwudb", "node-status-decommission-csv--decommissioned"),
            );
        return cluster;
    }

    test("waits for a metric that lags", async () => {
        const cluster = scaleIn(59, 12, 0);
        const { output } = await cluster.membership();
        const [before] = cluster.asked.join().split("node decommission");
        expect(before!.match(/kv_store_status/g)).toHaveLength(3);
        expect(output).toContain(`${D} is decommissioned, it holds no replica`);
        expect(output).toContain(DONE);
        expect(cluster.record).toMatchObject({ ...FORMED, retired: [D], final: ["4"] });
    });

    test("asks the live nodes, and reports ranges that stay under-replicated", async () => {
        const cluster = scaleIn(59);
        expect((await cluster.membership({ timeout: 4 })).output).toContain(
            `REFUSED: some ranges have too few replicas: ${D} cannot leave within 4 seconds`,
        );
        expect(cluster.asked.join()).toContain("WHERE node_id IN (1,2,3,4)");
        expect(cluster.asked.join()).not.toContain("node decommission");
    });

    test("is refused while a node is UPGRADING, which only is_available shows", async () => {
        const status = outputOf("kaiwudb", "node-status-decommission-csv--upgrading");
        const { verbs } = new Imitation("kaiwudb").on("node status", status).job();
        await expect(verbs.mayLeave!([D])).rejects.toThrow(`${C} is down or not healthy`);
    });

    test.each([
        [
            "is greater than the number of members that stay",
            "target\traw\nRANGE default\tnum_replicas = 5\n",
            "3 nodes would stay, and every range has 5 replicas",
        ],
        ["is unknown", failure("ERROR: no quorum"), "the number of replicas could not be read"],
    ])("is refused if the replication factor %s", async (_, zone, refusal) => {
        const cluster = scaleIn(0).on("SHOW ZONE", zone);
        expect((await cluster.membership()).output).toContain(`REFUSED: ${refusal}`);
        expect(cluster.asked.join()).not.toContain("node decommission");
    });
});

describe("members that leave", () => {
    function withFive() {
        const cluster = new Imitation("cockroachdb", { ...FORMED, members: [A, B, C, D, E] });
        cluster.set({ id: 4, member: D }, { id: 5, member: E });
        return cluster;
    }

    test("are emptied together, then stopped, and only then decommissioned for good", async () => {
        const cluster = withFive()
            .on("decommission 4 5 --dry-run --checks=enabled", "")
            .on(
                "decommission 4 5 --dry-run --checks=skip",
                inTurn(
                    counted("4,true,30,", "5,true,12,"),
                    counted("4,true,0,", "5,true,1,"),
                    counted("4,true,0,", "5,true,0,"),
                ),
            );
        cluster.on("decommission 4 5 --wait=none", () =>
            cluster.set(
                { id: 4, membership: "decommissioning" },
                { id: 5, membership: "decommissioning" },
            ),
        );
        cluster.onRestart = (member) => {
            const id = member === D ? 4 : 5;
            cluster.scene.clock.after(5, () => {
                cluster.set({ id, live: false });
                cluster.on(`decommission ${id} --wait=all`, () =>
                    cluster.set({ id, membership: "decommissioned" }),
                );
            });
        };
        const { output } = await cluster.membership();
        expect(output).toContain(`== retire ${D} ${E}`);
        expect(output).toMatch(/node 4 5: 42 replicas left[^]*node 4 5: 1 rep[^]*node 4 5: 0 rep/);
        expect(output).toContain(DONE);
        expect(cluster.asked.filter((each) => each.includes("--wait=all"))).toHaveLength(2);
        expect(cluster.deleted).toEqual([`${D}-0`, `${E}-0`]);
        expect(cluster.record).toMatchObject({ ...FORMED, retired: [D, E], leaving: [] });
    });

    test("get no new clients before their decommissioning begins, and get them again if they stay", async () => {
        const cluster = withFive();
        const { api, clock } = cluster.scene;
        const ready = (status: string) =>
            api.put("pods", `${E}-0`, { status: { conditions: [{ type: "Ready", status }] } });
        ready("True");
        clock.after(20, () => ready("False"));
        let begun;
        cluster.on("decommission 4 5 --dry-run --checks=enabled", () => {
            begun ??= [clock.now() >= 20, cluster.record.draining];
            throw new Error("interrupted");
        });
        await cluster.membership({ timeout: 60 });
        expect(begun).toEqual([true, [D, E]]);
        await cluster.membership({ members: [A, B, C, D, E], planned: [A, B, C, D, E] });
        expect(cluster.record.draining).toEqual([]);
    });

    test("stay if the server finds no other place for their replicas", async () => {
        const blocked = failure(outputOf("cockroachdb", "node-decommission-stderr--blocked"));
        const cluster = withFive().on("--checks=enabled", blocked);
        expect((await cluster.membership()).output).toMatch(
            /REFUSED: node 4 5 cannot leave: .*blocking decommission.*Nothing was removed/,
        );
        expect(cluster.asked.join()).not.toContain("--wait");
    });

    test("are emptied dead nodes first, because ranges lack their replicas until then", async () => {
        const cluster = withFive()
            .on("node decommission", counted("4,true,0,", "5,false,0,"))
            .on(
                "kv_store_status",
                () => `sum\n${cluster.asked.join().includes("5 --wait=none") ? 0 : 9}\n`,
            );
        cluster.set({ id: 5, live: false });
        await cluster.job().verbs.moveAway!([D, E]);
        expect(cluster.asked.join().match(/\d --wait=none/g)).toEqual([
            "5 --wait=none",
            "4 --wait=none",
        ]);
    });

    test.each(ENGINES)("of %s are fewer than half, unless that is allowed", async (engine) => {
        const cluster = new Imitation(engine, { ...FORMED, members: [A, B, C, D, E, "orders-f"] });
        expect((await cluster.membership()).output).toMatch(
            /REFUSED: .* half or more would leave at once/,
        );
        expect(cluster.asked.join()).not.toContain("node decommission");
    });
});

describe("a member that was to leave and is planned again", () => {
    function again(record: RecordValues, node: Omit<Listed, "id">) {
        const cluster = new Imitation("cockroachdb", { ...FORMED, ...record });
        cluster.set({ id: 3, ...node });
        return cluster.on("node recommission 3", () =>
            cluster.set({ id: 3, live: true, membership: "active" }),
        );
    }
    const LEAVING = { members: [A, B], leaving: [C] };

    test.each([
        ["runs", true],
        ["was stopped", false],
    ])("keeps its data: the node %s", async (_, live) => {
        const cluster = again(LEAVING, { membership: "decommissioning", live });
        const { output } = await cluster.membership();
        expect(output).toContain(`${C} is planned again: undo its decommissioning (node 3)`);
        expect(output).toContain(`${C} was to leave, and stays`);
        expect(output).toContain(DONE);
        expect(cluster.deleted).toEqual([]);
        expect(cluster.record).toMatchObject({ ...FORMED, leaving: [] });
    });

    test("stays if only its node was told to leave, and the job says when it needs a restart", async () => {
        const cluster = again({}, { membership: "decommissioning" });
        const { output } = await cluster.membership();
        expect(output).toContain(`kubectl --namespace shop delete pod ${C}-0`);
        expect(output).toContain(DONE);
        expect(cluster.deleted).toEqual([]);
        expect(cluster.record).toMatchObject(FORMED);
    });

    test.each([
        ["leaving", LEAVING],
        ["retired", { members: [A, B], retired: [C] }],
        ["a member, decommissioned by hand", {}],
    ])(
        "comes back with an empty disk if its node is decommissioned for good: %s",
        async (_, record) => {
            const cluster = again(record, { membership: "decommissioned" });
            const returns: unknown[] = [];
            cluster.onRestart = () =>
                cluster.scene.clock.after(5, () => {
                    returns.push(cluster.record.returning[C]);
                    cluster.set({ id: 3, live: false }, { id: 4, member: C });
                });
            const { output } = await cluster.membership();
            expect(output).toContain(`${C} was retired: it comes back with an empty disk`);
            expect(output).toContain(DONE);
            expect(returns).toEqual([expect.stringMatching(/^\d+$/)]);
            expect(cluster.asked.join()).not.toContain("recommission");
            expect(cluster.deleted).toEqual([`${C}-0`]);
            expect(cluster.record).toMatchObject({ ...FORMED, leaving: [], retired: [] });
        },
    );

    test("keeps its disk if its node of KaiwuDB was decommissioned, and recommissioned by hand", async () => {
        const status = outputOf("kaiwudb", "node-status-decommission-csv--all-live");
        const cluster = new Imitation("kaiwudb", { ...FORMED, final: ["3"] }).on(
            "node status",
            status,
        );
        const { output } = await cluster.membership();
        expect(output).toContain(DONE);
        expect(output).not.toContain("empty disk");
        expect(cluster.deleted).toEqual([]);
        expect(cluster.record.final).toEqual([]);
    });
});

describe("finalizing", () => {
    const [STATEMENT, VERSION] = [
        "SET CLUSTER SETTING version = '26.2'",
        "SHOW CLUSTER SETTING version",
    ];
    const upgraded = () =>
        new Imitation("cockroachdb").on(VERSION, "version\n25.4-upgrading-to-26.2-step-004\n");

    test("goes on when the connection breaks: finished steps stay finished", async () => {
        const cluster = upgraded();
        cluster.on(STATEMENT, () => {
            cluster.on(STATEMENT, () => (cluster.on(VERSION, "version\n26.2\n"), ""));
            return failure("ERROR: connection lost.");
        });
        const { output } = await cluster.membership({ finalize: "26.2" });
        expect(output).toContain("the upgrade to 26.2 is finalized");
        expect(output).toContain(DONE);
    });

    test("ends if the server refuses it", async () => {
        const cluster = upgraded().on(STATEMENT, failure("ERROR: n4 required, but unavailable"));
        expect((await cluster.membership({ finalize: "26.2" })).output).toContain(
            "REFUSED: the server does not finalize the upgrade to 26.2 (ERROR: n4 required, but unavailable)",
        );
    });

    test.each([
        [{ live: false }, "is dead and not decommissioned"],
        [{ build: "v25.4.9" }, "runs 25.4.9"],
    ])("is refused with a node that is %j", async (node, refusal) => {
        const cluster = upgraded();
        cluster.set({ id: 3, ...node });
        expect((await cluster.membership({ finalize: "26.2" })).output).toContain(
            `REFUSED: node 3 (${C}) ${refusal}`,
        );
        expect(cluster.asked.join()).not.toContain(STATEMENT);
    });
});

describe("settings", () => {
    test("give the application's user all rights in the database for time series, which only root can create", async () => {
        const cluster = new Imitation("kaiwudb");
        await cluster.membership();
        expect(cluster.asked.join()).toContain(
            "CREATE USER IF NOT EXISTS app WITH PASSWORD 'the-password-of-the-app';",
        );
        expect(cluster.asked.join()).not.toContain("TS DATABASE");
        await cluster.membership({ own: { caches: {}, timeSeriesDatabase: "metrics" } });
        expect(cluster.asked.join()).toContain(
            "CREATE TS DATABASE IF NOT EXISTS metrics;\nGRANT ALL ON DATABASE metrics TO app;",
        );
    });

    test("give KaiwuDB's caches their sizes once, and manual sizes stay until the memory changes", async () => {
        const cluster = new Imitation("kaiwudb");
        const name = "ts.last_cache_size.max_limit";
        for (const size of ["128MiB", "128MiB", "64MiB"]) {
            await cluster.membership({ own: { caches: { [name]: size } } });
        }
        expect(cluster.asked.join().match(/ts\.last_cache\S+ = .*?;/g)).toEqual([
            `${name} = '128MiB';`,
            `${name} = '64MiB';`,
        ]);
        expect(cluster.record.caches).toEqual({ [name]: "64MiB" });
    });

    test("escape an apostrophe in the licence's organization", async () => {
        const cluster = new Imitation("cockroachdb");
        cluster.scene.mount("configuration", { licence: "crl-0-text\n" });
        const licence = {
            organization: "O'Brien & Sons",
            file: `${cluster.scene.folder("configuration")}/licence`,
        };
        expect((await cluster.membership({ own: { caches: {}, licence } })).output).toContain(DONE);
        expect(cluster.asked.join()).toContain(
            "cluster.organization = 'O''Brien & Sons';\nSET CLUSTER SETTING enterprise.license = 'crl-0-text';",
        );
    });

    test("are those of the newest update", async () => {
        const cluster = new Imitation("cockroachdb", { ...FORMED, plan: "newer" });
        const { job, database } = cluster.job({}, { field: "plan", value: "older" });
        await expect(applySettings(job, database)).rejects.toThrow(
            "a newer update has made another plan",
        );
        expect(cluster.asked).toEqual([]);
    });
});
