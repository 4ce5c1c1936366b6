// The membership job with asynchronous replication, against imitated servers.
import { describe, expect, test } from "vitest";
import { SETTLING_SECONDS } from "../../../../components/engines/mysql/pod/plans.js";
import { A, B, C } from "../../pod/scene.js";
import { ID } from "./given.js";
import { FORMED, MysqlScene } from "./scene.js";
import { AWAY, serverError, STARTED, WITHOUT_DATA } from "./servers-imitation.js";

const OPENS = /read_only=OFF/;
const TWO = { members: [A, B] };

test.each([
    ["a full disk", serverError(1114, "The table '#sql1' is full"), "and fails a query: The table"],
    ["no connection", serverError(1040, "Too many connections"), "and fails a query: Too many"],
    ["other passwords", serverError(1045, "Access denied"), "and does not take the passwords"],
])("a primary with %s runs, so it is not given up", async (_, failure, said) => {
    for (const givenUp of [[], [A]]) {
        const scene = new MysqlScene("async");
        scene.imitation.set(A, { failure });
        const { output } = await scene.update({ primary: B, givenUp });
        expect(output).toContain(`REFUSED: ${A} runs, ${said}`);
        expect(output).not.toContain("failover:");
        expect(scene.imitation.whoGot(OPENS)).toEqual([]);
    }
});

describe("a member that leaves", () => {
    test("is retired when it no longer replicates, even if its machine and its pod are gone", async () => {
        const scene = new MysqlScene("async");
        scene.imitation.set(C, AWAY).on(A, /processlist/, [
            { Id: 40, User: "app", Command: "Query" },
            { Id: 41, User: "replication", Command: "Binlog Dump GTID" },
        ]);
        expect((await scene.update(TWO)).hasSucceeded).toBe(true);
        expect(scene.imitation.changes.filter((line) => line.includes("KILL"))).toEqual([
            `${A}: KILL 41`,
        ]);
        expect(scene.deleted).toEqual([`pods/${C}-0`]);
        expect(scene.api.record.retired).toEqual([C]);
    });

    test("is not retired while it replicates from the primary", async () => {
        const scene = new MysqlScene("async");
        expect((await scene.update(TWO)).output).toContain(`REFUSED: ${C} still takes part within`);
        expect(scene.api.record.retired).toEqual([]);
    });

    test.each([
        [1, [C], `claim ${C} is deleted as soon as its pod is gone`],
        [Infinity, [], `kubectl --namespace shop delete persistentvolumeclaim ${C}`],
    ])(
        "is retired only after its claim was deleted: %d refusals",
        async (refusals, retired, said) => {
            const scene = new MysqlScene("async");
            scene.imitation.set(C, AWAY);
            scene.api.before = ({ kind }) =>
                kind === "persistentvolumeclaims" && refusals-- > 0
                    ? { status: 503, body: {} }
                    : undefined;
            expect((await scene.update({ ...TWO, deletesClaims: true })).output).toContain(said);
            expect(scene.api.record.retired).toEqual(retired);
        },
    );

    test("is not told to leave while the primary has lost its data", async () => {
        const scene = new MysqlScene("async");
        scene.imitation.set(A, WITHOUT_DATA);
        expect((await scene.update({ ...TWO, deletesClaims: true })).output).toContain(
            `REFUSED: ${A} does not take part any more within`,
        );
        expect([scene.api.record.leaving, scene.deleted]).toEqual([[], []]);
    });

    test("keeps its disk while no other member has the data", async () => {
        const scene = new MysqlScene("async", { ...FORMED, members: [A], leaving: [B] });
        scene.imitation.set(A, WITHOUT_DATA).set(B, STARTED);
        expect((await scene.update(TWO)).output).toContain(
            `the disk of ${B} may be the last one that has the data`,
        );
        expect(scene.api.record.returning).toEqual({});
    });
});

test("a primary that stays closed because its disk is full does not hold up the job", async () => {
    const scene = new MysqlScene("async", { ...FORMED, full: [A] });
    scene.imitation.set(A, { isReadOnly: true });
    expect([(await scene.update()).hasSucceeded, scene.clock.now()]).toEqual([true, 0]);
});

