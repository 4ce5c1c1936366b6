// The first two answers of the status, and the verdict that is its exit code.
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Status } from "../../../cli/status/status.js";
import { A, after, ago, B, C, metadata, type Scene, type TestMember } from "./scene.js";

const answers = ({ acceptsWrites, survivesLoss, verdict }: Status) => [
    acceptsWrites.answer,
    survivesLoss.answer,
    verdict,
];

const silence = (member: TestMember) => (member.report = { at: ago(31) });
const remove = (member: TestMember) => (member.hasPod = false);
const all = (scene: Scene, change: Parameters<TestMember["observes"]>[0]) =>
    scene.members.forEach((member) => member.observes(change));

test.each<[string, (scene: Scene) => unknown, string[]]>([
    ["all members are ready", () => undefined, ["yes", "yes", "healthy"]],
    ["a replica is gone", (s) => remove(s.of(B)), ["yes", "no", "warning"]],
    [
        "a replica does not count",
        (s) => s.of(B).observes({ counts: false }),
        ["yes", "no", "warning"],
    ],
    [
        "a replica is about to stop",
        (s) => (s.of(B).podMetadata = { deletionTimestamp: ago(-200) }),
        ["yes", "no", "warning"],
    ],
    [
        "the primary says yes without its quorum",
        (s) => [s.of(B), s.of(C)].map(remove),
        ["no", "no", "critical"],
    ],
    [
        "the primary is gone, and has left a fresh report",
        (s) => remove(s.of(A)),
        ["no", "no", "critical"],
    ],
    [
        "the Service leads to another member",
        (s) => (s.address = "10.0.0.2"),
        ["no", "no", "critical"],
    ],
    [
        "the primary is in another Kubernetes cluster, and the Service leads to a member here",
        (s) => [(s.of(A).isRemote = true), (s.address = "10.0.0.2")],
        ["no", "no", "critical"],
    ],
    [
        "the primary is in another Kubernetes cluster, and the Service is closed",
        (s) => [(s.of(A).isRemote = true), (s.address = "")],
        ["no", "no", "critical"],
    ],
    ["the Service is deleted", (s) => s.services.shift(), ["no", "no", "critical"]],
    ["the record is deleted", (s) => (s.record = undefined), ["no", "no", "critical"]],
    [
        "the database is closed",
        (s) => (s.record!["quorum.dev/closing"] = "1"),
        ["no", "no", "critical"],
    ],
    ["a replica's agent is silent", (s) => silence(s.of(B)), ["yes", "unknown", "warning"]],
    ["the primary's agent is silent", (s) => silence(s.of(A)), ["unknown", "unknown", "unknown"]],
    [
        "both replicas' agents are silent",
        (s) => [s.of(B), s.of(C)].map(silence),
        ["unknown", "unknown", "unknown"],
    ],
    [
        "the reports are deleted",
        (s) => (s.description = undefined),
        ["unknown", "unknown", "unknown"],
    ],
    [
        "the Service leads to all ready members, and the record has no address",
        (s) => Object.assign(s, { description: { followsRecord: false }, address: "" }),
        ["yes", "yes", "healthy"],
    ],
    [
        "a member that takes no part knows an old quorum",
        (s) => s.of(B).observes({ counts: false, quorum: 3 }),
        ["yes", "no", "warning"],
    ],
])("when %s", (_, change, expected) => expect(answers(after(change))).toEqual(expected));

describe("a report says nothing", () => {
    const stateAfter = (change: (member: TestMember) => unknown) =>
        after((s) => change(s.of(B))).members[1]!.state;

    test("if it is older than 30 s by the API server's clock, or from the future", () => {
        expect(
            [30, 31, -60].map((age) => stateAfter((m) => (m.report = { at: ago(age) }))),
        ).toEqual(["ready", "unknown", "unknown"]);
    });

    test("if it is older than the server's container", () => {
        expect(stateAfter((m) => m.stops({ state: { running: { startedAt: ago(2) } } }))).toBe(
            "starting",
        );
    });

    test("if that container does not run", () => {
        expect(stateAfter((m) => m.stops({ state: { terminated: { exitCode: 1 } } }))).toBe("down");
    });

    test.each([
        "{",
        "null",
        '{"at":"now"}',
        `{"at":"${ago(1)}","server":{"counts":"yes"},"problems":[]}`,
    ])("if it is malformed: %s", (text) =>
        expect(after((s) => (s.reports[B] = text)).members[1]!.state).toBe("unknown"),
    );
});

