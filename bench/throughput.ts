// The load with which benchmarks measure what an add-on costs: clients that insert rows without a pause.
import { setTimeout as sleep } from "node:timers/promises";
import { type Database, Writers } from "../test/harness/pods/backup.js";
import type { Run } from "./measure.js";

export const CLIENTS = 4;

/** Resolves to the writes in a second, and their mean latency in milliseconds. A failed write rejects it: an outage would falsify the ratio. */
export async function throughput(
    { signal }: Run,
    database: Database,
    seconds: number,
    firstId?: number,
) {
    const writers = new Writers(firstId);
    writers.start(await database.connector(), CLIENTS, 0);
    await sleep(seconds * 1000, undefined, { signal }).finally(() => writers.stop());
    const { writes, failed } = writers;
    if (failed.length > 0)
        throw new Error(`${failed.length} writes to ${database.name} have failed: ${failed[0]!}`);
    const waited = writes.reduce((sum, { sent, acknowledged }) => sum + (acknowledged! - sent), 0);
    return { rate: writes.length / seconds, latency: waited / writes.length };
}
