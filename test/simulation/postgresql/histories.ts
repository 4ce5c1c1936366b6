// Histories of a PostgreSQL cluster: it forms, has faults and updates in a random order, and must become whole when they end.
import {
    dependsOn,
    electionAmong,
    NO_LEADERSHIP,
    staying,
} from "../../../components/engines/postgresql/pod/leadership/leadership.js";
import { neededAmong } from "../../../components/engines/postgresql/pod/leadership/rules.js";
import type { History } from "../driver/history.js";
import { act } from "./agents.js";
import { commit, kill, observe, run, termLed } from "./servers.js";
import {
    emptyDisk,
    LOST_WRITE,
    type Member,
    NAMES,
    newAgent,
    NO_WAY_BACK,
    type Start,
    World,
} from "./world.js";

export interface Options extends Start {
    /** Whether the number of members changes. */
    readonly scales?: true;
    /** Whether the cluster record is deleted at times. Together with a lost disk, that needs a person. */
    readonly losesRecord?: true;
    /** Whether any number of disks can be lost. A person gives up their writes in the end. */
    readonly losesMajority?: true;
}

const MOVES = 4000;
/** The time in which a cluster must become whole, in seconds. */
const HEALING_SECONDS = 120;

class Cluster {
    private readonly world: World;
    private size: number;

    public constructor(
        private readonly history: History,
        private readonly options: Options,
    ) {
        this.world = new World(history, options);
        this.size = options.size;
    }

    /** Returns whether the cluster has formed, and is whole in the end. */
    public play(): boolean {
        if (!this.heal()) return false;
        this.suffer();
        if (this.history.broken !== undefined || this.heal()) return true;
        const { losesMajority, losesRecord } = this.options;
        const hasLostDisk = [...this.world.members.values()].some((each) => each.hasLostDisk);
        if (!hasLostDisk || !(losesMajority ?? losesRecord)) return false;
        return this.giveUp() === "nothing is left" || this.heal();
    }

    private suffer(): void {
        const { world, history } = this;
        const { random } = history;
        // Each history has its own pace, so that some have slow servers, and others slow agents or many faults.
        const pace = (least: number, most: number) => least + random.next() * (most - least);
        const [faults, agents, eagerness] = [pace(0.003, 0.03), pace(0.3, 0.8), pace(0.2, 0.9)];
        const happens = () => random.chance(eagerness);
        for (let move = 0; move < MOVES && history.broken === undefined; move++) {
            const member = random.oneOf([...world.members.values()])!;
            world.now += 0.05;
            if (random.chance(faults)) this.disturb(member);
            if (random.chance(faults * 1.5)) this.mend();
            if (random.chance(0.02)) this.update();
            if (world.late.length > 0 && random.chance(0.05)) this.deliver();
            if (world.has(`${member.name} is frozen`)) continue;
            if (random.chance(0.1)) commit(world, member);
            if (!random.chance(agents)) run(world, member, happens);
            else if (!world.has(`${member.name}'s agent hangs`)) act(world, member, false);
        }
    }

    private disturb(any: Member): void {
        const { world, history, options } = this;
        const { random } = history;
        const primary = world.members.get(world.state.leadership.primary);
        const member = primary && random.chance(0.3) ? primary : any;
        const { name } = member;
        const other = random.oneOf([...world.members.keys()].filter((each) => each !== name));
        const lasting = (...faults: string[]) => faults.forEach((each) => world.faults.add(each));
        const cuts = (to: string) => [`${name}>${to}`, `${to}>${name}`];
        const [what, make] = random.oneOf(
            Object.entries({
                "loses its server": () => kill(member),
                "loses its agent": () => (member.agent = newAgent()),
                "loses power": () => {
                    this.powerOff(member);
                    lasting(`${name} is frozen`);
                },
                "is frozen": () => lasting(`${name} is frozen`),
                "has an agent that hangs": () => lasting(`${name}'s agent hangs`),
                "loses the API server": () => lasting(`${name}>api`),
                [`cannot send to ${other}`]: () => lasting(`${name}>${other}`),
                "is cut off from the members": () => lasting(...NAMES.flatMap(cuts)),
                "loses its disk, if it may": () => this.loseDisk(member),
                "removes old WAL": () => (member.disk.oldest = member.disk.log.length - 1),
                "sees a rotation of the passwords": () => (member.password = ++world.password),
                "is asked to copy its data again": () => world.toRebuild.add(name),
                "is asked to lead": () => world.change({ successor: name }),
                ...(options.scales && {
                    "sees another size planned": () => (this.size = random.between(1, 5)),
                }),
                ...(options.losesRecord && { "sees the record lost": () => this.loseRecord() }),
            } satisfies Record<string, () => unknown>),
        )!;
        history.note(`${name} ${what}`);
        make();
    }

    /** Ends all faults of one member. */
    private mend(): void {
        const { world, history } = this;
        const member = history.random.oneOf([...world.members.values()])!;
        const { name } = member;
        member.password = world.password;
        history.note(`${name} is well again`);
        for (const fault of world.faults)
            if (fault.startsWith(name) || fault.endsWith(`>${name}`)) world.faults.delete(fault);
    }

    private powerOff(member: Member): void {
        kill(member);
        member.agent = newAgent();
    }

