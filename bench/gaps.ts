// Benchmark: how long writes stop after a disturbance. Quorum's PostgreSQL and MySQL are compared with raw Patroni and raw group
// replication, in the same run, with the same disturbances and the client of the cluster tests.
import { disturbNetwork, healNetwork, kubectl, NODES, zoneDown, zoneUp } from "../sandbox/index.js";
import { type Pod, restartsOf, signalPod } from "../test/harness/pods/kubernetes.js";
import {
    type EngineClient,
    type Report,
    type Session,
    sleep,
    Workload,
} from "../test/harness/pods/workload.js";
import { BenchCluster, type EngineName, MEMBERS } from "./cluster.js";
import { AcknowledgedWrites, type Contender } from "./contender.js";
import { compare, type Run, type Section, type Side, subjectOf } from "./measure.js";
import { rawGroupReplication } from "./raw-group-replication.js";
import { rawPatroni } from "./raw-patroni.js";
import { removeRaw } from "./raw.js";

/** Duration of an outage: longer than any failover in this benchmark. */
const OUTAGE_MILLISECONDS = 40_000;
/** A cluster can still look healthy directly after a disturbance. After this time, its state is known. */
const AFTERWARDS_MILLISECONDS = 15_000;
/** The same duration as in the fault tests (test/pods/steps/short-faults.ts). */
const FAULT_SECONDS = 15;
/** The time between two attempts to connect, while none has an answer. */
const ATTEMPT_MILLISECONDS = 200;
/** The databases' processes, as `pgrep` finds them. */
const PROCESSES = "mysqld|postgres";

interface Disturbance {
    readonly name: string;
    /** Whether the primary can hand over first. Then possibly no write fails. */
    readonly isGraceful?: true;
    readonly happen: (contender: Contender) => Promise<void>;
}

const DISTURBANCES: readonly Disturbance[] = [
    {
        name: "planned switchover",
        isGraceful: true,
        happen: (contender) => contender.moveLeadership(),
    },
    {
        name: "primary's pod deleted",
        isGraceful: true,
        happen: async (contender) => deletePod(await contender.leadersPod()),
    },
    {
        name: "primary's processes killed",
        happen: async (contender) => {
            await contender.killLeader();
            await sleep(AFTERWARDS_MILLISECONDS);
        },
    },
    {
        name: `primary frozen for ${FAULT_SECONDS} s`,
        happen: async (contender) => {
            const pod = await contender.leadersPod();
            const each = (signal: "STOP" | "CONT") => signalPod(pod, PROCESSES, signal);
            await each("STOP");
            await sleep(FAULT_SECONDS * 1000).finally(() => each("CONT"));
            await sleep(AFTERWARDS_MILLISECONDS);
        },
    },
    {
        name: `primary's node cut off for ${OUTAGE_MILLISECONDS / 1000} s`,
        happen: async (contender) =>
            cutNetwork(OUTAGE_MILLISECONDS, [(await contender.leadersPod()).spec.nodeName]),
    },
    {
        name: `nodes cut off from one another for ${FAULT_SECONDS} s`,
        happen: () => cutNetwork(FAULT_SECONDS * 1000),
    },
    { name: "zone of the primary without power", happen: cutPower },
];

const RAW: Readonly<Record<EngineName, () => Promise<Contender>>> = {
    postgresql: rawPatroni,
    mysql: rawGroupReplication,
};

export const gaps: Section = {
    name: "gaps",
    title: "Failover time: write gaps",
    includes: [
        "A gap is the longest time between two acknowledged writes. One client writes a row every 20 ms, until all members are back and a write has succeeded. The benchmark fails if Quorum loses an acknowledged write.",
        `On both sides the client gives a write up after 2 s. While no connection answers, it opens another every ${ATTEMPT_MILLISECONDS} ms. A client that waits for one attempt adds up to its connect timeout.`,
        "Both sides have three members over three zones, and the same image, resources and disks. MySQL has the same time limits on both sides, and Patroni the shortest lock that it accepts.",
        "Each round begins with pods that have never restarted. Kubernetes delays a further restart (CrashLoopBackOff), and then the gap can be as long as after a power cut.",
        "Quorum: the client uses the write Service. The planned switchover is a change of `primary` and `pulumi up`. ",
        "Raw Patroni: a StatefulSet with quorum commit, and a Service that selects Patroni's label. Patroni's API makes the switchover.",
        "Raw group replication: a StatefulSet, and a client that finds the primary itself. `group_replication_set_as_primary` makes the switchover, also in preStop. If the group stays broken for more than a minute, the benchmark repairs it as an administrator would. A longer gap includes that wait.",
    ],
    run: async (run, atEnd) => {
        for (const engine of run.engines) {
            await measureEngine(run, engine, atEnd);
        }
    },
};

