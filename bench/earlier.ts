// Benchmark: this version of Quorum against an earlier one. It shows whether a change made forming slower or write gaps longer.
import { ensureSandbox } from "../sandbox/index.js";
import { earlierVersion, WITH_SCRIPTS } from "../test/cluster/earlier.js";
import { BenchCluster } from "./cluster.js";
import { compareGaps } from "./gaps.js";
import { compare, timed, type Run, type Section, type Side } from "./measure.js";

export const earlier: Section = {
    name: "earlier",
    title: `Forming, Pulumi's state and write gaps: this version against commit ${WITH_SCRIPTS}`,
    includes: [
        "both: the cluster of the sections forming and gaps, with the same configuration, side by side in one sandbox",
        "state: the characters of `pulumi stack export` without indentation, after forming",
    ],
    run: async (run, atEnd) => {
        const version = await earlierVersion(WITH_SCRIPTS);
        await ensureSandbox(run.engines);
        for (const engine of run.engines) {
            const pair = [
                await BenchCluster.open(run.replication, engine),
                await BenchCluster.open(run.replication, engine, { name: "earlier", version }),
            ] as const;
            pair.forEach((cluster) => atEnd(() => cluster.remove()));
            run.print(`${engine}, forming`);
            await compare(run, forming(pair[0], "now"), forming(pair[1], "earlier"));
            await compareState(run, ...pair);
            await compareGaps(run, engine, [
                pair[0].asContender("now"),
                pair[1].asContender("earlier"),
            ]);
            for (const cluster of pair) await cluster.clear();
        }
    },
};

/** The cluster of the last round stays. */
const forming = (cluster: BenchCluster, name: string): Side => ({
    name,
    measure: async () => {
        await cluster.clear();
        return timed(() => cluster.form());
    },
});

async function compareState(run: Run, now: BenchCluster, before: BenchCluster): Promise<void> {
    const [ours, theirs] = [await now.stateSize(), await before.stateSize()];
    const megabytes = (size: number): string => `${(size / 1e6).toFixed(2)} MB`;
    run.print(
        `state: now ${megabytes(ours)}, earlier ${megabytes(theirs)}, RATIO ${(ours / theirs).toFixed(2)}`,
    );
}