    /** Each rule survives the loss of as many disks as it needs confirmers. The members must keep a majority, too. */
    private loseDisk(member: Member): void {
        const { members, state, version } = this.world;
        const late = this.world.late.filter((write) => write.version === version);
        const lost = [...members.values()].filter(({ hasLostDisk }) => hasLostDisk).length;
        const most = Math.min(
            neededAmong(staying(state)),
            ...[state, ...late].flatMap(({ leadership }) =>
                leadership.rules.map(({ needed }) => needed),
            ),
            state.leadership.term === 0 ? 0 : Infinity,
        );
        const hasOther = [...members.values()].some(
            (each) => each !== member && each.disk.marker && state.members.includes(each.name),
        );
        if (!hasOther || (lost >= most && !this.options.losesMajority)) return;
        this.history.count("lost disks");
        this.powerOff(member);
        Object.assign(member, { disk: emptyDisk(), hasLostDisk: true });
    }

    /** The membership job writes the members into the new record. */
    private loseRecord(): void {
        this.history.count("lost records");
        this.world.change({ leadership: NO_LEADERSHIP, leaving: [], successor: undefined });
    }

    private deliver(): void {
        const { late, history } = this.world;
        const [write] = late.splice(history.random.between(0, late.length - 1), 1);
        if (!this.world.write(write!.version, write!.leadership)) return;
        history.note("a late write reaches the record");
        history.count("late writes");
    }

    /** One step of the membership job, which is only imitated here. It deletes a disk as soon as `dependsOn` allows that. */
    private update(): void {
        const { world, history } = this;
        const { members, leaving, leadership, successor } = world.state;
        const isDone = successor === leadership.primary || !members.includes(successor!);
        const wanted = NAMES.slice(0, this.size);
        const primary = world.members.get(leadership.primary);
        const server = primary && observe(primary);
        const followers = (server?.is === "primary" && server.followers) || [];
        for (const name of wanted) if (!world.members.has(name)) world.addMember(name);
        const joining = wanted.find(
            (name) =>
                !members.includes(name) &&
                followers.includes(name) &&
                world.members.get(name)!.disk.marker,
        );
        const unwanted = members.filter((name) => !wanted.includes(name));
        const gone = [...world.members.keys()].find(
            (name) =>
                !wanted.includes(name) &&
                (!members.includes(name) || (leaving.includes(name) && leadership.term > 0)) &&
                !dependsOn(leadership, name),
        );
        if (joining) {
            history.note(`${joining} joins`);
            world.change({ members: [...members, joining] });
        } else if (unwanted.join() !== leaving.join()) {
            history.note(`these are to leave: ${unwanted.join()}`);
            world.change({ leaving: unwanted });
        } else if (gone) {
            history.note(`${gone} is deleted with its disk`);
            history.count("removed members");
            kill(world.members.get(gone)!);
            world.members.delete(gone);
            const others = (names: readonly string[]) => names.filter((name) => name !== gone);
            world.change({ members: others(members), leaving: others(leaving) });
        } else if (leaving.includes(leadership.primary) && successor !== "a") {
            world.change({ successor: "a" });
        } else if (successor !== undefined && isDone) {
            world.change({ successor: undefined });
        }
    }

    /** `failover:`. The members without data are given up, and with them only the writes that no other member has. */
    private giveUp(): "nothing is left" | undefined {
        const { world, history } = this;
        const all = [...world.members.values()];
        const left = all.filter(
            ({ name, disk }) => disk.marker && world.state.members.includes(name),
        );
        for (const [position, record] of world.acknowledged) {
            if (left.some(({ disk }) => disk.log[position - 1] === record)) continue;
            if (!this.options.losesMajority) history.fail(LOST_WRITE);
            history.count("writes that were given up");
            world.acknowledged.delete(position);
        }
        if (left.length === 0) return "nothing is left";
        // The number of a term is used again if the record and all of its disks are lost.
        if (world.promoted.term > world.state.leadership.term)
            world.promoted = { term: 0, log: [] };
        history.count("forced failovers");
        const names = left.map(({ name }) => name);
        history.note(`all members are given up but ${names.join()}`);
        world.change({ leadership: electionAmong(names, world.state.leadership) });
        return undefined;
    }

    /** Ends all faults, and lets everything run by turns. */
    private heal(): boolean {
        const { world, history } = this;
        history.note("no fault is left");
        world.faults.clear();
        while (world.late.length > 0) this.deliver();
        for (const end = world.now + HEALING_SECONDS; world.now < end; world.now += 0.1) {
            this.update();
            for (const member of world.members.values()) {
                member.password = world.password;
                act(world, member, true);
                run(world, member, () => true);
            }
            if (this.isWhole()) return this.acceptsWrite();
        }
        return false;
    }

    private isWhole(): boolean {
        const { members, state } = this.world;
        const { primary, term, rules, isServing, rebuilding } = state.leadership;
        const leader = members.get(primary);
        const [rule] = rules;
        return (
            isServing &&
            state.successor === undefined &&
            [members.size, state.members.length].every((size) => size === this.size) &&
            !rebuilding.some((name) => members.has(name)) &&
            rules.length === 1 &&
            rule!.confirmers.length === this.size - 1 &&
            rule!.needed === neededAmong(state.members) &&
            termLed(leader?.process) === term &&
            leader!.process!.senders.length === this.size - 1 &&
            [...members.values()].every(({ disk }) => disk.log.at(-1) === leader!.disk.log.at(-1))
        );
    }

    private acceptsWrite(): boolean {
        const { world } = this;
        const leader = world.members.get(world.state.leadership.primary)!;
        commit(world, leader);
        for (let round = 0; round < 5; round++)
            for (const member of world.members.values()) run(world, member, () => true);
        const { log } = leader.disk;
        const hasAll = [...world.acknowledged].every(([at, record]) => log[at - 1] === record);
        if (!hasAll) this.history.fail(LOST_WRITE);
        return leader.process!.waiting.length === 0;
    }
}

export function play(history: History, options: Options): void {
    if (!new Cluster(history, options).play()) history.fail(NO_WAY_BACK);
}
