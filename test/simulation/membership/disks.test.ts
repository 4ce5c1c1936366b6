// The promise of the stamps: whatever disks are offered, the cluster stays closed or has every acknowledged write. A write may be lost only
// with the members that a person gives up.
import path from "node:path";
import type { Defect } from "../driver/compile.js";
import { type Scenario, Simulation } from "../driver/simulation.js";
import type * as model from "./disks.js";
import type { Move, Rules } from "./disks.js";

const simulation = new Simulation<typeof model>(path.join(import.meta.dirname, "disks.ts"));

const MACHINES: Move[] = ["lose a machine", "bring machines back"];
const COPIES: Move[] = [
    "snapshot a disk",
    "snapshot a disk",
    "put it back",
    "put it back",
    ...MACHINES,
];
const ADOPTIONS: Move[] = [
    "adopt any subset",
    "lose the record",
    "plan other members",
    ...MACHINES,
];
const FAILOVERS: Move[] = ["lose a machine", "give up lost machines", ...MACHINES];
const ALL: Move[] = [...COPIES, ...ADOPTIONS, ...FAILOVERS, "lose a disk", "move all volumes"];

const scenario = (histories: number, rules: Rules): Scenario<typeof model> => ({
    histories,
    run: ({ World }, history) => new World(history, rules).run(),
});

simulation.holds("each history ends in a refusal or with every acknowledged write", {
    ...scenario(500, { moves: ALL, faults: 0.005 }),
    reaches: { writes: 10, refusals: 0.5, "clusters found again": 0.1, "disks replaced": 0.1 },
});

const FAILOVER: Move[][] = [["lose a machine", "lose a machine", "give up lost machines"]];

simulation.holds("so does each history after a failover", {
    ...scenario(200, { moves: ALL, opening: FAILOVER, faults: 0.005 }),
    reaches: { failovers: 0.3 },
});

simulation.holds(
    "so does each adoption after a change of members, which may be interrupted",
    scenario(200, {
        moves: ["adopt any subset", "adopt all members", ...MACHINES],
        opening: [
            ["plan other members"],
            ["plan other members"],
            ["lose a machine", "adopt all members"],
        ],
        faults: 0.015,
    }),
);

const HARMLESS: Move[] = [
    "snapshot a disk",
    "put it back",
    "lose the record",
    "adopt all members",
    "move all volumes",
];

simulation.holds(
    "one copy, a lost record, an adoption or moved volumes that a person trusts are not refused",
    {
        ...scenario(100, { moves: HARMLESS, faults: 0, mustOpen: true }),
        reaches: { "disks replaced": 0.05 },
    },
);

simulation.holds("disks without stamps open whole, also while old pods run beside new ones", {
    ...scenario(100, {
        moves: ["lose the record", "adopt all members", "plan other members"],
        faults: 0.005,
        isOld: true,
        mustOpen: true,
    }),
    reaches: { "clusters found again": 0.5 },
});

const LOST = /leads without the acknowledged writes/;

const DEFECTS: [defect: string, change: Defect, found: RegExp, rules: Omit<Rules, "faults">][] = [
    [
        "a copy of a disk votes",
        ["pod/agent/stamp.ts", '? "copy" : undefined', "? undefined : undefined"],
        LOST,
        { moves: COPIES },
    ],
    [
        "an adoption asks only the planned members",
        ["pod/jobs/adoption.ts", "const all = membersOf(epoch);", "const all = plan.members;"],
        LOST,
        { moves: ADOPTIONS },
    ],
    [
        "a member that was given up keeps its data",
        ["pod/jobs/epochs.ts", "begin({ outdated })", "begin({})"],
        /joins with writes that were given up/,
        { moves: MACHINES, opening: FAILOVER },
    ],
    [
        "an adoption takes a minority of the disks",
        ["pod/jobs/adoption.ts", "isMajority(counted.length, all.length)", "true"],
        LOST,
        { moves: MACHINES, opening: [["lose a machine", "lose a machine", "adopt all members"]] },
    ],
];

for (const [defect, change, found, rules] of DEFECTS) {
    simulation.finds(defect, change, found, scenario(200, { ...rules, faults: 0.005 }));
}
