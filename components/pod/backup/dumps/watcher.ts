// The watcher: it audits the dumps in the store, and writes the status. While there is no dump, and after damage, it has one taken.

import { Auditor } from "../audit";
import { type Base, bytesOf } from "../catalogue";
import { messageOf } from "../../log";
import {
    currentStatus,
    ownArchive,
    type TaskContext,
    wantExtraBase,
    writeStatus,
} from "../context";
import { isRepaired, type Status } from "../status";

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

export async function watch(context: TaskContext): Promise<never> {
    const { pod, now } = context;
    const first = await currentStatus(context);
    const auditor = new Auditor(now, ownArchive(context), first);
    let status: Omit<NonNullable<Status["receiver"]>, "archive"> = first.receiver ?? {
        ...summaryOf([]),
        began: now(),
        at: now(),
    };
    const needsDump = () => !status.isAnchored || !isRepaired(status);
    for (;;) {
        try {
            const { bases } = await auditor.audit(await currentStatus(context));
            status = { ...status, ...summaryOf(bases), ...auditor.summary };
            await wantExtraBase(context, needsDump());
        } catch (error) {
            const since = status.failure?.since ?? now();
            const reason = messageOf(error);
            status = { ...status, failure: { since, reason }, auditFailure: reason };
        }
        await writeStatus(context, "receiver", { ...status, at: now() }).catch((error: unknown) =>
            pod.log(`no status: ${messageOf(error)}`),
        );
        await pod.clock.sleep(needsDump() ? HURRY_SECONDS : ROUND_SECONDS);
    }
}
