// The removal of a database: `pulumi destroy` closes it before its members stop, and a later stack takes over its disks.
import { describe, expect, test } from "vitest";
import { agentVerbs } from "../../../../components/engines/mysql/pod/agent/verbs.js";
import { MARK } from "../../../../components/engines/mysql/pod/transactions.js";
import { stop } from "../../../../components/pod/agent/main.js";
import { A, B, C } from "../../pod/scene.js";
import { diskOf, GIVEN_UP } from "../../pod/stamps.js";
import { ID } from "./given.js";
import { CLOSED, FORMED, type Kind, KINDS, MysqlScene } from "./scene.js";
import {
    AWAY,
    type ImitatedServer,
    serverError,
    STARTED,
    WITHOUT_DATA,
} from "./servers-imitation.js";

const CLOSING = { ...FORMED, primary: B, closing: "3" };
const OPENED = `${ID}:1-9,${MARK}:6-8`;
const MARKS_OPEN = new RegExp(`gtid_next='${MARK}:8'`);

describe("a member that stops while the whole database is removed", () => {
    async function stopIn(scene: MysqlScene) {
        const own = scene.ownServer();
        await stop(own.member, agentVerbs(own));
        return scene.imitation.changes.filter((line) =>
            /read_only|gtid_next='c|STOP|RESET|KILL/.test(line),
        );
    }

    test("closes the primary and marks its data, and then all members leave their group, the primary last", async () => {
        const scene = new MysqlScene("group", CLOSING);
        expect(await stopIn(scene)).toEqual([
            `${B}: SET GLOBAL super_read_only=ON`,
            // The number comes from the record, so every member writes the same one.
            `${B}: SET gtid_next='${MARK}:7'`,
            ...[A, C, B].map((member) => `${member}: STOP GROUP_REPLICATION`),
        ]);
        expect(scene.output).toContain("every member that answers has all transactions");
    });

    test("writes a mark after the last one, whatever the clock says", async () => {
        const scene = new MysqlScene("group", CLOSING).setAll({ executed: `${MARK}:19-20` });
        expect(await stopIn(scene)).toContain(`${B}: SET gtid_next='${MARK}:21'`);
    });

    test("keeps every member in the group while one lacks transactions", async () => {
        const scene = new MysqlScene("group", CLOSING);
        scene.imitation.set(C, { isStuck: true });
        expect((await stopIn(scene)).join()).not.toContain("STOP");
        expect(scene.output).toContain(`${A} cannot wait any longer: it stops`);
        expect(scene.clock.now()).toBe(60);
    });

    test("keeps the primary in a group that another member has not left", async () => {
        const scene = new MysqlScene("group", CLOSING);
        scene.imitation.on(C, /STOP GROUP/, AWAY.failure);
        expect(await stopIn(scene)).not.toContain(`${B}: STOP GROUP_REPLICATION`);
    });

    test("cuts off clients whose transactions keep the primary open", async () => {
        const scene = new MysqlScene("async", CLOSING);
        scene.imitation
            .on(B, /performance_schema.processlist/, [{ Id: 41, User: "app", Command: "Query" }])
            .on(B, /super_read_only=ON/, () => {
                if (scene.imitation.whoGot(/KILL/).length === 0)
                    throw serverError(1205, "Lock wait timeout");
                return undefined;
            });
        const changes = await stopIn(scene);
        expect(
            changes.filter((line) => line.startsWith(B)).map((line) => line.slice(B.length + 2)),
        ).toEqual([
            ...["SET GLOBAL super_read_only=ON", "KILL 41", "SET GLOBAL super_read_only=ON"],
            `SET gtid_next='${MARK}:7'`,
        ]);
        expect(scene.imitation.whoGot(/RESET REPLICA ALL/)).toEqual([A, C]);
    });

    test.each([/XA RECOVER/, /xa_state/])(
        "writes no mark while %s finds an XA transaction",
        async (query) => {
            const scene = new MysqlScene("async", CLOSING);
            scene.imitation.on(B, query, [{ data: "0x78" }]);
            expect((await stopIn(scene)).join()).not.toContain("gtid_next");
        },
    );

    test("stops even if no member answers", async () => {
        const scene = new MysqlScene("async", CLOSING).setAll(AWAY);
        await stopIn(scene);
        expect(scene.output).toContain(`${A} cannot wait any longer: it stops`);
        expect(scene.clock.now()).toBe(10);
    });
});

