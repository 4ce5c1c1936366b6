// The results of a list: vitest's own report, with the client's counts for each test.
import type { Writes } from "../harness/pods/writes.js";

/** The fields of vitest's JSON report that are used here. */
export interface Report {
    readonly success: boolean;
    readonly testResults: readonly {
        /** Why the whole file failed; empty if it did not. */
        readonly message: string;
        readonly assertionResults: readonly {
            readonly title: string;
            readonly status: string;
            /** In milliseconds. */
            readonly duration?: number;
            readonly failureMessages: readonly string[];
            readonly meta: { readonly reason?: string; readonly writes?: Writes };
        }[];
    }[];
}

/** The result of one promise. */
export interface Result {
    readonly promise: string;
    readonly outcome: "kept" | "broken" | "skipped" | "not run";
    readonly seconds?: number;
    /** Why it was skipped. */
    readonly reason?: string;
    readonly writes?: Writes;
}

/** All promises of a list. */
export interface ListResult {
    readonly title: string;
    readonly results: readonly Result[];
    /** The messages of all failures, with their stacks. */
    readonly failures: readonly string[];
}

const OUTCOMES: Readonly<Record<string, Result["outcome"]>> = { passed: "kept", failed: "broken" };

/** The results of a list. A killed list has no report, so its only result is that it did not run to its end. */
export function listResult(
    list: { readonly title: string },
    report: Report | undefined,
): ListResult {
    const files = report?.testResults ?? [];
    const results = files
        .flatMap(({ assertionResults }) => assertionResults)
        .map(({ title, status, duration, meta }): Result => {
            const outcome = OUTCOMES[status] ?? (meta.reason ? "skipped" : "not run");
            const isRun = outcome === "kept" || outcome === "broken";
            return {
                promise: title,
                outcome,
                ...(isRun && duration !== undefined && { seconds: Math.round(duration / 1000) }),
                ...(outcome === "skipped" && { reason: meta.reason! }),
                ...(meta.writes && { writes: meta.writes }),
            };
        });
    const failures = files.flatMap(({ message, assertionResults }) => [
        ...(message === "" ? [] : [message]),
        ...assertionResults.flatMap(({ failureMessages }) => failureMessages),
    ]);
    // An error outside a test makes the run fail without a failed test.
    const isUnexplained = report?.success !== true && !results.some(isBroken);
    return {
        title: list.title,
        results: isUnexplained
            ? [...results, { promise: "the list runs to its end", outcome: "broken" }]
            : results,
        failures,
    };
}

const isBroken = ({ outcome }: Result): boolean => outcome === "broken";

export const hasFailed = ({ results }: ListResult): boolean => results.some(isBroken);

/** `14 passed, 0 failed, 4 skipped`. Tests that were not reached after a failure count as skipped. */
export function counts(all: readonly Result[]): { text: string; hasFailed: boolean } {
    const count = (...outcomes: readonly Result["outcome"][]) =>
        all.filter(({ outcome }) => outcomes.includes(outcome)).length;
    const skipped = count("skipped", "not run");
    const tail = skipped > 0 ? `, ${skipped} skipped` : "";
    return {
        text: `${count("kept")} passed, ${count("broken")} failed${tail}`,
        hasFailed: count("broken") > 0,
    };
}
