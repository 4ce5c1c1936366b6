// How MongoDB's membership job retires members, with an imitated replica set.
import { describe, expect, test } from "vitest";
import { A, B, C } from "../../pod/scene.js";
import { MongoScene, THREE } from "./scene.js";
import { serverError } from "./transcript.js";

const [D, E] = ["orders-a-1", "orders-b-1"];
const [FOUR, FIVE] = [
    [...THREE, D],
    [...THREE, D, E],
];

test("members give up one vote at a time, are removed together, and their pods are stopped before their claims are deleted", async () => {
    // The set has one member that the record does not list: a job added it to the set, and died.
    const scene = new MongoScene(FIVE, { members: FOUR });
    const { output } = await scene.membership({ deletesClaims: true });
    expect(scene.set.steps).toEqual(["11101", "11100", "111"]);
    expect(output).toContain(
        [
            `${D} no longer votes`,
            `${E} no longer votes`,
            "left to copy elsewhere: nothing",
            `verified, every member that stays has all that is on ${D}, ${E}`,
            `removed from the replica set: ${D}, ${E}`,
            `verified, the members are ${THREE.join(", ")}`,
        ].join("\n"),
    );
    expect(scene.deleted).toEqual(
        [D, E].flatMap((name) => [`pods/${name}-0`, `persistentvolumeclaims/${name}`]),
    );
    expect(scene.api.record).toMatchObject({ members: THREE, leaving: [], retired: [D, E] });
});

test("a member that has left the set already needs no reconfiguration", async () => {
    const scene = new MongoScene(THREE, { members: FOUR });
    await scene.membership();
    expect([scene.set.steps, scene.api.record.retired]).toEqual([[], [D]]);
});

test("a member that leaves is owed no vote any more", async () => {
    const scene = new MongoScene(FOUR);
    scene.set.owe(D).optimes[B] = { t: 95, i: 1 };
    await scene.membership();
    expect(scene.set.members[3]!.tags).toEqual({ zone: "a" });
});

test("no claim is deleted while a member that stays is lost", async () => {
    const scene = new MongoScene(FOUR);
    const { before } = scene.api;
    scene.api.before = (request) => {
        if (request.method === "DELETE") scene.set.states[B] = "STARTUP2";
        return before(request);
    };
    expect((await scene.membership({ deletesClaims: true })).output).toContain(
        `REFUSED: ${B} does not take part any more`,
    );
    expect(scene.deleted).toEqual([`pods/${D}-0`]);
});

test("half of the members leave only if that is allowed, and the job refuses before any command", async () => {
    const scene = new MongoScene(FOUR);
    expect((await scene.membership({ members: [A, B] })).output).toContain(
        "REFUSED: 2 of the cluster's 4 members are not in the plan",
    );
    expect(scene.set.asked("hello")).toEqual([]);
});

test("a member that has become primary meanwhile does not leave", async () => {
    const scene = new MongoScene(FOUR);
    scene.api.before = () => {
        if (scene.output.includes(`${A} leads`)) scene.set.primary = D;
        return undefined;
    };
    expect((await scene.membership()).output).toContain(
        `REFUSED: ${D} leads: it cannot leave. Nothing was removed. Run pulumi up again: it moves the leadership first.`,
    );
    expect(scene.set.steps).toEqual([]);
});

describe("a member that is planned again while it leaves", () => {
    test("stays if it is in the set, and gets its vote back", async () => {
        const scene = new MongoScene(THREE, { members: [A, B], leaving: [C] }, [1, 1, 0]);
        await scene.membership();
        expect([scene.api.record.members, scene.deleted]).toEqual([THREE, []]);
        expect(scene.set.votes).toBe("111");
    });
    test.each([
        ["is out of the set", { leaving: [C] }],
        ["was retired", { retired: [C] }],
        ["was retired with the data of another cluster", { leaving: [C], found: { [C]: "y" } }],
    ])("starts with an empty disk if it %s", async (_, record) => {
        const scene = new MongoScene([A, B], record);
        scene.clock.after(10, () => (scene.set.states[C] = "OUTSIDE"));
        expect((await scene.membership()).output).toContain(
            `${C} was retired: it comes back with an empty disk`,
        );
        expect([scene.deleted, scene.set.votes]).toEqual([[`pods/${C}-0`], "111"]);
        expect(scene.api.record).toMatchObject({ members: THREE, leaving: [], retired: [] });
    });
});

describe("a retirement that fails gives the vote back", () => {
    test("when a server refuses a later step", async () => {
        const scene = new MongoScene(FOUR);
        scene.set.always("replSetGetStatus", () =>
            scene.set.votes === "1110" ? serverError(13, "not authorized") : undefined,
        );
        expect((await scene.membership()).output).toMatch(
            /orders-a-1 has its vote again\nREFUSED: .*not authorized/,
        );
        expect(scene.set.steps).toEqual(["1110", "1111"]);
    });
    test("when the next primary appears only after the job's time", async () => {
        const scene = new MongoScene(FOUR);
        const { set } = scene;
        set.always("replSetGetStatus", () => {
            if (set.votes === "1110") set.primary = undefined;
        });
        scene.clock.after(80, () => (set.primary = B));
        expect((await scene.membership()).hasSucceeded).toBe(false);
        expect(set.steps).toEqual(["1110", "1111"]);
    });
    test.each([
        ["5 s", { t: 95, i: 1 }],
        ["< 1 s", { t: 100, i: 0 }],
    ])("to each member when the others do not catch up: %s", async (behind, optime) => {
        const scene = new MongoScene(FIVE);
        scene.set.optimes[B] = optime;
        expect((await scene.membership()).output).toContain(
            `REFUSED: the members that stay have not caught up (${B} ${behind})`,
        );
        expect([scene.set.steps, scene.deleted]).toEqual([
            ["11101", "11100", "11110", "11111"],
            [],
        ]);
    });
});

describe("a removal that may be in force is not denied", () => {
    const failing = async (afterRemoval: (scene: MongoScene) => Error | undefined) => {
        const scene = new MongoScene(FOUR);
        scene.set.always("replSetReconfig", (command, target) => {
            scene.set.commands["replSetReconfig"]!(command, target);
            return (scene.set.members.length === 3 && afterRemoval(scene)) || {};
        });
        const { output } = await scene.membership();
        expect(output).not.toContain("Nothing was removed");
        expect(scene.deleted).toEqual([]);
        return output;
    };
    test("if no majority has it", async () => {
        const output = await failing(({ set }) => {
            set.isCommitted = false;
            return serverError(50, "Reconfig finished but failed to propagate to a majority");
        });
        expect(output).toContain(`REFUSED: ${D} may be out of the replica set already`);
    });
    test("if a member that stays is lost after it", async () => {
        expect(await failing(({ set }) => void (set.states[B] = "DOWN"))).toContain(
            `REFUSED: the replica set is without ${D}, and not every member that stays is up`,
        );
    });
});
