// Compares the output that a page shows with what its commands have printed.
import type { Output } from "./page.js";

/** On a line of its own it stands for any lines, and within a line for any text. */
export const OMISSION = "...";

/** What differs between any two runs. A bare number is not among them: it is often what a tutorial wants to show. */
const VARYING = [
    /\b\d{4}-\d\d-\d\d(?:[T ][\d:.]+Z?)?|\b\d\d:\d\d:\d\d\b/g, // dates and times
    /\b\d+(?:\.\d+){3}\b/g, // addresses
    /\b(?=[a-f-]*\d)[\da-f]{8}[\da-f-]*\b/g, // random names
    /\b(?:\d+(?:\.\d+)? ?(?:ms|s|min|m|h|days|[KMG]?i?B|%)(?![a-z]) ?)+/g, // durations, ages and sizes
];

/** A line without what may vary. The widths of a table's columns follow from such values. */
const essenceOf = (line: string, varies: RegExp | undefined): string =>
    [...(varies ? [varies] : []), ...VARYING]
        .reduce((text, pattern) => text.replace(pattern, "\0"), line)
        .replace(/\s+/g, "");

function patternOf(line: string, varies: RegExp | undefined): RegExp {
    const parts = line
        .split(OMISSION)
        .map((part) => essenceOf(part, varies).replace(/[$()*+.?[\\\]^{|}]/g, "\\$&"));
    return new RegExp(`^${parts.join(".*")}$`);
}

/**
 * The shown output with the values of this run, and with the same omissions. `undefined` if the commands have printed something else.
 * Empty lines do not count.
 */
export function renewed(
    { text, varies }: Pick<Output, "text" | "varies">,
    printed: string,
): string | undefined {
    const shown = text.split("\n");
    const patterns = shown.map((line) => patternOf(line, varies));
    const lines = printed.split("\n").filter((line) => line.trim() !== "");
    const essences = lines.map((line) => essenceOf(line, varies));

    /** The shown lines from `at` on, if they match the printed ones from `from` on. */
    function align(at: number, from: number): string[] | undefined {
        const line = shown[at];
        if (line === undefined) return from === lines.length ? [] : undefined;
        const goOn = (kept: string, next: number) => {
            const rest = align(at + 1, next);
            return rest && [kept, ...rest];
        };
        if (line.trim() === "") return goOn(line, from);
        if (line.trim() === OMISSION)
            return goOn(line, from) ?? (from < lines.length ? align(at, from + 1) : undefined);
        if (from === lines.length || !patterns[at]!.test(essences[from]!)) return undefined;
        return goOn(line.includes(OMISSION) ? line : lines[from]!, from + 1);
    }
    return align(0, 0)?.join("\n");
}
