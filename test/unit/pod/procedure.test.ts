// Single cases of the membership procedure and of adoption, with their messages. The database is an imitation that agrees with everything.
// test/simulation/membership tries the orders of events.
import { describe, expect, test, vi } from "vitest";
import { findOnDisks, refuseUnlessAdopted } from "../../../components/pod/jobs/adoption.js";
import { awaitRoom, checkLeavers, runMembership } from "../../../components/pod/jobs/procedure.js";
import type { MembershipVerbs } from "../../../components/pod/jobs/verbs.js";
import type { MembershipPlan } from "../../../components/pod/plans.js";
import { type RecordValues, TestApi } from "./api.js";
import { A, B, C, membershipPlan, Scene } from "./scene.js";

const [D, E] = ["orders-a-1", "orders-b-1"];
const yes = () => Promise.resolve(true);

const AGREEING: MembershipVerbs = {
    findRunning: () => Promise.resolve(undefined),
    form: (member) => Promise.resolve({ clusterId: "7", holders: [member] }),
    listed: () => Promise.resolve([]),
    takesPart: yes,
    hasJoined: yes,
    isOut: yes,
};

const jobIn = (scene: Scene, plan: Partial<MembershipPlan> = {}) =>
    scene.job(membershipPlan<unknown>({}, plan), { field: "plan", value: scene.api.record.plan });

const run = (scene: Scene, plan: Partial<MembershipPlan>, verbs: Partial<MembershipVerbs> = {}) =>
    scene.ending(runMembership(jobIn(scene, plan), { ...AGREEING, ...verbs }));

describe("a job compares the plan with the members in the record", () => {
    const FIVE = [A, D, B, E, C];
    const check = (members: string[], plan: Partial<MembershipPlan>) =>
        checkLeavers(jobIn(new Scene({ members }), plan));

    test("and refuses that half or more of them leave at once", async () => {
        const scene = new Scene({ clusterId: "7", members: FIVE });
        const before = scene.api.record;
        expect((await run(scene, { members: [A, B] })).output).toBe(
            `REFUSED: 3 of the cluster's 5 members are not in the plan (orders-a-1 orders-b-1 orders-c-0): half or more would leave at once. Nothing was removed. If that is meant: quorum:allowChanges ["majorityLeaves:orders-a-1,orders-b-1,orders-c-0"].`,
        );
        expect(scene.api.record).toEqual(before);
        await expect(check([A, B], { members: [A] })).rejects.toThrow("1 of the cluster's 2");
    });

    test("unless that is allowed for all of these members", async () => {
        await check(FIVE, { members: [A], mayLeave: [B, C, D, E] });
        await expect(check(FIVE, { members: [A], mayLeave: ["*"] })).rejects.toThrow(
            "half or more",
        );
        await expect(check(FIVE, { members: [A], mayLeave: [B] })).rejects.toThrow("half or more");
    });

    test("and lets a minority leave, members join, and a cluster form", async () => {
        for (const members of [FIVE, [A], []])
            await expect(check(members, {})).resolves.toBeUndefined();
    });
});

describe("a member that leaves", () => {
    const FORMED: RecordValues = { plan: "old", clusterId: "7", members: [A, B, C] };
    const TWO = { members: [A, B], deletesClaims: true };

    test("loses its pod and its claim in its own Kubernetes cluster", async () => {
        const remote = new TestApi();
        const scene = new Scene(FORMED, { remotes: { c: remote.transport } });
        await run(scene, TWO);
        expect(remote.requests).toEqual([
            `DELETE pods/${C}-0`,
            `DELETE persistentvolumeclaims/${C}`,
        ]);
        expect(scene.api.record).toMatchObject({ members: [A, B], leaving: [], retired: [C] });
    });

    test("is not shut out by a job that a later update has replaced meanwhile", async () => {
        const scene = new Scene(FORMED);
        const shutOut = vi.fn(() => Promise.resolve());
        const holdsData = () => (scene.api.setRecord({ plan: "new" }), yes());
        const { output } = await run(scene, TWO, { holdsData, shutOut });
        expect(output).toMatch(/== retire orders-c-0\nREFUSED: a newer update/);
        expect(shutOut).not.toHaveBeenCalled();
    });

    test("is not retired while its claim stays", async () => {
        const scene = new Scene(FORMED);
        scene.api.before = ({ kind }) =>
            kind === "persistentvolumeclaims" ? { status: 403, body: {} } : undefined;
        expect((await run(scene, TWO)).output).toContain(
            "kubectl --namespace shop delete persistentvolumeclaim orders-c-0 --wait=false",
        );
        expect(scene.api.record).toMatchObject({ leaving: [C], retired: [] });
    });

    test("keeps its disk when it is planned again and nobody can say whether it takes part", async () => {
        const scene = new Scene({ ...FORMED, members: [A, B], leaving: [C] });
        const { output } = await run(
            scene,
            {},
            { takesPart: () => Promise.reject(new Error("no")) },
        );
        expect(output).toContain("REFUSED: it is unknown whether orders-c-0 takes part");
        expect(scene.api.record.returning).toEqual({});
    });
});

