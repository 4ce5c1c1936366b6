// The part of the cluster record that decides who leads PostgreSQL, and the changes that begin and end a term. README.md has the protocol.

import { without } from "../../../../pod/record";
import { compare, continued, type History, type Position } from "./history";
import { type CommitRule, cover, neededAmong, withRule } from "./rules";

export interface Leadership {
    /** No disk has a higher term. */
    readonly term: number;
    readonly primary: string;
    readonly history: History;
    /** Each acknowledged write is where one of these rules says. The primary uses the last one, and never a rule that is not here. */
    readonly rules: readonly CommitRule[];
    /** Whether the write Service leads to the primary. */
    readonly isServing: boolean;
    /** The members that do not hear the primary. */
    readonly suspecting: readonly string[];
    /** Member -> its position since it has left the term. `undefined` while there is no election. */
    readonly votes: Readonly<Record<string, Position>> | undefined;
    /** The members that wait for a rewind or a copy, or get one. */
    readonly rebuilding: readonly string[];
}

/**
 * - `quorum`: a commit waits for a majority.
 * - `preferred`: the same, but a primary without replicas records that it is alone, and goes on. No other member can then be elected.
 * - `async`: a commit does not wait, and a failover may lose it.
 */
export type Durability = "quorum" | "preferred" | "async";

/** What the decisions read in the cluster record. The membership job writes all of it except the leadership. */
export interface ClusterState {
    readonly leadership: Leadership;
    readonly members: readonly string[];
    /** Those of the members that are to leave. */
    readonly leaving: readonly string[];
    readonly durability: Durability;
    /** The member to which the primary is to hand over. */
    readonly successor: string | undefined;
}

/** The value in a new record. The first member with data finds its term too low, and begins {@link electionAmong} all members. */
export const NO_LEADERSHIP: Leadership = {
    ...{ term: 0, primary: "", history: [], rules: [], isServing: false },
    ...{ suspecting: [], votes: undefined, rebuilding: [] },
};

export const staying = ({ members, leaving }: ClusterState): string[] =>
    without(members, ...leaving);

/** Whether an election may depend on this member's data. Only otherwise may that data be changed in place, or deleted. */
export const dependsOn = ({ rules, votes = {} }: Leadership, member: string): boolean =>
    member in votes ||
    rules.some(({ primary, confirmers }) => primary === member || confirmers.includes(member));

/** Ends the term. No write takes that back: some members may have left the term already. */
export const withElection = (leadership: Leadership): Leadership => ({
    ...leadership,
    isServing: false,
    votes: {},
});

/** An election that needs the votes of all these members, and of no other: without rules, or to give up the writes of lost members. */
export const electionAmong = (members: readonly string[], leadership: Leadership): Leadership => ({
    ...withElection(leadership),
    rules: members.map((primary) => ({ primary, confirmers: [], needed: 0, isAsync: false })),
});

/** Adds a vote. The last one that is needed also elects the member with the newest log. */
export function withVote(state: ClusterState, member: string, position: Position): Leadership {
    const { leadership } = state;
    const votes = { ...leadership.votes, [member]: position };
    const voters = Object.keys(votes);
    if (!cover(voters, leadership.rules)) return { ...leadership, votes };
    const stays = (name: string) => Number(staying(state).includes(name));
    const [winner] = voters.toSorted(
        (one, other) => compare(votes[other]!, votes[one]!) || stays(other) - stays(one),
    ) as [string];
    return nextTerm(state, winner, votes[winner]!, voters);
}

/**
 * Begins a term. The earlier rules stay until its primary has seen the new one hold.
 *
 * @param present the members that can follow at once. Others become confirmers when they do, so that they can be rewound before.
 */
export function nextTerm(
    state: ClusterState,
    primary: string,
    position: Position,
    present: readonly string[],
): Leadership {
    const { leadership, durability } = state;
    const [term, members] = [leadership.term + 1, staying(state)];
    const rule = {
        primary,
        confirmers: members.filter((name) => name !== primary && present.includes(name)).sort(),
        // Only the primary itself records that it is alone. It may have lost its disk since its vote, and no election could end then.
        needed: Math.max(1, neededAmong(members)),
        isAsync: durability === "async",
    };
    const [history, rules] = [continued(position, term), withRule(leadership.rules, rule)];
    return { ...NO_LEADERSHIP, term, primary, history, rules };
}
