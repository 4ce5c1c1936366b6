// docs/conformance.md, as it is made from the records of conformance runs.
import { execa } from "execa";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { ConformanceRecord, Step } from "../cluster/conformance-record.js";
import { conformancePage } from "../runner/page.js";
import {
    laterResult,
    mayBeFixed,
    RECORDED,
    type Results,
    stillPassed,
    unprovenFiles,
} from "../runner/record.js";

const step = (name: string, gaps: Partial<Step> = {}): Step => ({
    name,
    acknowledged: 100,
    failed: 1,
    lost: 0,
    doubled: 0,
    ...gaps,
});

const BASE = { image: "localhost/x:1", date: "2026-11-21", commit: "abc" };
const REAL: ConformanceRecord = {
    ...BASE,
    title: "Real",
    cluster: "real",
    simulator: false,
    promises: [
        {
            promise: "forms",
            outcome: "kept",
            steps: [step("steady", { longestGap: 49, longestReadGap: 20 })],
        },
        {
            promise: "switches",
            outcome: "kept",
            steps: [
                step("there", { longestGap: 1240, longestReadGap: 20 }),
                step("back", { longestGap: 900, longestReadGap: 20 }),
            ],
        },
        { promise: "scales", outcome: "broken", steps: [] },
        { promise: "adopts", outcome: "not run", steps: [] },
    ],
};
const SIMULATED: ConformanceRecord = {
    ...BASE,
    title: "Other",
    cluster: "other",
    simulator: true,
    promises: [
        { promise: "forms", outcome: "kept", steps: [step("steady")] },
        { promise: "finalizes", outcome: "kept", steps: [] },
        { promise: "scales", outcome: "kept", steps: [] },
    ],
};

/** The cells of the row with this first cell. */
const row = (page: string, first: string): string[] | undefined =>
    page
        .split("\n")
        .find((line) => line.startsWith(`| ${first} |`))
        ?.split("|")
        .slice(2, -1)
        .map((cell) => cell.trim());

test("a promise shows the outcome and the longest gap of its steps", () => {
    const page = conformancePage([REAL]);
    expect(row(page, "forms")).toEqual(["kept, 0.0 s"]);
    expect(row(page, "switches")).toEqual(["kept, 1.2 s"]);
    expect(row(page, "scales")).toEqual(["BROKEN"]);
    expect(row(page, "adopts")).toEqual(["not run"]);
    expect(page).not.toContain("imulator");
});

test("a promise that an engine does not make is not called broken", () => {
    const page = conformancePage([REAL, SIMULATED]);
    expect(row(page, "switches")).toEqual(["kept, 1.2 s", "–"]);
    expect(row(page, "finalizes")).toEqual(["–", "kept"]);
});

test("a simulator is named as one, and its steps are left out", () => {
    const page = conformancePage([REAL, SIMULATED]);
    expect(row(page, "Promise")).toEqual(["Real", "Other (simulator)"]);
    expect(row(page, "Step")).toEqual(["Real"]);
});

test("a step shows its failed writes and the longest time without a write, of all its runs", () => {
    const [forms] = REAL.promises;
    const again = {
        ...forms!,
        promise: "forms again",
        steps: [step("steady", { longestGap: 900 })],
    };
    const page = conformancePage([{ ...REAL, promises: [...REAL.promises, again] }]);
    expect(row(page, "there")).toEqual(["1, 1.2 s"]);
    expect(row(page, "steady")).toEqual(["2, 0.9 s"]);
});

const GREEN = {
    commit: "abc",
    time: "2026-12-28T10:00:00Z",
    seconds: 10,
    passed: 1,
    failed: 0,
    skipped: 0,
};

test("a list is green only if all its files have passed, and it names every commit", () => {
    const [first, ...others] = RECORDED["benchmarks"]!;
    const count = others.length + 1;
    const most = Object.fromEntries(others.map((file) => [file, GREEN]));
    const shown = (results: Results) => row(conformancePage([], results), "benchmarks")!;
    expect(shown({})[0]).toBe("not run");
    expect(shown(most)[0]).toBe(`only ${others.length} of ${count} files`);
    expect(shown({ ...most, [first!]: { ...GREEN, failed: 1 } })[0]).toBe("FAILED");
    const onOlderCode = conformancePage([], { ...most, [first!]: GREEN }, others);
    expect(row(onOlderCode, "benchmarks")![0]).toBe(`only 1 of ${count} files`);
    const later = { ...GREEN, commit: "def", time: "2026-12-29T10:00:00Z" };
    expect(shown({ ...most, [first!]: later })).toEqual([
        "green",
        `${count}, 0, 0`,
        `${10 * count} s`,
        "2026-12-28",
        "abc, def",
    ]);
});

const WHOLE = { isWhole: true, mayBeFixed: false };
const PARTIAL = { ...WHOLE, isWhole: false };

test("neither a skipped file nor a second try on the same code erases a failure", () => {
    const failed = { ...GREEN, failed: 1 };
    expect(laterResult(failed, { ...GREEN, skipped: 1 }, PARTIAL)).toBe(failed);
    const older = { ...failed, commit: "older" };
    for (const old of [failed, older, laterResult(failed, GREEN, WHOLE)])
        expect(laterResult(old, GREEN, WHOLE)).toEqual({ ...GREEN, isFlaky: true });
    expect(laterResult(older, GREEN, { ...WHOLE, mayBeFixed: true })).toBe(GREEN);
});

