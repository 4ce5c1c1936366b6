// The state of the model of a PostgreSQL cluster, and the promises that are checked in it.
import type {
    Marker,
    Memory,
} from "../../../components/engines/postgresql/pod/agent/decide/seen.js";
import type { Step } from "../../../components/engines/postgresql/pod/agent/decide/steps.js";
import {
    type ClusterState,
    type Durability,
    type Leadership,
    NO_LEADERSHIP,
} from "../../../components/engines/postgresql/pod/leadership/leadership.js";
import {
    type CommitRule,
    cover,
} from "../../../components/engines/postgresql/pod/leadership/rules.js";
import type { History } from "../driver/history.js";

export const LOST_WRITE = "a new primary lacks an acknowledged write";
export const TWO_PRIMARIES = "a former primary acknowledges a write that its successor lacks";
export const UNSAFE_RECORD = "the record allows an election among members that lack a write";
export const MIXED_LOGS = "a member continues its log with that of another history";
export const NO_WAY_BACK = "the cluster is not whole again after the faults";

/** The records of the WAL. No two records have the same number, and a position is a count of records. */
export type Log = readonly number[];

export interface Disk {
    marker: Marker | undefined;
    isReleased: boolean;
    log: Log;
    /** The server has removed the WAL before this position. */
    oldest: number;
    isShutDownCleanly: boolean;
}

/** What the agent has told the server. It is in memory, and ends with the server's container. */
type Configuration =
    | { readonly is: "replica"; readonly source?: { primary: string; term: number } }
    | {
          readonly is: "primary";
          readonly term: number;
          readonly rule: CommitRule;
          /** The agent was killed before it asked for the promotion. */ readonly isHalfDone?: boolean;
      };

/** A WAL receiver, and its sender. Each side notices late that the other has gone. */
export interface Connection {
    readonly from: Member;
    readonly to: Member;
    readonly sender: Process;
    /** The position that the sender has heard of. */
    confirmed: number;
}

export interface Process {
    /** The configuration in force. */
    loaded: Configuration;
    isInRecovery: boolean;
    replayed: number;
    receiver?: Connection | undefined;
    isStuck: boolean;
    senders: Connection[];
    /** The positions of the commits whose clients wait. */
    waiting: number[];
}

export interface Agent {
    memory: Memory;
    /** The record of this round, and its version. */
    read?: { readonly state: ClusterState | undefined; readonly version: number } | undefined;
    steps: Step[];
    /** Of a step that takes time: when it began, and what it has got by then. */
    began?: { readonly at: number; readonly log: Log } | undefined;
}

export interface Member {
    readonly name: string;
    disk: Disk;
    configuration: Configuration | undefined;
    process: Process | undefined;
    agent: Agent;
    /** Whether a fault has taken its data, and it has no new data yet. */
    hasLostDisk: boolean;
    /** The number of the rotation whose password it has. */
    password: number;
}

export interface Start {
    readonly size: number;
    readonly durability: Durability;
}

export const NAMES = ["a", "b", "c", "d", "e"];

export const emptyDisk = (): Disk => ({
    marker: undefined,
    isReleased: false,
    log: [],
    oldest: 0,
    isShutDownCleanly: false,
});

export const newAgent = (): Agent => ({ memory: new Map(), steps: [] });

export class World {
    /** The members that have asked for a new copy. */
    public readonly toRebuild = new Set<string>();
    /** The members that have a pod. */
    public readonly members = new Map<string, Member>();
    public state: ClusterState;
    public version = 0;
    /** Writes that reach the API server after their sender has given up. */
    public late: { readonly version: number; readonly leadership: Leadership }[] = [];
    /** The faults that last, such as `a>b` for packets that are lost in one direction. */
    public readonly faults = new Set<string>();
    public now = 0;
    public password = 0;
    /** The position of each acknowledged write -> its record. */
    public readonly acknowledged = new Map<number, number>();
    /** The newest term in which a server was promoted, and its log at that time. */
    public promoted = { term: 0, log: [] as Log };
    private records = 0;

    /** The first member has just run `initdb`. */
    public constructor(
        public readonly history: History,
        { durability }: Start,
    ) {
        const first = this.addMember("a");
        first.disk.marker = { history: [{ number: 1, start: 0 }], isPrimary: false };
        this.append(first);
        const asked = { members: ["a"], leaving: [], durability, successor: undefined };
        this.state = { ...asked, leadership: NO_LEADERSHIP };
    }

    public addMember(name: string): Member {
        const member: Member = {
            ...{ name, disk: emptyDisk(), configuration: undefined, process: undefined },
            ...{ agent: newAgent(), hasLostDisk: false, password: this.password },
        };
        this.members.set(name, member);
        return member;
    }

    public change(changes: Partial<ClusterState>): void {
        this.state = { ...this.state, ...changes };
        this.version++;
        this.checkRules();
    }

    /** A conditional write. */
    public write(version: number, leadership: Leadership): boolean {
        if (version !== this.version) return false;
        if (leadership.isServing && leadership.term > this.state.leadership.term)
            this.history.count("handovers");
        this.change({ leadership });
        return true;
    }

    public has(fault: string): boolean {
        return this.faults.size > 0 && this.faults.has(fault);
    }

    public reaches(from: Member, to: Member): boolean {
        return !this.has(`${from.name}>${to.name}`) && !this.has(`${to.name} is frozen`);
    }

    /** The server at which a login succeeds. */
    public logIn(from: Member, name: string | undefined): Process | undefined {
        const to = this.members.get(name ?? "");
        const isOpen = to && this.reaches(from, to) && this.reaches(to, from);
        return isOpen && from.password === this.password ? to.process : undefined;
    }

    public append({ disk }: Member): number {
        disk.log = [...disk.log, ++this.records];
        return disk.log.length;
    }

    public promote(member: Member, term: number): void {
        const { log } = member.disk;
        this.history.note(`${member.name} is promoted in term ${term} at ${log.length}`);
        this.history.count("promotions");
        // A promotion may complete after the next election. That server can acknowledge nothing.
        if (term > this.promoted.term) {
            this.promoted = { term, log };
            for (const [position, record] of this.acknowledged)
                if (log[position - 1] !== record) this.history.fail(LOST_WRITE);
        }
        this.append(member);
    }

    public acknowledge({ name, disk }: Member, term: number, position: number): void {
        const record = disk.log[position - 1]!;
        this.history.note(`${name} acknowledges ${position} in term ${term}`);
        this.history.count("acknowledged writes");
        this.acknowledged.set(position, record);
        if (term < this.promoted.term && this.promoted.log[position - 1] !== record)
            this.history.fail(TWO_PRIMARIES);
        this.checkRules();
    }

    /** Few histories have the very faults that turn wrong rules into a loss. A log with the last acknowledged write has the others too. */
    private checkRules(): void {
        const { term, rules } = this.state.leadership;
        if (term === 0 || this.acknowledged.size === 0) return;
        const last = Math.max(...this.acknowledged.keys());
        const lacks = ({ marker, isReleased, log }: Disk) =>
            marker ? log[last - 1] !== this.acknowledged.get(last) : isReleased;
        const lacking = [...this.members.values()].filter(({ disk }) => lacks(disk));
        if (
            cover(
                lacking.map(({ name }) => name),
                rules,
            )
        )
            this.history.fail(UNSAFE_RECORD);
    }
}