describe("an update after an interrupted removal", () => {
    function interrupted(kind: Kind, ...away: string[]) {
        const scene = new MysqlScene(kind, CLOSING).setAll(STARTED, { executed: CLOSED });
        for (const member of away) scene.imitation.set(member, AWAY);
        return scene;
    }
    const opens = async (scene: MysqlScene, plan = {}) => {
        await scene.update({ primary: B, mayLeave: [A, B, C], ...plan });
        return scene.api.record.closing === "";
    };

    describe.each(KINDS)("%s", (kind) => {
        test("marks each member that answers as opened", async () => {
            const scene = interrupted(kind, A);
            // A group that has stopped needs the mark on every member.
            expect(await opens(scene)).toBe(kind === "async");
            expect(scene.imitation.whoGot(MARKS_OPEN)).toEqual([B, C]);
            expect(await opens(interrupted(kind))).toBe(true);
        });

        test("keeps it closed while most members have the closing mark", async () => {
            const scene = interrupted(kind, A, C);
            expect(await opens(scene)).toBe(false);
            expect(scene.output).toContain(
                `REFUSED: the database stays closed: too few members answer, not ${A} ${C}`,
            );
            expect(await opens(interrupted(kind, A, C), { givenUp: [A, C] })).toBe(true);
        });

        test("needs half of the members that stay", async () => {
            expect(await opens(interrupted(kind, B), { members: [B] })).toBe(false);
        });

        test("counts a newcomer that may have data, and no empty member", async () => {
            const scene = interrupted(kind, A);
            scene.imitation.set(C, WITHOUT_DATA);
            expect(await opens(scene, { members: [A, B, C, "orders-a-1"] })).toBe(false);
        });
    });

    test("marks the primary of a running group, and the members that have left it", async () => {
        const scene = interrupted("group").letLead(B);
        scene.imitation.set(C, STARTED);
        expect(await opens(scene)).toBe(true);
        expect(scene.imitation.whoGot(MARKS_OPEN)).toEqual([B, C]);
    });
});

