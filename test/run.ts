// `npm test` and `make test`: runs tests in one of three sizes (CONTRIBUTING.md), and ends with a line that has the counts.
import { Command } from "commander";
import path from "node:path";
import { stripVTControlCharacters } from "node:util";
import { isLack } from "./lacks.js";
import { ROOT, SHORT } from "./lists.js";
import { checks, hasFailed, type Outcome, prepare, step, vitest } from "./runner/outcome.js";
import { ageOfRecord, RECORDED, unprovenFiles } from "./runner/record.js";
import { runWhole } from "./runner/whole.js";

/** `make test`. After a failure no later step runs, because these take minutes and would tell less. */
async function runShort(): Promise<Outcome[]> {
    const steps = {
        unit: () => vitest(SHORT.unit),
        "tools and images": prepare,
        "the other lists": async () => {
            // Otherwise one file could find the sandbox half started by another.
            await (await import("../sandbox/index.js")).ensureSandbox();
            return vitest(SHORT.others, { workers: 2 });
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

const NAMES = `all, ${Object.keys(RECORDED).join(", ")}, or the path of a test file`;

async function runNamed(
    names: readonly string[],
    { again = false, missing = false },
): Promise<Outcome[]> {
    const all = Object.values(RECORDED).flat();
    const filesNamed = (name: string) =>
        RECORDED[name] ??
        all.filter((file) => name === "all" || path.resolve(name) === path.join(ROOT, file));
    const unknown = names.filter((name) => filesNamed(name).length === 0);
    if (unknown.length > 0) program.error(`There is no list ${unknown.join(", ")}. Name ${NAMES}.`);
    const unproven = await unprovenFiles();
    const files = [...new Set(names.flatMap(filesNamed))].filter(
        (file) => !missing || unproven.includes(file),
    );
    return [
        ...(names.includes("all") ? await checks() : []),
        ...(await runWhole(names.join(" "), files, again)),
    ];
}

/** Number of lines that are printed again for each failure: thousands of lines may follow it, and some readers see only the last ones. */
const FAILURE_LINES = 12;

function summarize(outcomes: readonly Outcome[]): void {
    const failures = outcomes.flatMap(({ name, failures }) =>
        failures.map((text) => `${name}: ${text}`),
    );
    for (const text of failures) {
        const lines = stripVTControlCharacters(text)
            .split("\n")
            .filter((line) => !line.includes("node_modules/"));
        console.log(`\nFailed: ${lines.slice(0, FAILURE_LINES).join("\n    ")}`);
    }
    const sum = (key: "passed" | "skipped") =>
        outcomes.reduce((count, each) => count + each[key], 0);
    const skipped = sum("skipped") > 0 ? `, ${sum("skipped")} skipped` : "";
    if (skipped) {
        console.log(
            "\nSkipped tests follow a failed one, run only in their whole list, or are for another engine.",
        );
        const lacks = outcomes.flatMap(({ reasons = [] }) => reasons.filter(isLack));
        for (const lack of new Set(lacks))
            console.log(
                `${lacks.filter((each) => each === lack).length} were skipped because ${lack}.`,
            );
    }
    console.log(`\n${sum("passed")} passed, ${failures.length} failed${skipped}`);
    process.exitCode = failures.length === 0 ? 0 : 1;
}

const program: Command = new Command("test")
    .description(
        "Runs the checks and the core tests. With names, runs those lists whole, and records them",
    )
    .argument("[names...]", NAMES)
    .option("--quick", "only the unit tests")
    .option("--again", "also the files that an unfinished run has passed")
    .option("--missing", "only the files that have not passed on the present code")
    .action(async (names: string[], options: Record<string, boolean>) => {
        const runUnnamed = () => (options["quick"] ? vitest(SHORT.unit) : runShort());
        const outcomes = await (names.length > 0 ? runNamed(names, options) : runUnnamed());
        console.log(`\nThe record of make test ARGS=all: ${await ageOfRecord()}`);
        summarize(outcomes);
    });
await program.parseAsync();
