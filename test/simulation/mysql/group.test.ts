// The agent's real decisions with group replication, in a model of servers, the record and the network (world.ts lists its assumptions).
// In every state at most one primary acknowledges writes, that primary has every acknowledged transaction, and the cluster becomes whole
// when the faults end.
import path from "node:path";
import type { Defect } from "../driver/compile.js";
import { Simulation } from "../driver/simulation.js";
import { exhaust, MORE_MOVES, NO_WAY_BACK, wander } from "./explore.js";
import { type GroupStart, groupWorld, type MODEL } from "./group-model.js";
import { LOST_WRITE, TWO_PRIMARIES } from "./world.js";

const simulation = new Simulation<{ MODEL: typeof MODEL }>(
    path.join(import.meta.dirname, "group-model.ts"),
);

const DECIDE = "engines/mysql/pod/agent/decide";

const WHOLE = { members: "abc", online: "abc" };
const OUTAGE = { members: "abc", online: "", behind: "a" };
const ALONE = { members: "abc", online: "a" };

const STARTS: [string, GroupStart, moves: number][] = [
    ["a whole group", WHOLE, 8],
    ["a group after an outage of all members", OUTAGE, 10],
    ["a primary that is alone", ALONE, 8],
    [
        "a young cluster that grows to three",
        { members: "a", online: "a", newcomers: "bc", isYoung: true },
        8,
    ],
    [
        "a group whose majority is not in the record yet",
        { members: "a", online: "abc", newcomers: "bc" },
        7,
    ],
    ["a group that grows to five", { ...WHOLE, newcomers: "de" }, 5],
    ["a whole group of five", { members: "abcde", online: "abcde" }, 5],
];

for (const [title, start, moves] of STARTS) {
    const [world, limit] = [groupWorld(start), { depth: moves + MORE_MOVES, faults: 2 }];
    simulation.holds(`${title} keeps the promises in every state`, exhaust(world, limit));
    simulation.holds(`${title} keeps the promises on random walks`, wander(world, 400));
}

const DEFECTS: [string, Defect, GroupStart, promise: string][] = [
    [
        "starts the group although a member is silent",
        [`${DECIDE}/group.ts`, "const awaited = silent ??", "const awaited ="],
        ALONE,
        TWO_PRIMARIES,
    ],
    [
        "starts the group without comparing transactions",
        [`${DECIDE}/group.ts`, "return !includes(own.held, other.held) || (", "return ("],
        OUTAGE,
        LOST_WRITE,
    ],
    [
        "lets a newcomer enter the record unconfirmed, as the shell script did",
        [`${DECIDE}/group.ts`, "confirms(others.get(name))", "true"],
        { members: "a", online: "abc", newcomers: "bc" },
        TWO_PRIMARIES,
    ],
    [
        "keeps a server without a majority",
        [`${DECIDE}/group.ts`, "now - since < MAJORITY_SECONDS", "true"],
        WHOLE,
        NO_WAY_BACK,
    ],
    [
        "keeps its claim after a failed start, as the shell script did",
        [`${DECIDE}/group.ts`, "if (record.bootstrap === self) {", "if (false) {"],
        OUTAGE,
        NO_WAY_BACK,
    ],
    [
        "replaces its lonely group at once, as the shell script did",
        [
            `${DECIDE}/group.ts`,
            '[say(text), { do: "leave the group" }]',
            '[write({ bootstrap: self }), { do: "leave the group" }, { do: "start the group" }]',
        ],
        ALONE,
        TWO_PRIMARIES,
    ],
];

for (const [title, defect, start, promise] of DEFECTS) {
    const search = exhaust(groupWorld(start), { depth: 12, faults: 2 });
    simulation.finds(`the agent ${title}`, defect, promise, search);
}