async function measureEngine(
    run: Run,
    engine: EngineName,
    atEnd: (undo: () => Promise<unknown>) => void,
): Promise<void> {
    const cluster = await BenchCluster.open(run.replication, engine);
    atEnd(() => cluster.remove());
    await removeRaw();
    atEnd(() => removeRaw());
    await cluster.form();
    await compareGaps(run, engine, [cluster.asContender(), await RAW[engine]()]);
    await removeRaw();
    await cluster.clear();
}

/** Compares the write gaps of two running clusters, for each disturbance. */
async function compareGaps(
    run: Run,
    engine: EngineName,
    pair: readonly [Contender, Contender],
): Promise<void> {
    const writes = pair.map((contender) => new AcknowledgedWrites(run, contender));
    const healthy = () => Promise.all(pair.map((each) => each.healthy()));
    await healthy();
    for (const disturbance of DISTURBANCES) {
        const measured = { subject: subjectOf(run, engine), what: disturbance.name };
        const side = (at: 0 | 1): Side => ({
            name: pair[at].name,
            measure: async () => {
                const { ids, longestGap } = await disturb(pair[at], disturbance);
                writes[at]!.add(ids);
                // The outage of a zone or of the network affects both clusters.
                await healthy();
                for (const each of writes) await each.check(disturbance.name);
                return longestGap;
            },
        });
        await compare(run, measured, side(0), side(1));
    }
}

async function disturb(
    contender: Contender,
    { name, happen, isGraceful }: Disturbance,
): Promise<Report> {
    await replaceRestartedPods(contender);
    const report = await Workload.during(
        eager(await contender.client()),
        await contender.hosts(),
        async () => {
            await happen(contender);
            await contender.healthy();
        },
    );
    if (!isGraceful && report.failed === 0)
        throw new Error(`"${name}" has not reached ${contender.name}: no write has failed`);
    return report;
}

/** Begins a further attempt to connect while earlier ones hang. Otherwise each gap would be a multiple of the client's time limit. */
const eager = (client: EngineClient): EngineClient => ({
    ...client,
    connect: async (host) => {
        const attempts: Promise<Session>[] = [];
        let session: Session | undefined;
        try {
            while (!session) {
                attempts.push(client.connect(host));
                session = await Promise.race([
                    ...attempts,
                    sleep(ATTEMPT_MILLISECONDS).then(() => undefined),
                ]);
            }
            return session;
        } finally {
            for (const attempt of attempts)
                attempt
                    .then((other) => (other === session ? undefined : other.close()))
                    .catch(() => undefined);
        }
    },
});

/** The kubelet delays each restart of a container after its first (CrashLoopBackOff). A round must not inherit that from an earlier one. */
async function replaceRestartedPods(contender: Contender): Promise<void> {
    const hasRestarted = (pod: Pod) => Object.values(restartsOf(pod)).some((count) => count > 0);
    for (let deleted = 0; ; deleted++) {
        const pod = (await contender.pods()).find(hasRestarted);
        if (!pod) return;
        if (deleted === 2 * MEMBERS) throw new Error(`new pods of ${contender.name} restart too`);
        await deletePod(pod);
        await contender.healthy();
    }
}

async function deletePod({ metadata: { namespace, name } }: Pod): Promise<void> {
    await kubectl(["delete", "pod", "--namespace", namespace, name, "--wait=false"]);
    await sleep(AFTERWARDS_MILLISECONDS);
}

async function cutNetwork(milliseconds: number, nodes?: readonly string[]): Promise<void> {
    await disturbNetwork("cut", nodes);
    await sleep(milliseconds).finally(() => healNetwork());
    await sleep(AFTERWARDS_MILLISECONDS);
}

async function cutPower(contender: Contender): Promise<void> {
    const { spec } = await contender.leadersPod();
    const { zone } = NODES.find(({ name }) => name === spec.nodeName)!;
    await zoneDown(zone);
    try {
        await sleep(OUTAGE_MILLISECONDS);
    } finally {
        await zoneUp(zone);
    }
}
