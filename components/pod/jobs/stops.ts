// How a job waits for the check of every planned stop (../stops.ts).

import { Refused } from "../log";
import {
    type AskStanding,
    CLEAR_SECONDS,
    type PlannedStop,
    refusalOfStop,
    standingsOf,
    whyNotStop,
    WORK_SECONDS,
} from "../stops";
import type { Job } from "./job";

/**
 * Resolves when the stop may begin. The work of members that quorum:allowChanges names does not count.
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
    let [why, clearAt] = ["", -Infinity];
    const mayStop = await job.waitUpTo(
        WORK_SECONDS,
        () => why,
        async () => {
            const { members, mayBeBusy } = job.record;
            const now = whyNotStop(await standingsOf(members, ask), { ...stop, mayBeBusy });
            if (now !== undefined) [why, clearAt] = [now, job.age + CLEAR_SECONDS];
            return job.age >= clearAt;
        },
    );
    const { members, mayBeBusy } = job.record;
    if (!mayStop) throw new Refused(refusalOfStop(outcome, why, members, mayBeBusy));
    // The next waits of the job get their whole time.
    if (why !== "") job.movesOn();
}
