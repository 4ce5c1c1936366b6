// MongoDB's membership job, with an imitated replica set.
import { describe, expect, test } from "vitest";
import { mongodb, replicaSetOf } from "../../../../components/engines/mongodb/mongodb.js";
import {
    abstaining,
    reclaimingVote,
    type SetMember,
} from "../../../../components/engines/mongodb/pod/configuration.js";
import { given } from "../../given.js";
import { A, B, C } from "../../pod/scene.js";
import { hostOf, SET_ID } from "./imitation.js";
import { MongoScene, THREE } from "./scene.js";
import { driverError, serverError } from "./transcript.js";

const NO_CLUSTER = { clusterId: "", members: [] };

/** A cluster of an earlier release, whose preferred primary has priority 2. */
function older(): MongoScene {
    const scene = new MongoScene();
    scene.set.configure(A, { priority: 2 });
    return scene;
}

describe("an empty record", () => {
    test("is filled with the id of a running set and the members that are up", async () => {
        const scene = new MongoScene(THREE, NO_CLUSTER);
        scene.set.states[C] = "DOWN";
        scene.clock.after(5, () => (scene.set.states[C] = "SECONDARY"));
        const { hasSucceeded, output } = await scene.membership();
        expect(output).toContain(
            `the cluster ${SET_ID} exists already, but its record is empty: the record gets the members ${A} ${B}\n`,
        );
        expect(hasSucceeded).toBe(true);
        expect(scene.api.record).toMatchObject({ clusterId: SET_ID, members: THREE });
    });
    test("is not filled by a minority", async () => {
        const scene = new MongoScene(THREE, NO_CLUSTER);
        Object.assign(scene.set.states, { [B]: "DOWN", [C]: "DOWN" });
        expect((await scene.membership()).output).toContain(
            "REFUSED: a replica set runs that the cluster record does not know",
        );
        expect(scene.api.record).toMatchObject({ clusterId: "", forming: "" });
    });
    test("is not filled by a set of another stack", async () => {
        const scene = new MongoScene(THREE, NO_CLUSTER);
        scene.set.once("replSetGetConfig", serverError(18, "Authentication failed."));
        expect((await scene.membership()).output).toMatch(
            /REFUSED: .*orders-a-0 does not take this stack's password/,
        );
        expect(scene.api.record.clusterId).toBe("");
    });
    test("of a cluster that was stopped is filled from the members' disks", async () => {
        const scene = new MongoScene([], {
            ...NO_CLUSTER,
            wasFormed: true,
            found: { [B]: "x", [A]: "x" },
        });
        await scene.membership();
        expect(scene.api.record).toMatchObject({ clusterId: "x", members: [A, B] });
    });
    test("of a cluster that was stopped forms no second one", async () => {
        const scene = new MongoScene([], { ...NO_CLUSTER, wasFormed: true });
        expect((await scene.membership()).output).toContain(
            "REFUSED: a cluster exists already, and most members have not reported",
        );
        expect(scene.api.record).toMatchObject({ forming: "", isAdopting: true });
    });
    test("names the member that forms a cluster, if none runs", async () => {
        const scene = new MongoScene([], NO_CLUSTER);
        expect((await scene.membership()).output).toContain(
            `REFUSED: ${A} has not formed the cluster within 60 seconds`,
        );
        expect(scene.api.record.forming).toBe(A);
    });
});

test("members join the set that the first one has formed: without a vote, which they get one by one", async () => {
    const scene = new MongoScene([A], { forming: A, members: [] });
    Object.assign(scene.set.states, { [B]: "OUTSIDE", [C]: "OUTSIDE" });
    expect((await scene.membership()).hasSucceeded).toBe(true);
    expect(scene.set.steps).toEqual(["10", "100", "110", "111"]);
    expect(scene.set.members[2]).toEqual({
        _id: 2,
        host: hostOf(C),
        votes: 1,
        priority: 1,
        tags: { zone: "c" },
    });
    expect(scene.api.record).toMatchObject({ forming: "", members: THREE, preferred: A });
});

