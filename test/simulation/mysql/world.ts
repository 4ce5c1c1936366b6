// The part of the models that is the same for both kinds of replication: disks, the network, the record, and the agents.
//
// The models are imitations. They assume:
// - An agent may pause for any time between two steps, and between reading the record and asking the servers.
// - The answers of one survey are from one moment. In the program they are up to 8 s apart.
// - A step for a server is not taken if that server has restarted since the decision (rounds.ts checks that).
// - The API server refuses a write if the record has changed. A write that changes nothing keeps the version, as in Kubernetes.
// - A disk is lost only while another member has every acknowledged transaction.
// Removal, retirement, full disks and passwords are not in the models. The tests in test/unit/engines/mysql have their rules.
import { isDeepStrictEqual } from "node:util";
import type { ClusterRecord } from "../../../components/pod/record.js";
import type {
    Marker,
    Memory,
    Seen,
} from "../../../components/engines/mysql/pod/agent/decide/seen.js";
import type { Server } from "../../../components/engines/mysql/pod/state.js";
import {
    type Decision,
    NEEDS_SURVEY,
    type Outcome,
    type Step,
} from "../../../components/engines/mysql/pod/agent/decide/steps.js";
import type { Transactions } from "../../../components/engines/mysql/pod/transactions.js";
import type { Move } from "./explore.js";
import { ID, RECORD, SEEN, SERVER } from "../../unit/engines/mysql/given.js";

export const TWO_PRIMARIES = "two primaries acknowledge writes";
export const LOST_WRITE = "a primary lacks an acknowledged transaction";

/** A server and its agent. */
export interface Member {
    readonly name: string;
    runs: boolean;
    /** On the other side of a network partition. Both sides reach the API server, which is the worse case. */
    isCut: boolean;
    /** The transactions on its disk, a letter each. The first has formed the cluster. */
    log: string;
    marker: Marker;
    copy: Server["copy"];
    memory: Memory;
    /** The steps of the agent's last decision that are not taken yet. */
    steps: readonly Step[];
    /** Whether the record has changed since that decision read it. */
    isOutdated: boolean;
    /** An earlier record, which the agent may have read just before it changed. */
    earlier: ClusterRecord | undefined;
}

export interface World<M extends Member> {
    readonly members: M[];
    record: ClusterRecord;
    acknowledged: string;
    /** Whether an empty member may replicate everything, in place of a copy. */
    readonly isYoung: boolean;
}

export const FORMED = "0";
const LETTERS = `${FORMED}xyz`;

export const newMember = (name: string, log: string): Member => ({
    ...{ name, runs: true, isCut: false, log, marker: { is: "none" }, copy: SERVER.copy },
    ...{ memory: {}, steps: [], isOutdated: false, earlier: undefined },
});

export const newRecord = (members: string, planned = members): ClusterRecord => ({
    ...RECORD,
    ...{ version: "", primary: "a", address: "a" },
    ...{ members: members.split(""), planned: planned.split("") },
});

export const named = <M extends Member>({ members }: World<M>, name: string): M =>
    members[name.charCodeAt(0) - "a".charCodeAt(0)]!;

export const reaches = (from: Member, to: Member): boolean => to.runs && from.isCut === to.isCut;

export const hasAll = (log: string, part: string): boolean =>
    part.split("").every((letter) => log.includes(letter));

/** The letter of the next write; `undefined` after the last one. */
export const nextWrite = ({ members }: World<Member>): string | undefined =>
    LETTERS.split("").find((letter) => members.every(({ log }) => !log.includes(letter)));

const sets = new Map<string, Transactions>();
function transactionsOf(log: string): Transactions {
    if (!sets.has(log)) sets.set(log, new Map(log.split("").map((letter) => [letter, [[1, 1]]])));
    return sets.get(log)!;
}