test("a run with uncommitted changes does not erase the failure of the commit", () => {
    const run = { ...WHOLE, mayBeFixed: true };
    const changed = laterResult({ ...GREEN, failed: 1 }, { ...GREEN, commit: "abc+" }, run);
    expect(laterResult(changed, GREEN, WHOLE)).toEqual({ ...GREEN, isFlaky: true });
    expect(laterResult({ ...GREEN, commit: "abc+", failed: 1 }, GREEN, WHOLE)).toBe(GREEN);
});

test("a machine that lacks a tool records the failures of a file with skipped tests, and not its success", () => {
    const partly = { ...GREEN, skipped: 1 };
    expect(laterResult(undefined, partly, PARTIAL)).toBeUndefined();
    expect(laterResult(undefined, { ...partly, failed: 1 }, PARTIAL)).toMatchObject({ failed: 1 });
    expect(laterResult(undefined, partly, WHOLE)).toBe(partly);
});

/** An empty repository. `add` commits a new file, and resolves to the commit. */
async function newRepository() {
    const cwd = mkdtempSync(join(tmpdir(), "quorum-record-"));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    const git = async (...args: string[]) =>
        (await execa("git", ["-c", "user.name=a", "-c", "user.email=a@b.c", ...args], { cwd }))
            .stdout;
    const add = async (file: string) => {
        mkdirSync(dirname(join(cwd, file)), { recursive: true });
        writeFileSync(join(cwd, file), file);
        await git("add", file);
        await git("commit", "--no-gpg-sign", "--message", file);
        return git("rev-parse", "--short", "HEAD");
    };
    await git("init");
    return { cwd, git, add };
}

test("a continued run repeats a file that has failed since, or that has passed on other code", async () => {
    const { cwd, add } = await newRepository();
    const [before, commit] = [await add("README.md"), await add("components/rule.ts")];
    const cases = [{ commit }, { commit: `${commit}+` }, { commit: before }, { commit, failed: 1 }];
    const files = RECORDED["engines"]!.slice(0, cases.length);
    const results = Object.fromEntries(cases.map((each, i) => [files[i]!, { ...GREEN, ...each }]));
    writeFileSync(join(cwd, "README.md"), "changed");
    expect(await stillPassed(files, results, cwd)).toEqual(files.slice(0, 2));
    await add("CHANGELOG.md");
    expect(await stillPassed(files, results, cwd)).toEqual(files.slice(0, 1));
});

test("a file is proven only by a pass on committed code, until the product or the file changes", async () => {
    const { cwd, git, add } = await newRepository();
    const all = RECORDED["engines"]!;
    const [before, commit] = [await add("README.md"), await add("components/rule.ts")];
    const cases = [
        { commit },
        { commit },
        { commit: before },
        { commit: `${commit}+` },
        { commit: "0000000" },
        { commit, failed: 1 },
    ];
    const results = Object.fromEntries(cases.map((each, i) => [all[i]!, { ...GREEN, ...each }]));
    await add("docs/limits.md");
    await add(all[1]!);
    expect(await unprovenFiles(results, cwd)).toEqual(
        Object.values(RECORDED)
            .flat()
            .filter((file) => file !== all[0]),
    );
    await git("mv", "components/rule.ts", "docs");
    expect(await unprovenFiles(results, cwd)).toContain(all[0]);
    await add("CHANGELOG.md");
    for (const [file, source] of [
        ["test/tutorials/kine.test.ts", "docs/tutorials/kine.md"],
        ["test/engines/kine-mysql.test.ts", "test/cluster/kine.ts"],
        ["test/engines/kine-mysql.test.ts", "examples/kine/shop.yaml"],
        ["test/engines/postgresql.test.ts", "test/cluster/missing-rows.ts"],
        ["test/migration/mysql/migration.test.ts", "test/migration/mysql/shop.sql"],
        ["test/site/site.test.ts", "docs/tls.md"],
        ["test/unit/readme.test.ts", "site/index.md"],
        ["test/platforms/workflow.test.ts", ".github/workflows/images.yaml"],
        ["test/faults/alerts.test.ts", "docs/alerts.md"],
        ["test/faults/habits.test.ts", "docs/import.md"],
        ["test/engines/mongodb-upgrades.test.ts", "docs/engines/mongodb.md"],
        ["test/library/options.test.ts", "docs/library.md"],
        ["test/platforms/workflow.test.ts", "docs/kine.md"],
        ["test/platforms/verify.test.ts", "test/verify/main.ts"],
        ["test/platforms/verify-gke.test.ts", "test/cluster/conformance.ts"],
        ["test/tutorials/mysql.test.ts", "Makefile"],
        ["bench/kine.ts", "bench/main.ts"],
        ["bench/kine.ts", "scripts/load-typescript.cjs"],
    ] as const) {
        const passed = { [file]: { ...GREEN, commit: await git("rev-parse", "HEAD") } };
        await add(`docs/conformance/${source}`);
        expect(await unprovenFiles(passed, cwd)).not.toContain(file);
        await add(source);
        expect(await unprovenFiles(passed, cwd)).toContain(file);
    }
});

test.each([
    ["README.md", false],
    ["test/engines/mongodb.test.ts", false],
    ["components/rule.ts", true],
    ["test/cluster/workload.ts", true],
    ["sandbox/index.ts", true],
])("after a change of %s, a failure of PostgreSQL's tests may be fixed: %s", async (name, may) => {
    const { cwd, add } = await newRepository();
    const failure = { ...GREEN, failed: 1, commit: await add("CHANGELOG.md") };
    await add(name);
    expect(await mayBeFixed("test/engines/postgresql.test.ts", failure, cwd)).toBe(may);
});