describe("a switchover", () => {
    const ledByB = (record = {}) => new MysqlScene("async", { ...FORMED, primary: B, ...record });

    test("closes the old primary after the agents have seen it, opens the next, and disconnects all applications", async () => {
        const scene = ledByB();
        let atClosing: unknown;
        scene.imitation
            .on(B, /processlist/, [
                { Id: 6, User: "quorum", Command: "Query" },
                { Id: 7, User: "app", Command: "Sleep" },
            ])
            .on(
                B,
                /super_read_only=ON/,
                () => void (atClosing = [scene.api.record.switchover, scene.clock.now()]),
            );
        expect((await scene.update()).hasSucceeded).toBe(true);
        expect(atClosing).toEqual([A, SETTLING_SECONDS]);
        expect(scene.imitation.changes.filter((line) => /read_only|KILL/.test(line))).toEqual([
            `${B}: SET GLOBAL super_read_only=ON`,
            `${A}: SET GLOBAL read_only=OFF`,
            `${B}: KILL 7`,
        ]);
        expect(scene.api.record).toMatchObject({
            primary: A,
            switchover: "",
            address: `address of ${A}`,
        });
    });

    test("closes the member that leads by then, if the primary has handed over by itself", async () => {
        const scene = ledByB();
        // The job asks for imports just before it announces the switchover.
        scene.imitation.on(B, /channel_name NOT IN/, () => {
            scene.letLead(C).api.setRecord({ primary: C, preferred: B });
            return [];
        });
        expect((await scene.update()).hasSucceeded).toBe(true);
        expect(scene.imitation.changes.filter((line) => /read_only/.test(line))).toEqual([
            `${C}: SET GLOBAL super_read_only=ON`,
            `${A}: SET GLOBAL read_only=OFF`,
        ]);
        expect(scene.api.record).toMatchObject({ primary: A, preferred: "" });
    });

    test("that was interrupted after it opened the next primary is completed", async () => {
        const scene = ledByB({ switchover: A }).setAll(STARTED);
        scene.imitation.set(A, { isReadOnly: false });
        expect((await scene.update()).hasSucceeded).toBe(true);
        expect(scene.api.record).toMatchObject({ primary: A, switchover: "" });
    });

    const LACKS = /REFUSED: orders-a-0 did not receive every transaction of orders-b-0/;
    test.each<[string, (scene: MysqlScene) => unknown, RegExp]>([
        [
            "cannot be made read-only, and names the open transactions",
            ({ imitation }) =>
                imitation.on(
                    B,
                    /super_read_only=ON/,
                    serverError(1205, "Lock wait timeout exceeded"),
                ),
            /REFUSED: leadership stays with orders-b-0.*connection 77, open for 400 s/,
        ],
        [
            "has a prepared XA transaction, which a client could still commit there",
            ({ imitation }) => imitation.on(B, /XA RECOVER/, [{ data: "0x78" }]),
            /REFUSED: leadership stays with orders-b-0.*XA RECOVER/,
        ],
        [
            "does not report its transactions",
            ({ imitation }) =>
                imitation.on(B, /super_read_only=ON/, () => void imitation.set(B, AWAY)),
            LACKS,
        ],
        [
            "has a transaction that does not arrive",
            ({ imitation }) => imitation.set(B, { executed: `${ID}:1-10` }),
            LACKS,
        ],
    ])("is taken back if the primary %s", async (_, prepare, refusal) => {
        const scene = ledByB();
        scene.imitation.on(B, /open for/, [
            { text: "app@10.1.1.1:5 (connection 77, open for 400 s)" },
        ]);
        prepare(scene);
        expect((await scene.update()).output).toMatch(refusal);
        expect(scene.imitation.changes).toContain(`${B}: SET lock_wait_timeout=10`);
        expect(scene.imitation.whoGot(OPENS)).toEqual([]);
        expect(scene.api.record).toMatchObject({ primary: B, switchover: "" });
    });

    test.each([
        ["replicates from another server by the channel old.", [{ name: "old", state: "ON" }]],
        ["does not say whether it replicates", AWAY.failure],
    ])("does not begin if the primary %s", async (why, answer) => {
        const scene = ledByB();
        scene.imitation.on(B, /channel_name NOT IN/, answer);
        expect((await scene.update()).output).toContain(
            `REFUSED: leadership stays with ${B}, which ${why}`,
        );
        expect(scene.imitation.whoGot(/read_only/)).toEqual([]);
    });
});

describe("a lost primary", () => {
    function withoutC(loss: object = AWAY) {
        const scene = new MysqlScene("async", { ...FORMED, primary: C });
        scene.imitation.set(C, loss);
        return scene;
    }

    test.each([AWAY, WITHOUT_DATA])("is given up only if that is allowed: %#", async (loss) => {
        const scene = withoutC(loss);
        expect((await scene.update()).output).toContain(`quorum:allowChanges ["failover:${C}"]`);
        expect(scene.imitation.whoGot(OPENS)).toEqual([]);
    });

    test.each([
        [[C], false],
        [[C, B], true],
    ])(
        "is not replaced by a member that lacks another one's transactions, unless that one is named too: %j",
        async (givenUp, leads) => {
            const scene = withoutC();
            scene.imitation.set(B, { received: `${ID}:10` });
            const { output } = await scene.update({ ...TWO, givenUp });
            expect(scene.imitation.whoGot(OPENS)).toEqual(leads ? [A] : []);
            expect(output.includes(`quorum:allowChanges ["failover:${givenUp.join()},${B}"]`)).toBe(
                !leads,
            );
        },
    );

    test("is not replaced by a member that has lost its data, too", async () => {
        const scene = withoutC();
        scene.imitation.set(A, WITHOUT_DATA).set(B, AWAY);
        expect((await scene.update({ givenUp: [C] })).output).toContain(
            `REFUSED: ${A} does not have the data`,
        );
        expect(scene.imitation.whoGot(OPENS)).toEqual([]);
    });

    test.each([
        ["is still planned comes back by itself", [A, B, C], []],
        ["is no longer planned is retired", [A, B], [C]],
    ])("that %s, after its successor has applied its relay log", async (_, members, retired) => {
        const scene = withoutC();
        scene.imitation.set(A, { received: `${ID}:10` });
        expect((await scene.update({ members, givenUp: [C] })).hasSucceeded).toBe(true);
        // Its disk no longer counts.
        expect(scene.api.record.epoch!.members[C] ?? Infinity).toBeGreaterThan(0);
        expect(scene.imitation.get(A)).toMatchObject({
            executed: `${ID}:1-9,${ID}:10`,
            isReadOnly: false,
            source: undefined,
        });
        expect(scene.api.record).toMatchObject({ primary: A, members: [A, B], retired });
    });
});
