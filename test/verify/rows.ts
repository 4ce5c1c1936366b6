// The client's counts, passed from the process of the list to the one that writes the page.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import type { Row } from "../cluster/conformance-record.js";
import { tableOfRows } from "../cluster/conformance-rows.js";
import type { Place } from "../cluster/place.js";
import type { Workspace } from "./workspace.js";

export const rowsFileOf = ({ directory }: Workspace): string => path.join(directory, "rows.json");

/** Prints the counts, and stores them for the page. */
export const keepRows =
    (workspace: Workspace): Place["keep"] =>
    ({ title }, { rows }) => {
        console.log(`\n${title}\n${tableOfRows(rows)}`);
        writeFileSync(rowsFileOf(workspace), JSON.stringify(rows));
        return Promise.resolve();
    };

/** The stored counts; empty if no client ran. */
export function readRows(workspace: Workspace): Row[] {
    const file = rowsFileOf(workspace);
    return existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as Row[]) : [];
}
