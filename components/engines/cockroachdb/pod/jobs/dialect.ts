// What CockroachDB and its fork KaiwuDB do differently in jobs.

import type { Node } from "./nodes";

/** What a dialect may ask the cluster (database.ts). Every method rejects without an answer. */
export interface Questions {
    run(words: readonly string[]): Promise<string>;
    sql(statements: string): Promise<string[]>;
    replicasOf(ids: readonly string[]): Promise<number>;
}

export interface Dialect {
    /** The command line of the vendor's program, before its arguments. */
    readonly program: readonly string[];
    /** The schema of the internal tables. */
    readonly internal: string;
    /** The statement that opens those tables for a session, if they are closed. */
    readonly unlock?: string;
    /** The options with which `node decommission` counts the replicas of nodes that were told to leave. */
    readonly counting: readonly string[];
    /** The options with which it only checks that the replicas have another place, if it can do that. */
    readonly checking?: readonly string[];
    /** The cluster setting for the time in which a draining node still accepts clients. */
    readonly drainWait: string;
    /** The statement that keeps the cluster from finalizing an upgrade by itself, if it would do that. */
    readonly holdUpgrade?: string;
    /** Whether a node is out for good, if `node status` does not say so. `final` has the ids of those that the record knows to be out. */
    readonly hasLeft?: (
        database: Questions,
        node: Node,
        final: readonly string[],
    ) => Promise<boolean>;
    /** Why these nodes must not be restarted with a release of this series, as sentences; `undefined` if they may. */
    readonly upgradeRefusal: (
        database: Questions,
        nodes: readonly Node[],
        series: string,
    ) => Promise<string | undefined>;
}
