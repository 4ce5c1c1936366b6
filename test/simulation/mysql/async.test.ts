// The agent's real decisions with asynchronous replication, in a model of servers, the record and the network (world.ts lists its assumptions).
// In every state at most one primary acknowledges writes, that primary has every acknowledged transaction, and the cluster becomes whole
// when the faults end.
import path from "node:path";
import type { Defect } from "../driver/compile.js";
import { Simulation } from "../driver/simulation.js";
import { exhaust, MORE_MOVES, wander } from "./explore.js";
import { type AsyncWorld, asyncWorld, tellToStop, type MODEL } from "./async-model.js";
import { LOST_WRITE, TWO_PRIMARIES } from "./world.js";

const simulation = new Simulation<{ MODEL: typeof MODEL }>(
    path.join(import.meta.dirname, "async-model.ts"),
);

const DECIDE = "engines/mysql/pod/agent/decide";

const WHOLE = asyncWorld("abc");
const HANDOVER = tellToStop(asyncWorld("abc"), "a");

simulation.holds(
    "three members keep the promises in every state",
    exhaust(WHOLE, { depth: 10 + MORE_MOVES, faults: 2 }),
);

simulation.holds(
    "a handover with one more fault keeps the promises in every state",
    exhaust(HANDOVER, { depth: 11 + MORE_MOVES, faults: 1 }),
);

simulation.holds(
    "a young cluster that grows to five keeps the promises on random walks",
    wander(asyncWorld("abc", "de", true), 500),
);

simulation.holds(
    "an old cluster that grows to five keeps the promises on random walks",
    wander(asyncWorld("abc", "de"), 500),
);

const DEFECTS: [string, Defect, AsyncWorld, promise: string][] = [
    [
        "opens the old primary during a switchover",
        [
            `${DECIDE}/async.ts`,
            'if (record.switchover !== "") return [say',
            "if (false) return [say",
        ],
        WHOLE,
        TWO_PRIMARIES,
    ],
    [
        "opens a primary with an empty disk",
        [`${DECIDE}/async.ts`, 'if (own.cluster === "") {', "if (false) {"],
        WHOLE,
        LOST_WRITE,
    ],
    [
        "names a successor without closing its server",
        [
            `${DECIDE}/handover.ts`,
            '{ do: "close for the successor",',
            '{ do: "check the successor",',
        ],
        HANDOVER,
        LOST_WRITE,
    ],
    [
        "opens its server again before it withdraws the handover",
        [
            `${DECIDE}/handover.ts`,
            'self) return [write({ handover: "" })];',
            "self && !arguments[0].own.isReadOnly) return [write({ handover: '' })];",
        ],
        HANDOVER,
        TWO_PRIMARIES,
    ],
];

for (const [title, defect, start, promise] of DEFECTS) {
    simulation.finds(
        `the agent ${title}`,
        defect,
        promise,
        exhaust(start, { depth: 12, faults: 1 }),
    );
}
