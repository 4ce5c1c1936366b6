// The configuration of a replica set, and its changes as pure functions. A reconfiguration may change one vote at most
// (https://www.mongodb.com/docs/v8.0/reference/command/replSetReconfig/).
//
// Every voter has priority 1. A member with a higher one calls an election after each of its restarts. On a busy node it often loses that
// election, and then nobody leads for 10 s [measured: 8.0.23, 5 of 10 elections].
//
// An administrator may hide or delay a member, or lower its priority. No change here takes that back.

import { memberAt } from "../../../pod/pod";
import { without } from "../../../pod/record";
import { MAX_VOTERS, type PlannedMember, PORT } from "./plans";

export interface SetMember {
    readonly _id: number;
    /** The host and port. */
    readonly host: string;
    readonly votes: number;
    readonly priority: number;
    readonly hidden?: boolean;
    readonly secondaryDelaySecs?: number;
    readonly tags?: Readonly<Partial<Record<string, string>>>;
    /** Drivers that connect by the name `outside` are told the other members' names of that horizon. */
    readonly horizons?: { readonly outside: string } | undefined;
}

export interface SetConfig {
    readonly version: number;
    readonly members: readonly SetMember[];
    readonly settings: { readonly replicaSetId: { toString(): string } };
}

/** One reconfiguration. */
interface Step {
    /** A line for the log. */
    readonly text: string;
    readonly members: readonly SetMember[];
}

/** Works out the next step from the present members and the primary's name; `undefined` when nothing has to change. */
export type Change = (members: readonly SetMember[], primary: string) => Step | undefined;

/** The tag with the priority of a member that has given up its vote while it copies the data. The set keeps it, because the disk may be lost again. */
export const OWED = "owedPriority";

export const nameOf = ({ host }: SetMember): string => memberAt(host);

export const votersIn = (members: readonly SetMember[]): SetMember[] =>
    members.filter(({ votes }) => votes > 0);

const find = (members: readonly SetMember[], member: string) =>
    members.find((each) => nameOf(each) === member);

const isOwed = (member: SetMember | undefined): boolean => member?.tags?.[OWED] !== undefined;

/** The server allows these members no priority. */
const isSetAside = ({ hidden, secondaryDelaySecs = 0 }: SetMember): boolean =>
    hidden === true || secondaryDelaySecs > 0;

/** The priority that a member has whenever it votes. */
function priorityOf(member: SetMember): number {
    if (isSetAside(member)) return 0;
    return Math.min(1, member.votes > 0 ? member.priority : Number(member.tags?.[OWED] ?? 1));
}

/** The field by which an administrator keeps a member from leading; `undefined` if there is none. */
export function restrictionOf(member: SetMember): string | undefined {
    const { hidden, secondaryDelaySecs: delay = 0 } = member;
    if (delay > 0) return `secondaryDelaySecs: ${delay}`;
    if (hidden) return "hidden: true";
    return priorityOf(member) === 0 ? "priority: 0" : undefined;
}

type Vote = "votes" | "has none" | "is owed one";

const voteOf = (member: SetMember): Vote =>
    member.votes > 0 ? "votes" : isOwed(member) ? "is owed one" : "has none";

function withVote(members: readonly SetMember[], member: string, vote: Vote): SetMember[] {
    const votes = vote === "votes" ? 1 : 0;
    return members.map((each) => {
        if (nameOf(each) !== member) return each;
        const others = Object.entries(each.tags ?? {}).filter(([tag]) => tag !== OWED);
        const tags = {
            ...Object.fromEntries(others),
            ...(vote === "is owed one" && { [OWED]: `${priorityOf(each)}` }),
        };
        return { ...each, votes, priority: votes && priorityOf(each), tags };
    });
}

/** A member that has lost its disk gives up its vote until it has copied the data. */
export const abstaining =
    (member: string): Change =>
    (members) =>
        find(votersIn(members), member) && {
            text: `${member} has lost its disk, and has no vote until it has copied the data`,
            members: withVote(members, member, "is owed one"),
        };

/** A member loses its vote, and its claim to get one back. */
export const losingVote =
    (member: string): Change =>
    (members) => {
        const found = find(members, member);
        if (!found || voteOf(found) === "has none") return undefined;
        return {
            text: `${member} no longer votes`,
            members: withVote(members, member, "has none"),
        };
    };

