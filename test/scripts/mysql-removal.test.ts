// The removal of a MySQL database: `pulumi destroy` closes it before its members stop, and a later stack takes over its disks. The scripts
// run with a stand-in for the client (mysql-scripts.ts). test/engines shows real servers.
import { describe, expect, test } from "vitest";
import { mysql } from "../../components/engines/mysql/mysql.js";
import { factsOf } from "../../components/plan/facts.js";
import { acceptSpec } from "../../components/rules/accept.js";
import { planOf } from "../../components/plan/topology.js";
import { play, type Answers, type Scene } from "./mysql-scripts.js";

const ID = "0d2f4fc6-0000-0000-0000-000000000000";
const MARK = "c105ed00-0000-4000-8000-000000000000";
const CLOSED = `${ID}:1-9,\\\\n${MARK}:6-7`;
const OPENED = `${ID}:1-9,\\\\n${MARK}:6-8`;
const RECORD = { "cluster-id": ID, primary: "my-b-0", members: "my-a-0,my-b-0,my-c-0" };
const OWN = "RIGHT JOIN";
const PEER = "SELECT COALESCE\\(\\(SELECT NULLIF\\(member_state";
const EXECUTED = "^SELECT @@global.gtid_executed";
const HELD = "^SELECT CONCAT_WS";
const AWAY = "ERROR 2003 (HY000): Can't connect";

/** The statements that changed a server, without the queries. */
const changes = (statements: string): string[] =>
    statements.split("\n").filter((line) => /: (SET|STOP|KILL|START)/.test(line));

test.each(["group", "async"])("every member closes the database before it stops (%s)", (kind) => {
    const { spec } = acceptSpec({
        ...{ name: "my", engine: "mysql", zones: ["a", "b", "c"], replication: kind },
    });
    const facts = factsOf(spec, planOf(spec, mysql.roles));
    const [server] = mysql.member(facts, facts.first).containers;
    expect(server!.preStop!.at(-1)).toContain("before-stop.sh");
    expect(mysql.memberAccess(facts, facts.first).map(({ resource }) => resource)).toEqual([
        "endpointslices",
        "statefulsets",
        "cronjobs",
    ]);
});

describe("a member that stops while the whole database is removed", () => {
    const stop = (replication: Scene["replication"], answers: Answers, env = {}) =>
        play({
            ...{ script: "before-stop.sh", replication, answers },
            record: { ...RECORD, closing: "3" },
            env: { QUORUM_CLOSING_SECONDS: "60", ...env },
        });

    test.concurrent(
        "closes the primary and marks its data, and then all members leave their group, the primary last",
        async () => {
            const { statements, log } = await stop("group", [
                ["my-b-0", OWN, "ONLINE\\tPRIMARY\\t1\\t3"],
                ["*", OWN, "ONLINE\\tSECONDARY\\t1\\t3"],
                ["*", PEER, "ONLINE"],
                ["my-b-0", EXECUTED, `ONCE ${ID}:1-9`],
                ["local", EXECUTED, `${ID}:1-9`],
                ["*", EXECUTED, CLOSED],
                ["*", "SELECT COUNT\\(\\*\\) = 1", "1"],
            ]);
            const [readOnly, mark, ...left] = changes(statements);
            expect(readOnly).toContain("my-b-0: SET lock_wait_timeout=5; SET GLOBAL super_read");
            // The number comes from the record, so every hook writes the same one.
            expect(mark).toContain(`my-b-0: SET gtid_next='${MARK}:7'; BEGIN; COMMIT`);
            expect(left.slice(0, 2).sort()).toEqual([
                "my-a-0: STOP GROUP_REPLICATION",
                "my-c-0: STOP GROUP_REPLICATION",
            ]);
            expect(left.slice(2)).toEqual(["my-b-0: STOP GROUP_REPLICATION"]);
            expect(log).toContain("every member that answers has all transactions");
        },
    );

    test.concurrent("keeps every member in the group while one lacks transactions", async () => {
        const { statements, log, exitCode } = await stop(
            "group",
            [
                ["my-b-0", OWN, "ONLINE\\tPRIMARY\\t1\\t3"],
                ["*", PEER, "ONLINE"],
                ["my-c-0", EXECUTED, `${ID}:1-8`],
                ["*", EXECUTED, CLOSED],
            ],
            { QUORUM_CLOSING_SECONDS: "2" },
        );
        expect(statements).not.toContain("STOP GROUP_REPLICATION");
        expect(log).toContain("my-a-0 cannot wait any longer: it stops");
        expect(exitCode).toBe(0);
    });

    test.concurrent("cuts off clients whose transactions keep the primary open", async () => {
        const { statements } = await stop("async", [
            ["my-b-0", "super_read_only=ON", "ONCE ERROR 1205 (HY000): Lock wait timeout"],
            ["my-b-0", "^SELECT CONCAT\\('KILL", "KILL 41;"],
            ["my-b-0", EXECUTED, `ONCE ${ID}:1-9`],
            ["*", EXECUTED, CLOSED],
            ["*", "^SELECT CONCAT_WS", CLOSED],
        ]);
        expect(statements).toMatch(/super_read_only=ON[^]*my-b-0: KILL 41;[^]*super_read_only=ON/);
        // Otherwise a replica that starts later would follow its source before its agent reads the record.
        expect(statements).toContain("my-a-0: STOP REPLICA; RESET REPLICA ALL");
        expect(statements).not.toContain("my-b-0: STOP REPLICA");
    });

    test.concurrent("stops even if no member answers", async () => {
        const { exitCode, log } = await stop("async", [["*", ".", AWAY]]);
        expect(exitCode).toBe(0);
        expect(log).toContain("my-a-0 cannot wait any longer: it stops");
    });
});

