// Members that an administrator has hidden, delayed or given the priority 0. The membership job keeps that (../configuration.ts).

import type { MembershipJob } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";
import { nameOf, restrictionOf } from "../configuration";
import type { Primary } from "./primary";

/** Refuses a plan that the job could reach only by taking such a restriction back. */
export async function refuseRestricted({ plan }: MembershipJob, primary: Primary): Promise<void> {
    const { members } = await primary.await("the members cannot be listed", (leader) =>
        primary.set.config(leader),
    );
    const at = members.findIndex((each) => nameOf(each) === plan.primary);
    const restriction = members[at] && restrictionOf(members[at]);
    if (restriction === undefined) return;
    throw new Refused(
        `${plan.primary} is the preferred primary, and cannot lead: rs.reconfig has given it ${restriction}. Nothing was changed. ` +
            "Name another member in quorum:primary, or run this with quorum sql --admin: " +
            `c = rs.conf(); Object.assign(c.members[${at}], { votes: 1, priority: 1, hidden: false, secondaryDelaySecs: 0 }); rs.reconfig(c)`,
    );
}
