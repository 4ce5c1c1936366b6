// The three dangerous promises of membership: a cluster is formed once, a retired member's data never comes back, and members stop one at a
// time. The real procedure, admission and turns run in a model (model/world.ts), where jobs die at any point or run beside the next one,
// members crash or lose their disks, and the API server does not answer. The model has no time limits, and its record is never deleted.
import { build, type Plugin } from "esbuild";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import path from "node:path";
import { compileFunction } from "node:vm";
import { expect, test } from "vitest";
import { IS_LONG } from "../../harness/depth.js";
import * as subject from "./model/subject.js";
import { type Faults, randomFrom, type Subject, World } from "./model/world.js";

/** Each history has about four updates with faults. */
const HISTORIES = Number(process.env["QUORUM_MODEL_RUNS"] ?? (IS_LONG ? 2000 : 500));
/** The number of histories within which the model must find a planted defect. */
const TO_FIND = 500;

const USUAL: Faults = { job: 0.02, crash: 0.02, stop: 0.05, disk: 0.01, api: 0.05 };
const LAST_DISKS: Faults = { ...USUAL, disk: 0.03, lastDisk: true };

type Updates = readonly (readonly string[])[];

/** The planned members of two to four updates: some of five members each. */
function updatesFrom(seed: number): Updates {
    const random = randomFrom(-seed);
    return Array.from({ length: 2 + Math.floor(random() * 3) }, () => {
        const members = ["a", "b", "c", "d", "e"].filter(() => random() < 0.55);
        return members.length > 0 ? members : ["a"];
    });
}

/** Runs histories until one breaks a promise. `violation` then describes it, with its last steps. */
async function explore(code: Subject, histories: number, faults: Faults, updates?: Updates) {
    const counts = { updates: 0, steps: 0, turns: 0 };
    for (let seed = 1; seed <= histories; seed += 1) {
        const world = new World(code, seed, faults);
        await world.run(updates ?? updatesFrom(seed));
        for (const name of ["updates", "steps", "turns"] as const)
            counts[name] += world.counts[name];
        if (world.violations.length > 0) {
            const lines = [`seed ${seed}:`, ...world.violations, ...world.trace.slice(-80)];
            return { ...counts, violation: lines.join("\n") };
        }
    }
    return { ...counts, violation: undefined };
}

/** The same code with one changed piece of text in a file of components/pod. */
async function withDefect(file: string, text: string, changed: string): Promise<Subject> {
    const source = path.resolve(import.meta.dirname, "../../../components/pod", file);
    const parts = readFileSync(source, "utf8").split(text);
    expect(parts).toHaveLength(2);
    const planting: Plugin = {
        name: "defect",
        setup: (bundler) =>
            bundler.onLoad({ filter: /\.ts$/ }, (loaded) =>
                loaded.path === source
                    ? { contents: parts.join(changed), loader: "ts" }
                    : undefined,
            ),
    };
    const { outputFiles } = await build({
        entryPoints: [path.join(import.meta.dirname, "model/subject.ts")],
        bundle: true,
        platform: "node",
        write: false,
        plugins: [planting],
    });
    const module = { exports: {} };
    compileFunction(outputFiles[0]!.text, ["module", "require"]).call(
        undefined,
        module,
        createRequire(source),
    );
    return module.exports as Subject;
}

test(`the last update ends as planned, whatever goes wrong before it: ${HISTORIES} histories`, async () => {
    const { violation, ...counts } = await explore(subject, HISTORIES, USUAL);
    expect(violation).toBeUndefined();
    expect(counts.turns).toBeGreaterThan(HISTORIES / 4);
    console.log(counts);
});

test("the last copy of the data is kept, even if its member was told to leave", async () => {
    expect((await explore(subject, HISTORIES / 5, LAST_DISKS)).violation).toBeUndefined();
});

test("a first update with a member that fits on no node is corrected by the next one", async () => {
    const updates = [
        ["a", "b"],
        ["b", "c"],
    ];
    const { violation } = await explore(subject, 20, { ...USUAL, nowhere: "a" }, updates);
    expect(violation).toBeUndefined();
});

const OUT_AND_BACK = [["a", "b"], ["a"], ["a", "b"]];

test.each<{
    defect: string;
    change: [string, string, string];
    found: RegExp;
    faults?: Faults;
    updates?: Updates;
}>([
    {
        defect: "a second job names another member to form the cluster",
        change: ["jobs/members.ts", "clusterId || forming ?", "clusterId ?"],
        found: /forms a second cluster/,
    },
    {
        defect: "a retired member starts without a check whether it was retired",
        change: [
            "agent/admission.ts",
            "union(record.leaving, record.retired).includes(member)",
            "false",
        ],
        found: /was retired, and comes back/,
    },
    {
        defect: "a retired member is planned again and keeps its disk",
        change: ["agent/admission.ts", "await verbs.emptyDisk();", ""],
        found: /was retired, and comes back/,
        updates: OUT_AND_BACK,
    },
    {
        defect: "a claim is deleted before its member is out",
        change: [
            "jobs/procedure.ts",
            "await job.changeRecord(leaves(member));",
            "await deleteClaim(job, member); await job.changeRecord(leaves(member));",
        ],
        found: /the claim of \w is deleted while it takes part/,
    },
    {
        defect: "a member is retired without a check that the others have their disks",
        change: ["jobs/procedure.ts", "() => holdsData(verbs, member),", "async () => true,"],
        found: /no disk has the data any more/,
        faults: LAST_DISKS,
        updates: OUT_AND_BACK,
    },
    {
        defect: "a member stops while another one has the turn",
        change: ["agent/turns.ts", "holder !== undefined", "false"],
        found: /takes the turn while \w has it/,
    },
    {
        defect: "a member stops before the previous one takes part again",
        change: ["agent/turns.ts", "absent !== undefined", "false"],
        found: /takes the turn while \w has it/,
    },
])(
    "the model finds a planted defect: $defect",
    async ({ change, found, faults = USUAL, updates }) => {
        const { violation } = await explore(await withDefect(...change), TO_FIND, faults, updates);
        expect(violation).toMatch(found);
    },
);
