// The check before members are restarted, for an upgrade or any other change. When it refuses, no member was touched.

import { messageOf, Refused } from "../log";
import { isFormed, union, without } from "../record";
import type { AskStanding } from "../stops";
import { allowance, isAllowed, unlessRefused } from "./job";
import { awaitStop } from "./stops";
import type { UpgradeCheckJob, UpgradeCheckVerbs } from "./verbs";

/** How long the check waits for members, in seconds. An election, a start and a rejoin take less. A copy may take hours, and is not waited for. */
export const PATIENCE_SECONDS = 120;

export async function runUpgradeCheck(
    job: UpgradeCheckJob,
    verbs: UpgradeCheckVerbs,
): Promise<void> {
    const record = await job.readRecord();
    // The job also runs when no pod changes: when an entry of quorum:allowChanges is removed, or when a refused update is taken back.
    if (record.checked !== "" && record.checked === record.pods) {
        job.log("done: no pod has changed since the last check");
        return;
    }
    await verbs.checkImage?.();
    const exists = isFormed(record) || (await verbs.isRunning?.());
    if (exists) await verbs.checkCluster();
    await job.changeRecord({ checked: record.pods });
    job.log(
        exists
            ? "done: the members may be restarted, one by one"
            : "done: nothing was formed yet, so there is nothing to restart",
    );
}

/**
 * Waits until all members take part and have caught up, because each restart takes another one away. The member that is restarted first may
 * be away already: the restart may be its repair.
 *
 * @param whyAway resolves to the reason why a member is away or behind, such as "does not replicate", or to `undefined` if it is neither.
 * @param standing with it, long work on any member is awaited first.
 * @throws Refused if members stay away or busy, unless quorum:allowChanges allows that.
 */
export async function awaitMembers(
    job: UpgradeCheckJob,
    whyAway: (member: string) => Promise<string | undefined>,
    standing?: AskStanding,
): Promise<void> {
    const patience = Math.max(0, PATIENCE_SECONDS - job.age);
    if (standing)
        await awaitStop(job, standing, { restarted: job.record.first }, "no member was restarted");
    const others = without(job.record.members, job.record.first);
    const ask = (member: string) =>
        whyAway(member).catch((error: unknown) => {
            unlessRefused(error);
            return `does not answer: ${messageOf(error)}`;
        });
    let away = new Map<string, string>();
    const described = () => [...away].map(([member, why]) => `${member} (${why})`).join(", ");
    await job.step("check that all members but the first take part and have caught up");
    const mayGoOn = await job.waitUpTo(
        patience,
        () => `members are away: ${described()}`,
        async () => {
            const reasons = await Promise.all(others.map(ask));
            away = new Map(
                others.flatMap((member, at) => (reasons[at] ? [[member, reasons[at]]] : [])),
            );
            return away.size === 0 || isAllowed(job.plan.mayBeAway, ...away.keys());
        },
    );
    if (!mayGoOn) {
        throw new Refused(
            `members would be restarted while others are away: ${described()}. No member was touched. ` +
                `Repair them first; or, if this update repairs them, allow it: ${allowance("membersAway", ...union(job.plan.mayBeAway, [...away.keys()]))}`,
        );
    }
    if (away.size > 0) job.log(`goes on without ${described()}, as quorum:allowChanges says`);
}
