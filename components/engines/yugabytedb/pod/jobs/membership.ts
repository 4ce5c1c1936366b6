// The verbs of YugabyteDB's membership job. The masters form the universe by themselves, and never change. The members of the procedure are
// the tservers, which hold the data in tablets.

import { randomBytes } from "node:crypto";
import { entered } from "../../../../pod/jobs/members";
import type { Formed, MembershipJob, MembershipVerbs } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";
import { without } from "../../../../pod/record";
import type { Network } from "../network";
import { type MembershipPart, REPLICATION_FACTOR } from "../plans";
import { type Universe, universeOf } from "../universe";
import { createAccounts } from "./accounts";
import { Blacklist, SILENT } from "./blacklist";
import { finalize, isOlder } from "./finalize";

type Job = MembershipJob<MembershipPart>;

/** How long yb-admin may get no answer from a master that leads, in seconds. */
const LEADER_SECONDS = 60;

export function membershipVerbs(job: Job, network: Network): MembershipVerbs {
    const universe = universeOf(job, network);
    const blacklist = new Blacklist(job, universe);
    return {
        servesWhileLeaving: true,
        prepare: () => prepare(job, universe),
        findRunning: () => findRunning(job, universe),
        form: () => form(job, universe),
        gather: async () => {
            await blacklist.releasePlanned();
            if (job.plan.finalize !== "") await finalize(job, universe);
        },
        takesPart: (member) => blacklist.isStillNeeded(member),
        hasJoined: (member) => hasJoined(job, universe, member),
        settle: async () => {
            for (const master of universe.masters) {
                await job.await(
                    `master ${master} is not alive and in the masters' group`,
                    async () => (await universe.find(master))?.isAlive,
                );
            }
            await blacklist.releasePlanned();
            await createAccounts(job);
            // Now all disks are taken over, so foreign disks are refused again.
            await job.changeRecord({ mayAdopt: false });
        },
        listed: async () => [...(await universe.alive("tserver")), ...(await blacklist.members())],
        mayLeave: () => mayLeave(job, universe),
        moveAway: (members) => blacklist.moveAway(members),
        // It takes a minute until the masters count a tserver as dead. The job waits for that only once, for all that have left.
        isOut: async (member) => !(await universe.runs(member)),
        finish: () => blacklist.forgetRetired(),
    };
}

async function prepare(job: Job, universe: Universe): Promise<void> {
    // The token tells this cluster's disks from others, and no process starts before the record has one (../agent/start.ts).
    if (job.record.token === "" && (await universe.running(universe.masters)).length > 0) {
        await job.step("the cluster record was recreated, and the universe runs");
        await job.await(
            "no master has written the token back",
            async () => (await job.lookAtRecord()).token,
        );
    }
    const record = await job.changeRecord(({ token, clusterId, mayAdopt }) => ({
        token: token || randomBytes(16).toString("hex"),
        mayAdopt: mayAdopt || (job.plan.adopt && clusterId === ""),
        // The foreign disks may have been replaced. Members that are still refused report again.
        found: {},
    }));
    await checkCertificates(job, universe);
    if (record.clusterId === "" && !record.isRestored) return;
    await checkMasters(job, universe);
    // A tserver that is alive may have tablets, also when the job that let it start has died. So the record gets it as a member. Then it
    // leaves like every member, and is shut down only after its tablets have moved away.
    const alive = await job.retry(SILENT, () => universe.alive("tserver"));
    for (const member of without(alive, ...record.members, ...record.leaving, ...record.retired)) {
        if (await job.retry(SILENT, () => hasJoined(job, universe, member))) {
            await job.changeRecord(entered(member));
        }
    }
}

/**
 * Members read certificates only at their start, and cannot connect to processes with certificates of another CA. The console needs no
 * certificate. So if a master says there that it leads, and yb-admin gets no answer, the master has another CA than this job.
 */
