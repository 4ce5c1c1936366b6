// The watcher: it audits the dumps in the store, and writes the status. While there is no dump, and after damage, it has one taken.

import { Auditor } from "../audit";
import { type Base, bytesOf } from "../catalogue";
import { log, messageOf } from "../../log";
import { currentStatus, ownArchive, wantExtraBase, writeStatus } from "../pod";
import { isRepaired, type Status } from "../status";
import type { Task } from "../task";
import { now } from "../time";
import { sleep } from "../../wait";

/** The seconds between two looks at the store, and between two of them while a dump is awaited. */
const ROUND_SECONDS = 30;
const HURRY_SECONDS = 3;

const summaryOf = (bases: readonly Base[]) => ({
    ranges: bases.map(({ time }) => ({ from: time, to: time })),
    isAnchored: bases.length > 0,
    bases: bases.length,
    lastBase: bases.map(({ time, bytes }) => ({ time, bytes })).at(-1),
    bytes: bytesOf(bases),
    failure: undefined,
    auditFailure: undefined,
});

export async function watch(task: Task): Promise<never> {
    const first = await currentStatus(task);
    const auditor = new Auditor(ownArchive(task), first);
    let status: Omit<NonNullable<Status["receiver"]>, "archive"> = first.receiver ?? {
        ...summaryOf([]),
        began: now(),
        at: now(),
    };
    const needsDump = () => !status.isAnchored || !isRepaired(status);
    for (;;) {
        try {
            const { bases } = await auditor.audit(await currentStatus(task));
            status = { ...status, ...summaryOf(bases), ...auditor.summary };
            await wantExtraBase(task, needsDump());
        } catch (error) {
            const since = status.failure?.since ?? now();
            const reason = messageOf(error);
            status = { ...status, failure: { since, reason }, auditFailure: reason };
        }
        await writeStatus(task, "receiver", { ...status, at: now() }).catch((error: unknown) =>
            log(`no status: ${messageOf(error)}`),
        );
        await sleep(needsDump() ? HURRY_SECONDS : ROUND_SECONDS);
    }
}
