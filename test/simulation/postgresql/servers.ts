// An imitation of PostgreSQL's replication. It assumes:
//
// - A primary flushes WAL before it sends it, and a replica before it confirms it.
// - A commit waits for `needed` confirmers whose names have the primary's term. A reload takes effect at any later time.
// - A replica connects only to a slot of the term that it was told to follow. It does not notice WAL of another history.
// - A server that has ended starts only when its agent says how.
import type { Server } from "../../../components/engines/postgresql/pod/agent/decide/seen.js";
import type { CommitRule } from "../../../components/engines/postgresql/pod/leadership/rules.js";
import { type Connection, type Member, MIXED_LOGS, type Process, type World } from "./world.js";

/** The most records that a replica lacks and counts as caught up. */
const CAUGHT_UP = 3;

/** The term in which a server accepts writes. */
export const termLed = (process: Process | undefined): number | undefined =>
    process?.loaded.is === "primary" && !process.isInRecovery ? process.loaded.term : undefined;

export const areConfirmed = ({ senders }: Process, rule: CommitRule, position: number): boolean =>
    senders.filter(
        ({ to, confirmed }) => rule.confirmers.includes(to.name) && confirmed >= position,
    ).length >= rule.needed;

export function observe({ configuration, process, disk }: Member): Server {
    const end = disk.log.length;
    if (!configuration)
        return { is: "stopped", lastRecord: disk.isShutDownCleanly ? end - 1 : undefined };
    if (configuration.is === "primary") {
        const followers = process?.senders
            .filter(({ confirmed }) => confirmed > 0 && confirmed >= end - CAUGHT_UP)
            .map(({ to }) => to.name);
        return { ...configuration, followers: termLed(process) ? followers : undefined };
    }
    const isDetached = process?.loaded === configuration && !configuration.source;
    return {
        is: "replica",
        follows: configuration.source?.term,
        mayReceive: !isDetached || process.receiver !== undefined,
        hasReplayedAll: process?.replayed === end,
        replayed: process?.replayed ?? 0,
        isStuck: process?.isStuck ?? false,
    };
}

export function kill(member: Member): void {
    Object.assign(member, { process: undefined, configuration: undefined });
}

/** A fast shutdown. A primary writes a last record, and sends it to the replicas that it reaches. */
export function stop(world: World, member: Member): void {
    const { process } = member;
    if (process && termLed(process)) {
        world.append(member);
        for (const sender of process.senders) if (isOpen(world, sender)) send(sender, Infinity);
    }
    if (process) member.disk.isShutDownCleanly = termLed(process) !== undefined;
    kill(member);
}

const isOpen = (world: World, connection: Connection) =>
    connection.from.process === connection.sender &&
    connection.to.process?.receiver === connection &&
    world.reaches(connection.from, connection.to);

function send({ from, to }: Connection, most: number): void {
    if (from.disk.log.length > to.disk.log.length)
        to.disk.log = from.disk.log.slice(0, to.disk.log.length + most);
}

/** Lets a server take each of its next steps that `happens`. */
export function run(world: World, member: Member, happens: () => boolean): void {
    const { configuration, process, disk } = member;
    if (!configuration) return;
    if (!process) {
        const replayed = Math.max(0, disk.log.length - world.history.random.between(0, 3));
        const isInRecovery = configuration.is === "replica";
        const idle = { isStuck: false, senders: [], waiting: [] };
        member.process = { loaded: configuration, isInRecovery, replayed, ...idle };
        disk.isShutDownCleanly = false;
        return;
    }
    if (happens()) process.loaded = configuration;
    process.senders = process.senders.filter((each) => isOpen(world, each) || !happens());
    if (process.isInRecovery) recover(world, member, process, happens);
    else if (happens()) acknowledge(world, member, process);
}

function recover(world: World, member: Member, process: Process, happens: () => boolean): void {
    const { loaded, receiver } = process;
    const source = loaded.is === "replica" ? loaded.source : undefined;
    if (receiver) {
        const { from, sender } = receiver;
        const isWanted = sender.loaded.is === "primary" && sender.loaded.term === source?.term;
        const isAlive = isOpen(world, receiver) && sender.senders.includes(receiver);
        if (isAlive && happens()) send(receiver, world.history.random.between(1, 6));
        if (isAlive && world.reaches(member, from) && happens())
            receiver.confirmed = member.disk.log.length;
        if (!(isWanted && isAlive) && happens()) process.receiver = undefined;
    } else if (source && happens()) {
        connect(world, member, process, source);
    }
    if (happens()) process.replayed = member.disk.log.length;
    const isAtEnd = !process.receiver && process.replayed === member.disk.log.length;
    if (loaded.is === "primary" && !loaded.isHalfDone && isAtEnd && happens()) {
        process.isInRecovery = false;
        world.promote(member, loaded.term);
    }
}

function connect(
    world: World,
    to: Member,
    process: Process,
    { primary, term }: { primary: string; term: number },
): void {
    const sender = world.logIn(to, primary);
    if (sender?.loaded.is !== "primary" || sender.loaded.term !== term) return;
    const [from, { log }] = [world.members.get(primary)!, to.disk];
    if (from.disk.log[log.length - 1] !== log.at(-1)) {
        world.history.fail(MIXED_LOGS);
        return;
    }
    process.isStuck = log.length < from.disk.oldest;
    if (process.isStuck) return;
    process.receiver = { from, to, sender, confirmed: 0 };
    // A slot has one sender.
    sender.senders = [
        ...sender.senders.filter((each) => each.to.name !== to.name),
        process.receiver,
    ];
}

function acknowledge(world: World, member: Member, process: Process): void {
    if (process.loaded.is !== "primary") return;
    const { rule, term } = process.loaded;
    process.waiting = process.waiting.filter((position) => {
        // Such a commit has no promise.
        if (rule.isAsync) return false;
        if (!areConfirmed(process, rule, position)) return true;
        world.acknowledge(member, term, position);
        return false;
    });
}

/** A client commits. It may have a connection to any server, whatever the write Service says. */
export function commit(world: World, member: Member): void {
    if (termLed(member.process)) member.process!.waiting.push(world.append(member));
}