describe.each([
    ["hidden: true", { priority: 0, hidden: true }],
    ["secondaryDelaySecs: 60", { priority: 0, secondaryDelaySecs: 60 }],
    ["priority: 0", { priority: 0 }],
    ["hidden: true", { priority: 0, votes: 0, hidden: true }],
])("a member that was given %s by hand (%j)", (field, change) => {
    test("keeps that", async () => {
        const scene = older();
        scene.set.configure(C, change);
        expect((await scene.membership()).hasSucceeded).toBe(true);
        expect(scene.set.members).toMatchObject([{ priority: 1 }, { priority: 1 }, change]);
    });
    test("is refused as the preferred primary", async () => {
        const scene = new MongoScene();
        scene.set.configure(C, change);
        expect((await scene.membership({ primary: C })).output).toContain(
            `REFUSED: ${C} is the preferred primary, and cannot lead: rs.reconfig has given it ${field}.`,
        );
        expect(scene.set.asked("replSetReconfig")).toEqual([]);
    });
    test("keeps that when it has lost its disk and copied the data", () => {
        const before = new MongoScene().set.configure(C, change).members as SetMember[];
        const without = abstaining(C)(before, A)?.members ?? before;
        expect((reclaimingVote(C)(without, A)?.members ?? without)[2]).toEqual(before[2]);
    });
});

test("the application's user is made once, and its password is in no message", async () => {
    const scene = new MongoScene();
    scene.set.once("createUser", serverError(8000, "the-password-of-app is refused"));
    expect((await scene.membership()).output).toContain(
        "REFUSED: user app cannot be made: [password] is refused",
    );
    await scene.membership();
    await scene.membership();
    expect(scene.set.users).toEqual([
        { createUser: "app", pwd: "the-password-of-app", roles: ["readWrite", "dbAdmin"] },
    ]);
});

describe("the data of an earlier stack", () => {
    const found = { [A]: "x", [B]: "", [C]: "" };
    test("is taken over only if quorum:adopt is set", async () => {
        const scene = new MongoScene([], { ...NO_CLUSTER, found });
        expect((await scene.membership()).output).toContain(
            `REFUSED: ${A} holds data of cluster x, and this cluster was never formed. To take that data over set quorum:adopt to true.`,
        );
        await scene.membership({ adopt: true });
        expect(scene.api.record).toMatchObject({ clusterId: "x", members: [A] });
    });
    test("under other names is refused long before the job's time is up, although the agents restart their servers", async () => {
        const scene = new MongoScene();
        const all = (state: "OUTSIDE" | "DOWN") => () =>
            THREE.forEach((name) => (scene.set.states[name] = state));
        all("OUTSIDE")();
        scene.clock.after(60, all("DOWN"));
        scene.clock.after(70, all("OUTSIDE"));
        expect((await scene.membership({ timeout: 1800 })).output).toContain(
            "REFUSED: no member finds its own host name in the replica set on its disk. With quorum:adopt, the database cluster must have the same name",
        );
        expect(scene.clock.now()).toBe(120);
    });
    test("is accepted if the members find themselves at their next start", async () => {
        const scene = new MongoScene();
        const { states } = scene.set;
        for (const name of THREE) states[name] = "OUTSIDE";
        scene.clock.after(80, () =>
            Object.assign(states, { [A]: "PRIMARY", [B]: "SECONDARY", [C]: "SECONDARY" }),
        );
        expect((await scene.membership({ timeout: 1800 })).hasSucceeded).toBe(true);
    });
});

describe("the job refuses at once to wait for a member", () => {
    test("whose disk has the data of another cluster", async () => {
        const scene = new MongoScene([A, B], { found: { [C]: "y" } });
        expect((await scene.membership()).output).toContain(
            `REFUSED: ${C} holds data of cluster y, and this cluster is ${SET_ID}.`,
        );
        expect(scene.clock.now()).toBe(0);
    });
});

