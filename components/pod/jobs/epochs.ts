// The epochs of a cluster (../stamp.ts). The job begins one before members join, leave or are given up, and waits until a majority of the
// disks has stored it. So every later majority knows of the change, also without the record.

import { isDeepStrictEqual } from "node:util";
import { Refused } from "../log";
import { type ClusterRecord, isFormed, union, without } from "../record";
import { type Epoch, isOutdated, membersOf, newestEpoch, stampIn } from "../stamp";
import { awaitAnswers, COPIES, mayHaveData } from "./adoption";
import { allowance, givenUpBy } from "./job";
import type { Formed, MembershipJob } from "./verbs";

/** How long the job waits for members that may leave although they are a majority, in seconds. An agent that runs needs five. */
const LEAVER_SECONDS = 20;

interface Change {
    readonly members: readonly string[];
    /** Members whose present data must not be used again. */
    readonly outdated?: readonly string[];
    /** Default: an epoch stays settled if nothing changes. */
    readonly isSettled?: boolean;
}

const numberAfter = ({ pod }: MembershipJob, previous: Epoch | undefined): number =>
    Math.max((previous?.number ?? 0) + 1, Math.floor(pod.clock.date() / 1000));

/** The previous epoch itself if nothing changes. The first one has no number for any member, so it takes all disks as they are. */
function next(
    job: MembershipJob,
    cluster: string,
    previous: Epoch | undefined,
    change: Change,
): Epoch {
    const number = numberAfter(job, previous);
    const sinceOf = (member: string) =>
        change.outdated?.includes(member)
            ? number
            : previous
              ? (previous.members[member] ?? number)
              : 0;
    const members = Object.fromEntries(
        change.members.toSorted().map((each) => [each, sinceOf(each)]),
    );
    const isSame = isDeepStrictEqual(members, previous?.members);
    const isSettled = change.isSettled ?? (isSame && previous!.isSettled);
    return isSame && isSettled === previous?.isSettled
        ? previous
        : { cluster: previous?.cluster ?? cluster, number, members, isSettled };
}

const presentIn = ({ members, leaving }: ClusterRecord): string[] => union(members, leaving);

/** Begins an epoch with the present and the planned members, unless they are the same. It must be stored before the plan admits a member. */
export async function announce(job: MembershipJob): Promise<void> {
    const { members, planned } = job.plan;
    if (!isFormed(await job.readRecord())) return;
    const record = await job.changeRecord((now) => {
        const all = union(membersOf(now.epoch), presentIn(now), members);
        const change = { members: all, ...(all.length > members.length && { isSettled: false }) };
        return { epoch: next(job, now.clusterId, now.epoch, change) };
    });
    if (record.planned.join() !== planned.join()) await awaitStored(job, presentIn(record));
}

/**
 * Makes the data of these members outdated. It must be stored before the others accept writes without them. That cannot be taken back, so
 * a first epoch, which changes nothing, shows that enough disks can store it.
 */
export async function giveUpDisks(job: MembershipJob, outdated: readonly string[]): Promise<void> {
    const begin = (change: Partial<Change>) =>
        job.changeRecord(({ clusterId, epoch }) => {
            const made = next(job, clusterId, epoch, { members: membersOf(epoch), ...change });
            return { epoch: { ...made, number: numberAfter(job, epoch) } };
        });
    await awaitStored(job, presentIn(await begin({})));
    const state = `the disk of ${outdated.join(" and ")} no longer counts (${COPIES})`;
    await awaitStored(job, presentIn(await begin({ outdated })), state);
}

/** Runs when exactly the planned members are left. */
export async function settle(job: MembershipJob): Promise<void> {
    const { members } = job.plan;
    const ofMembers = <T>(all: Readonly<Record<string, T>>) =>
        Object.fromEntries(Object.entries(all).filter(([member]) => members.includes(member)));
    await job.changeRecord(({ clusterId, epoch, disks, volumes }) => ({
        epoch: next(job, clusterId, epoch, { members, isSettled: true }),
        disks: ofMembers(disks),
        volumes: ofMembers(volumes),
    }));
    await awaitStored(job, members);
}

/**
 * Gives the record an epoch for a cluster that was formed or found: the newest one on the disks, with the planned members. Resolves to
 * that cluster without the holders of outdated data.
 *
 * @param isNew the cluster was formed just now, so a stamp can only be a leftover.
 */
export async function resume(job: MembershipJob, found: Formed, isNew = false): Promise<Formed> {
    if (mayHaveData(job)) await awaitAnswers(job, found.holders);
    let [holders, earlier] = [found.holders, [] as string[]];
    await job.changeRecord((record) => {
        // Another run of this job was faster.
        if (isFormed(record)) return {};
        const newest = isNew ? undefined : newestEpoch(record, found.holders);
        holders = found.holders.filter((member) => {
            const stamp = newest && stampIn(newest, record.disks[member]);
            return !stamp || !isOutdated(newest, stamp);
        });
        if (holders.length === 0 && found.holders.length > 0) {
            throw new Refused(
                `${found.holders.join(" ")} can only have outdated data: the cluster has gone on with ${membersOf(newest).join(" ")}. Plan these members.`,
            );
        }
        earlier = membersOf(newest);
        const outdated = without(givenUpBy(job), ...holders);
        const members = union(without(earlier, ...outdated), holders, job.plan.members);
        // A holder that is unknown here runs with an agent that has not answered.
        const known = Object.fromEntries(holders.map((member) => [member, 0]));
        const previous = newest && { ...newest, members: { ...known, ...newest.members } };
        // The holders may be fewer than the members, and go on with a majority of their own.
        const epoch = next(job, found.clusterId, previous, { members, outdated, isSettled: false });
        // A newer number overrules a change that an earlier job has begun, and that only silent members have stored.
        return { epoch: { ...epoch, number: numberAfter(job, epoch) } };
    });
    if (!isNew && mayHaveData(job) && earlier.length === 0)
        job.log("these disks have no stamps, so they cannot say whether a member is missing");
    await awaitStored(job, earlier);
    return { ...found, holders };
}

/** Waits for a majority of these members. Members that are given up, and those without a stamp, cannot be waited for. */
async function awaitStored(
    job: MembershipJob,
    members: readonly string[],
    state = "nothing has happened",
): Promise<void> {
    let awaited: string[] = [];
    const isStored = async (excused: readonly string[]) => {
        const { epoch, disks } = await job.lookAtRecord();
        const numberOf = (member: string) => epoch && stampIn(epoch, disks[member])?.epoch.number;
        const stored = members.filter((member) => (numberOf(member) ?? 0) >= (epoch?.number ?? 0));
        awaited = without(members.filter(numberOf), ...stored, ...excused);
        return awaited.length === 0 || stored.length * 2 > members.length;
    };
    const what = () =>
        `the disks of too few members have stored the change of members, not ${awaited.join(" ")}. ` +
        `Get their pods running, with room on their disks. If they are lost for good, set ${allowance("failover", ...givenUpBy(job), ...awaited)}: ${state}`;
    const leavers = without(job.plan.mayLeave, ...job.plan.members);
    if (leavers.length > 0)
        await job.waitUpTo(LEAVER_SECONDS, what, () => isStored(givenUpBy(job)));
    await job.await(what, () => isStored([...givenUpBy(job), ...leavers]));
}
