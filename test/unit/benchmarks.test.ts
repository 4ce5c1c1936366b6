// The record of the benchmarks, and the page that is made from it. Nothing is measured here.
import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { compare, type Run } from "../../bench/measure.js";
import { benchmarksPage } from "../../bench/page.js";
import { type Figure, readResults, type Result, withResult } from "../../bench/record.js";
import { SECTIONS } from "../../bench/sections.js";
import { BENCHMARKS } from "../lists.js";

const PAGE = readFileSync("docs/benchmarks.md", "utf8");

const resultOf = (commit: string, ...subjects: string[]): Result => ({
    date: "2026-12-31",
    commit,
    conditions: "2 cores",
    failures: [],
    figures: subjects.map((subject) => ({ subject, what: "gap", unit: "s", values: { a: 1 } })),
});

test("every benchmark is listed", () => {
    expect(SECTIONS.map(({ name }) => name)).toEqual(BENCHMARKS);
});

test("the page is current; otherwise run `npm run changes:table`", async () => {
    expect(PAGE).toBe(await benchmarksPage(SECTIONS, readResults()));
});

test("the page shows every chart", () => {
    expect(readdirSync("docs/benchmarks").filter((file) => !PAGE.includes(file))).toEqual([]);
});

test("a whole run replaces all results of its section, and a partial run those of its subjects", () => {
    const [old, next] = [[resultOf("old", "MySQL", "PostgreSQL")], resultOf("new", "MySQL")];
    expect(withResult(old, next, true)).toEqual([next]);
    expect(withResult(old, next, false)).toEqual([resultOf("old", "PostgreSQL"), next]);
});

test("a failure without figures is recorded, and stays until a whole run", () => {
    const [failed, next] = [{ ...resultOf("old"), failures: ["LOST"] }, resultOf("new", "MySQL")];
    expect(withResult([next], failed, true)).toEqual([failed]);
    expect(withResult([failed], next, false)).toEqual([failed, next]);
    expect(withResult([failed], next, true)).toEqual([next]);
});

test("a comparison comes onto the page with its medians, ratios and failures", async () => {
    const figures: Figure[] = [];
    const run: Run = {
        engines: [],
        replication: "group",
        rounds: 3,
        busy: true,
        signal: new AbortController().signal,
        print: () => undefined,
        fail: () => undefined,
        record: (figure) => figures.push(figure),
    };
    const side = (name: string, times: number[]) => ({
        name,
        measure: () => Promise.resolve(times.shift()!),
    });
    const sides = [side("ours", [1000, 9000, 3000]), side("theirs", [2000, 2000, 2000])] as const;
    await compare(run, { subject: "MySQL", what: "gap" }, ...sides);
    const result = { ...resultOf("abc+"), figures, failures: ["a write is lost"] };
    const page = await benchmarksPage(SECTIONS, { gaps: [result] });
    expect(page).toContain(
        [
            "| MySQL | ours | theirs | Ratio    | Single rounds |",
            "| ----- | ---- | ------ | -------- | ------------- |",
            "| gap   | 3 s  | 2 s    | **1.50** | 0.50 to 4.50  |",
            "",
            "**Failed:** a write is lost",
            "",
            "Measured on 2026-12-31, commit abc+: 2 cores.",
        ].join("\n"),
    );
});