describe("a stack that takes over the data of an earlier one", () => {
    /** A server, or its executed transactions. `undefined` does not answer. */
    type Disk = string | Partial<ImitatedServer> | undefined;
    const [OLD, NEWER] = [`${ID}:1-9`, `${ID}:1-12`];

    async function adopt(disks: readonly Disk[], givenUp: string[] = [], record = {}) {
        const scene = new MysqlScene("group", record);
        for (const [at, member] of [A, B, C].entries()) {
            const disk = disks[at] ?? AWAY;
            scene.imitation.set(member, typeof disk === "string" ? { executed: disk } : disk);
        }
        const { output } = await scene.update({ adopt: true, givenUp });
        return {
            scene,
            output,
            leaders: scene.imitation.whoGot(/bootstrap_group=ON/),
            members: scene.api.record.members,
        };
    }

    test("is led by the member that has all of it", async () => {
        const { scene, leaders } = await adopt([OLD, NEWER, WITHOUT_DATA], [], { forming: A });
        expect(leaders).toEqual([B]);
        expect(scene.imitation.changes).toContain(
            `${B}: SET GLOBAL group_replication_group_name='${ID}'`,
        );
        expect(scene.api.record).toMatchObject({
            clusterId: ID,
            members: [A, B],
            primary: B,
            bootstrap: "",
        });
    });

    test.each([
        [[], []],
        [[A], [B]],
        [[B], [A]],
    ])("adopts diverged members only if one is given up: %j", async (givenUp, expected) => {
        const { leaders, output } = await adopt(
            [`${OLD},a:1`, `${OLD},b:1`, WITHOUT_DATA],
            givenUp,
        );
        expect(leaders).toEqual(expected);
        expect(output.includes(`REFUSED: ${A} and ${B} each have transactions`)).toBe(
            givenUp.length === 0,
        );
    });

    test("is not led by a member that an earlier failover has given up, although it seems to be ahead", async () => {
        const disks = { [A]: diskOf(A), [B]: diskOf(B, GIVEN_UP), [C]: diskOf(C, GIVEN_UP) };
        const { scene, ...result } = await adopt([NEWER, OLD, OLD], [], { disks });
        expect(result.leaders).toEqual([B]);
        expect(scene.api.record.epoch?.members[A]).toBe(GIVEN_UP.number);
    });

    test("does not take silent members for empty ones", async () => {
        const { leaders, output } = await adopt([WITHOUT_DATA, undefined, undefined]);
        expect([leaders, output]).toEqual([[], expect.stringContaining(`${B} does not answer`)]);
    });

    test("refuses the data of two clusters", async () => {
        const { leaders, output } = await adopt([OLD, OLD, { cluster: "other" }]);
        expect(output).toContain(
            `REFUSED: ${C} holds data of cluster other, and another one that of ${ID}. Remove the data that is not wanted from the disks.`,
        );
        expect(leaders).toEqual([]);
    });

    test("does not wait for a member if the others have the mark, which they change before the first write", async () => {
        const { scene, members } = await adopt([undefined, CLOSED, CLOSED]);
        expect(scene.imitation.whoGot(/gtid_next='.*:8'|bootstrap_group=ON/)).toEqual([B, C, B]);
        expect(members).toEqual([B, C]);
    });

    test("opens a member whose closing mark is still in its relay log", async () => {
        const earlier = { executed: `${ID}:1-8,${MARK}:6`, received: `${ID}:9,${MARK}:7` };
        const { scene, leaders } = await adopt([earlier, CLOSED, earlier]);
        expect(scene.imitation.whoGot(/gtid_next='.*:8'|bootstrap_group=ON/)).toEqual([A, B, C, A]);
        expect(leaders).toEqual([A]);
    });

    test.each([
        ["no member has the mark", OLD, OLD],
        ["the data was written to after the mark", OPENED, OPENED],
        ["one of them has an older mark", CLOSED, `${MARK}:5`],
        ["only one of three answers", CLOSED, undefined],
    ])("waits for every member if %s, and names the override", async (_, b, c) => {
        const { leaders, output } = await adopt([undefined, b, c]);
        expect(leaders).toEqual([]);
        expect(output).toMatch(/REFUSED: .*quorum:allowChanges \["failover:MEMBER"\]/);
    });

    test.each([
        ["lacks the mark of the others", CLOSED, []],
        ["is given up", OLD, [A]],
    ])("does not keep the data of a member that %s", async (_, others, givenUp) => {
        expect(await adopt([OLD, others, others], givenUp)).toMatchObject({
            leaders: [B],
            members: [B, C],
        });
    });

    test.each([
        ["lacks the mark", CLOSED, [], "each have transactions"],
        ["is given up", OLD, [A], `${A} is given up, but`],
    ])("does not discard newer data of a member that %s", async (_, others, givenUp, refusal) => {
        const { leaders, output } = await adopt([NEWER, others, others], givenUp);
        expect(output).toContain(refusal);
        expect(leaders).toEqual([]);
    });

    test("does not count the marks of members that are given up", async () => {
        expect((await adopt([NEWER, CLOSED, CLOSED], [B, C])).leaders).toEqual([A]);
    });

    test("goes on without a member that is given up", async () => {
        expect((await adopt([undefined, OLD, OLD], [A])).leaders).toEqual([B]);
    });

    test("goes on with the leader that an interrupted job has chosen and marked", async () => {
        expect(
            (await adopt([undefined, OPENED, CLOSED], [], { forming: A, bootstrap: B })).leaders,
        ).toEqual([B]);
    });

    test("starts no second group if an interrupted job has started one", async () => {
        const leads = { state: "ONLINE", isPrimary: true, isReadOnly: false } as const;
        const { scene, leaders } = await adopt([OLD, leads, OLD], [], { forming: A });
        expect(leaders).toEqual([]);
        expect(scene.api.record).toMatchObject({ clusterId: ID, primary: B });
    });
});
