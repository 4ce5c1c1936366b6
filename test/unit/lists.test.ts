// No test and no benchmark is forgotten by test/lists.ts.
import { execa } from "execa";
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { BENCHMARKS, filesOf, LISTS, ROOT, SHORT } from "../lists.js";
import { hasFailed, outcomesOf } from "../runner/outcome.js";

const LISTED = LISTS.flatMap(filesOf);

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

test("every benchmark is listed", () => {
    expect(readFileSync("bench/main.ts", "utf8")).toContain(`= [${BENCHMARKS.join(", ")}];`);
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
