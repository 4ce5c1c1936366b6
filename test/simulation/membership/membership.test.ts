// The three dangerous promises of membership: a cluster is formed once, a retired member's data never comes back, and members stop one at a
// time. The real procedure, admission and turns run in a model (world.ts), where jobs die at any point or run beside the next one,
// members crash or lose their disks, and the API server does not answer. The model has no time limits, and its record is never deleted.
import path from "node:path";
import type { Defect } from "../driver/compile.js";
import { type Scenario, Simulation } from "../driver/simulation.js";
import type * as model from "./world.js";
import type { Faults, Updates } from "./world.js";

const simulation = new Simulation<typeof model>(path.join(import.meta.dirname, "world.ts"));

const USUAL: Faults = { job: 0.02, crash: 0.02, stop: 0.05, disk: 0.01, api: 0.05 };
const LAST_DISKS: Faults = { ...USUAL, disk: 0.03, lastDisk: true };

const STRANDING: Faults = { job: 0.01, crash: 0.1, stop: 0, disk: 0.1, api: 0 };

const OUT_AND_BACK = [["a", "b"], ["a"], ["a", "b"]];

const scenario = (
    histories: number,
    faults: Faults,
    updates?: Updates,
): Scenario<typeof model> => ({
    histories,
    run: ({ World }, history) => new World(history, faults).run(updates),
});

simulation.holds("the last update ends as planned, whatever goes wrong before it", {
    ...scenario(5000, USUAL),
    reaches: { turns: 0.25 },
});

simulation.holds(
    "the last copy of the data is kept, even if its member was told to leave",
    scenario(1000, LAST_DISKS),
);

simulation.holds(
    "a last copy that is closed comes back when the other members are given up",
    scenario(500, STRANDING, OUT_AND_BACK),
);

simulation.holds(
    "a first update with a member that fits on no node is corrected by the next one",
    scenario(200, { ...USUAL, nowhere: "a" }, [
        ["a", "b"],
        ["b", "c"],
    ]),
);

const DEFECTS: {
    defect: string;
    change: Defect;
    found: RegExp;
    faults?: Faults;
    updates?: Updates;
}[] = [
    {
        defect: "a second job names another member to form the cluster",
        change: ["pod/jobs/members.ts", "clusterId || forming ?", "clusterId ?"],
        found: /forms a second cluster/,
    },
    {
        defect: "a retired member starts without a check whether it was retired",
        change: [
            "pod/record.ts",
            "union(record.leaving, record.retired).includes(member)",
            "false",
        ],
        found: /was retired, and comes back/,
    },
    {
        defect: "a retired member is planned again and keeps its disk",
        change: ["pod/agent/admission.ts", "await verbs.emptyDisk();", ""],
        found: /was retired, and comes back/,
        updates: OUT_AND_BACK,
    },
    {
        defect: "a claim is deleted before its member is out",
        change: [
            "pod/jobs/procedure.ts",
            "await job.changeRecord(leaves(member));",
            "await deleteClaim(job, member); await job.changeRecord(leaves(member));",
        ],
        found: /the claim of \w is deleted while it takes part/,
    },
    {
        defect: "a member is retired without a check that the others have their disks",
        change: ["pod/jobs/procedure.ts", "() => holdsData(verbs, member),", "async () => true,"],
        found: /no disk has the data any more/,
        faults: LAST_DISKS,
        updates: OUT_AND_BACK,
    },
    {
        defect: "a last copy stays closed although the other members are given up",
        change: ["pod/jobs/procedure.ts", "await openLastCopy(job, verbs);", ""],
        found: /does not come to its end/,
        faults: STRANDING,
        updates: OUT_AND_BACK,
    },
    {
        defect: "a member stops while another one has the turn",
        change: ["pod/agent/turns.ts", "holder !== undefined", "false"],
        found: /takes the turn while \w has it/,
    },
    {
        defect: "a member stops before the previous one takes part again",
        change: ["pod/agent/turns.ts", "absent !== undefined", "false"],
        found: /takes the turn while \w has it/,
    },
];

for (const { defect, change, found, faults = USUAL, updates } of DEFECTS) {
    simulation.finds(defect, change, found, scenario(500, faults, updates));
}