test("a waiting job says why no member answers", async () => {
    const scene = new MongoScene([A]);
    scene.set.always("hello", () =>
        driverError("MongoNetworkError", "self-signed certificate in certificate chain"),
    );
    expect((await scene.membership({ members: [A] })).output).toContain(
        `still waiting: the members cannot be listed (no member is primary; ${A}: self-signed certificate in certificate chain)`,
    );
});

describe("a reconfiguration", () => {
    test.each([
        driverError("PoolClearedOnNetworkError"),
        driverError("MongoTopologyClosedError"),
        driverError("MongoNetworkTimeoutError"),
        ...[6, 7, 50, 74, 89, 91, 109, 117, 134, 308, 9001, 11600, 13435].map((code) =>
            serverError(code),
        ),
        serverError(103, "New replica set configuration version and term must be greater than old"),
    ])("is repeated after the temporary error $name $code", async (error) => {
        const scene = older();
        scene.set.once("replSetReconfig", error);
        expect((await scene.membership()).hasSucceeded).toBe(true);
        expect(scene.set.members[0]!.priority).toBe(1);
    });
    test("is not repeated after a refusal of the server", async () => {
        const scene = older();
        scene.set.once("replSetReconfig", serverError(13, "not authorized"));
        expect((await scene.membership()).output).toContain(
            "REFUSED: the votes cannot be arranged: not authorized.",
        );
    });
    test("has a time limit on the server, and is done only when a majority has it", async () => {
        const scene = older();
        const { set } = scene;
        set.always("replSetReconfig", (command, target) => {
            set.commands["replSetReconfig"]!(command, target);
            set.isCommitted = false;
            return serverError(50, "Reconfig finished but failed to propagate to a majority");
        });
        scene.clock.after(20, () => (set.isCommitted = true));
        expect((await scene.membership()).hasSucceeded).toBe(true);
        expect(scene.clock.now()).toBe(20);
        expect(set.asked("replSetReconfig").map(({ maxTimeMS }) => maxTimeMS)).toEqual([15_000]);
    });
});

describe("votes", () => {
    test("are not given to a member that has lost its disk since it joined, until it has copied the data", async () => {
        const scene = new MongoScene(THREE, {}, [1, 0, 0]);
        const { set } = scene;
        set.always("replSetReconfig", () => {
            if (set.steps.length === 1) set.states[C] = "STARTUP2";
        });
        expect((await scene.membership()).output).toContain(
            "REFUSED: not every planned member is PRIMARY or SECONDARY",
        );
        expect(set.votes).toBe("110");
        set.states[C] = "SECONDARY";
        await scene.membership();
        expect(set.votes).toBe("111");
    });
    test("are not owed to a member that is planned without one", async () => {
        const scene = new MongoScene([...THREE, "orders-a-1"]);
        scene.set.owe("orders-a-1");
        const own = planned(4);
        await scene.membership({ own, members: own.members.map(({ name }) => name) });
        expect(scene.set.members[3]).toMatchObject({ votes: 0 });
        expect(scene.set.members[3]!.tags).toEqual({ zone: "a" });
    });
});

const { spec, facts } = given(mongodb);
const planned = (replicas: number, primary?: string) =>
    replicaSetOf(facts(spec({ replicas, primary })));

