// Data that is on the members' disks before the record has a cluster. It is taken over from an earlier stack (quorum:adopt), or its record
// was lost, which Pulumi notices (objects/record.ts). The disks' stamps say who must answer (../stamp.ts), whatever the plan says.

import { Refused } from "../log";
import { type ClusterRecord, without } from "../record";
import { isCopy, isOutdated, membersOf, newestEpoch, stampIn, trustCommand } from "../stamp";
import { allowance, givenUpBy, isAllowed, isMajority, type What } from "./job";
import type { Formed, MembershipJob } from "./verbs";

/** How long the job waits for the last members to report what is on their disks, in seconds. Most have done so by then. */
const ANSWER_SECONDS = 10;

export const COPIES = 'docs/day-2.md, "Copies of disks"';

export const mayHaveData = ({ plan, record }: MembershipJob): boolean =>
    plan.adopt || record.wasFormed;

/** What the members have said about their data. */
export interface Answers {
    readonly answered: readonly string[];
    /** Those with data of the cluster. */
    readonly holders: readonly string[];
}

export interface Counted {
    /** The holders whose disks count. Together they have every acknowledged write that was not given up. */
    readonly counted: readonly string[];
}

/** The disks that count, or a clause that says why they are too few. Without any stamp, all holders count. */
export function countDisks(job: MembershipJob, { answered, holders }: Answers): Counted | string {
    const { record, plan } = job;
    const epoch = newestEpoch(record, holders);
    if (!epoch) return { counted: holders };
    const stampOf = (member: string) => stampIn(epoch, record.disks[member]);
    const isCopied = (member: string) =>
        Boolean(stampOf(member)) && isCopy(record, record.disks[member]!);
    const all = membersOf(epoch);
    const needed = without(all, ...givenUpBy(job));
    const leftOut = without(needed, ...plan.members);
    const giveUp = (members: string[]) =>
        `give up the writes that only they have: ${allowance("failover", ...givenUpBy(job), ...members)}`;
    if (leftOut.length > 0) {
        return (
            `the disks say that ${leftOut.join(" and ")} may have the newest writes, and the plan leaves that out. ` +
            `Plan all of ${all.join(" ")} (quorum:zones, quorum:replicas), and remove members afterwards. Or ${giveUp(leftOut)}`
        );
    }
    const current = all.filter((member) => {
        const stamp = stampOf(member);
        return holders.includes(member) && !(stamp && isOutdated(epoch, stamp));
    });
    if (current.length === 0)
        return `no disk has current data: ${holders.join(" ")} was retired or given up, and the cluster has gone on with ${all.join(" ")}. Bring their disks back`;
    const allHaveAnswered = without(needed, ...answered).length === 0;
    const copies = current.filter(isCopied);
    const counted = without(current, ...copies);
    // A copy may also be exact, and have the only newest writes.
    const doubtful = counted.length === 0 ? copies : without(copies, ...givenUpBy(job));
    if (doubtful.length > 0) {
        return (
            `a copy of a disk may lack acknowledged writes, and these members have one: ${doubtful.join(" ")} (${COPIES}). Bring the originals back. ` +
            `Or let each copy count, the newest one first: ${trustCommand(job.pod.cluster.namespace, "MEMBER")} . Then run the update again` +
            (counted.length === 0 ? "" : `. Or ${giveUp(doubtful)}`)
        );
    }
    // These disks would have stored a newer epoch, if one had begun with their consent.
    const witnesses = all.filter(
        (member) =>
            answered.includes(member) &&
            (stampOf(member) ? !isCopied(member) : holders.includes(member)),
    );
    const missing = without(needed, ...witnesses);
    const isRestEmpty = allHaveAnswered && counted.length === current.length;
    const isEnough =
        missing.length === 0 ||
        (epoch.isSettled &&
            (isMajority(counted.length, all.length) ||
                (isRestEmpty && witnesses.length * 2 >= all.length)));
    if (isEnough) return { counted };
    const stateOf = (member: string) =>
        !answered.includes(member)
            ? "does not answer"
            : isCopied(member)
              ? "has a copy of its disk"
              : "has an empty disk";
    return (
        `too few disks of ${all.join(" ")} are here: ${missing.map((member) => `${member} ${stateOf(member)}`).join(", ")}. ` +
        `Bring their own disks back (${COPIES}), or ${giveUp(missing)}`
    );
}

