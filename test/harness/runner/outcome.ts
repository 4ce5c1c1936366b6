// Runs tests, checks and commands, and returns what has come of them.
import { execa } from "execa";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import path from "node:path";
import type { JsonTestResults } from "vitest/node";
import { ROOT } from "../../lists.js";
import type { Writes } from "../pods/writes.js";

/** The outcome of a test file, or of a command that counts as one test. */
export interface Outcome {
    readonly name: string;
    readonly seconds: number;
    readonly passed: number;
    readonly skipped: number;
    /** Why tests were skipped, as far as they say it. */
    readonly reasons?: readonly string[];
    /** One text for each failure. */
    readonly failures: readonly string[];
    readonly steps?: readonly StepOutcome[];
}

/** A step of a journey. */
export interface StepOutcome {
    readonly journey: string;
    readonly title: string;
    readonly status: string;
    /** Why it was skipped. */
    readonly reason?: string | undefined;
    readonly writes?: Writes | undefined;
}

/** Writes the report that {@link outcomesOf} reads. */
export const REPORTER = path.join(import.meta.dirname, "reporter.ts");

const wholeSeconds = (milliseconds: number) => Math.round(milliseconds / 1000);

/** Runs a step, and prints how long it took. */
export async function step<T>(name: string, run: () => Promise<T>): Promise<T> {
    const started = Date.now();
    console.log(`\n== ${name}`);
    const result = await run();
    console.log(`== ${name}: ${wholeSeconds(Date.now() - started)} s`);
    return result;
}

async function command(name: string, program: string, ...args: string[]): Promise<Outcome> {
    const both = ["pipe", "inherit"] as const;
    const { failed, all, durationMs } = await execa(program, args, {
        cwd: ROOT,
        stdout: both,
        stderr: both,
        all: true,
        reject: false,
    });
    const failures = failed ? [all.split("\n").slice(-10).join("\n")] : [];
    return {
        name,
        seconds: wholeSeconds(durationMs),
        passed: Number(!failed),
        skipped: 0,
        failures,
    };
}

/** They run at the same time, because each of them uses only one processor. Their priority is low, so that tests can run beside them. */
export const checks = (): Promise<Outcome[]> =>
    Promise.all(
        ["format:check", "lint", "typecheck", "unused"].map((name) =>
            command(name, "nice", "-n", "19", "npm", "run", "--silent", name),
        ),
    );

/** Builds what the cache lacks. On a new machine this takes longer than any test may. Only a failure has an outcome. */
export async function prepare(images: "" | "all" = ""): Promise<Outcome[]> {
    const goals = ["--no-print-directory", "tools", "images", `IMAGE=${images}`];
    return [await command("tools and images", "make", ...goals)].filter(hasFailed);
}

export const hasFailed = ({ failures }: Outcome): boolean => failures.length > 0;

/** `14 passed, 0 failed`, and the number of skipped tests if there are any. */
export function countsOf(outcomes: readonly Outcome[]): string {
    const sum = (count: (outcome: Outcome) => number) =>
        outcomes.reduce((all, each) => all + count(each), 0);
    const skipped = sum((each) => each.skipped);
    const tail = skipped > 0 ? `, ${skipped} skipped` : "";
    return `${sum((each) => each.passed)} passed, ${sum((each) => each.failures.length)} failed${tail}`;
}

export interface Manner {
    readonly workers?: number;
    /** See ../depth.ts. Default: every case once. */
    readonly depth?: "short" | "soak";
    /** A regular expression. Only tests whose title matches it run. */
    readonly title?: string;
    /** Whether the tests have the lowest priority. */
    readonly yields?: boolean;
}

export async function vitest(
    files: readonly string[],
    { workers = availableParallelism(), depth, title, yields }: Manner = {},
): Promise<Outcome[]> {
    const folder = mkdtempSync(path.join(tmpdir(), "quorum-report-"));
    const report = path.join(folder, "report.json");
    const [program, ...first] = yields
        ? (["nice", "-n", "19", "npx"] as const)
        : (["npx"] as const);
    const { failed } = await execa(
        program,
        [
            ...first,
            ...["vitest", "run", `--maxWorkers=${workers}`, "--allowOnly=false"],
            ...(title === undefined ? [] : [`--testNamePattern=${title}`]),
            ...["--reporter=verbose", `--reporter=${REPORTER}`, `--outputFile.json=${report}`],
            ...files.map((name) => path.join(ROOT, name)),
        ],
        // With a terminal as its input, vitest would report the tests after Ctrl-C as skipped.
        {
            cwd: ROOT,
            stdio: ["ignore", "inherit", "inherit"],
            reject: false,
            env: { QUORUM_DEPTH: depth },
        },
    );
    const results = existsSync(report)
        ? (JSON.parse(readFileSync(report, "utf8")) as JsonTestResults).testResults
        : [];
    rmSync(folder, { recursive: true, force: true });
    return outcomesOf(files, results, failed);
}

/** A file without a complete result has failed. So have all files after an error that no test explains. */
export function outcomesOf(
    files: readonly string[],
    results: JsonTestResults["testResults"],
    isFailed: boolean,
): Outcome[] {
    const outcomes = files.map((name) => {
        const result = results.find((each) => each.name === path.join(ROOT, name));
        if (!result)
            return {
                name,
                seconds: 0,
                passed: 0,
                skipped: 0,
                failures: ["It has not run: see above."],
            };
        const tests = (...states: string[]) =>
            result.assertionResults.filter(({ status }) => states.includes(status));
        const failures = tests("failed", "pending").map(({ fullName, failureMessages }) =>
            [fullName, ...(failureMessages ?? [])].join("\n"),
        );
        if (result.status === "failed" && failures.length === 0) failures.push(result.message);
        const seconds = wholeSeconds(result.endTime - result.startTime);
        return {
            name,
            seconds,
            passed: tests("passed").length,
            skipped: tests("skipped", "todo").length,
            reasons: tests("skipped").flatMap(({ meta }) => meta.reason ?? []),
            failures,
            steps: result.assertionResults
                .filter(({ meta }) => meta.isStep)
                .map(({ ancestorTitles, title, status, meta }) => ({
                    journey: ancestorTitles.at(-1)!,
                    title,
                    status,
                    reason: meta.reason,
                    writes: meta.writes,
                })),
        };
    });
    return isFailed && !outcomes.some(hasFailed)
        ? outcomes.map((outcome) => ({
              ...outcome,
              failures: ["There was an error outside of the tests: see above."],
          }))
        : outcomes;
}