describe("leadership", () => {
    // With more than seven members not all of them vote, so the primary may have to give up its vote.
    test.each([3, 7, 8, 9, 10])(
        "and votes move between any two of %i members",
        async (replicas) => {
            const members = planned(replicas).members.map(({ name }) => name);
            const plans = new Map(members.map((name) => [name, planned(replicas, name)]));
            const votesOf = (name: string) => plans.get(name)!.members.map(({ votes }) => votes);
            const scene = new MongoScene(members, {}, votesOf(A));
            const thereAndBack = members.flatMap((one, at) => [
                one,
                ...members.slice(at + 1).flatMap((other) => [other, one]),
            ]);
            for (const to of thereAndBack) {
                const { hasSucceeded } = await scene.membership({
                    members,
                    primary: to,
                    own: plans.get(to)!,
                });
                const { primary, votes, frozen, failedElections } = scene.set;
                expect([hasSucceeded, primary, votes, frozen.size, failedElections]).toEqual([
                    true,
                    to,
                    votesOf(to).join(""),
                    0,
                    [],
                ]);
                scene.lines.length = 0;
            }
        },
    );
    test("and a vote move from a member that leaves to one that stays, if seven members vote", async () => {
        const names = (replicas: number) => planned(replicas).members.map(({ name }) => name);
        const members = names(7);
        const leaver = names(8).find((name) => !members.includes(name))!;
        const before = planned(8, leaver).members;
        const primary = before.find(({ votes }) => votes === 0)!.name;
        const scene = new MongoScene(
            names(8),
            {},
            before.map(({ votes }) => votes),
        );
        scene.set.primary = leaver;
        const { hasSucceeded } = await scene.membership({ members, primary });
        expect([hasSucceeded, scene.set.primary, scene.set.votes]).toEqual([
            true,
            primary,
            "1111111",
        ]);
    });
    test("moves only after the priority of an earlier release is lowered, so the former primary does not take it back", async () => {
        const scene = older();
        const priorities: number[][] = [];
        scene.set.always(
            "replSetStepDown",
            () => void priorities.push(scene.set.members.map(({ priority }) => priority)),
        );
        await scene.membership({ primary: C });
        expect([priorities, scene.set.primary]).toEqual([[[1, 1, 1]], C]);
    });
    test("does not move to a member that is behind", async () => {
        const scene = new MongoScene();
        scene.set.optimes[C] = { t: 80, i: 1 };
        expect((await scene.membership({ primary: C })).output).toContain(
            `REFUSED: ${C} does not lead`,
        );
        expect(scene.set.asked("replSetStepDown")).toEqual([]);
    });
    test("does not move to a member under fsyncLock", async () => {
        const scene = new MongoScene();
        scene.set.locked.add(C);
        expect((await scene.membership({ primary: C })).output).toContain(
            `${C} cannot lead: it is locked`,
        );
        expect(scene.set.asked("replSetStepDown")).toEqual([]);
    });
    test("does not move to a member that stops meanwhile, and no member stays frozen", async () => {
        const scene = new MongoScene();
        scene.clock.after(1, () => (scene.set.states[C] = "DOWN"));
        await scene.membership({ primary: C });
        expect(scene.set.asked("replSetFreeze")).toHaveLength(3);
        expect([scene.set.asked("replSetStepDown"), scene.set.frozen.size]).toEqual([[], 0]);
    });
});

describe("names outside of Kubernetes", () => {
    const DOMAIN = "db.example.com";
    const namesIn = ({ set }: MongoScene) =>
        set.members.map(({ horizons }) => horizons?.["outside"]);
    test("are given only when every member has a certificate with its name", async () => {
        const scene = new MongoScene();
        let isLoaded = false;
        scene.set.always("hello", (_, { certifiedAs }) =>
            certifiedAs === `${C}.${DOMAIN}` && !isLoaded ? driverError() : undefined,
        );
        expect((await scene.membership({}, DOMAIN)).output).toContain(
            `REFUSED: ${C} has no certificate for ${C}.${DOMAIN}`,
        );
        expect(scene.set.steps).toEqual([]);
        isLoaded = true;
        await scene.membership({}, DOMAIN);
        expect(namesIn(scene)).toEqual(THREE.map((name) => `${name}.${DOMAIN}:27017`));
    });
    test.each([DOMAIN, "other.example.com", undefined])(
        "let a member join in an update to %s",
        async (domain) => {
            const scene = new MongoScene([A, B]);
            await scene.membership({ members: [A, B] }, DOMAIN);
            scene.set.states[C] = "OUTSIDE";
            expect((await scene.membership({}, domain)).hasSucceeded).toBe(true);
            expect(namesIn(scene)).toEqual(
                THREE.map((name) => domain && `${name}.${domain}:27017`),
            );
        },
    );
});