describe.each(["group", "async"] as const)(
    "an update after an interrupted removal (%s)",
    (replication) => {
        const update = (away: readonly string[], env = {}, more: Answers = []) =>
            play({
                ...{ script: "membership.sh", replication, record: { ...RECORD, closing: "3" } },
                answers: [
                    ...away.map((member) => [member, ".", AWAY] as const),
                    ...more,
                    ["*", HELD, CLOSED],
                    ["*", EXECUTED, OPENED],
                ],
                env: {
                    ...{ MEMBERS: RECORD.members, FORMS: "my-a-0", PRIMARY: "my-b-0" },
                    ...{ RECORD_UID: ID, TIMEOUT: "3", QUORUM_LOST_SECONDS: "0", ...env },
                },
            });
        const OPENS = '"quorum.dev/closing":null';

        test.concurrent("marks each member that answers as opened", async () => {
            const { statements, patches } = await update(["my-a-0"]);
            expect(statements).toContain(`my-b-0: SET gtid_next='${MARK}:8'`);
            expect(statements).toContain(`my-c-0: SET gtid_next='${MARK}:8'`);
            // A group that has stopped needs the mark on every member.
            expect(patches.includes(OPENS)).toBe(replication === "async");
            expect((await update([])).patches).toContain(OPENS);
        });

        test.concurrent("keeps it closed while most members have the closing mark", async () => {
            const { log, patches } = await update(["my-a-0", "my-c-0"]);
            expect(log).toContain("REFUSED: the database stays closed");
            expect(patches).not.toContain(OPENS);
            const givenUp = await update(["my-a-0", "my-c-0"], { GIVEN_UP: "my-a-0,my-c-0" });
            expect(givenUp.patches).toContain(OPENS);
        });

        test.concurrent("needs half of the members that stay", async () => {
            const { patches } = await update(["my-b-0"], { MEMBERS: "my-b-0" });
            expect(patches).not.toContain(OPENS);
        });

        test.concurrent("counts a newcomer that may have data, and no empty member", async () => {
            const MEMBERS = `${RECORD.members},my-a-1`;
            const { patches } = await update(["my-a-0", "my-a-1"], { MEMBERS }, [
                ["my-c-0", "table_comment", "-"],
            ]);
            expect(patches).not.toContain(OPENS);
        });

        test.runIf(replication === "group").concurrent(
            "marks the members that have left a running group",
            async () => {
                const { statements } = await update([], { GIVEN_UP: "my-b-0" }, [
                    ["my-b-0", OWN, "ONLINE\\tPRIMARY\\t1\\t0"],
                    ["my-b-0", "SELECT member_host", "my-b-0.my\\nmy-a-0.my"],
                    ["*", "table_comment", ID],
                ]);
                expect(statements.match(/my-.-0(?=: SET gtid_next)/g)).toEqual([
                    "my-b-0",
                    "my-c-0",
                ]);
            },
        );
    },
);

