// The check before members are restarted. All other members must be up and have their replicas, and before an upgrade the vendor's
// conditions must hold. The members are those of the record and not of the plan, because scaling is no restart.

import { allowance, isAllowed } from "../../../../pod/jobs/job";
import { awaitMembers, PATIENCE_SECONDS } from "../../../../pod/jobs/upgrade-check";
import type { UpgradeCheckJob, UpgradeCheckVerbs } from "../../../../pod/jobs/verbs";
import { messageOf, Refused } from "../../../../pod/log";
import { without } from "../../../../pod/record";
import { PRIVATE_CERTIFICATES, type UpgradeCheckSettings } from "../plans";
import { Database } from "./database";
import type { Dialect } from "./dialect";
import { hasLiveNode, isAbandoned, named, type Node } from "./nodes";

type Job = UpgradeCheckJob<UpgradeCheckSettings>;

/** The name by which quorum:allowChanges allows a restart although copies of data are away. */
const COPIES = ["copies"];

export const upgradeCheckVerbs = (job: Job, dialect: Dialect): UpgradeCheckVerbs => ({
    checkCluster: async () => {
        const { members } = job.record;
        const database = new Database(job, dialect, () => members);
        await database.awaitCertificates();
        const answers = async () => Boolean(await database.findGateway());
        if (!(await demand(job, "no member answers", members, answers))) return;
        await awaitMembers(job, async (member) =>
            hasLiveNode(await database.nodes(), member) ? undefined : "its node is not live",
        );
        const nodes = await database.awaitNodes();
        await checkRanges(job, database, nodes);
        await checkNoneLeaving(job, database);
        await checkUpgrade(job, database, nodes);
    },
});

/**
 * Waits until a condition holds, for the rest of the check's patience. Resolves to false if it does not, and quorum:allowChanges allows
 * that `away` are away. Otherwise it refuses.
 */
async function demand(
    job: Job,
    fault: string,
    away: readonly string[],
    holds: () => Promise<boolean>,
): Promise<boolean> {
    let cause = "";
    const attempt = () => {
        cause = "";
        return holds().catch((error: unknown) => {
            if (error instanceof Refused) throw error;
            cause = ` (${messageOf(error)})`;
            return false;
        });
    };
    if (await job.waitUpTo(Math.max(0, PATIENCE_SECONDS - job.age), fault, attempt)) return true;
    if (!isAllowed(job.plan.mayBeAway, ...away)) {
        throw new Refused(
            `${fault}${cause}: with another member away, data may be out of reach. No member was touched. ` +
                `If the restart is what repairs it: ${allowance("membersAway", ...away)}.`,
        );
    }
    job.log(`${fault}${cause}, and quorum:allowChanges lets the update go on`);
    return false;
}

async function checkRanges(job: Job, database: Database, nodes: readonly Node[]): Promise<void> {
    const { members, first } = job.record;
    const away = without(members, first).filter((member) => !hasLiveNode(nodes, member));
    // The replicas of members that may be away are missing, too.
    if (isAllowed(job.plan.mayBeAway, ...away)) return;
    // While the first member is away its replicas are missing, and its restart brings them back. Then a majority in every range is enough.
    await demand(job, "some ranges have too few replicas", COPIES, async () =>
        hasLiveNode(await database.nodes(), first)
            ? database.isReplicated()
            : database.isAvailable(),
    );
}

/** A node that is being decommissioned would never be ready after its restart. */
async function checkNoneLeaving(job: Job, database: Database): Promise<void> {
    const nodes = await database.awaitNodes();
    for (const node of nodes) {
        if (node.state === "left" || !node.isDecommissioning) continue;
        if (isAbandoned(node, nodes, job.record.members) && (await finish(database, node)))
            continue;
        if (node.state === "dead") {
            // If the server refuses to count the replicas, its error says why.
            await database.replicasOf([node.id]).catch((error: unknown) => {
                throw new Refused(
                    `it is unknown whether ${named(node)} has left (${messageOf(error)}). No member was touched.`,
                );
            });
        }
        throw new Refused(
            `${named(node)} is being decommissioned: finish that first, in the pod of a member: ` +
                `${database.dialect.program.join(" ")} node decommission ${node.id} --certs-dir=${PRIVATE_CERTIFICATES}. No member was touched.`,
        );
    }
}

/**
 * The membership job does not wait for a dead node whose replicas cannot move yet. When the others have replaced them, one more request
 * completes the decommissioning, as the documentation asks before an upgrade. Resolves to whether the node has left.
 */
const finish = (database: Database, { id }: Node): Promise<boolean> =>
    database
        .decommission([id], "none")
        .then(() => database.haveLeft([id]))
        .catch(() => false);

async function checkUpgrade(job: Job, database: Database, nodes: readonly Node[]): Promise<void> {
    const { upgradeRefusal, holdUpgrade } = database.dialect;
    await demand(job, "no member says whether the upgrade is possible", COPIES, async () => {
        const refusal = await upgradeRefusal(database, nodes, job.plan.own.series);
        if (refusal !== undefined) throw new Refused(`${refusal} No member was touched.`);
        return true;
    });
    if (holdUpgrade === undefined) return;
    const fault = "the database cannot be told not to finalize the upgrade by itself";
    await demand(job, fault, COPIES, () => database.sql(holdUpgrade).then(() => true));
}
