// Benchmark: the memory and the processor time that a cluster without load needs in addition to the database's own.
import { setTimeout as sleep } from "node:timers/promises";
import { kubectl } from "../sandbox/index.js";
import { BenchCluster, CLUSTER } from "./cluster.js";
import { median, type Run, type Section, subjectOf } from "./measure.js";

/** kubelet measures containers about every 10 s, and quiet ones less often. */
const INTERVAL_MILLISECONDS = 10_000;
/** The most samples that are added until every container has two different measurements. */
const EXTRA_SAMPLES = 12;
/** The container of the database; the others in a member's pod are agents. */
const DATABASE = "mysql";
const MIB = 1024 * 1024;

interface Pod {
    metadata: { name: string; namespace: string; labels?: Record<string, string> };
    spec: { nodeName?: string };
    status: { phase: string };
}

interface Summary {
    pods: {
        podRef: { name: string; namespace: string };
        containers?: {
            name: string;
            memory?: { rssBytes?: number; workingSetBytes?: number };
            cpu?: { time: string; usageCoreNanoSeconds?: number };
        }[];
    }[];
}

/** One container at one time. Memory is in bytes. */
interface Sample {
    readonly pod: string;
    readonly container: string;
    readonly rss: number;
    readonly workingSet: number;
    /** The processor time since its start, and the time of that measurement. Both are in milliseconds. */
    readonly spent: number;
    readonly at: number;
}

export const rest: Section = {
    name: "rest",
    title: "Memory and processor time at rest",
    includes: [
        "The cluster has three MySQL members and no load. The benchmark fails if any other pod stays running.",
        "The kubelets measure the containers in the members' pods. The database is the container with mysqld, and the [agent](architecture.md#programs-in-pods) is the rest.",
    ],
    run: async (run, atEnd) => {
        const cluster = await BenchCluster.open(run.replication);
        atEnd(() => cluster.remove());
        await cluster.form();
        const { members, others } = await standingPods();
        run.print(
            `pods that stay running and are not members: ${others.length}` +
                (others.length > 0
                    ? ` (${others.map(({ metadata }) => metadata.name).join(", ")})`
                    : ""),
        );
        if (others.length > 0) run.fail("only members may stay running");
        const samples: Sample[][] = [];
        // The first measurement must be from after the start.
        await sleep(2 * INTERVAL_MILLISECONDS, undefined, { signal: run.signal });
        const wanted = 2 * run.rounds + 1;
        const isMeasured = () =>
            samples[0]!.every((first) => Number.isFinite(millicores(first, samples.at(-1)!)));
        while (samples.length < wanted || !isMeasured()) {
            if (samples.length === wanted + EXTRA_SAMPLES) {
                throw new Error(
                    "kubelet has not measured the processor time of every container twice",
                );
            }
            await sleep(INTERVAL_MILLISECONDS, undefined, { signal: run.signal });
            samples.push(await sample(members));
        }
        report(run, samples);
    },
};

/** The cluster's pods that have not ended. */
async function standingPods(): Promise<{ members: Pod[]; others: Pod[] }> {
    const { items } = JSON.parse(
        await kubectl(["get", "pods", "--all-namespaces", "-o", "json"]),
    ) as {
        items: Pod[];
    };
    const standing = items.filter(
        ({ metadata, status }) =>
            ([CLUSTER, `${CLUSTER}-storage`].includes(metadata.namespace) ||
                metadata.labels?.["app.kubernetes.io/instance"] === CLUSTER) &&
            !["Succeeded", "Failed"].includes(status.phase),
    );
    const isMember = (pod: Pod): boolean =>
        pod.metadata.labels?.["app.kubernetes.io/component"] === "member";
    return {
        members: standing.filter(isMember),
        others: standing.filter((pod) => !isMember(pod)),
    };
}

/** Reads the memory of the members' containers from the kubelets of their nodes. */
async function sample(members: readonly Pod[]): Promise<Sample[]> {
    const nodes = [...new Set(members.map(({ spec }) => spec.nodeName!))];
    const summaries = await Promise.all(
        nodes.map(async (node) => {
            const text = await kubectl([
                "get",
                "--raw",
                `/api/v1/nodes/${node}/proxy/stats/summary`,
            ]);
            return JSON.parse(text) as Summary;
        }),
    );
    return summaries
        .flatMap(({ pods }) => pods)
        .filter(({ podRef }) =>
            members.some(
                ({ metadata }) =>
                    metadata.name === podRef.name && metadata.namespace === podRef.namespace,
            ),
        )
        .flatMap(({ podRef, containers = [] }) =>
            containers.map(({ name, memory: used, cpu }) => ({
                pod: podRef.name,
                container: name,
                rss: used?.rssBytes ?? 0,
                workingSet: used?.workingSetBytes ?? 0,
                spent: (cpu?.usageCoreNanoSeconds ?? NaN) / 1e6,
                at: Date.parse(cpu?.time ?? ""),
            })),
        );
}

/** The processor time of a container between two samples, in thousandths of a core. */
function millicores(first: Sample, later: readonly Sample[]): number {
    const last = later.find(
        ({ pod, container }) => pod === first.pod && container === first.container,
    )!;
    return (1000 * (last.spent - first.spent)) / (last.at - first.at);
}

function report(run: Run, samples: readonly Sample[][]): void {
    const subject = subjectOf(run, "mysql");
    const total = (isCounted: (each: Sample) => boolean, kind: "rss" | "workingSet"): number =>
        median(
            samples.map((round) =>
                round.filter(isCounted).reduce((sum, each) => sum + each[kind], 0),
            ),
        );
    const isDatabase = ({ container }: Sample): boolean => container === DATABASE;
    const isAgent = (each: Sample): boolean => !isDatabase(each);
    for (const [kind, what] of [
        ["rss", "anonymous memory of three members"],
        ["workingSet", "working set of three members"],
    ] as const) {
        const values = {
            agent: total(isAgent, kind) / MIB,
            database: total(isDatabase, kind) / MIB,
        };
        run.record({ subject, what, unit: "MiB", values });
    }
    const spent = (isCounted: (each: Sample) => boolean): number =>
        median(samples[0]!.filter(isCounted).map((first) => millicores(first, samples.at(-1)!)));
    const values = { agent: spent(isAgent), database: spent(isDatabase) };
    run.record({ subject, what: "processor time of one member", unit: "mCPU", values });
}
