// A model of servers with asynchronous replication, for the agent's real decisions. world.ts lists its assumptions. The membership job
// follows jobs/async.ts: it moves leadership, and replaces a primary that has lost its disk. A primary that is told to stop hands over by itself.
import { awaitsCopy } from "../../../components/engines/mysql/pod/agent/decide/seeding.js";
import { decideAsync } from "../../../components/engines/mysql/pod/agent/decide/async.js";
import type { Server } from "../../../components/engines/mysql/pod/state.js";
import type { Step } from "../../../components/engines/mysql/pod/agent/decide/steps.js";
import type { Changes, ClusterRecord } from "../../../components/pod/record.js";
import type { Model, Move } from "./explore.js";
import { CHANNEL } from "../../unit/engines/mysql/given.js";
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
    writeRecord,
} from "./world.js";

interface AsyncMember extends Member {
    isReadOnly: boolean;
    /** The member that it replicates from; empty for none. */
    source: string;
    replicates: boolean;
    isStopping: boolean;
}

export interface AsyncWorld extends World<AsyncMember> {
    /** The last step of a switchover. */
    job: "none" | "frozen" | "closed" | "opened";
    /** A write that its agent has given up. It can arrive as long as the record has this version. */
    late?: { readonly changes: Changes; readonly version: ClusterRecord };
}

const OPEN = { isReadOnly: false, source: "", replicates: false };

function server(world: AsyncWorld, member: AsyncMember): Server {
    const { isReadOnly, source, replicates } = member;
    const channel = {
        ...CHANNEL,
        source,
        receiver: replicates ? "ON" : "OFF",
        applies: replicates,
    } as const;
    return { ...serverOf(world, member), isReadOnly, channel: source ? channel : undefined };
}

function perform(world: AsyncWorld, member: AsyncMember, step: Step): boolean {
    if (step.do === "open for writes") Object.assign(member, OPEN);
    else if (step.do === "close for writes") member.isReadOnly = true;
    else if (step.do === "follow")
        Object.assign(member, { source: step.primary, replicates: true });
    else if (step.do === "resume replication") member.replicates = member.source !== "";
    else if (step.do === "stop replication") member.replicates = false;
    else if (step.do === "catch up") return hasAll(member.log, [...step.to.keys()].join(""));
    else if (step.do === "check the successor") return reaches(member, named(world, step.member));
    else if (step.do === "close for the successor") {
        member.isReadOnly = true;
        const next = named(world, step.member);
        return reaches(member, next) && hasAll(next.log, member.log);
    } else if (step.do !== "disconnect the clients")
        throw new Error(`the model has no step "${step.do}"`);
    return true;
}

/** Tells a member to stop, and gives it the turn. Its stop is one of the crashes, so it may come at any moment. */
export function tellToStop(world: AsyncWorld, name: string): AsyncWorld {
    named(world, name).isStopping = true;
    writeRecord(world, { turn: name });
    return world;
}

const lateChanges = ({ late, record }: AsyncWorld) =>
    late?.version === record ? late.changes : undefined;

function handoverMoves(world: AsyncWorld): Move<AsyncWorld>[] {
    const { name, runs, steps, isOutdated } = named(world, world.record.primary);
    const [[step], late] = [steps, lateChanges(world)];
    const moves: Move<AsyncWorld>[] = [];
    if (runs && world.record.turn === "") {
        const make = (copy: AsyncWorld) => void tellToStop(copy, name);
        moves.push({ name: `${name} is told to stop`, make, isFault: true });
    }
    if (step?.do === "write the record" && !isOutdated) {
        const make = (copy: AsyncWorld) => {
            named(copy, name).steps = [];
            copy.late = { changes: step.changes, version: copy.record };
        };
        moves.push({ name: `${name} gives up a write of the record`, make, isFault: true });
    }
    if (late) moves.push({ name: "that write arrives", make: (copy) => writeRecord(copy, late) });
    return moves;
}

function replicate(world: AsyncWorld, member: AsyncMember): string {
    if (!member.runs || !member.replicates) return member.log;
    const source = named(world, member.source);
    const all = member.log + (reaches(member, source) ? source.log : "");
    return [...new Set(all)].sort().join("");
}

