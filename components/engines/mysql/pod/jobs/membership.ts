// The verbs of the membership job, as far as they are the same for both kinds of replication.
//
// Every server runs before it is a member, read-only. The agent beside it reads the cluster record. It copies the data to its server, adds
// the member to the record, and keeps a retired member out of the cluster. So this job only has to form the cluster and wait for the
// agents.

import type { MembershipVerbs } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";
import { differencesOf } from "../settings";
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
                servers.change(job.record.primary, updateApplication),
            );
            await refuseChangedSettings(context);
        },
    };
}

/**
 * Fails the update if a server has not accepted a setting as it is. SET GLOBAL (DYNAMIC) fails no update. The status shows that, and also
 * has the members that do not answer now.
 */
async function refuseChangedSettings({ job, servers }: Context): Promise<void> {
    const { members, own } = job.plan;
    if (own.settings.differences === undefined) return;
    const { answers } = await servers.askAll(members, (sql) =>
        differencesOf(sql, own.settings, "variable_source <> 'DYNAMIC'"),
    );
    for (const [member, differences] of answers) {
        if (differences.length === 0) continue;
        throw new Refused(
            `${member} has changed these settings: ${differences.join("; ")}. ` +
                "The cluster runs, and the member's log may say why. Correct quorum:settings.",
        );
    }
}
