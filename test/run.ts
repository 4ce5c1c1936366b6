// `npm test` and `make test`: runs tests in one of three sizes (CONTRIBUTING.md), and ends with a line that has the counts.
import { Command } from "commander";
import { execa } from "execa";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import path from "node:path";
import { stripVTControlCharacters } from "node:util";
import { LISTS, LONG, ROOT, SHORT } from "./lists.js";
import { writePage } from "./record/page.js";
import {
    addResults,
    ageOfRecord,
    commit,
    type Counts,
    readResults,
    RECORDED,
    unfinishedOf,
} from "./record/record.js";

/** The fields of vitest's JSON report that are used here. */
interface Report {
    numPassedTests: number;
    numPendingTests: number;
    numTodoTests: number;
    testResults: {
        /** The file's path. */
        name: string;
        status: string;
        /** Why the file could not be loaded. */
        message: string;
        assertionResults: { fullName: string; status: string; failureMessages: string[] }[];
    }[];
}

/** Checks that count as one test each. They run at the same time, because each of them uses only one processor. */
const CHECKS = ["format:check", "lint", "typecheck"];

const total: Counts = { passed: 0, failed: 0, skipped: 0 };

/** All failures, which are printed again at the end: thousands of lines may follow a failure, and some readers see only the last ones. */
const failures: string[] = [];
/** Number of lines that are printed again for each failure. */
const FAILURE_LINES = 12;

function fail(name: string, reason: string): void {
    total.failed++;
    const lines = stripVTControlCharacters(reason)
        .trim()
        .split("\n")
        .filter((line) => !line.includes("node_modules/"))
        .slice(0, FAILURE_LINES);
    failures.push([name, ...lines.map((line) => `    ${line}`)].join("\n"));
}

/** Prints the output of a check after its end, because other checks print at the same time. */
async function check(script: string): Promise<void> {
    const { exitCode, all } = await execa("npm", ["run", "--silent", script], {
        cwd: ROOT,
        all: true,
        reject: false,
    });
    console.log(`${script} ${exitCode === 0 ? "passed" : "failed"}\n${all}`.trimEnd());
    if (exitCode === 0) total.passed++;
    else fail(script, all);
}

/** Runs a command with its output on the terminal. Resolves to whether it has succeeded. */
async function command(program: string, ...args: string[]): Promise<boolean> {
    const { failed } = await execa(program, args, { cwd: ROOT, stdio: "inherit", reject: false });
    if (failed) fail([program, ...args].join(" "), "It has failed: see above.");
    return !failed;
}

/** Builds what the cache lacks. On a new machine this takes longer than any test may. */
const prepare = () => command("make", "--no-print-directory", "tools", "images");

interface Manner {
    readonly workers?: number;
    /** Whether it gets the processors only when nothing else needs them. */
    readonly isBackground?: boolean;
    /** Whether the long tests run too, and the results are recorded. */
    readonly isWhole?: boolean;
}

async function vitest(
    files: readonly string[],
    { workers = availableParallelism(), isBackground, isWhole }: Manner = {},
): Promise<void> {
    const folder = mkdtempSync(path.join(tmpdir(), "quorum-report-"));
    const file = path.join(folder, "report.json");
    const reporters = ["verbose", "json", ...(isWhole ? ["./test/record/reporter.ts"] : [])];
    const { exitCode } = await execa(
        "nice",
        [
            ...["-n", isBackground ? "19" : "0", "npx", "vitest", "run", `--maxWorkers=${workers}`],
            ...reporters.map((name) => `--reporter=${name}`),
            `--outputFile.json=${file}`,
            ...files.map((name) => path.join(ROOT, name)),
        ],
        // With a terminal as its input, vitest would report the tests after Ctrl-C as skipped.
        {
            cwd: ROOT,
            stdio: ["ignore", "inherit", "inherit"],
            reject: false,
            env: { ...(isWhole && LONG), ...process.env },
        },
    );
    const before = total.failed;
    add(file);
    rmSync(folder, { recursive: true, force: true });
    if (exitCode !== 0 && total.failed === before) {
        fail("vitest", "It ended with an error outside its tests: see above.");
    }
}

/** Adds a report to the counts. After a crash there is no report. */
function add(file: string): void {
    if (!existsSync(file)) return;
    const report = JSON.parse(readFileSync(file, "utf8")) as Report;
    total.passed += report.numPassedTests;
    total.skipped += report.numPendingTests + report.numTodoTests;
    for (const { name, status, message, assertionResults } of report.testResults) {
        const where = path.relative(ROOT, name);
        const failed = assertionResults.filter((test) => test.status === "failed");
        for (const test of failed) {
            fail(`${where}: ${test.fullName}`, test.failureMessages.join("\n"));
        }
        if (status === "failed" && failed.length === 0) fail(where, message);
    }
}

