// What the agents use beside an idle database without features. The measurement takes minutes, and needs a quiet machine.
import { readFileSync } from "node:fs";
import { expect } from "vitest";
import { journey, type Step } from "../harness/pods/journey.js";
import { processesOf } from "../harness/pods/kubernetes.js";
import { mongodb, mysqlGroup, postgresql } from "../harness/pods/subjects.js";
import { sleep } from "../harness/pods/workload.js";
import { AGENT } from "../pods/steps/dead-agents.js";

/** Seen: an agent of MySQL at rest used between 9.0 and 10.7 mCPU in five successive periods of 30 s. */
const REST_SECONDS = 120;

/** The processor time of a process in milliseconds: fields 14 and 15 of its `stat`, in hundredths of a second. */
function millisecondsOf(pid: number): number {
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(" ");
    return 10 * (Number(fields[13]) + Number(fields[14]));
}

/** The memory of a process in MiB, without the mapped files of Node.js, which all agents of a node share. */
const mebibytesOf = (pid: number): number =>
    Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))![1]) / 1024;

const atRest: Step = {
    title: "an agent at rest uses at most 10 mCPU and 50 MiB",
    run: (cluster) =>
        cluster.withoutWriter(async () => {
            // Node.js compiles an agent's loops in their first rounds.
            await sleep(30_000);
            const pods = [...(await cluster.namespace.members()).values()];
            const agents = (await Promise.all(pods.map((pod) => processesOf(pod, AGENT)))).flat();
            expect(agents).toHaveLength(3);
            const before = agents.map(millisecondsOf);
            await sleep(REST_SECONDS * 1000);
            for (const [at, pid] of agents.entries()) {
                expect((millisecondsOf(pid) - before[at]!) / REST_SECONDS).toBeLessThanOrEqual(10);
                expect(mebibytesOf(pid)).toBeLessThanOrEqual(50);
            }
        }),
};

for (const subject of [postgresql, mysqlGroup, mongodb]) journey(subject, { steps: [atRest] });
