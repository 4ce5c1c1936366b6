// Benchmark: the time to form a database cluster, compared with the time to start the same pods without Quorum.
import { BenchCluster, type EngineName } from "./cluster.js";
import { compare, timed, type Section } from "./measure.js";
import { manifestFrom, removePlainServers, startPlainServers } from "./plain-servers.js";
import { rawPatroni } from "./raw-patroni.js";
import { removeRaw } from "./raw.js";

export const forming: Section = {
    name: "forming",
    title: "From nothing to a cluster: `pulumi up` against the same pods without Quorum",
    includes: [
        "both: three pods of the same image with the same resources and disks, one per zone, with the images on the nodes",
        "ours: plan, objects, the first member formed, two filled from it, replicating; ends when `pulumi up` has ended, " +
            "all members are ready and a row written through the write Service is on each of them",
        "theirs, MySQL: `kubectl apply` of one StatefulSet (podManagementPolicy: Parallel), no agent; three separate empty " +
            "servers; ends when all three run and let the administrator log in",
        "theirs, PostgreSQL: `kubectl apply` of raw Patroni (see gaps); ends when two replicas stream from its leader",
    ],
    run: async (run, atEnd) => {
        for (const engine of run.engines) {
            run.print(engine);
            const cluster = await BenchCluster.open(run.replication, engine);
            atEnd(() => cluster.remove());
            const { name, prepare, remove } = OTHERS[engine];
            await remove();
            atEnd(remove);
            let start: (() => Promise<unknown>) | undefined;
            const ours = async (): Promise<number> => {
                const duration = await timed(() => cluster.form());
                start ??= await prepare(cluster);
                await cluster.clear();
                return duration;
            };
            const theirs = async (): Promise<number> => {
                const duration = await timed(start!);
                await remove();
                return duration;
            };
            await compare(run, { name: "Quorum", measure: ours }, { name, measure: theirs });
        }
    },
};

/** The setup without Quorum that an engine is compared with. */
interface Other {
    readonly name: string;
    /** Returns the function that starts it. A running cluster of Quorum is the template. */
    readonly prepare: (cluster: BenchCluster) => Promise<() => Promise<unknown>>;
    readonly remove: () => Promise<void>;
}

const OTHERS: Readonly<Record<EngineName, Other>> = {
    mysql: {
        name: "plain StatefulSet",
        prepare: async (cluster) => {
            const manifest = await manifestFrom(cluster);
            return () => startPlainServers(manifest);
        },
        remove: removePlainServers,
    },
    postgresql: {
        name: "raw Patroni",
        prepare: () => Promise.resolve(rawPatroni),
        remove: removeRaw,
    },
};