async function benchmark(file: string): Promise<void> {
    const started = Date.now();
    const words = `ARGS=${path.basename(file, ".ts")} --rounds 1 --busy`;
    const passed = Number(await command("make", "--no-print-directory", "bench", words));
    total.passed += passed;
    const [time, seconds] = [new Date().toISOString(), secondsSince(started)];
    addResults({
        [file]: { commit: await commit(), time, seconds, passed, failed: 1 - passed, skipped: 0 },
    });
}

const secondsSince = (time: number) => Math.round((Date.now() - time) / 1000);

/** Runs a step, and prints how long it took. */
async function step(name: string, run: () => Promise<unknown>): Promise<void> {
    const started = Date.now();
    console.log(`\n== ${name}`);
    await run();
    console.log(`== ${name}: ${secondsSince(started)} s`);
}

/** `make test`. After a failure no later step runs, because these take minutes and would tell less. */
async function runShort(): Promise<void> {
    const onPods = async () => {
        await (await import("../sandbox/index.js")).ensureSandbox();
        await vitest(SHORT.onPods, { workers: 2 });
    };
    const steps = {
        [CHECKS.join(", ")]: () => Promise.all(CHECKS.map(check)),
        unit: () => vitest(SHORT.unit),
        "tools and images": prepare,
        "without pods": () => vitest(SHORT.withoutPods),
        "on pods": () => Promise.all([onPods(), vitest(SHORT.besidePods, { isBackground: true })]),
    };
    for (const [name, run] of Object.entries(steps)) {
        if (total.failed > 0) console.log(`== ${name}: not run after a failure`);
        else await step(name, run);
    }
    console.log(`\nAll other tests take hours: make test ARGS=all. ${await ageOfRecord()}`);
}

/** Runs files with their long tests, and records them. A failure does not end the run. */
async function runWhole(files: readonly string[], isAgain: boolean): Promise<void> {
    const results = readResults();
    const left = unfinishedOf(files, results);
    const due = isAgain || left.length === 0 ? files : left;
    addResults(
        Object.fromEntries(
            due.map((file) => [file, results[file] && { ...results[file], isDue: true }]),
        ),
    );
    const needsTools = due.some((file) => !SHORT.unit.includes(file));
    if (needsTools && !(await prepare())) return;
    for (const [name, all] of Object.entries(RECORDED)) {
        const these = all.filter((file) => due.includes(file));
        const list = LISTS.find((each) => each.name === name);
        if (these.length === 0) continue;
        await step(name, async () => {
            if (list) await vitest(these, { isWhole: true, workers: list.isSerial && 1 });
            else for (const file of these) await benchmark(file);
        });
        await writePage();
    }
    if (due.length < files.length) {
        console.log(
            `\nThis continued an earlier run: ${files.length - due.length} files had passed, and did not run now. --again runs them too.`,
        );
    }
    console.log(`\n${await ageOfRecord()}`);
}

const NAMES = `all, ${Object.keys(RECORDED).join(", ")}, or the path of a test file`;

async function main(
    names: string[],
    { quick = false, again = false },
    program: Command,
): Promise<void> {
    const all = Object.values(RECORDED).flat();
    const filesNamed = (name: string) =>
        RECORDED[name] ?? all.filter((file) => name === "all" || name === file);
    const unknown = names.filter((name) => filesNamed(name).length === 0);
    if (unknown.length > 0) program.error(`There is no list ${unknown.join(", ")}. Name ${NAMES}.`);
    if (names.length > 0) await runWhole([...new Set(names.flatMap(filesNamed))], again);
    else await (quick ? vitest(SHORT.unit) : runShort());

    if (failures.length > 0) console.log(`\nFailed:\n\n${failures.join("\n\n")}`);
    if (total.skipped > 0) {
        console.log(
            "\nSkipped tests follow a failed one, run only in their whole list, or need micromamba, a sample database or another engine.",
        );
    }
    const skipped = total.skipped > 0 ? `, ${total.skipped} skipped` : "";
    console.log(`\n${total.passed} passed, ${total.failed} failed${skipped}`);
    process.exitCode = total.failed === 0 ? 0 : 1;
}

await new Command("test")
    .description(
        "Runs the checks and the core tests. With names, runs those lists whole, and records them",
    )
    .argument("[names...]", NAMES)
    .option("--quick", "only the unit tests")
    .option("--again", "also the files that an unfinished run has passed")
    .action(main)
    .parseAsync();
