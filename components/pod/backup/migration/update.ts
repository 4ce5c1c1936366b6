// The job by which `pulumi up` waits for the follower, and asks it for a cutover.

import { randomUUID } from "node:crypto";
import { Refused } from "../../log";
import type { TaskContext } from "../context";
import type { ServerOrigin } from "../task";
import { MINUTE, SECOND, type Time } from "../time";
import { waitFor } from "../../wait";
import { readJournal, writeRequest } from "./journal";
import { describe, type Progress } from "./progress";

/** How long the update waits for a follower that fails, and for one that is silent. */
const PATIENCE = { failing: MINUTE, silent: 10 * MINUTE };
/** The time between two renewals of the request, and between two lines of progress. */
const PERIOD = 5 * SECOND;
const LOOK_SECONDS = 0.2;

/** Waits until the replication runs, or until it has ended if a cutover is wanted. Prints the progress, and the result. */
export async function awaitFollower(
    { pod, task, now }: TaskContext,
    isStopping: () => boolean,
): Promise<void> {
    const { clock, log } = pod;
    const { cutover, host } = task.origin as ServerOrigin;
    const [start, id] = [now(), randomUUID()];
    let [renewed, said] = [0, ""];
    let progress: Progress | undefined;
    try {
        await waitFor({ seconds: Infinity, every: LOOK_SECONDS, clock }, async () => {
            if (isStopping()) {
                throw new Refused(
                    "the job was stopped. A cutover that has closed the old database may still end: look at the status",
                );
            }
            const isDue = now() - renewed > PERIOD;
            if (isDue) {
                renewed = now();
                await writeRequest(pod, cutover ? { id, at: now() } : undefined).catch(
                    () => undefined,
                );
            }
            progress = (await readJournal(pod).catch(() => ({ progress }))).progress;
            const text = describe({ cluster: task.cluster, origin: { host } }, progress, now());
            const isOver = hasEnded(progress, { text, start, id, cutover }, now());
            if (isOver || (isDue && text !== said && progress && progress.at > start))
                log((said = text));
            return isOver;
        });
    } finally {
        await writeRequest(pod, undefined).catch(() => undefined);
    }
}

/** @throws Refused if the update has failed. */
function hasEnded(
    progress: Progress | undefined,
    { text, start, id, cutover }: { text: string; start: Time; id: string; cutover: boolean },
    now: Time,
): boolean {
    const { at = 0, failure, done, refusal, stage, reopening, isFollowed } = progress ?? {};
    if (done && !done.proof)
        throw new Refused(`${text}. Compare them yourself, and remove quorum:origin`);
    if (done?.isWithdrawn) return true;
    if (!cutover && !done && at > start && isFollowed && !failure) return true;
    if (refusal?.request === id && !stage && !done) {
        throw new Refused(
            `no cutover, because ${refusal.reason}. Then run pulumi up again. Quorum has left the old database open, and applications ` +
                `can go on there. If it is closed all the same, open it by ${reopening!}`,
        );
    }
    const isOver =
        (failure && now - Math.max(start, failure.since) > PATIENCE.failing) ||
        now - Math.max(start, at) > PATIENCE.silent;
    if (isOver) throw new Refused(`${text}. The follower goes on; run pulumi up again`);
    return false;
}
