// The record of the benchmarks: the last results of each section. It is committed. docs/benchmarks.md and its charts are made from it.
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

/** One row of a table, and one group of bars in a chart. */
export interface Figure {
    /** What was under test, such as `PostgreSQL`. Each subject gets a chart and a table. */
    readonly subject: string;
    /** What was measured, such as `planned switchover`. */
    readonly what: string;
    /** Such as `s`, `MB` or `writes/s`. Bars with the same unit have the same scale. */
    readonly unit: string;
    /** Side of the comparison -> its value. Quorum's side is the first, and ratios divide its value by the others. */
    readonly values: Readonly<Record<string, number>>;
    /** The ratio of the first side to the second one in single rounds. The page shows their range. */
    readonly ratios?: readonly number[];
}

/** What one run of a section has measured. */
export interface Result {
    readonly date: string;
    /** Followed by `+` if the checkout had uncommitted changes. */
    readonly commit: string;
    /** The machine, its load and the number of rounds. */
    readonly conditions: string;
    /** The promises that Quorum has broken in the run. */
    readonly failures: readonly string[];
    readonly figures: readonly Figure[];
}

/** Section -> its results. There are several if runs have measured different subjects. */
export type Results = Readonly<Partial<Record<string, readonly Result[]>>>;

export const DOCS = path.resolve(import.meta.dirname, "../docs");
const FILE = path.join(DOCS, "benchmarks.json");

export const readResults = (): Results => JSON.parse(readFileSync(FILE, "utf8")) as Results;

export const writeResults = (results: Results): void =>
    writeFileSync(FILE, `${JSON.stringify(results, undefined, 2)}\n`);

/** A whole run replaces all earlier results of its section. A run of one engine replaces only the figures of its subjects, and no failure. */
export function withResult(old: readonly Result[], next: Result, isWhole: boolean): Result[] {
    const isKept = ({ subject }: Figure): boolean =>
        next.figures.every((figure) => figure.subject !== subject);
    return [
        ...(isWhole ? [] : old).map((result) => ({
            ...result,
            figures: result.figures.filter(isKept),
        })),
        next,
    ].filter(({ figures, failures }) => figures.length + failures.length > 0);
}

/** The figures of one subject. */
export interface Comparison {
    readonly subject: string;
    readonly sides: readonly string[];
    readonly figures: readonly Figure[];
    /** The path of its chart in docs/. */
    readonly chart: string;
}

export function comparisonsOf(section: string, result: Result): Comparison[] {
    return [...new Set(result.figures.map(({ subject }) => subject))].map((subject) => {
        const figures = result.figures.filter((figure) => figure.subject === subject);
        return {
            subject,
            sides: [...new Set(figures.flatMap(({ values }) => Object.keys(values)))],
            figures,
            chart: `benchmarks/${section}-${subject.toLowerCase().replace(/\W+/g, "-")}.svg`,
        };
    });
}

/** A value with at most three significant digits, or as a whole number, and its unit. */
export const amount = (value: number, unit: string): string =>
    `${value >= 100 ? Math.round(value) : Number(value.toPrecision(3))} ${unit}`;

/** The lowest and the highest of some numbers. */
export const range = (values: readonly number[], digits: number): string =>
    [...new Set([Math.min(...values), Math.max(...values)].map((end) => end.toFixed(digits)))].join(
        " to ",
    );

/** The first side's value divided by that of another side, as text. `undefined` if the figure lacks one of them. */
export function ratio({ values }: Figure, first: string, other: string): string | undefined {
    const quotient = values[first]! / values[other]!;
    if (!Number.isFinite(quotient)) return undefined;
    return quotient < 0.1 ? quotient.toPrecision(2) : quotient.toFixed(2);
}
