// The procedure of every membership job: it forms the cluster once, lets each planned member join, and retires members that are no longer
// planned. It decides the order of these steps and writes the members' state into the record. The engine's verbs do the work on the
// database. Every step first checks the real state, so a job that died at any point can run again.
//
// test/simulation/membership runs it with admission and turns through thousands of histories. Jobs die at any point, two jobs run at once,
// members restart or lose their disks, copies of disks come back, the record is lost, and the API server does not answer.

import { podOf } from "../../plan/names";
import { Refused } from "../log";
import { isFormed, RECORD_FORMATS, union, without } from "../record";
import { announce, resume, settle } from "./epochs";
import { allowance, givenUpBy, isAllowed, isMajority, unlessRefused } from "./job";
import {
    claimed,
    comesBack,
    entered,
    formed,
    keepsClients,
    leaves,
    planned,
    retired,
    stays,
} from "./members";
import type { MembershipJob, MembershipVerbs } from "./verbs";

/** The time limit for deleting a claim, in seconds. */
const CLAIM_SECONDS = 60;
/** How long a leaving member may stay ready, in seconds. */
const UNREADY_SECONDS = 45;

export async function runMembership(job: MembershipJob, verbs: MembershipVerbs): Promise<void> {
    const { givenUp } = job.plan;
    const note = await noteUsedUp(job);
    await reachPlan(job, verbs).catch(async (error: unknown) => {
        if (error instanceof Refused) error.message += await adviseLastCopy(job, verbs);
        // A refusal may advise the very entry that was ignored.
        if (note && error instanceof Error) error.message += `. ${note}`;
        throw error;
    });
    if (givenUp.length > 0) await job.changeRecord({ usedUp: givenUp });
    job.log(`done: the members are ${job.plan.members.join(" ")}`);
}

async function reachPlan(job: MembershipJob, verbs: MembershipVerbs): Promise<void> {
    await verbs.prepare?.();
    await checkLeavers(job);
    await announce(job);
    await job.changeRecord(planned(job.plan.planned));
    if (verbs.servesWhileLeaving) await job.changeRecord(keepsClients(job.plan.members));
    // After an interrupted `pulumi destroy` the database is closed for writes. Members open it when the record no longer says so.
    await job.changeRecord({ closing: "", format: `${RECORD_FORMATS.current}` });
    await form(job, verbs);
    await openLastCopy(job, verbs);
    await verbs.gather?.();
    await takeBack(job, verbs);
    await join(job, verbs);
    await verbs.settle?.();
    await verbs.lead?.();
    await leave(job, verbs);
    await settle(job);
    await verbs.finish?.();
    await deleteForgotten(job);
}

/** A job also runs again with the same plan, as for a new release. An entry left in the configuration must not give up new writes. */
async function noteUsedUp(job: MembershipJob): Promise<string | undefined> {
    const record = await job.readRecord();
    const usedUp = record.usedUp.filter((member) => job.plan.givenUp.includes(member));
    if (record.usedUp.length > 0) await job.changeRecord({ usedUp });
    if (usedUp.length === 0) return undefined;
    const note = `${allowance("failover", ...usedUp)} was for an earlier update, and is ignored. To use it again, first run pulumi up without it.`;
    job.log(note);
    return note;
}

/**
 * Refuses to retire half of the members or more. The change rules of the Pulumi program compare two configurations. This compares the plan
 * with the members that exist.
 */
export async function checkLeavers(job: MembershipJob): Promise<void> {
    const { members } = await job.readRecord();
    const leaving = without(members, ...job.plan.members);
    if (leaving.length === 0 || isMajority(members.length - leaving.length, members.length)) return;
    if (isAllowed(job.plan.mayLeave, ...leaving)) return;
    throw new Refused(
        `${leaving.length} of the cluster's ${members.length} members are not in the plan (${leaving.join(" ")}): half or more would leave at once. ` +
            `Nothing was removed. If that is meant: ${allowance("majorityLeaves", ...leaving)}.`,
    );
}

async function form(job: MembershipJob, verbs: MembershipVerbs): Promise<void> {
    await releaseForming(job);
    const record = await job.readRecord();
    if (isFormed(record)) {
        job.log(`the cluster was formed before: ${record.clusterId}`);
        return;
    }
    const running = record.forming === "" && (await verbs.findRunning());
    if (running) {
        await job.step(
            `the cluster ${running.clusterId} exists already, but its record is empty: the record gets the members ${running.holders.join(" ")}`,
        );
        await job.changeRecord(formed(await resume(job, running)));
        return checkLeavers(job);
    }
    const { forming } = await job.changeRecord(claimed(job.plan.forms));
    if (forming !== "") {
        await job.step(`form the cluster on ${forming}`);
        const made = await verbs.form(forming);
        await job.changeRecord(formed(await resume(job, made, !job.plan.adopt)));
    }
    job.log(`the cluster has formed; its ID is ${job.record.clusterId}`);
}