/** The next steps of the membership job. */
function jobMoves(world: AsyncWorld): Move<AsyncWorld>[] {
    const { record, job } = world;
    const old = named(world, record.primary);
    const move = (what: string, make: (copy: AsyncWorld) => void, isFault = false) => [
        { name: `the job ${what}`, make, isFault },
    ];
    const leads = (name: string) => ({
        primary: name,
        address: name,
        switchover: "",
        preferred: "",
    });
    const candidates = world.members.filter(
        ({ name, runs, log, marker }) =>
            name !== old.name &&
            runs &&
            log !== "" &&
            !awaitsCopy(marker) &&
            record.members.includes(name),
    );
    if (job === "none" && old.log === "") {
        // The user has given up what only the old primary had, and has named the member with the most transactions.
        const best = candidates.find(({ log }) =>
            world.members.every((other) => hasAll(log, other.log)),
        );
        if (!best) return [];
        return move(`replaces the empty primary by ${best.name}`, (copy) => {
            Object.assign(named(copy, best.name), OPEN);
            copy.acknowledged = best.log;
            const members = record.members.filter((name) => name !== old.name);
            writeRecord(copy, { ...leads(best.name), members });
        });
    }
    if (job === "none") {
        const begin = (name: string) => (copy: AsyncWorld) => {
            writeRecord(copy, { switchover: name, preferred: "" });
            copy.job = "frozen";
        };
        return candidates
            .filter(({ source, replicates }) => source === old.name && replicates)
            .flatMap(({ name }) => move(`begins a switchover to ${name}`, begin(name), true));
    }
    const next = named(world, record.switchover);
    const end = (changes: object) => (copy: AsyncWorld) => {
        writeRecord(copy, { switchover: "", ...changes });
        copy.job = "none";
    };
    if (job === "opened") return move("names the new primary", end(leads(next.name)));
    if (job === "frozen" && old.runs && old.log !== "") {
        return move("waits, and closes the old primary", (copy) => {
            // The job has waited for longer than an agent may rely on a record for opening its server (rounds.ts).
            for (const member of copy.members) {
                const opens = member.steps.some((step) => step.do === "open for writes");
                Object.assign(
                    member,
                    { earlier: undefined },
                    opens && { steps: [], isOutdated: false },
                );
            }
            named(copy, old.name).isReadOnly = true;
            copy.job = "closed";
        });
    }
    if (job === "closed" && next.runs && hasAll(next.log, world.acknowledged)) {
        return move("opens the new primary", (copy) => {
            Object.assign(named(copy, next.name), OPEN);
            copy.job = "opened";
        });
    }
    return move("gives the switchover up", end({}));
}

function serverMoves(world: AsyncWorld, member: AsyncMember): Move<AsyncWorld>[] {
    const { name } = member;
    const [log, letter] = [replicate(world, member), nextWrite(world)];
    const moves: Move<AsyncWorld>[] = [];
    if (log !== member.log) {
        moves.push({
            name: `${name} catches up`,
            make: (copy) => void (named(copy, name).log = log),
        });
    }
    if (letter !== undefined && !member.isReadOnly) {
        const write = (copy: AsyncWorld) => {
            named(copy, name).log += letter;
            copy.acknowledged += letter;
        };
        moves.push({ name: `${name} acknowledges a write`, make: write });
    }
    return moves;
}

const agents = new Agents<AsyncMember, AsyncWorld>({
    decide: (world, member, seen) =>
        decideAsync(
            { ...seen, isStopping: member.isStopping, own: server(world, member) },
            member.memory,
        ),
    serverOf: server,
    mayBeUnaware: () => false,
    perform,
    // The server starts read-only. Its agent, a lost disk or a copy may have ended its replication.
    kill: (_, member) => {
        endProcess(member);
        Object.assign(member, {
            isReadOnly: true,
            source: "",
            replicates: false,
            isStopping: false,
        });
    },
});

export const MODEL: Model<AsyncWorld> = {
    copy: (world) => ({ ...world, members: world.members.map((member) => ({ ...member })) }),
    key: (world) =>
        world.members
            .map(
                (m) =>
                    `${keyOfMember(m)},${+m.isReadOnly}${+m.replicates}${+m.isStopping}${m.source}`,
            )
            .join(" ") +
        ` ${idOf(world.record)} ${idOf(lateChanges(world))} ${world.acknowledged} ${world.job}`,
    moves: (world) => [
        ...jobMoves(world),
        ...handoverMoves(world),
        ...world.members.flatMap((member) => [
            ...agents.moves(world, member),
            ...serverMoves(world, member),
        ]),
    ],
    broken: ({ members, acknowledged }) => {
        const primaries = members.filter(({ isReadOnly }) => !isReadOnly);
        if (primaries.length > 1) return TWO_PRIMARIES;
        return primaries.every(({ log }) => hasAll(log, acknowledged)) ? undefined : LOST_WRITE;
    },
    heal: (world) => {
        agents.mend(world);
        for (const member of world.members)
            Object.assign(member, { log: replicate(world, member), isStopping: false });
        jobMoves(world)
            .find(({ isFault }) => !isFault)
            ?.make(world);
        agents.runAll(world);
    },
    isWhole: ({ members, record, acknowledged, job }) =>
        job === "none" &&
        record.address === record.primary &&
        record.handover + record.preferred === "" &&
        members.every(
            ({ name, log, isReadOnly, source, replicates }) =>
                record.members.includes(name) &&
                hasAll(log, acknowledged) &&
                (name === record.primary
                    ? !isReadOnly && source === ""
                    : source === record.primary && replicates),
        ),
};

/** A running cluster whose primary is `a`. The arguments have names of members, a letter each. */
export const asyncWorld = (members: string, newcomers = "", isYoung = false): AsyncWorld => ({
    members: (members + newcomers).split("").map((name) => ({
        ...newMember(name, members.includes(name) ? FORMED : ""),
        isReadOnly: name !== "a",
        isStopping: false,
        source: name !== "a" && members.includes(name) ? "a" : "",
        replicates: name !== "a" && members.includes(name),
    })),
    record: newRecord(members, members + newcomers),
    acknowledged: FORMED,
    job: "none",
    isYoung,
});
