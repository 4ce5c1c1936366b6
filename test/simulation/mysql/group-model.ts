// A model of servers in group replication, for the agent's real decisions. world.ts lists its assumptions. The group follows the manual
// ("Group Membership", "Network Partitioning"): a majority of the view commits, expels and elects, and a member that leaves in order makes
// the view smaller. A transaction is acknowledged when only the primary has it on its disk.
import { decideInGroup } from "../../../components/engines/mysql/pod/agent/decide/group.js";
import type { GroupState, Place } from "../../../components/engines/mysql/pod/state.js";
import type { Step } from "../../../components/engines/mysql/pod/agent/decide/steps.js";
import type { Model, Move } from "./explore.js";
import {
    Agents,
    endProcess,
    FORMED,
    hasAll,
    idOf,
    keyOfMember,
    LOST_WRITE,
    type Member,
    named,
    newMember,
    newRecord,
    nextWrite,
    reaches,
    serverOf,
    TWO_PRIMARIES,
    type World,
} from "./world.js";

/** One view of a group. A change of its members is a new view, and an expelled member keeps the old one. */
interface View {
    /** Views of one group have the same number. */
    readonly group: number;
    /** The names of its members, a letter each. */
    readonly names: string;
    readonly primary: string;
    /** The transactions that the group has ordered. */
    readonly log: string;
    /** Whether it refuses every member that may have been in it before: the defect "Old incarnation found" of a lonely primary. */
    readonly refuses: boolean;
}

interface GroupMember extends Member {
    state: GroupState;
    view: View | undefined;
}

export type GroupWorld = World<GroupMember>;

/** The members of a member's view that it reaches, and that still have this view. */
const withIt = (world: GroupWorld, member: GroupMember): GroupMember[] =>
    world.members.filter((other) => other.view === member.view && reaches(member, other));

const hasMajority = (world: GroupWorld, member: GroupMember): boolean =>
    member.view !== undefined && withIt(world, member).length * 2 > member.view.names.length;

/** Clients reach only members that are in the record: no other one has had its address behind the write Service. */
const acknowledges = (world: GroupWorld, member: GroupMember): boolean =>
    member.view?.primary === member.name &&
    hasMajority(world, member) &&
    world.record.members.includes(member.name);

/** Gives these members a new view. Without an online member among them, their recovery fails. */
function install(members: readonly GroupMember[], old: View): void {
    const online = members.filter(({ state }) => state === "ONLINE");
    const primary = (online.find(({ name }) => name === old.primary) ?? online[0])?.name;
    const names = members
        .map(({ name }) => name)
        .sort()
        .join("");
    const view = primary === undefined ? undefined : { ...old, names, primary, refuses: false };
    for (const member of members) Object.assign(member, view ? { view } : { view, state: "ERROR" });
    for (const member of online) member.log = old.log;
}

/** Changes a view for all members that have it. */
function change(world: GroupWorld, old: View, changes: Partial<View>): void {
    const view = { ...old, ...changes };
    for (const member of world.members) if (member.view === old) member.view = view;
}

function dropOut(member: GroupMember): void {
    Object.assign(member, { view: undefined, state: "OFFLINE" });
}

function leave(world: GroupWorld, member: GroupMember): void {
    if (member.view && hasMajority(world, member)) {
        if (member.state === "ONLINE") member.log = member.view.log;
        install(
            withIt(world, member).filter((other) => other !== member),
            member.view,
        );
    }
    dropOut(member);
}

function join(world: GroupWorld, member: GroupMember, seeds: readonly string[]): boolean {
    const seed = seeds
        .map((name) => named(world, name))
        .find(
            (other) =>
                reaches(member, other) && other.state === "ONLINE" && hasMajority(world, other),
        );
    const view = seed?.view;
    // A group admits no member while it lists that member's previous process, or while another one is unreachable.
    if (!view || withIt(world, seed).length < view.names.length) return false;
    if (view.refuses && (member.log !== "" || world.record.members.includes(member.name)))
        return false;
    if (!hasAll(view.log, member.log)) return false;
    member.state = "RECOVERING";
    install([...withIt(world, seed), member], view);
    return true;
}

function perform(world: GroupWorld, member: GroupMember, step: Step): boolean {
    if (step.do === "open for writes") return member.view?.primary === member.name;
    leave(world, member);
    if (step.do === "leave the group") return true;
    if (step.do === "join the group") return join(world, member, step.seeds);
    if (step.do !== "start the group") throw new Error(`the model has no step "${step.do}"`);
    const group = [0, 1, 2, 3, 4].find((id) =>
        world.members.every(({ view }) => view?.group !== id),
    )!;
    const { name, log } = member;
    member.state = "ONLINE";
    member.view = { group, names: name, primary: name, log, refuses: false };
    return true;
}

function placeOf(world: GroupWorld, member: GroupMember, isUnaware: boolean): Place {
    const present = withIt(world, member);
    const view = (member.view?.names ?? "").split("").map((name) => {
        const other = named(world, name);
        const absent = isUnaware ? "ONLINE" : "UNREACHABLE";
        return { name, id: name, state: present.includes(other) ? other.state : absent } as const;
    });
    const isPrimary = member.view?.primary === member.name;
    return { state: member.state, isPrimary, isReadOnly: !isPrimary, view };
}

