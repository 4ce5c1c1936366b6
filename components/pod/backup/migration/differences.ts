// Differences between the old server and the new cluster, in words. Pure.

import { Refused } from "../../log";
import type { Checksum } from "./checksum";
import type { Both, Description } from "./link";
import { MOST_NAMES, numbered, type Source } from "./source";

export interface Difference {
    /** A clause that names the table or object. */
    readonly text: string;
    /** An obstacle has its remedy in its text. */
    readonly kind: "definition" | "rows" | "obstacle";
}

/** Longer values are not quoted, except those of settings: people must copy them. */
const LONGEST_VALUE = 80;

export function differencesIn(both: Both<Description>): Difference[] {
    const keys = [...new Set([...both.old.keys(), ...both.new.keys()])].sort();
    const isOnOneSide = (key: string) => both.old.has(key) !== both.new.has(key);
    // The properties of an object that one side lacks add nothing.
    const belongsToMissing = (key: string) =>
        [...key.matchAll(/: /g)].some(({ index }) => isOnOneSide(key.slice(0, index)));
    return keys
        .filter((key) => both.old.get(key) !== both.new.get(key) && !belongsToMissing(key))
        .map((key) => ({
            kind: "definition",
            text: `${key} ${howItDiffers(key, both.old.get(key), both.new.get(key))}`,
        }));
}

function howItDiffers(key: string, before: string | undefined, after: string | undefined): string {
    if (after === undefined) return "exists only on the old server";
    if (before === undefined) return "exists only in the new cluster";
    return Math.max(before.length, after.length) > LONGEST_VALUE && !key.startsWith("setting ")
        ? "differs"
        : `is "${before}" on the old server, and "${after}" in the new cluster`;
}

export function rowDifferences(table: string, both: Both<Checksum>): Difference[] {
    const count = both.old.rowsDifferingFrom(both.new);
    const text =
        both.old.rows === both.new.rows
            ? `table ${table} has other values in at least ${count} of its ${both.old.rows} rows`
            : `table ${table} has ${both.old.rows} rows on the old server, and ${both.new.rows} in the new cluster`;
    return count === 0 ? [] : [{ kind: "rows", text }];
}

export const asObstacles = (clauses: readonly string[]): Difference[] =>
    clauses.map((text) => ({ kind: "obstacle", text }));

const PAGE = ' (docs/migrate.md, "A difference")';

const REMEDIES = {
    definition: "Take each change of a definition back, or make it on the other side too",
    rows: "Correct the rows in the new cluster, or begin again",
};

/** The first differences, and their remedies. */
export function formatDifferences(differences: readonly Difference[]): string {
    const first = numbered(differences.slice(0, MOST_NAMES).map(({ text }) => text));
    const more = differences.length - MOST_NAMES;
    const remedies = Object.entries(REMEDIES)
        .filter(([kind]) => differences.some((difference) => difference.kind === kind))
        .map(([, remedy]) => `. ${remedy}`);
    const page = remedies.length > 0 ? PAGE : "";
    return `${first}${more > 0 ? `; and ${more} more` : ""}${remedies.join("")}${page}`;
}

/** Refuses a copy whose definitions did not arrive as the old server has them. */
export function refuseDifferences({ host }: Source, both: Both<Description>): void {
    const found = asObstacles(differencesIn(both).map(({ text }) => text));
    if (found.length === 0) return;
    throw new Refused(
        `the copy of ${host} is not equal to it, and was discarded: ${formatDifferences(found)}. If the old server has changed ` +
            `meanwhile, run pulumi up again. Otherwise remove or change these objects there${PAGE}`,
    );
}
