// The two dangerous promises of membership: a cluster is formed once, and a retired member's data never comes back. bash runs the real
// scripts (engines/shared/procedure.sh, admission.sh) in a model that answers their questions in any order (procedure-model.ts). In the
// model jobs die at any point or run beside the next one, members restart or lose their disks, and the API server does not answer.
// test/engines shows on pods what engines do behind the verbs.
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, test } from "vitest";
import { randomFrom, Shell, World, type Disturbances } from "./procedure-model.js";

const SHARED = path.resolve(import.meta.dirname, "../../components/engines/shared");
/** Number of runs, set by QUORUM_MODEL_RUNS. Default: as many as 20 s allow. Each run has about four disturbed updates. */
const RUNS = Number(process.env["QUORUM_MODEL_RUNS"] ?? Infinity);
/** Number of runs within which the model must find a deliberate error in the scripts. */
const RUNS_TO_FIND = 300;
const MINUTES = 60_000;
const SECONDS = 1000;

const DISTURBED: Disturbances = { job: 0.02, member: 0.02, disk: 0.01, api: 0.05 };
const LAST_DISKS: Disturbances = { ...DISTURBED, disk: 0.03, lastDisk: true };

/** The planned members of two to four updates: some of five members each. */
function plansFrom(seed: number): string[][] {
    const random = randomFrom(-seed);
    return Array.from({ length: 2 + Math.floor(random() * 3) }, () => {
        const members = ["a", "b", "c", "d", "e"].filter(() => random() < 0.55);
        return members.length > 0 ? members : ["a"];
    });
}

/**
 * Describes a run that broke a promise, with its last steps; undefined if there is none. Two shells share the runs, because most machines
 * have two processors.
 */
async function violation(
    scripts: string,
    runs: number,
    plans: (seed: number) => string[][] = plansFrom,
    disturbances: Disturbances = DISTURBED,
    milliseconds = Infinity,
): Promise<string | undefined> {
    let found: string | undefined;
    let seed = 0;
    let updates = 0;
    let steps = 0;
    const started = performance.now();
    const lane = async (): Promise<void> => {
        const shell = await Shell.open(scripts);
        try {
            while (
                seed < runs &&
                found === undefined &&
                (Number.isFinite(runs) || performance.now() < started + milliseconds)
            ) {
                const own = (seed += 1);
                const world = new World(shell, own, disturbances);
                await world.update(plans(own));
                updates += world.updates;
                steps += world.steps;
                if (world.violations.length > 0) {
                    const before = world.trace.slice(-80);
                    found = [`seed ${own}:`, ...world.violations, ...before].join("\n");
                }
            }
        } finally {
            shell.close();
        }
    };
    await Promise.all([lane(), lane()]);
    const seconds = Math.round((performance.now() - started) / 1000);
    console.log(`${seed} runs, ${updates} updates in ${steps} steps, ${seconds} s`);
    return found;
}

/** Runs the model with one changed line in the scripts. */
async function withBroken(
    file: string,
    line: string,
    changed: string,
    plans?: string[][],
    disturbances?: Disturbances,
): Promise<string> {
    const folder = mkdtempSync(path.join(tmpdir(), "quorum-broken-"));
    try {
        cpSync(SHARED, folder, { recursive: true });
        const text = readFileSync(path.join(folder, file), "utf8");
        expect(text.split(line)).toHaveLength(2);
        writeFileSync(
            path.join(folder, file),
            text.replace(line, () => changed),
        );
        const found = await violation(folder, RUNS_TO_FIND, plans && (() => plans), disturbances);
        return found ?? "nothing was found";
    } finally {
        rmSync(folder, { recursive: true });
    }
}

test(
    "the last update ends as planned, whatever goes wrong before it",
    async () => {
        expect(await violation(SHARED, RUNS, undefined, undefined, 20 * SECONDS)).toBeUndefined();
    },
    (Number.isFinite(RUNS) ? 600 : 10) * MINUTES,
);

test(
    "the last copy of the data is kept, even if its member was told to leave",
    async () => {
        expect(
            await violation(SHARED, RUNS / 6, undefined, LAST_DISKS, 20 * SECONDS),
        ).toBeUndefined();
    },
    5 * MINUTES,
);

test(
    "a first update with a member that fits on no node is corrected by the next one",
    async () => {
        const plans = () => [
            ["a", "b"],
            ["b", "c"],
        ];
        const nowhere: Disturbances = { ...DISTURBED, nowhere: "a" };
        expect(await violation(SHARED, 10, plans, nowhere)).toBeUndefined();
    },
    5 * MINUTES,
);

test(
    "the model finds a second job that names another member to form the cluster",
    async () => {
        const line = "[[ -n $record_cluster_id || -n $record_forming ]] || echo";
        expect(await withBroken("members.sh", line, "echo")).toMatch(/forms a second cluster/);
    },
    5 * MINUTES,
);

test(
    "the model finds a retired member that starts without a check whether it was retired",
    async () => {
        const line = 'if list_has "$record_leaving,$record_retired" "$QUORUM_MEMBER"; then';
        expect(await withBroken("admission.sh", line, "if false; then")).toMatch(
            /was retired at write \d+, and comes back/,
        );
    },
    5 * MINUTES,
);

test(
    "the model finds a retired member that is planned again and keeps its disk",
    async () => {
        const plans = [["a", "b"], ["a"], ["a", "b"]];
        const found = await withBroken("admission.sh", "  empty_disk\n", "", plans);
        expect(found).toMatch(/was retired at write \d+, and comes back/);
    },
    5 * MINUTES,
);

test(
    "the model finds a claim that is deleted before its member is out",
    async () => {
        const line = '    record_change leaves "$member"\n';
        expect(
            await withBroken("procedure.sh", line, `    delete_claim "$member"\n${line}`),
        ).toMatch(/the claim of \w is deleted while it takes part/);
    },
    5 * MINUTES,
);

test(
    "the model finds a retirement without a check that the remaining members have their disks",
    async () => {
        const line =
            'do await "$member does not take part any more" verb_holds_data "$member"; done';
        const plans = [["a", "b"], ["a"], ["a", "b"]];
        const found = await withBroken("procedure.sh", line, "do :; done", plans, LAST_DISKS);
        expect(found).toMatch(/no disk has the data any more/);
    },
    5 * MINUTES,
);