const missesOne = (world: GroupWorld, member: GroupMember): boolean =>
    member.view !== undefined && withIt(world, member).length < member.view.names.length;

/** What a server does by itself, and what people and clients do to it. */
function serverMoves(world: GroupWorld, member: GroupMember): Move<GroupWorld>[] {
    const { name, view, state } = member;
    if (!view) return [];
    const moves: Move<GroupWorld>[] = [];
    const add = (
        what: string,
        make: (copy: GroupWorld, own: GroupMember) => void,
        isFault = false,
    ) =>
        moves.push({
            name: `${name} ${what}`,
            isFault,
            make: (copy) => make(copy, named(copy, name)),
        });
    add("leaves its group", leave, true);
    if (!hasMajority(world, member)) return moves;
    if (missesOne(world, member) && withIt(world, member)[0] === member) {
        add("expels the unreachable", (copy, own) => install(withIt(copy, own), view));
    }
    const hasDonor = withIt(world, member).some((other) => other.state === "ONLINE");
    if (hasDonor && (state === "RECOVERING" || member.log !== view.log)) {
        add("catches up", (_, own) => void Object.assign(own, { state: "ONLINE", log: view.log }));
    }
    const letter = nextWrite(world);
    if (letter !== undefined && acknowledges(world, member)) {
        add("acknowledges a write", (copy, own) => {
            own.log = view.log + letter;
            copy.acknowledged += letter;
            change(copy, view, { log: own.log });
        });
    }
    if (view.names.length === 1 && !view.refuses) {
        add("begins to refuse the others", (copy) => change(copy, view, { refuses: true }), true);
    }
    return moves;
}

const agents = new Agents<GroupMember, GroupWorld>({
    decide: (world, member, seen, isUnaware) =>
        decideInGroup({ ...seen, place: placeOf(world, member, isUnaware) }, member.memory),
    serverOf: (world, member) => ({
        ...serverOf(world, member),
        state: member.state,
        view: member.view?.names.split("") ?? [],
    }),
    mayBeUnaware: missesOne,
    perform,
    kill: (_, member) => {
        endProcess(member);
        dropOut(member);
    },
});

export const MODEL: Model<GroupWorld> = {
    copy: (world) => ({ ...world, members: world.members.map((member) => ({ ...member })) }),
    key: ({ members, record, acknowledged }) =>
        members
            .map((member) => {
                // Two views can look the same and be different ones.
                const shared = members.findIndex(({ view }) => view === member.view);
                return `${keyOfMember(member)},${member.state},${idOf(member.view)},${shared}`;
            })
            .join(" ") + ` ${idOf(record)} ${acknowledged}`,
    moves: (world) =>
        world.members.flatMap((member) => [
            ...agents.moves(world, member),
            ...serverMoves(world, member),
        ]),
    broken: (world) => {
        const primaries = world.members.filter((member) => acknowledges(world, member));
        if (primaries.length > 1) return TWO_PRIMARIES;
        return primaries.every(({ log }) => hasAll(log, world.acknowledged))
            ? undefined
            : LOST_WRITE;
    },
    heal: (world) => {
        agents.mend(world);
        for (const member of world.members) {
            if (!member.view || !hasMajority(world, member)) continue;
            if (missesOne(world, member)) install(withIt(world, member), member.view);
            if (member.state !== "ERROR")
                Object.assign(member, { state: "ONLINE", log: member.view.log });
        }
        agents.runAll(world);
    },
    isWhole: ({ members, record }) =>
        record.bootstrap === "" &&
        record.address === record.primary &&
        members.every(
            ({ name, state, view, marker }) =>
                state === "ONLINE" &&
                view?.names.length === members.length &&
                view === members[0]!.view &&
                view.primary === record.primary &&
                record.members.includes(name) &&
                marker.is === "none",
        ),
};

/** A start of the model. Each field has the names of members, a letter each. `a` is the last primary. */
export interface GroupStart {
    readonly members: string;
    /** The members in the group; all others are out of it. */
    readonly online: string;
    /** The members that lack the last acknowledged transaction. */
    readonly behind?: string;
    /** Planned members that are not in the record. Their disks are empty, unless they are online. */
    readonly newcomers?: string;
    readonly isYoung?: boolean;
}

export function groupWorld({
    members,
    online,
    behind = "",
    newcomers = "",
    isYoung = false,
}: GroupStart): GroupWorld {
    const log = `${FORMED}x`;
    const view = { group: 0, names: online, primary: "a", log, refuses: false };
    const logOf = (name: string) =>
        newcomers.includes(name) && !online.includes(name)
            ? ""
            : behind.includes(name)
              ? FORMED
              : log;
    return {
        members: (members + newcomers).split("").map((name) => ({
            ...newMember(name, logOf(name)),
            ...(online.includes(name)
                ? { state: "ONLINE", view }
                : { state: "OFFLINE", view: undefined }),
        })),
        record: newRecord(members, members + newcomers),
        acknowledged: log,
        isYoung,
    };
}