/** The parts of a server's answer that come from its disk. */
export const serverOf = ({ isYoung }: World<Member>, { log, copy }: Member): Server => ({
    ...SERVER,
    copy,
    cluster: log === "" ? "" : ID,
    executed: transactionsOf(log),
    held: transactionsOf(log),
    logBytes: isYoung ? 0 : Infinity,
});

const ids = new WeakMap<object, number>();
const texts = new Map<string, number>();
/** A number for a value that is never changed. Equal values have the same number. */
export function idOf(value: object | undefined): number {
    if (value === undefined) return -1;
    if (!ids.has(value)) {
        const text = JSON.stringify(value);
        if (!texts.has(text)) texts.set(text, texts.size);
        ids.set(value, texts.get(text)!);
    }
    return ids.get(value)!;
}

export const keyOfMember = (m: Member): string =>
    `${+m.runs}${+m.isCut}${+m.isOutdated}${m.log},${idOf(m.marker)},${m.copy.began},` +
    `${idOf(m.memory)},${idOf(m.steps)},${idOf(m.earlier)}`;

/** Changes the record, as an agent or as the membership job. */
export function writeRecord(
    world: World<Member>,
    changes: Partial<ClusterRecord>,
    writer?: Member,
) {
    const record = { ...world.record, ...changes };
    if (idOf(record) === idOf(world.record)) return;
    for (const member of world.members) {
        if (member === writer) continue;
        if (member.steps.length > 0) member.isOutdated = true;
        else if (member.runs) member.earlier = world.record;
    }
    world.record = record;
}

const WITHOUT_SERVER: readonly Step["do"][] = ["write the record", "mark the disk"];

/** The end of a server's process. Its agent may go on with the steps that need no server. */
export function endProcess(member: Member): void {
    const first = member.steps.findIndex((step) => !WITHOUT_SERVER.includes(step.do));
    if (first >= 0) member.steps = member.steps.slice(0, first);
    if (member.steps.length === 0) member.isOutdated = false;
    member.runs = false;
    member.earlier = undefined;
}

/** The differences between the two kinds of replication. */
export interface Kind<M extends Member, W extends World<M>> {
    /** The agent's outcome, if it sees `seen` and its own server. */
    decide(world: W, member: M, seen: Seen, isUnaware: boolean): Outcome;
    serverOf(world: W, member: M): Server;
    /** Whether the server may not have noticed a fault yet. */
    mayBeUnaware(world: W, member: M): boolean;
    /** Takes a step for the server. Returns false if it fails. */
    perform(world: W, member: M, step: Step): boolean;
    /** Ends the server's process, without a word to the others. */
    kill(world: W, member: M): void;
}

/** The agents and the faults of a model. */
export class Agents<M extends Member, W extends World<M>> {
    public constructor(private readonly kind: Kind<M, W>) {}

    /** What the agent decides now. Every wait that it remembers is over by the next round. */
    private decision(world: W, member: M, record: ClusterRecord, isUnaware: boolean): Decision {
        const { kind } = this;
        const { name, marker } = member;
        const seen = { ...SEEN, self: name, address: name, record, marker };
        let outcome = kind.decide(world, member, seen, isUnaware);
        if (outcome === NEEDS_SURVEY) {
            const others = world.members
                .filter((other) => other !== member && reaches(member, other))
                .map((other) => [other.name, kind.serverOf(world, other)] as const);
            const survey = { own: kind.serverOf(world, member), others: new Map(others) };
            outcome = kind.decide(world, member, { ...seen, survey }, isUnaware);
        }
        if (outcome === NEEDS_SURVEY) throw new Error("the decision asks for a second survey");
        const memory = { ...outcome.memory };
        if (memory.aloneSince !== undefined) memory.aloneSince = 0;
        if (memory.withoutMajoritySince !== undefined) memory.withoutMajoritySince = 0;
        delete memory.handedOverAt;
        if (memory.handOvers !== undefined) memory.handOvers %= 2;
        return { steps: outcome.steps.filter((step) => step.do !== "say"), memory };
    }

