// The pure decisions about who may lead: after a start of all members, and after the loss of a leader.
import { describe, expect, test } from "vitest";
import {
    canPatroniDecide,
    electedBy,
} from "../../../../components/engines/postgresql/pod/newest.js";
import {
    hasVotes,
    leftBehind,
    missingVoters,
    votesNeeded,
} from "../../../../components/engines/postgresql/pod/agent/votes.js";
import type { Notes } from "../../../../components/engines/postgresql/pod/dcs.js";
import { type Status, View } from "../../../../components/engines/postgresql/pod/view.js";

type Sync = Notes<"sync">;

const THREE = ["a", "b", "c"];
const FIVE = [...THREE, "d", "e"];
const noted = (sync_standby: string, quorum: number): Sync => ({
    leader: "a-0",
    sync_standby,
    quorum: `${quorum}`,
});
const replica = (name: string, more: Partial<Status> = {}): Status => ({
    ...{ patroni: { name: `${name}-0` }, role: "replica", state: "running" },
    ...{ cluster_unlocked: true, timeline: 2, ...more },
});
const newVoters: typeof leftBehind = (sync, record, view) =>
    missingVoters(sync, leftBehind(sync, record, view), view);

describe("after a start of all members", () => {
    test.each<[string, Sync, string[], boolean]>([
        ["the last leader and two others", noted("b-0", 0), ["a", "d", "e"], true],
        ["a member that acknowledged and two others", noted("b-0", 0), ["b", "d", "e"], true],
        ["three others", noted("b-0", 0), ["c", "d", "e"], false],
        ["the last leader and its voter", noted("b-0", 0), ["a", "b"], false],
        ["three, without notes", {}, ["c", "d", "e"], false],
        ["four, without notes", {}, ["b", "c", "d", "e"], true],
    ])("Patroni's note decides whether these of five are enough: %s", (_, sync, some, isEnough) => {
        const positions = Object.fromEntries(some.map((each) => [each, "00000001.0.100"]));
        expect(electedBy({ members: FIVE, positions, preferred: "" }, sync)).toBe(
            isEnough ? some[0] : undefined,
        );
    });

    test("a timeline whose origin cannot be read any more is not another history", () => {
        const positions = {
            a: "00000003.7.900",
            b: "00000003.unknown.100",
            c: "00000003.unknown.100",
        };
        expect(electedBy({ members: THREE, positions, preferred: "c" }, {})).toBe("a");
    });

    test("the position of a member that has left counts for nothing", () => {
        const positions = { a: "00000001.0.100", d: "00000009.7.900" };
        expect(electedBy({ members: THREE, positions, preferred: "" }, {})).toBeUndefined();
    });

    test("Patroni decides by itself while its notes are complete and as new as the data", () => {
        const config = {
            initialize: "7380000000000000001",
            config: '{"synchronous_mode":"quorum"}',
            history: '[[1,100,"",""]]',
        };
        const notes = { config, leader: { optime: "100" }, sync: { leader: "a-0" } };
        expect(canPatroniDecide(notes, "00000002")).toBe(true);
        expect(canPatroniDecide(notes, "00000003")).toBe(false);
        expect(canPatroniDecide({ ...notes, sync: {} }, "00000002")).toBe(false);
        expect(canPatroniDecide({ ...notes, leader: {} }, "00000002")).toBe(false);
        expect(canPatroniDecide({ config: {}, leader: {}, sync: {} }, "00000001")).toBe(false);
    });
});

const ALONE: Sync = { leader: "a-0", quorum: "0" };

