// The verbs of the membership job, for CockroachDB and KaiwuDB.

import { checkLeavers } from "../../../../pod/jobs/procedure";
import type { MembershipJob, MembershipVerbs } from "../../../../pod/jobs/verbs";
import type { MembershipSettings } from "../plans";
import { Database } from "./database";
import type { Dialect } from "./dialect";
import { checkNoneDead, finalize } from "./finalizing";
import { findRunning, form } from "./forming";
import { Decommissioning } from "./leaving";
import { hasLiveNode, idsOf, nodesOf } from "./nodes";
import { applySettings } from "./settings";

export function membershipVerbs(
    job: MembershipJob<MembershipSettings>,
    dialect: Dialect,
): MembershipVerbs {
    const database = new Database(job, dialect, () => job.plan.members);
    const decommissioning = new Decommissioning(job, database);
    return {
        servesWhileLeaving: true,
        prepare: () => database.awaitCertificates(),
        findRunning: () => findRunning(job, database),
        form: (member) => form(job, database, member),
        gather: async () => {
            await awaitOwnCluster(job, database);
            // Again, because a take-over may have found the members only now.
            await checkLeavers(job);
            await decommissioning.undo();
            await checkNoneDead(job, database);
        },
        // Until its node is out for good, a member can continue with its data: replicas that were moved away are moved back.
        takesPart: async (member) => nodesOf(await database.nodes(), member).length > 0,
        hasJoined: async (member) => hasLiveNode(await database.nodes(), member),
        settle: async () => {
            // Again, because a member whose pod was down shows only now that its node was told to leave.
            await decommissioning.undo();
            await decommissioning.recordNodes();
            // Dead nodes leave before an upgrade is finalized, because they prevent that.
            await decommissioning.retireAbandoned();
            await applySettings(job, database);
            await finalize(job, database);
        },
        listed: async () =>
            (await database.nodes()).flatMap(({ member, state }) =>
                member && state !== "left" ? member : [],
            ),
        mayLeave: () => decommissioning.checkStayers(),
        moveAway: (members) => decommissioning.moveAway(members),
        // The process must end before its decommissioning is completed. Without the other nodes, it would need its whole grace period to
        // stop.
        isOut: async (member) =>
            nodesOf(await database.nodes(), member).every(({ state }) => state === "dead"),
        forget: async (member) =>
            decommissioning.complete(member, idsOf(nodesOf(await database.awaitNodes(), member))),
    };
}

async function awaitOwnCluster(job: MembershipJob, database: Database): Promise<void> {
    // Members keep the certificates that they were started with.
    await job.await(
        "no member answers, or none trusts the certificates of the Secret (if these were replaced, restart all members at once)",
        () => database.findGateway(),
    );
    const { clusterId } = job.record;
    await job.await(
        `the members are not those of cluster ${clusterId}`,
        async () => (await database.clusterId()) === clusterId,
    );
}
