// docs/simulators.md: every simulated rule links to its evidence.
import { existsSync, readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";

const page = path.resolve(import.meta.dirname, "../../../docs/simulators.md");
const lines = readFileSync(page, "utf8").split("\n");

/** `[label]: target`, at the end of the page. */
const targets = new Map(
    lines.flatMap((line) => {
        const [, label, target] = /^\[([^\]]+)\]: (\S+)$/.exec(line) ?? [];
        return label === undefined || target === undefined ? [] : [[label, target] as const];
    }),
);

const isTable = (line: string | undefined): boolean => line?.startsWith("|") === true;
/** The rows of the tables, without the two head lines of each. */
const rules = lines.filter(
    (line, at) => isTable(line) && isTable(lines[at - 1]) && isTable(lines[at - 2]),
);

/** The link targets in the last cell of a row, with `undefined` for a label that has no target. */
function evidenceOf(row: string): (string | undefined)[] {
    const cell = row.split("|").at(-2) ?? "";
    return [...cell.matchAll(/\[([^\]]+)\](?:\(([^)]+)\))?/g)].map(
        ([, label, target]) => target ?? targets.get(label!),
    );
}

const leads = (target: string | undefined): boolean =>
    target !== undefined &&
    (target.startsWith("https://") || existsSync(path.resolve(page, "..", target)));

test("every simulated rule has evidence, and the target of every link exists", () => {
    expect(rules.length).toBeGreaterThan(50);
    const without = rules.filter((row) => {
        const evidence = evidenceOf(row);
        return evidence.length === 0 || !evidence.every(leads);
    });
    expect(without).toEqual([]);
});