test.each<[string, Sync, Status[], string[]]>([
    ["both replicas are back", ALONE, [replica("b"), replica("c")], ["b", "c"]],
    ["one is on an older timeline", ALONE, [replica("b"), replica("c", { timeline: 1 })], ["b"]],
    ["one replica is away", ALONE, [replica("a"), replica("b")], []],
    ["one replica is starting", ALONE, [replica("b"), replica("c", { state: "starting" })], []],
    [
        "the databases differ",
        ALONE,
        [replica("b"), replica("c", { database_system_identifier: "9" })],
        [],
    ],
    ["the lock is held", ALONE, [replica("b"), replica("c", { cluster_unlocked: false })], []],
    [
        "one still streams",
        ALONE,
        [replica("b"), replica("c", { replication_state: "streaming" })],
        [],
    ],
    [
        "the leader is in failsafe mode",
        ALONE,
        [replica("b"), replica("c", { failsafe_mode_is_active: true })],
        [],
    ],
    ["there are voters", noted("b-0", 0), [replica("b"), replica("c")], []],
    ["Patroni has no note", {}, THREE.map((each) => replica(each)), []],
])("the replicas that become voters after the loss of a leader: %s", (_, sync, said, voters) => {
    expect(
        newVoters(
            sync,
            { members: ["a", "b"], planned: ["a", "b"], leaving: ["c"] },
            new View(said),
        ),
    ).toEqual(voters);
});

test("a member that joins may have the last writes, so the others wait for it and it becomes a voter", () => {
    const record = { members: THREE, planned: [...THREE, "d"], leaving: [] };
    const said = [replica("b"), replica("c")];
    expect(newVoters(ALONE, record, new View(said))).toEqual([]);
    expect(newVoters(ALONE, record, new View([...said, replica("d")]))).toEqual(["b", "c", "d"]);
});

test.each<[string, string[], Sync, number]>([
    ["three members", THREE, noted("b-0,c-0", 1), 2],
    ["the note has dropped one", THREE, noted("c-0", 0), 2],
    ["two members", ["a", "c"], noted("c-0", 0), 1],
    ["five members", FIVE, noted("b-0,c-0,d-0,e-0", 2), 3],
    ["the note has dropped one of five", FIVE, noted("c-0,d-0,e-0", 1), 3],
    [
        "a fourth has joined, and one replica still confirms a write",
        [...THREE, "d"],
        noted("c-0,d-0", 1),
        3,
    ],
    ["the candidate has led last", THREE, { leader: "c-0" }, 0],
    ["there is no note", THREE, {}, 0],
    ["the record is deleted", [], noted("c-0", 0), 0],
])("the votes that c needs for a promotion: %s", (_, members, sync, votes) => {
    expect(votesNeeded(sync, members, "c")).toBe(votes);
});

const received = (name: string, received_location: number, more: Partial<Status> = {}) =>
    replica(name, { xlog: { received_location, replayed_location: 50 }, ...more });
const wins = (said: Status[], members = THREE) =>
    hasVotes(new View(said), "c", noted("c-0", 0), {
        members,
        timelines: { "00000001": "0", "00000002": "7" },
    });

test.each<[string, Status[], boolean]>([
    ["none answers", [], false],
    ["one is as far", [received("b", 100)], true],
    ["one is behind", [received("b", 99)], true],
    ["one is ahead", [received("b", 101)], false],
    ["one is ahead, and one is as far", [received("a", 101), received("b", 100)], true],
    ["one is ahead on an older timeline", [received("b", 101, { timeline: 1 })], true],
    ["one is on a newer timeline", [received("b", 99, { timeline: 3 })], false],
    [
        "one reports no timeline, as during a rotation",
        [received("b", 100, { timeline: null })],
        true,
    ],
    ["one is starting", [replica("b", { state: "starting" })], false],
    ["one has another database", [received("b", 99, { database_system_identifier: "9" })], false],
    ["one is no member", [received("d", 99)], false],
])("c may have a second vote: of the others, %s", (_, others, hasWon) => {
    expect(wins([received("c", 100), ...others])).toBe(hasWon);
});

test("c has no vote before it has answered itself", () => {
    expect(wins([received("a", 1), received("b", 1)])).toBe(false);
});

test.each([
    ["a", true],
    ["b", false],
])(
    "with three of five members lost, the vote of %s is enough only if it has led",
    (voter, hasWon) => {
        expect(wins([received("c", 100), received(voter, 100)], FIVE)).toBe(hasWon);
    },
);