describe("a stack that takes over the data of an earlier one", () => {
    const adopt = (
        executed: Record<string, string>,
        env: Record<string, string> = {},
        more: Answers = [],
    ) =>
        play({
            ...{ script: "membership.sh", replication: "group", record: {} },
            answers: [
                ...more,
                ...["my-a-0", "my-b-0", "my-c-0"]
                    .filter((member) => !(member in executed))
                    .map((member) => [member, ".", AWAY] as const),
                ...Object.entries(executed).map(
                    ([member, has]) =>
                        [member, "table_comment.*gtid_executed", `${ID}\\t${has}`] as const,
                ),
                ["*", OWN, "OFFLINE\\t-\\tNULL\\t0"],
                ["*", PEER, "OFFLINE"],
                ["*", "table_comment", ID],
                ["*", "^SELECT 1", "1"],
                ["*", EXECUTED, CLOSED],
                ["*", HELD, `${ID}:1-9`],
                ["*", "GTID_SUBSET", "1"],
                ["*", "^SELECT @@global.super_read_only", "0"],
            ],
            env: {
                MEMBERS: "my-a-0,my-b-0,my-c-0",
                ...{ FORMS: "my-a-0", PRIMARY: "my-a-0", RECORD_UID: "new" },
                ...{ ADOPT: "true", TIMEOUT: "3" },
                ...{ QUORUM_LATE_SECONDS: "0", QUORUM_RESTART_SECONDS: "0" },
                QUORUM_LOST_SECONDS: "0",
                ...env,
            },
        });
    const BEGINS = /(my-.-0): .*bootstrap_group=ON/;

    test.concurrent("does not wait for a member if the others have the mark", async () => {
        const { statements, patches } = await adopt({ "my-b-0": CLOSED, "my-c-0": CLOSED }, {}, [
            ["my-b-0", HELD, CLOSED],
            ["my-c-0", HELD, CLOSED],
        ]);
        expect(BEGINS.exec(statements)?.[1]).toBe("my-b-0");
        expect(patches).toContain('"quorum.dev/members":"my-b-0,my-c-0"');
        // Before the first new write, both members record that the data changes again.
        const begins = statements.search(BEGINS);
        for (const member of ["my-b-0", "my-c-0"]) {
            const opened = statements.indexOf(`${member}: SET gtid_next='${MARK}:8'`);
            expect(opened).toBeGreaterThan(0);
            expect(opened).toBeLessThan(begins);
        }
    });

    test.concurrent("opens a member whose closing mark is still in its relay log", async () => {
        const earlier = `${ID}:1-8,${MARK}:6`;
        const executed = { "my-a-0": earlier, "my-b-0": CLOSED, "my-c-0": earlier };
        const { statements } = await adopt(executed, {}, [
            ["my-a-0", EXECUTED, earlier],
            ["*", HELD, `${earlier},${ID}:9,${MARK}:7`],
        ]);
        expect(statements).toMatch(
            new RegExp(`my-a-0: SET gtid_next='${MARK}:8'[^]*my-a-0: .*bootstrap_group=ON`),
        );
    });

    test.concurrent.each([
        ["no member has the mark", { "my-b-0": `${ID}:1-9`, "my-c-0": `${ID}:1-9` }],
        ["the data was written to after the mark", { "my-b-0": OPENED, "my-c-0": OPENED }],
        ["one of them has an older mark", { "my-b-0": CLOSED, "my-c-0": `${MARK}:5` }],
        ["only one of three answers", { "my-b-0": CLOSED }],
    ])("waits for every member if %s, and names the override", async (_, executed) => {
        const { statements, log, exitCode } = await adopt(executed);
        expect(exitCode).toBe(1);
        expect(statements).not.toMatch(BEGINS);
        expect(log).toContain('quorum:allowChanges ["failover:MEMBER"]');
    });

    test.concurrent.each([
        ["lacks the mark of the others", CLOSED, {}],
        ["is given up", `${ID}:1-9`, { GIVEN_UP: "my-a-0" }],
    ])("does not keep the data of a member that %s", async (_, others, env) => {
        const executed = { "my-a-0": `${ID}:1-12`, "my-b-0": others, "my-c-0": others };
        const { statements, patches } = await adopt(executed, env);
        expect(BEGINS.exec(statements)?.[1]).toBe("my-b-0");
        expect(patches).toContain('"quorum.dev/members":"my-b-0,my-c-0"');
    });

    const [OLD, NEWER] = [`${ID}:1-9`, `${ID}:1-12`];
    test.concurrent.each<[string, string, string, Answers, string]>([
        ["lacks the mark", CLOSED, "", [["*", "GTID_SUBSET", "0"]], "each have transactions"],
        ["is given up", OLD, "my-a-0", [["my-b-0", "GTID_SUBSET", "0"]], "my-a-0 is given up, but"],
    ])("does not discard newer data of a member that %s", async (...row) => {
        const [, others, GIVEN_UP, comparisons, refusal] = row;
        const executed = { "my-a-0": NEWER, "my-b-0": others };
        const { statements, log } = await adopt({ ...executed, "my-c-0": others }, { GIVEN_UP }, [
            ["my-b-0", `GTID_SUBSET.'${OLD}'`, "1"],
            ["my-a-0", HELD, NEWER],
            ...comparisons,
        ]);
        expect(log).toContain(refusal);
        expect(statements).not.toMatch(BEGINS);
    });

    test.concurrent("does not count the marks of members that are given up", async () => {
        const { statements } = await adopt(
            { "my-a-0": NEWER, "my-b-0": CLOSED, "my-c-0": CLOSED },
            { GIVEN_UP: "my-b-0,my-c-0" },
            [["*", "GTID_SUBSET", "0"]],
        );
        expect(BEGINS.exec(statements)?.[1]).toBe("my-a-0");
    });

    test.concurrent("goes on without a member that is given up", async () => {
        const left = { "my-b-0": `${ID}:1-9`, "my-c-0": `${ID}:1-9` };
        const { statements } = await adopt(left, { GIVEN_UP: "my-a-0" });
        expect(BEGINS.exec(statements)?.[1]).toBe("my-b-0");
    });
});