/**
 * Lets another member form the cluster. The first update may have chosen one in a zone without nodes. If that member is no longer planned,
 * and its pod never had a node, it has formed nothing and stays closed.
 */
async function releaseForming(job: MembershipJob): Promise<void> {
    await job.retry(
        "the pod of the member that forms the cluster cannot be looked at",
        async () => {
            const record = await job.lookAtRecord();
            const { forming } = record;
            if (forming === "" || record.clusterId !== "" || record.planned.includes(forming))
                return;
            const pod = await readPod(job, forming);
            // If this write fails, the pod is looked at again: it may have got a node by then.
            if (pod && !pod.spec.nodeName) await job.pod.records.write(record, { forming: "" });
        },
    );
}

/** Whether a leaving member may have the only data: no other member shows that it has any. */
const mayHaveLastCopy = async (job: MembershipJob, verbs: MembershipVerbs): Promise<boolean> =>
    verbs.leavesWithData === true &&
    job.record.leaving.length > 0 &&
    job.record.members.length > 0 &&
    !(await someHoldsData(job, verbs));

/**
 * Lets a leaving member stay with its data, after all others have lost theirs. It is closed since its last restart, and neither the record
 * nor a disk says whether the others accepted writes after that. So a person must name it as the primary, and give the others up. To the
 * engine it is then a member that was down, and the engine's own rules for a failover apply.
 */
async function openLastCopy(job: MembershipJob, verbs: MembershipVerbs): Promise<void> {
    const { primary } = job.plan;
    const { leaving, members } = job.record;
    if (!leaving.includes(primary) || !isAllowed(givenUpBy(job), ...members)) return;
    if (!(await mayHaveLastCopy(job, verbs))) return;
    await job.step(
        `${primary} was to leave, and stays with its data: what only ${members.join(" ")} had is lost`,
    );
    await job.changeRecord(stays(primary));
}

/** The sentence about {@link openLastCopy} for a refusal; empty if it cannot help. Each engine refuses in its own way when it has no data. */
async function adviseLastCopy(job: MembershipJob, verbs: MembershipVerbs): Promise<string> {
    if (!(await mayHaveLastCopy(job, verbs).catch(() => false))) return "";
    const { leaving, members } = job.record;
    return (
        ` If the data of ${members.join(" and ")} is lost for good, ${leaving.join(" or ")} has the last copy, without the writes since it was closed. ` +
        `To go on with that copy, plan that member again, name it as quorum:primary, and set ${allowance("failover", ...members)}.`
    );
}

/** Handles members that were to leave, or have left, and are planned again. */
async function takeBack(job: MembershipJob, verbs: MembershipVerbs): Promise<void> {
    const record = await job.readRecord();
    for (const member of job.plan.members) {
        const isLeaving = record.leaving.includes(member);
        const takesPart = () => verbs.takesPart(member);
        if (
            isLeaving &&
            (await job.retry(`it is unknown whether ${member} takes part`, takesPart))
        ) {
            job.log(`${member} was to leave, and stays`);
            await job.changeRecord(stays(member));
        } else if (isLeaving || record.retired.includes(member)) {
            await job.await(
                `no member takes part, and the disk of ${member} may be the last one that has the data: it is not emptied`,
                () => someHoldsData(job, verbs),
            );
            job.log(`${member} was retired: it comes back with an empty disk`);
            // An earlier job may have deleted the claim, which Kubernetes removes together with the pod. So the pod must go before new data
            // is stored.
            await job.change(`the pod of ${member} cannot be restarted`, () =>
                restartPod(job, member),
            );
            await job.changeRecord(comesBack(member));
        }
    }
}

type Holding = Pick<MembershipVerbs, "hasJoined" | "holdsData" | "progress">;

const holdsData = (verbs: Holding, member: string): Promise<boolean> =>
    verbs.holdsData ? verbs.holdsData(member) : verbs.hasJoined(member);

async function someHoldsData(job: MembershipJob, verbs: MembershipVerbs): Promise<boolean> {
    for (const member of job.record.members) {
        if (await holdsData(verbs, member).catch(unlessRefused)) return true;
    }
    return false;
}

async function join(job: MembershipJob, verbs: MembershipVerbs): Promise<void> {
    for (const member of job.plan.members) {
        await job.await(
            `${member} does not take part`,
            () => verbs.hasJoined(member),
            async () => verbs.progress?.(member),
        );
        await job.changeRecord(entered(member));
        job.log(`${member} is part of the cluster`);
    }
}

