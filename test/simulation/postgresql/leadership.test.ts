// The real decisions about PostgreSQL's leadership, in a model of servers, agents, the record and the network (servers.ts and agents.ts
// list its assumptions). No acknowledged write is lost, no former primary acknowledges one that its successor lacks, and the cluster
// becomes whole when the faults end.
import path from "node:path";
import { IS_LONG } from "../../harness/depth.js";
import type { Defect } from "../driver/compile.js";
import { type Scenario, Simulation } from "../driver/simulation.js";
import type * as Model from "./histories.js";
import { LOST_WRITE, MIXED_LOGS, NO_WAY_BACK, TWO_PRIMARIES, UNSAFE_RECORD } from "./world.js";

const simulation = new Simulation<typeof Model>(path.join(import.meta.dirname, "histories.ts"));

const of = (options: Model.Options, histories: number): Scenario<typeof Model> => ({
    histories,
    run: ({ play }, history) => play(history, options),
});

const THREE = { size: 3, durability: "quorum" } as const;
const FIVE = { ...THREE, size: 5 };
const SCALING = { ...THREE, scales: true } as const;
const USUAL = {
    promotions: 3,
    "acknowledged writes": 15,
    "late writes": 1,
    handovers: 0.3,
    copies: 2,
};

const SCENARIOS: [string, Model.Options, histories: number, reaches?: Record<string, number>][] = [
    ["two members", { ...THREE, size: 2 }, 300],
    ["two members whose primary may go on alone", { size: 2, durability: "preferred" }, 500],
    ["three members", THREE, 1200, { rewinds: 0.1, "copies beside": 0.1, "lost disks": 1 }],
    ["four members", { ...THREE, size: 4 }, 400],
    ["five members", FIVE, 600],
    ["one to five members that scale", SCALING, 1000, { "removed members": 1 }],
    [
        "members that lose their record",
        { ...SCALING, losesRecord: true },
        500,
        { "lost records": 1 },
    ],
    [
        "members that lose most disks, and give up only the writes of those",
        { ...SCALING, losesMajority: true },
        500,
        // Few histories give up a write, so a short run has too few for that average.
        { "forced failovers": 0.1, ...(IS_LONG && { "writes that were given up": 0.05 }) },
    ],
];

for (const [title, options, histories, reaches] of SCENARIOS) {
    const scenario = { ...of(options, histories), reaches: { ...USUAL, ...reaches } };
    simulation.holds(`${title} keep the promises`, scenario);
}

simulation.holds("a single member leads again", of({ ...THREE, size: 1 }, 100));

simulation.holds("asynchronous members become whole again", {
    ...of({ ...SCALING, durability: "async" }, 200),
    reaches: { promotions: 3 },
});

const [DECIDE, LEADERSHIP] = ["agent/decide", "leadership"];
const LOSS = new RegExp([LOST_WRITE, TWO_PRIMARIES, UNSAFE_RECORD, MIXED_LOGS].join("|"));

const DEFECTS: [string, Defect, Model.Options, promise: string | RegExp][] = [
    [
        "a replica votes before its receiver has ended",
        [`${DECIDE}/seen.ts`, "server.mayReceive ||", ""],
        THREE,
        LOSS,
    ],
    [
        "a replica votes before it has replayed its WAL",
        [`${DECIDE}/seen.ts`, "|| !server.hasReplayedAll", ""],
        THREE,
        LOSS,
    ],
    [
        "an election needs one vote less",
        [`${LEADERSHIP}/rules.ts`, ".length < needed", ".length <= needed"],
        THREE,
        LOSS,
    ],
    [
        "the longest log wins, whatever its term",
        [`${LEADERSHIP}/history.ts`, "termOf(one.history) - termOf(other.history) ||", ""],
        THREE,
        LOSS,
    ],
    [
        "a new term forgets the earlier rules",
        [`${LEADERSHIP}/leadership.ts`, "withRule(leadership.rules, rule)", "[rule]"],
        THREE,
        LOSS,
    ],
    [
        "the earlier rules go before the confirmers have their writes",
        [`${DECIDE}/primary.ts`, '{ do: "await the confirmers", rule },', ""],
        SCALING,
        LOSS,
    ],
    [
        "a rule is enforced before it is in the record",
        [
            `${DECIDE}/primary.ts`,
            "[write({ ...leadership, rules:",
            "[enforce, write({ ...leadership, rules:",
        ],
        { size: 2, durability: "preferred" },
        LOSS,
    ],
    [
        "a former primary follows without a rewind",
        [`${DECIDE}/replica.ts`, "|| position.end > fork", ""],
        THREE,
        MIXED_LOGS,
    ],
    [
        "a member gives up data that an election may need",
        [`${DECIDE}/replica.ts`, "dependsOn(leadership, self)", "false"],
        THREE,
        LOSS,
    ],
    [
        "a new term keeps the list of the members that rebuild",
        [
            `${LEADERSHIP}/leadership.ts`,
            "primary, history, rules }",
            "primary, history, rules, rebuilding: leadership.rebuilding }",
        ],
        THREE,
        NO_WAY_BACK,
    ],
];

for (const [title, [file, ...change], options, promise] of DEFECTS) {
    const defect: Defect = [`engines/postgresql/pod/${file}`, ...change];
    simulation.finds(title, defect, promise, of(options, 2000));
}
