// What an engine implements for the agent beside each of its members.

import type { Pod } from "../pod";
import type { ClusterRecord } from "../record";
import type { Observation } from "../report";
import type { AskStanding } from "../stops";
import type { LoginVerbs } from "./logins";
import type { Member } from "./member";
import type { Obstacle } from "./obstacles";

/** What admission asks about the member's disk (admission.ts). */
export type DiskVerbs = DataVerbs | UnformedVerbs;

interface Emptying {
    /** Removes the data of the database. */
    emptyDisk(): Promise<void>;
}

/** For a database whose disks have stamps (counting.ts). */
export interface StampVerbs extends Emptying {
    hasData(): Promise<boolean>;
    /** Whether another member leads now. Only then is data removed that does not count. */
    hasPrimary(record: ClusterRecord): Promise<boolean>;
}

/** For a database that starts only when it is known which cluster its data belongs to. */
export interface DataVerbs extends StampVerbs {
    readonly startsUnformed?: false;
    /** The cluster to which the data belongs. */
    clusterOfData(): Promise<string>;
    /** Cleans up before the cluster is formed here, perhaps after an interrupted attempt. Resolves to false while it cannot do that. */
    resumeForming?(): Promise<boolean>;
    /** Whether a member without data may start now and copy it. Calls `waitBecause` before it says no. */
    mayCopy?(record: ClusterRecord): Promise<boolean>;
}

/** For a database that also starts while no cluster is formed. It waits by itself until it is formed or let in. */
interface UnformedVerbs extends Emptying {
    readonly startsUnformed: true;
    /** A further condition. Calls `waitBecause` before it says no. */
    mayStart?(record: ClusterRecord): Promise<boolean>;
}

/** What a member asks before it takes the turn to stop (turns.ts). */
export interface TurnVerbs {
    /** The members of which only one may be away. Default: those of the record. */
    peers?(record: ClusterRecord): readonly string[];
    /** Those of the peers that take part now. A member that does not answer takes no part. */
    takingPart(peers: readonly string[], record: ClusterRecord): Promise<readonly string[]>;
    /** What a member is doing (../stops.ts). The agent also asks it about its own member every 3 s, for the report. */
    readonly standing?: AskStanding;
    /** Ends this member's own work that the replicas could not repeat within so many seconds. Then it stops, whatever they do. */
    abandonWork?(seconds: number): Promise<unknown>;
    /** Whether the others have copies of everything that this member holds. */
    isSpared?(record: ClusterRecord): Promise<boolean>;
    /** The wait after all others take part again, in seconds, because {@link isSpared} may use data of this age. */
    readonly settlingSeconds?: number;
}

/** Why a member stops: Kubernetes starts it again, or it does not. */
export type Stop = "restart" | "end";

/** The open connections of a server, and how many it accepts. */
export interface Connections {
    readonly used: number;
    readonly limit: number;
}

/** What the agent does with one database. A verb that rejects is logged. */
export interface AgentVerbs {
    /**
     * Runs each time the database's container starts. Resolves to the server's command line when the server may start: usually after
     * `checkOwner` and `awaitAdmission`. If it rejects, it is called again.
     */
    start(): Promise<readonly string[]>;
    /** Asks the member's own server, for the readiness probe and the report. Rejects if the server does not answer. It runs every 3 s. */
    observe(): Promise<Observation>;
    /** Searches for what keeps clients from a server that answers. It runs every 10 s, and only the report has its result. */
    obstacles?(seen: Observation): Promise<readonly Obstacle[]>;
    /** Counts the server's connections, for the metrics. It runs only when they are read. */
    connections?(): Promise<Connections>;
    readonly turns: TurnVerbs;
    /** Set if `start` checks the stamp of the disk. The agent then keeps that stamp current. */
    readonly hasStamps?: true;
    /** Runs when the database's container is told to stop, before the member waits for its turn. */
    prepareStop?(): Promise<void>;
    /** Runs after that wait: hands leadership over, or closes a database that is being removed. Then Kubernetes stops the server. */
    stop?(why: Stop): Promise<void>;
    /** Starts the engine's own loops, with `every`. They must expect a server that is not started yet, or that runs already. */
    run?(): void;
    /** Further questions of the database's container: `ask.sh NAME ARGUMENT...` succeeds if the hook resolves to true. */
    readonly hooks?: Readonly<Record<string, (args: readonly string[]) => Promise<boolean>>>;
}

/** The agent of one engine. */
export interface Agent {
    readonly verbs: (member: Member<never>) => AgentVerbs;
    /** The application's login, which the agent tries for the report. */
    readonly logins?: (pod: Pod) => LoginVerbs;
    /** Further commands: `node agent.js NAME ARGUMENT...`. */
    readonly commands?: Readonly<Record<string, (pod: Pod, args: string[]) => Promise<void>>>;
}
