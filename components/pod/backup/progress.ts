// The progress of work that can take hours: a base backup, a restore, a copy. The log gets it as a line, which `pulumi up` and
// `quorum status` show.

import type { Pod } from "../pod";
import { formatBytes } from "./catalogue";
import { currentStatus, type TaskContext, writeStatus } from "./context";
import type { Status } from "./status";
import { FOLDERS } from "./task";
import { formatDuration, SECOND, type Time } from "./time";

/** The longest time without a line, in seconds. */
const PROGRESS_SECONDS = 20;

interface Step {
    readonly line: string;
    readonly since: Time;
    /** How much of it is done. Default: the size of the pod's files. */
    amount?: string;
}

type Work = (context: TaskContext) => Promise<unknown>;

/**
 * Runs `work`, and repeats its last line with the bytes that it has written or packed so far. `advanced` gets that text whenever it is new.
 * Nothing here can fail the work.
 */
export async function withProgress(
    context: TaskContext,
    work: Work,
    advanced?: (text: string) => Promise<void>,
): Promise<void> {
    const { pod, files, now } = context;
    let step: Step = { line: "prepare", since: now() };
    let [isOver, told] = [false, ""];
    const begin = (line: string): Step => (step = { line, since: now() });
    const log = (line: string) => pod.log(begin(line).line);
    const pack: typeof files.pack = (data, store) => {
        const packing = begin("pack and upload the data");
        return files.pack(data, store, (bytes, size) => {
            packing.amount = `${formatBytes(Math.min(bytes, size))} of ${formatBytes(size)}`;
        });
    };
    const tell = async () => {
        const seen = step;
        const amount =
            seen.amount ?? `${formatBytes(await files.sizeOf(FOLDERS.work))} on the disk`;
        if (isOver || seen !== step) return;
        const [text, spent] = [`${seen.line} (${amount})`, now() - seen.since];
        if (spent >= (PROGRESS_SECONDS / 2) * SECOND)
            pod.log(`${seen.line} (${amount} after ${formatDuration(spent)})`);
        if (text !== told) await advanced?.(text);
        told = text;
    };
    let telling = Promise.resolve();
    void (async () => {
        for (;;) {
            // A process that has nothing else to wait for must end (../process.ts).
            await pod.clock.sleep(PROGRESS_SECONDS, { ref: false });
            if (isOver) return;
            await (telling = tell().catch(() => undefined));
        }
    })();
    try {
        const logging = Object.assign(Object.create(pod) as Pod, { log });
        await work({ ...context, pod: logging, files: { ...files, pack } });
    } finally {
        isOver = true;
        await telling;
    }
}

/** The same for a base backup. The archive's status gets its progress too, so that the wait for the first one is no alarm. */
export async function withBaseProgress(context: TaskContext, take: Work): Promise<void> {
    const { now } = context;
    const { taking: earlier } = await currentStatus(context).catch((): Status => ({}));
    const attempt = { since: now(), killed: earlier?.step === undefined ? 0 : earlier.killed + 1 };
    const write = (step?: string) =>
        writeStatus(context, "taking", { ...attempt, at: now(), step });
    await write("prepare").catch(() => undefined);
    await withProgress(context, take, write).finally(() => write().catch(() => undefined));
}
