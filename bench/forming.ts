// Benchmark: the time to form a database cluster, compared with the time to start the same pods without Quorum.
import { BenchCluster, type EngineName } from "./cluster.js";
import { compare, subjectOf, timed, type Section } from "./measure.js";
import { manifestFrom, removePlainServers, startPlainServers } from "./plain-servers.js";
import { rawPatroni } from "./raw-patroni.js";
import { removeRaw } from "./raw.js";

export const forming: Section = {
    name: "forming",
    title: "Forming a cluster",
    includes: [
        "Both sides start three pods, one in each zone, with the same image, resources and disks. The nodes have the images already.",
        "Quorum: from the start of `pulumi up` until it has ended, all members are ready, and each has a row that was written through the write Service.",
        "Plain StatefulSet: from `kubectl apply` until three separate empty MySQL servers let the administrator log in. They do not replicate.",
        "Raw Patroni: from `kubectl apply` until Patroni without Quorum has a leader and two streaming replicas.",
    ],
    run: async (run, atEnd) => {
        for (const engine of run.engines) {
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
            await compare(
                run,
                { subject: subjectOf(run, engine), what: "forming" },
                { name: "Quorum", measure: ours },
                { name, measure: theirs },
            );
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
