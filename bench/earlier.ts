// Benchmark: this version of Quorum against an earlier one. It shows whether a change made forming slower or write gaps longer.
import { ensureSandbox } from "../sandbox/index.js";
import { earlierVersion, WITH_SCRIPTS } from "../test/cluster/earlier.js";
import { BenchCluster } from "./cluster.js";
import { compareGaps } from "./gaps.js";
import { compare, subjectOf, timed, type Section, type Side } from "./measure.js";

export const earlier: Section = {
    name: "earlier",
    title: "Against an earlier version",
    includes: [
        `This version runs beside commit ${WITH_SCRIPTS}, in which pods ran shell scripts. Both have the same configuration and the same sandbox.`,
        "Forming and the write gaps are measured as in their own sections.",
        "Pulumi's state is the output of `pulumi stack export` after forming, without indentation.",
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
            const subject = subjectOf(run, engine);
            await compare(
                run,
                { subject, what: "forming" },
                forming(pair[0], "now"),
                forming(pair[1], "earlier"),
            );
            const [now, before] = [await pair[0].stateSize(), await pair[1].stateSize()];
            run.record({
                subject,
                what: "Pulumi's state",
                unit: "MB",
                values: { now: now / 1e6, earlier: before / 1e6 },
            });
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
