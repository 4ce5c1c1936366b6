// Presentation of costs: a table for preview, and a plain value for the stack's outputs.

import {
    type ByUse,
    type CostDifference,
    type CostLine,
    type CostReport,
    type CostSum,
    linesOfReport,
    counted,
} from "./cost";
import { isKnown, type KnownPrice } from "./prices";

/** Age from which prices are marked as old, in days: half a year. */
const MAX_AGE_DAYS = 180;
const MS_A_DAY = 24 * 3600 * 1000;

/** Cents as dollars: `1234.50`. */
const usd = (cents: number): string => (cents / 100).toFixed(2);
const signed = (cents: number): string => `${cents < 0 ? "-" : "+"}${usd(Math.abs(cents))}`;

/** A sum for use in a sentence: `at least 112.62 a month, plus 1 item without price`. */
export function sumText({ cents, withoutPrice }: CostSum): string {
    return withoutPrice === 0
        ? `${usd(cents)} a month`
        : `at least ${usd(cents)} a month, plus ${counted(withoutPrice, "item")} without price`;
}

/** The changes of an update for use in a sentence: `+28.50 a month; without price: 3 items come, 1 goes`. */
export function differenceText({ changes, cents, withoutPrice }: CostDifference): string {
    const { come, go } = withoutPrice;
    const unknown = [
        come > 0 && `${counted(come, "item")} ${come === 1 ? "comes" : "come"}`,
        go > 0 && `${counted(go, "item")} ${go === 1 ? "goes" : "go"}`,
    ].filter(Boolean);
    if (changes.length === 0) {
        return "nothing";
    }
    const known = `${signed(cents)} a month`;
    return unknown.length === 0 ? known : `${known}; without price: ${unknown.join(", ")}`;
}

export interface TableOptions {
    /** The day on which the age of a price is calculated. */
    readonly today: Date;
    /** What this update changes; left out for a new cluster. */
    readonly difference?: CostDifference;
}

/** The table that preview prints: costs by zone, costs that are not included, and the sources of the prices. */
export function costTable(report: CostReport, { today, difference }: TableOptions): string {
    return [
        `Cost: ${sumText(report.total)} (USD, list prices on demand)`,
        ...table(report),
        ...(difference ? differenceLines(difference) : []),
        ...listed("Without price:", withoutPrice(linesOfReport(report))),
        ...listed("Paid by use, not in the total:", report.byUse.map(byUseText)),
        "Not counted: free tiers, and discounts for sustained or committed use.",
        ...listed(
            "Prices:",
            sourcesOf(report).map((price) => sourceText(price) + agedText(price, today)),
        ),
    ].join("\n");
}

const listed = (title: string, entries: readonly string[]): string[] =>
    entries.length === 0 ? [] : [title, ...entries.map((entry) => `  ${entry}`)];

type Row = readonly [what: string, count: string, each: string, month: string];

function table({ places, total }: CostReport): string[] {
    const rows: Row[] = [["", "count", "each", "a month"]];
    for (const { place, lines, sum } of places) {
        rows.push([place, "", ...sumCells(sum)]);
        for (const { what, count, cents } of lines) {
            const cells = cents ? [usd(cents.each), usd(cents.all)] : ["no price", "?"];
            rows.push([`  ${what}`, `${count}`, cells[0]!, cells[1]!]);
        }
    }
    rows.push(["total", "", ...sumCells(total)]);
    return aligned(rows).map((row) => `  ${row}`);
}

const sumCells = ({ cents, withoutPrice }: CostSum): [string, string] => [
    withoutPrice > 0 ? "at least" : "",
    usd(cents),
];

/** Aligns the first column to the left, and all others to the right. */
function aligned(rows: readonly (readonly string[])[]): string[] {
    const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
    return rows.map((row) =>
        row
            .map((cell, column) =>
                column === 0 ? cell.padEnd(widths[column]!) : cell.padStart(widths[column]!),
            )
            .join("  "),
    );
}

/** The changes of an update, as preview prints them. */
export const differenceTable = (difference: CostDifference): string =>
    differenceLines(difference).join("\n");

function differenceLines(difference: CostDifference): string[] {
    const rows = difference.changes.map(({ place, what, before, after, cents }) => [
        `${place}: ${what}`,
        `${before} -> ${after}`,
        cents === undefined ? "?" : signed(cents),
    ]);
    const title = `This update changes: ${differenceText(difference)}`;
    return rows.length === 0 ? [title] : listed(title, aligned(rows));
}

function withoutPrice(lines: readonly CostLine[]): string[] {
    return unique(
        lines.flatMap(({ what, key, price }) =>
            isKnown(price) ? [] : [`${what}: ${price.unknown}. quorum:prices.${key}.usd sets it.`],
        ),
    );
}

function byUseText({ what, price }: ByUse): string {
    return price && isKnown(price) ? `${what} (${price.usd} a ${price.unit})` : what;
}

/** The sources of the prices, without duplicates. */
function sourcesOf(report: CostReport): KnownPrice[] {
    const prices = [...linesOfReport(report), ...report.byUse].flatMap(({ price }) => price ?? []);
    return [...new Map(prices.filter(isKnown).map((price) => [sourceText(price), price])).values()];
}

const sourceText = ({ source, date }: KnownPrice): string =>
    date === undefined ? source : `${source}, ${date}`;

function agedText({ date }: KnownPrice, today: Date): string {
    const days = date === undefined ? 0 : (today.getTime() - Date.parse(date)) / MS_A_DAY;
    return days > MAX_AGE_DAYS
        ? `: older than ${MAX_AGE_DAYS} days, check whether they are still correct`
        : "";
}

const unique = (texts: readonly string[]): string[] => [...new Set(texts)];

/** The stack's output `cost`. It changes only with the plan and the prices, and not from day to day. */
export interface CostOutput {
    currency: "USD";
    /** The total as a sentence. */
    total: string;
    /** The monthly costs of all items with a price. */
    monthly: number;
    /** The number of items without a price. If there are any, `monthly` is a minimum. */
    withoutPrice: number;
    /** Zone, region or `global` -> its items. */
    places: Record<
        string,
        {
            monthly: number;
            withoutPrice: number;
            lines: { what: string; count: number; monthly?: number }[];
        }
    >;
    /** Why an item has no price, and which key sets one. */
    reasons: string[];
    byUse: string[];
    sources: string[];
}

export function costOutput(report: CostReport): CostOutput {
    const { places, total, byUse } = report;
    const shown = places.map(({ place, lines: here, sum }) => [
        place,
        {
            monthly: sum.cents / 100,
            withoutPrice: sum.withoutPrice,
            lines: here.map(({ what, count, cents }) => ({
                what,
                count,
                ...(cents && { monthly: cents.all / 100 }),
            })),
        },
    ]);
    return {
        currency: "USD",
        total: sumText(total),
        monthly: total.cents / 100,
        withoutPrice: total.withoutPrice,
        places: Object.fromEntries(shown) as CostOutput["places"],
        reasons: withoutPrice(linesOfReport(report)),
        byUse: byUse.map(byUseText),
        sources: sourcesOf(report).map(sourceText),
    };
}
