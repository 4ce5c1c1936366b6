// Members that are told to stop: their turns, and the removal of the whole database. The tests of each engine show how its members check
// one another. test/pods shows on pods that no row is lost.
import { rmSync } from "node:fs";
import { describe, expect, test, vi } from "vitest";
import { awaitStart, hasMissedItsStop, stop } from "../../../components/pod/agent/main.js";
import { closeIfRemoved } from "../../../components/pod/agent/removal.js";
import { awaitTurn, endTurn } from "../../../components/pod/agent/turns.js";
import type { AgentVerbs, TurnVerbs } from "../../../components/pod/agent/verbs.js";
import type { RecordValues } from "./api.js";
import { A, B, C, Scene } from "./scene.js";

const DELETED = { metadata: { deletionTimestamp: "2026-12-20T00:00:00Z" } };

/** Three members, of which the first one is told to stop. */
class Stopping extends Scene {
    public readonly first = this.member(A, {});
    /** The members that take part in the imitated database. */
    public readonly present: Set<string>;
    public readonly turns: TurnVerbs = { takingPart: () => Promise.resolve([...this.present]) };

    public constructor(record: RecordValues = {}, present: string[] = [A, B, C]) {
        super({ members: [A, B, C], ...record });
        this.present = new Set(present);
        this.first.noteStopping();
    }

    /** How the wait has ended, after how many seconds, and who has the turn then. */
    public async wait(verbs: Partial<TurnVerbs> = {}) {
        const ending = await awaitTurn(this.first, { ...this.turns, ...verbs });
        return [ending, this.clock.now(), this.api.record.turn];
    }
}

test("three members that are told to stop at once stop one by one, each when the previous one takes part again", async () => {
    const scene = new Stopping();
    const events: string[] = [];
    const restart = async (name: string) => {
        const member = scene.member(name, {});
        await awaitTurn(member, scene.turns);
        events.push(`${name} stops`);
        // The member still serves for a moment, and starts before it takes part.
        await scene.clock.sleep(3);
        scene.present.delete(name);
        await scene.clock.sleep(3);
        await endTurn(member, await member.readRecord());
        await scene.clock.sleep(3);
        scene.present.add(name);
        events.push(`${name} is back`);
    };
    await Promise.all([A, B, C].map(restart));
    const order = events.filter((_, at) => at % 2 === 0).map((event) => event.split(" ")[0]!);
    expect(events).toEqual(order.flatMap((name) => [`${name} stops`, `${name} is back`]));
    expect(scene.api.record.turn).toBe("");
});

test("a single restart takes three requests, and no wait", async () => {
    const scene = new Stopping();
    expect(await scene.wait()).toEqual(["has it", 0, A]);
    expect(scene.api.requests).toEqual([
        "GET endpointslices/orders-write",
        `GET statefulsets/${A}`,
        "PATCH endpointslices/orders-write",
    ]);
});

test.each<[string, RecordValues, string[]]>([
    [`${C} takes part`, {}, [A, B]],
    [`${B} has started again`, { turn: B }, [A, B, C]],
])("a member waits three minutes at most until %s", async (event, record, present) => {
    const scene = new Stopping(record, present);
    // It takes the turn, so that no other member waits for one that does not end.
    expect(await scene.wait()).toEqual(["gave up", 180, A]);
    expect(scene.lines).toEqual([
        `${A} goes on until ${event}`,
        `${A} has waited for 180 seconds, and stops`,
    ]);
});

describe("a member stops at once, and takes no turn,", () => {
    test.each<[string, RecordValues, string[]]>([
        ["if it is alone", { members: [A] }, [A]],
        ["if it leaves", { members: [B, C], leaving: [A] }, [A]],
        ["if it does not take part itself", {}, [B]],
    ])("%s", async (_, record, present) => {
        expect(await new Stopping(record, present).wait()).toEqual(["needs none", 0, ""]);
    });

    test("if there is no API server", async () => {
        const scene = new Stopping({}, [A]);
        scene.api.isAway = true;
        expect(await scene.wait()).toEqual(["gave up", 0, ""]);
    });

    test.each<[string, (scene: Scene) => unknown]>([
        ["its StatefulSet is being deleted", ({ api }) => api.put("statefulsets", A, DELETED)],
        ["its StatefulSet is gone", ({ api }) => api.remove("statefulsets", A)],
        [
            "it is scaled to zero",
            ({ api }) => api.put("statefulsets", A, { spec: { replicas: 0 } }),
        ],
        ["the database is closed", ({ api }) => api.setRecord({ closing: "3" })],
    ])("if nothing starts it again: %s", async (_, change) => {
        const scene = new Stopping({}, [A]);
        change(scene);
        expect(await scene.wait()).toEqual(["ends", 0, ""]);
    });
});

test.each([
    ["for a moment does not end", 5, ["has it", 8, A]],
    ["for good ends", 1000, ["gave up", 11, ""]],
])("an API server that is away %s a wait", async (_, back, ending) => {
    const scene = new Stopping({}, [A, B]);
    scene.clock.after(1.5, () => (scene.api.isAway = true));
    scene.clock.after(back, () => (scene.api.isAway = false));
    if (back < 8) scene.clock.after(7.5, () => scene.present.add(C));
    expect(await scene.wait()).toEqual(ending);
});

test("a member that loses its leader while it waits goes on waiting", async () => {
    const scene = new Stopping({}, [A, B]);
    scene.clock.after(2.5, () => scene.present.clear());
    scene.clock.after(6.5, () => [A, B, C].map((each) => scene.present.add(each)));
    expect(await scene.wait()).toEqual(["has it", 7, A]);
});

