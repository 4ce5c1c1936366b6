// The archive while its store, its receiver and the primary fail. The real receiver, base backups, audit, expiry and restore run in a model
// (world.ts). The engines' own streams, rclone and tar do not: test/servers/backup has them.
import path from "node:path";
import type { Defect } from "../driver/compile.js";
import { type Scenario, Simulation } from "../driver/simulation.js";
import type * as model from "./histories.js";

const simulation = new Simulation<typeof model>(path.join(import.meta.dirname, "histories.ts"));

const scenario = (name: keyof typeof model, histories: number): Scenario<typeof model> => ({
    histories,
    run: (all, history) => all[name](history),
});

simulation.holds("outages, kills, two receivers, and failovers that lose no write make no gap", {
    ...scenario("harmlessFaults", 650),
    reaches: { restores: 4, kills: 0.25, "expired objects": 0.2 },
});

simulation.holds("each time of the status is restored exactly, and no gap is hidden", {
    ...scenario("anyFaults", 900),
    reaches: { restores: 4, gaps: 0.1 },
});

simulation.holds("so it is if a failover loses writes whose upload got no answer", {
    ...scenario("lostAnswers", 200),
    reaches: { gaps: 0.3 },
});

simulation.holds("so it is if two receivers run while log is lost", {
    ...scenario("twoReceivers", 300),
    reaches: { gaps: 0.2 },
});

simulation.holds(
    "the log is archived while the API server is away, and a gap of that time is reported",
    scenario("apiAway", 10),
);

simulation.holds(
    "a store that is away for ten minutes raises an alarm within a minute, and makes no gap",
    scenario("longOutage", 30),
);

simulation.holds(
    "a purged log is reported as a gap within a minute, and a new base backup ends the gap",
    scenario("purgedLog", 30),
);

simulation.holds("two base backups at the same time damage nothing", {
    ...scenario("twoBases", 50),
    reaches: { "expired objects": 1 },
});

simulation.holds(
    "a damaged base backup fails the verification, raises an alarm, and is replaced",
    scenario("damagedBase", 30),
);

simulation.holds(
    "an archive of format 1 goes on without a gap, however often its update is killed",
    {
        ...scenario("killedUpdate", 40),
        reaches: { kills: 1 },
    },
);

simulation.holds(
    "so it does if a receiver and a job of format 1 still run after the update",
    scenario("overlappingUpdate", 150),
);

simulation.holds("it is restored exactly if log is lost while both still run", {
    ...scenario("lossyUpdate", 300),
    reaches: { gaps: 0.3 },
});

const RECEIVER = "pod/backup/receiver.ts";

const DEFECTS: { defect: string; change: Defect; found: RegExp; by: keyof typeof model }[] = [
    {
        defect: "a restarted receiver does not continue the log",
        change: [RECEIVER, "end && position !== undefined &&", "false &&"],
        found: /the archive has a gap/,
        by: "harmlessFaults",
    },
    {
        defect: "the receiver keeps the stream of a lost primary",
        change: [
            RECEIVER,
            "this.stream = undefined;",
            "if (!/primary/.test(reason)) this.stream = undefined;",
        ],
        found: /does not catch up/,
        by: "harmlessFaults",
    },
    {
        defect: "the members may drop the log before the store has it",
        change: [RECEIVER, "this.marks.push(mark);", "this.marks.push(mark); await cut.release();"],
        found: /the archive has a gap/,
        by: "harmlessFaults",
    },
    {
        defect: "each failure counts as the first one",
        change: [RECEIVER, "this.failure?.since ?? this.now()", "this.now()"],
        found: /^no alarm within 60 s/,
        by: "longOutage",
    },
    {
        defect: "a gap is not noted",
        change: [RECEIVER, "this.lastGap = { since: this.now(), reason };", ""],
        found: /the gap is not reported/,
        by: "purgedLog",
    },
    {
        defect: "the log counts as continuing a base backup of an earlier chain",
        change: ["pod/backup/catalogue.ts", "piece.chain !== log?.chain", "!log"],
        found: /not restored|lacks the acknowledged write|has the lost write/,
        by: "anyFaults",
    },
    {
        defect: "a piece claims a time that the stream has not reached",
        change: [RECEIVER, "this.marks[reached]?.time ?? 0", "mark.time"],
        found: /lacks the acknowledged write/,
        by: "harmlessFaults",
    },
    {
        defect: "a restore does not stop at its time",
        change: ["pod/backup/restore.ts", "...replay, until,", "...replay,"],
        found: /has the later write/,
        by: "purgedLog",
    },
    {
        defect: "the writes of an upload that got no answer are forgotten",
        change: [RECEIVER, "this.refuseLostWrites(mark, cut);", ""],
        found: /does not continue the piece before it|has the lost write/,
        by: "lostAnswers",
    },
    {
        defect: "a receiver does not notice another one",
        change: ["pod/backup/writer.ts", "id !== this.id", "false"],
        found: /not restored|lacks the acknowledged write|has the lost write|hides a gap|does not catch up/,
        by: "twoReceivers",
    },
    {
        defect: "a gap that a cut-off receiver has found is forgotten",
        change: [RECEIVER, "reach, lastGap: this.lastGap", "reach"],
        found: /the status hides a gap/,
        by: "apiAway",
    },
    {
        defect: "expiry keeps only the newest base backup",
        change: [
            "pod/backup/expiry.ts",
            "Math.min(needed, useful.length - LEAST_BASES)",
            "useful.length - 1",
        ],
        found: /a time of the status is not restored/,
        by: "harmlessFaults",
    },
    {
        defect: "two base backups get one id",
        change: ["pod/backup/base.ts", "own < free &&", "false &&"],
        found: /2 base backups in place of 3|not restored|archive is damaged/,
        by: "twoBases",
    },
    {
        defect: "an expired base backup stays in the index",
        change: ["pod/backup/expiry.ts", " && !isIndexStale", ""],
        found: /damage does not end/,
        by: "twoBases",
    },
    {
        defect: "an archive of format 1 gets a new piece before its index",
        change: [RECEIVER, "goesOn && !survey.evidence.logIndex", "false"],
        found: /the end is not restored/,
        by: "killedUpdate",
    },
    {
        defect: "a base backup of format 1 ignores the newer receiver's pieces before it",
        change: ["pod/backup/formats.ts", "numbers.has(first - 1)", "false"],
        found: /not restored|lacks the acknowledged write/,
        by: "overlappingUpdate",
    },
    {
        defect: "the receiver stays in a chain that an earlier release has hidden",
        change: [RECEIVER, "listed > this.head.piece.chain", "false"],
        found: /does not catch up|not restored|lacks the acknowledged write/,
        by: "lossyUpdate",
    },
    {
        defect: "a restore mixes the histories of two receivers of different formats",
        change: ["pod/backup/formats.ts", "lost.length === 1", "false"],
        found: /not restored|lacks the acknowledged write|has the lost write/,
        by: "lossyUpdate",
    },
    {
        defect: "no checksum is compared",
        change: ["pod/backup/archive.ts", "digest.sha256() !== sha256", "false"],
        found: /passes the verification|lacks the acknowledged write/,
        by: "damagedBase",
    },
];

for (const { defect, change, found, by } of DEFECTS) {
    simulation.finds(defect, change, found, scenario(by, 500));
}
