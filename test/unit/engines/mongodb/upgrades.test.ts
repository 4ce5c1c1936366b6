// MongoDB's check before a restart, and the end of an upgrade, with an imitated replica set.
import { describe, expect, test } from "vitest";
import { A, B, C } from "../../pod/scene.js";
import { MongoScene, THREE } from "./scene.js";
import { driverError, serverError } from "./transcript.js";

describe("before members are restarted", () => {
    const cluster = () => new MongoScene(THREE, { first: C });

    test("the first member to be restarted may be away", async () => {
        const scene = cluster();
        scene.set.states[C] = "DOWN";
        expect((await scene.upgradeCheck()).hasSucceeded).toBe(true);
    });
    test("the job waits for any other member that is away, and then names it", async () => {
        const scene = cluster();
        scene.set.states[B] = "DOWN";
        expect((await scene.upgradeCheck()).output).toMatch(
            /REFUSED: .* away: orders-b-0 \(is not PRIMARY or SECONDARY\).*\["membersAway:orders-b-0"\]/,
        );
        expect(scene.clock.now()).toBe(120);
        expect((await scene.upgradeCheck([B])).hasSucceeded).toBe(true);
    });
    test("a member that comes back in time is no reason to refuse", async () => {
        const scene = cluster();
        scene.set.states[B] = "DOWN";
        scene.clock.after(100, () => (scene.set.states[B] = "SECONDARY"));
        expect((await scene.upgradeCheck()).hasSucceeded).toBe(true);
    });
    test("a secondary that is far behind is named", async () => {
        const scene = cluster();
        scene.set.optimes[B] = { t: 10, i: 1 };
        expect((await scene.upgradeCheck()).output).toMatch(
            /REFUSED: .*orders-b-0 \(is 90 s behind the primary\)/,
        );
    });
    test("an index build is awaited", async () => {
        const scene = cluster();
        scene.set.operations = [{ ns: "app.orders", progress: { done: 1, total: 4 } }];
        scene.clock.after(200, () => (scene.set.operations = []));
        const { hasSucceeded, output } = await scene.upgradeCheck();
        expect(output).toContain(`${B} builds an index of app.orders (25 % done)`);
        expect([hasSucceeded, scene.clock.now() >= 200]).toEqual([true, true]);
    });
    test.each([
        [[], 120, false],
        [[B], 120, false],
        [THREE, 30, true],
        [["*"], 120, false],
    ])(
        "without a primary, and with %j allowed to be away, the job waits for %i s and goes on: %s",
        async (allowed, seconds, goesOn) => {
            const scene = cluster();
            scene.set.primary = undefined;
            const { hasSucceeded, output } = await scene.upgradeCheck(allowed);
            expect([hasSucceeded, scene.clock.now()]).toEqual([goesOn, seconds]);
            expect(output).toContain(
                "no member is primary, so the feature compatibility version of the data is unknown",
            );
        },
    );
    test.each([
        ["6.0", "An upgrade was never finalized"],
        ["8.3", "8.3 is finalized, and Quorum has no way back"],
    ])("data of %s is refused, whoever may be away", async (version, advice) => {
        const scene = cluster();
        scene.set.compatibility = version;
        expect((await scene.upgradeCheck(THREE)).output).toContain(
            `REFUSED: the feature compatibility version is ${version}, and servers of 8.0 start only on 8.0 or 7.0. ${advice}`,
        );
    });
});

describe("an upgrade", () => {
    const finalized = async (
        prepare: (scene: MongoScene) => unknown,
        members: string[] = THREE,
    ) => {
        const scene = new MongoScene(members);
        scene.set.compatibility = "7.0";
        prepare(scene);
        const { output } = await scene.membership({ finalize: "8.0" });
        return { output, version: scene.set.compatibility };
    };
    test("is finalized before the job waits for a member", async () => {
        const { output, version } = await finalized(() => undefined, [A, B]);
        expect(output).toContain(`REFUSED: ${C} does not take part`);
        expect(version).toBe("8.0");
    });
    test.each([serverError(18, "Authentication failed"), driverError()])(
        "is not finalized while a member is away, or knows no user yet: %s",
        async (error) => {
            const { output, version } = await finalized(({ set }) => set.once("buildInfo", error));
            expect(output).toContain(
                `REFUSED: ${A} does not answer, so its release is unknown (${error.message}).`,
            );
            expect(version).toBe("7.0");
        },
    );
    test("is not finalized while a member runs the older series", async () => {
        const { output, version } = await finalized(({ set }) =>
            set.once("buildInfo", { version: "7.0.34" }),
        );
        expect(output).toContain(`REFUSED: ${A} runs 7.0, and quorum:finalizeUpgrade is 8.0`);
        expect(version).toBe("7.0");
    });
    test("is never finalized backwards", async () => {
        expect((await finalized(({ set }) => (set.compatibility = "8.3"))).version).toBe("8.3");
    });
});