/**
 * Repeats `look` until enough disks count. It resolves to `undefined` while the engine itself lacks answers.
 *
 * @throws Refused if all planned members have answered, and that is not enough.
 */
export async function awaitEnough<Seen extends Answers>(
    job: MembershipJob,
    what: string,
    look: () => Promise<Seen | undefined>,
): Promise<Seen & Counted> {
    let lack: string | undefined;
    const waiting: What = () => (lack === undefined ? what : `${lack}. That has not changed`);
    return job.await(waiting, async () => {
        const seen = await look();
        if (!seen) return undefined;
        await awaitAnswers(job, seen.holders);
        const count = countDisks(job, seen);
        if (typeof count !== "string") return { ...seen, ...count };
        lack = count;
        if (without(job.plan.members, ...seen.answered).length === 0) throw new Refused(`${lack}.`);
        return undefined;
    });
}

/** Waits until these members' agents have said whether their disks have stamps. Agents of earlier releases never do, and have none. */
export async function awaitAnswers(job: MembershipJob, members: readonly string[]): Promise<void> {
    const haveSaid = ({ disks }: ClusterRecord) => members.every((member) => member in disks);
    await job.changeRecord((record) => (record.clusterId === "" ? { isAdopting: true } : {}));
    await job.waitUpTo(ANSWER_SECONDS, "not every member has shown the stamp of its disk", () =>
        job.lookAtRecord().then(haveSaid),
    );
}

/**
 * Finds the cluster whose data the members have reported (agent/admission.ts). All members are asked before a cluster is formed, for two
 * reasons. A member that lost its disk must not form a new cluster while others have the data. And the data of a single member may be
 * incomplete.
 */
export async function findOnDisks(job: MembershipJob): Promise<Formed | undefined> {
    const { members } = job.plan;
    await job.readRecord();
    if (!mayHaveData(job)) return undefined;
    await job.changeRecord({ isAdopting: true });
    const look = async () => {
        const record = await job.lookAtRecord();
        const holders = holdersIn(record, members);
        const answered = members.filter((member) => member in record.found);
        const isMost =
            isMajority(holders.length, members.length) || answered.length === members.length;
        const clusterId = holders[0] && record.found[holders[0]];
        return isMost || newestEpoch(record, holders)
            ? { clusterId, holders, answered }
            : undefined;
    };
    const what = "a cluster exists already, and most members have not reported its data yet";
    await awaitEnough(job, what, look);
    await job.waitUpTo(
        ANSWER_SECONDS,
        "not every member has reported what is on its disk",
        async () => {
            const { found } = await job.lookAtRecord();
            return members.every((member) => member in found);
        },
    );
    const { clusterId, counted } = await awaitEnough(job, what, look);
    if (clusterId) return { clusterId, holders: counted };
    refuseToStartEmpty(job);
    return undefined;
}

/** For a job that has found no data. If there was a cluster, members that the plan lacks may have it. */
export function refuseToStartEmpty(job: MembershipJob): void {
    const { members } = job.plan;
    if (!mayHaveData(job) || isAllowed(givenUpBy(job), ...members)) return;
    throw new Refused(
        `a cluster was here before, and the disks of ${members.join(" ")} are empty. Plan the members that have its data (quorum:zones, quorum:replicas). ` +
            `To form a new, empty cluster instead: ${allowance("failover", ...members)}.`,
    );
}

/** The members that have reported data. Refuses if that is the data of several clusters. */
function holdersIn({ found }: ClusterRecord, members: readonly string[]): string[] {
    const holders = members.filter((member) => found[member]);
    const other = holders.findIndex((member) => found[member] !== found[holders[0]!]);
    if (other === -1) return holders;
    throw new Refused(
        `${holders.slice(0, other).join(" ")} have data of cluster ${found[holders[0]!]!}, and ${holders[other]!} has that of ${found[holders[other]!]!}. ` +
            "Remove the data that is not wanted from the disks.",
    );
}

/** Announces that the data of an earlier stack is taken over, or refuses without quorum:adopt. */
export async function refuseUnlessAdopted(
    job: MembershipJob,
    member: string,
    clusterId: string,
): Promise<void> {
    if (!job.plan.adopt) {
        throw new Refused(
            `${member} holds data of cluster ${clusterId}, and this cluster was never formed. To take that data over set quorum:adopt to true.`,
        );
    }
    await job.step(`take over cluster ${clusterId}, the data of an earlier stack`);
}