test("silent agents never turn an answer into its opposite", async () => {
    const member = fc.record({
        counts: fc.boolean(),
        isGone: fc.boolean(),
        isSilent: fc.boolean(),
    });
    const names = [A, B, C, "orders-a-1", "orders-b-1"];
    await fc.assert(
        fc.property(fc.array(member, { minLength: 5, maxLength: 5 }), (members) => {
            const statusWith = (hasSilence: boolean) =>
                after((scene) => {
                    scene.members.forEach((each, at) => {
                        each.observes({ counts: members[at]!.counts, quorum: 3 });
                        if (members[at]!.isGone) remove(each);
                        if (members[at]!.isSilent && hasSilence) silence(each);
                    });
                }, names);
            const [truth, seen] = [statusWith(false), statusWith(true)];
            expect([truth.acceptsWrites.answer, "unknown"]).toContain(seen.acceptsWrites.answer);
            expect([truth.survivesLoss.answer, "unknown"]).toContain(seen.survivesLoss.answer);
        }),
        { numRuns: 300 },
    );
});

test.each<[string, string[], Parameters<typeof all>[1]]>([
    ["it has one member", [A], { quorum: 1 }],
    ["only a person replaces a lost primary", [A, B, C], { quorum: 1, needsManualFailover: true }],
    ["writes need all 2 members", [A, B], { quorum: 2 }],
])(
    "a design without redundancy is said plainly, and is no warning: %s",
    (reason, names, change) => {
        expect(after((s) => all(s, change), names)).toMatchObject({
            verdict: "healthy",
            survivesLoss: { answer: "no", reason: `by design, ${reason}`, isByDesign: true },
        });
    },
);

test("members on one node are named", () => {
    expect(after((s) => (s.of(B).node = "node-a")).survivesLoss).toEqual({
        answer: "yes",
        reason: `3 of 3 members count, and writes need 2; ${A}, ${B} share node node-a, whose loss stops writes`,
    });
});

test("a zone with the majority is named", () => {
    const second = "orders-a-1";
    expect(after(() => undefined, [A, second, B]).survivesLoss.reason).toMatch(
        `${A}, ${second} share zone a, whose loss stops writes`,
    );
});

test("each role needs its own quorum", () => {
    const masters = ["a", "b", "c"].map((zone) => `orders-master-${zone}-0`);
    const without = (count: number) =>
        after(
            (s) => masters.slice(0, count).map((name) => remove(s.of(name))),
            [A, B, C, ...masters],
        );
    expect([0, 1, 2].map((count) => without(count).verdict)).toEqual([
        "healthy",
        "warning",
        "critical",
    ]);
    expect(without(2).acceptsWrites.reason).toMatch(/^1 of 3 masters counts, and writes need 2/);
    expect(without(0).members.map(({ role }) => role)).toEqual([
        "primary",
        "replica",
        "replica",
        "master",
        "master",
        "master",
    ]);
});

test("members in other Kubernetes clusters are judged by their reports alone", () => {
    const remote = (scene: Scene) => [A, B].map((name) => (scene.of(name).isRemote = true));
    expect(after(remote)).toMatchObject({ verdict: "healthy", problems: [] });
    const { survivesLoss, problems } = after((s) => [remote(s), silence(s.of(B))]);
    expect(survivesLoss.answer).toBe("unknown");
    expect(problems[0]!.remedy).toContain("in the Kubernetes cluster of zone b");
});

test("a cluster of a release without reports is no outage, and needs pulumi up", () => {
    const status = after((s) => {
        s.description = undefined;
        s.more.reached = { metadata: metadata("orders-reached"), data: {} };
        for (const member of s.members) member.podMetadata = { annotations: {} };
    });
    expect(answers(status)).toEqual(["unknown", "unknown", "unknown"]);
    expect(status.problems).toMatchObject([{ what: "The cluster was made by an older Quorum" }]);
});

test("a new cluster says that it is being formed", () => {
    const { acceptsWrites } = after((s) =>
        Object.assign(s, { record: {}, more: { reached: undefined } }),
    );
    expect(acceptsWrites).toEqual({ answer: "no", reason: "the cluster is not formed yet" });
});