async function checkCertificates(job: Job, universe: Universe): Promise<void> {
    if (!(await universe.leader())) return;
    const what = "the masters do not answer yb-admin";
    if (await job.waitUpTo(LEADER_SECONDS, what, () => universe.list("master"))) return;
    if (!(await universe.leader())) return;
    const { name, namespace } = job.pod.cluster;
    throw new Refused(
        "a master leads, and does not take this job's certificates: those in the Secret were replaced after the members started. " +
            "Nothing was changed. Restart all members at once, which interrupts the service, then run pulumi up again: " +
            `kubectl --namespace ${namespace} delete pods --selector app.kubernetes.io/instance=${name},app.kubernetes.io/component=member`,
    );
}

/** A master that is not in the plan is a mistake. The procedure does not find it, because the record lists only tservers. */
async function checkMasters(job: Job, universe: Universe): Promise<void> {
    const listed = await job.retry("the masters have no leader", () => universe.list("master"));
    const other = listed.find(({ member }) => !universe.masters.includes(member));
    if (!other) return;
    throw new Refused(
        `master ${other.member} is not in the plan, and masters cannot be moved. Nothing was removed. Set quorum:zones back, or remove a master that was added by hand (yb-admin).`,
    );
}

/**
 * A running universe knows everything that the deleted record said, except the release that was finalized last. The record gets that from
 * the plan, if the plan names an older release than the running one. Otherwise the upgrade is finalized again, which changes nothing.
 */
async function findRunning(job: Job, universe: Universe): Promise<Formed | undefined> {
    if (!job.record.isRestored) return undefined;
    const { clusterId, release } = await identify(job, universe);
    const holders = await job.retry(SILENT, () => universe.alive("tserver"));
    const finalized = isOlder(job.plan.finalize, release) ? job.plan.finalize : "";
    return { clusterId, holders, changes: { series: release, finalized, isRestored: false } };
}

/** All masters form the universe together. There is no tserver yet. */
async function form(job: Job, universe: Universe): Promise<Formed> {
    await job.await("the masters have not formed a universe", async () => {
        await refuseForeignDisks(job);
        return without(universe.masters, ...(await universe.alive("master"))).length === 0;
    });
    const { clusterId, release } = await identify(job, universe);
    const { placement } = job.plan.own;
    await job.change("yb-admin modify_placement_info is not answered", () =>
        universe.admin(["modify_placement_info", placement, `${REPLICATION_FACTOR}`]),
    );
    job.log(`placement: ${placement}, ${REPLICATION_FACTOR} copies`);
    return { clusterId, holders: [], changes: { series: release, finalized: release } };
}

async function identify(job: Job, universe: Universe) {
    const { clusterId } = await job.retry("the masters have no universe", () =>
        universe.configuration(),
    );
    const release = await job.retry("the masters do not say their version", () =>
        universe.leadersRelease(),
    );
    return { clusterId, release };
}

async function refuseForeignDisks(job: Job): Promise<void> {
    const { found, mayAdopt } = await job.lookAtRecord();
    const members = Object.keys(found);
    if (members.length === 0 || mayAdopt) return;
    throw new Refused(
        `the disks of ${members.join(" ")} hold data of another cluster, and this one was never formed with them. ` +
            "Nothing of it was touched. To take that data over set quorum:adopt to true; otherwise remove it.",
    );
}

/**
 * After a restart, the masters may count a tserver as alive that has not started yet. So the tserver itself is asked, too: the record lets
 * members take old data over until all have started.
 */
async function hasJoined(job: Job, universe: Universe, member: string): Promise<boolean> {
    await refuseForeignDisks(job);
    return (await universe.runs(member)) && (await universe.find(member))?.isAlive === true;
}

async function mayLeave(job: Job, universe: Universe): Promise<void> {
    if (job.plan.members.length < REPLICATION_FACTOR) {
        throw new Refused(
            `fewer than ${REPLICATION_FACTOR} tservers would stay, and each tablet has ${REPLICATION_FACTOR} copies. Nothing was removed. Set quorum:replicas back, and run pulumi up.`,
        );
    }
    await job.await(
        "some tablets lack a copy, so none can be taken away (those of a member that died get another one after 15 minutes)",
        () => universe.isReplicated(),
    );
}