test("the turn of a retired member does not count", async () => {
    const scene = new Stopping({ turn: "orders-a-1", retired: ["orders-a-1"] });
    expect(await scene.wait()).toEqual(["has it", 0, A]);
});

test("a member waits until the others have copies of its data, and does not trust an answer from just after an absence", async () => {
    const scene = new Stopping({}, [A, B]);
    scene.clock.after(29.5, () => scene.present.add(C));
    const isSpared = () =>
        scene.clock.now() <= 60 ? Promise.reject(new Error("no answer")) : Promise.resolve(true);
    expect(await scene.wait({ isSpared, settlingSeconds: 20 })).toEqual(["has it", 80, A]);
    expect(scene.lines).toEqual([
        `${A} goes on until ${C} takes part`,
        `${A} goes on until the others have copies of what it holds`,
    ]);
});

test.each([
    [A, ""],
    [B, B],
])(
    "a starting member gives back only its own turn, even if the record changes meanwhile: %s",
    async (turn, after) => {
        const scene = new Stopping({ turn });
        scene.api.before = ({ method }) => {
            if (method === "PATCH") scene.api.setRecord({ full: [C] });
            return undefined;
        };
        await endTurn(scene.first, scene.api.record);
        expect(scene.api.record.turn).toBe(after);
    },
);

describe("the engine's steps before a stop", () => {
    const verbsIn = ({ turns }: Stopping) =>
        ({
            start: () => Promise.resolve([]),
            observe: () => Promise.reject(new Error("not asked")),
            turns,
            prepareStop: () => Promise.reject(new Error("the pooler does not answer")),
            stop: vi.fn(() => Promise.resolve()),
        }) satisfies AgentVerbs;

    test.each([
        ["restart", ""],
        ["end", "3"],
    ])("learn why it stops, also if an earlier step has failed: %s", async (why, closing) => {
        const scene = new Stopping({ closing });
        const verbs = verbsIn(scene);
        await stop(scene.first, verbs);
        expect(verbs.stop.mock.calls).toEqual([[why]]);
        expect(scene.lines).toEqual(["before its stop: the pooler does not answer"]);
    });

    test.each([
        [2, 10],
        [60, 60],
    ])("leave a server the time to handle SIGTERM: told after %d s, at %d s", async (told, at) => {
        const scene = new Stopping();
        const verbs = verbsIn(scene);
        rmSync(`${scene.pod.paths.run}/stopping`);
        await awaitStart(scene.first, verbs);
        await scene.clock.sleep(told);
        await stop(scene.first, verbs);
        expect(scene.clock.now()).toBe(at);
    });

    test("wait for no turn in a container without a server, which the others may need", async () => {
        const scene = new Stopping({ turn: B }, []);
        const verbs = verbsIn(scene);
        expect(await awaitStart(scene.first, verbs)).toBeUndefined();
        await stop(scene.first, verbs);
        expect([scene.clock.now(), scene.api.record.turn]).toEqual([0, B]);
    });

    test("do not touch the next server, if the container has restarted during the wait", async () => {
        const scene = new Stopping({}, [A, B]);
        const verbs = verbsIn(scene);
        scene.clock.after(5, () => {
            rmSync(`${scene.pod.paths.run}/stopping`);
            scene.present.add(C);
        });
        await stop(scene.first, verbs);
        expect(verbs.stop).not.toHaveBeenCalled();
        expect(scene.api.record.turn).toBe("");
    });
});

test.each([
    ["ends in a deleted pod without a database's container", DELETED, {}, true],
    ["ends in a pod that was deleted by force", undefined, {}, true],
    ["stays for the stop of the database's container", DELETED, { started: "1" }, false],
    ["stays in a pod that is not deleted", {}, {}, false],
])("an agent %s", async (_, own, files, ends) => {
    const scene = new Scene().mount("run", files);
    if (own) scene.api.put("pods", `${A}-0`, own);
    expect(await hasMissedItsStop(scene.member(A, {}))).toBe(ends);
});

describe("the database is closed for writes", () => {
    const open = () => {
        const scene = new Stopping({ address: "10.0.0.1" });
        scene.api.put("cronjobs", "orders-client");
        return scene;
    };

    test("once, by the first member that sees it being removed", async () => {
        const scene = open();
        scene.api.put("statefulsets", A, DELETED);
        scene.api.remove("cronjobs", "orders-client");
        const closed = await closeIfRemoved(scene.first);
        expect(closed).toMatchObject({
            address: "",
            closing: expect.stringMatching(/^\d{10}$/) as string,
        });
        expect(await closeIfRemoved(scene.member(B, {}))).toEqual(closed);
    });

    test.each<[string, (scene: Scene) => unknown]>([
        ["a member is retired", ({ api }) => api.put("statefulsets", A, DELETED)],
        [
            "only the client's CronJob is deleted",
            ({ api }) => api.remove("cronjobs", "orders-client"),
        ],
        [
            "the question for the CronJob is refused",
            ({ api }) => {
                api.put("statefulsets", A, DELETED);
                api.before = ({ kind }) =>
                    kind === "cronjobs" ? { status: 403, body: {} } : undefined;
            },
        ],
    ])("never when %s", async (_, change) => {
        const scene = open();
        change(scene);
        expect(await closeIfRemoved(scene.first)).toBeUndefined();
        expect(scene.api.record).toMatchObject({ address: "10.0.0.1", closing: "" });
    });
});
