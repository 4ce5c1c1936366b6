// The record of one run of the conformance tests for one engine, stored as JSON in docs/conformance.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import type { RunnerTask, RunnerTestSuite } from "vitest";
import { ROOT } from "../lists.js";
import { commit } from "../runner/record.js";
import type { Report } from "./workload.js";

/** The client's counts in one step of a test. */
export interface Step {
    readonly name: string;
    readonly acknowledged: number;
    readonly failed: number;
    readonly lost: number;
    readonly doubled: number;
    /**
     * Longest time between two acknowledged writes, in milliseconds. Left out for simulators, whose times say nothing about the database.
     */
    readonly longestGap?: number;
    readonly longestReadGap?: number;
}

/** The result of one promise, which is one conformance test. */
export interface Promised {
    readonly promise: string;
    readonly outcome: "kept" | "broken" | "not run";
    readonly steps: readonly Step[];
}

/** One run of the conformance tests for one engine. */
export interface ConformanceRecord {
    readonly title: string;
    readonly cluster: string;
    readonly simulator: boolean;
    readonly image: string;
    /** Day of the run, for example 2026-11-21. */
    readonly date: string;
    /** The commit that was checked out, followed by `+` if the checkout had uncommitted changes. */
    readonly commit: string;
    readonly promises: readonly Promised[];
}

/** A step of a test, as the test records it. */
export interface Row {
    /** Full name of the test, which includes the name of its suite. */
    readonly test: string;
    readonly promise: string;
    readonly report: Report;
    readonly lost: number;
    readonly doubled: number;
}

const FOLDER = path.join(ROOT, "docs/conformance");

/** Stores the record of a run. A run of selected tests (`vitest -t`) is stored only if one of them failed. */
export async function keepRecord(
    subject: Pick<ConformanceRecord, "title" | "cluster" | "simulator" | "image">,
    suite: Readonly<RunnerTestSuite>,
    rows: readonly Row[],
): Promise<void> {
    const promises = suite.tasks.map((test) => promised(test, rows, subject.simulator));
    if (
        promises.some(({ outcome }) => outcome === "not run") &&
        promises.every(({ outcome }) => outcome !== "broken")
    ) {
        return;
    }
    const record: ConformanceRecord = {
        ...subject,
        date: new Date().toISOString().slice(0, 10),
        commit: await commit(),
        promises,
    };
    const file = path.join(FOLDER, `${subject.cluster}.json`);
    writeFileSync(file, `${JSON.stringify(record, undefined, 2)}\n`);
}

/** All records, sorted by title. */
export function readRecords(): ConformanceRecord[] {
    return readdirSync(FOLDER)
        .filter((name) => name.endsWith(".json"))
        .map((name) => readFileSync(path.join(FOLDER, name), "utf8"))
        .map((text) => JSON.parse(text) as ConformanceRecord)
        .sort((left, right) => left.title.localeCompare(right.title));
}

const OUTCOMES: Readonly<Record<string, Promised["outcome"]>> = { pass: "kept", fail: "broken" };

function promised(test: RunnerTask, rows: readonly Row[], simulator: boolean): Promised {
    return {
        promise: test.name,
        outcome: OUTCOMES[test.result?.state ?? ""] ?? "not run",
        steps: stepsOf(test.name, rows, simulator),
    };
}

/** The steps of one test, with the client's counts. */
export const stepsOf = (test: string, rows: readonly Row[], simulator: boolean): Step[] =>
    rows
        .filter((row) => row.test.endsWith(` > ${test}`))
        .map(({ promise, report, lost, doubled }) => ({
            name: promise,
            acknowledged: report.acknowledged,
            failed: report.failed,
            lost,
            doubled,
            ...(!simulator && {
                longestGap: Math.round(report.longestGap),
                longestReadGap: Math.round(report.longestReadGap),
            }),
        }));