/** A member gets its vote back, unless the set has no room for another voter. */
export const votingAgain =
    (member: string): Change =>
    (members, primary) => {
        if (find(members, member)?.votes !== 0) return undefined;
        if (votersIn(members).length >= MAX_VOTERS) return losingVote(member)(members, primary);
        return {
            text: `${member} has its vote again`,
            members: withVote(members, member, "votes"),
        };
    };

/** A member that has copied the data takes the vote that it is owed. */
export const reclaimingVote =
    (member: string): Change =>
    (members, primary) =>
        isOwed(find(members, member)) ? votingAgain(member)(members, primary) : undefined;

/** The server refuses a member that lacks the horizons of the others. */
export const joining =
    ({ name, zone }: PlannedMember, host: string): Change =>
    (members) => {
        if (find(members, name)) return undefined;
        const _id = Math.max(...members.map((each) => each._id)) + 1;
        const outside = members[0]!.horizons?.outside.replace(/^[^.]+/, name);
        const horizons = outside !== undefined && { horizons: { outside } };
        return {
            text: `${name} joins the replica set without a vote`,
            members: [
                ...members,
                { _id, host, votes: 0, priority: 0, tags: { zone }, ...horizons },
            ],
        };
    };

export const removing =
    (leaving: readonly string[]): Change =>
    (members) =>
        members.some((each) => leaving.includes(nameOf(each)))
            ? {
                  text: `removed from the replica set: ${leaving.join(", ")}`,
                  members: members.filter((each) => !leaving.includes(nameOf(each))),
              }
            : undefined;

/**
 * The next step to the planned votes and zones. Members gain votes before others lose theirs. Without `takesVotes` a member loses its vote
 * only to make room for another one. That is also the only reason for a member that is not planned.
 */
export const arranging =
    (plan: readonly PlannedMember[], takesVotes: boolean): Change =>
    (members, primary) => {
        const adjusted = adjusting(plan, members);
        if (adjusted) return adjusted;
        const those = (wanted: number, isNot: Vote) =>
            plan
                .filter(({ votes }) => votes === wanted)
                .flatMap(({ name }) => find(members, name) ?? [])
                .filter((each) => voteOf(each) !== isNot)
                .map(nameOf);
        const [voteless, losing] = [those(1, "votes"), those(0, "has none")];
        const gains = voteless.find((name) => {
            const member = find(members, name)!;
            return isOwed(member) || !isSetAside(member);
        });
        if (gains !== undefined && votersIn(members).length < MAX_VOTERS) {
            return { text: `${gains} votes`, members: withVote(members, gains, "votes") };
        }
        if (gains !== undefined) {
            losing.push(...without(votersIn(members).map(nameOf), ...plan.map(({ name }) => name)));
        }
        const loses = losing.find((name) => name !== primary) ?? losing[0];
        if (loses === undefined || (gains === undefined && !takesVotes)) return undefined;
        return losingVote(loses)(members, primary);
    };

/** Earlier releases gave the preferred primary priority 2. Lowering it starts no election. */
function adjusting(
    plan: readonly PlannedMember[],
    members: readonly SetMember[],
): Step | undefined {
    const zoneOf = (each: SetMember) =>
        plan.find(({ name }) => name === nameOf(each))?.zone ?? each.tags?.["zone"];
    const wrong = members.filter(
        (each) => each.priority > 1 || each.tags?.["zone"] !== zoneOf(each),
    );
    if (wrong.length === 0) return undefined;
    return {
        text: `priorities and zones: ${wrong.map(nameOf).join(", ")}`,
        members: members.map((each) =>
            wrong.includes(each)
                ? {
                      ...each,
                      priority: Math.min(each.priority, 1),
                      tags: { ...each.tags, zone: zoneOf(each) },
                  }
                : each,
        ),
    };
}

/** Gives all members their names in a domain outside of Kubernetes, or removes those names. */
export const naming =
    (domain: string | undefined): Change =>
    (members) => {
        const wanted = (each: SetMember) => domain && `${nameOf(each)}.${domain}:${PORT}`;
        if (members.every((each) => each.horizons?.outside === wanted(each))) return undefined;
        return {
            text: domain
                ? `drivers outside of Kubernetes get the members' names in ${domain}`
                : "the members have no names outside of Kubernetes any more",
            members: members.map((each) => {
                const outside = wanted(each);
                return { ...each, horizons: outside ? { outside } : undefined };
            }),
        };
    };
