// Pods write reports and logs, and the database's users can influence both. Such text must not control the terminal or forge a line.

/** Control characters except the tab, line separators, and the characters that change the direction of text. */
const CONTROL = /[^\P{Cc}\t]|[\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;

export const printable = (text: string): string => text.replaceAll(CONTROL, " ");

const printableIfText = (_: string, value: unknown): unknown =>
    typeof value === "string" ? printable(value) : value;

/** Parses JSON, and makes each text in it printable. */
const parsePrintable = (json: string): unknown => JSON.parse(json, printableIfText);

/** A copy of plain data in which each text is printable. */
export const allPrintable = <T>(value: T): T => parsePrintable(JSON.stringify(value)) as T;