/** Waits until all members that stay have their data. One may have lost its disk since it joined, and a leaving member may have the last copy. */
export async function awaitStayers(job: MembershipJob, verbs: Holding): Promise<void> {
    for (const member of job.plan.members) {
        await job.await(
            `${member} does not take part any more`,
            () => holdsData(verbs, member),
            async () => verbs.progress?.(member),
        );
    }
}

/** All leaving members are moved away together, so that no data moves from one of them to another. */
async function leave(job: MembershipJob, verbs: MembershipVerbs): Promise<void> {
    const record = await job.readRecord();
    const listed = await job.retry("the database does not list its members", () => verbs.listed());
    const leaving = without(union(record.leaving, record.members, listed), ...job.plan.members);
    if (leaving.length === 0) return;
    await job.step(`retire ${leaving.join(" ")}`);
    await verbs.mayLeave?.(leaving);
    if (verbs.servesWhileLeaving) await turnClientsAway(job, leaving);
    await verbs.moveAway?.(leaving);
    for (const member of leaving) await retire(job, verbs, member);
}

/** Resolves when no Service leads to these members. A member whose agent is away leaves all the same. */
async function turnClientsAway(job: MembershipJob, members: readonly string[]): Promise<void> {
    await job.changeRecord(({ draining }) => ({ draining: union(draining, members) }));
    for (const member of members) {
        await job.waitUpTo(UNREADY_SECONDS, `${member} still gets new clients`, async () => {
            const conditions = (await readPod(job, member))?.status?.conditions ?? [];
            return !conditions.some(({ type, status }) => type === "Ready" && status === "True");
        });
    }
}

/** The job may delete pods, but not read them. A dry run of the deletion returns the pod. */
const readPod = ({ pod }: MembershipJob, member: string) =>
    pod.kubernetesOf(member).delete("pods", podOf(member), { isDryRun: true });

async function retire(job: MembershipJob, verbs: MembershipVerbs, member: string): Promise<void> {
    await job.changeRecord(leaves(member));
    await awaitStayers(job, verbs);
    // This is also done to a member that seems to be out: it may be starting, and have read the record before this change.
    await job.change(`${member} cannot be told to leave`, () =>
        verbs.shutOut ? verbs.shutOut(member) : restartPod(job, member),
    );
    await job.await(`${member} still takes part`, () => verbs.isOut(member));
    await verbs.forget?.(member);
    await awaitStayers(job, verbs);
    if (job.plan.deletesClaims) await deleteClaim(job, member);
    await job.changeRecord(retired(member));
    job.log(`${member} is retired: the data is on ${job.plan.members.join(" ")}`);
}

/** Deletes a member's pod. Its StatefulSet creates the next one. */
export async function restartPod({ pod }: MembershipJob, member: string): Promise<void> {
    await pod.kubernetesOf(member).delete("pods", podOf(member));
}

/** Without this, a later stack would take the data of a retired member over. */
export async function deleteClaim(job: MembershipJob, member: string): Promise<void> {
    const { pod } = job;
    const isDeleted = await job.waitUpTo(
        CLAIM_SECONDS,
        `claim ${member} cannot be deleted`,
        async () => {
            // A newer job may have admitted the member again.
            await job.lookAtRecord();
            await pod.kubernetesOf(member).delete("persistentvolumeclaims", member);
            return true;
        },
    );
    if (isDeleted) {
        job.log(`claim ${member} is deleted as soon as its pod is gone`);
        return;
    }
    throw new Refused(
        `claim ${member} could not be deleted, and a later stack would take its data over. Delete it, and run pulumi up again: ` +
            `kubectl --namespace ${pod.cluster.namespace} delete persistentvolumeclaim ${member} --wait=false`,
    );
}

/** Deletes StatefulSets that a killed update has created and that Pulumi may not know. Their pods would keep deleted claims in use. */
async function deleteForgotten(job: MembershipJob): Promise<void> {
    for (const member of job.plan.forgotten) {
        await job.change(`StatefulSet ${member} cannot be deleted`, () =>
            job.pod.kubernetesOf(member).delete("statefulsets", member),
        );
        job.log(`StatefulSet ${member} is deleted: an update that was killed had made it`);
    }
}

/** How long a job waits for a full disk to have room, in seconds. After a disk has grown, its agent notices that at its next check. */
const ROOM_SECONDS = 30;

/** Refuses if the disk of a member that is to lead stays full. */
export async function awaitRoom(job: MembershipJob, member: string): Promise<void> {
    const hasRoom = async () => !(await job.lookAtRecord()).full.includes(member);
    if (await job.waitUpTo(ROOM_SECONDS, `the disk of ${member} is full`, hasRoom)) return;
    throw new Refused(
        `the disk of ${member} is full: it cannot lead. Give it room (quorum:storage.size), or let another member lead (quorum:primary).`,
    );
}
