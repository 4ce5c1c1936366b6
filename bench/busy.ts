// Benchmark: a MySQL group on a machine whose processors are taken by other processes. Members then miss one another's heartbeats, and the
// group falls apart. Quorum's cluster and raw group replication run side by side, through the same minute.
import { execa } from "execa";
import { setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Workload } from "../test/harness/pods/workload.js";
import { BenchCluster } from "./cluster.js";
import { AcknowledgedWrites, type Contender } from "./contender.js";
import { type Run, seconds, type Section } from "./measure.js";
import { rawGroupReplication } from "./raw-group-replication.js";
import { removeRaw } from "./raw.js";

const PROCESSES = 100;
const BUSY_SECONDS = 60;
/** How long the benchmark waits for a cluster to become whole by itself. */
const PATIENCE_SECONDS = 180;

type Group = Contender & { readonly isWhole: () => Promise<boolean> };

export const busy: Section = {
    name: "busy",
    title: "A busy machine",
    includes: [
        `${PROCESSES} endless loops run for ${BUSY_SECONDS} s outside of the sandbox. They also slow the control plane and the client.`,
        "Both sides are MySQL groups of three members, with a client that writes a row every 20 ms. Nobody repairs anything.",
        "A group is whole when every member is online and a write succeeds. The benchmark fails if Quorum's group does not become whole, or loses an acknowledged write.",
    ],
    run: async (run, atEnd) => {
        const cluster = await BenchCluster.open("group");
        atEnd(() => cluster.remove());
        await removeRaw();
        atEnd(() => removeRaw());
        await cluster.form();
        const pair: Group[] = [
            { ...cluster.asContender(), isWhole: () => cluster.isWholeGroup() },
            await rawGroupReplication(),
        ];
        const writes = pair.map((each) => new AcknowledgedWrites(run, each));
        for (let round = 1; round <= run.rounds; round++) {
            await Promise.all(pair.map((each) => each.healthy()));
            const ended = sleep(2000).then(() => keepBusy(run));
            const outcomes = await Promise.all(
                pair.map((each, at) => outcome(each, writes[at]!, ended)),
            );
            for (const { line, isFailure } of outcomes) {
                (isFailure ? run.fail : run.print)(`round ${round}: ${line}`);
            }
            // Without Quorum's time, the other side would come first in the table, and invert its ratios.
            if (outcomes[0]!.wholeAfter === undefined) continue;
            const times = outcomes.flatMap(({ wholeAfter }, at) =>
                wholeAfter === undefined ? [] : [[pair[at]!.name, wholeAfter / 1000] as const],
            );
            run.record({
                subject: "MySQL, group replication",
                what: `whole after the loops, round ${round}`,
                unit: "s",
                values: Object.fromEntries(times),
            });
        }
    },
};

/** Resolves when the loops have ended. Each ends by itself, also if this process is killed. */
async function keepBusy({ signal }: Run): Promise<void> {
    setMaxListeners(2 * PROCESSES, signal);
    const end = Math.round(Date.now() / 1000) + BUSY_SECONDS;
    const loop = `while ((EPOCHSECONDS < ${end})); do :; done`;
    const start = () => execa("bash", ["-c", loop], { cancelSignal: signal, stdio: "ignore" });
    await Promise.all(Array.from({ length: PROCESSES }, start));
}

async function outcome(
    group: Group,
    writes: AcknowledgedWrites,
    ended: Promise<void>,
): Promise<{ line: string; isFailure: boolean; wholeAfter?: number }> {
    const [client, hosts] = [await group.client(), await group.hosts()];
    const load = Workload.start(client, hosts);
    let after = 0;
    let isWhole = false;
    try {
        await ended;
        const [since, written] = [performance.now(), load.count()];
        while (!isWhole && after < PATIENCE_SECONDS * 1000) {
            await sleep(500);
            isWhole = load.count() > written && (await group.isWhole().catch(() => false));
            after = performance.now() - since;
        }
    } finally {
        await load.stop();
    }
    const { ids, longestGap } = await load.stop();
    const gap = `longest gap ${seconds(longestGap)}`;
    writes.add(ids);
    if (!isWhole) {
        return {
            line: `${group.name}: NOT WHOLE ${seconds(after)} after the end, ${gap}`,
            isFailure: group.isQuorum === true,
        };
    }
    await writes.check("after the loops");
    const line = `${group.name}: whole ${seconds(after)} after the end, ${gap}, ${ids.length} writes`;
    return { line, isFailure: false, wholeAfter: after };
}
