// `make test`: runs all checks, the quick ones first, and ends with a line that has the counts. After a failure no later group of checks
// runs, because these take minutes and would tell less.
import { Command } from "commander";
import { execa } from "execa";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { stripVTControlCharacters } from "node:util";

const ROOT = path.resolve(import.meta.dirname, "..");

interface Counts {
    passed: number;
    failed: number;
    skipped: number;
}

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
/** Needs only the npm packages. */
const UNIT = "unit";
/**
 * Vitest projects without a cluster, whose tests have time limits of seconds. At most two of them run at the same time, and nothing else.
 */
const QUICK = [[UNIT, "stand-ins"], ["scripts"], ["servers"], ["library"]];
/** Only computes. It runs beside the projects with a cluster, at a lower priority. */
const BACKGROUND = "program";
/** Projects with a cluster. The first two share it, and each of the others has it for itself. */
const ON_CLUSTERS = [["sandbox", "cluster"], ["torture"], ["laptop"], ["cloud"]];
/**
 * These run only when they are named, because they take long: every key of platform gke, three Kubernetes clusters side by side, more kinds
 * of clusters, all tests of the real engines and of their backups, repeated faults, all tests of the simulated engines, and `make verify`
 * with each engine.
 */
const ON_REQUEST = [
    "keys",
    "side-by-side",
    "shapes",
    "engines",
    "backup",
    "faults",
    "simulators",
    "verify",
];

/** The tests of a cluster depend on each other, so the first failure ends the project. */
const OPTIONS: Readonly<Record<string, string[]>> = {
    cluster: ["--bail=1"],
    cloud: ["--bail=1"],
    "side-by-side": ["--bail=1"],
    engines: ["--bail=1"],
    simulators: ["--bail=1"],
};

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

const checks = (scripts: readonly string[]) => Promise.all(scripts.map(check));

/** Builds what the cache lacks. On a new machine this takes longer than any test may. */
async function prepare(): Promise<void> {
    const { exitCode } = await execa("make", ["--no-print-directory", "tools", "images"], {
        cwd: ROOT,
        stdio: "inherit",
        reject: false,
    });
    if (exitCode !== 0) fail("tools, images", "They could not be built: see above.");
}

async function project(name: string): Promise<void> {
    const folder = mkdtempSync(path.join(tmpdir(), "quorum-report-"));
    const file = path.join(folder, "report.json");
    const { exitCode } = await execa(
        "nice",
        [
            `--adjustment=${name === BACKGROUND ? 19 : 0}`,
            "npx",
            "vitest",
            "run",
            "--project",
            name,
            ...(OPTIONS[name] ?? []),
            "--reporter=verbose",
            "--reporter=json",
            `--outputFile.json=${file}`,
        ],
        { cwd: ROOT, stdio: "inherit", reject: false },
    );
    const before = total.failed;
    add(file);
    rmSync(folder, { recursive: true, force: true });
    if (exitCode !== 0 && total.failed === before) {
        fail(name, "It ended with an error outside its tests: see above.");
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

/** Runs a group of checks, and prints how long it took. After a failure it runs nothing. */
async function step(names: readonly string[], run: () => Promise<unknown>): Promise<void> {
    const name = names.join(", ");
    if (total.failed > 0) {
        console.log(`== ${name}: not run after a failure`);
        return;
    }
    const started = Date.now();
    console.log(`\n== ${name}`);
    await run();
    console.log(`== ${name}: ${Math.round((Date.now() - started) / 1000)} s`);
}

async function main(selected: string[]): Promise<void> {
    const wanted = (name: string) =>
        selected.includes(name) || (selected.length === 0 && !ON_REQUEST.includes(name));
    const run = async (names: readonly string[]): Promise<void> => {
        const these = names.filter(wanted);
        if (these.length > 0) await step(these, () => Promise.all(these.map(project)));
    };
    const scripts = CHECKS.filter(wanted);
    if (scripts.length > 0) await step(scripts, () => checks(scripts));
    const projects = [...QUICK.flat(), BACKGROUND, ...ON_CLUSTERS.flat(), ...ON_REQUEST].filter(
        wanted,
    );
    if (projects.some((name) => name !== UNIT)) await step(["tools", "images"], prepare);
    for (const names of QUICK) await run(names);
    const background = run([BACKGROUND]);
    for (const names of ON_CLUSTERS) await run(names);
    for (const name of ON_REQUEST) await run([name]);
    await background;
    if (selected.length === 0) {
        console.log(
            `\nNot run, because they take some more hours: make test ARGS="${ON_REQUEST.join(" ")}"`,
        );
    }
    if (failures.length > 0) console.log(`\nFailed:\n\n${failures.join("\n\n")}`);
    if (total.skipped > 0) {
        console.log(
            "\nSkipped tests are long ones that QUORUM_LONG=1 or `backup` runs, or need micromamba, shellcheck, a sample database or another engine.",
        );
    }
    const skipped = total.skipped > 0 ? `, ${total.skipped} skipped` : "";
    console.log(`\n${total.passed} passed, ${total.failed} failed${skipped}`);
    process.exitCode = total.failed === 0 ? 0 : 1;
}

await new Command("test")
    .description("Runs the checks and tests; with names, only those")
    .argument(
        "[names...]",
        [...CHECKS, ...QUICK.flat(), BACKGROUND, ...ON_CLUSTERS.flat(), ...ON_REQUEST].join(", "),
    )
    .action(main)
    .parseAsync();
