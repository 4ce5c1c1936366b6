// The verbs of the membership job, as far as they are the same for both kinds of replication.
//
// Every server runs before it is a member, read-only. The agent beside it reads the cluster record. It copies the data to its server, adds
// the member to the record, and keeps a retired member out of the cluster. So this job only has to form the cluster and wait for the
// agents.

import type { MembershipVerbs } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";
import { updateApplication } from "./application";
import { asyncReplication } from "./async";
import { findRunning, form } from "./forming";
import { groupReplication } from "./group";
import { reopen } from "./reopening";
import { type Context, progressOf } from "./replication";

export function membershipVerbs(context: Context): MembershipVerbs {
    const { job, servers } = context;
    const replication = (job.plan.own.isGroup ? groupReplication : asyncReplication)(context);
    return {
        ...replication.verbs,
        leavesWithData: true,
        prepare: () => reopen(context, replication),
        findRunning: () => findRunning(context, replication),
        form: (member) => form(context, replication, member),
        progress: (member) => progressOf(context, member),
        async mayLeave(members) {
            const { primary } = await job.readRecord();
            if (members.includes(primary)) {
                throw new Refused(
                    `${primary} leads: it cannot leave. Nothing was removed. Run pulumi up again: it moves the leadership first.`,
                );
            }
        },
        async finish() {
            await job.change("no primary takes writes", () =>
                servers.change(job.record.primary, (sql) => updateApplication(sql, job.pod)),
            );
        },
    };
}
