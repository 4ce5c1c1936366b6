// Tables and colour.

import { stripVTControlCharacters } from "node:util";

const CODES = { bold: 1, dim: 2, red: 31, green: 32, yellow: 33 };

export type Style = keyof typeof CODES;
export type Paint = (style: Style, text: string) => string;

export const plain: Paint = (_, text) => text;
export const coloured: Paint = (style, text) => `\x1b[${CODES[style]}m${text}\x1b[0m`;

/** Where a command writes. */
export interface Terminal {
    readonly print: (text: string) => void;
    readonly paint: Paint;
    /** Whether a person reads the output, and no program. */
    readonly isInteractive: boolean;
}

export function standardOutput(): Terminal {
    const isInteractive = (process.stdout.isTTY as boolean | undefined) === true;
    return {
        print: (text) => void process.stdout.write(`${text}\n`),
        // Node.js follows NO_COLOR and TERM.
        paint: isInteractive && process.stdout.hasColors() ? coloured : plain,
        isInteractive,
    };
}

/** Lines with aligned columns. Cells may have colour. */
export function table(rows: readonly (readonly string[])[]): string[] {
    const widthOf = (cell = "") => stripVTControlCharacters(cell).length;
    const widest = (column: number) => Math.max(...rows.map((row) => widthOf(row[column])));
    return rows.map((row) =>
        row
            .map((cell, column) => cell + " ".repeat(widest(column) - widthOf(cell)))
            .join("  ")
            .trimEnd(),
    );
}
