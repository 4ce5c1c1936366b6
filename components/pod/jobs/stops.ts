// How a job waits for the check of every planned stop (../stops.ts).

import { Refused } from "../log";
import { without } from "../record";
import {
    type AskStanding,
    CLEAR_SECONDS,
    type PlannedStop,
    standingsOf,
    whyNotStop,
    WORK_SECONDS,
} from "../stops";
import type { Job } from "./job";

/**
 * Resolves to `undefined` when the stop may begin, and otherwise, after the longest wait, to the reason why it may not.
 *
 * @param ignored members that are not asked.
 */
export async function waitForStop(
    job: Job,
    ask: AskStanding,
    stop: PlannedStop,
    ignored: readonly string[] = [],
): Promise<string | undefined> {
    let [why, clearAt] = ["", -Infinity];
    const mayStop = await job.waitUpTo(
        WORK_SECONDS,
        () => why,
        async () => {
            const standings = await standingsOf(without(job.record.members, ...ignored), ask);
            const now = whyNotStop(standings, stop);
            if (now !== undefined) [why, clearAt] = [now, job.age + CLEAR_SECONDS];
            return job.age >= clearAt;
        },
    );
    // The next waits of the job get their whole time.
    if (why !== "") job.movesOn();
    return mayStop ? undefined : why;
}

/**
 * Resolves when the stop may begin.
 *
 * @param outcome what holds otherwise, as a clause: "leadership stays with orders-a-0".
 * @throws Refused with the work that is under way.
 */
export async function awaitStop(
    job: Job,
    ask: AskStanding,
    stop: PlannedStop,
    outcome: string,
): Promise<void> {
    const why = await waitForStop(job, ask, stop);
    if (why === undefined) return;
    throw new Refused(
        `${outcome}, because ${why}. Run pulumi up again when that has ended: quorum status shows it.`,
    );
}