    private takeStep(world: W, member: M): void {
        const [step, ...rest] = member.steps;
        member.steps = rest;
        if (!this.succeeds(world, member, step!)) member.steps = [];
        if (member.steps.length === 0) member.isOutdated = false;
    }

    private succeeds(world: W, member: M, step: Step): boolean {
        if (step.do === "mark the disk") {
            member.marker = step.marker;
        } else if (step.do === "write the record") {
            if (member.isOutdated) return false;
            writeRecord(world, step.changes, member);
        } else if (step.do === "restart" || step.do === "copy") {
            if (step.do === "copy") {
                const donor = named(world, step.donor);
                if (!reaches(member, donor)) return false;
                member.log = donor.log;
                member.copy = { state: "complete", began: member.copy.began === "1" ? "2" : "1" };
            }
            this.kind.kill(world, member);
            member.runs = true;
        } else {
            return this.kind.perform(world, member, step);
        }
        return true;
    }

    /** The moves of a member's agent, its machine and its network. */
    public moves(world: W, member: M): Move<W>[] {
        const moves: Move<W>[] = [];
        const add = (what: string, make: (world: W, own: M) => void, isFault = false) => {
            const name = `${member.name} ${what}`;
            moves.push({ name, isFault, make: (copy) => make(copy, named(copy, member.name)) });
        };
        const [next] = member.steps;
        if (next) {
            add(`takes the step: ${next.do}`, (copy, own) => this.takeStep(copy, own));
            const forget = { steps: [], memory: {}, isOutdated: false };
            add("loses its agent", (_, own) => void Object.assign(own, forget), true);
        } else if (member.runs) {
            for (const [what, changes] of this.rounds(world, member)) {
                add(what, (_, own) => void Object.assign(own, changes));
            }
        }
        if (member.runs) add("crashes", (copy, own) => this.kind.kill(copy, own), true);
        else add("starts", (_, own) => void (own.runs = true));
        const cut = (_: W, own: M) => void (own.isCut = !own.isCut);
        add(member.isCut ? "is connected again" : "is cut off", cut, !member.isCut);
        const isSpare = (other: M) =>
            other !== member &&
            world.record.members.includes(other.name) &&
            other.marker.is === "none" &&
            hasAll(other.log, world.acknowledged);
        if (member.log !== "" && world.members.some(isSpare)) {
            const loseDisk = (copy: W, own: M) => {
                this.kind.kill(copy, own);
                Object.assign(own, newMember(own.name, ""), { isCut: own.isCut });
            };
            add("loses its disk", loseDisk, true);
        }
        return moves;
    }

    /** The rounds that an agent may run now, without those that change nothing. */
    private *rounds(world: W, member: M): Generator<[string, Partial<Member>]> {
        for (const record of member.earlier ? [world.record, member.earlier] : [world.record]) {
            for (const isUnaware of this.kind.mayBeUnaware(world, member)
                ? [false, true]
                : [false]) {
                const { steps, memory } = this.decision(world, member, record, isUnaware);
                if (steps.length === 0 && isDeepStrictEqual(memory, member.memory)) continue;
                const isOutdated = record !== world.record && steps.length > 0;
                const how = `${isOutdated ? " by an old record" : ""}${isUnaware ? " by an old view" : ""}`;
                yield [`decides${how}`, { steps, memory, isOutdated, earlier: undefined }];
            }
        }
    }

    /** Ends the faults of all machines and of the network. */
    public mend(world: W): void {
        for (const member of world.members) {
            Object.assign(member, { runs: true, isCut: false, earlier: undefined });
        }
    }

    /** Lets every agent finish its steps, and run one whole round. */
    public runAll(world: W): void {
        for (const member of world.members) {
            while (member.steps.length > 0) this.takeStep(world, member);
            Object.assign(member, this.decision(world, member, world.record, false));
            while (member.steps.length > 0) this.takeStep(world, member);
        }
        this.mend(world);
    }
}
