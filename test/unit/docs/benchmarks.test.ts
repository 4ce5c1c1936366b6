// The record of the benchmarks, and the page that is made from it. Nothing is measured here.
import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { AcknowledgedWrites } from "../../../bench/contender.js";
import { compare, type Run } from "../../../bench/measure.js";
import { benchmarksPage } from "../../../bench/page.js";
import { CONFIGURATION as RAW_GROUP } from "../../../bench/raw-group-replication.js";

import { type Figure, readResults, type Result, withResult } from "../../../bench/record.js";
import { SECTIONS } from "../../../bench/sections.js";
import { mysql } from "../../../components/engines/mysql/mysql.js";

import type { EngineClient } from "../../harness/pods/workload.js";
import { given } from "../given.js";

const PAGE = readFileSync("docs/benchmarks.md", "utf8");

const resultOf = (commit: string, ...subjects: string[]): Result => ({
    date: "2026-12-31",
    commit,
    conditions: "2 cores",
    failures: [],
    figures: subjects.map((subject) => ({ subject, what: "gap", unit: "s", values: { a: 1 } })),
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

test("raw group replication has the time limits of Quorum's group", () => {
    const { spec, facts } = given(mysql);
    const limitsIn = (text: string) => text.match(/^group_replication_\w+_timeout = .*/gm)!.sort();
    const ours = Object.values(mysql.configuration(facts(spec()))).join("\n");
    expect(limitsIn(RAW_GROUP)).toEqual(limitsIn(ours));
});

/** The writes of a cluster whose primary gives these answers, one for each read. */
function writesWith(...answers: (number[] | Error)[]) {
    const ids = () => {
        const answer = answers.shift();
        return answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer);
    };
    const session = { ids, close: () => Promise.resolve() };
    const client = { connect: () => Promise.resolve(session) } as unknown as EngineClient;
    const failures: string[] = [];
    const writes = new AcknowledgedWrites(
        { fail: (line) => failures.push(line), print: () => undefined },
        {
            name: "Quorum",
            isQuorum: true,
            client: () => Promise.resolve(client),
            hosts: () => Promise.resolve({ write: "", read: "" }),
        },
    );
    return { writes, failures };
}

test("a benchmark reads again after an error, but not after a missing row", async () => {
    const { writes, failures } = writesWith(new Error("ECONNRESET"), [1], [1, 2]);
    writes.add([1, 2]);
    await writes.check("round 1");
    expect(failures).toEqual([expect.stringContaining("LOST 1 of 2")]);
});

test("a benchmark fails if a later round loses a write of an earlier one", async () => {
    const { writes, failures } = writesWith([1, 2], [2, 3, 3]);
    writes.add([1, 2]);
    await writes.check("round 1");
    writes.add([3]);
    await writes.check("round 2");
    expect(failures).toEqual([
        "round 2: Quorum has LOST 1 of 3 acknowledged writes, and has 1 twice",
    ]);
});
