// What an agent works with: its member's name and disk, and the cluster record.

import { podOf } from "../../plan/names";
import { isConflict } from "../kubernetes";
import type { AgentPlan } from "../plans";
import type { Pod } from "../pod";
import { type Changes, type ClusterRecord, EMPTY_RECORD, hasValues, type Target } from "../record";
import type { Waiting } from "../report";
import { STARTED } from "../runner";
import { pauseAfter } from "../wait";
import { markersIn } from "./markers";
import { DiskStamp } from "./stamp";

/** In the folder that the containers share, from the preStop hook until the database's container starts again (scripts/start.sh). */
const STOPPING = "stopping";

/** In the same folder: the command line that the agent has given to the present container. */
export const COMMAND = "command";

const WRITE_ATTEMPTS = 5;
/** In a major upgrade all members write the record. [Seen: on a busy machine, five conflicts in a row ended an attempt.] */
const CONFLICT_ATTEMPTS = 20;

export class Member<Own = unknown> {
    public readonly name: string;
    /** The record as it was read or written last. */
    public record: ClusterRecord = EMPTY_RECORD;
    /** When {@link record} was read last, by the pod's clock. */
    public recordReadAt = -Infinity;
    /** Why the database is not started yet. */
    public waiting: Waiting | undefined;
    /** Whether the database's container has asked for a start, and has not got one. It has no server then. */
    public awaitsStart = false;
    /** When this agent has let the server start, by the pod's clock. */
    public startedAt = -Infinity;
    public readonly stamp: DiskStamp = new DiskStamp(this);
    private waitingSince = 0;
    private node: string | undefined;

    public constructor(
        public readonly pod: Pod,
        public readonly plan: AgentPlan<Own>,
        /** The IP address of the pod. */
        public readonly ip: string,
        public readonly disk = markersIn(plan.disk),
        private readonly shared = markersIn(pod.paths.run),
    ) {
        this.name = plan.member;
    }

    /** Whether the database's container has started in this pod. It may have ended since. */
    public get hasContainer(): boolean {
        return this.shared.has(STARTED);
    }

    /** Whether an agent has let the database start in its present container. */
    public get isStarted(): boolean {
        return this.shared.has(COMMAND);
    }

    /** Ends the database's container. Its first process stops the server, and Kubernetes starts the next container. */
    public async endContainer(): Promise<void> {
        await (await this.pod.tools()).run(["bash", "-c", "kill -TERM 1"], { seconds: 10 });
    }

    /** Whether the database's container was told to stop. Its server may go on for minutes, until its turn. */
    public get isStopping(): boolean {
        return this.shared.has(STOPPING);
    }

    public noteStopping(): void {
        this.shared.write(STOPPING, "");
    }

    /** This pod and its node. Only the first call asks the API server, and rejects if that does not answer. */
    public async asTarget(): Promise<Target> {
        const [{ local }, pod] = [this.pod, podOf(this.name)];
        this.node ??= (await local.get("pods", pod)).spec.nodeName!;
        return { namespace: local.namespace, pod, node: this.node };
    }

    public log(text: string): void {
        this.pod.log(text);
    }

    /**
     * Reads the record once. Rejects if the API server does not answer. Several parts of an agent read at the same time, so a decision must
     * use the result, and not {@link record}.
     */
    public async readRecord(): Promise<ClusterRecord> {
        this.record = await this.pod.records.read();
        this.recordReadAt = this.pod.clock.now();
        return this.record;
    }

    /** Writes changes that were decided from this version of the record. Rejects with a conflict if there is a newer one. */
    public async writeRecord(record: ClusterRecord, changes: Changes): Promise<ClusterRecord> {
        return (this.record = await this.pod.records.write(record, changes));
    }

    /**
     * Changes the record, and works the change out again when another writer was faster. Rejects after a few attempts.
     *
     * @param known a recent version, which saves the first read.
     */
    public async changeRecord(
        change: (record: ClusterRecord) => Changes,
        known?: ClusterRecord,
    ): Promise<ClusterRecord> {
        for (let attempts = 1; ; attempts++) {
            try {
                const record = attempts === 1 && known ? known : await this.readRecord();
                const changes = change(record);
                return hasValues(record, changes)
                    ? record
                    : await this.writeRecord(record, changes);
            } catch (error) {
                if (attempts >= (isConflict(error) ? CONFLICT_ATTEMPTS : WRITE_ATTEMPTS))
                    throw error;
                if (!isConflict(error)) await this.pod.clock.sleep(0.5);
            }
        }
    }

    /** Delays the start of the database a little. The reason goes into the log if it is a new one, and into the member's report. */
    public async waitBecause(reason: string, remedy?: string): Promise<void> {
        const { clock } = this.pod;
        if (!this.waiting) this.waitingSince = clock.now();
        if (reason !== this.waiting?.reason) {
            this.log(`${this.name} ${reason}${remedy === undefined ? "" : `. ${remedy}`}`);
        }
        this.waiting = { reason, remedy };
        await clock.sleep(pauseAfter(clock.now() - this.waitingSince));
    }
}
