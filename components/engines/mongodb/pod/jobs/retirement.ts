// Takes members out of the replica set. If that fails, they get their votes back.

import type { MembershipJob } from "../../../../pod/jobs/verbs";
import { messageOf, Refused } from "../../../../pod/log";
import { without } from "../../../../pod/record";
import { entryOf, healthyIn, isBefore, type Optime, primaryIn, type Status } from "../answers";
import { losingVote, nameOf, removing, votersIn, votingAgain } from "../configuration";
import type { Primary } from "./primary";

/** How long the job tries to give a vote back, also after its own time is up. */
const RESTORE_SECONDS = 30;

/** Waits until every planned member is PRIMARY or SECONDARY. */
export async function awaitHealthy(
    job: MembershipJob,
    primary: Primary,
    what: string,
): Promise<void> {
    await primary.await(what, async (leader) => {
        const healthy = healthyIn(await primary.set.status(leader));
        return without(job.plan.members, ...healthy).length === 0;
    });
}

/** The members lose their votes one by one. When the others have all their data, they are removed in one step. */
export async function moveAway(
    job: MembershipJob,
    primary: Primary,
    members: readonly string[],
): Promise<void> {
    const { leader, listed } = await primary.await(
        "the members cannot be listed",
        async (name) => ({
            leader: name,
            listed: (await primary.set.config(name)).members.filter((each) =>
                members.includes(nameOf(each)),
            ),
        }),
    );
    if (listed.length === 0) {
        job.log(`not in the replica set: ${members.join(", ")}`);
        return;
    }
    if (members.includes(leader))
        throw new Refused(
            `${leader} leads: it cannot leave. Nothing was removed. Run pulumi up again: it moves the leadership first.`,
        );
    const leaving = listed.map(nameOf);
    const names = leaving.join(", ");
    await awaitHealthy(job, primary, "not every member that stays is PRIMARY or SECONDARY");
    try {
        for (const member of leaving)
            await primary.change(`${member} cannot lose its vote`, losingVote(member));
        await awaitCopies(job, primary);
        job.log(`verified, every member that stays has all that is on ${names}`);
        // Without an answer it is unknown whether the removal is in force.
        await primary.change(
            `${names} may be out of the replica set already, and no majority has confirmed that`,
            removing(leaving),
        );
    } catch (error) {
        for (const voter of votersIn(listed)) await restoreVote(job, primary, nameOf(voter));
        throw error;
    }
    await awaitHealthy(
        job,
        primary,
        `the replica set is without ${names}, and not every member that stays is up`,
    );
    job.log(`verified, the members are ${job.plan.members.join(", ")}`);
}

/** Waits until every member that stays has what the primary has written until now. */
async function awaitCopies(job: MembershipJob, primary: Primary): Promise<void> {
    const { set } = primary;
    const { optime } = await primary.await(
        "the primary's last write cannot be read",
        async (leader) => primaryIn(await set.status(leader)),
    );
    let left = "unknown";
    await primary.await(
        () => `the members that stay have not caught up (${left})`,
        async (leader) => {
            const status = await set.status(leader);
            const gaps = job.plan.members.flatMap((member) => gapOf(status, member, optime) ?? []);
            const now = gaps.join(", ") || "nothing";
            if (now !== left) job.log(`left to copy elsewhere: ${(left = now)}`);
            return gaps.length === 0;
        },
    );
}

/** Describes how far a member is behind an operation; `undefined` if it has that operation. */
function gapOf(status: Status, member: string, target: Optime): string | undefined {
    const entry = entryOf(status, member);
    if (!entry || !healthyIn(status).includes(member))
        return `${member} ${entry?.stateStr ?? "REMOVED"}`;
    if (!isBefore(entry.optime, target)) return undefined;
    return `${member} ${target.ts.t - entry.optime.ts.t || "< 1"} s`;
}

async function restoreVote(job: MembershipJob, primary: Primary, member: string): Promise<void> {
    const what = `${member} does not get its vote back`;
    const isRestored = await job
        .waitUpTo(RESTORE_SECONDS, what, () => primary.tryChange(what, votingAgain(member)))
        .catch((error: unknown) => job.log(messageOf(error)));
    if (!isRestored) job.log(`the next update whose plan has ${member} gives it its vote back`);
}
