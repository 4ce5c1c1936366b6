// `npm test`, `make test` and `make soak`: runs tests (CONTRIBUTING.md), and ends with a line that has the counts.
import { Command } from "commander";
import { availableParallelism } from "node:os";
import path from "node:path";
import { stripVTControlCharacters } from "node:util";
import { isLack } from "./harness/lacks.js";
import { commit } from "./harness/runner/commit.js";
import { inLanes, type ListOutcome } from "./harness/runner/lanes.js";
import {
    checks,
    countsOf,
    hasFailed,
    type Manner,
    type Outcome,
    prepare,
    step,
    vitest,
} from "./harness/runner/outcome.js";
import { writePage } from "./harness/runner/page.js";
import { filesOf, type List, LISTS, ROOT, SHORT, SOAK, SOAKED } from "./lists.js";

const runUnit = () => vitest(SHORT.unit, { depth: "short" });

/** `make test`. After a failure no later step runs, because these take minutes and would tell less. */
async function runShort(): Promise<Outcome[]> {
    const steps = {
        unit: runUnit,
        "tools and images": () => prepare(),
        "the other lists": async () => {
            // Otherwise one file could find the sandbox half started by another.
            await (await import("../sandbox/index.js")).ensureSandbox();
            return vitest(SHORT.others, { workers: 2, depth: "short" });
        },
    };
    const outcomes: Outcome[] = [];
    // The checks have no time limit, so they can use the processors whenever the tests wait.
    const checking = step("format, lint, types, unused code", checks).then((each) =>
        outcomes.push(...each),
    );
    for (const [name, run] of Object.entries(steps)) {
        if (outcomes.some(hasFailed)) console.log(`== ${name}: not run after a failure`);
        else outcomes.push(...(await step(name, run)));
    }
    await checking;
    return outcomes;
}

/** `make test ARGS=all`. A test that this machine cannot run counts as failed, because the run would not be whole. */
async function runAll(): Promise<Outcome[]> {
    const unprepared = await prepare("all");
    if (unprepared.length > 0) return unprepared;
    const [began, tested] = [Date.now(), await commit()];
    const checking = checks().then((files): ListOutcome => ({
        name: "checks",
        seconds: (Date.now() - began) / 1000,
        files,
    }));
    const found = await inLanes(LISTS, () => true, {});
    const lists = [await checking, ...found].map((list) => ({
        ...list,
        files: list.files.map((file) => ({
            ...file,
            failures: [...file.failures, ...new Set(file.reasons?.filter(isLack))],
        })),
    }));
    await writePage({
        commit: tested === (await commit()) ? tested : tested.replace(/\+?$/, "+"),
        date: new Date().toISOString().slice(0, 10),
        processors: availableParallelism(),
        seconds: (Date.now() - began) / 1000,
        lists,
    });
    return lists.flatMap(({ files }) => files);
}

const NAMES = `all, ${LISTS.map(({ name }) => name).join(", ")}, or the path of a test file`;

async function runNamed(names: readonly string[], manner: Manner): Promise<Outcome[]> {
    const lists = [...LISTS, SOAK];
    const means = (name: string, file: string, list: List) =>
        name === list.name || path.resolve(name) === path.join(ROOT, file);
    const unknown = names.filter(
        (name) => !lists.some((list) => filesOf(list).some((file) => means(name, file, list))),
    );
    if (unknown.length > 0) program.error(`There is no list ${unknown.join(", ")}. Name ${NAMES}.`);
    const unprepared = await prepare();
    if (unprepared.length > 0) return unprepared;
    const isChosen = (file: string, list: List) => names.some((name) => means(name, file, list));
    return (await inLanes(lists, isChosen, manner)).flatMap(({ files }) => files);
}

/** Number of lines that are printed again for each failure: thousands of lines may follow it, and some readers see only the last ones. */
const FAILURE_LINES = 12;

function summarize(outcomes: readonly Outcome[]): void {
    for (const { name, failures } of outcomes) {
        for (const text of failures) {
            const lines = stripVTControlCharacters(text)
                .split("\n")
                .filter((line) => !line.includes("node_modules/"));
            console.log(`\nFailed: ${name}: ${lines.slice(0, FAILURE_LINES).join("\n    ")}`);
        }
    }
    const lacks = outcomes.flatMap(({ reasons = [] }) => reasons.filter(isLack));
    for (const [lack, { length }] of Map.groupBy(lacks, (each) => each)) {
        console.log(`\n${length} were skipped because ${lack}.`);
    }
    console.log(`\n${countsOf(outcomes)}`);
    const hasPassed = outcomes.some(({ passed }) => passed > 0) && !outcomes.some(hasFailed);
    process.exitCode = hasPassed ? 0 : 1;
}

interface Options {
    readonly quick?: true;
    readonly soak?: true;
    readonly title?: string;
}

function run(names: readonly string[], { quick, soak, title }: Options): Promise<Outcome[]> {
    const manner = { ...(title !== undefined && { title }) };
    if (soak) return runNamed(names.length > 0 ? names : SOAKED, { ...manner, depth: "soak" });
    if (title !== undefined && (names.length === 0 || names.includes("all"))) {
        program.error("--title chooses among the tests of a list or a file. Name one.");
    }
    if (names.includes("all")) return runAll();
    if (names.length > 0) return runNamed(names, manner);
    return quick ? runUnit() : runShort();
}

const program: Command = new Command("test")
    .description("Runs the checks and the short tests. With names, runs those lists whole")
    .argument("[names...]", NAMES)
    .option("--quick", "only the unit tests")
    .option("--soak", "the torture, the whole matrices and the sample databases")
    .option(
        "-t, --title <pattern>",
        "only the tests with such a title, such as a step of a journey",
    )
    .action(async (names: string[], options: Options) => summarize(await run(names, options)));
await program.parseAsync();
