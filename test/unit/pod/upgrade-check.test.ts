// The part of the check before a restart that all engines share.
import { describe, expect, test, vi } from "vitest";
import { awaitMembers, runUpgradeCheck } from "../../../components/pod/jobs/upgrade-check.js";
import { Refused } from "../../../components/pod/log.js";
import type { RecordValues } from "./api.js";
import { A, B, C, Scene } from "./scene.js";

const FORMED: RecordValues = { pods: "wanted", clusterId: "7", members: [A, B, C], first: A };

const jobIn = (scene: Scene, mayBeAway: string[] = []) =>
    scene.job({ timeout: 300, mayBeAway, own: {} }, { field: "pods", value: "wanted" });

describe("the check", () => {
    /** Resolves to the verbs that were called, and to the pods that the record has as checked. */
    async function check(record: RecordValues, checkCluster = () => Promise.resolve()) {
        const scene = new Scene(record);
        const verbs = {
            checkImage: vi.fn(() => Promise.resolve()),
            checkCluster: vi.fn(checkCluster),
        };
        await scene.ending(runUpgradeCheck(jobIn(scene), verbs));
        const called = Object.entries(verbs).filter(([, verb]) => verb.mock.calls.length > 0);
        return [called.map(([name]) => name).join(), scene.api.record.checked, scene.output];
    }

    test("is not repeated for pods that have passed it", async () => {
        expect(await check({ ...FORMED, checked: "wanted" })).toEqual([
            "",
            "wanted",
            "done: no pod has changed since the last check",
        ]);
    });

    test.each(["", "before"])("is made for other pods than %j, and recorded", async (checked) => {
        expect(await check({ ...FORMED, checked })).toEqual([
            "checkImage,checkCluster",
            "wanted",
            "done: the members may be restarted, one by one",
        ]);
    });

    test("is not recorded if it refuses", async () => {
        const refusing = () => Promise.reject(new Refused("no."));
        expect(await check(FORMED, refusing)).toEqual([
            "checkImage,checkCluster",
            "",
            "REFUSED: no.",
        ]);
    });

    test("of a new cluster asks no member", async () => {
        expect(await check({ pods: "wanted" })).toEqual([
            "checkImage",
            "wanted",
            "done: nothing was formed yet, so there is nothing to restart",
        ]);
    });
});

describe("a member that is away", () => {
    async function check(
        scene: Scene,
        why: (member: string) => string | undefined,
        allowed: string[] = [],
    ) {
        const job = jobIn(scene, allowed);
        await job.readRecord();
        return scene.ending(awaitMembers(job, (member) => Promise.resolve(member).then(why)));
    }
    const away =
        (...members: string[]) =>
        (member: string) =>
            members.includes(member) ? "is behind" : undefined;

    test("holds nothing up if it is restarted first", async () => {
        const scene = new Scene(FORMED);
        expect(await check(scene, away(A))).toMatchObject({ hasSucceeded: true });
        expect(scene.clock.now()).toBe(0);
    });

    test("is waited for", async () => {
        const scene = new Scene(FORMED);
        await check(scene, () => (scene.clock.now() < 100 ? "is behind" : undefined));
        expect(scene.clock.now()).toBe(100);
        expect(scene.output).not.toContain("REFUSED");
    });

    test("is refused after two minutes, also if it only does not answer", async () => {
        const scene = new Scene(FORMED);
        await check(scene, (member) => {
            if (member === C) throw new Error("connection refused");
            return undefined;
        });
        expect(scene.clock.now()).toBe(120);
        expect(scene.lines.at(-1)).toBe(
            'REFUSED: members would be restarted while others are away: orders-c-0 (does not answer: connection refused). No member was touched. Repair them first; or, if this update repairs them, allow it: quorum:allowChanges ["membersAway:orders-c-0"]',
        );
    });

    test("may be allowed, by its own name", async () => {
        const { output } = await check(new Scene(FORMED), away(B), [B]);
        expect(output).toContain("goes on without orders-b-0 (is behind)");
        expect(await check(new Scene(FORMED), away(B, C), [B])).toMatchObject({
            hasSucceeded: false,
        });
    });
});
