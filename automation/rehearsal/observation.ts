// What a rehearsal observes in its copy: the results of the client (components/pod/jobs/probe.ts), and the logs of the servers.

import type { Cluster } from "../../cli/clusters";
import { Failure } from "../../cli/failure";
import { awaitPod, type Job, startJob } from "../../cli/jobs";
import { falseIfAway, type Kubernetes, type Query, type Resource } from "../../cli/kubernetes";
import { mergedLines, sourcesOf } from "../../cli/logs";
import type { Engine } from "../../components/engines/engine";
import { objectNames, podOf } from "../../components/plan/names";
import type { ProbeTask, SurveyEnd, TableReading, Writes } from "../../components/pod/jobs/probe";
import { EMPTY_RECORD, recordOf } from "../../components/pod/record";
import { waitFor } from "../../components/pod/wait";
import type { Rehearsal } from "../../components/running/rehearsals";

export interface Survey extends SurveyEnd {
    readonly readings: readonly TableReading[];
}

/** The client has ended with an error of the database. */
export class ProbeFailure extends Failure {}

/** How long the writer may take for a write, before the change and after it. In seconds. */
const WRITE_SECONDS = 60;
/** The number of different errors that are kept of the logs, and the length of each. */
const KEPT = { lines: 5, length: 300 };

type Pod = Resource<"pods">;

export class Observer {
    private writer?: { readonly job: Job; readonly pod: Pod };

    public constructor(
        private readonly kubernetes: Kubernetes,
        private readonly copy: Cluster,
        private readonly signal: AbortSignal,
    ) {}

    /** Reads all tables, and runs the queries. */
    public async survey(
        queries: Readonly<Record<string, string>>,
        acknowledged = 0,
    ): Promise<Survey> {
        const { job, pod } = await this.start({ step: "survey", queries, acknowledged });
        await this.await(
            job.spec!.activeDeadlineSeconds!,
            async () => !(await this.isRunning(pod)),
        );
        const lines = await this.logOf(pod);
        const failure = lines.map((line) => /^\S+ FAILED: (.*)/.exec(line)?.[1]).find(Boolean);
        if (failure) throw new ProbeFailure(failure);
        const results = resultsIn(lines);
        const [readings, end] = [
            results.slice(0, -1) as TableReading[],
            results.at(-1) as SurveyEnd | undefined,
        ];
        if (end?.tables === readings.length) return { ...end, readings };
        throw new Failure(
            `The copy's client has ended without its result: ${lines.at(-1) ?? "no log"}`,
        );
    }

    /** Resolves when the first writes are acknowledged. */
    public async startWrites(): Promise<void> {
        this.writer = await this.start({ step: "write" });
        const { isWriting, lastError = "no answer" } = await this.awaitWrites();
        if (!isWriting)
            throw new Failure(`The copy accepts no writes before the change: ${lastError}.`);
    }

    /** A member that has led during the update may hand back only after its end. That interrupts writes once more. */
    public async awaitPreferredLeader(): Promise<void> {
        const { namespace } = this.copy;
        await this.await(WRITE_SECONDS, async () => {
            const { preferred, address } = await this.record();
            if (preferred === "") return true;
            const pod = await this.kubernetes.find("pods", { namespace, name: podOf(preferred) });
            return pod?.status?.podIP === address;
        });
    }

    /** The steps after a major upgrade that have failed. The update succeeds all the same. */
    public async leftByUpgrade(): Promise<readonly string[]> {
        return (await this.record()).upgrade?.notes ?? [];
    }

    /** Waits until one more write is acknowledged, so that the last gap has ended. */
    public async stopWrites(): Promise<Writes & { readonly isWriting: boolean }> {
        const writes = await this.awaitWrites();
        await this.kubernetes.delete("jobs", this.writer!.job.metadata);
        return writes;
    }

    /** Kubernetes deletes a log with its pod, so these are the errors of the servers that run after the change. */
    public async loggedSince(
        time: number,
        { container, rehearsal }: Engine,
    ): Promise<Rehearsal["logged"]> {
        const members = { labelSelector: "app.kubernetes.io/component=member" };
        const pods = await this.kubernetes.list(
            "pods",
            { namespace: this.copy.namespace },
            members,
        );
        const sources = [...sourcesOf(pods, true), ...sourcesOf(pods)].filter(
            (each) => each.container === container,
        );
        const lines = await mergedLines(this.kubernetes, sources, {
            sinceTime: new Date(time).toISOString(),
        });
        const errors = lines.flatMap(({ text }) => rehearsal!.loggedError.exec(text)?.[0] ?? []);
        const kinds = new Map(
            errors.map((text) => [text.replaceAll(/\d+/g, ""), text.slice(0, KEPT.length)]),
        );
        return { errors: errors.length, lines: [...kinds.values()].slice(0, KEPT.lines) };
    }

    private async record() {
        const place = { namespace: this.copy.namespace, name: objectNames(this.copy).record };
        const slice = await this.kubernetes.find("endpointslices", place);
        return slice ? recordOf(slice) : EMPTY_RECORD;
    }

    private async awaitWrites() {
        const { pod } = this.writer!;
        // The writer's line of each second. The first one may be older than this call.
        const lines = new Set<string>();
        const totals = () => resultsIn([...lines]) as Writes[];
        const isWriting = await this.await(WRITE_SECONDS, async () => {
            if (!(await this.isRunning(pod))) {
                throw new Failure(
                    "The pod that writes to the copy has ended. Run the rehearsal again.",
                );
            }
            for (const line of await this.logOf(pod, { tailLines: 1 })) lines.add(line);
            const [previous, last] = totals().slice(1).slice(-2);
            return last !== undefined && last.acknowledged > previous!.acknowledged;
        });
        const last = totals().at(-1);
        // Without new lines, it is unknown whether the copy accepts writes.
        if (last && (isWriting || totals().length > 2 || last.acknowledged === 0)) {
            return { ...last, isWriting: isWriting === true };
        }
        throw new Failure(
            "The log of the pod that writes to the copy cannot be read. Run the rehearsal again.",
        );
    }

    private async start(task: ProbeTask) {
        const job = await startJob(this.kubernetes, this.copy, objectNames(this.copy).probe, task);
        if (!job) throw new Failure(`The copy in namespace ${this.copy.namespace} was removed.`);
        return { job, pod: await awaitPod(this.kubernetes, this.copy, job, this.signal) };
    }

    private async isRunning({ metadata }: Pod): Promise<boolean> {
        return (await this.kubernetes.find("pods", metadata))?.status?.phase === "Running";
    }

    private async logOf(
        { metadata: { namespace, name } }: Pod,
        query: Query = {},
    ): Promise<string[]> {
        const source = {
            namespace: namespace!,
            pod: name,
            container: "probe",
            id: "",
            label: name,
        };
        const lines = await mergedLines(this.kubernetes, [{ ...source, isPrevious: false }], query);
        return lines.map(({ text }) => text);
    }

    private await(seconds: number, isDone: () => Promise<boolean>) {
        return waitFor({ seconds, every: 0.5 }, () => {
            this.signal.throwIfAborted();
            return falseIfAway(isDone());
        });
    }
}

const resultsIn = (lines: readonly string[]): unknown[] =>
    lines.filter((line) => line.startsWith("{")).map((line) => JSON.parse(line) as unknown);
