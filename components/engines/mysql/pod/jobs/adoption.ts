// The data of an earlier stack (quorum:adopt): when it can be taken over, which members keep it, and which of them leads.

import { type Answers, awaitEnough } from "../../../../pod/jobs/adoption";
import { allowance, givenUpBy, isAllowed, isMajority } from "../../../../pod/jobs/job";
import { Refused } from "../../../../pod/log";
import { union, without } from "../../../../pod/record";
import type { Server } from "../state";
import { includes, isClosed, lastMark } from "../transactions";
import { type Context, isGivenUp, type Running } from "./replication";

export interface Adoptable extends Answers {
    readonly clusterId: string;
    /** The members that have answered with data. */
    readonly states: ReadonlyMap<string, Server>;
    /** If the earlier stack has closed its database (../marks.ts): the members with its last mark, which have everything. */
    readonly complete: readonly string[] | undefined;
}

export const ifLost = ({ job }: Context): string =>
    job.plan.adopt
        ? ` (a missing member may have rows that the others lack; if it is lost for good: ${allowance("failover", "MEMBER")})`
        : "";

/**
 * The data of an earlier stack, if it can be taken over now. Without the mark of a closed database, every member must answer that is not
 * given up. An interrupted job may already have chosen a leader (`bootstrap`); then that member's answer is enough.
 */
export async function findAdoptable(context: Context): Promise<Adoptable | undefined> {
    const { job, servers } = context;
    const { adopt, members } = job.plan;
    if (!adopt) return undefined;
    const answers = await servers.statesOf(members);
    const silent = without(members, ...answers.keys());
    const states = new Map([...answers].filter(([, { cluster }]) => cluster !== ""));
    const [first] = states.values();
    const complete = withLastMark(context, states, silent.length);
    const isEnough =
        silent.length === 0 ||
        complete !== undefined ||
        answers.has(job.record.bootstrap) ||
        isAllowed(givenUpBy(job), ...silent);
    if (!first || !isEnough) return undefined;
    const clusterId = first.cluster;
    const holders = [...states.keys()].filter((each) => states.get(each)!.cluster === clusterId);
    return { clusterId, states, complete, holders, answered: [...answers.keys()] };
}

/**
 * Waits until the stamps agree, too. Disks that do not count are left out: a group uses the numbers of lost transactions again, so no
 * comparison finds them.
 */
export async function awaitAdoptable(context: Context): Promise<Adoptable> {
    const what = `not every member answers${ifLost(context)}`;
    const found = await awaitEnough(context.job, what, () => findAdoptable(context));
    const outdated = without(found.holders, ...found.counted);
    const states = new Map([...found.states].filter(([member]) => !outdated.includes(member)));
    const complete = found.complete && without(found.complete, ...outdated);
    return { ...found, states, complete: complete?.length ? complete : undefined };
}

/**
 * A member that was away when the database was opened again still has an old closing mark. So more than half of the members that may have
 * data must have the newest mark.
 */
function withLastMark(
    context: Context,
    states: Adoptable["states"],
    silent: number,
): string[] | undefined {
    const counted = [...states].filter(([member]) => !isGivenUp(context, member));
    const newest = Math.max(0, ...counted.map(([, { executed }]) => lastMark(executed)));
    const marked = counted
        .filter(([, { executed }]) => lastMark(executed) === newest && isClosed(executed))
        .map(([member]) => member);
    return isMajority(marked.length, states.size + silent) ? marked : undefined;
}

/** Of members with the same transactions, `first` leads, or else the first in the plan. Refuses if the choice would lose transactions. */
export function chooseLeader(
    context: Context,
    { clusterId, states, complete }: Adoptable,
    first: string,
): Pick<Running, "leader" | "holders"> {
    for (const [member, { cluster }] of states) {
        if (cluster === clusterId) continue;
        throw new Refused(
            `${member} holds data of cluster ${cluster}, and another one that of ${clusterId}. Remove the data that is not wanted from the disks.`,
        );
    }
    const all = union([first], [...states.keys()]).filter((member) => states.has(member));
    // The others are copied again: they may have transactions that were given up. A group uses the numbers of those again, so no comparison
    // finds them.
    const trusted = all.filter(
        (member) => !isGivenUp(context, member) && (complete?.includes(member) ?? true),
    );
    const holders = trusted.length > 0 ? trusted : all;
    const hasAllOf = (one: string, other: string) =>
        includes(states.get(one)!.held, states.get(other)!.held);
    const leader = holders.reduce((best, member) =>
        hasAllOf(member, best) && !hasAllOf(best, member) ? member : best,
    );
    for (const member of all.filter((other) => !hasAllOf(leader, other))) {
        if (!isGivenUp(context, member)) {
            throw new Refused(
                `${leader} and ${member} each have transactions that the other lacks. One of them probably missed a failover. ` +
                    `Compare their data, and give up the transactions of one: ${allowance("failover", "MEMBER")}`,
            );
        }
        if (hasAllOf(member, leader)) {
            throw new Refused(
                `${member} is given up, but it answers and has more transactions than ${leader}. To keep them, take it out of ` +
                    "quorum:allowChanges. If the others went on without it in an earlier failover, its data is outdated: empty its disk.",
            );
        }
    }
    return { leader, holders };
}
