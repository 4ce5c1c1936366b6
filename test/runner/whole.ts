// Runs files with their long tests, and records each result. A failure does not end the run, and an interrupted run can be continued.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { isLack } from "../lacks.js";
import { LISTS, LONG, ROOT, SHORT } from "../lists.js";
import { command, hasFailed, type Outcome, prepare, step, vitest } from "./outcome.js";
import { writePage } from "./page.js";
import { addResult, commit, readResults, RECORDED, stillPassed } from "./record.js";

/** Title of a run -> the files that it has passed. A run has its entry until it has passed all. */
const UNFINISHED = path.join(ROOT, ".unfinished-tests.json");

/** Variables that choose engines or rounds would make a part of a file look like all of it. */
const NARROWING = /^QUORUM_(?!(CACHE|STATE|PAGILA|SAKILA)$)/;

const readProgress = () =>
    (existsSync(UNFINISHED) ? JSON.parse(readFileSync(UNFINISHED, "utf8")) : {}) as Partial<
        Record<string, string[]>
    >;

const writeProgress = (title: string, passed: readonly string[] | undefined): void =>
    writeFileSync(UNFINISHED, JSON.stringify({ ...readProgress(), [title]: passed }));

const FLAKY =
    "It has failed and passed on the same code. A flaky test is a defect: find its cause.";
const UNCOMMITTED =
    "This run does not count as a pass: the checkout has uncommitted changes, or has changed meanwhile. Commit or remove what `git status` shows, and run it again.";

/** The parts of a run. An interruption loses at most one of them. */
function batchesOf(due: readonly string[]): (readonly [string, () => Promise<Outcome[]>])[] {
    const unset = Object.keys(process.env).filter((name) => NARROWING.test(name));
    const env = { ...Object.fromEntries(unset.map((name) => [name, undefined])), ...LONG };
    return Object.entries(RECORDED).flatMap(([name, all]) => {
        const files = all.filter((file) => due.includes(file));
        const list = LISTS.find((each) => each.name === name);
        if (!list) return files.map((file) => [file, () => benchmark(file)] as const);
        if (list.isSerial)
            return files.map((file) => [file, () => vitest([file], { env })] as const);
        return files.length > 0 ? [[name, () => vitest(files, { env })] as const] : [];
    });
}

const benchmark = async (file: string): Promise<Outcome[]> => [
    await command(
        file,
        "make",
        "--no-print-directory",
        "bench",
        `ARGS=${path.basename(file, ".ts")}`,
    ),
];

/** `title` identifies the run that may be continued. */
export async function runWhole(
    title: string,
    files: readonly string[],
    isAgain: boolean,
): Promise<Outcome[]> {
    const done = isAgain ? [] : await stillPassed(readProgress()[title] ?? []);
    const due = files.filter((file) => !done.includes(file));
    writeProgress(title, done);
    const all = due.every((file) => SHORT.unit.includes(file)) ? [] : await prepare();
    if (all.some(hasFailed)) return all;
    for (const [name, run] of batchesOf(due)) {
        const before = await commit();
        const outcomes = await step(name, run);
        const tested = before === (await commit()) ? before : before.replace(/\+?$/, "+");
        if (tested.endsWith("+")) console.log(UNCOMMITTED);
        for (const { name, failures, reasons = [], ...counts } of outcomes) {
            const isWhole = counts.passed > 0 && !reasons.some(isLack);
            await addResult(
                name,
                {
                    commit: tested,
                    time: new Date().toISOString(),
                    ...counts,
                    failed: failures.length,
                },
                isWhole,
            );
            const isFlaky = failures.length === 0 && readResults()[name]?.isFlaky;
            if (failures.length === 0 && isWhole && !isFlaky) done.push(name);
            all.push({ name, reasons, ...counts, failures: isFlaky ? [FLAKY] : failures });
        }
        writeProgress(title, done);
        await writePage();
    }
    if (!all.some(hasFailed)) writeProgress(title, undefined);
    if (due.length < files.length) {
        console.log(
            `\nThis continued an earlier run: ${files.length - due.length} files had passed, and did not run now. --again runs them too.`,
        );
    }
    return all;
}
