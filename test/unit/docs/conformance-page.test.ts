// docs/conformance.md, and what a release reads from it.
import { expect, test } from "vitest";
import { greenCommitOf } from "../../../scripts/release/rules.js";
import type { StepOutcome } from "../../harness/runner/outcome.js";
import { conformancePage } from "../../harness/runner/page.js";

const COUNTS = { acknowledged: 9, failed: 0, lost: 0, doubled: 0 };

const pageOf = (commit: string, failures: string[], steps: StepOutcome[] = []) =>
    conformancePage({
        ...{ commit, date: "2026-11-21", processors: 2, seconds: 600 },
        lists: [
            {
                name: "mysql",
                seconds: 600,
                files: [{ name: "a", seconds: 600, passed: 3, skipped: 0, failures, steps }],
            },
        ],
    });

test("each promise has one row, and each journey one column", () => {
    const page = pageOf(
        "abc123",
        ["scales"],
        [
            {
                journey: "MySQL",
                title: "forms",
                status: "passed",
                writes: { ...COUNTS, longestGap: 1240 },
            },
            { journey: "MySQL", title: "scales", status: "failed" },
            {
                journey: "KaiwuDB (simulator)",
                title: "scales",
                status: "skipped",
                reason: "no room",
            },
            { journey: "MySQL", title: "restores", status: "passed" },
            { journey: "KaiwuDB (simulator)", title: "forms", status: "passed", writes: COUNTS },
        ],
    );
    expect(page.split("\n").slice(-5)).toEqual([
        "| Promise | MySQL | KaiwuDB (simulator) |",
        "| --- | --- | --- |",
        "| forms | kept, 1.2 s | kept |",
        "| scales | BROKEN | not checked: no room |",
        "| restores | kept | – |",
    ]);
    expect(page).toContain("| mysql | 3 passed, 1 failed | 10 min |");
});

test("a release accepts only a run of a commit, without a failure", () => {
    expect(greenCommitOf(pageOf("abc123", []))).toBe("abc123");
    expect(greenCommitOf(pageOf("abc123+", []))).toBeUndefined();
    expect(greenCommitOf(pageOf("abc123", ["scales"]))).toBeUndefined();
});
