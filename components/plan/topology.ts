// The planner: it makes the members and their order from a specification. It is a pure function: the same specification always
// gives the same members with the same names. A changed specification changes as few members as possible.

import type { ClusterSpec, CompleteSpec } from "../specification/spec";

/** The keys that a plan depends on. */
export type PlannedSpec = Pick<
    ClusterSpec,
    "name" | "zones" | "replicas" | "primary" | "maxUnavailable"
>;

/** One database process with an identity of its own. */
export interface Member {
    /**
     * `<cluster>-<zone>-<index>`, or `<cluster>-<role>-<zone>-<index>` for roles other than the main one. If the specification
     * has no zones, the zone is left out: `<cluster>-<index>`.
     */
    readonly name: string;
    /** The kind of process; {@link MAIN_ROLE} for engines with only one kind. */
    readonly role: string;
    /** Name of the zone; {@link ANY_ZONE} if the specification has no zones. */
    readonly zone: string;
    /** Position among the members of the same role and zone, from 0. */
    readonly index: number;
    /** A number that is derived from the name, for MySQL's server_id: never 0, below 2^32. */
    readonly id: number;
}

/** A kind of process of an engine, and the number of its members in a specification. */
export interface Role {
    readonly name: string;
    readonly count: (spec: Pick<ClusterSpec, "replicas">) => number;
    /**
     * Whether the role's members are fixed when the cluster is created, because the flags of all other members name them. A
     * change of zones that would move one of them is refused. Updates restart them one by one, regardless of `maxUnavailable`.
     */
    readonly pinned?: boolean;
}

/** The role of the members that hold the data. Their names do not contain it. */
export const MAIN_ROLE = "member";

/** The roles of an engine with one kind of process. */
export const SINGLE_ROLE: readonly Role[] = [{ name: MAIN_ROLE, count: (spec) => spec.replicas }];

/** The zone of all members if the nodes have no zones. No member's name contains it. */
export const ANY_ZONE = "any";

/** The zones that members are spread over, in the order in which they are filled. */
export const zonesOf = ({ zones }: Pick<ClusterSpec, "zones">): readonly string[] =>
    zones.length === 0 ? [ANY_ZONE] : [...zones].sort();

/** The smallest number of members, or of zones, that leaves a majority after the loss of any one. */
export const LEAST_REDUNDANT = 3;

/**
 * The number of join addresses of each member. Three survive the loss of any two; the engines' documentation recommends 3 to 5.
 */
const SEEDS = 3;

/** The members of a cluster, their leader, and the order in which they are changed. It is made once for each specification. */
export interface Plan {
    /** All members, sorted by name. */
    readonly members: readonly Member[];
    readonly ofRole: (role: string) => readonly Member[];
    /**
     * The order in which members are restarted and upgraded, with the preferred leader last. Members of the join list come
     * before the members that find the cluster only through them. Members of different roles have the order of the engine's
     * roles (YugabyteDB's masters before its tservers).
     */
    readonly chain: readonly Member[];
    /**
     * The members that must be ready before this one is changed. At most `maxUnavailable` members of the main role are changed
     * at a time, and members of a pinned role one by one. Each role waits for all members of the previous role. A member does
     * not wait for new members of its own role, so in a new cluster all members of a role start together.
     *
     * @param isThere - Whether a member existed before the update. Default: all existed.
     */
    readonly before: (member: Member, isThere?: (member: Member) => boolean) => readonly Member[];
    /**
     * The first member of the chain. If the engine has no leader, this member forms the cluster, because all others look for it.
     */
    readonly first: Member;
    /**
     * The member that forms the cluster, and to which the membership job moves leadership: `primary`, or by default the first member of the
     * main role by name.
     */
    readonly primary: Member;
    /**
     * The members whose addresses are in the flags of every member. They are the members of the smallest cluster over the same
     * zones, so scaling changes no pod template.
     */
    readonly seeds: readonly Member[];
    /** The members of pinned roles ({@link Role.pinned}). Every pod may contain their names too. */
    readonly pinned: readonly Member[];
}

/**
 * The plan of a specification.
 *
 * Zones are filled in alphabetical order, so their order in the configuration does not matter. The numbers of members in two
 * zones differ by at most one, and raising `replicas` by one adds exactly one member.
 */
export function planOf(spec: PlannedSpec, roles: readonly Role[] = SINGLE_ROLE): Plan {
    const members = roles
        .flatMap((role) => planRole(spec, role.name, role.count(spec)))
        .sort((a, b) => (a.name < b.name ? -1 : 1));
    const isPinned = ({ role }: Member) =>
        roles.some(({ name, pinned }) => pinned && name === role);
    const ofRole = (role: string) => members.filter((member) => member.role === role);
    const leaders = ofRole(MAIN_ROLE);
    const primary = leaders.find(({ name }) => name === spec.primary) ?? leaders[0]!;
    const chain = chainOf(spec, members, primary, roles);
    return {
        members,
        ofRole,
        chain,
        before: (member, isThere = () => true) => {
            const earlier = chain.slice(0, chain.indexOf(member));
            const same = earlier.filter((each) => each.role === member.role && isThere(each));
            const width = isPinned(member) ? 1 : spec.maxUnavailable;
            return same.length >= width
                ? [same.at(-width)!]
                : earlier.filter(({ role }) => role !== member.role);
        },
        first: chain[0]!,
        primary,
        seeds: planRole(spec, MAIN_ROLE, SEEDS),
        pinned: members.filter(isPinned),
    };
}

/**
 * Layout `cluster-per-zone`: the zone whose Kubernetes cluster holds the cluster record and runs the jobs, which is the first
 * zone by name. `undefined` in layouts with one Kubernetes cluster.
 */
export const homeOf = ({ layout, zones }: Pick<ClusterSpec, "layout" | "zones">) =>
    layout === "cluster-per-zone" ? [...zones].sort()[0]! : undefined;

function planRole({ name: cluster, zones }: PlannedSpec, role: string, count: number): Member[] {
    const sorted = zonesOf({ zones });
    return Array.from({ length: count }, (_, position) => {
        const zone = sorted[position % sorted.length]!;
        const index = Math.floor(position / sorted.length);
        const ofRole = role === MAIN_ROLE ? [] : [role];
        const name = [cluster, ...ofRole, ...(zones.length === 0 ? [] : [zone]), index].join("-");
        return { name, role, zone, index, id: memberId(name) };
    });
}

/** Sorts members into {@link Plan.chain}. */
function chainOf(
    spec: PlannedSpec,
    members: readonly Member[],
    primary: Member,
    roles: readonly Role[],
): Member[] {
    const rank = (member: Member) => roles.findIndex(({ name }) => name === member.role);
    const seeds = new Set(
        roles.flatMap((role) => planRole(spec, role.name, SEEDS)).map(({ name }) => name),
    );
    return [...members].sort(
        (a, b) =>
            rank(a) - rank(b) ||
            Number(a === primary) - Number(b === primary) ||
            Number(seeds.has(b.name)) - Number(seeds.has(a.name)) ||
            (a.name < b.name ? -1 : 1),
    );
}

/** The FNV-1a hash of a name: 32 bits, never 0. */
function memberId(name: string): number {
    let hash = 0x811c9dc5;
    for (const character of name) {
        hash = Math.imul(hash ^ character.charCodeAt(0), 0x01000193);
    }
    return hash >>> 0 || 1;
}

/** A complete specification with its plan. */
export type SizedSpec = CompleteSpec & { readonly plan: Plan };