describe("a closed member that was to leave, and is planned again as the primary", () => {
    const STUCK: RecordValues = { clusterId: "7", members: [A, B], leaving: [C] };
    const no = () => Promise.resolve(false);
    const LAST = { leavesWithData: true, takesPart: no, holdsData: no };
    const GIVEN_UP = { primary: C, givenUp: [A, B] };

    test("is named in the refusal while no other member has data", async () => {
        const { output } = await run(new Scene(STUCK), { ...GIVEN_UP, givenUp: [A] }, LAST);
        expect(output).toContain(
            `If the data of ${A} and ${B} is lost for good, ${C} has the last copy, without the writes since it was closed. ` +
                `To go on with that copy, plan that member again, name it as quorum:primary, and set quorum:allowChanges ["failover:${A},${B}"].`,
        );
    });

    test("keeps its data if all others are given up, before the engine waits for a leader", async () => {
        const scene = new Scene(STUCK);
        let members: readonly string[] = [];
        const gather = () => Promise.resolve(void ({ members } = scene.api.record));
        expect((await run(scene, GIVEN_UP, { ...LAST, gather })).hasSucceeded).toBe(true);
        expect(members).toEqual([A, B, C]);
        expect(scene.api.record.leaving).toEqual([]);
    });

    test.each([
        ["it is retired", { leaving: [], retired: [C] }, {}],
        ["the entry was for an earlier update", { usedUp: [A, B] }, {}],
        ["the engine has taken it out before", {}, { leavesWithData: false }],
    ])("stays closed if %s", async (_, record, verbs) => {
        const scene = new Scene({ ...STUCK, ...record });
        const { output } = await run(scene, GIVEN_UP, { ...LAST, ...verbs });
        expect(output).toContain("REFUSED: no member takes part");
        expect(scene.api.record.members).toEqual([A, B]);
    });

    test("gets an empty disk if another member has the data", async () => {
        const { output } = await run(new Scene(STUCK), GIVEN_UP, { ...LAST, holdsData: yes });
        expect(output).toContain(`${C} was retired: it comes back with an empty disk`);
    });
});

test("a database that does not list its members ends no job with success", async () => {
    const listed = () => Promise.reject(new Error("no answer"));
    const { output } = await run(new Scene(), {}, { listed });
    expect(output).toContain("REFUSED: the database does not list its members");
});

test("a member that was to form the cluster stays chosen if its pod gets a node in the last moment", async () => {
    const scene = new Scene({ forming: D, planned: [A, B, C] });
    scene.api.put("pods", `${D}-0`, { spec: {} });
    scene.api.before = ({ method }) => {
        if (method !== "PATCH") return undefined;
        scene.api.put("pods", `${D}-0`, { spec: { nodeName: "node" } });
        scene.api.setRecord({ full: [D] });
        return undefined;
    };
    expect((await run(scene, {})).output).toContain(`== form the cluster on ${D}`);
});

test("a member whose disk stays full does not lead", async () => {
    const scene = new Scene({ full: [A, B] });
    scene.clock.after(20, () => scene.api.setRecord({ full: [B] }));
    await awaitRoom(jobIn(scene), A);
    await expect(awaitRoom(jobIn(scene), B)).rejects.toThrow(
        `the disk of ${B} is full: it cannot lead`,
    );
});

describe("data on the members' disks", () => {
    const find = (scene: Scene, adopt = true) => findOnDisks(jobIn(scene, { adopt }));

    test("is looked for only if it may be adopted, or if the record was lost", async () => {
        const found = { [A]: "", [B]: "9", [C]: "9" };
        const formed = { clusterId: "9", holders: [B, C] };
        expect(await find(new Scene({ found }), false)).toBeUndefined();
        expect(await find(new Scene({ found }))).toEqual(formed);
        expect(await find(new Scene({ found, wasFormed: true }), false)).toEqual(formed);
    });

    test("is missing only if every member has reported an empty disk, and is given up", async () => {
        const scene = new Scene({ found: { [A]: "", [B]: "" } });
        await expect(find(scene)).rejects.toThrow("most members have not reported its data yet");
        expect(scene.api.record.isAdopting).toBe(true);
        scene.api.setRecord({ found: { [A]: "", [B]: "", [C]: "" } });
        await expect(find(scene)).rejects.toThrow(
            `To form a new, empty cluster instead: quorum:allowChanges ["failover:${A},${B},${C}"].`,
        );
        expect(
            await findOnDisks(jobIn(scene, { adopt: true, givenUp: [A, B, C] })),
        ).toBeUndefined();
    });

    test("of a majority is taken after ten seconds more for the others", async () => {
        const found = { [A]: "9", [B]: "9" };
        const disks = { [A]: {}, [B]: {}, [C]: {} };
        const [late, silent] = [new Scene({ found, disks }), new Scene({ found, disks })];
        late.clock.after(5, () => late.api.setRecord({ found: { ...found, [C]: "9" } }));
        expect(await find(late)).toMatchObject({ holders: [A, B, C] });
        expect(await find(silent)).toMatchObject({ holders: [A, B] });
        expect(silent.clock.now()).toBe(10);
    });

    test("of two clusters is refused", async () => {
        await expect(find(new Scene({ found: { [A]: "9", [B]: "9", [C]: "8" } }))).rejects.toThrow(
            "orders-a-0 orders-b-0 have data of cluster 9, and orders-c-0 has that of 8.",
        );
    });

    test("of an earlier stack is taken over only with quorum:adopt", async () => {
        const scene = new Scene();
        await expect(refuseUnlessAdopted(jobIn(scene), A, "9")).rejects.toThrow(
            "set quorum:adopt to true",
        );
        await refuseUnlessAdopted(jobIn(scene, { adopt: true }), A, "9");
        expect(scene.lines).toEqual(["== take over cluster 9, the data of an earlier stack"]);
    });
});
