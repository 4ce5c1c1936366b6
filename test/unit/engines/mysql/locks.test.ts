// Clients' locks on a replica, with imitated servers. test/pods/steps/group-faults.ts shows that a real server names the sessions.
import { describe, expect, test } from "vitest";
import { Rounds } from "../../../../components/engines/mysql/pod/agent/rounds.js";
import { stop } from "../../../../components/engines/mysql/pod/agent/stop.js";
import { agentVerbs } from "../../../../components/engines/mysql/pod/agent/verbs.js";
import { A, B, C } from "../../pod/scene.js";
import { FORMED, KINDS, MysqlScene } from "./scene.js";
import { AWAY, serverError } from "./servers-imitation.js";

const LOCKS = /AS stopsApplier/;
const HOLDS = { id: 7, client: "app@10.1.1.1", stopsApplier: 0 };
const BLOCKS = { ...HOLDS, id: 8, stopsApplier: 1 };
const TOO_NEW = serverError(
    3910,
    "The appointed primary member has a version that is greater than the one of some of the members in the group.",
);

const killsIn = ({ imitation }: MysqlScene) =>
    imitation.changes.filter((line) => line.includes("KILL"));

describe("the primary of a group that stops", () => {
    test.each<[string, (scene: MysqlScene) => unknown, string]>([
        ["is a little behind", ({ imitation }) => imitation.set(B, { secondsBehind: 1 }), B],
        ["is far behind", ({ imitation }) => imitation.set(B, { secondsBehind: 5 }), C],
        ["is locked", ({ imitation }) => imitation.on(B, LOCKS, [HOLDS]), C],
        ["is locked like all others", ({ imitation }) => imitation.on("*", LOCKS, [HOLDS]), B],
        [
            "is locked, and the other one has a higher version",
            ({ imitation }) =>
                imitation.on(B, LOCKS, [HOLDS]).on(A, new RegExp(`set_as_primary.'${C}`), TOO_NEW),
            B,
        ],
        [
            "has just begun to repeat a schema change",
            ({ imitation }) => imitation.on(B, /AS verb/, [{ verb: "repeats", object: "app.big" }]),
            C,
        ],
        ["has a full disk", ({ api }) => api.setRecord({ full: [B] }), C],
        ["does not answer", ({ imitation }) => imitation.set(B, AWAY), C],
        [
            "does not answer like all others",
            ({ imitation }) => imitation.set(B, AWAY).set(C, AWAY),
            B,
        ],
    ])("chooses its successor if the preferred member %s", async (_, harm, primary) => {
        const scene = new MysqlScene("group", { ...FORMED, preferred: B });
        scene.imitation.on(
            A,
            /ORDER BY member_host = /,
            [B, C].map((id) => ({ id, host: `${id}.shop` })),
        );
        harm(scene);
        await stop(scene.ownServer(), "restart");
        expect([scene.api.record.primary, killsIn(scene)]).toEqual([primary, []]);
    });
});

describe("the membership job", () => {
    test.each(KINDS)(
        "moves no leadership to a locked member, and names the session (%s)",
        async (kind) => {
            const scene = new MysqlScene(kind, { ...FORMED, primary: B });
            scene.imitation.on(A, LOCKS, [HOLDS]);
            expect((await scene.update()).output).toContain(
                `REFUSED: leadership stays with ${B}, because clients hold locks on ${A} that would block writes: app@10.1.1.1 (connection 7).`,
            );
            expect([scene.imitation.get(B).isReadOnly, killsIn(scene)]).toEqual([false, []]);
        },
    );

    test.each(KINDS)("moves no leadership to a member that is far behind (%s)", async (kind) => {
        const scene = new MysqlScene(kind, { ...FORMED, primary: B });
        scene.imitation.set(A, { secondsBehind: 31 });
        expect((await scene.update()).output).toMatch(
            new RegExp(`REFUSED: .*${A} (has not caught up|is 31 s behind)`),
        );
    });

    test("sees a lock that a client takes while an asynchronous successor catches up", async () => {
        const scene = new MysqlScene("async", { ...FORMED, primary: B });
        let looks = 0;
        scene.imitation.on(A, LOCKS, () => (looks++ === 0 ? [] : [HOLDS]));
        expect((await scene.update()).output).toContain(`REFUSED: leadership stays with ${B}`);
        expect(scene.api.record).toMatchObject({ primary: B, switchover: "" });
    });

    test("ends the sessions that lock the successor of a lost asynchronous primary", async () => {
        const scene = new MysqlScene("async", { ...FORMED, primary: C });
        scene.imitation.set(C, AWAY).on("*", LOCKS, [BLOCKS]);
        expect((await scene.update({ givenUp: [C] })).hasSucceeded).toBe(true);
        expect(killsIn(scene)).toEqual([`${A}: KILL 8`]);
    });
});

