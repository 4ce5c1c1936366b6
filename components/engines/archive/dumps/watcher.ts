// The watcher: it lists the dumps in the store, and writes the status. While there is no dump, it has one taken.

import { type Base, bytesOf, rangesOf } from "../catalogue";
import { log, messageOf } from "../log";
import { currentStatus, ownArchive, wantExtraBase, writeStatus } from "../pod";
import type { Status } from "../status";
import type { Task } from "../task";
import { now } from "../time";
import { sleep } from "../wait";

/** The seconds between two looks at the store, and between two of them while the first dump is missing. */
const ROUND_SECONDS = 30;
const HURRY_SECONDS = 3;

const summaryOf = (bases: readonly Base[]) => ({
    ranges: rangesOf({ bases, pieces: [] }),
    isAnchored: bases.length > 0,
    bases: bases.length,
    lastBase: bases.map(({ time, bytes }) => ({ time, bytes })).at(-1),
    bytes: bytesOf(bases),
    failure: undefined,
});

export async function watch(task: Task): Promise<never> {
    const archive = ownArchive(task);
    let status: Omit<NonNullable<Status["receiver"]>, "archive"> = (await currentStatus(task))
        .receiver ?? { ...summaryOf([]), began: now(), at: now() };
    for (;;) {
        try {
            status = { ...status, ...summaryOf(await archive.bases()) };
            await wantExtraBase(task, !status.isAnchored);
        } catch (error) {
            const since = status.failure?.since ?? now();
            status = { ...status, failure: { since, reason: messageOf(error) } };
        }
        await writeStatus(task, "receiver", { ...status, at: now() }).catch((error: unknown) =>
            log(`no status: ${messageOf(error)}`),
        );
        await sleep(status.isAnchored ? ROUND_SECONDS : HURRY_SECONDS);
    }
}
