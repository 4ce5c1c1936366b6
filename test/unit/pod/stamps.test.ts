// The stamps of disks, with their files and messages. test/simulation/membership/disks.test.ts tries the orders of events.
import { describe, expect, test, vi } from "vitest";
import { awaitAdmission } from "../../../components/pod/agent/admission.js";
import { tendStamp } from "../../../components/pod/agent/counting.js";
import { awaitVersion } from "../../../components/pod/agent/version.js";
import { countDisks, findOnDisks } from "../../../components/pod/jobs/adoption.js";
import { announce, giveUpDisks } from "../../../components/pod/jobs/epochs.js";
import type { MembershipPlan } from "../../../components/pod/plans.js";
import type { Tools } from "../../../components/pod/pod.js";
import type { Epoch } from "../../../components/pod/stamp.js";
import type { RecordValues } from "./api.js";
import { A, B, C, membershipPlan, Scene } from "./scene.js";
import { diskOf, EPOCH, GIVEN_UP, stampFile } from "./stamps.js";

const FORMED: RecordValues = { clusterId: "7", members: [A, B, C], epoch: EPOCH };

describe("a member", () => {
    function start(file: string, record = FORMED) {
        const run = vi.fn(() => Promise.resolve(""));
        const scene = new Scene(record, {
            tools: () => Promise.resolve({ run } as unknown as Tools),
        });
        const member = scene.mount("disk", { "quorum-stamp": file }).member(A, {});
        const world = { hasData: true, hasPrimary: false };
        const admitted = awaitAdmission(member, {
            hasData: () => Promise.resolve(world.hasData),
            clusterOfData: () => Promise.resolve("7"),
            hasPrimary: () => Promise.resolve(world.hasPrimary),
            emptyDisk: () => Promise.resolve(void (world.hasData = false)),
        });
        const starts = () =>
            Promise.race([admitted.then(() => true), scene.clock.sleep(60).then(() => false)]);
        const tend = async (counts: boolean) => {
            await scene.clock.sleep(5);
            const server = { counts, acceptsWrites: false, quorum: 2 };
            await tendStamp(member, { view: () => Promise.resolve({ server }) });
        };
        return { scene, member, world, starts, tend, run };
    }
    const FLAWS = [
        ["has a copy of its disk", stampFile(A, "another"), FORMED],
        [
            "has a copy of its disk",
            stampFile(A),
            { ...FORMED, volumes: { [A]: "on another node" } },
        ],
        [
            "has data from before it was retired or given up",
            stampFile(A),
            { ...FORMED, epoch: GIVEN_UP },
        ],
    ] as const;

    test.each(FLAWS)(
        "that %s keeps it, closed, until a primary has the data (%#)",
        async (reason, file, record) => {
            const { scene, world, starts } = start(file, record);
            expect([await starts(), world.hasData]).toEqual([false, true]);
            expect(scene.lines).toEqual([expect.stringMatching(`^${A} ${reason}.* trust-disk$`)]);
            world.hasPrimary = true;
            expect([await starts(), world.hasData]).toEqual([true, false]);
            expect(scene.api.record.volumes).toEqual({ [A]: `volume-of-${A}` });
        },
    );

    test.each(FLAWS)("that %s starts with it after trust-disk (%#)", async (_, file, record) => {
        const { scene, world, starts } = start(file, record);
        await starts();
        await scene.member(A, {}).stamp.trust();
        expect([await starts(), world.hasData]).toEqual([true, true]);
    });

    test("without a stamp starts as it is, and gets one when it takes part", async () => {
        const { member, starts, tend } = start("");
        expect(await starts()).toBe(true);
        await tend(false);
        expect(member.disk.read("quorum-stamp")).toBe("");
        await tend(true);
        expect(member.disk.read("quorum-stamp")).toBe(stampFile(A));
    });

    test("that is given up while it runs stops its server", async () => {
        const { scene, starts, tend, run } = start(stampFile(A));
        await starts();
        await tend(true);
        expect(run).not.toHaveBeenCalled();
        scene.api.setRecord({ epoch: GIVEN_UP });
        await tend(true);
        expect(run).toHaveBeenCalledOnce();
    });

    test.each([
        ['{"format":2}', "was written by a newer Quorum"],
        ['{"member', "is damaged"],
    ])("stays closed with the stamp %s, and leaves it", async (file, reason) => {
        const { scene, member, starts } = start(file);
        expect(await starts()).toBe(false);
        expect(scene.lines).toEqual([expect.stringContaining(`quorum-stamp ${reason}`)]);
        expect(member.disk.read("quorum-stamp")).toBe(file);
    });
});

