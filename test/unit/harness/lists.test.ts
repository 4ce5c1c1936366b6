// No test is forgotten by test/lists.ts.
import { execa } from "execa";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { JsonTestResults } from "vitest/node";
import { filesOf, LISTS, ROOT, SHORT, SOAK } from "../../lists.js";
import { unless } from "../../harness/pods/skipped.js";
import { isLack, lackOf } from "../../harness/lacks.js";
import { hasFailed, outcomesOf, REPORTER } from "../../harness/runner/outcome.js";
import { commit } from "../../harness/runner/commit.js";

const LISTED = [...LISTS, SOAK].flatMap(filesOf);

test("every test file is in one list", async () => {
    const { stdout } = await execa(
        "git",
        ["ls-files", "--cached", "--others", "--exclude-standard", "*.test.ts"],
        { lines: true },
    );
    expect([...LISTED].sort()).toEqual(stdout.sort());
});

test("every file of `make test` exists", () => {
    expect(
        Object.values(SHORT)
            .flat()
            .filter((file) => !LISTED.includes(file)),
    ).toEqual([]);
});

test("a file fails if it has no result, or if vitest fails without a reason", () => {
    const result = {
        name: `${ROOT}/one`,
        status: "passed" as const,
        message: "",
        startTime: 0,
        endTime: 0,
        assertionResults: [],
    };
    expect(outcomesOf(["one", "two"], [result], true).map(hasFailed)).toEqual([false, true]);
    expect(outcomesOf(["one"], [result], true).map(hasFailed)).toEqual([true]);
});

function folderWith(files: Readonly<Record<string, string>>): string {
    const folder = mkdtempSync(path.join(tmpdir(), "quorum-lists-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    for (const [name, text] of Object.entries(files)) {
        mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
        writeFileSync(path.join(folder, name), text);
    }
    return folder;
}

/** Runs these test files with our reporter. */
async function resultsOf(files: Readonly<Record<string, string>>) {
    const cwd = folderWith(files);
    const report = path.join(cwd, "report.json");
    await execa(
        path.join(ROOT, "node_modules/.bin/vitest"),
        ["run", "--globals", `--reporter=${REPORTER}`, `--outputFile.json=${report}`],
        { cwd, reject: false },
    );
    return (JSON.parse(readFileSync(report, "utf8")) as JsonTestResults).testResults;
}

test("an unhandled rejection fails its file, also beside a file that fails by itself", async () => {
    const wait = "await new Promise((done) => setTimeout(done, 50))";
    const testResults = await resultsOf({
        "fails.test.js": 'test("a", () => expect(1).toBe(2));',
        "passes.test.js": 'test("b", () => {});',
        "rejects.test.js": `test("c", async () => { Promise.reject(new Error("stray")); ${wait}; });`,
    });
    expect(
        Object.fromEntries(testResults.map(({ name, status }) => [path.basename(name), status])),
    ).toEqual({
        "fails.test.js": "failed",
        "passes.test.js": "passed",
        "rejects.test.js": "failed",
    });
});

test("a test that is skipped for a lack gives its reason, also in a skipped suite", async () => {
    const options = JSON.stringify(unless(lackOf("x", false)));
    const testResults = await resultsOf({
        "skips.test.js": `test("a", ${options}, () => {}); describe("b", ${options}, () => test("c", () => {})); test.skip("d", () => {});`,
    });
    const [outcome] = outcomesOf(["one"], [{ ...testResults[0]!, name: `${ROOT}/one` }], false);
    expect(outcome!.skipped).toBe(3);
    expect(outcome!.reasons!.map(isLack)).toEqual([true, true]);
});

test("a result names its commit, and is marked if more than the page of results is uncommitted", async () => {
    const cwd = folderWith({ "index.ts": "", "docs/conformance.md": "" });
    const git = execa({ cwd });
    await git`git init`;
    await git`git add index.ts`;
    await git`git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -m first`;
    const code = await commit(cwd);
    expect(code).toMatch(/^[0-9a-f]+$/);
    writeFileSync(path.join(cwd, "index.ts"), "changed");
    expect(await commit(cwd)).toBe(`${code}+`);
});
