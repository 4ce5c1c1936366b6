// A cluster whose write gaps are measured: Quorum's own, or one without Quorum.
import type { Pod } from "../test/cluster/kubernetes.js";
import type { EngineClient } from "../test/cluster/workload.js";

/** A cluster under test, with the operations that the disturbances need. */
export interface Contender {
    readonly name: string;
    /** Whether Quorum has made it. A benchmark fails if such a cluster loses a write; the others' losses are only printed. */
    readonly isQuorum?: true;
    /** Called for each disturbance: a client that connects to the members directly learns their addresses when it is created. */
    readonly client: () => Promise<EngineClient>;
    readonly hosts: () => Promise<{ write: string; read: string }>;
    readonly leadersPod: () => Promise<Pod>;
    readonly moveLeadership: () => Promise<void>;
    readonly deleteLeadersPod: () => Promise<void>;
    readonly killLeader: () => Promise<void>;
    /** Resolves when all members are healthy again. */
    readonly healthy: () => Promise<void>;
}