test.each([
    ["8.4.6", "8.4.2", true],
    ["9.7.4", "8.4.2", false],
    ["9.7.4", "9.7.1", true],
])(
    "server %s, with the planned version %s, may open data of 8.4.2: %s",
    async (version, planned, starts) => {
        const file = stampFile(A).replace(/\}$/, ',"version":"8.4.2"}');
        const scene = new Scene().mount("disk", { "quorum-stamp": file });
        const member = scene.member(A, {});
        scene.api.put("statefulsets", A, {
            metadata: { annotations: { "quorum.dev/version": planned } },
        });
        await Promise.race([awaitVersion(member, true, version), scene.clock.sleep(60)]);
        expect(member.disk.read("quorum-stamp")).toBe(
            starts ? file.replace("8.4.2", version) : file,
        );
        expect(
            scene.output.includes(`has data of version 8.4.2, and its image has ${version}`),
        ).toBe(!starts);
    },
);

describe("a job", () => {
    const disksOf = (epoch: Epoch, ...members: string[]) =>
        Object.fromEntries(members.map((member) => [member, diskOf(member, epoch)]));
    const jobIn = async (record: RecordValues, plan: Partial<MembershipPlan> = {}) => {
        const job = new Scene(record).job(membershipPlan<unknown>({}, { adopt: true, ...plan }));
        await job.readRecord();
        return job;
    };
    const TWO = { answered: [A, B], holders: [A, B] };

    test("takes a majority of the disks, but not while members change", async () => {
        expect(countDisks(await jobIn({ disks: disksOf(EPOCH, A, B) }), TWO)).toEqual({
            counted: [A, B],
        });
        const disks = disksOf({ ...EPOCH, isSettled: false }, A, B);
        expect(countDisks(await jobIn({ disks }), TWO)).toBe(
            `too few disks of ${A} ${B} ${C} are here: ${C} does not answer. Bring their own disks back (docs/day-2.md, "Copies of disks"), ` +
                `or give up the writes that only they have: quorum:allowChanges ["failover:${C}"]`,
        );
    });

    test("takes no copies of all disks, even if their members are given up", async () => {
        const all = [A, B, C];
        const disks = Object.fromEntries(
            all.map((each) => [each, { ...diskOf(each), volume: "copy" }]),
        );
        const job = await jobIn({ disks }, { givenUp: all });
        expect(countDisks(job, { answered: all, holders: all })).toMatch(
            /^a copy of a disk may lack acknowledged writes.* exec MEMBER-0 .* trust-disk . Then run the update again$/,
        );
    });

    test("refuses a plan without a member of the stamps, unless that is given up", async () => {
        const record = { disks: disksOf(EPOCH, A, B), found: { [A]: "7", [B]: "7" } };
        await expect(findOnDisks(await jobIn(record, { members: [A, B] }))).rejects.toThrow(
            `the disks say that ${C} may have the newest writes, and the plan leaves that out. Plan all of ${A} ${B} ${C}`,
        );
        expect(await findOnDisks(await jobIn(record, { members: [A, B], givenUp: [C] }))).toEqual({
            clusterId: "7",
            holders: [A, B],
        });
    });

    test("leaves a copy out only if its member is given up", async () => {
        const all = { answered: [A, B, C], holders: [A, B, C] };
        const disks = { ...disksOf(EPOCH, A, B), [C]: { ...diskOf(C), volume: "copy" } };
        expect(countDisks(await jobIn({ disks }), all)).toMatch(`["failover:${C}"]`);
        expect(countDisks(await jobIn({ disks }, { givenUp: [C] }), all)).toEqual({
            counted: [A, B],
        });
    });

    test("makes no disk outdated while too few others can store that", async () => {
        const job = await jobIn({ ...FORMED, disks: disksOf(EPOCH, A, B, C) }, { givenUp: [A] });
        await expect(giveUpDisks(job, [A])).rejects.toThrow("nothing has happened");
        expect(job.record.epoch?.members).toEqual(EPOCH.members);
    });

    test("admits no new member before a majority has stored that", async () => {
        const job = await jobIn(
            { ...FORMED, disks: disksOf(EPOCH, A, B, C) },
            { members: [A, B, C, "d"], givenUp: [C] },
        );
        await expect(announce(job)).rejects.toThrow(
            `have stored the change of members, not ${A} ${B}.`,
        );
    });
});
