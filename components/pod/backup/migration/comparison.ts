// Compares the old server with the new cluster while clients write: first all definitions, and then the rows of every table.

import type { Pod } from "../../pod";
import type { Clock } from "../../wait";
import { SECOND, type Time, timeOn } from "../time";
import { type Difference, differencesIn, rowDifferences } from "./differences";
import type { Link, Table } from "./link";

/** How long the new cluster may take to catch up: before a table is read, and before a difference of definitions counts. In seconds. */
const PATIENCE = { table: 120, definitions: 5 };
/** How often the writers of a table are asked to pause. */
const PAUSES = 4;

/** A table that was read. */
export interface Reading extends Table {
    readonly rows: number;
    readonly seconds: number;
    /** False if its writers could not be paused, and the rows differed. That proves nothing. */
    readonly isSettled: boolean;
}

export interface Comparison {
    readonly began: Time;
    readonly ended: Time;
    readonly readings: readonly Reading[];
    readonly differences: readonly Difference[];
    readonly notes: readonly string[];
}

export interface Observer extends Pick<Pod, "clock" | "log"> {
    /** Called before each table, with the share of all bytes that is done. An error ends the comparison. */
    readonly onTable: (name: string, share: number) => Promise<void>;
}

/** A definition that differs may be on its way, so it is looked at twice. */
export async function compareDefinitions(link: Link) {
    let both = await link.describe();
    if (differencesIn(both).length > 0) {
        await link.catchUp(PATIENCE.definitions);
        both = await link.describe();
    }
    return { differences: differencesIn(both), notes: both.notes };
}

export async function compare(link: Link, { onTable, clock, log }: Observer): Promise<Comparison> {
    const began = timeOn(clock);
    const { differences, notes } = await compareDefinitions(link);
    const tables = await link.tables();
    const total = tables.reduce((sum, { bytes }) => sum + bytes, 1);
    const readings: Reading[] = [];
    let done = 0;
    for (const table of tables) {
        await onTable(table.name, done / total);
        const found = await compareInUse(link, table, clock);
        readings.push(found.reading);
        differences.push(...found.differences);
        done += table.bytes;
    }
    for (const { text } of differences) log(`DIFFERENCE: ${text}`);
    return { began, ended: timeOn(clock), readings, differences, notes };
}

async function compareInUse(link: Link, table: Table, clock: Clock) {
    for (let attempt = 0; ; attempt++) {
        const [start, isPaused] = [timeOn(clock), attempt < PAUSES];
        const both = await link.checksums(table, isPaused);
        if (both) {
            const differences = rowDifferences(table.name, both);
            const isSettled = isPaused || differences.length === 0;
            const seconds = (timeOn(clock) - start) / SECOND;
            return {
                reading: { ...table, rows: both.old.rows, seconds, isSettled },
                differences: isSettled ? differences : [],
            };
        }
        await catchUp(link, PATIENCE.table);
    }
}

/** @throws if the new cluster is still behind after so many seconds. */
export async function catchUp(link: Link, seconds: number): Promise<void> {
    if (await link.catchUp(seconds)) return;
    throw new Error(
        `the new cluster has not caught up in ${seconds} s: wait for a time with fewer writes, or give it more quorum:resources`,
    );
}
