// docs/conformance.md: the results of one whole run.
import { writeFileSync } from "node:fs";
import path from "node:path";
import { format, resolveConfig } from "prettier";
import { durationOf } from "../../../sandbox/duration.js";
import { ROOT } from "../../lists.js";
import { table } from "../markdown.js";
import { secondsOf } from "../pods/writes.js";
import type { ListOutcome } from "./lanes.js";
import { countsOf, type StepOutcome } from "./outcome.js";

export interface WholeRun {
    /** Followed by `+` if the checkout had uncommitted changes. */
    readonly commit: string;
    /** For example 2026-11-21. */
    readonly date: string;
    readonly processors: number;
    readonly seconds: number;
    readonly lists: readonly ListOutcome[];
}

const JOURNEYS = `Each [journey](../CONTRIBUTING.md#tests) runs on real pods over three zones, while a client writes one numbered row every 20 ms, or every 200 ms in steps
that stop no primary. After
each step the client reads the rows of every member.

- **kept, 1.2 s**: the step passed, no acknowledged write was lost or duplicated, and the longest time without an acknowledged write was
  1.2 s. Other tests ran on the same machine, so use [benchmarks.md](benchmarks.md) to compare times.
- **not checked**: the step cannot run with this engine or on this platform, for the reason given.
- **BROKEN**: the step failed. **–**: this journey does not have the step.

A [simulator](simulators.md) tests the orchestration, but neither the database nor its timing, so it has no times.`;

export async function writePage(run: WholeRun): Promise<void> {
    const filepath = path.join(ROOT, "docs/conformance.md");
    const options = { ...(await resolveConfig(filepath)), filepath };
    writeFileSync(filepath, await format(conformancePage(run), options));
}

export function conformancePage({ commit, date, processors, seconds, lists }: WholeRun): string {
    const files = lists.flatMap((list) => list.files);
    const steps = files.flatMap((file) => file.steps ?? []);
    const journeys = [...new Set(steps.map(({ journey }) => journey))];
    const rows = [...Map.groupBy(steps, ({ title }) => title)].map(([title, own]) => [
        title,
        ...journeys.map((name) => cell(own.find(({ journey }) => journey === name))),
    ]);
    return [
        "# Conformance",
        "The results of one run of `make test ARGS=all`, which writes this page.",
        // scripts/release/rules.ts reads this line.
        `Commit ${commit}: **${countsOf(files)}** in ${durationOf(seconds)} on ${processors} processors, ${date}.`,
        table(
            ["List", "Result", "Time"],
            lists.map((list) => [list.name, countsOf(list.files), durationOf(list.seconds)]),
        ),
        "## Promises",
        JOURNEYS,
        table(["Promise", ...journeys], rows),
    ].join("\n\n");
}

function cell(step: StepOutcome | undefined): string {
    if (step === undefined) return "–";
    if (step.status === "skipped") return `not checked: ${step.reason ?? "it was skipped"}`;
    if (step.status !== "passed") return "BROKEN";
    const gap = step.writes?.longestGap;
    return gap === undefined ? "kept" : `kept, ${secondsOf(gap)}`;
}
