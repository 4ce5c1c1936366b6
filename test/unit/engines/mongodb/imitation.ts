// An imitation of a replica set, in place of the connections to its members. transcripts.test.ts gives the same code real answers, and
// test/pods runs it with real servers.
import { OWED } from "../../../../components/engines/mongodb/pod/configuration.js";
import type { Send, Target } from "../../../../components/engines/mongodb/pod/connections.js";
import { memberAt } from "../../../../components/pod/pod.js";
import type { Clock } from "../../../../components/pod/wait.js";
import { checkChange, type ConfigMember, type SetConfig } from "./config-rules.js";
import { driverError, serverError } from "./transcript.js";

export const SET_ID = "0123456789abcdef01234567";
export const hostOf = (member: string): string => `${member}.shop.svc.cluster.local:27017`;
export const zoneOf = (member: string): string => member.split("-")[1]!;

/** `OUTSIDE`: the server runs, and is in no set. */
type State = "PRIMARY" | "SECONDARY" | "STARTUP2" | "RECOVERING" | "OUTSIDE" | "DOWN";
type Command = Readonly<Record<string, unknown>>;
/** An Error is thrown. With `undefined` the imitation answers. */
type Answer = (command: Command, target: Target) => unknown;

const HEARTBEAT_SECONDS = 2;
const COPY_SECONDS = 3;

export class ImitatedSet {
    public members: ConfigMember[];
    public version = 1;
    public isCommitted = true;
    public compatibility = "8.0";
    /** A member that is missing here is down. */
    public readonly states: Record<string, State> = {};
    /** The second and the number of each member's last write. Default: the first write of second 100. */
    public readonly optimes: Record<string, { t: number; i: number }> = {};
    public readonly locked = new Set<string>();
    public readonly tooStale = new Set<string>();
    /** The long operations that every member lists. */
    public operations: object[] = [];
    public readonly users: Command[] = [];
    /** When each frozen member was frozen. */
    public readonly frozen = new Map<string, number>();
    /** The members that have refused to take over, because they were frozen. A real set then has no primary for 10 s. */
    public readonly failedElections: string[] = [];
    private readonly received: Command[] = [];
    private readonly scripted: { name: string; answer: Answer; times: number }[] = [];

    /** The first member is primary. */
    public constructor(
        private readonly clock: Clock,
        names: readonly string[],
        votes: readonly number[] = names.map(() => 1),
    ) {
        this.members = names.map((name, _id) => ({
            ...{ _id, host: hostOf(name), votes: votes[_id]!, priority: votes[_id]! },
            tags: { zone: zoneOf(name) },
        }));
        names.forEach((name, at) => (this.states[name] = at === 0 ? "PRIMARY" : "SECONDARY"));
    }

    public get primary(): string | undefined {
        return Object.keys(this.states).find((name) => this.states[name] === "PRIMARY");
    }

    public set primary(name: string | undefined) {
        if (this.primary) this.states[this.primary] = "SECONDARY";
        if (name) this.states[name] = "PRIMARY";
    }

    /** The votes in the order of the configuration: `110`. */
    public get votes(): string {
        return this.members.map(({ votes }) => votes).join("");
    }

    /** The votes of each reconfiguration that was asked for. */
    public get steps(): string[] {
        return this.asked("replSetReconfig").map(({ replSetReconfig }) =>
            (replSetReconfig as SetConfig).members.map(({ votes }) => votes).join(""),
        );
    }

    public asked(name: string): Command[] {
        return this.received.filter((command) => Object.keys(command)[0] === name);
    }

    public configure(member: string, changes: Partial<ConfigMember>): this {
        this.members = this.members.map((each) =>
            each.host === hostOf(member) ? { ...each, ...changes } : each,
        );
        return this;
    }

    /** The member has given up its vote, as after the loss of its disk. */
    public owe(member: string, priority = "1"): this {
        return this.configure(member, {
            votes: 0,
            priority: 0,
            tags: { zone: zoneOf(member), [OWED]: priority },
        });
    }

    /** Answers the next command of this name so. */
    public once(name: string, answer: unknown): this {
        this.scripted.push({ name, answer: () => answer, times: 1 });
        return this;
    }

    /** Sees each command of this name first. */
    public always(name: string, answer: Answer): this {
        this.scripted.push({ name, answer, times: Infinity });
        return this;
    }

    public readonly send: Send = (target, given) =>
        new Promise((resolve) => {
            const command = JSON.parse(JSON.stringify(given)) as Command;
            const [name = ""] = Object.keys(command);
            if (this.stateOf(target.member) === "DOWN") throw driverError();
            this.received.push(command);
            const script = this.scripted.find((each) => each.name === name && each.times-- > 0);
            const answer = script?.answer(command, target) ?? this.commands[name]!(command, target);
            if (answer instanceof Error) throw answer;
            resolve(answer);
        });

