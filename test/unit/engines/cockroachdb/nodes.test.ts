// How the jobs of CockroachDB and KaiwuDB read the answers of the vendor's program. The program is an imitation (program.ts).
import { describe, expect, test } from "vitest";
import { Decommissioning } from "../../../../components/engines/cockroachdb/pod/jobs/leaving.js";
import {
    checkNoneDead,
    finalize,
} from "../../../../components/engines/cockroachdb/pod/jobs/finalizing.js";
import {
    A,
    address,
    B,
    C,
    D,
    E,
    failure,
    FORMED,
    Imitation,
    outputOf,
    RESTRICTED,
} from "./program.js";

async function nodesOf(cluster: Imitation) {
    const { job, database } = cluster.job();
    await job.readRecord();
    return Object.fromEntries((await database.nodes()).map((node) => [node.id, node]));
}

describe("CockroachDB's internals", () => {
    test("are queried in a session that has access to them, and the output of SET is not taken for an answer", async () => {
        const answer = outputOf("cockroachdb", "sql-kv-store-status-tsv--after-set");
        const cluster = new Imitation("cockroachdb").on(
            "kv_store_status",
            answer.replace("SET\n", ""),
        );
        expect(await cluster.job().database.isReplicated()).toBe(true);
        expect((await cluster.membership()).output).toContain(
            `done: the members are ${A} ${B} ${C}`,
        );
        expect(cluster.record).toMatchObject(FORMED);
    });

    test("that cannot be read are named by the job that needs them", async () => {
        const ending = await new Imitation("cockroachdb")
            .on("crdb_internal", RESTRICTED)
            .membership();
        expect(ending.hasSucceeded).toBe(false);
        expect(ending.output).toContain("Access to crdb_internal and system is restricted");
    });
});

describe("nodes without an address", () => {
    test("belong to the member whose address they wrote", async () => {
        const cluster = new Imitation("cockroachdb")
            .on(
                "node status",
                outputOf("cockroachdb", "node-status-decommission-csv--dead-active-null"),
            )
            .on("kv_node_status", `node_id\taddress\n1\t${address(C)}\n`);
        const forgotten = {
            version: undefined,
            startedAt: undefined,
            state: "dead",
            isDecommissioning: false,
        };
        expect(await nodesOf(cluster)).toMatchObject({
            1: { member: C, ...forgotten },
            6: { member: undefined, ...forgotten },
            8: { state: "dead", version: "22.1.22-46-g367bca413b" },
            9: { state: "live", startedAt: "2026-03-17T00:26:13" },
        });
    });

    test.each([
        ["has no row for them", "node_id\taddress\n"],
        ["cannot be read", new Error("no answer")],
    ])(
        "belong to the member that the record names, if the database's table %s",
        async (_, table) => {
            const cluster = new Imitation("cockroachdb", { nodes: { 3: D, 4: E } })
                .on(
                    "node status",
                    outputOf("cockroachdb", "node-status-decommission-csv--decommissioned-null"),
                )
                .on("kv_node_status", table);
            expect(await nodesOf(cluster)).toMatchObject({
                3: { member: D, state: "left" },
                4: { member: E, state: "left" },
            });
        },
    );

    test("of KaiwuDB belong to the member whose address they wrote, after a restart of all nodes", async () => {
        const written = outputOf("kaiwudb", "kv-node-status-restarted").replace(
            /^(\w+),([^,]+),.*$/gm,
            "$1\t$2",
        );
        const cluster = new Imitation("kaiwudb")
            .on("node status", outputOf("kaiwudb", "status-restarted-with-dead"))
            .on("kv_node_status", written);
        // The address is 127.0.0.4. Its replicas cannot be counted here, so it has not left.
        expect((await nodesOf(cluster))[4]).toMatchObject({
            member: "127",
            state: "dead",
            isDecommissioning: true,
        });
    });
});

test("replicas are counted in the last table that decommissioning prints, and a missing row is no count", async () => {
    const table = outputOf("kaiwudb", "decommission-all-4");
    const { database } = new Imitation("kaiwudb").on("node decommission", table).job();
    expect(await database.replicasOf(["3"])).toBe(0);
    await expect(database.replicasOf(["3", "9"])).rejects.toThrow("node 9 are not counted");
});

test("another member is asked when the gateway does not answer any more", async () => {
    const cluster = new Imitation("cockroachdb");
    const { database } = cluster.job();
    expect(await database.findGateway()).toBe(A);
    cluster.on(`--host=${address(A)}`, failure("ERROR: cannot dial server."));
    expect(await database.awaitNodes()).toHaveLength(3);
    expect(await database.findGateway()).toBe(B);
});

type Parts = ReturnType<Imitation["job"]>;
const leaving = ({ job, database }: Parts) => new Decommissioning(job, database);

describe.each([
    ["fails", failure("ERROR: no quorum")],
    ["is empty", ""],
])("a list of nodes that %s is not taken for a list without leaving nodes", (_, answer) => {
    test.each<[string, (parts: Parts) => Promise<unknown>]>([
        ["listed", ({ verbs }) => verbs.listed()],
        ["takesPart", ({ verbs }) => verbs.takesPart(C)],
        ["isOut", ({ verbs }) => verbs.isOut(C)],
        ["mayLeave", ({ verbs }) => verbs.mayLeave!([C])],
        ["moveAway", ({ verbs }) => verbs.moveAway!([C])],
        ["forget", ({ verbs }) => verbs.forget!(C)],
        ["undo", (parts) => leaving(parts).undo()],
        ["recordNodes", (parts) => leaving(parts).recordNodes()],
        ["retireAbandoned", (parts) => leaving(parts).retireAbandoned()],
        ["checkNoneDead", ({ job, database }) => checkNoneDead(job, database)],
        ["finalize", ({ job, database }) => finalize(job, database)],
    ])("%s", async (_name, step) => {
        const cluster = new Imitation("cockroachdb").on("node status", answer);
        await expect(step(cluster.job({ finalize: "26.4", timeout: 3 }))).rejects.toThrow(
            /the nodes could not be listed|no quorum|the list of nodes is empty/,
        );
        expect(cluster.asked.join()).not.toMatch(/node decommission|SET CLUSTER SETTING version/);
    });
});

test("a statement that cannot be parsed is not printed, because it may have a password", async () => {
    // The form of KWDB's lexer.go (kwbase/pkg/sql/parser): the statement, and a mark below the place.
    const said = 'ERROR: at or near "password": syntax error\nSQLSTATE: 42601';
    const source = "DETAIL: source SQL:\nCREATE USER orders WITH PASSWORD 'hunter2'\n   ^";
    const cluster = new Imitation("kaiwudb").on("CREATE USER", failure(`${said}\n${source}`));
    const { output } = await cluster.membership();
    expect(output).toContain(`could not be made (${said.replace("\n", " ")})`);
    expect(output).not.toContain("hunter2");
});
