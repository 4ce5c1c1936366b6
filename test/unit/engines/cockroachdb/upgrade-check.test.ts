// The check before members of CockroachDB and KaiwuDB are restarted, with an imitation of the vendor's program (program.ts).
import { describe, expect, test } from "vitest";
import { allowanceSchema, allowedBy } from "../../../../components/specification/allowances.js";
import {
    A,
    B,
    C,
    D,
    ENGINES,
    errorsOf,
    failure,
    FORMED,
    Imitation,
    type Listed,
    outputOf,
    RESTRICTED,
} from "./program.js";

const DONE = "done: the members may be restarted";

function withNodes(...nodes: Listed[]): Imitation {
    const cluster = new Imitation("cockroachdb");
    cluster.set(...nodes);
    return cluster;
}

describe("members that are away", () => {
    /** The ranges lack the replicas of the dead node, and have their majority. */
    const without = (id: number) =>
        withNodes({ id, live: false }).on("underreplicated", "sum\n8\n");

    test("stop the restart, and are named", async () => {
        expect((await without(2).upgradeCheck()).output).toMatch(
            /REFUSED: .* orders-b \(its node is not live\).* quorum:allowChanges \["membersAway:orders-b"\]/,
        );
    });

    test("may be the first member to be restarted, if every range has its majority", async () => {
        expect((await without(1).upgradeCheck()).output).toContain(DONE);
        const { output } = await without(1).on("unavailable", "sum\n1\n").upgradeCheck();
        expect(output).toContain("REFUSED: some ranges have too few replicas");
    });

    test("may be allowed, each by its own name", async () => {
        expect((await without(2).upgradeCheck([C])).hasSucceeded).toBe(false);
        const { output } = await without(2).upgradeCheck([B]);
        expect(output).toContain(`goes on without ${B} (its node is not live)`);
        expect(output).toContain(DONE);
    });

    test("may be all members, if that is allowed", async () => {
        const silent = () => withNodes().on("--host", failure("ERROR: cannot dial server."));
        expect((await silent().upgradeCheck([B, C])).output).toContain(
            "REFUSED: no member answers (ERROR: cannot dial server)",
        );
        expect((await silent().upgradeCheck([A, B, C])).output).toContain(DONE);
    });
});

test.each([
    ["lack a replica", "sum\n8\n"],
    ["are not counted", "sum\nNULL\n"],
])("ranges that %s stop the restart", async (_, sum) => {
    const { output } = await withNodes().on("kv_store_status", sum).upgradeCheck([B]);
    expect(output).toContain("REFUSED: some ranges have too few replicas");
});

describe("a node that was told to leave", () => {
    test("stops the restart: a restarted node would never be ready", async () => {
        const cluster = withNodes({ id: 3, membership: "decommissioning" });
        expect((await cluster.upgradeCheck()).output).toContain(
            `REFUSED: node 3 (${C}) is being decommissioned`,
        );
        expect(cluster.asked.join()).not.toContain("node decommission");
    });

    test.each<[string, Listed[]]>([
        ["is unknown", [{ id: 4 }]],
        ["has another node now", [{ id: 4, member: C }]],
    ])("is decommissioned for good if it holds no replica, and its member %s", async (_, nodes) => {
        const cluster = withNodes(...nodes, { id: 4, live: false, membership: "decommissioning" });
        cluster.on("decommission 4 --wait=none", () =>
            cluster.set({ id: 4, membership: "decommissioned" }),
        );
        expect((await cluster.upgradeCheck()).output).toContain(DONE);
        expect(cluster.nodes[3]!.membership).toBe("decommissioned");
    });

    test.each(ENGINES)(
        "does not prevent a restart of %s when it has left and lost its address",
        async (engine) => {
            const cluster = new Imitation(engine).on(
                "decommission 4 --wait=none",
                outputOf("kaiwudb", "decommission-dead-noaddress-all"),
            );
            cluster.set({ id: 4, live: false, membership: "decommissioned" });
            expect((await cluster.upgradeCheck()).output).toContain(DONE);
        },
    );

    test("is not reported as leaving if the server only refuses to count its replicas", async () => {
        const refusal = failure(errorsOf("kaiwudb", "recommission-while-upgrading"));
        const cluster = new Imitation("kaiwudb", { ...FORMED, nodes: { 4: D } }).on(
            "decommission 4",
            refusal,
        );
        cluster.set({ id: 4, live: false, membership: "decommissioning" });
        const { output } = await cluster.upgradeCheck();
        expect(output).toContain(`REFUSED: it is unknown whether node 4 (${D}) has left (ERROR: `);
        expect(output).toContain("can not run node decommission when cluster has node UPGRADING");
    });
});

describe("an upgrade of CockroachDB", () => {
    test.each([
        ["26.1", "REFUSED: the cluster is finalized at 26.2 and cannot go back to 26.1."],
        ["26.4", DONE],
        ["27.1", "REFUSED: an upgrade from 26.2 to 27.1 skips a regular release."],
    ])("from 26.2 to %s ends with: %s", async (series, ending) => {
        const cluster = withNodes();
        const { output, hasSucceeded } = await cluster.upgradeCheck([B, C], series);
        expect(output).toContain(ending);
        expect(cluster.asked.join().includes("auto_upgrade.enabled = false")).toBe(hasSucceeded);
    });

    test.each(["SHOW CLUSTER SETTING version", "auto_upgrade"])(
        "is refused, with an override that works, if this fails: %s",
        async (statement) => {
            const cluster = withNodes().on(statement, RESTRICTED);
            const { output, hasSucceeded } = await cluster.upgradeCheck();
            expect(hasSucceeded).toBe(false);
            const [, entry] = /quorum:allowChanges \["([^"]*)"\]/.exec(output)!;
            expect(allowanceSchema.safeParse(entry).success).toBe(true);
            expect(
                (await cluster.upgradeCheck(allowedBy("membersAway", [entry!]))).hasSucceeded,
            ).toBe(true);
        },
    );
});

describe("an upgrade to KaiwuDB 3.2", () => {
    function from(build: string, isSetForLong = false) {
        const cluster = new Imitation("kaiwudb").on(
            "ts.raft_log.sync_period",
            `count\n${Number(isSetForLong)}\n`,
        );
        cluster.set({ id: 1, build }, { id: 2, build }, { id: 3, build });
        return cluster;
    }

    test("requires the log of time series to be on disk for five minutes", async () => {
        expect((await from("3.1.0").upgradeCheck()).output).toMatch(
            /REFUSED: .*SET CLUSTER SETTING ts.raft_log.sync_period = '0s'; then wait five/,
        );
        expect((await from("3.1.0", true).upgradeCheck()).output).toContain(DONE);
    });

    test("has no such requirement if all members run 3.2 already, or stay below it", async () => {
        // A program that was built from the source reports its version with a V.
        expect((await from("V3.2.1").upgradeCheck()).output).toContain(DONE);
        expect((await from("3.1.0").upgradeCheck([], "3.1")).output).toContain(DONE);
    });

    test("is refused from 3.2 to 3.4", async () => {
        expect((await from("3.2.2").upgradeCheck([], "3.4")).output).toContain(
            "runs 3.2.2, and there is no upgrade from there to 3.4",
        );
    });

    test("is refused from 2.x", async () => {
        expect((await from("2.2.0", true).upgradeCheck()).output).toContain(
            `REFUSED: node 1 (${A}) runs 2.2.0, and there is no upgrade`,
        );
    });
});