    private stateOf(member: string): State {
        return this.states[member] ?? "DOWN";
    }

    private get lastHeartbeat(): number {
        return Math.floor(this.clock.now() / HEARTBEAT_SECONDS) * HEARTBEAT_SECONDS;
    }

    private config(changes: Partial<SetConfig> = {}): SetConfig {
        const { version, members } = this;
        return {
            _id: "orders",
            term: 1,
            version,
            members,
            settings: { replicaSetId: SET_ID },
            ...changes,
        };
    }

    public readonly commands: Readonly<Record<string, Answer>> = {
        hello: (_, { member }) => {
            const state = this.stateOf(member);
            if (state === "OUTSIDE")
                return { isWritablePrimary: false, secondary: false, isreplicaset: true };
            const self = this.members.find(({ host }) => host === hostOf(member));
            return {
                ...{ setName: "orders", setVersion: this.version, tags: self?.tags },
                ...{ isWritablePrimary: state === "PRIMARY", secondary: state === "SECONDARY" },
                hosts: this.members.filter(({ priority }) => priority > 0).map(({ host }) => host),
                ...(self?.priority === 0 && { passive: true }),
            };
        },
        aggregate: () => ({ cursor: { firstBatch: this.operations } }),
        replSetGetConfig: () => ({ config: this.config(), commitmentStatus: this.isCommitted }),
        replSetGetStatus: (_, { member }) => ({
            date: new Date(this.clock.now() * 1000),
            ...(this.tooStale.has(member) && { tooStale: true }),
            members: this.members.map(({ host }) => {
                const state = this.stateOf(memberAt(host));
                const isAway = state === "DOWN" || state === "OUTSIDE";
                return {
                    ...{ name: host, health: isAway ? 0 : 1 },
                    stateStr: isAway ? "(not reachable/healthy)" : state,
                    optime: { ts: this.optimes[memberAt(host)] ?? { t: 100, i: 1 } },
                    lastHeartbeat: new Date(this.lastHeartbeat * 1000),
                };
            }),
        }),
        replSetReconfig: ({ replSetReconfig }, { member }) => {
            const next = replSetReconfig as SetConfig;
            checkChange(this.config(), this.config(next), hostOf(member));
            [this.version, this.members] = [next.version, [...next.members]];
            for (const [name, state] of Object.entries(this.states)) {
                const isListed = next.members.some(({ host }) => host === hostOf(name));
                if (!isListed && state !== "DOWN") this.states[name] = "OUTSIDE";
                if (!isListed || state !== "OUTSIDE") continue;
                this.states[name] = "STARTUP2";
                void this.clock.sleep(COPY_SECONDS).then(() => (this.states[name] = "SECONDARY"));
            }
            return {};
        },
        currentOp: (_, { member }) => ({
            inprog: [],
            ...(this.locked.has(member) && { fsyncLock: true }),
        }),
        replSetFreeze: ({ replSetFreeze }, { member }) => {
            if (replSetFreeze === 0) this.frozen.delete(member);
            else this.frozen.set(member, this.clock.now());
            return {};
        },
        // The primary chooses the first electable secondary that was not frozen at its last heartbeat.
        replSetStepDown: () => {
            const successor = this.members
                .filter(({ priority }) => priority > 0)
                .map(({ host }) => memberAt(host))
                .filter((name) => this.stateOf(name) === "SECONDARY")
                .find((name) => (this.frozen.get(name) ?? Infinity) >= this.lastHeartbeat);
            if (successor === undefined)
                return serverError(262, "No electable secondaries caught up");
            if (this.frozen.has(successor)) this.failedElections.push(successor);
            this.primary = successor;
            return {};
        },
        replSetInitiate: ({ replSetInitiate }, { member }) => {
            this.members = (replSetInitiate as SetConfig).members.map((each) => ({
                ...each,
                votes: 1,
                priority: 1,
            }));
            this.states[member] = "PRIMARY";
            return {};
        },
        createUser: (command, { isAnonymous }) => {
            if (isAnonymous && this.users.length > 0)
                return serverError(13, "requires authentication");
            this.users.push(command);
            return {};
        },
        usersInfo: ({ usersInfo }) => ({
            users: this.users.filter(({ createUser }) => createUser === usersInfo),
        }),
        buildInfo: () => ({ version: "8.0.26" }),
        getParameter: () => ({ featureCompatibilityVersion: { version: this.compatibility } }),
        setFeatureCompatibilityVersion: ({ setFeatureCompatibilityVersion }) => {
            this.compatibility = setFeatureCompatibilityVersion as string;
            return {};
        },
        rotateCertificates: () => ({}),
    };
}