describe("the agent of a group's member", () => {
    /** Runs a round in each of the next seconds, while these sessions hold locks. */
    function agentIn(scene: MysqlScene) {
        const rounds = new Rounds(scene.ownServer());
        return async (seconds: number, ...blockers: object[]) => {
            scene.imitation.on(A, LOCKS, blockers);
            for (let second = 0; second < seconds; second++) {
                await rounds.next();
                await scene.clock.sleep(1);
            }
            return killsIn(scene);
        };
    }

    test("ends the sessions that still block it 3 s after its election, and no later ones", async () => {
        const scene = new MysqlScene("group", { ...FORMED, primary: B });
        const run = agentIn(scene);
        expect(await run(10, HOLDS, BLOCKS)).toEqual([]);
        scene.letLead(A);
        expect(await run(3, HOLDS, BLOCKS)).toEqual([]);
        const ended = [`${A}: KILL 7`, `${A}: KILL 8`];
        expect(await run(1, HOLDS, BLOCKS, { ...HOLDS, id: 9 })).toEqual(ended);
        expect(await run(20, { ...HOLDS, id: 9 })).toEqual(ended);
    });

    test.each([
        ["a replica, which may be elected", B, 9, 0.3],
        ["a primary that sessions may still block", A, 2, 0.3],
        ["the primary", A, 9, 1],
    ])("at rest beside %s looks again in time", async (_, primary, age, seconds) => {
        const scene = new MysqlScene("group", { ...FORMED, primary });
        const rounds = new Rounds(scene.ownServer());
        scene.imitation.on(A, LOCKS, []);
        for (let second = 0; second < age; second++) {
            await rounds.next();
            await scene.clock.sleep(1);
        }
        await rounds.next();
        expect(await rounds.next()).toBe(seconds);
    });

    test("that starts beside a primary ends only a session that replication waits for", async () => {
        expect(await agentIn(new MysqlScene("group"))(4, HOLDS, BLOCKS)).toEqual([`${A}: KILL 8`]);
    });

    test("watches a new primary until it has applied its backlog", async () => {
        const scene = new MysqlScene("group");
        const run = agentIn(scene);
        scene.imitation.set(A, { secondsBehind: 20 });
        await run(9);
        expect(await run(4, BLOCKS)).toEqual([`${A}: KILL 8`]);
        scene.imitation.set(A, { secondsBehind: 0 });
        await run(4);
        expect(await run(10, BLOCKS)).toHaveLength(1);
    });
});

describe("a replica", () => {
    async function replica(secondsBehind: number, locks: object[] | Error) {
        const scene = new MysqlScene("group", { ...FORMED, primary: B });
        scene.folder("disk");
        scene.imitation.set(A, { secondsBehind }).on(A, LOCKS, locks);
        const verbs = agentVerbs(scene.ownServer());
        const seen = await verbs.observe();
        return { seen, search: () => verbs.obstacles!(seen) };
    }

    test.each([
        [0, []],
        [1, [`replication on ${A} waits for a lock of app@10.1.1.1 (connection 8)`]],
    ])("that is %i s behind finds %j", async (secondsBehind, expected) => {
        const { search } = await replica(secondsBehind, [HOLDS, BLOCKS]);
        expect((await search()).map(({ what }) => what)).toEqual(expected);
    });

    test("that lags is observed although the query for locks fails", async () => {
        const { seen, search } = await replica(20, new Error("no answer"));
        expect(seen).toMatchObject({ role: "replica", counts: true, lagSeconds: 20 });
        await expect(search()).rejects.toThrow("no answer");
    });
});
